package iam

import (
	"reflect"
	"slices"
)

var (
	cutsOffClient = Need{ScopeAdminClients, "takes access away", InsufficientScope}
	guardsClient  = Need{ScopeAdminClients, "can weaken the client's security or stop the client from working", InsufficientScope}
)

func losesScope(old, next *Client) bool      { return losesAny(old.Scopes, next.Scopes) }
func losesAudience(old, next *Client) bool   { return losesAny(old.Audiences, next.Audiences) }
func losesAsk(old, next *Client) bool        { return losesAny(old.Asks, next.Asks) }
func turnsThirdParty(old, next *Client) bool { return next.ThirdParty && !old.ThirdParty }

func losesGrantType(old, next *Client) bool {
	return slices.ContainsFunc(GrantTypes, func(grant string) bool { return old.AllowsGrant(grant) && !next.AllowsGrant(grant) })
}

func turnsConfidential(old, next ClientType) bool { return old == Public && next == Confidential }

func losesRedirect(old, next *Client) bool { return losesAny(old.RedirectURIs, next.RedirectURIs) }

func weighGrants(old, next *Client) (loss Loss) {
	for _, grant := range GrantTypes {
		if old.AllowsGrant(grant) && !next.AllowsGrant(grant) {
			if loss = CutsAccess; grant != GrantClientCredentials && grant != GrantTokenExchange {
				return SignsOut
			}
		}
	}
	return loss
}

