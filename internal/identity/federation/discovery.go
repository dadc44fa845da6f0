package federation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// endpoints holds a provider's URLs and signing keys.
type endpoints struct {
	issuer      string // as ID tokens have it, perhaps with {tenantid}
	namesIssuer bool   // the provider names itself in each answer (RFC 9207)
	oauth       oauth2.Endpoint
	userinfo    string         // "" = there is none
	keys        string         // the URL of the signing keys; "" for GitHub
	provider    *oidc.Provider // nil for GitHub
	groupsScope bool           // the provider has a scope named groups
	offline     bool           // it has the scope offline_access
	isKeycloak  bool
	read        iam.Time
	until       iam.Time // when the provider is asked again
}

// matchesIssuer reports whether a response with this iss parameter can come from the provider (RFC 9207 §2.4).
// Microsoft's shared issuer matches the issuers of all tenants.
func (e *endpoints) matchesIssuer(issuer string) bool {
	if issuer == "" {
		return !e.namesIssuer
	}
	before, after, shared := strings.Cut(e.issuer, "{tenantid}")
	return issuer == e.issuer || shared && strings.HasPrefix(issuer, before) && strings.HasSuffix(issuer, after)
}

// metadata is the part of a discovery document that counts here (OpenID Connect Discovery §3).
type metadata struct {
	Issuer        string   `json:"issuer"`
	Authorization string   `json:"authorization_endpoint"`
	Token         string   `json:"token_endpoint"`
	Keys          string   `json:"jwks_uri"`
	Scopes        []string `json:"scopes_supported"`
	Userinfo      string   `json:"userinfo_endpoint"`
	Algorithms    []string `json:"id_token_signing_alg_values_supported"`
	ClientAuth    []string `json:"token_endpoint_auth_methods_supported"`
	NamesIssuer   bool     `json:"authorization_response_iss_parameter_supported"`
}

// endpoints returns the provider's endpoints from the cache, or from its discovery document.
func (s *Service) endpoints(ctx context.Context, p iam.Provider) (*endpoints, error) {
	if p.Kind == iam.ProviderGitHub {
		return gitHubEndpoints(p), nil
	}

	s.mu.Lock()
	last := s.known[p.Issuer]
	s.mu.Unlock()

	if last != nil && last.until > s.Now() {
		return last, nil
	}

	e, err := s.discover(ctx, p)
	if err != nil {
		if last == nil || s.Now().Sub(last.read) >= keepStale {
			return nil, err
		}

		s.Log.Warn("the last good discovery document of an identity provider stays in use", "provider", p.Name, "error", err,
			"detail", "Keystone uses its saved copy until that copy is 24 hours old. Check why the provider's discovery document can't be refreshed.")

		e = new(*last)
		e.until = s.Now().Add(retryStale)
	}

	s.remember(p, e)
	return e, nil
}

func (s *Service) remember(p iam.Provider, e *endpoints) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.known == nil || len(s.known) >= 2*iam.MaxProviders { // only deleted providers can fill the map
		s.known = map[string]*endpoints{}
	}
	s.known[p.Issuer] = e
}

func (s *Service) discover(ctx context.Context, p iam.Provider) (*endpoints, error) {
	var m metadata
	if err := s.get(ctx, strings.TrimSuffix(p.Issuer, "/")+"/.well-known/openid-configuration", "", &m); err != nil {
		return nil, fmt.Errorf("the discovery document of the provider cannot be read: %w", err)
	}

	issuer := p.Issuer
	if _, shared := iam.MicrosoftTenant(issuer); shared {
		issuer = iam.MicrosoftIssuer("{tenantid}") // also for consumers, who all have one tenant
	}

	shared := issuer != p.Issuer
	switch {
	case m.Issuer != issuer && !shared:
		return nil, errors.New("the issuer in the provider's discovery document differs from the configured issuer: they must match exactly")
	case m.Authorization == "" || m.Token == "" || m.Keys == "":
		return nil, errors.New("the discovery document of the provider lacks endpoints")
	case strings.HasPrefix(p.Issuer, "https://") && slices.ContainsFunc([]string{m.Authorization, m.Token, m.Keys, cmp.Or(m.Userinfo, m.Token)}, func(at string) bool { return !strings.HasPrefix(at, "https://") }):
		return nil, errors.New("the provider has endpoints without TLS")
	}

	style := oauth2.AuthStyleInHeader
	if len(p.Secret) == 0 || len(m.ClientAuth) > 0 && !slices.Contains(m.ClientAuth, "client_secret_basic") {
		style = oauth2.AuthStyleInParams
	}

	config := oidc.ProviderConfig{
		IssuerURL:  issuer,
		AuthURL:    m.Authorization,
		TokenURL:   m.Token,
		JWKSURL:    m.Keys,
		Algorithms: signatures(m.Algorithms),
	}

	return &endpoints{
		issuer:      issuer,
		namesIssuer: m.NamesIssuer,
		userinfo:    m.Userinfo,
		keys:        m.Keys,
		read:        s.Now(),
		until:       s.Now().Add(keep),
		groupsScope: slices.Contains(m.Scopes, iam.ScopeGroups),
		offline:     slices.Contains(m.Scopes, oidc.ScopeOfflineAccess),
		isKeycloak:  strings.HasSuffix(m.Authorization, "/protocol/openid-connect/auth"),
		oauth:       oauth2.Endpoint{AuthURL: m.Authorization, TokenURL: m.Token, AuthStyle: style},
		provider:    config.NewProvider(oidc.ClientContext(ctx, s.documentClient())),
	}, nil
}

// signatures leaves out algorithms that prove nothing, or that need the client secret.
func signatures(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "none" || strings.HasPrefix(name, "HS") })
}

// config returns the oauth2 library's configuration for the provider.
func (e *endpoints) config(p iam.Provider, password, callback string) *oauth2.Config {
	scopes := []string{oidc.ScopeOpenID, "profile", "email"}
	switch p.Kind {
	case iam.ProviderApple:
		scopes = []string{oidc.ScopeOpenID, "name", "email"}
	case iam.ProviderGitHub:
		scopes = []string{"read:user", "user:email"}
	}

	if p.SyncGroups && e.groupsScope {
		scopes = append(scopes, iam.ScopeGroups)
	}

	return &oauth2.Config{
		ClientID:     p.ClientID,
		ClientSecret: password,
		Endpoint:     e.oauth,
		RedirectURL:  callback,
		Scopes:       scopes,
	}
}

// get reads JSON. The error names neither the address nor what was found there.
func (s *Service) get(ctx context.Context, address, bearer string, into any) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return errors.New("the provider's URL for this request is not valid")
	}

	r.Header.Set("Accept", "application/json")
	web := s.documentClient()
	if bearer != "" {
		r.Header.Set("Authorization", "Bearer "+bearer)
		web = s.Web.HTTP()
	}

	answer, err := web.Do(r)
	if err != nil {
		return outbound.Explain(err)
	}
	defer answer.Body.Close()

	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s returned status %d", r.URL.Host, answer.StatusCode)
	}

	if err := json.NewDecoder(answer.Body).Decode(into); err != nil {
		if explained := outbound.Explain(err); explained.Error() != err.Error() {
			return explained
		}
		return fmt.Errorf("%s did not return the expected JSON", r.URL.Host)
	}
	return nil
}
