//go:build system

package tokens_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

const publicURL = "https://auth.example.com"

// keystone is a cluster of one node, whose clock a test can set.
type keystone struct {
	*testcluster.Cluster
	t      *testing.T
	admin  *client.Client
	offset atomic.Int64
}

func startKeystone(t *testing.T) *keystone {
	t.Helper()
	k := &keystone{t: t}
	k.Cluster = testcluster.StartWith(t, 1, func(c *node.Config) {
		c.Settings.URL, c.Settings.Issuer = publicURL, publicURL
		c.Now = func() iam.Time { return iam.Now().Add(time.Duration(k.offset.Load())) }
		c.Outbound.Allow = []outbound.Rule{must(outbound.ParseRule("127.0.0.1"))(t)}
	})

	k.admin = k.Nodes[0].Operator()
	return k
}

func (k *keystone) restartAt(offset time.Duration) {
	k.Nodes[0].Stop()
	k.offset.Store(int64(offset))
	k.Nodes[0].Start()
	k.WaitReady()
	k.admin = k.Nodes[0].Operator()
}

func must[V any](value V, err error) func(*testing.T) V {
	return func(t *testing.T) V {
		t.Helper()
		if err != nil {
			t.Fatal(describe(err))
		}
		return value
	}
}

func describe(err error) string {
	if refusal := new(client.Error); errors.As(err, &refusal) {
		return fmt.Sprint(err, refusal.Details)
	}
	return fmt.Sprint(err)
}

type grantAnswer struct {
	AccessToken  string `json:"access_token"`
	RefreshToken string `json:"refresh_token"`
	IDToken      string `json:"id_token"`
	Error        string `json:"error"`
	Description  string `json:"error_description"`
}

func (k *keystone) grant(form url.Values) (answer grantAnswer) {
	k.t.Helper()
	r := must(http.NewRequestWithContext(k.t.Context(), http.MethodPost, "http://"+k.Nodes[0].Config().HTTP+oauth.TokenPath, strings.NewReader(form.Encode())))(k.t)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		k.t.Fatal(err)
	}
	defer response.Body.Close()

	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		k.t.Fatal(err)
	}
	return answer
}

func (k *keystone) asWorkload(clientID, platformToken string) grantAnswer {
	k.t.Helper()
	return k.grant(url.Values{
		"grant_type":            {"client_credentials"},
		"client_id":             {clientID},
		"client_assertion_type": {oauth.AssertionType},
		"client_assertion":      {platformToken},
	})
}

func (k *keystone) createWorkload(clientID string, w api.Workload) (api.Client, error) {
	return k.admin.CreateClient(k.t.Context(), api.CreateClientRequest{
		ClientID:      clientID,
		Name:          clientID,
		ClientOptions: api.ClientOptions{Workload: api.To(&w)},
	})
}

func (k *keystone) setWorkload(clientID string, w *api.Workload) error {
	_, err := k.admin.PatchClient(k.t.Context(), clientID, api.PatchClientRequest{ClientOptions: api.ClientOptions{Workload: api.To(w)}})
	return err
}

func (k *keystone) isActive(token string) bool {
	k.t.Helper()
	return must(k.admin.Introspect(k.t.Context(), token))(k.t).Active
}
