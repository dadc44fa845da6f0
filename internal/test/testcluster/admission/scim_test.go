//go:build clusters

package admission_test

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// provision sends a request to a node as a directory does, and returns the id of the resource that the answer holds.
func provision(t *testing.T, n *testcluster.Node, token, method, path, body string) string {
	t.Helper()
	status, text := sendSCIM(t, n, token, method, path, body)
	var made struct{ ID string }
	if status > 299 || (len(text) > 0 && json.Unmarshal(text, &made) != nil) {
		t.Fatalf("%s %s: %d %s", method, path, status, text)
	}
	return made.ID
}

func sendSCIM(t *testing.T, n *testcluster.Node, token, method, path, body string) (int, []byte) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.Config().HTTP+"/scim/v2"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}

	r.Header.Set("Content-Type", "application/scim+json")
	r.Header.Set("Authorization", "Bearer "+token)
	a, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Body.Close()

	text, err := io.ReadAll(a.Body)
	if err != nil {
		t.Fatal(err)
	}
	return a.StatusCode, text
}

// TestDirectoryDisables: when the answer to active=false arrives, no node accepts a token of the person, and none lets the person in.
func TestDirectoryDisables(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.Start(t, 3)
	made, err := c.Nodes[0].Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: "entra",
		Name:     "Entra",
		Scopes:   []string{"admin:users"},
	})
	if err != nil {
		t.Fatal(err)
	}

	service, err := c.Nodes[1].Client().ServiceToken(t.Context(), api.ServiceTokenRequest{
		ClientID:     "entra",
		ClientSecret: made.ClientSecret,
	})
	if err != nil {
		t.Fatal(err)
	}

	const disable = `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"Replace","path":"active","value":"False"}]}`
	for i, n := range c.Nodes { // each of them is asked once, and one of them leads
		name := "alice" + string(rune('a'+i))
		user := provision(t, n, service.AccessToken, "POST", "/Users", `{"userName":"`+name+`@example.com"}`)
		if _, err := n.Operator().SetPassword(t.Context(), user, testcluster.Password); err != nil {
			t.Fatal(err)
		}

		tokens := testcluster.Login(t, c.Nodes[(i+1)%3], name+"@example.com")
		if !testcluster.IsActive(t, c, tokens.AccessToken) {
			t.Fatal("a token that was just issued is not active")
		}

		provision(t, n, service.AccessToken, "PATCH", "/Users/"+user, disable)
		if testcluster.IsActive(t, c, tokens.AccessToken) {
			t.Errorf("%s disabled somebody whose token is active", n.Name)
		}

		for _, n := range c.Nodes {
			if _, err := n.Client().Refresh(t.Context(), api.RefreshRequest{RefreshToken: tokens.RefreshToken}); client.CodeOf(err) != "invalid_grant" {
				t.Errorf("%s: refresh: %v", n.Name, err)
			}
		}
	}
}
