package tokenapi

import (
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// applyAccessRules refuses a caller whom the application behind the proxy does not admit.
func (a *API) applyAccessRules(q *proxyCheck, c *token.Claims, app *iam.Client) error {
	switch {
	case q.mayWait:
		return a.OAuth.AdmitForwarded(c, app)
	case a.OAuth.AdmitsKnown(c, app, q.now):
		return nil
	}
	return errMustWait
}

// appendAllHeaders appends the identity headers, and those of the last application's mapped claims.
func (a *API) appendAllHeaders(
	dst []byte, q *proxyCheck, c *token.Claims, apps []*iam.Client, kib int,
) ([]byte, error) {
	recipient := c.ClientID
	if len(apps) > 0 {
		app := apps[len(apps)-1]
		withClaims, known, err := a.OAuth.AppendClaimHeaders(dst, c, app, kib, q.now, q.mayWait)
		if err != nil {
			return nil, err
		}
		if !known {
			return nil, errMustWait
		}

		dst = withClaims
		recipient = app.ClientID
	}

	dst, isCut := appendIdentityHeaders(dst, c, kib)
	if isCut {
		a.OAuth.NoteCutHeader(recipient, q.now)
	}
	return dst, nil
}

// countUse records that the application behind the proxy is in use.
func (a *API) countUse(app *iam.Client, c *token.Claims, now iam.Time) {
	isSelfRegistered := app.Registrant != ""
	isCountedByEngine := c.Type == token.TypeService && c.ClientID == app.ClientID
	if !isSelfRegistered && !isCountedByEngine {
		a.OAuth.UsedApplication(app, now)
	}
}

// findForwardedApps appends the applications whose rules apply to an empty list.
func (a *API) findForwardedApps(
	apps []*iam.Client, q *proxyCheck, c *token.Claims, audience string,
) ([]*iam.Client, error) {
	if api := a.View.APIWithAudience(audience); api != nil {
		apps = append(apps, api)
	} else if app, known := a.View.Client(audience); known && (app.HasAccessRules() || app.IsAPI() || c.Outsider) {
		apps = append(apps, app)
	}

	named, err := a.findNamedApp(q)
	if err != nil {
		return nil, err
	}
	if named != nil {
		apps = append(apps, named)
	}
	if len(apps) > 0 {
		return apps, nil
	}

	if c.Outsider { // a website without an application names nobody
		return nil, iam.Errorf(iam.Forbidden,
			"This user is an outsider, who can use only the applications that name one of their roles or groups. "+
				"The reverse proxy names no application. "+
				"Add application=CLIENT_ID to the Keystone URL that the reverse proxy calls.").Because(iam.CauseNotAssigned)
	}

	// The proxy has named no application, so the claims are those of the token's own client.
	if app, known := a.View.Client(c.ClientID); known && len(app.Claims) > 0 {
		apps = append(apps, app)
	}
	return apps, nil
}

// findNamedApp returns the application that the proxy names, or nil if it names none.
func (a *API) findNamedApp(q *proxyCheck) (*iam.Client, error) {
	named, count := q.namedApplication()
	if count == 0 {
		return nil, nil
	}
	if count > 1 { // some proxies append the visitor's query to their own
		return nil, iam.Errorf(iam.Forbidden,
			"The reverse proxy asked Keystone to check access to several applications, but only one is allowed. "+
				"Send a single client_id, in either the query parameter application or the header X-Required-Application.").
			RecordedAs("several_applications")
	}

	if api := a.View.APIWithClientID(named); api != nil {
		return api, nil
	}

	app, known := a.View.Client(string(named))
	if !known {
		refusal := iam.Errorf(iam.Forbidden,
			"The reverse proxy asked Keystone to check access to an application that does not exist. "+
				"Correct the client_id in the query parameter application or the header X-Required-Application.")
		return nil, refusal.WithSent("application", string(named)).RecordedAs("unknown_application")
	}
	return app, nil
}
