package iam

import (
	"cmp"
	"slices"
	"strings"
)

// ProtocolAPI is that of an API: a client that checks the tokens for its one audience, and gets none.
const ProtocolAPI = "api"

// MaxAPIs bounds the APIs of a cluster, because a node caches each person's values for all of them together.
const MaxAPIs = 500

// APIsMark is the id under which the index of access rules lists the APIs.
var APIsMark = DerivedID("index", "APIs")

const ownURNs = "urn:keystone:"

// CheckingAudience is the only audience of the token with which an API authenticates; see TradesCredential.
const CheckingAudience = ownURNs + "introspection"

// RefusedAudience is put before an API's audience in a token that the API would refuse, because a service that only
// verifies signatures can't ask. Keystone removes it again, and applies the API's rules at each check.
const RefusedAudience = ownURNs + "refused:"

// The entries of Client.SelfServiceKeys.
const (
	KeysByPeople        = "people"        // for themselves
	KeysByOrganizations = "organizations" // their administrators, for their robots
)

// IsAPI tells whether the client is an API.
func (s *SignIn) IsAPI() bool { return s.Protocol == ProtocolAPI }

// APIAudience returns the audience of an API, and "" for other clients.
func (c *Client) APIAudience() string {
	if !c.IsAPI() || len(c.Audiences) != 1 {
		return ""
	}
	return c.Audiences[0]
}

// TradesCredential tells whether the client is an API without a secret. Batches and cache leases have no place for
// an assertion, so such an API trades its credential for a token that is good only for checking tokens.
func (c *Client) TradesCredential() bool { return c.IsAPI() && c.AuthMethod() != AuthBasic }

func (c Client) checkAPI() error {
	const getsNone = "must not be set for an API, because an API gets no tokens. " +
		"If the service also calls others, create a second client for that"
	const mapInstead = "must not be set for an API. To tell the API about roles, give it a claim"

	isReserved := func(claim Claim) bool { return claim.ImitatesProviderClaim() || claim.ImitatesOrganizationClaim() }
	return cmp.Or(
		when(len(c.Audiences) != 1, "audiences", "must have exactly one entry for an API, such as https://orders.example"),
		when(strings.HasPrefix(Fold(c.APIAudience()), ownURNs), "audiences", "must not begin with %s", ownURNs),
		when(c.Type != Confidential, "client_type", "must be \"confidential\" for an API"),
		when(c.ThirdParty || c.Registrant != "", "first_party", "must be true for an API"),
		when(c.Trusted, "is_trusted", "must be false for an API, which checks only the tokens for its own audience"),
		when(len(c.RedirectURIs) > 0, "redirect_uris", getsNone),
		when(len(c.Grants) > 0, "grant_types", getsNone),
		when(len(c.Scopes) > 0, "scopes", getsNone),
		when(c.SAML != nil, "saml", getsNone),
		when(c.BoundTokens, "dpop_bound_access_tokens", getsNone),
		when(c.CertBound, "tls_client_certificate_bound_access_tokens", getsNone),
		when(c.KeycloakTokens, "keycloak_tokens", getsNone),
		when(len(c.ServiceRoles) > 0, "service_roles", getsNone),
		when(c.LimitsRoles(), "token_roles", mapInstead),
		when(len(c.RoleNames) > 0, "role_names", mapInstead),
		when(slices.ContainsFunc(c.Claims, isReserved), "claims", "must not use the reserved names %s, %s and %s",
			ProviderClaim, OrgIDClaim, OrgNameClaim),
	)
}

func (c Client) checkSelfServiceKeys() error {
	const field = "self_service_keys"
	isUnknown := func(maker string) bool { return maker != KeysByPeople && maker != KeysByOrganizations }
	return cmp.Or(
		when(len(c.SelfServiceKeys) > 0 && !c.IsAPI(), field, "can be set only for an API"),
		when(len(c.SelfServiceKeys) > 2 || slices.ContainsFunc(c.SelfServiceKeys, isUnknown), field,
			"must list %q, %q or both", KeysByPeople, KeysByOrganizations),
	)
}
