package tokenapi

import (
	"bytes"
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Forward authentication: a reverse proxy asks whether to let a request through, and sends the visitor's headers
// along. Status 200 means yes, and its headers identify the visitor. Every other status means no.

func (a *API) verifyRoutes() []engine.Route {
	return []engine.Route{
		a.preflightRoute(),
		{
			Method:      "GET",
			Path:        engine.VerifyPath,
			Handle:      engine.Handle(a.verify).Unless(a.verifyBrowser),
			Short:       a.verifyShort,
			OmitsBody:   a.verifyOmitsBody,
			Auth:        engine.Bearer,
			AnyAudience: true,
			Limit:       engine.LimitRefused,
			NoStore:     true,
			LogDebug:    true,
			Doc:         verifyDoc(),
		},
	}
}

// verify checks that a caller with a valid token or cookie meets the requirements of the proxy and the application.
func (a *API) verify(_ context.Context, x *engine.Exchange, _ engine.Nothing) (api.Verified, error) {
	c := x.Caller.Claims
	if c == nil { // the request came through the operator's socket, which needs no token
		return api.Verified{}, x.NoCredentials()
	}

	headers, refusedBy, err := a.admitProxied(make([]byte, 0, 512), a.readProxyCheck(x), c)
	if refusedBy != nil {
		user, _ := iam.ParseID(c.Subject) // zero for a service
		x.Diagnosis().At(refusedBy.ClientID)
		x.Diagnosis().About(user)
	}
	if err != nil {
		return api.Verified{}, err
	}

	setHeaderLines(x, headers)
	verified := api.Verified{
		Subject:  c.Subject,
		Type:     c.Type,
		ClientID: c.ClientID,
		Username: c.Username,
		Scope:    iam.JoinScopes(c.Scope),
		Roles:    c.Roles,
		OrgID:    c.Organization.ID,
		OrgName:  c.Organization.Name,
		IsRobot:  c.Robot,
	}
	return verified, checkBeforeAllowing(x)
}

// admitProxied has all rules about an authenticated caller, for both paths. It appends the header lines that identify
// the caller. refusedBy is the application whose access rules have caused the error, if any.
func (a *API) admitProxied(dst []byte, q *proxyCheck, c *token.Claims) (_ []byte, refusedBy *iam.Client, err error) {
	kib, err := q.headerKiB()
	if err != nil {
		return nil, nil, err
	}

	audience := string(q.query.Peek("audience"))
	if err := a.checkForwardedAudience(q, c, audience); err != nil {
		return nil, nil, err
	}
	if !q.isSatisfiedByScope(c.Scope) {
		return nil, nil, iam.Errorf(iam.InsufficientScope, "The token does not have all requested scopes.")
	}
	if err := a.checkAddressOfKey(c, q.from); err != nil {
		return nil, nil, err
	}

	var onStack [2]*iam.Client
	apps, err := a.findForwardedApps(onStack[:0], q, c, audience)
	if err != nil {
		return nil, nil, err
	}

	for _, app := range apps {
		if err := a.applyAccessRules(q, c, app); err != nil {
			return nil, app, err
		}
		if err := q.checkPath(app, c.Scope); err != nil {
			return nil, app, err
		}
	}

	if dst, err = a.appendAllHeaders(dst, q, c, apps, kib); err != nil {
		return nil, nil, err
	}

	for _, app := range apps {
		a.countUse(app, c, q.now)
	}
	return dst, nil, nil
}

// checkForwardedAudience refuses a token that may be meant for another service. required is "" if the proxy names no
// audience.
func (a *API) checkForwardedAudience(q *proxyCheck, c *token.Claims, required string) error {
	if required != "" {
		if slices.Contains(c.Audience, required) {
			return nil
		}
		return iam.Errorf(iam.InvalidToken,
			"The access token is not meant for this service. It lacks the audience that the reverse proxy requires.").
			RecordedAs(iam.CheckWrongAudience)
	}

	if client, known := a.View.Client(c.ClientID); known && client.ThirdParty {
		return a.checkThirdPartyToken(q, c, client)
	}
	return nil
}

// checkThirdPartyToken accepts a third party's token only at an application that is among the client's audiences.
// Otherwise any third party that people sign in to could use their tokens on the operator's own websites.
func (a *API) checkThirdPartyToken(q *proxyCheck, c *token.Claims, client *iam.Client) error {
	app, err := a.findNamedApp(q)
	if err != nil || app == nil || app.ClientID == client.ClientID {
		return iam.Errorf(iam.InvalidToken,
			"The access token belongs to a third-party application, so it could be meant for another service. "+
				"To accept tokens that are meant for this service, "+
				"add audience=YOUR_SERVICE to the Keystone URL that the reverse proxy calls.").
			RecordedAs(iam.CheckWrongAudience)
	}

	// The token alone does not decide, because in Keycloak's format its audiences also follow from the user's roles.
	isListed := slices.Contains(client.Audiences, app.ClientID) && slices.Contains(c.Audience, app.ClientID)
	if !isListed && !app.IsAPI() { // an API checks the audience of every token
		return a.OAuth.NotMeantFor(c, app)
	}
	return nil
}

// isSatisfiedByScope requires all scopes in the query and in the headers, so a visitor who adds a scope gains nothing.
func (q *proxyCheck) isSatisfiedByScope(held []string) bool {
	for key, wanted := range q.query.All() {
		if string(key) == "scope" && !grantsAll(held, wanted) {
			return false
		}
	}
	return !slices.ContainsFunc(q.scopeHeaders, func(wanted []byte) bool { return !grantsAll(held, wanted) })
}

func grantsAll(held []string, wanted []byte) bool {
	for scope := range bytes.FieldsSeq(wanted) {
		if !iam.Grants(held, string(scope)) {
			return false
		}
	}
	return true
}
