//go:build clusters

package accessmodel

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
)

const (
	accountPage = `id="nav-account"`
	secondStep  = `id="factor-recovery"`
	consentForm = `name="answer"`
	verifier    = "the-verifier-of-every-code-in-the-model-test"
)

var passkeyOptions = regexp.MustCompile(`data-options="([^"]*)"`)

// post sends a form of names and values for an application, which may be nil. Empty values are left out.
func (q *sequence) post(path string, app *application, out any, pairs ...string) bool {
	q.rt.Helper()
	if app != nil {
		pairs = append(pairs, "client_id", app.id, "client_secret", app.secret)
	}

	form := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			form.Set(pair[0], pair[1])
		}
	}
	return q.granted(nil, q.send(http.MethodPost, path, "", "application/x-www-form-urlencoded", form.Encode(), out))
}

// requestTokens tells whether a session got tokens, and checks their scope.
func (q *sequence) requestTokens(p *person, h *holding, caller *application, grant string, pairs ...string) bool {
	var tokens api.TokenResponse
	path := "/oauth2/token"
	if grant == iam.GrantPassword {
		path = "/api/v1/auth/token" // which takes a second factor
	}
	if !q.post(path, caller, &tokens, append(pairs, "grant_type", grant)...) {
		return false
	}

	h.tokens, h.tokenHasOrders, h.tokenRevoked, p.unsettled = tokens, h.asksOrders && p.buyer, false, false
	q.answer = tokens.Scope
	q.expect("new token names "+orders, hasOrders(tokens.Scope), h.tokenHasOrders)
	return true
}

func (p *person) takeRecoveryCode() (code string) {
	code, p.recoveryCodes = p.recoveryCodes[0], p.recoveryCodes[1:]
	return code
}

func (p *person) outOfCodes() bool { return p.hasPasskey && len(p.recoveryCodes) == 0 }

func (q *sequence) passwordGrant(p *person) {
	app, scope := pick(q.rt, "application", nil, q.portal), pick(q.rt, "scope", "", "", "write:profile")
	h := &holding{kind: session, app: app, openedBy: byPassword, allScopes: scope == "", asksOrders: scope == ""}
	try := func(password, otp string) bool {
		return q.requestTokens(p, h, app, iam.GrantPassword, "username", p.name, "password", password, "otp", otp, "scope", scope)
	}
	if try(p.oldPassword, "") {
		q.fatalf("an old password works")
	}

	may := p.maySignIn(byPassword) && app.getsTokens()
	opened := q.expect("password alone gives tokens", try(p.password, ""), may && !p.hasPasskey)
	if p.hasPasskey && !p.outOfCodes() {
		h.openedBy |= byRecoveryCode
		opened = q.expect("password and recovery code give tokens", try(p.password, p.takeRecoveryCode()), may)
	}
	if opened {
		p.add(h)
	}
}

func (q *sequence) shows(b *testbrowser.Browser, mark string) bool {
	q.answer = b.At.Path + ": " + b.Text()
	return strings.Contains(b.Page, mark)
}

func (q *sequence) signInSomehow(p *person) {
	ways := []credentials{byPassword, byProvider}
	if p.passkey != nil {
		ways = append(ways, byPasskey)
	}
	q.signIn(p, pick(q.rt, "way", ways...))
}

// signIn returns a new browser that is signed in, or nil.
func (q *sequence) signIn(p *person, with credentials) *holding {
	proven, needsSecond := p.firstStep(with)
	if needsSecond && p.outOfCodes() {
		return nil
	}

	b := q.newBrowser(sequenceTB{q.t, q.fatalf})
	b.HTTP.Jar.SetCookies(q.providerURL, p.providerCookies)

	switch b.Open(issuer + "/login"); {
	case with == byPassword:
		b.Submit(`name="username"`, "username", p.name, "password", p.password)
	case with == byPasskey:
		answer, err := p.passkey.Get([]byte(html.UnescapeString(passkeyOptions.FindStringSubmatch(b.Page)[1])))
		q.must(nil, err)
		b.Submit(`name="passkey"`, "passkey", string(answer))
	case q.shows(b, `id="provider-acme"`):
		b.Submit(`id="provider-acme"`)
	}

	if p.maySignIn(with) {
		q.expect("page asks for a second factor", q.shows(b, secondStep), needsSecond)
	}
	if needsSecond && q.shows(b, secondStep) {
		b.Follow("factor-recovery").Submit(`name="code"`, "code", p.takeRecoveryCode())
		proven |= byRecoveryCode
	}

	way := map[credentials]string{byPassword: "password", byPasskey: "passkey", byProvider: "provider"}[with]
	if !q.expect(way+" opens the page", q.shows(b, accountPage), p.maySignIn(with)) {
		return nil
	}

	p.unsettled = false
	return p.add(&holding{kind: browserLogin, openedBy: proven, proofs: proofs{window: b}})
}

