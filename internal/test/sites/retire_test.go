//go:build clusters

package sites_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-json-experiment/json"
	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

type clientKey struct {
	private *ecdsa.PrivateKey
	set     api.KeySet
}

func newClientKey(t *testing.T) clientKey {
	t.Helper()
	private := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	return clientKey{private, must(json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: &private.PublicKey}}}))(t)}
}

// tokenBy asks for a service token with an assertion.
func (p *place) tokenBy(clientID string, key clientKey) (string, error) {
	p.t.Helper()
	t, issuer, now := p.t, p.node().Config().Settings.URL, time.Now()
	assertion := must(jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{
		"iss": clientID, "sub": clientID, "aud": issuer, "jti": rand.Text(), "exp": now.Add(5 * time.Minute).Unix(),
	}).SignedString(key.private))(t)

	form := url.Values{
		"grant_type":            {"client_credentials"},
		"client_assertion_type": {oauth.AssertionType},
		"client_assertion":      {assertion},
	}

	request := must(http.NewRequestWithContext(t.Context(), http.MethodPost, issuer+oauth.TokenPath, strings.NewReader(form.Encode())))(t)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	answer, err := toNode{p.node()}.RoundTrip(request)
	noError(t, err)
	defer answer.Body.Close()

	var body struct {
		Token   string `json:"access_token"`
		Problem string `json:"error_description"`
	}
	if noError(t, json.UnmarshalRead(answer.Body, &body)); body.Token == "" {
		return "", errors.New(body.Problem)
	}
	return body.Token, nil
}

func TestClientKeysOfASiteNeverWorkAtTheCenter(t *testing.T) {
	t.Parallel()
	f, ctx, key := startFleet(t, "mira"), t.Context(), newClientKey(t)
	secret := must(f.admin().CreateClient(ctx, api.CreateClientRequest{
		ClientID: "sync",
		Name:     "Sync",
		Scopes:   []string{"admin:users", "write:log"},
	}))(t).ClientSecret
	setKey := func(key clientKey) {
		must(f.admin().PatchClient(ctx, "sync", api.PatchClientRequest{JWKS: api.To(key.set)}))(t)
	}
	setKey(key)
	before := must(f.tokenBy("sync", key))(t)
	stolen, other := f.startSite("ship7", 1), f.startSite("ship8", 1)
	const warning = `The credentials of the client "sync" stop working at the main cluster for good once the client is sent to the site. This is a precaution, because they could be stolen at the site`
	sending := api.SiteSpec{Clients: list("log", "sync")}
	if p := must(f.admin().PreviewSite(ctx, api.SitePreviewRequest{Site: "ship7", SiteSpec: sending}))(t); !strings.Contains(strings.Join(p.Losses, "\n"), warning) {
		t.Errorf("the preview of the change has only %q", p.Losses)
	}
	sending.Name, sending.Groups = api.To("ship9"), list("crew")
	sending.Request = must(startPlace(t, "ship9", "https://ship9.auth.example.com", 1).admin().RequestEnrollment(ctx))(t).Request
	if p := must(f.admin().PreviewSite(ctx, api.SitePreviewRequest{SiteSpec: sending}))(t); !strings.Contains(strings.Join(p.Warnings, "\n"), warning) {
		t.Errorf("the preview of a new site has only %q", p.Warnings)
	}
	for _, s := range []*place{stolen, other} {
		must(f.admin().UpdateSite(ctx, s.name, api.SiteSpec{Clients: list("log", "sync")}))(t)
		f.carry(s)
		must(s.tokenBy("sync", key))(t)
	}
	refused(t, second(f.tokenBy("sync", key)), "was also set up for use at a remote site")
	if f.active(before) {
		t.Error("a token that the key got earlier still works at the center")
	}

	must(f.admin().RetireSite(ctx, "ship7"))(t)
	f.carry(other)
	refused(t, second(other.tokenBy("sync", key)), "not known")
	refused(t, second(f.node().Client().ServiceToken(ctx, api.ServiceTokenRequest{
		ClientID:     "sync",
		ClientSecret: secret,
	})), "invalid_client")
	setKey(key) // as an old apply file would
	refused(t, second(f.tokenBy("sync", key)), "was also set up for use at a remote site")

	must(f.admin().UpdateSite(ctx, "ship8", api.SiteSpec{Clients: list("log")}))(t)
	ashore := newClientKey(t)
	setKey(ashore)
	must(f.admin().RetireSite(ctx, "ship7"))(t) // which never had this key
	must(f.tokenBy("sync", ashore))(t)
}

