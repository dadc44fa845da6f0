package access

import (
	"bytes"
	"cmp"
	"reflect"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file has the checks of MayActFor for clients.

func (a *Actor) rightsOf(c iam.Client) []string { return c.Rights(a.at.State.ScopeNames(c.Scopes)) }

// clientNotAbove refuses an actor who lacks one of the client's administrative scopes.
func clientNotAbove(a *Actor, t Target) *obstacle {
	o := a.outrankedBy("it", a.rightsOf(t.client))
	if o != nil {
		o.because += ". To manage a client, you need all of its administrative scopes"
	}
	return o
}

// holdsAllOfClient refuses an actor who would gain a scope by acting as the client, or by creating another one of its name.
func holdsAllOfClient(a *Actor, t Target) *obstacle {
	return cmp.Or(
		a.cannotGive("it has", a.rightsOf(t.client)),
		a.cannotGetServiceRoles(t.client),
		a.cannotCheckPasswords(t.client),
		a.cannotActForOrganization(t.client.Organization),
	)
}

// cannotCheckPasswords guards the secret of an LDAP or RADIUS client.
func (a *Actor) cannotCheckPasswords(c iam.Client) *obstacle {
	if !c.ChecksPasswords() {
		return nil
	}
	return a.lacksClientsOrUsers("do this. Anybody with the client's secret can check people's passwords and read their profiles")
}

// cannotGetServiceRoles refuses an actor who could not have given the client the roles in its own tokens.
func (a *Actor) cannotGetServiceRoles(c iam.Client) *obstacle {
	if len(c.ServiceRoles) == 0 {
		return nil
	}
	return a.lacksClientsOrUsers("manage a client that has roles of its own (the field \"service_roles\")")
}

// missingScope begins a reason whose next sentence says why the action needs more scopes than usual.
const missingScope = "this needs more permissions than you have. "

// lacksClientsOrUsers refuses an actor who does not hold both scopes. purpose completes "you need both … to".
func (a *Actor) lacksClientsOrUsers(purpose string) *obstacle {
	o := a.lacksEither(iam.ScopeAdminClients, iam.ScopeAdminUsers, "you need both "+iam.ScopeAdminClients+" and "+iam.ScopeAdminUsers+" to "+purpose)
	if o != nil {
		o.remedy = askAdministrator + "both scopes."
	}
	return o
}

func decidesForPeople(a *Actor, _ Target) *obstacle {
	return a.lacksClientsOrUsers("make this change")
}

// couldDropItsRules refuses an actor who could get around OpenClient by deleting a client and creating it again.
func couldDropItsRules(a *Actor, t Target) *obstacle {
	if !t.client.HasAccessRules() && t.client.SAML == nil && len(t.client.Routes) == 0 {
		return nil
	}
	return a.lacksClientsOrUsers("delete a client that has access rules, claims, routes or SAML settings")
}

// clientEffects lists the changes of a new or existing client that affect people's rights. Each needs admin:users in
// addition to admin:clients. iam.ClientFields has the fields that affect only the client.
var clientEffects = []struct {
	purpose string
	has     func(old, next *iam.Client) bool
}{
	{"open the application to more people (the fields \"allowed_groups\" and \"allowed_roles\")", iam.AdmitsMore},
	{"open the application to more people (the field \"admit\")", iam.AdmitsOthers},
	{"set how a client uses LDAP or RADIUS. Such a client can check people's passwords and read their profiles", func(old, next *iam.Client) bool {
		return (old.Protocol != next.Protocol && !next.IsAPI()) || old.Passwords != next.Passwords
	}},
	{"set the field \"radius\" or \"allowed_ips\". These fields control people's access to networks and devices", func(old, next *iam.Client) bool {
		return !reflect.DeepEqual(old.RADIUS, next.RADIUS) || (next.Protocol == iam.ProtocolRADIUS && len(iam.Without(next.AllowedIPs, old.AllowedIPs)) > 0)
	}},
	{"set the field \"sudo_group\". That field decides who can become root on the client's Linux hosts", func(old, next *iam.Client) bool {
		return next.SudoGroup != old.SudoGroup
	}},
	{"add paths to the field \"open_paths\". Anybody can reach those paths without signing in", func(old, next *iam.Client) bool { return len(iam.Without(next.OpenPaths, old.OpenPaths)) > 0 }},
	{"set the field \"routes\". That field decides which scopes people need at an API", iam.ChangesRoutes},
	{"let people or organizations create keys for an API (the field \"self_service_keys\")", func(old, next *iam.Client) bool {
		return len(iam.Without(next.SelfServiceKeys, old.SelfServiceKeys)) > 0
	}},
	{"stop requiring a second factor for an application (the field \"second_factor\")", func(old, next *iam.Client) bool { return old.SecondFactor && !next.SecondFactor }},
	{"set the field \"claims\". That field decides what people may do in the application", func(old, next *iam.Client) bool {
		return len(old.Claims)+len(next.Claims) > 0 && !reflect.DeepEqual(old.Claims, next.Claims)
	}},
	{"change the roles in a client's tokens. This applies to the fields \"keycloak_tokens\", \"service_roles\" and \"role_names\"", func(old, next *iam.Client) bool {
		return old.KeycloakTokens != next.KeycloakTokens || !slices.Equal(old.ServiceRoles, next.ServiceRoles) || !slices.Equal(old.RoleNames, next.RoleNames)
	}},
	{"add roles to a client's tokens. Your change to the field \"token_roles\" or \"limit_roles\" would add some", namesMoreRoles},
	{"set the field \"saml.attributes\". That field controls people's permissions in the application", func(old, next *iam.Client) bool {
		mine, theirs := samlAttributesOf(old), samlAttributesOf(next)
		return len(iam.Without(mine, theirs))+len(iam.Without(theirs, mine)) > 0
	}},
	{"change the field \"saml.name_id\". The application identifies users by that field, so a change could sign people in to the wrong account", func(old, next *iam.Client) bool {
		return !old.ID.IsZero() && nameIDOf(old) != nameIDOf(next)
	}},
}

// namesMoreRoles tells whether a change adds roles to the client's tokens. With KeycloakTokens, setting the first
// TokenRoles counts too, because such tokens name Keystone's own roles only if they are listed.
func namesMoreRoles(old, next *iam.Client) bool {
	isAdded := len(iam.Without(next.TokenRoles, old.TokenRoles)) > 0
	return (old.LimitsRoles() && !next.LimitsRoles()) || (isAdded && (old.LimitsRoles() || next.KeycloakTokens))
}

func samlAttributesOf(c *iam.Client) []iam.SAMLAttribute {
	if c.SAML == nil {
		return iam.DefaultSAMLAttributes
	}
	return c.SAML.Released()
}

func nameIDOf(c *iam.Client) string {
	if c.SAML == nil {
		return ""
	}
	return c.SAML.NameID
}

// givenByEnabling runs givenToClient as if the client were disabled now, and were being enabled.
func givenByEnabling(a *Actor, t Target) *obstacle {
	t.client.Active, t.nextClient.Active = false, true
	return givenToClient(a, t)
}

// givenToClient refuses a change by which the actor would take or give more than they hold.
func givenToClient(a *Actor, t Target) *obstacle {
	old, next := t.client, t.nextClient
	gets := a.rightsOf(next)
	if t.nextScopes != nil {
		gets = next.Rights(t.nextScopes)
	}

	// Anybody who sets the client's keys can act as the client, and the secret of a disabled client may be in the wrong
	// hands.
	reopened := next.Active && !old.Active
	if !reopened && !changesKeys(old, next) {
		gets = iam.Without(gets, a.rightsOf(old))
	}

	before := old
	if reopened {
		before = iam.Client{}
	}

	how := "the client would have"
	if next.Trusted && iam.Administers(a.holds.Ungivable(gets)) {
		how = "a trusted client gets the permissions of every administrator who signs in to it. These can include"
	}

	o := cmp.Or(a.cannotGive(how, gets), a.cannotOpenFirstParty(before, next), a.cannotAssociate(before, next), a.cannotLeaseCache(old, next))
	if next.WaivesSecondFactor() && (reopened || !old.WaivesSecondFactor()) {
		o = cmp.Or(o, a.lacksAny("everybody could then sign in to this application without a second factor, even administrators. "+
			"That is the effect of the value \"alone\" in the field \"passwords\""))
	}
	if reopened || changesKeys(old, next) {
		o = cmp.Or(o, a.cannotGetServiceRoles(next), a.cannotActForOrganization(next.Organization))
	}
	if reopened && !old.ID.IsZero() {
		o = cmp.Or(o, a.cannotCheckPasswords(next))
	}

	for _, effect := range clientEffects {
		if o == nil && effect.has(&old, &next) {
			o = a.lacksClientsOrUsers(effect.purpose)
		}
	}

	if o == nil && !old.ID.IsZero() {
		o = unmetNeed(iam.ClientFields.Unmet(a.holds, &old, &next, iam.ClientFields.Differences(&old, &next)))
	}
	return cmp.Or(o, a.cannotReach(before, next), a.cannotTakeAudience(before, next), a.cannotLetOutsidersIn(old, next))
}

func changesKeys(old, next iam.Client) bool {
	return !bytes.Equal(next.Keys, old.Keys) || next.KeysURI != old.KeysURI ||
		!slices.Equal(next.CertThumbprints, old.CertThumbprints) || next.CertName != old.CertName || !reflect.DeepEqual(next.Workload, old.Workload)
}

// tokenSources are the places from which a client gets people's tokens without knowing their passwords.
func tokenSources(c iam.Client) []string {
	sources := slices.Clone(c.RedirectURIs)
	for _, grant := range []string{iam.GrantAuthorizationCode, iam.GrantDeviceCode, iam.GrantTokenExchange} {
		if c.AllowsGrant(grant) {
			sources = append(sources, grant)
		}
	}
	return sources
}

func gainsTokenSource(old, next iam.Client) bool {
	return len(iam.Without(tokenSources(next), tokenSources(old))) > 0
}

// cannotOpenFirstParty guards the clients that get all of a person's scopes. See docs/connect/web-and-mobile.md.
func (a *Actor) cannotOpenFirstParty(old, next iam.Client) *obstacle {
	if next.ThirdParty || len(tokenSources(next)) == 0 {
		return nil
	}

	opened := old.ThirdParty || gainsTokenSource(old, next)
	o := a.lacksClientsOrUsers("set up sign-in for a first-party client. " +
		"Keystone treats such a client as your own application, and lets it act with its users' permissions")
	if opened && o != nil {
		o.remedy += " If this is somebody else's application, set the field \"first_party\" to false instead."
		return o
	}

	if next.Trusted && (opened || !old.Trusted) {
		because := "the client would then be trusted (the field \"is_trusted\")"
		if old.Trusted {
			because = "the client is trusted (the field \"is_trusted\"), and you are adding a way to sign in to it"
		}
		return a.lacksAny(because + ". A trusted client gets the permissions of every administrator who signs in to it")
	}
	return nil
}

// cannotAssociate guards the apps and websites of a client. Such an app can ask anybody for their passkey, even an
// administrator, and sign in with the answer.
func (a *Actor) cannotAssociate(old, next iam.Client) *obstacle {
	if !next.Exceeds(old.Associations) {
		return nil
	}
	return a.lacksAny("that would allow an app or website to use people's passkeys, and so to sign in as those people. " +
		"This applies to the entries of the fields \"android_apps\", \"apple_apps\" and \"passkey_origins\"")
}

// cannotLeaseCache guards the option by which a client's callers can delay every revocation.
func (a *Actor) cannotLeaseCache(old, next iam.Client) *obstacle {
	if old.CacheLease || !next.CacheLease || a.holds.Grants(iam.ScopeAdminCluster) {
		return nil
	}
	return forbidden(iam.ScopeAdminCluster, "you need the scope %s to turn on the field \"cache_lease\". "+
		"The client could then cache the results of token checks, which can delay revocations in the whole cluster", iam.ScopeAdminCluster)
}

// cannotReach guards the services and scopes that people's tokens reach through a client. A new token source gets all
// access that people have already allowed, so all of it is checked again.
func (a *Actor) cannotReach(old, next iam.Client) *obstacle {
	settings := a.at.settings()
	services := iam.Without(Audiences(settings, &next), []string{next.ClientID, settings.Provider() + UserinfoPath})
	asks := iam.Without(next.Asks, iam.IdentityScopes)

	// With the password grant, whoever runs the client gets the tokens of everybody who signs in through it, including their own.
	takesPasswords := next.AllowsGrant(iam.GrantPassword) && len(next.Audiences) > 0
	if !gainsTokenSource(old, next) {
		asks = iam.Without(asks, old.Asks)
		if !takesPasswords || old.AllowsGrant(iam.GrantPassword) {
			services = iam.Without(services, Audiences(settings, &old))
		}
	}

	if len(services) > 0 && (len(tokenSources(next)) > 0 || takesPasswords) {
		if o := a.lacksClientsOrUsers("do this. The client would get its users' tokens for other services (the field \"audiences\")"); o != nil {
			if len(tokenSources(next)) == 0 {
				o.remedy += " Or, if the client doesn't need users' tokens, remove the grant type that provides them: \"password\" in the field \"grant_types\"."
			}
			return o
		}
	}

	if len(services) > 0 && len(next.Audiences) > 0 && !a.holds.Grants(iam.ScopeAdminClients) {
		o := forbidden(iam.ScopeAdminClients, "you need the scope %s to add services to the field \"audiences\". "+
			"Adding them would let the client get and introspect tokens for those services", iam.ScopeAdminClients)
		o.code = iam.InsufficientScope
		return o
	}
	return a.cannotGive("the client would be able to request", asks)
}
