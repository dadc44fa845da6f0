//go:build system

package services_test

import (
	"crypto/ed25519"
	"encoding/base64"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestVotersNeedNoReplicasForLimits(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 6, func(c *node.Config) {
		c.NoLimits = false
		c.Settings.URL = testcluster.Issuer
		c.Settings.Rates.ServiceToken = iam.Rate{
			Count:        10,
			Milliseconds: time.Hour.Milliseconds(),
		} // by default, nobody is asked

		c.Initial = c.Initial[:3]
		if c.Name > "node-3" {
			c.NonVoter = true
			c.Join = []string{c.Initial[0].Address}
			c.Initial = nil
		}
	})
	for _, n := range c.Nodes {
		testwait.Until(t, "three voters count", func() bool {
			own := n.Running().Cluster()
			return len(own.VoterIDs()) == 3
		})
	}

	c.CreateUser("alice")
	app := testcluster.NewApplication(t, c, nil)
	c.WaitAgreed()

	for _, n := range c.Nodes {
		before := metric(t, n, "keystone_limit_consultations_total")
		status := serviceTokenStatus(t, n, app, "")
		if asked := metric(t, n, "keystone_limit_consultations_total") - before; status != 200 || asked < 1 || asked > 2 {
			t.Errorf("%s: status %d, after asking %v nodes", n.Name, status, asked)
		}
	}

	used := newTokenProof(t)
	if status := serviceTokenStatus(t, c.Nodes[5], app, used); status != 200 {
		t.Errorf("a proof at a replica: %d", status)
	}

	for _, n := range c.Nodes[3:] {
		n.Stop()
	}

	for _, n := range c.Nodes[:3] {
		testcluster.Login(t, n, "alice")
		for proof, want := range map[string]int{used: 400, newTokenProof(t): 200} {
			if status := serviceTokenStatus(t, n, app, proof); status != want {
				t.Errorf("%s: a proof got %d, want %d", n.Name, status, want)
			}
		}
	}
}

// newTokenProof returns a DPoP proof for the token endpoint.
func newTokenProof(t *testing.T) string {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}

	proof := jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{
		"jti": iam.NewID().String(), "htm": "POST", "htu": testcluster.Issuer + "/oauth2/token", "iat": time.Now().Unix(),
	})

	proof.Header["typ"] = "dpop+jwt"
	proof.Header["jwk"] = map[string]string{
		"kty": "OKP",
		"crv": "Ed25519",
		"x":   base64.RawURLEncoding.EncodeToString(public),
	}

	signed, err := proof.SignedString(private)
	if err != nil {
		t.Fatal(err)
	}
	return signed
}

func serviceTokenStatus(t *testing.T, n *testcluster.Node, app *testcluster.Application, proof string) int {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, testcluster.Issuer+"/oauth2/token", strings.NewReader("grant_type=client_credentials"))
	if err != nil {
		t.Fatal(err)
	}

	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.SetBasicAuth(app.Config.ClientID, app.Config.ClientSecret)

	if proof != "" {
		r.Header.Set("DPoP", proof)
	}

	answer, err := testcluster.OnlyNode(n).RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	return answer.StatusCode
}
