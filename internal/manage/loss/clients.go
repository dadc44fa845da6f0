package loss

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

var goName = iam.GoName

// countClients adds what programs lose: as the holders of tokens, as the callers of others, and when they check tokens.
func (c *Comparison) countClients(total *api.AccessLoss) {
	isChanged := map[iam.ID]bool{}
	for _, change := range c.changes {
		if row, isClient := change.Row.(iam.Client); isClient {
			isChanged[row.ID] = true
		}
	}
	if c.limited || (len(isChanged) == 0 && !c.rights) {
		return
	}

	var all, changed []clientPair
	clients := c.everyClient()
	for i := range clients {
		if was := &clients[i]; was.Active {
			all = append(all, clientPair{was, access.ClientNamed(c.after.State, was.ClientID)})
			if isChanged[was.ID] {
				changed = append(changed, all[len(all)-1])
			}
		}
	}

	before, after := newTraffic(c.before.State), newTraffic(c.after.State)
	for _, client := range all {
		was, is := client.was, client.is
		if isService(c.before.State, was) && !isService(c.after.State, is) {
			addClientLoss(total, was.ClientID, "all access")
			continue
		}

		others := changed
		if isChanged[was.ID] && is.Active {
			others = all
		}

		for _, other := range others {
			isCutOff := before.reaches(was, other.was) && !after.reaches(is, other.is)
			if isCutOff || (before.serves(other.was, was) && !after.serves(other.is, is)) {
				addClientLoss(total, was.ClientID, "access to "+other.was.ClientID)
			}
		}

		if is.Active { // else its people are counted
			addClientLoss(total, was.ClientID, c.limitsOfClient(was, is, before, after)...)
		}
	}
}

// limitsOfClient names what a client that stays enabled can no longer do.
func (c *Comparison) limitsOfClient(was, is *iam.Client, before, after traffic) (lost []string) {
	addIf := func(applies bool, what string) {
		if applies {
			lost = append(lost, what)
		}
	}
	addEach := func(what string, names []string) {
		for _, name := range names {
			lost = append(lost, what+" "+name)
		}
	}

	held := c.after.State.ScopeNames(is.Scopes)
	isHeld := func(scope string) bool { return iam.GrantsSorted(held, scope) }
	addEach("the scope", slices.DeleteFunc(c.before.State.ScopeNames(was.Scopes), isHeld))
	if was.Version == is.Version && was.Generation == is.Generation {
		return lost
	}

	changed := iam.ClientFields.Compare(was, is)
	loses := func(fields ...string) bool {
		return slices.ContainsFunc(fields, func(field string) bool { return changed.Of(field).Lost })
	}

	addEach("the audience", iam.Without(was.Audiences, is.Audiences))
	addEach("the claim", iam.Without(claimNames(was), claimNames(is)))
	addEach("the open path", iam.Without(was.OpenPaths, is.OpenPaths))
	addEach("the web origin", iam.Without(was.WebOrigins, is.WebOrigins))
	addIf(loses(goName.AllowedIPs), "access from some IP addresses")
	addIf(loses(goName.BoundTokens, goName.CertBound), "tokens that are not bound to a key")
	addIf(loses(goName.ServiceRoles), "a role in its own tokens")
	addIf(loses(goName.Keys, goName.KeysURI, goName.CertThumbprints, goName.CertName, goName.Workload),
		"each key, certificate or workload that the change replaces")
	addIf(was.Trusted && !is.Trusted, "the right to check all tokens")

	if !c.isInUse(was) {
		return lost
	}

	hasRoles := c.hasIssued(was) || len(was.ServiceRoles) > 0
	renamesRoles := !slices.Equal(was.RoleNames, is.RoleNames) || (was.KeycloakTokens && !is.KeycloakTokens)

	addEach("the right to ask for the scope", iam.Without(was.Asks, is.Asks))
	addIf(before.checksCommonTokens(was) && !after.checksCommonTokens(is),
		"the right to check tokens that have Keystone's own audience")
	addIf(hasRoles && (loses(goName.LimitRoles, goName.TokenRoles) || renamesRoles), "some role names in its tokens")
	addIf(loses(goName.Routes), "the requests that its new routes refuse")
	addIf(is.Generation != was.Generation && !was.IsAPI(), "the access tokens that it has now")
	return lost
}

