//go:build clusters

package admission_test

import (
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func (v *visitor) lacksAddress(name string) {
	v.t.Helper()
	if u, err := v.operator.User(v.t.Context(), name); err != nil || u.Email != "" || u.IsVerified {
		v.t.Errorf("%s: %+v, %v", name, u, err)
	}
}

// checkSourcesWithoutAddress: SCIM and an organization's provider make accounts for people who have no address.
func checkSourcesWithoutAddress(v *visitor) {
	ctx := v.t.Context()
	made, err := v.operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID: "directory",
		Name:     "Directory",
		Scopes:   []string{"admin:users"},
	})

	v.must(nil, err)
	service, err := v.Leader().Client().ServiceToken(ctx, api.ServiceTokenRequest{
		ClientID:     made.ClientID,
		ClientSecret: made.ClientSecret,
	})

	v.must(nil, err)

	for _, name := range []string{"王芳", "Müller"} {
		provision(v.t, v.Leader(), service.AccessToken, "POST", "/Users", `{"userName":"`+name+`"}`)
		v.lacksAddress(name)
	}

	v.must(v.upstream.Nodes[0].Operator().CreateUser(ctx, api.CreateUserRequest{
		Username: "Søren",
		Password: testcluster.Password,
	}))

	v.upstream.between(v.t, v.Cluster).Open(testcluster.Issuer + "/login").With("provider-acme").LogIn("søren").Shows(`id="nav-sign-out"`)
	v.lacksAddress("Søren")
}

func TestDirectoryWithoutAddresses(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	n := withDirectory(t, d.secure, d.roots).Nodes[0]
	for _, name := range []string{"lena", "bob"} {
		d.change(t, func(conn *ldap.Conn) error {
			entry := ldap.NewModifyRequest("uid="+name+",dc=example,dc=org", nil)
			entry.Delete("mail", nil)
			return conn.Modify(entry)
		})

		if _, err := n.Client().Login(t.Context(), api.TokenRequest{Username: name, Password: "directory-Password-1"}); err != nil {
			t.Fatal(err)
		}

		(&visitor{t: t, operator: n.Operator()}).lacksAddress(name)
	}
}
