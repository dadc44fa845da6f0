package tokenapi

import (
	"slices"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// applyAccessRules refuses whom the application behind the proxy does not admit, and sets a header for each of its mapped claims.
func (a *API) applyAccessRules(x *engine.Exchange, audience string) error {
	apps, err := a.forwardedApps(x, audience)
	if err != nil {
		return err
	}
	for i, app := range apps {
		mapped, err := a.OAuth.AdmitForwarded(x.Caller.Claims, app)
		if err != nil {
			user, _ := iam.ParseID(x.Caller.Claims.Subject) // zero for a service
			x.Diagnosis().At(app.ClientID)
			x.Diagnosis().About(user)
			return err
		}
		a.countUse(app, x.Caller.Claims, x.Now)
		for _, claim := range app.Claims {
			if i == len(apps)-1 { // also without a value, like the other headers
				x.HTTP.Response.Header.Set(claim.Header(), claimHeader(claims.Texts(mapped[claim.Name])))
			}
		}
	}
	return nil
}

func (a *API) countUse(app *iam.Client, c *token.Claims, now iam.Time) {
	if app.Registrant == "" && (c.Type != token.TypeService || c.ClientID != app.ClientID) { // its own token is counted already
		a.OAuth.UsedApplication(app, now)
	}
}

// forwardedApps returns the applications whose rules apply. The claims are those of the last one.
func (a *API) forwardedApps(x *engine.Exchange, audience string) (apps []*iam.Client, err error) {
	if app, known := a.View.Client(audience); known && app.HasAccessRules() {
		apps = append(apps, app)
	}
	named := namedApplications(x)
	if len(named) > 1 { // some proxies append the visitor's query to their own
		return nil, iam.Errorf(iam.Forbidden, "The reverse proxy asked Keystone to check access to several applications, but only one is allowed. "+
			"Send a single client_id, in either the query parameter application or the header X-Required-Application.")
	}
	if len(named) == 1 {
		app, known := a.View.Client(string(named[0]))
		if !known {
			return nil, iam.Errorf(iam.Forbidden, "The reverse proxy asked Keystone to check access to an application that does not exist. "+
				"Correct the client_id in the query parameter application or the header X-Required-Application.").WithSent("application", string(named[0]))
		}
		return append(apps, app), nil
	}
	if app, known := a.View.Client(x.Caller.Claims.ClientID); known && len(apps) == 0 && len(app.Claims) > 0 {
		apps = append(apps, app)
	}
	return apps, nil
}

// namedApplications are the client_ids that the proxy names, by the query or by a header.
func namedApplications(x *engine.Exchange) [][]byte {
	return slices.Concat(x.HTTP.QueryArgs().PeekMulti("application"), x.HTTP.Request.Header.PeekAll("X-Required-Application"))
}

// claimHeader joins as many percent-encoded values as fit with commas.
func claimHeader(values []string) string {
	var header []byte
	for i, value := range values {
		longer := header
		if i > 0 {
			longer = append(longer, ',')
		}
		if longer = appendPercentEncoded(longer, value); len(longer) > maxOfHeader {
			break
		}
		header = longer
	}
	return string(header)
}

// appendPercentEncoded encodes commas, percent signs and all bytes that are not printable ASCII.
func appendPercentEncoded(dst []byte, value string) []byte {
	const digits = "0123456789ABCDEF"
	for i := range len(value) {
		if b := value[i]; b < ' ' || b > '~' || b == '%' || b == ',' {
			dst = append(dst, '%', digits[b>>4], digits[b&15])
		} else {
			dst = append(dst, b)
		}
	}
	return dst
}
