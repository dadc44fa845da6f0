package oauth

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// isMeantFor tells whether a token may open an application behind a proxy. A person who signs in to one application
// must not thereby let it into all others.
//
// Only the application's client_id counts as its name. Its own audiences are the services that it calls, and other
// clients may call these too.
func (s *Service) isMeantFor(c *token.Claims, app *iam.Client) bool {
	if app.IsAPI() {
		return s.View.IsForAPI(app, c)
	}

	isPersonsOwn := c.Type == token.TypeAccess && iam.IsKeystoneItself(c.ClientID)
	return c.ClientID == app.ClientID || isPersonsOwn || c.APIKey || slices.Contains(c.Audience, app.ClientID)
}

// NotMeantFor is the refusal of another client's token at an application behind a proxy. It says how to allow the client.
func (s *Service) NotMeantFor(c *token.Claims, app *iam.Client) error {
	if app.IsAPI() {
		return s.notForAPI(c, app)
	}

	const lacks = "The access token was issued to another application, and lacks the audience %s. "

	client, known := s.View.Client(c.ClientID)
	if !known || slices.Contains(client.Audiences, app.ClientID) {
		return iam.Errorf(iam.InvalidToken, lacks+"Get a new token with that audience.", app.ClientID).
			RecordedAs(iam.CheckWrongAudience)
	}

	return iam.Errorf(iam.InvalidToken,
		lacks+"Get a new token after an administrator has allowed this with: keystone client update %s%s",
		app.ClientID, client.ClientID, s.FlagsToAddAudience(client, app.ClientID)).RecordedAs(iam.CheckWrongAudience)
}

// FlagsToAddAudience also keeps the issuer, which a first audience replaces, and which the client's other calls need.
func (s *Service) FlagsToAddAudience(client *iam.Client, audience string) string {
	flags := " --add-audience " + audience
	if len(client.Audiences) == 0 && !client.ThirdParty {
		flags += " --add-audience " + s.View.Settings().Issuer
	}
	return flags
}