// signedInBrowser returns a browser of before or a new one, or nil if the person cannot sign in.
func (q *sequence) signedInBrowser(p *person) *holding {
	open := func(h *holding) bool { return h.kind == browserLogin && !h.ended }
	if len(p.having(open)) == 0 {
		q.signInSomehow(p)
	}
	return q.oneOf(p.having(open))
}

func (q *sequence) oneOf(all []*holding) *holding {
	if len(all) == 0 {
		return nil
	}
	return pick(q.rt, "holding", all...)
}

// authorize gets a code, or approves a device. Half of them are redeemed at once.
func (q *sequence) authorize(p *person) {
	app, in := pick(q.rt, "application", q.portal, q.shop, q.shop), q.signedInBrowser(p)
	if in == nil || !app.getsTokens() || !p.admitted() {
		return
	}

	h := &holding{kind: code, app: app, browser: in, openedBy: in.openedBy, strong: in.strong}
	h.onDevice, h.asksOrders = pick(q.rt, "device", false, false, true), flip(q.rt, "orders") && p.buyer && !p.unsettled
	scope := "openid"
	if !app.thirdParty {
		scope += " read:profile write:profile"
	}
	if h.asksOrders {
		scope += " " + orders
	}

	if b := in.window; h.onDevice {
		var device api.DeviceResponse
		if !q.post("/oauth2/device", app, &device, "scope", scope) {
			q.fatalf("no device code: %s", q.answer)
		}

		b.Open(device.VerificationURI).Submit(`name="user_code"`, "user_code", device.UserCode)
		b.Submit(consentForm, "answer", "allow").Shows(`id="device-done"`)
		h.value = device.DeviceCode
	} else {
		b.Open(authorizeURL(app, scope))
		if q.expect("page asks for consent", q.shows(b, consentForm), app.thirdParty && (!p.consented || h.asksOrders && !p.consentedToOrders)) {
			b.Submit(consentForm, "answer", "allow")
		}
		if h.value = b.At.Query().Get("code"); h.value == "" {
			q.fatalf("no code at %s: %s", b.At, b.Text())
		}
	}

	if app.thirdParty {
		p.consented, p.consentedToOrders = true, p.consentedToOrders || h.asksOrders
	}
	if p.add(h); flip(q.rt, "redeem") {
		q.use(p, h)
	}
}

func authorizeURL(app *application, scope string) string {
	config := oauth2.Config{
		ClientID:    app.id,
		RedirectURL: callback,
		Scopes:      []string{scope},
		Endpoint:    oauth2.Endpoint{AuthURL: issuer + "/oauth2/authorize"},
	}
	return config.AuthCodeURL("state", oauth2.S256ChallengeOption(verifier))
}

func (q *sequence) useSomething(p *person) {
	if h := q.oneOf(p.holdings[max(0, len(p.holdings)-6):]); h != nil {
		q.use(p, h)
	}
}

// use presents a holding, whether it has ended or not.
func (q *sequence) use(p *person, h *holding) {
	q.rt.Logf("%s uses %s", p.name, h)
	if pending(h) { // a second use would count as theft
		p.holdings = p.having(func(other *holding) bool { return other != h })
	}

	switch h.kind {
	case browserLogin:
		if !p.left { // the account page issues nothing, and so doesn't ask the directory
			q.expect("cookie opens the page", q.shows(h.window.Open(issuer+"/account"), accountPage), p.mayContinue(h))
		}
	case session:
		caller := h.app
		if caller == q.portal && flip(q.rt, "without client_id") {
			caller = nil
		}
		q.expect("refresh token works", q.requestTokens(p, h, caller, iam.GrantRefreshToken, "refresh_token", h.tokens.RefreshToken), p.mayContinue(h))
	case code:
		grant, pairs := iam.GrantAuthorizationCode, []string{"code", h.value, "code_verifier", verifier}
		if h.onDevice {
			grant, pairs = iam.GrantDeviceCode, []string{"device_code", h.value}
		}
		if q.expect("code works", q.requestTokens(p, h, h.app, grant, pairs...), p.mayContinue(h)) {
			h.kind = session
			p.add(h)
		}
	case resetLink:
		q.resetPassword(p, h)
	}
}