func TestRetiringRemovesTheAddressesOfTheSite(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	const aboard, sister, ashore = "https://wiki.ship7.auth.example.com/callback", "https://wiki.ship8.auth.example.com/callback", "https://wiki.example.com/callback"
	for name, uris := range map[string][]string{"wiki": {aboard, sister, ashore}, "galley": {aboard}} {
		must(f.admin().CreateClient(ctx, api.CreateClientRequest{
			ClientID: name,
			Name:     name,
			SignIn:   api.SignIn{RedirectURIs: uris, FirstParty: new(true)},
		}))(t)
	}

	f.startSite("ship7", 1)
	held := must(f.admin().SiteHoldings(ctx, "ship7"))(t).Clients
	if len(held) != 3 || held[2].ClientID != "wiki" || !slices.Equal(held[2].Addresses, []string{aboard}) || len(held[2].OtherAddresses) != 2 {
		t.Errorf("the site holds %+v", held)
	}

	must(f.admin().RetireSite(ctx, "ship7"))(t)
	wiki, galley := must(f.admin().ClientByID(ctx, "wiki"))(t), must(f.admin().ClientByID(ctx, "galley"))(t)
	if !slices.Equal(wiki.RedirectURIs, []string{sister, ashore}) || len(galley.RedirectURIs) > 0 || slices.Contains(galley.GrantTypes, "password") {
		t.Errorf("wiki keeps %v, and galley %v with the grants %v", wiki.RedirectURIs, galley.RedirectURIs, galley.GrantTypes)
	}
}

func TestSiteWithTheCentersSecretCannotEnroll(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	s := startPlace(t, "ship7", shipURL, 1, func(c *node.Config) { c.Secret = f.node().Config().Secret })
	spec := api.SiteSpec{
		Name:    api.To("ship7"),
		Request: must(s.admin().RequestEnrollment(ctx))(t).Request,
		Groups:  list("crew"),
	}

	refused(t, second(f.admin().PreviewSite(ctx, api.SitePreviewRequest{SiteSpec: spec})), "uses the same cluster secret")
	refused(t, second(f.admin().AddSite(ctx, spec)), "uses the same cluster secret")
}

func TestRetiringKeepsTheKeysThatOtherSitesPublishThemselves(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	for name, uri := range map[string]string{"own": "https://{site.host}/jwks", "shared": "https://{site.office}.example.com/jwks"} {
		must(f.admin().CreateClient(ctx, api.CreateClientRequest{ClientID: name, Name: name}))(t)
		must(f.admin().PatchClient(ctx, name, api.PatchClientRequest{JWKSURI: api.To(uri)}))(t)
	}

	for _, name := range []string{"ship7", "ship8"} {
		s := f.startSite(name, 1)
		f.change(s, api.SiteSpec{Clients: list("own", "shared"), Variables: api.To(map[string]string{"office": "hamburg"})})
		f.carry(s)
	}

	must(f.admin().RetireSite(ctx, "ship7"))(t)
	for name, kept := range map[string]bool{"own": true, "shared": false} {
		if uri := must(f.admin().ClientByID(ctx, name))(t).JWKSURI; (uri != "") != kept {
			t.Errorf("%s has the jwks_uri %q", name, uri)
		}
	}
}
