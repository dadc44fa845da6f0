//go:build clusters

package accessmodel

import (
	"fmt"
	"net/http"

	"github.com/keystone-auth/keystone/api"
)

// mostlyRestore gives access back at once in most cases, so that sequences don't spend their steps on refusals alone.
func (q *sequence) mostlyRestore(p *person) {
	q.checkAccessTokens()
	q.useSomething(p)
	if pick(q.rt, "restore", true, true, false) {
		q.restore(p)
	}
}

func (q *sequence) restore(p *person) {
	if p.disabled {
		q.must(q.operator.UpdateUser(q.ctx, p.id, api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))
		p.disabled, p.held = false, false
	}
	if p.left {
		q.returnToDirectory(p)
	}
	q.restoreConfiguration()
}

func (q *sequence) restoreConfiguration() {
	for _, app := range []*application{q.portal, q.shop} {
		if !app.getsTokens() {
			q.must(q.operator.PatchClient(q.ctx, app.id, api.PatchClientRequest{
				IsActive:   api.To(new(true)),
				AllowedIPs: api.To([]string{}),
			}))
			app.disabled, app.fenced = false, false
		}
	}

	for name, off := range map[string]*bool{"acme": &q.providerOff, "ldap": &q.directoryOff} {
		if *off {
			q.must(q.operator.PatchProvider(q.ctx, name, api.ProviderSettings{Enabled: api.To(true)}))
			*off = false
		}
	}
}

func (q *sequence) endForAll(matches func(*holding) bool) {
	for _, p := range q.people {
		p.end(matches)
	}
}

func (q *sequence) withdrawConsent(p *person) {
	if !p.consented {
		return
	}
	q.must(nil, q.send(http.MethodDelete, "/api/v1/admin/users/"+p.id+"/grants/shop", q.scimToken, "", "", nil))
	p.consented, p.consentedToOrders = false, false
	p.end(through(q.shop))
	q.authorize(p)
}

func (q *sequence) toggleRole(p *person) {
	p.buyer = !p.buyer
	roles := []string{"user"}
	switch {
	case p.origin == fromDirectory:
		q.must(nil, q.directory.set(buyersDN, "member", dnOf(p), p.buyer))
		p.unsettled = true
		return
	case p.buyer:
		roles = append(roles, "buyer")
	}

	q.must(q.operator.SetRoles(q.ctx, p.id, roles))
}

func (q *sequence) disableUser(p *person) {
	if flip(q.rt, "lock down") {
		q.must(q.operator.LockDownUser(q.ctx, p.id))
	} else {
		q.must(q.operator.UpdateUser(q.ctx, p.id, api.UpdateUserRequest{IsActive: new(false)}))
	}
	p.disable(true)
	q.sendSCIM(p, true)
	q.mostlyRestore(p)
}

func (q *sequence) provision(p *person) {
	q.sendSCIM(p, true)
	q.sendSCIM(p, false)
	if q.useSomething(p); flip(q.rt, "enable") {
		q.sendSCIM(p, true)
	}
}

// sendSCIM says whether somebody is active, in one of the ways of provisioning systems.
func (q *sequence) sendSCIM(p *person, active bool) {
	method, body := http.MethodPut, fmt.Sprintf(`{"userName":%q,"active":%t}`, p.email, active)
	if flip(q.rt, "patch") {
		more := map[bool]string{false: `,{"op":"remove","path":"userName"}`}[active]
		method, body = http.MethodPatch, fmt.Sprintf(`{"Operations":[{"op":"replace","path":"active","value":%t}%s]}`, active, more)
	}

	err := q.send(method, "/scim/v2/Users/"+p.id, q.scimToken, "application/scim+json", body, nil)
	if q.granted(nil, err) != (p.verified || !active) { // an account that may be a stranger's can only be disabled
		q.fatalf("SCIM %s %s: %v", method, body, err)
	}

	if !active {
		p.disable(false)
	} else if p.verified {
		p.disabled = p.held
	}

	user, err := q.operator.User(q.ctx, p.id)
	q.must(nil, err)
	q.expect("active after SCIM", user.IsActive, !p.disabled)
}

func (q *sequence) recoverAccount(p *person) {
	switch pick(q.rt, "help", "password", "factors", "sessions") {
	case "password":
		set := q.replacePassword(p, func(next string) error { _, err := q.operator.SetPassword(q.ctx, p.id, next); return err })
		if set == (p.origin == fromDirectory) {
			q.fatalf("an administrator sets the password: %t\n%s", set, q.answer)
		}
		if !set {
			return
		}
		p.hasPassword = true
	case "factors":
		if p.hasPasskey && (!p.admitted() || p.unsettled) { // they would await a setup code, which TestStaffWithAnEndDate models
			return
		}
		q.must(q.operator.ResetUserFactors(q.ctx, p.id))
		p.hasPasskey, p.linked = false, false
	case "sessions":
		q.must(q.operator.EndUserSessions(q.ctx, p.id))
	}

	p.end(everything)
}