// ClientFields is like UserFields, for an existing client. Whether a caller may give the access that a change gives
// depends on several fields, so access.MayActFor checks that.
var ClientFields = Fields[Client]{
	{
		Go: "ClientID", Name: "client_id", By: AtCreation | BySource,
		Is: plain(func(c *Client) *string { return &c.ClientID }),
	},
	{
		Go: "Type", Name: "client_type", By: AtCreation | BySource,
		Is: ordered(IsRestriction, func(c *Client) *ClientType { return &c.Type }, turnsConfidential),
	},
	{Go: "Name", Name: "name", By: editable, Is: plain(func(c *Client) *string { return &c.Name })},
	{
		Go: "Description", Name: "description", By: editable,
		Is: plain(func(c *Client) *string { return &c.Description }),
	},
	{
		Go: "ContactEmail", Name: "contact_email", By: editable,
		Is: plain(func(c *Client) *string { return &c.ContactEmail }),
	},
	{
		Go: "WebsiteURL", Name: "website_url", By: editable,
		Is: plain(func(c *Client) *string { return &c.WebsiteURL }),
	},
	{
		Go: "WebhookURL", Name: "webhook_url", By: editable,
		Is: plain(func(c *Client) *string { return &c.WebhookURL }),
	},
	{
		Go: "LogoutURIs", Name: "post_logout_redirect_uris", Needs: guardsClient, By: editable,
		Is: grantList(func(c *Client) *[]string { return &c.LogoutURIs }),
	},

	{
		Go: "Active", Name: "is_active", Needs: guardsClient, Audit: "client.activity_changed", Loss: CutsAccess,
		By: editable,
		Is: permission(func(c *Client) *bool { return &c.Active }),
	},
	{
		Go: "Trusted", Name: "is_trusted", Needs: cutsOffClient, Audit: "client.trust_changed",
		When: func(old, _ *Client) bool { return old.Trusted }, By: editable,
		Is: permission(func(c *Client) *bool { return &c.Trusted }),
	},
	{
		Go: "Scopes", Name: "scopes", Needs: cutsOffClient, When: losesScope, Loss: CutsAccess,
		Audit: "client.scopes_changed", By: editable,
		Is: grantList(func(c *Client) *[]ID { return &c.Scopes }),
	},
	{
		Go: "Audiences", Name: "audiences", Needs: cutsOffClient, Weigh: CutsAccess.when(losesAudience),
		When: changesAudience, By: editable,
		Is: allowList(func(c *Client) *[]string { return &c.Audiences }).
			losingIf(changesAudience).
			narrowedBy(narrowAudiences),
	},
	{
		Go: "ThirdParty", Name: "first_party", Needs: cutsOffClient, When: turnsThirdParty, Loss: SignsOut,
		Audit: "client.first_party_changed", By: editable,
		Is: restriction(func(c *Client) *bool { return &c.ThirdParty }),
	},
	{
		Go: "Asks", Name: "requestable_scopes", Needs: cutsOffClient, When: losesAsk,
		Audit: "client.requestable_scopes_changed",
		Weigh: CutsAccess.when(func(old, next *Client) bool { return next.ThirdParty && losesAsk(old, next) }),
		By:    editable,
		Is:    grantList(func(c *Client) *[]string { return &c.Asks }),
	},
	{
		Go: "Grants", Name: "grant_types", Needs: cutsOffClient, When: losesGrantType, Weigh: weighGrants,
		By: editable,
		Is: plainList(func(c *Client) *[]string { return &c.Grants }).as(IsGrantList).
			losingIf(losesGrantType).
			narrowedBy(narrowGrants),
	},
	{
		Go: "RedirectURIs", Name: "redirect_uris", Needs: guardsClient, Audit: "client.redirect_uris_changed",
		By: editable, Weigh: SignsOut.when(losesRedirect),
		// The default grants depend on whether there is any.
		Is: grantList(func(c *Client) *[]string { return &c.RedirectURIs }).
			losingIf(func(old, next *Client) bool { return losesRedirect(old, next) || losesGrantType(old, next) }).
			narrowedBy(narrowRedirects),
	},

	{
		Go: "AllowedRoles", Name: "allowed_roles", Needs: guardsClient, Weigh: CutsAccess.when(narrowsAccess),
		Audit: "client.allowed_roles_changed", By: editable,
		Is: allowList(func(c *Client) *[]ID { return &c.AllowedRoles }).
			losingIf(allowsFewerPeople).
			narrowedBy(narrowAllowedPeople),
	},
	{
		Go: "AllowedGroups", Name: "allowed_groups", Needs: guardsClient, Weigh: CutsAccess.when(narrowsAccess),
		Audit: "client.allowed_groups_changed", By: editable,
		Is: allowList(func(c *Client) *[]ID { return &c.AllowedGroups }).
			losingIf(allowsFewerPeople).
			narrowedBy(nil),
	},
	{
		Go: "AdmittedRoles", Name: "admit", Needs: guardsClient, Weigh: CutsAccess.when(narrowsAccess),
		Audit: "client.admit_changed", By: editable,
		Is: grantList(func(c *Client) *[]ID { return &c.AdmittedRoles }),
	},
	{
		Go: "AdmittedGroups", Name: "admit", Needs: guardsClient, Weigh: CutsAccess.when(narrowsAccess),
		Audit: "client.admit_changed", By: editable,
		Is: grantList(func(c *Client) *[]ID { return &c.AdmittedGroups }),
	},
	{
		Go: "SecondFactor", Name: "second_factor", Needs: guardsClient, Audit: "client.second_factor_changed",
		Loss: CutsAccess, By: editable,
		Is: restriction(func(c *Client) *bool { return &c.SecondFactor }),
	},
	{
		Go: "Claims", Name: "claims", Needs: guardsClient, Audit: "client.claims_changed", By: editable,
		Is: nested(func(c *Client) *[]Claim { return &c.Claims }).asRules(),
	},
	{
		Go: "OpenPaths", Name: "open_paths", Needs: guardsClient, Audit: "client.open_paths_changed", By: editable,
		Is: grantList(func(c *Client) *[]string { return &c.OpenPaths }),
	},
	{
		Go: "Routes", Name: "routes", Needs: guardsClient, Audit: "client.routes_changed", By: editable,
		// A longer route can be stricter, so every new list may take access away, and two lists can't be merged.
		Is: allowList(func(c *Client) *[]Route { return &c.Routes }).
			losingIf(func(_, next *Client) bool { return len(next.Routes) > 0 }).
			narrowedBy(narrowRoutes),
	},
	{
		// It decides only about new keys, so a shorter list takes no access away.
		Go: "SelfServiceKeys", Name: "self_service_keys", Needs: guardsClient, By: editable,
		Is: plainList(func(c *Client) *[]string { return &c.SelfServiceKeys }),
	},
	{
		Go: "KeycloakTokens", Name: "keycloak_tokens", Needs: guardsClient, Audit: "client.keycloak_tokens_changed",
		By: editable,
		Is: plain(func(c *Client) *bool { return &c.KeycloakTokens }),
	},
	{
		Go: "LimitRoles", Name: "limit_roles", Needs: guardsClient, Audit: "client.limit_roles_changed", By: editable,
		Is: restriction(func(c *Client) *bool { return &c.LimitRoles }).losingIf(showsFewerRoles).narrowedBy(nil),
	},
	{
		Go: "TokenRoles", Name: "token_roles", Needs: guardsClient, Audit: "client.token_roles_changed", By: editable,
		Is: allowList(func(c *Client) *[]ID { return &c.TokenRoles }).losingIf(showsFewerRoles).narrowedBy(narrowRoles),
	},
	{
		Go: "ServiceRoles", Name: "service_roles", Needs: guardsClient, Audit: "client.service_roles_changed",
		By: editable,
		Is: grantList(func(c *Client) *[]ID { return &c.ServiceRoles }),
	},
	{
		Go: "RoleNames", Name: "role_names", Needs: guardsClient, Audit: "client.role_names_changed", By: editable,
		Is: plainList(func(c *Client) *[]RoleName { return &c.RoleNames }),
	},
	{
		Go: "WildcardRedirects", Name: "allow_wildcard_redirects", Needs: guardsClient,
		Audit: "client.wildcard_redirects_changed", By: editable,
		Is: permission(func(c *Client) *bool { return &c.WildcardRedirects }),
	},
	{
		Go: "WebOrigins", Name: "web_origins", Needs: guardsClient, Audit: "client.web_origins_changed", By: editable,
		Is: grantList(func(c *Client) *[]string { return &c.WebOrigins }),
	},
	{
		Go: "DefaultScopes", Name: "default_scopes", Needs: guardsClient, Audit: "client.default_scopes_changed",
		By: editable,
		Is: plainList(func(c *Client) *[]string { return &c.DefaultScopes }),
	},

	{
		Go: "AndroidApps", Name: "android_apps", Needs: guardsClient, Audit: "client.android_apps_changed",
		By: editable,
		Is: nested(func(c *Client) *[]AndroidApp { return &c.AndroidApps }),
	},
	{
		Go: "AppleApps", Name: "apple_apps", Needs: guardsClient, Audit: "client.apple_apps_changed", By: editable,
		Is: nested(func(c *Client) *[]AppleApp { return &c.AppleApps }),
	},
	{
		Go: "PasskeyOrigins", Name: "passkey_origins", Needs: guardsClient, Audit: "client.passkey_origins_changed",
		By: editable,
		Is: grantList(func(c *Client) *[]string { return &c.PasskeyOrigins }),
	},

	{
		Go: "InsecureRedirects", Name: "allow_insecure_redirects", Needs: guardsClient,
		Audit: "client.insecure_redirects_changed", By: editable,
		Is: permission(func(c *Client) *bool { return &c.InsecureRedirects }),
	},
	{
		Go: "AllowedIPs", Name: "allowed_ips", Needs: guardsClient, By: editable,
		Is: allowList(func(c *Client) *[]string { return &c.AllowedIPs }),
	},
	{
		Go: "CacheLease", Name: "cache_lease", Needs: guardsClient, Audit: "client.cache_lease_changed", By: editable,
		Is: plain(func(c *Client) *bool { return &c.CacheLease }),
	},
	{
		Go: "AccessLifetime", Name: "access_token_lifetime", Needs: guardsClient, By: editable,
		Is: lifetime(func(c *Client) *int64 { return &c.AccessLifetime }),
	},
	{
		Go: "RefreshLifetime", Name: "refresh_token_lifetime", Needs: guardsClient, By: editable,
		Is: lifetime(func(c *Client) *int64 { return &c.RefreshLifetime }),
	},
	{
		Go: "RatePerMinute", Name: "rate_limit_per_minute", Needs: guardsClient, By: editable,
		Is: plain(func(c *Client) *int64 { return &c.RatePerMinute }),
	},
	{
		Go: "RatePerHour", Name: "rate_limit_per_hour", Needs: guardsClient, By: editable,
		Is: plain(func(c *Client) *int64 { return &c.RatePerHour }),
	},
	{
		Go: "TokenFormat", Name: "token_format", Needs: guardsClient, By: editable,
		Is: plain(func(c *Client) *string { return &c.TokenFormat }),
	},
	{
		Go: "TokenAlgorithm", Name: "token_algorithm", Needs: guardsClient, By: editable,
		Is: plain(func(c *Client) *string { return &c.TokenAlgorithm }),
	},
	{
		Go: "IDAlgorithm", Name: "id_token_signed_response_alg", Needs: guardsClient, By: editable,
		Is: plain(func(c *Client) *string { return &c.IDAlgorithm }),
	},
	{
		Go: "BackchannelURI", Name: "backchannel_logout_uri", Needs: guardsClient, By: editable,
		Is: credential(func(c *Client) *string { return &c.BackchannelURI }).narrowedBy(nil),
	},
	{
		Go: "KeepSessions", Name: "keep_sessions", Needs: guardsClient, Audit: "client.keep_sessions_changed",
		By: editable,
		Is: permission(func(c *Client) *bool { return &c.KeepSessions }),
	},
	{
		Go: "WithoutPKCE", Name: "require_pkce", Needs: guardsClient, By: editable,
		Is: permission(func(c *Client) *bool { return &c.WithoutPKCE }),
	},
	{
		Go: "Pushed", Name: "require_pushed_authorization_requests", Needs: guardsClient, By: editable,
		Is: restriction(func(c *Client) *bool { return &c.Pushed }),
	},
	{
		Go: "BoundTokens", Name: "dpop_bound_access_tokens", Needs: guardsClient, By: editable,
		Is: restriction(func(c *Client) *bool { return &c.BoundTokens }),
	},
	{
		Go: "CertBound", Name: "tls_client_certificate_bound_access_tokens", Needs: guardsClient, By: editable,
		Is: restriction(func(c *Client) *bool { return &c.CertBound }),
	},
	{
		Go: "Keys", Name: "jwks", Needs: guardsClient, By: editable,
		Is: secretBytes(func(c *Client) *[]byte { return &c.Keys }),
	},
	{
		Go: "KeysURI", Name: "jwks_uri", Needs: guardsClient, By: editable,
		Is: credential(func(c *Client) *string { return &c.KeysURI }),
	},
	{
		Go: "CertThumbprints", Name: "tls_client_auth_thumbprints", Needs: guardsClient, By: editable,
		Is: grantList(func(c *Client) *[]string { return &c.CertThumbprints }).as(IsCredential),
	},
	{
		Go: "CertName", Name: "tls_client_auth_name", Needs: guardsClient, By: editable,
		Is: credential(func(c *Client) *string { return &c.CertName }),
	},
	{
		Go: "Protocol", Name: "protocol", By: AtCreation | BySource,
		Is: plain(func(c *Client) *string { return &c.Protocol }).asRules(),
	},
	{
		Go: "Passwords", Name: "passwords", Needs: guardsClient, Audit: "client.passwords_changed", By: editable,
		Is: plain(func(c *Client) *string { return &c.Passwords }).
			as(IsRestriction).
			losingIf(AcceptsFewerPasswords).
			narrowedBy(narrowPasswords),
	},
	{
		Go: "RADIUS", Name: "radius", Needs: guardsClient, Audit: "client.radius_changed", By: editable,
		Is: nested(func(c *Client) **RADIUSOptions { return &c.RADIUS }).asRules(),
	},
	{Go: "Linux", Name: "linux", By: AtCreation | BySource, Is: plain(func(c *Client) *bool { return &c.Linux })},
	{
		Go: "Organization", Name: "organization", By: editable,
		Is: plain(func(c *Client) *ID { return &c.Organization }),
	},
	{
		Go: "SudoGroup", Name: "sudo_group", Needs: guardsClient, Audit: "client.sudo_group_changed", By: editable,
		Is: credential(func(c *Client) *ID { return &c.SudoGroup }).as(IsPermission),
	},
	{
		Go: "Workload", Name: "workload", Needs: guardsClient, Loss: CutsAccess, Audit: "client.workload_changed",
		By: editable,
		Is: nested(func(c *Client) **Workload { return &c.Workload }).
			as(IsCredential).
			losingIf(replacesWorkload).
			narrowedBy(narrowWorkload),
	},
	{
		Go: "WorkloadBearer", Name: "workload.bearer_token", Needs: guardsClient, By: editable | BySite,
		Is: plainList(func(c *Client) *[]byte { return &c.WorkloadBearer }),
	},
	{
		Go: "SAML", Name: "saml", Needs: guardsClient, By: editable,
		Is: nested(func(c *Client) **SAML { return &c.SAML }).asRules(),
	},

	{Go: "ID", By: AtCreation, Is: plain(func(c *Client) *ID { return &c.ID })},
	{Go: "CreatedAt", By: AtCreation | BySource, Is: plain(func(c *Client) *Time { return &c.CreatedAt })},
	{Go: "UpdatedAt", By: BySource | BySite, Is: plain(func(c *Client) *Time { return &c.UpdatedAt })},
	{Go: "Version", By: BySite, Is: plain(func(c *Client) *uint64 { return &c.Version })},
	{Go: "Hold", By: editable, Is: hold(func(c *Client) *Hold { return &c.Hold })},
	{Go: "Generation", By: BySite, Is: plain(func(c *Client) *uint64 { return &c.Generation })},
	{Go: "SessionsFrom", By: BySite, Is: plain(func(c *Client) *uint64 { return &c.SessionsFrom })},
	{Go: "LastUsed", By: BySource | BySite, Is: plain(func(c *Client) *Time { return &c.LastUsed })},
	{Go: "TotalRequests", By: BySource | BySite, Is: plain(func(c *Client) *int64 { return &c.TotalRequests })},
	{
		Go: "CacheLeaseSuspendedUntil", By: BySite,
		Is: plain(func(c *Client) *Time { return &c.CacheLeaseSuspendedUntil }),
	},
	{
		Go: "SecretDigest", By: BySource | BySite,
		Is: secretBytes(func(c *Client) *[]byte { return &c.SecretDigest }).narrowedBy(narrowSecret),
	},
	{
		Go: "SecretHash", By: BySource | BySite,
		Is: credential(func(c *Client) *string { return &c.SecretHash }).narrowedBy(nil),
	},
	{
		Go: "SealedSecret", By: BySource | BySite,
		Is: plainList(func(c *Client) *[]byte { return &c.SealedSecret }),
	},
	{
		Go: "PreviousSealed", By: BySource | BySite,
		Is: plainList(func(c *Client) *[]byte { return &c.PreviousSealed }),
	},
	{
		Go: "PreviousDigest", By: BySource | BySite,
		Is: secretBytes(func(c *Client) *[]byte { return &c.PreviousDigest }).narrowedBy(narrowPreviousSecret),
	},
	{
		Go: "PreviousHash", By: BySource | BySite,
		Is: credential(func(c *Client) *string { return &c.PreviousHash }).narrowedBy(nil),
	},
	{
		Go: "PreviousUntil", By: BySource | BySite,
		Is: ordered(IsEndTime, func(c *Client) *Time { return &c.PreviousUntil }, endsGraceSooner),
	},
	{
		Go: "OlderSecrets", By: BySource | BySite,
		Is: nested(func(c *Client) *[]OldSecret { return &c.OlderSecrets }).
			as(IsCredential).
			losingIf(losesOlderSecret).
			narrowedBy(narrowOlderSecrets),
	},
	{Go: "Registrant", By: editable, Is: plain(func(c *Client) *Registrant { return &c.Registrant })},
	{
		Go: "ManageDigest", By: editable | BySite,
		Is: secretBytes(func(c *Client) *[]byte { return &c.ManageDigest }),
	},
	{Go: "Fed", By: editable, Is: plain(func(c *Client) *bool { return &c.Fed })},
	{
		Go: "SiteLock",
		Is: plain(func(c *Client) *SiteLock { return &c.SiteLock }).as(IsRestriction).losingIf(locksAtSite),
	},
}

