//go:build clusters

package sites_test

import (
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

func TestLDAPAtACutOffSite(t *testing.T) {
	t.Parallel()
	const next = "Only-at-sea-41!"
	f, ctx := startFleet(t, "mira"), t.Context()
	ashore := testldap.NewApp(t, f.admin(), "nas", api.ClientOptions{AllowedGroups: list("crew")})
	s := f.startSite("ship7", 1, testcluster.WithProtocols)
	f.change(s, api.SiteSpec{Clients: list("log", "nas")})
	f.carry(s)
	nas := testldap.App{
		Name:   "nas",
		Secret: must(s.admin().RotateSecret(ctx, "nas", api.RotateSecretRequest{}))(t).ClientSecret,
	}
	server, mira := testldap.Of(s.node()), nas.Person("mira")
	service, own := server.Bound(t, nas.Service(), nas.Secret), server.Bound(t, mira, testcluster.Password)
	crew := func() int {
		return len(must(service.Search(&ldap.SearchRequest{
			BaseDN: nas.Base(),
			Scope:  ldap.ScopeWholeSubtree,
			Filter: "(memberOf=" + nas.Group("crew") + ")",
		}))(t).Entries)
	}
	must(own.PasswordModify(ldap.NewPasswordModifyRequest("", testcluster.Password, next)))(t)
	device := nas.DevicePassword(t, s.admin(), "mira")
	open := []*ldap.Conn{own, server.Bound(t, mira, next), server.Bound(t, mira, device)}
	if crew() != 1 {
		t.Error("the tree lacks a fed person")
	}
	if fed, local := s.user("mira").Posix, s.CreateUser("pilot"); fed != f.user("mira").Posix || fed.UIDNumber < 1879048192 || local.UIDNumber < 2013265920 {
		t.Errorf("at the site, a fed person is %+v and a local one %+v", fed, local.Posix)
	}
	must(f.admin().SetUserPosix(ctx, "mira", api.PosixRequest{UIDNumber: new(int64(5001))}))(t)
	if f.carry(s); s.user("mira").UIDNumber != 5001 {
		t.Error("the feed lacks a number that was chosen")
	}
	refused(t, second(s.admin().SetUserPosix(ctx, "mira", api.PosixRequest{UIDNumber: new(int64(5002))})), "comes from the center")

	must(s.admin().BlockUser(ctx, "mira", "dismissed"))(t)
	for _, bind := range [][2]string{{mira, next}, {mira, device}, {nas.Service(), ashore.Secret}} {
		if err := server.Dial(t).Bind(bind[0], bind[1]); !ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials) {
			t.Errorf("%s: %v", bind[0], err)
		}
	}
	for _, conn := range open {
		if _, err := conn.WhoAmI(nil); !ldap.IsErrorWithCode(err, ldap.LDAPResultInsufficientAccessRights) {
			t.Errorf("an open connection after the block: %v", err)
		}
	}
	if crew() != 0 {
		t.Error("the tree shows a blocked person")
	}
}
