//go:build system

package operation_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testradius"
)

// TestRestoresReuseNoPosixNumber restores a backup from before the first LDAP client twice, and then a later one twice.
func TestRestoresReuseNoPosixNumber(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1)
	n, ctx := c.Nodes[0], t.Context()
	early, _ := testcluster.TakeBackup(t, n)
	var late string
	var numbers []int64
	for i := range 5 {
		if i > 0 {
			restoreInPlace(t, c, []string{early, early, late, late}[i-1])
		}

		if i < 3 {
			ldap := api.CreateClientRequest{
				ClientID:      "nas",
				Name:          "NAS",
				ClientOptions: api.ClientOptions{Protocol: api.To(iam.ProtocolLDAP)},
			}
			if _, err := n.Operator().CreateClient(ctx, ldap); err != nil {
				t.Fatal(err)
			}
		}

		if i == 0 {
			late, _ = testcluster.TakeBackup(t, n)
		}

		u, err := n.Operator().User(ctx, c.CreateUser(fmt.Sprint("user", i)).ID)
		if err != nil || u.UIDNumber == 0 || slices.Contains(numbers, u.UIDNumber) {
			t.Fatalf("round %d assigns %d after %v: %v", i, u.UIDNumber, numbers, err)
		}

		numbers = append(numbers, u.UIDNumber)
	}
}

// TestRestoreOfRADIUSAndLinuxHosts: the report names what is lost or needs a review, and the file for apply brings the shared secret back.
func TestRestoreOfRADIUSAndLinuxHosts(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1)
	n, ctx := c.Nodes[0], t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c.CreateUser("alice")
	wifi := api.ClientSpec{ClientID: "wifi", ClientSecret: secret.NewForProtocol(iam.ProtocolRADIUS)}
	wifi.Protocol, wifi.AllowedIPs = api.To(iam.ProtocolRADIUS), api.To([]string{"127.0.0.1/32"})
	declared := api.ApplyRequest{Configuration: api.Configuration{Clients: []api.ClientSpec{wifi}}}
	must(n.Operator().Apply(ctx, declared))
	must(n.Operator().CreateDevicePassword(ctx, "alice", api.DevicePasswordRequest{Name: "Phone", ClientID: "wifi"}))
	must(n.Operator().CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "servers",
		Name:          "Servers",
		ClientOptions: api.ClientOptions{Linux: api.To(true)},
	}))
	must(n.Operator().SSHAuthority(ctx))
	file, _ := testcluster.TakeBackup(t, n)
	n.Stop()
	lists := func(out backup.Restored, want ...string) {
		t.Helper()
		var got []string
		for _, l := range out.Losses {
			got = append(got, fmt.Sprint(l.Kind, " ", l.Count, " ", l.Outcome))
		}
		if missing := iam.Without(want, got); len(missing) > 0 {
			t.Errorf("a restore lists %q, but not %q", got, missing)
		}
	}
	config := n.Config()
	config.DataDir = t.TempDir()
	out, err := node.Restore(config, file, backup.Keys{}, false)
	must(nil, err)
	lists(out, "device_password 1 suspended", "posix_name 1 review", "ssh_authority_key 1 review")

	other, out := testcluster.RestoreBackup(t, 1, file, true, func(c *node.Config) { c.Protocols.RADIUS = "127.0.0.1:0" })
	lists(out, "radius_secret 1 lost", "wifi_password 1 lost", "ssh_authority_key 1 lost")
	for _, want := range []int{1, 0} {
		if applied, err := other.Nodes[0].Operator().Apply(ctx, declared); err != nil || len(applied.Changes) != want {
			t.Fatalf("apply makes the changes %+v, want %d: %v", applied.Changes, want, err)
		}
	}
	device := testradius.Device{T: t, Address: "127.0.0.1", Secret: wifi.ClientSecret}
	if code := device.PAP(other.Nodes[0].Protocols().RADIUS, "alice", testcluster.Password).Code(); code != testradius.Accept {
		t.Errorf("with the same shared secret, the answer has the code %d", code)
	}
}
