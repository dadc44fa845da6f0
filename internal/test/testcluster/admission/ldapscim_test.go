//go:build clusters

package admission_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestProvisionedPersonSignsInThroughDirectory also adds the directory with a slash after its address.
func TestProvisionedPersonSignsInThroughDirectory(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	n := withDirectory(t, d.secure+"/", d.roots).Nodes[0]
	made, err := n.Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: "hr",
		Name:     "HR",
		Scopes:   []string{"admin:users"},
	})
	if err != nil {
		t.Fatal(err)
	}

	service, err := n.Client().ServiceToken(t.Context(), api.ServiceTokenRequest{
		ClientID:     "hr",
		ClientSecret: made.ClientSecret,
	})
	if err != nil {
		t.Fatal(err)
	}

	id := provision(t, n, service.AccessToken, "POST", "/Users",
		`{"userName":"lena","emails":[{"value":"lena@example.org"}],"phoneNumbers":[{"type":"mobile","value":"+44 (0)7700 900123"}]}`)

	provision(t, n, service.AccessToken, "POST", "/Users", `{"userName":"bob","emails":[{"value":"another.bob@example.org"}]}`)
	signIn := func(name string) (api.User, error) {
		tokens, err := n.Client().Login(t.Context(), api.TokenRequest{Username: name, Password: "directory-Password-1"})
		if err != nil {
			return api.User{}, err
		}
		return n.Client().WithToken(tokens.AccessToken).Profile(t.Context())
	}
	if _, err := signIn("lena"); err == nil {
		t.Fatal("a directory whose addresses are not trusted has opened a provisioned account")
	}

	if _, err := n.Operator().PatchProvider(t.Context(), "ldap", api.ProviderSettings{TrustEmail: api.To(true)}); err != nil {
		t.Fatal(err)
	}

	for range 2 {
		if lena, err := signIn("lena"); err != nil || lena.ID != id || lena.Phone != "+447700900123" {
			t.Errorf("the provisioned person: %+v, %v", lena, err)
		}
	}

	if bob, err := signIn("bob"); err == nil {
		t.Errorf("a namesake in the directory has signed in as %+v", bob)
	}
}
