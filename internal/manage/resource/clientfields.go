package resource

import (
	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// bindClient lists the plain fields of a client, which are stored as they are sent. The API, imports and exports all copy by this list.
func bindClient(d direction, spec *api.ClientSpec, details *api.ClientDetails, c *iam.Client) {
	// These fields are not among the details, because the documented tables of an export have columns for them.
	bind(d, &spec.Name, &c.Name)
	bind(d, &spec.Description, &c.Description)
	bind(d, &spec.ClientType, (*string)(&c.Type))
	bind(d, &spec.IsTrusted, &c.Trusted)
	bind(d, &spec.AccessTokenLifetime, &c.AccessLifetime)
	bind(d, &spec.RefreshTokenLifetime, &c.RefreshLifetime)
	bind(d, &spec.RateLimitPerMinute, &c.RatePerMinute)
	bind(d, &spec.RateLimitPerHour, &c.RatePerHour)
	bind(d, &spec.AllowedIPs, &c.AllowedIPs)
	bind(d, &spec.ContactEmail, &c.ContactEmail)
	bind(d, &spec.WebsiteURL, &c.WebsiteURL)
	bind(d, &spec.WebhookURL, &c.WebhookURL)
	bind(d, &spec.RedirectURIs, &c.RedirectURIs)
	bind(d, &spec.RequestableScopes, &c.Asks)
	bind(d, &spec.GrantTypes, &c.Grants)
	bind(d, &spec.IDTokenSignedResponseAlg, &c.IDAlgorithm)
	bind(d, &spec.PostLogoutRedirectURIs, &c.LogoutURIs)
	bind(d, &spec.BackchannelLogoutURI, &c.BackchannelURI)
	bind(d, &spec.RequirePushedRequests, &c.Pushed)
	bind(d, &spec.BoundAccessTokens, &c.BoundTokens)
	bind(d, &spec.JWKS, (*api.KeySet)(&c.Keys))
	if d == intoRow && string(c.Keys) == "null" { // raw JSON keeps null as text
		c.Keys = nil
	}
	bind(d, &spec.JWKSURI, &c.KeysURI)
	bind(d, &spec.CertThumbprints, &c.CertThumbprints)
	bind(d, &spec.CertName, &c.CertName)
	bind(d, &spec.CertBoundAccessTokens, &c.CertBound)

	// A new field goes here.
	bindDetail(d, &spec.Audiences, &details.Audiences, &c.Audiences)
	bindDetail(d, &spec.TokenFormat, &details.TokenFormat, &c.TokenFormat)
	bindDetail(d, &spec.TokenAlgorithm, &details.TokenAlgorithm, &c.TokenAlgorithm)
	bindDetail(d, &spec.AllowInsecureRedirects, &details.AllowInsecureRedirects, &c.InsecureRedirects)
	bindDetail(d, &spec.Protocol, &details.Protocol, &c.Protocol)
	bindDetail(d, &spec.Passwords, &details.Passwords, &c.Passwords)
	bindDetail(d, &spec.Linux, &details.Linux, &c.Linux)
	bindDetail(d, &spec.OpenPaths, &details.OpenPaths, &c.OpenPaths)
	bindDetail(d, &spec.AllowWildcardRedirects, &details.AllowWildcardRedirects, &c.WildcardRedirects)
	bindDetail(d, &spec.WebOrigins, &details.WebOrigins, &c.WebOrigins)
	bindDetail(d, &spec.DefaultScopes, &details.DefaultScopes, &c.DefaultScopes)
	bindDetail(d, &spec.CacheLease, &details.CacheLease, &c.CacheLease)
	bindDetail(d, &spec.SelfServiceKeys, &details.SelfServiceKeys, &c.SelfServiceKeys)
	bindDetail(d, &spec.KeepSessions, &details.KeepSessions, &c.KeepSessions)
	bindDetail(d, &spec.SecondFactor, &details.SecondFactor, &c.SecondFactor)
	bindDetail(d, &spec.KeycloakTokens, &details.KeycloakTokens, &c.KeycloakTokens)
	bindDetail(d, &spec.LimitRoles, &details.LimitRoles, &c.LimitRoles)

	routes := c.RouteTexts()
	bindDetail(d, &spec.Routes, &details.Routes, &routes)
	if d == intoRow || d == fromImport {
		c.Routes = iam.ParseRoutes(routes)
	}
}

// bindDetail is bind for a field that imports and exports carry in their details.
func bindDetail[T any](d direction, patch *api.Patch[T], detail, field *T) {
	switch d {
	case fromImport:
		*field = *detail
	case intoExport:
		*detail = *field
	default:
		bind(d, patch, field)
	}
}

// ImportPlainFields copies the plain fields of imported details into a client.
func ImportPlainFields(c *iam.Client, details api.ClientDetails) {
	bindClient(fromImport, new(api.ClientSpec), &details, c)
}

// ExportPlainFields returns details that have the plain fields of a client.
func ExportPlainFields(c *iam.Client) (details api.ClientDetails) {
	bindClient(intoExport, new(api.ClientSpec), &details, c)
	return details
}

// LiftsPasswordLimit tells whether a client that refused the account password alone gets another mode of passwords.
func LiftsPasswordLimit(old, next iam.Client) bool {
	wasStricter := old.Passwords == iam.PasswordsDevice || old.Passwords == iam.PasswordsWithCode
	return wasStricter && next.Passwords != old.Passwords
}