// changesAudience knows that an empty list stands for the issuer.
func changesAudience(old, next *Client) bool {
	return len(old.Audiences) == 0 || losesAudience(old, next)
}

func narrowAudiences(c, wanted *Client) {
	if both := common(c.Audiences, wanted.Audiences); len(both) > 0 {
		c.Audiences = both
	}
}

// allowsFewerPeople reads both lists, because the client admits everybody only while both are empty.
func allowsFewerPeople(old, next *Client) bool {
	return allowsFewer(slices.Concat(old.AllowedRoles, old.AllowedGroups), slices.Concat(next.AllowedRoles, next.AllowedGroups))
}

func narrowAllowedPeople(c, wanted *Client) {
	roles, groups := common(c.AllowedRoles, wanted.AllowedRoles), common(c.AllowedGroups, wanted.AllowedGroups)
	if !c.Restricted() {
		c.AllowedRoles, c.AllowedGroups = wanted.AllowedRoles, wanted.AllowedGroups
	} else if len(roles)+len(groups) > 0 {
		c.AllowedRoles, c.AllowedGroups = roles, groups
	}
}

func narrowGrants(c, wanted *Client) {
	both := dropMatching(GrantTypes, func(grant string) bool { return !c.AllowsGrant(grant) || !wanted.AllowsGrant(grant) })
	if losesGrantType(c, wanted) && len(both) > 0 { // an empty list is stored as none, which allows the default ones
		c.Grants = slices.Clone(both)
	}
}

