//go:build clusters

package node

import (
	"cmp"
	"net"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestOnlyNodeAt(t *testing.T) {
	nodes := []api.Node{
		{Name: "a", Address: "10.0.0.7:7400", HTTP: "https://10.0.0.7:443"},
		{Name: "b", Address: "b.example:7400", HTTP: "127.0.0.1:8000"},
		{Name: "c", Address: "10.0.0.9:7400", HTTP: "10.1.0.9:8000"},
	}
	for records, want := range map[string]string{
		"10.0.0.7":           "a",
		"10.0.0.8":           "b",
		"10.1.0.9":           "c",
		"127.0.1.1":          "a",
		"fd00::7 10.0.0.7":   "a",
		"10.0.0.7 10.0.0.8":  "",
		"10.0.0.7 10.0.0.10": "",
		"10.0.0.10":          "",
		"127.0.0.1":          "",
		" ":                  "",
	} {
		zone := map[string]string{"auth.example": records, "b.example": "10.0.0.8"}
		got := onlyNodeAt("https://auth.example:8443/auth", nodes, "a", func(host string) (addresses []net.IP) {
			for text := range strings.FieldsSeq(cmp.Or(zone[host], host)) {
				addresses = append(addresses, net.ParseIP(text))
			}
			return addresses
		})
		if got != want {
			t.Errorf("a name for %q leads only to %q, want %q", records, got, want)
		}
	}
}
