//go:build clusters

package accessmodel

import "slices"

// This file is the model. It imports nothing of Keystone.

// credentials is a set of things that open an account.
type credentials uint8

const (
	byPassword credentials = 1 << iota
	byPasskey
	byRecoveryCode
	byProvider
	byProviderFactor // a second factor that a trusted provider has checked

	secondFactors = byPasskey | byRecoveryCode | byProviderFactor
)

// origin is where an account comes from.
type origin string

const (
	createdByAdmin origin = "administrator"
	registered     origin = "registration" // possibly by a stranger
	fromDirectory  origin = "directory"
)

// policy is the configuration that all people share.
type policy struct {
	providerOff, trustMFA, directoryOff bool
}

type application struct {
	id, secret       string
	thirdParty       bool
	disabled, fenced bool // fenced: its allowed addresses don't include the test's
}

func (a *application) String() string { return a.id }

func (a *application) getsTokens() bool { return a == nil || !a.disabled && !a.fenced }

type person struct {
	*policy
	secrets
	origin origin

	disabled, held, verified        bool // held: by an administrator
	hasPassword, hasPasskey, linked bool
	buyer                           bool // holds the scope read:orders
	consented, consentedToOrders    bool // to the third party
	passkeyAddedIn                  *holding

	left bool // the directory no longer admits them
	// unsettled says that the directory has changed, and Keystone may not have asked it yet. Tokens of before prove nothing then.
	unsettled bool

	holdings []*holding
}

type kind string

const (
	browserLogin kind = "browser"
	session      kind = "session"
	code         kind = "code" // or a device's approval
	resetLink    kind = "reset link"
)

// holding is something that a person was given. Once ended, it never works again.
type holding struct {
	proofs
	kind     kind
	ended    bool
	openedBy credentials
	strong   bool // opened with a second factor, even if that is gone since
	app      *application
	browser  *holding // in which it was approved
	onDevice bool     // it outlives that browser

	allScopes, asksOrders bool
	tokenHasOrders        bool
	tokenRevoked          bool // its access token alone
}

func (p *person) add(h *holding) *holding {
	h.strong = h.strong || h.openedBy&secondFactors != 0
	p.holdings = append(p.holdings, h)
	return h
}

func (p *person) having(matches func(*holding) bool) []*holding {
	return slices.DeleteFunc(slices.Clone(p.holdings), func(h *holding) bool { return !matches(h) })
}

// end ends what matches, and what depends on a browser that has ended.
func (p *person) end(matches func(*holding) bool) {
	for _, h := range p.holdings { // a browser comes before all that it has approved
		orphan := h.browser != nil && h.browser.ended && (h.kind == code || !h.onDevice)
		h.ended = h.ended || orphan || matches(h)
	}
}

func everything(*holding) bool { return true }
func pending(h *holding) bool  { return h.kind == code || h.kind == resetLink }

func ofKind(k kind) func(*holding) bool { return func(h *holding) bool { return h.kind == k } }

func openedBy(c credentials) func(*holding) bool {
	return func(h *holding) bool { return h.openedBy&c != 0 }
}

func through(app *application) func(*holding) bool {
	return func(h *holding) bool { return h.app == app }
}

// withdraw ends what credentials have opened, and all that is pending. The session that asks for it goes on.
func (p *person) withdraw(c credentials, caller *holding) {
	if caller != nil {
		caller.openedBy &^= c
	}
	p.end(openedBy(c))
	p.end(pending)
}

// changePassword leaves only the caller, with its browser and the applications in there.
func (p *person) changePassword(caller *holding) {
	p.end(func(h *holding) bool {
		sameBrowser := caller.browser != nil && !caller.onDevice && (h == caller.browser || h.browser == caller.browser && !h.onDevice)
		return pending(h) || h != caller && !sameBrowser
	})
}

// narrow is for an application that has lost a scope. Its sessions go on, and get what it may have when they are refreshed.
func (p *person) narrow(app *application) {
	for _, h := range p.having(through(app)) {
		h.ended, h.tokenRevoked = h.ended || pending(h), true
	}
}

func (p *person) disable(byAdmin bool) {
	p.disabled, p.held = true, p.held || byAdmin
	p.end(everything)
}

func (p *person) admitted() bool {
	return !p.disabled && !p.left && (p.origin != fromDirectory || !p.directoryOff)
}

func (p *person) maySignIn(with credentials) bool {
	has := map[credentials]bool{byPassword: p.hasPassword, byPasskey: p.hasPasskey, byProvider: p.linked && !p.providerOff}
	return p.admitted() && has[with]
}

// shutOutWithProvider tells whether the person's only way in is disabled. Their mailbox does not replace it.
func (p *person) shutOutWithProvider() bool {
	return p.linked && p.providerOff && !p.hasPassword && !p.hasPasskey
}

// firstStep returns what a credential proves, and whether a second factor must follow.
func (p *person) firstStep(with credentials) (proven credentials, needsSecond bool) {
	if with == byProvider && p.trustMFA {
		with |= byProviderFactor
	}
	return with, p.hasPasskey && with&secondFactors == 0
}

// mayContinue tells whether a cookie, a code or a refresh token works.
func (p *person) mayContinue(h *holding) bool { return !h.ended && p.admitted() && h.app.getsTokens() }

// mayChangeFactors tells whether an access token is worth as much as a new sign-in.
func (p *person) mayChangeFactors(h *holding) bool {
	allScopes := h.allScopes && (h.tokenHasOrders || !p.buyer)
	return !h.ended && allScopes && (h.strong || !p.hasPasskey || p.passkeyAddedIn == h)
}

func (p *person) factorOnlyAtProvider() bool { return p.linked && p.trustMFA && !p.hasPasskey }

// mayBeStrangers tells whether nobody knows that the account and the mailbox belong to the same person.
func (p *person) mayBeStrangers() bool { return p.origin == registered && !p.verified }

// mailboxProvesNothing: the account has rights and a second factor, which a mailbox may neither remove nor bless.
func (p *person) mailboxProvesNothing() bool {
	return p.mayBeStrangers() && p.buyer && (p.hasPasskey || p.factorOnlyAtProvider())
}

func (p *person) mayResetByMail() bool {
	switch {
	case p.disabled || p.origin == fromDirectory || p.shutOutWithProvider():
		return false
	case !p.factorOnlyAtProvider():
		return true
	case p.mayBeStrangers():
		return !p.mailboxProvesNothing()
	}
	return p.hasPassword // which opens the account without the provider anyway
}

// proveMailbox is for somebody who has not shown that they hold the account. It tells whether the credentials are gone.
func (p *person) proveMailbox() (taken bool) {
	if p.mailboxProvesNothing() {
		return false
	}
	if taken = p.mayBeStrangers(); taken {
		p.hasPassword, p.hasPasskey, p.linked = false, false, false
		p.end(everything)
	}

	p.verified = true
	return taken
}
