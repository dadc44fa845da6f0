//go:build clusters

package main

import (
	"os"
	"strings"
	"testing"
)

// The Makefile names packages and images after the chart.
func TestOneVersionNumber(t *testing.T) {
	for file, want := range map[string]string{
		"deploy/helm/keystone/Chart.yaml": "\nversion: " + version + "\nappVersion: \"" + version + "\"\n",
		"deploy/kubernetes/keystone.yaml": `image: "keystone:` + version + `"`,
		"docker-compose.yml":              "image: keystone:" + version + "\n",
		"deploy/compose/fastapi.yml":      "image: keystone:" + version + "\n",
		"sdk/java/pom.xml":                "\n  <version>" + version + "</version>\n",
		"sdk/js/package.json":             `"version": "` + version + `"`,
		"sdk/python/pyproject.toml":       "\nversion = \"" + version + "\"\n",
	} {
		if text, err := os.ReadFile("../../" + file); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s does not say %q: %v", file, want, err)
		}
	}
}