// isInUse spares the questions while somebody sets up a new client. The tokens of a service leave no row.
func (c *Comparison) isInUse(client *iam.Client) bool {
	r := c.before.State
	switch {
	case client.Protocol != "" && !client.IsAPI(): // it has no tokens
		return false
	case c.hasIssued(client):
		return true
	case client.IsAPI():
		return len(access.EnabledCallersOfAPI(r, client)) > 0
	}
	return isService(r, client) && (client.LastUsed != 0 || len(client.RedirectURIs) == 0)
}

// hasIssued tells whether there is a session or an API key for a client.
func (c *Comparison) hasIssued(client *iam.Client) bool {
	return len(c.before.State.IssuedThrough(client.ClientID, iam.ID{}, 1)) > 0
}

func claimNames(c *iam.Client) (names []string) {
	for _, claim := range c.Claims {
		names = append(names, claim.Name)
	}
	return names
}

func isService(r *store.Reader, c *iam.Client) bool {
	actsItself := c.Protocol == iam.ProtocolSCIM || (c.Protocol == "" && c.AllowsGrant(iam.GrantClientCredentials))
	return c.Active && c.Type == iam.Confidential && actsItself && !access.OrganizationIsDisabled(r, c.Organization)
}

// traffic knows which clients call each other in one state.
type traffic struct {
	state    *store.Reader
	settings iam.Settings
	isOfAPI  map[string]bool // by audience
}

func newTraffic(r *store.Reader) traffic {
	t := traffic{state: r, isOfAPI: map[string]bool{}}
	t.settings, _ = r.Settings()
	for _, client := range access.APIs(r) {
		t.isOfAPI[client.APIAudience()] = true
	}
	return t
}

// reaches tells whether a caller's tokens are meant for an application. The people whom that application does not
// admit are counted elsewhere.
func (t traffic) reaches(caller, app *iam.Client) bool {
	getsTokens := caller.Active && caller.Protocol == "" && caller.SAML == nil
	takesTokens := app.Active && (app.Protocol == "" || app.IsAPI()) && app.SAML == nil
	if caller.ID == app.ID || !getsTokens || !takesTokens || !t.isMeantFor(caller, app) {
		return false
	}
	return access.GetsPeoplesTokens(*caller) || isService(t.state, caller)
}

// serves is reaches for the tokens that a caller gets in its own name.
func (t traffic) serves(app, caller *iam.Client) bool {
	return t.reaches(caller, app) && isService(t.state, caller) && access.AcceptsServices(app)
}

// isMeantFor compares audiences. Without any, Keystone can't know whom a service calls, so every application counts
// that is neither a website nor has an audience.
func (t traffic) isMeantFor(caller, app *iam.Client) bool {
	if app.IsAPI() {
		return slices.Contains(caller.Audiences, app.APIAudience())
	}

	isBackend := app.Type == iam.Confidential && !app.ThirdParty
	if len(caller.Audiences)+len(app.Audiences)+len(app.RedirectURIs) == 0 {
		return isBackend && isService(t.state, caller)
	}

	// Two callers of one API share its audience, but don't call each other.
	return slices.ContainsFunc(caller.Audiences, func(audience string) bool {
		isShared := isBackend && !t.isOfAPI[audience] && slices.Contains(app.Audiences, audience)
		return audience == app.ClientID || isShared
	})
}

// checksCommonTokens tells whether an introspection shows a client the tokens that have Keystone's own audience.
func (t traffic) checksCommonTokens(c *iam.Client) bool {
	hasOwnAudience := len(c.Audiences) == 0 || slices.ContainsFunc(c.Audiences, t.settings.IsOwnAudience)
	isBackend := c.Type == iam.Confidential && c.Protocol == "" && !c.ThirdParty
	return isBackend && (hasOwnAudience || c.Trusted || c.KeycloakTokens)
}

func addClientLoss(total *api.AccessLoss, clientID string, lost ...string) {
	for _, what := range lost {
		if !slices.Contains(total.Clients[clientID], what) {
			total.Clients[clientID] = append(total.Clients[clientID], what)
		}
	}
}
