//go:build clusters

package deploy_test

import (
	"regexp"
	"testing"
)

// TestRegistrationIsOff: containers close registration themselves, because keystone dev would open it.
func TestRegistrationIsOff(t *testing.T) {
	off := regexp.MustCompile(`KEYSTONE_REGISTRATION(=off|: "off"|\s+value: "off")`)
	for _, file := range []string{
		"../Dockerfile", "../docker-compose.yml", "helm/keystone/values.yaml", "kubernetes/keystone.yaml",
	} {
		if !off.MatchString(read(t, file)) {
			t.Errorf("%s leaves registration open", file)
		}
	}
}
