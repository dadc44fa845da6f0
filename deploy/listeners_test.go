//go:build clusters

package deploy_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestChartOpensLDAPAndRADIUS(t *testing.T) {
	made := strings.Join(strings.Fields(run(t, "helm", "template", "keystone", "helm/keystone",
		"--set", "listeners.ldaps=true,listeners.radius=true,listeners.service.type=LoadBalancer,listeners.hosts={auth.example.com}")), " ")
	for _, want := range []string{
		`KEYSTONE_LDAPS value: ":636"`,
		`KEYSTONE_RADIUS value: ":1812"`,
		`KEYSTONE_LISTENER_HOSTS value: "auth.example.com,keystone-listeners.default.svc,keystone-listeners"`,
		`{name: net.ipv4.ip_unprivileged_port_start, value: "389"}`,
		`{name: radius, containerPort: 1812, protocol: UDP}`,
		`{name: radius-acct, port: 1813, targetPort: radius-acct, protocol: UDP}`,
		`{name: ldaps, port: 636, targetPort: ldaps, protocol: TCP}`,
		`externalTrafficPolicy: Local`,
		`- {port: ldaps, protocol: TCP} - {port: radius, protocol: UDP}`,
	} {
		if !strings.Contains(made, want) {
			t.Errorf("the chart makes no %s", want)
		}
	}

	if strings.Contains(strings.ToLower(made), "radsec") {
		t.Error("the chart opens a listener that is off")
	}
}

// AWS refuses a Service that has both TCP and UDP, or an affinity.
func TestChartSeparatesUDP(t *testing.T) {
	made := run(t, "helm", "template", "keystone", "helm/keystone", "--show-only", "templates/listeners.yaml",
		"--set", "listeners.ldaps=true,listeners.radius=true,listeners.service.separateUDP=true,listeners.service.sessionAffinity=None")

	tcp, udp, _ := strings.Cut(made, "name: keystone-listeners-udp")
	for protocol, service := range map[string]string{"TCP": tcp, "UDP": udp} {
		ports := strings.Count(service, "protocol: "+protocol)
		if ports == 0 || ports != strings.Count(service, "protocol: ") || !strings.Contains(service, "sessionAffinity: None") {
			t.Errorf("the Service for %s is:\n%s", protocol, service)
		}
	}
}

func TestSystemdDropInForLDAPAndRADIUS(t *testing.T) {
	dir := t.TempDir()
	unit := filepath.Join(dir, "keystone.service")
	text := strings.ReplaceAll(read(t, "systemd/keystone.service"), "/usr/bin/keystone", "/bin/true")

	if err := os.Mkdir(unit+".d", 0o700); err != nil {
		t.Fatal(err)
	}

	for path, text := range map[string]string{unit: text, unit + ".d/ldap-radius.conf": read(t, "systemd/ldap-radius.conf")} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if out := run(t, "systemd-analyze", "verify", unit); strings.Contains(out, "keystone.service") {
		t.Errorf("systemd complains: %s", out)
	}
}