func narrowRedirects(c, wanted *Client) {
	next := *c
	if next.RedirectURIs = common(c.RedirectURIs, wanted.RedirectURIs); !losesGrantType(&next, c) {
		*c = next
	}
}

func narrowRoutes(c, wanted *Client) {
	if len(c.Routes) == 0 {
		c.Routes = wanted.Routes
	}
}

func limitsRoles(c *Client) bool { return c.LimitRoles || len(c.TokenRoles) > 0 }

func showsFewerRoles(old, next *Client) bool {
	return limitsRoles(next) && (!limitsRoles(old) || losesAny(old.TokenRoles, next.TokenRoles))
}

func narrowRoles(c, wanted *Client) {
	if !limitsRoles(c) {
		c.LimitRoles, c.TokenRoles = wanted.LimitRoles, wanted.TokenRoles
	} else if showsFewerRoles(c, wanted) {
		c.TokenRoles = common(c.TokenRoles, wanted.TokenRoles)
		c.LimitRoles = wanted.LimitRoles || len(c.TokenRoles) == 0
	}
}

func narrowPreviousSecret(c, wanted *Client) {
	if c.PreviousHash != wanted.PreviousHash || !slices.Equal(c.PreviousDigest, wanted.PreviousDigest) {
		c.PreviousDigest, c.PreviousHash, c.PreviousUntil = nil, "", 0
	}
}

