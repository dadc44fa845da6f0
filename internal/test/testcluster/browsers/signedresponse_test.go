//go:build system

package browsers_test

import (
	"testing"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestSignedResponseAfterAllKeysWereReplaced(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	app := testcluster.NewApplication(t, c, func(client *iam.Client) { client.IDAlgorithm = "PS256" })

	if _, err := c.Nodes[0].Operator().RotateKey(t.Context(), api.RotateKeyRequest{Immediately: true}); err != nil {
		t.Fatal(err)
	}

	request := app.Request(oauth2.SetAuthURLParam("response_mode", "jwt"), oauth2.SetAuthURLParam("prompt", "none"))
	if testcluster.NewBrowser(t, c).Open(request).Answered("response") == "" {
		t.Error("the application got no signed response")
	}
}
