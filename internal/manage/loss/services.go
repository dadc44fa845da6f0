package loss

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// countServices adds what programs lose that act in their own name.
func (c *Comparison) countServices(total *api.AccessLoss) {
	var changed []clientPair
	for _, change := range c.changes {
		if row, isClient := change.Row.(iam.Client); isClient {
			was, _ := c.before.State.Client(row.ID)
			changed = append(changed, clientPair{&was, access.ClientNamed(c.after.State, row.ClientID)})
		}
	}
	if c.limited || (len(changed) == 0 && !c.rights) {
		return
	}

	clients := c.everyClient()
	for i := range clients {
		was := &clients[i]
		if !isService(c.before.State, was) {
			continue
		}

		is := access.ClientNamed(c.after.State, was.ClientID)
		if !isService(c.after.State, is) {
			addServiceLoss(total, was.ClientID, "all access")
			continue
		}

		for _, what := range c.limitsOfService(was, is) {
			addServiceLoss(total, was.ClientID, what)
		}

		for _, app := range changed {
			if calls(was, app.was) && access.AcceptsServices(app.was) && !access.AcceptsServices(app.is) {
				addServiceLoss(total, was.ClientID, "access to "+app.was.ClientID)
			}
		}
	}
}

// limitsOfService names what a service that keeps working can no longer do.
func (c *Comparison) limitsOfService(was, is *iam.Client) (lost []string) {
	held := c.after.State.ScopeNames(is.Scopes)
	for _, scope := range c.before.State.ScopeNames(was.Scopes) {
		if !iam.GrantsSorted(held, scope) {
			lost = append(lost, "the scope "+scope)
		}
	}

	for _, audience := range was.Audiences {
		if !slices.Contains(is.Audiences, audience) {
			lost = append(lost, "the audience "+audience)
		}
	}

	changed := iam.ClientFields.Compare(was, is)
	if changed.Of("AllowedIPs").Lost {
		lost = append(lost, "access from some IP addresses")
	}
	if changed.Of("BoundTokens").Lost || changed.Of("CertBound").Lost {
		lost = append(lost, "tokens that are not bound to a key")
	}
	return lost
}

func isService(r *store.Reader, c *iam.Client) bool {
	actsItself := c.Protocol == iam.ProtocolSCIM || (c.Protocol == "" && c.AllowsGrant(iam.GrantClientCredentials))
	return c.Active && c.Type == iam.Confidential && actsItself && !access.OrganizationIsDisabled(r, c.Organization)
}

// calls tells whether a service's tokens are meant for an application. Without audiences, Keystone can't know whom a
// service calls, so every application counts that is neither a website nor has an audience.
func calls(service, app *iam.Client) bool {
	if service.ID == app.ID || service.Protocol != "" || (app.Protocol != "" && !app.IsAPI()) || app.SAML != nil {
		return false
	}

	isOfApp := func(audience string) bool {
		return audience == app.ClientID || slices.Contains(app.Audiences, audience)
	}
	sharesDefault := len(service.Audiences)+len(app.Audiences)+len(app.RedirectURIs) == 0 && app.Type == iam.Confidential
	return sharesDefault || slices.ContainsFunc(service.Audiences, isOfApp)
}

func addServiceLoss(total *api.AccessLoss, clientID, what string) {
	if !slices.Contains(total.Clients[clientID], what) {
		total.Clients[clientID] = append(total.Clients[clientID], what)
	}
}
