//go:build clusters

package admission_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	suffix            = ",dc=example,dc=org"
	directoryPassword = "directory-Password-1"
)

// add makes an entry below the suffix, with attributes given as "name: value".
func (d *directoryServer) add(t *testing.T, name string, attributes ...string) {
	t.Helper()
	entry, values := ldap.NewAddRequest(name+suffix, nil), map[string][]string{}
	for _, line := range attributes {
		attribute, value, _ := strings.Cut(line, ": ")
		values[attribute] = append(values[attribute], value)
	}

	for attribute, all := range values {
		entry.Attribute(attribute, all)
	}

	d.change(t, func(conn *ldap.Conn) error { return conn.Add(entry) })
}

func (d *directoryServer) addPerson(t *testing.T, name string, attributes ...string) {
	t.Helper()
	d.add(t, name, append(attributes, "objectClass: inetOrgPerson", "cn: Somebody", "sn: Somebody", "userPassword: "+directoryPassword)...)
}

func (d *directoryServer) replace(t *testing.T, name, attribute string, values ...string) {
	t.Helper()
	change := ldap.NewModifyRequest(name+suffix, nil)
	change.Replace(attribute, values)
	d.change(t, func(conn *ldap.Conn) error { return conn.Modify(change) })
}

// byDirectory signs in with the directory's password, and returns the account.
func byDirectory(t *testing.T, n *testcluster.Node, name string) (api.User, error) {
	tokens, err := n.Client().Login(t.Context(), api.TokenRequest{Username: name, Password: directoryPassword})
	if err != nil {
		return api.User{}, err
	}
	return n.Client().WithToken(tokens.AccessToken).Profile(t.Context())
}

func TestFormsOfMembership(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	n, v := withDirectory(t, d.secure, d.roots).Nodes[0], &visitor{t: t}
	const mira, groups = "uid=mira,ou=people" + suffix, ",ou=groups" + suffix
	d.add(t, "ou=people", "objectClass: organizationalUnit")
	d.add(t, "ou=groups", "objectClass: organizationalUnit")
	d.addPerson(t, "uid=mira,ou=people", "objectClass: posixAccount", "uidNumber: 1000", "gidNumber: 500", "homeDirectory: /home/mira")
	names, unique, posix := "objectClass: groupOfNames", "objectClass: groupOfUniqueNames", "objectClass: posixGroup"
	var mapped, roles, synced []string
	for _, g := range []struct {
		name, below string
		attributes  []string
		member      bool
	}{
		{"names", ",ou=groups", []string{names, "member: " + mira}, true},
		{"unique", ",ou=groups", []string{unique, "uniqueMember: " + mira}, true},
		{"posix", ",ou=groups", []string{posix, "gidNumber: 5001", "memberUid: mira"}, true},
		{"primary", ",ou=groups", []string{posix, "gidNumber: 500"}, true},
		{"nested", ",ou=groups", []string{unique, "uniqueMember: CN=Posix" + groups}, true},
		{"cycle", ",ou=groups", []string{unique, "uniqueMember: cn=nested" + groups, "uniqueMember: cn=back" + groups}, true},
		{"back", ",ou=groups", []string{unique, "uniqueMember: cn=cycle" + groups}, true},
		{"elsewhere", "", []string{names, "member: " + mira}, true}, // known by memberOf alone
		{"others", ",ou=groups", []string{posix, "gidNumber: 502", "memberUid: miranda"}, false},
		{"inner", ",ou=groups", []string{names, "member: cn=others" + groups}, false},
	} {
		d.add(t, "cn="+g.name+g.below, g.attributes...)
		v.must(n.Operator().CreateRole(t.Context(), api.RoleRequest{Name: "in-" + g.name}))

		if mapped = append(mapped, "in-"+g.name+"=cn="+g.name+g.below+suffix); g.member {
			roles = append(roles, "in-"+g.name)
		}
		if g.member && g.below != "" {
			synced = append(synced, g.name)
		}
	}

	v.must(n.Operator().PatchProvider(t.Context(), "ldap", api.ProviderSettings{
		BaseDN:      api.To("ou=people" + suffix),
		GroupBaseDN: api.To(groups[1:]),
		GroupRoles:  api.To(mapped),
		SyncGroups:  api.To(true),
	}))

	v.must(byDirectory(t, n, "mira"))
	u, err := n.Operator().User(t.Context(), "mira")
	slices.Sort(roles)
	slices.Sort(synced)

	if err != nil || !slices.Equal(u.Roles, append(roles, "user")) || !slices.Equal(u.Groups, synced) {
		t.Errorf("roles %v, groups %v, %v", u.Roles, u.Groups, err)
	}

	g, err := n.Operator().Group(t.Context(), "posix")
	if want := (api.Posix{PosixName: "mira", UIDNumber: 1000, GIDNumber: 1879048192}); err != nil || u.Posix != want || g.GIDNumber != 5001 {
		t.Errorf("the directory's numbers, except for the system group 500, have become %+v and %+v: %v", u.Posix, g.Posix, err)
	}
}

