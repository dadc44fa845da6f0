//go:build clusters

package machine

import (
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/need"
)

func link(name string, addresses ...string) Link {
	l := Link{Name: name}
	for _, a := range addresses {
		l.Addresses = append(l.Addresses, netip.MustParsePrefix(a))
	}
	return l
}

var twoLinks = []Link{link("eth0", "10.0.0.7/24", "fd00::7/64"), link("eth1", "172.16.0.7/16")}

func TestParseSharedAddress(t *testing.T) {
	for text, want := range map[string]string{
		"10.0.0.10/24": "10.0.0.10/24 eth0", "10.0.0.10": "10.0.0.10/24 eth0", "10.0.0.10/32": "10.0.0.10/32 eth0",
		"172.16.3.255/16": "172.16.3.255/16 eth1", "fd00::10/64": "fd00::10/64 eth0",
		"": "", "auth.example": "", "10.0.0.10:443": "", "10.0.1.10/24": "", "10.0.0.10/8": "", "10.0.0.10/33": "", "10.0.0.7/24": "",
		"10.0.0.0/24": "", "10.0.0.255/24": "", "127.0.0.2/8": "", "::ffff:10.0.0.10": "", "fd00::10%eth0\n}": "",
	} {
		s, err := ParseSharedAddress(text, twoLinks)
		if got := s.Prefix.String() + " " + s.Link; (err != nil) != (want == "") || (err == nil && got != want) {
			t.Errorf("%q: %s, %v; want %q", text, got, err, want)
		}
	}
}

// FuzzSharedAddress: the join line gets back from keepalived's file exactly what was accepted.
func FuzzSharedAddress(f *testing.F) {
	f.Add("10.0.0.10/24", "/var/lib/keystone")
	f.Add("fd00::10", "/a\nvirtual_ipaddress { 1.1.1.1")
	f.Fuzz(func(t *testing.T, address, data string) {
		s, err := ParseSharedAddress(address, twoLinks)
		if err != nil {
			return
		}
		if text, err := s.KeepalivedConfig(HealthCheck{"/usr/bin/keystone", data, "443"}, ""); err == nil && virtualAddress.FindStringSubmatch(text)[1] != s.Prefix.String() {
			t.Errorf("%q became:\n%s", address, text)
		}
	})
}

func TestKeepalivedAcceptsTheConfiguration(t *testing.T) {
	keepalived := need.Program(t, "keepalived")
	s, err := ParseSharedAddress("10.0.0.10", twoLinks)
	if err != nil {
		t.Fatal(err)
	}

	text, err := s.KeepalivedConfig(HealthCheck{"/usr/bin/true", "/my data", "443"}, "")
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), keepalived, "--config-test", "--use-file", file).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func TestSuccessor(t *testing.T) {
	for name, c := range map[string]struct {
		lost  string
		links []Link
		want  string
	}{
		"no network":                 {"10.0.0.5", nil, loopback},
		"new lease":                  {"172.16.9.9", twoLinks, "172.16.0.7"},
		"other network":              {"192.168.1.5", twoLinks[:1], "10.0.0.7"},
		"same IP version":            {"fd11::5", twoLinks[:1], "fd00::7"},
		"only another link is up":    {"10.0.0.5", []Link{link("eth0"), twoLinks[1]}, loopback},
		"public in place of private": {"10.0.0.5", []Link{link("eth0", "203.0.113.5/24")}, loopback},
		"name without DNS":           {"a.example", twoLinks[:1], loopback},
		"only the shared address":    {"10.0.0.5", []Link{link("eth0", "10.0.0.10/24")}, loopback},
	} {
		if got := successor(c.lost, WithoutAddress(c.links, "10.0.0.10/24")); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestRewriteKeepsOnlyAChosenRouterID(t *testing.T) {
	nodeConfig := filepath.Join(t.TempDir(), "keystone.yaml")
	s, _ := ParseSharedAddress("172.16.0.11", twoLinks)
	for id, want := range map[string]string{"138": "139", "51": "51"} {
		old := "interface eth1\nvirtual_router_id " + id + "\n    nopreempt\nvirtual_ipaddress {\n10.0.0.10/24\n}"
		if status := sharedAddressStatus(old, twoLinks, true); !status.Outdated || status.Problem == "" {
			t.Errorf("before: %+v", status)
		}

		os.WriteFile(KeepalivedFile(nodeConfig), []byte(old), 0o600)
		text, err := s.KeepalivedConfig(HealthCheck{"/bin/sh", "/data", "443"}, nodeConfig)
		if err != nil || valueOf(routerID, text) != want {
			t.Fatalf("%v: want the ID %s in\n%s", err, want, text)
		}
		if status := sharedAddressStatus(text, twoLinks, true); status.Outdated || status.Problem != "" {
			t.Errorf("after: %+v", status)
		}
	}
}

func TestRunningKeepalivedThatCannotTakeOver(t *testing.T) {
	s, _ := ParseSharedAddress("10.0.0.10", twoLinks)
	unplugged := twoLinks[0]
	unplugged.Down = true
	for want, c := range map[string]struct {
		program string
		link    Link
	}{
		"has no cable":                   {"/bin/sh", unplugged},
		"/stick/keystone does not exist": {t.TempDir() + "/stick/keystone", twoLinks[0]},
	} {
		text, err := s.KeepalivedConfig(HealthCheck{c.program, "/data", "443"}, "")
		if err != nil {
			t.Fatal(err)
		}
		if got := sharedAddressStatus(text, []Link{c.link}, true).Problem; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