func (q *sequence) changeProvider(p *person) {
	if q.signIn(p, byProvider); flip(q.rt, "trust") {
		q.setTrustMFA(!q.trustMFA)
		return
	}
	q.must(q.operator.PatchProvider(q.ctx, "acme", api.ProviderSettings{Enabled: api.To(false)}))
	q.providerOff = true
	q.endForAll(openedBy(byProvider))
	q.mostlyRestore(p)
}

func (q *sequence) setTrustMFA(trust bool) {
	q.must(q.operator.PatchProvider(q.ctx, "acme", api.ProviderSettings{TrustMFA: api.To(trust)}))
	if q.trustMFA = trust; !trust {
		q.endForAll(openedBy(byProviderFactor))
	}
}

func (q *sequence) restrictApplication(p *person) {
	app := pick(q.rt, "application", q.portal, q.shop)
	patch := func(r api.PatchClientRequest) { q.must(q.operator.PatchClient(q.ctx, app.id, r)) }
	switch pick(q.rt, "restriction", "addresses", "addresses", "disable", "lock down", "scope") {
	case "addresses":
		patch(api.PatchClientRequest{AllowedIPs: api.To([]string{"192.0.2.0/24"})})
		app.fenced = true
		for _, h := range p.having(func(h *holding) bool { return h.app == app && h.kind == session && !h.ended }) {
			q.use(p, h)
		}
	case "disable":
		patch(api.PatchClientRequest{IsActive: api.To(new(false))})
		app.disabled = true
	case "lock down":
		q.must(q.operator.LockDownClient(q.ctx, app.id))
		if app == q.shop { // its secret never works again
			rotated, err := q.operator.RotateSecret(q.ctx, app.id, api.RotateSecretRequest{})
			q.must(nil, err)
			app.secret, q.shopSecret = rotated.ClientSecret, rotated.ClientSecret
		}
		app.disabled = true
	case "scope":
		app = q.shop
		patch(api.PatchClientRequest{RequestableScopes: api.To([]string{})})
		patch(api.PatchClientRequest{RequestableScopes: api.To([]string{orders})})
		for _, each := range q.people {
			each.narrow(app)
		}
	}

	if app.disabled {
		q.endForAll(through(app))
	}

	q.mostlyRestore(p)
}

// excludeTeam takes an application from the group of one person, and gives it back. The others are in the group around it.
func (q *sequence) excludeTeam(p *person) {
	app := pick(q.rt, "application", q.portal, q.shop)
	for _, each := range q.people {
		group := map[bool]string{true: "Team", false: "Staff"}[each == p]
		q.must(q.operator.UpdateUser(q.ctx, each.id, api.UpdateUserRequest{Groups: &[]string{group}}))
		each.narrow(app)
	}

	q.must(q.operator.PatchClient(q.ctx, app.id, api.PatchClientRequest{ClientOptions: api.ClientOptions{AllowedGroups: api.To([]string{"Staff"})}}))
	q.must(q.operator.PatchGroup(q.ctx, "Team", api.GroupSpec{Parents: api.To([]string{})}))
	q.must(q.operator.PatchGroup(q.ctx, "Team", api.GroupSpec{Parents: api.To([]string{"Staff"})}))
	q.must(q.operator.PatchClient(q.ctx, app.id, api.PatchClientRequest{ClientOptions: api.ClientOptions{AllowedGroups: api.To([]string{})}}))
	p.end(through(app))
	q.useSomething(p)
}

func (q *sequence) leaveDirectory(p *person) {
	if p.origin != fromDirectory || p.left {
		return
	}
	q.must(nil, q.directory.set(dnOf(p), "employeeType", "staff", false))
	p.left, p.unsettled = true, true
	q.useSomething(p)
	q.signInSomehow(p)
	q.mostlyRestore(p)
}

func (q *sequence) disableDirectory(p *person) {
	q.must(q.operator.PatchProvider(q.ctx, "ldap", api.ProviderSettings{Enabled: api.To(false)}))
	q.directoryOff = true
	for _, owned := range q.people {
		if owned.origin == fromDirectory {
			owned.end(everything)
		}
	}

	q.signInSomehow(p)
	q.mostlyRestore(p)
}