func TestChangesOfEntriesArrive(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	c := withDirectory(t, d.secure, d.roots)
	n := c.Nodes[0]
	c.CreateUser("taken")
	d.addPerson(t, "cn=Somebody", "uid: mira", "mail: n/a")
	var id string
	for _, row := range []struct {
		attribute, values, name, want string
	}{
		{"givenName", "Mira", "mira", "mira  Mira Somebody"},
		{"mail", "mira@example.org", "mira", "mira mira@example.org Mira Somebody"},
		{"sn", "Berg", "mira", "mira mira@example.org Mira Berg"},
		{"mail", "alias@example.org mira@example.org", "alias@example.org", "mira mira@example.org Mira Berg"},
		{"mail", "taken@example.org", "mira", "mira  Mira Berg"},
		{"mail", "berg@example.org", "berg@example.org", "mira berg@example.org Mira Berg"},
		{"uid", "taken", "mira", "mira berg@example.org Mira Berg"},
		{"uid", "mberg", "mberg", "mberg berg@example.org Mira Berg"},
		{"mail", "", "mberg", "mberg berg@example.org Mira Berg"},
	} {
		d.replace(t, "cn=Somebody", row.attribute, strings.Fields(row.values)...)
		u, err := byDirectory(t, n, row.name)
		if got := fmt.Sprint(u.Username, " ", u.Email, " ", u.FirstName, " ", u.LastName); err != nil || got != row.want || id != "" && u.ID != id || u.IsVerified != (u.Email != "") {
			t.Errorf("%s %s: %s, %v", row.attribute, row.values, got, err)
		}
		id = u.ID
	}

	d.replace(t, "cn=Somebody", "sn", "Vogt")
	testwait.Poll(t, "a name arrives only at a sign-in", func() error {
		if u, err := n.Operator().User(t.Context(), id); err != nil || u.LastName != "Vogt" {
			return fmt.Errorf("%s, %w", u.LastName, err)
		}
		return nil
	})
}

// TestDirectoryTestExplains: the test of a person passes exactly if they can sign in, and else says why not.
func TestDirectoryTestExplains(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	c := withDirectory(t, d.secure, d.roots)
	n, v := c.Nodes[0], &visitor{t: t}
	c.CreateUser("bob")
	d.addPerson(t, "uid=twin")
	d.addPerson(t, "cn=Somebody", "uid: twin")
	d.addPerson(t, "uid=expired", "objectClass: shadowAccount", "shadowExpire: 1")
	d.addPerson(t, "uid=guest", "title: guest")
	v.must(n.Operator().PatchProvider(t.Context(), "ldap", api.ProviderSettings{UserFilter: api.To("(!(title=guest))")}))

	for name, want := range map[string]string{
		"lena": "", "nobody": "no entry", "twin": `"uid=twin,`, "expired": "shadowExpire", "guest": "filter does not match", "bob": `the Keystone account "bob"`,
	} {
		result, err := n.Operator().TestProviderUser(t.Context(), "ldap", name)
		if err != nil || !strings.Contains(result.Problem, want) || result.Works != (want == "") {
			t.Fatalf("%s: %+v, %v", name, result, err)
		}
		if _, err := byDirectory(t, n, name); (err == nil) != result.Works {
			t.Errorf("%s signs in: %v", name, err)
		}
		if roles := (api.ProviderTestStep{Step: "roles", Works: true, Result: "editor"}); result.Works && !slices.Contains(*result.Steps, roles) {
			t.Errorf("%s: %+v", name, *result.Steps)
		}
	}

	testwait.Poll(t, "the audit log does not tell of the twins", func() error {
		if failed, err := n.Operator().AuditEvents(t.Context(), client.AuditQuery{Type: "login.failed"}); !strings.Contains(fmt.Sprintf("%+v", failed), "directory_ambiguous") {
			return fmt.Errorf("%+v, %w", failed, err)
		}
		return nil
	})

	for want, change := range map[string]api.ProviderSettings{
		"was not found in":                      {GroupRoles: api.To([]string{"editor=cn=editros" + suffix}), GroupBaseDN: api.To("")},
		"base DN that is configured for groups": {GroupRoles: api.To([]string{"editor=cn=editors" + suffix}), GroupBaseDN: api.To("ou=missing" + suffix)},
		"is not below":                          {GroupRoles: api.To([]string{"editor=cn=editors" + suffix}), GroupBaseDN: api.To("uid=lena" + suffix)},
	} {
		v.must(n.Operator().PatchProvider(t.Context(), "ldap", change))
		if result, err := n.Operator().TestProvider(t.Context(), "ldap"); err != nil || !strings.Contains(result.Problem, want) {
			t.Errorf("%+v, %v, want %q", result, err, want)
		}
	}
}

func TestDirectoryServersFailOver(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	n, v := withDirectory(t, d.secure, d.roots).Nodes[0], &visitor{t: t}
	first, err := byDirectory(t, n, "lena")
	v.must(nil, err)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	v.must(nil, err)
	defer silent.Close()

	stranger := startDirectory(t) // whose certificate nobody vouches for
	for name, broken := range map[string]string{"down": "ldaps://" + testcluster.FreeAddress(t), "silent": "ldap://" + silent.Addr().String(), "untrusted": stranger.secure} {
		p, err := n.Operator().PatchProvider(t.Context(), "ldap", api.ProviderSettings{Addresses: api.To([]string{broken, d.plain})})
		if err != nil || p.Issuer != broken || len(p.Addresses) != 2 {
			t.Fatalf("%s: %+v, %v", name, p, err)
		}
		if again, err := byDirectory(t, n, "lena"); err != nil || again.ID != first.ID {
			t.Errorf("%s: %+v, %v", name, again, err)
		}
	}

	v.must(n.Operator().PatchProvider(t.Context(), "ldap", api.ProviderSettings{Addresses: api.To([]string{d.plain, stranger.secure})}))
	if result, err := n.Operator().TestProvider(t.Context(), "ldap"); err != nil || result.Works || !(*result.Steps)[0].Works {
		t.Errorf("a spare server that is broken: %+v, %v", result, err)
	}

	for _, wrong := range [][]string{{"https://ldap.example.org"}, {d.plain, d.plain}, {d.plain, ""}} {
		if _, err := n.Operator().PatchProvider(t.Context(), "ldap", api.ProviderSettings{Addresses: api.To(wrong)}); client.CodeOf(err) != "validation_error" {
			t.Errorf("%q: %v", wrong, err)
		}
	}
}
