package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// UserinfoPath is the path of the userinfo endpoint, which is the audience of third parties that have no other.
const UserinfoPath = "/oauth2/userinfo"

// GrantAudience returns the audiences that a client asks for, if people's tokens may have all of them.
func GrantAudience(settings iam.Settings, client *iam.Client, want []string) ([]string, error) {
	return narrowAudience(settings, Audiences(settings, client), want)
}

// sessionAudience returns the Rights.Audience of one token of a session (RFC 8707 §2.2).
func sessionAudience(settings iam.Settings, client *iam.Client, session, token []string) ([]string, error) {
	if len(session)+len(token) == 0 && (client == nil || !client.ThirdParty && len(client.Audiences) == 0) {
		return nil, nil
	}
	allowed, err := GrantAudience(settings, client, session) // the client may have lost some since the login
	if err != nil {
		return nil, err
	}
	return narrowAudience(settings, allowed, token)
}

// Audiences returns the audiences that people's tokens may have through a client. A third party's token is valid only
// for userinfo, unless the client has its own audiences. It must not name the issuer, because the operator's services
// accept such tokens.
func Audiences(settings iam.Settings, client *iam.Client) []string {
	switch {
	case client != nil && len(client.Audiences) > 0:
		return client.Audiences
	case client != nil && client.ThirdParty:
		return []string{settings.Provider() + UserinfoPath}
	}
	return []string{settings.Issuer}
}

// narrowAudience returns the wanted audiences if all of them are allowed (RFC 8707 §2). An empty request gets all
// allowed audiences. Keystone itself may be requested by any of its names. The result has the allowed spelling, because
// services compare audiences as text.
func narrowAudience(settings iam.Settings, allowed, want []string) ([]string, error) {
	if len(want) == 0 {
		return allowed, nil
	}
	ownAllowed := slices.ContainsFunc(allowed, settings.IsOwnAudience)
	isAllowed := func(audience string) bool {
		return slices.Contains(allowed, audience) || (ownAllowed && settings.IsOwnAudience(audience))
	}

	granted := make([]string, 0, len(want))
	for _, audience := range want {
		if !isAllowed(audience) {
			audience = iam.OtherRootSpelling(audience) // URL libraries add the slash
		}
		if !isAllowed(audience) {
			return nil, iam.Errorf(iam.InvalidTarget, "The client cannot get tokens for this audience. Request one from the client's list of audiences. "+
				"If the user's sign-in was limited to certain audiences, request one of those.")
		}
		granted = append(granted, audience)
	}

	slices.Sort(granted)
	return slices.Compact(granted), nil
}

// AcceptsServices tells whether an application accepts the tokens and keys of other clients that act in their own name.
func AcceptsServices(app *iam.Client) bool {
	return app.Active && (app.IsAPI() || (!app.Restricted() && !app.SecondFactor))
}
