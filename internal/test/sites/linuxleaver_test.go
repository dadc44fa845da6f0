//go:build clusters

package sites_test

import (
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testhost"
)

// TestLeaverLosesLinuxHost runs slapd, SSSD and sshd. The leavers have an SSH key and sudo, but no session in Keystone.
func TestLeaverLosesLinuxHost(t *testing.T) {
	t.Parallel()
	host := testhost.Enter(t)
	if host == nil {
		return
	}
	c, ctx := startCompany(t, datesPasswords), t.Context()
	f := c.startFleet(200*time.Millisecond, func(n *node.Config) {
		n.HTTP, n.Protocols.LDAPS = "127.0.0.1:8000", "127.0.0.1:636" // the network is private
		n.Settings.URL, n.Settings.Issuer = "http://"+n.HTTP, "http://"+n.HTTP
	})
	servers := must(f.admin().CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "servers",
		Name:          "Servers",
		ClientOptions: api.ClientOptions{Linux: api.To(true), AllowedGroups: list("crew"), SudoGroup: api.To("crew")},
	}))(t)
	c.employ(f, "stays") // a directory that shows nobody counts as unreachable
	keys := map[string]ssh.AuthMethod{}
	for _, name := range []string{"deleted", "returns"} {
		c.employ(f, name)
		f.setCrew(name, true)
		key, own := newSigner(t), f.node().Client().WithToken(must(f.signIn(name))(t).AccessToken)
		must(own.AddSSHKey(ctx, api.SSHKeyRequest{Name: "Laptop", PublicKey: publicText(key)}))(t)
		noError(t, own.SignOut(ctx))
		keys[name] = ssh.PublicKeys(key)
	}
	noError(t, host.Install(must(f.admin().LinuxSettings(ctx, "servers"))(t), servers.ClientSecret))
	host.Start()
	s := linuxShip{t: t, host: host}
	for name, key := range keys {
		s.awaitSudo(s.open(name, key), testcluster.Password, true)
	}

	c.dismiss("deleted")
	c.set("returns", "employeeType", "former")
	for name, key := range keys {
		s.await(name+" still has sudo", func() error { return wantFailure(second(host.Try("sudo -l -U "+name+" id", ""))) })
		s.await(name+" is still known", func() error { return wantFailure(second(host.Try("getent passwd "+name, ""))) })
		s.fails("the key", name, key)
		if !f.user(name).LeftDirectory {
			t.Errorf("administrators don't see that %s has left", name)
		}
	}
	c.set("returns", "employeeType", "staff")
	s.works("key", "returns", keys["returns"])

	tokens := must(f.signIn("returns"))(t)
	c.stop()
	noError(t, f.refresh(tokens)) // which asks the directory in vain
	s.works("key", "returns", keys["returns"])
	s.fails("the key", "deleted", keys["deleted"])
}
