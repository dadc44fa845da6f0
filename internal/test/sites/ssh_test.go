//go:build clusters

package sites_test

import (
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testssh"
)

func (p *place) addNamedSSHKey(user, name string) api.SSHKey {
	p.t.Helper()
	account := p.node().Client().WithToken(must(p.signIn(user))(p.t).AccessToken)
	return must(account.AddSSHKey(p.t.Context(), api.SSHKeyRequest{Name: name, PublicKey: testssh.NewKey(p.t)}))(p.t)
}

func (p *place) hasSSHKeys(user string, want ...string) {
	p.t.Helper()
	var names []string
	for _, k := range must(p.admin().SSHCredentials(p.t.Context(), user))(p.t).Keys {
		names = append(names, k.Name)
	}
	if slices.Sort(names); !slices.Equal(names, want) {
		p.t.Errorf("at %s, %s has the keys %q, want %q", p.name, user, names, want)
	}
}

func TestSSHKeysAtASite(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor"), t.Context()
	desk, laptop := f.addNamedSSHKey("mira", "desk"), f.addNamedSSHKey("mira", "laptop")
	s := f.startSite("ship7", 1)
	s.addNamedSSHKey("mira", "cabin")
	s.hasSSHKeys("mira", "cabin", "desk", "laptop")

	must(s.admin().RemoveSSHKey(ctx, "mira", desk.ID))(t)
	f.addNamedSSHKey("mira", "tablet")
	f.carry(s)
	s.hasSSHKeys("mira", "cabin", "laptop", "tablet") // a key that the site has removed does not come back

	must(f.admin().RemoveSSHKey(ctx, "mira", laptop.ID))(t)
	f.carry(s)
	s.hasSSHKeys("mira", "tablet") // the lost laptop may have had the site's key too

	s.addNamedSSHKey("noor", "cabin")
	must(f.admin().ChangeMembers(ctx, "crew", api.MembersRequest{Remove: []string{"noor"}}))(t)
	f.carry(s)
	must(f.admin().ChangeMembers(ctx, "crew", api.MembersRequest{Add: []string{"noor"}}))(t)
	f.carry(s)
	s.hasSSHKeys("noor", "cabin")

	loseDevice := func(with string) {
		must(f.admin().ReportLostDevice(ctx, "noor", api.LostDeviceRequest{OnDevice: []string{with}}))(t)
		f.carry(s)
	}
	loseDevice("passkey")
	s.hasSSHKeys("noor", "cabin")
	loseDevice("ssh_key") // which the center has never seen
	s.hasSSHKeys("noor")

	s.addNamedSSHKey("noor", "cabin")
	must(f.admin().LockDownUser(ctx, "noor"))(t)
	must(f.admin().UpdateUser(ctx, "noor", api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))(t)
	f.carry(s)
	s.hasSSHKeys("noor")

	s.addNamedSSHKey("mira", "cabin")
	must(0, f.admin().EndSiteCredentials(ctx, "mira"))(t)
	f.carry(s)
	s.hasSSHKeys("mira", "tablet")
}

func TestSSHCertificatesAtASite(t *testing.T) {
	t.Parallel()
	f, ctx, listen := startFleet(t, "mira"), t.Context(), testcluster.FreeAddress(t)
	must(f.admin().CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "servers",
		Name:          "Servers",
		ClientOptions: api.ClientOptions{Linux: api.To(true)},
	}))(t)
	s := f.startSite("ship7", 1, func(c *node.Config) {
		c.HTTP, c.Settings.URL, c.Settings.Issuer = listen, "http://"+listen, "http://"+listen
	})
	f.change(s, api.SiteSpec{Clients: list("log", "servers"), MaxAge: api.To(int64(7200))})
	f.carry(s)
	certificate := func() api.SSHCertificate {
		d := must(s.node().Client().StartSSHLogin(ctx, "servers"))(t)
		testbrowser.New(t).Open(d.VerificationURI).Submit(`name="user_code"`, "user_code", d.UserCode).
			Submit(`name="username"`, "username", "mira", "password", testcluster.Password).Submit(`name="answer"`, "answer", "allow")
		return must(s.node().Client().SSHCertificate(ctx, d.DeviceCode, testssh.NewKey(t)))(t)
	}
	revoked := func(c api.SSHCertificate) bool {
		return testssh.RevokedByOpenSSH(t, must(s.node().Client().SSHRevocationList(ctx))(t), c.Certificate)
	}
	first := certificate()
	if revoked(first) || first.ExpiresAt.Sub(first.CreatedAt) > 2*time.Hour {
		t.Errorf("a new certificate is revoked, or outlasts the feed: %+v", first)
	}
	if must(f.admin().SSHAuthority(ctx))(t).PublicKey == must(s.admin().SSHAuthority(ctx))(t).PublicKey {
		t.Error("the site has the center's authority")
	}
	must(s.admin().BlockUser(ctx, "mira", "dismissed"))(t)
	must(s.admin().UnblockUser(ctx, "mira"))(t)
	second := certificate()
	if !revoked(first) || revoked(second) {
		t.Error("a block does not revoke exactly the certificates from before it")
	}
	must(f.admin().LockDownUser(ctx, "mira"))(t)
	must(f.admin().UpdateUser(ctx, "mira", api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))(t)
	if f.carry(s); !revoked(second) {
		t.Error("a lock-down at the center leaves the certificate")
	}

	inBackup, file, lost := certificate(), s.backup(), certificate()
	if s.restore(file); !revoked(inBackup) || !revoked(lost) {
		t.Errorf("after a restore, revoked: %t and %t", revoked(inBackup), revoked(lost))
	}
}