func narrowPasswords(c, wanted *Client) {
	if AcceptsFewerPasswords(c, wanted) && !AcceptsFewerPasswords(wanted, c) {
		c.Passwords = wanted.Passwords
	}
}

func narrowWorkload(c, wanted *Client) {
	if replacesWorkload(c, wanted) {
		c.Workload = nil
	}
}

func narrowSecret(c, wanted *Client) {
	if c.SecretHash != wanted.SecretHash || !slices.Equal(c.SecretDigest, wanted.SecretDigest) {
		c.SecretHash, c.SecretDigest = WithheldHash, nil
	}
}

func endsGraceSooner(old, next Time) bool { return next < old }

func keptOlderSecrets(old, next *Client) []OldSecret {
	return dropMatching(old.OlderSecrets, func(s OldSecret) bool {
		return !slices.ContainsFunc(next.OlderSecrets, func(other OldSecret) bool { return reflect.DeepEqual(s, other) })
	})
}

func losesOlderSecret(old, next *Client) bool {
	return len(keptOlderSecrets(old, next)) < len(old.OlderSecrets)
}

func narrowOlderSecrets(c, wanted *Client) { c.OlderSecrets = keptOlderSecrets(c, wanted) }

func locksAtSite(old, next *Client) bool { return old.SiteLock == 0 && next.SiteLock != 0 }
