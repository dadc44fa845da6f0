//go:build system && unix

package ldap_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

// checkPosix asks as SSSD does, in the trees of an ordinary client and of a Linux client. Both admit the groups Ship Crew and sudo.
func (o *office) checkPosix(t *testing.T) {
	ctx, ship := t.Context(), []string{"Ship Crew", "sudo"}
	crew := got(o.admin.CreateGroup(ctx, api.GroupSpec{Name: api.To(ship[0])}))(t)
	got(o.admin.CreateGroup(ctx, api.GroupSpec{Name: api.To(ship[1])}))(t)
	got(o.admin.CreateUser(ctx, api.CreateUserRequest{Username: "root", Password: testcluster.Password, Groups: ship}))(t)
	r := api.CreateUserRequest{Username: "mira", WithoutPassword: true, Groups: ship[:1]}
	r.DisplayName = new("Míra:0:0, Sato")
	mira := got(o.admin.CreateUser(ctx, r))(t)
	plain := testldap.NewApp(t, o.admin, "plain", api.ClientOptions{AllowedGroups: list(ship...)})
	hosts := testldap.NewApp(t, o.admin, "hosts", api.ClientOptions{
		AllowedGroups: list(ship...),
		Linux:         api.To(true),
		SudoGroup:     api.To("sudo"),
	})
	conns := map[testldap.App]*ldap.Conn{
		plain: o.Bound(t, plain.Service(), plain.Secret),
		hosts: o.Bound(t, hosts.Service(), hosts.Secret),
	}
	find := func(app testldap.App, filter, attribute string) string {
		var values []string
		for _, e := range got(conns[app].Search(subtree(app.Base(), filter, attribute)))(t).Entries {
			values = append(values, e.GetAttributeValues(attribute)...)
		}
		slices.Sort(values)
		return strings.Join(values, " ")
	}
	check := func(filter, attribute, inPlain, atHosts string) {
		t.Helper()
		if a, b := find(plain, filter, attribute), find(hosts, filter, attribute); a != inPlain || b != atHosts {
			t.Errorf("%s of %s is %q and at hosts %q, want %q and %q", attribute, filter, a, b, inPlain, atHosts)
		}
	}
	check("(&(objectclass=posixAccount)(uid=*)(&(uidNumber=*)(!(uidNumber=0))))", "uid", "mira", "mira u-root")
	check("(uid=root)", "objectClass", "inetOrgPerson organizationalPerson person top", "")
	check("(uid=u-root)", "homeDirectory", "", "/home/u-root")
	check(fmt.Sprintf("(uidNumber=%d)", mira.UIDNumber), "gecos", "Mira 0 0 Sato", "Mira 0 0 Sato")
	check(fmt.Sprintf("(uidNumber=%d)", o.people[0].UIDNumber), "uid", "", "")
	check("(&(objectClass=posixGroup)(&(gidNumber=*)(!(gidNumber=0))))", "cn", "Ship Crew keystone-users", "g-sudo keystone-sudo keystone-users ship-crew")
	check("(&(gidNumber=1879048192)(objectClass=posixGroup))", "cn", "keystone-users", "keystone-users")
	check(fmt.Sprintf("(gidNumber=%d)", crew.GIDNumber), "memberUid", "mira", "mira u-root")
	check("(memberUid=root)", "cn", "", "")
	check("(memberUid=u-root)", "cn", "", "g-sudo keystone-sudo ship-crew")
	check("(memberOf="+hosts.Group("keystone-sudo")+")", "uid", "", "u-root")
	if end := got(time.Parse("20060102150405Z", find(hosts, "(uid=mira)", "loginExpirationTime")))(t); time.Until(end) < 30*time.Minute || time.Until(end) > time.Hour {
		t.Errorf("hosts may trust their cache until %s", end)
	}

	conn := o.Dial(t)
	wantCode(t, "a username at hosts", conn.Bind(hosts.Person("root"), testcluster.Password), ldap.LDAPResultInvalidCredentials)
	wantCode(t, "a POSIX name elsewhere", conn.Bind(plain.Person("u-root"), testcluster.Password), ldap.LDAPResultInvalidCredentials)
	wantCode(t, "a POSIX name at hosts", conn.Bind(hosts.Person("u-root"), testcluster.Password), 0)
	got(conn.PasswordModify(ldap.NewPasswordModifyRequest("", testcluster.Password, "Quite-Another-Phrase-71")))(t)
	if who := got(conn.WhoAmI(nil))(t).AuthzID; who != "dn:"+hosts.Person("u-root") {
		t.Errorf("bound as %s", who)
	}

	got(o.admin.SetUserPosix(ctx, "mira", api.PosixRequest{GIDNumber: &crew.GIDNumber}))(t)
	check(fmt.Sprintf("(gidNumber=%d)", crew.GIDNumber), "uid", "mira", "mira")
	got(o.admin.UpdateUser(ctx, "mira", api.UpdateUserRequest{Username: new("sato"), Groups: &[]string{"sudo"}}))(t)
	check("(&(objectClass=posixAccount)(|(uid=mira)(uid=sato)))", "gidNumber", "", "1879048192")
}
