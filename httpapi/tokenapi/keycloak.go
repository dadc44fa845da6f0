package tokenapi

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"path"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

// keycloakRoutes are the nonstandard endpoints that applications call at Keycloak. They answer only if the public URL
// is that of a realm. The engine maps Keycloak's other addresses to the standard endpoints.
func (a *API) keycloakRoutes() []engine.Route {
	hidden := engine.Doc{Hidden: true}
	return []engine.Route{
		{
			Method:   "GET",
			Path:     engine.PathKeycloakCookies,
			Handle:   engine.Raw(a.keycloakCookieCheck),
			NoLease:  true,
			LogDebug: true,
			Doc:      hidden,
		},
		{
			Method:    "GET",
			Path:      engine.PathKeycloakRealm,
			Handle:    engine.Handle(a.keycloakRealm),
			NoLease:   true,
			AnyOrigin: true,
			Doc:       hidden,
		},
		{
			Method:      "GET",
			Path:        engine.PathKeycloakProfile,
			Handle:      engine.Raw(a.keycloakProfile),
			Auth:        engine.Bearer,
			AnyAudience: true,
			Limit:       engine.LimitAPI,
			NoStore:     true,
			AnyOrigin:   true,
			Doc:         hidden,
		},
		{
			Method:      "POST",
			Path:        engine.PathKeycloakLogout,
			Handle:      engine.Handle(a.keycloakLogout),
			Auth:        engine.ClientOrBearer,
			AnyAudience: true,
			Limit:       engine.LimitAPI,
			Body:        engine.BodyForm,
			NoStore:     true,
			Standard:    true,
			Revokes:     true,
			AnyOrigin:   true,
			Doc:         hidden,
		},
	}
}

type keycloakRealm struct {
	Realm          string `json:"realm"`
	PublicKey      []byte `json:"public_key"`
	TokenService   string `json:"token-service"`
	AccountService string `json:"account-service"`
	NotBefore      int    `json:"tokens-not-before"`
}

// keycloakRealm answers at the realm's own address, where python-keycloak looks for the key that verifies tokens.
func (a *API) keycloakRealm(ctx context.Context, _ *engine.Exchange, _ engine.Nothing) (keycloakRealm, error) {
	settings := a.View.Settings()
	if !settings.IsRealm() {
		return keycloakRealm{}, engine.NoSuchPath()
	}

	key, err := a.OAuth.RealmKey(ctx)
	return keycloakRealm{
		Realm:          path.Base(settings.URL),
		PublicKey:      key,
		TokenService:   settings.URL + path.Clean(iam.KeycloakPath),
		AccountService: settings.URL + "/account",
	}, err
}

// cookieCheckScript tells keycloak-js that a frame cannot see the session. It then does without Keycloak's session frame, as in
// browsers that block third-party cookies.
const cookieCheckScript = `parent.postMessage("unsupported", "*")`

// keycloakCookieCheck serves the frame for which keycloak-js waits before it does anything. Any page may embed it: it is the same
// for everybody, and has nothing to click.
func (a *API) keycloakCookieCheck(x *engine.Exchange) error {
	if !a.View.Settings().IsRealm() {
		return engine.NoSuchPath()
	}

	sum := sha256.Sum256([]byte(cookieCheckScript))
	header := &x.HTTP.Response.Header
	header.Del(fasthttp.HeaderXFrameOptions)
	header.Set(fasthttp.HeaderContentSecurityPolicy, "default-src 'none'; script-src 'sha256-"+base64.StdEncoding.EncodeToString(sum[:])+"'")
	x.HTTP.SetContentType("text/html; charset=utf-8")
	x.HTTP.SetBodyString("<!doctype html><title>Keystone</title><script>" + cookieCheckScript + "</script>")
	return nil
}

// keycloakProfileFields maps the fields that loadUserProfile of keycloak-js expects to userinfo claims.
var keycloakProfileFields = map[string]string{
	"id":            "sub",
	"username":      "preferred_username",
	"firstName":     "given_name",
	"lastName":      "family_name",
	"email":         "email",
	"emailVerified": "email_verified",
}

func (a *API) keycloakProfile(x *engine.Exchange) error {
	if err := x.Enter(); err != nil {
		return err
	}
	if !a.View.Settings().IsRealm() {
		return engine.NoSuchPath()
	}

	userinfo, err := a.OAuth.Userinfo(x.Caller)
	if err != nil {
		return err
	}

	var claims map[string]jsontext.Value
	if err := json.Unmarshal([]byte(userinfo), &claims); err != nil {
		return err
	}

	profile := map[string]any{"attributes": map[string]any{}}
	for field, claim := range keycloakProfileFields {
		if value, known := claims[claim]; known {
			profile[field] = value
		}
	}

	x.Encode(profile)
	return nil
}

type keycloakLogoutRequest struct {
	RefreshToken string `json:"refresh_token"`
	ClientID     string `json:"client_id,omitzero"`
	ClientSecret string `json:"client_secret,omitzero"`
}

// keycloakLogout ends the session of a refresh token, as the revocation endpoint does.
func (a *API) keycloakLogout(ctx context.Context, x *engine.Exchange, r keycloakLogoutRequest) (engine.Nothing, error) {
	var invalid error
	switch {
	case !a.View.Settings().IsRealm():
		invalid = engine.NoSuchPath()
	case r.RefreshToken == "":
		invalid = iam.Errorf(iam.InvalidRequest, "The parameter refresh_token is missing.")
	}

	if invalid != nil {
		return engine.Nothing{}, cmp.Or(x.EnterClient(ctx, r.ClientID, r.ClientSecret), invalid)
	}

	err := x.RevokeToken(ctx, r.ClientID, r.ClientSecret, r.RefreshToken)
	if err == nil {
		x.HTTP.SetStatusCode(fasthttp.StatusNoContent) // which Keycloak's libraries check for
	}
	return engine.Nothing{}, err
}
