package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Ask is a request for scopes and audiences. An empty list asks for all available ones.
type Ask struct {
	Scope    []string
	Audience []string
}

// Rights is what one token gets.
type Rights struct {
	Scope    []string // sorted
	Audience []string // empty for the issuer that the token names
	Seconds  int64    // its lifetime
}

// Grant returns the rights of a person's token through a client, which may be nil. session is the request at the login.
// token is the current request, which can only narrow it. Both are limited to what the subject holds at this moment.
func Grant(m Moment, s *Subject, client *iam.Client, session, token Ask) (Rights, error) {
	scope, err := GrantScope(m.State, s, client, session.Scope)
	if err == nil && len(token.Scope) > 0 {
		scope, err = iam.Narrow(token.Scope, scope)
	}
	if err != nil {
		return Rights{}, err
	}

	settings := m.settings()
	audience, err := sessionAudience(settings, client, session.Audience, token.Audience)
	return Rights{Scope: scope, Audience: audience, Seconds: tokenSeconds(client, settings.AccessSeconds)}, err
}

// GrantService returns what a client's token for itself gets.
func GrantService(m Moment, client *iam.Client, ask Ask) (Rights, error) {
	scope, err := iam.Narrow(ask.Scope, m.State.ScopeNames(client.Scopes))
	if err != nil {
		return Rights{}, err
	}

	settings, allowed := m.settings(), client.Audiences
	if len(allowed) == 0 {
		allowed = []string{settings.Issuer}
	}
	if client.IsAPI() {
		allowed = []string{iam.CheckingAudience}
	}

	audience, err := narrowAudience(settings, allowed, ask.Audience)
	return Rights{Scope: scope, Audience: audience, Seconds: tokenSeconds(client, settings.ServiceSeconds)}, err
}

// GrantExchange returns the rights that a client gets in exchange for a person's token, whose rights are in source. The
// new token is valid at Keystone only if the client could have used the source token there. For a bound token, that
// needs its key, and possessed says whether the client has it.
func GrantExchange(m Moment, s *Subject, client *iam.Client, source Rights, possessed bool, ask Ask) (Rights, error) {
	scope, err := iam.Narrow(ask.Scope, source.Scope)
	if err != nil {
		return Rights{}, err
	}
	if scope = Retained(m.State, s, client, scope); len(scope) == 0 && len(ask.Scope) > 0 {
		return Rights{}, errNotPassed()
	}

	settings := m.settings()
	allowed := Audiences(settings, client)
	isForKeystone := slices.ContainsFunc(source.Audience, settings.IsOwnAudience)
	if !possessed || !isForKeystone {
		allowed = Filter(allowed, func(audience string) bool { return !settings.IsOwnAudience(audience) })
	}
	if len(allowed) == 0 {
		return Rights{}, errNoExchangeAudience(isForKeystone)
	}

	audience, err := narrowAudience(settings, allowed, ask.Audience)
	return Rights{
		Scope:    scope,
		Audience: audience,
		Seconds:  min(source.Seconds, tokenSeconds(client, settings.AccessSeconds)),
	}, err
}

// GrantScope returns those of the requested scopes that the client can get from the subject, sorted. No request means everything,
// except for a third party. If nothing of a request is left, the error has the code iam.InvalidScope.
func GrantScope(r *store.Reader, s *Subject, client *iam.Client, asked []string) ([]string, error) {
	thirdParty := client != nil && client.ThirdParty
	switch {
	case len(asked) == 0 && thirdParty:
		return nil, nil
	case len(asked) == 0:
		return Retained(r, s, client, s.Scopes()), nil
	}

	available := s.Scopes()
	if thirdParty {
		available = Filter(client.Asks, func(scope string) bool { return s.Holds(scope) && clientPasses(r, client, scope, nil) })
	}

	scope, err := iam.Narrow(asked, slices.Concat(available, Filter(asked, r.IsIdentity)))
	if err != nil {
		return nil, err
	}
	if scope = Retained(r, s, client, scope); len(scope) == 0 {
		return nil, errNotPassed()
	}
	return scope, nil
}

// errNoExchangeAudience refuses an exchange whose only possible audience would be Keystone. isForKeystone tells whether
// the source token is valid at Keystone.
func errNoExchangeAudience(isForKeystone bool) error {
	why := "the subject token was not issued for that API"
	if isForKeystone {
		why = "your request does not use the key or certificate that the subject token is bound to"
	}
	return iam.Errorf(iam.InvalidTarget, "You can't get a token for Keystone's own API, because %s. "+
		"If you want a token for another service, first add that service to the client's audiences.", why)
}

func errNotPassed() error {
	return iam.Errorf(iam.InvalidScope, "The client may not request Keystone's administrative scopes. "+
		"To allow this, an administrator must add the requested scopes to the client, or mark the client as trusted.")
}

// Retained returns those of a token's scopes that the subject holds and the client may pass on. The scopes of OpenID
// Connect need not be held. It is the last step of both issuing and introspection, so a token never lists a scope that
// it can't use.
func Retained(r *store.Reader, s *Subject, client *iam.Client, scopes []string) []string {
	var own []string
	if client != nil && slices.ContainsFunc(scopes, iam.Administers) {
		own = r.ScopeNames(client.Scopes)
	}
	return Filter(scopes, func(scope string) bool {
		return r.IsIdentity(scope) || (s.Holds(scope) && (client == nil || clientPasses(r, client, scope, own)))
	})
}

func clientPasses(r *store.Reader, client *iam.Client, scope string, own []string) bool {
	return client.Passes(scope, own) || r.IsNamesakeScope(scope)
}

// Filter returns the names to keep. It never changes the list, and copies it only if it drops something.
func Filter(names []string, keep func(string) bool) []string {
	drop := func(name string) bool { return !keep(name) }
	if !slices.ContainsFunc(names, drop) {
		return names
	}
	return slices.DeleteFunc(slices.Clone(names), drop)
}

// SessionSeconds is how long a session through a client, which may be nil, lasts without a refresh.
func SessionSeconds(settings iam.Settings, client *iam.Client) int64 {
	if client != nil && client.RefreshLifetime > 0 {
		return client.RefreshLifetime
	}
	return settings.RefreshSeconds
}

func tokenSeconds(client *iam.Client, fallback int64) int64 {
	if client != nil && client.AccessLifetime > 0 {
		return client.AccessLifetime
	}
	return fallback
}
