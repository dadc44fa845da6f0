//go:build clusters

package admission_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/store"
)

// reach is a set of things that a user has outstanding.
type reach uint

const (
	inBrowser     reach = 1 << iota // the cookie, the console, a SAML session
	inApp                           // the tokens of an application in that browser
	onDevice                        // the tokens of a device that it has approved
	unredeemed                      // a code and a device's approval
	halfOnPage                      // a login that waits for its second factor on the page
	halfAtAPI                       // and one with a password at the token endpoint
	resetLink                       // mailed
	setupLink                       // an administrator's
	addressLink                     // mailed
	knownDevice                     // another browser, which is not signed in
	otherLogin                      // a session that shares only the password
	ownKey                          // an API key that was made in the browser
	appKey                          // one for the application, from an administrator
	ldapBind                        // a device password for an LDAP application, and open connections to it
	radiusSignIn                    // a device password for a RADIUS client, and connections that it has accepted
	importedLogin                   // a refresh token of another system

	everything   = importedLogin<<1 - 1
	serviceKey   = importedLogin << 1 // the application's own, which is not the user's
	sshKey       = importedLogin << 2 // it outlasts sessions, as a password does
	ofClient     = inApp | onDevice | unredeemed | halfAtAPI | appKey
	ofLogin      = inBrowser | inApp | onDevice | unredeemed
	ofProvider   = ofLogin | halfOnPage | addressLink | ownKey
	ofCredential = ofProvider | halfAtAPI | resetLink | setupLink
	ofFactor     = ofCredential | knownDevice
)

// holder is a visitor with an authenticator app who is signed in in a browser, and has one of everything outstanding.
type holder struct {
	*visitor
	user     iam.User
	password string
	owner    *client.Client // the otherLogin
	token    string         // its access token
	codes    []string       // unused recovery codes
	browser  *testcluster.Browser
	factor   iam.ID // that it was signed in with
	app      api.TokenResponse
	code     string // that gave app its tokens
	key      string // id of the appKey
	links    map[reach]string
	things   []outstanding
}

type outstanding struct {
	name  string
	reach reach
	works func() bool
}

func (h *holder) has(name string, r reach, works func() bool) {
	h.things = append(h.things, outstanding{name, r, works})
}

func (h *holder) read(fn func(*store.Reader)) {
	h.must(nil, h.Leader().Running().Store().View(func(r *store.Reader) error { fn(r); return nil }))
}

func (h *holder) propose(cmd fsm.Command) {
	h.t.Helper()
	testcluster.Propose(h.t, h.Followers()[0], cmd)
}

func (h *holder) acme() (p iam.Provider) {
	h.read(func(r *store.Reader) { p, _ = r.ProviderByName("acme") })
	return p
}

func (h *holder) linkToAcme() {
	there, err := h.upstream.Nodes[0].Operator().User(h.t.Context(), h.name)
	h.must(nil, err)
	h.propose(&fsm.LinkIdentity{Link: iam.Link{User: h.user.ID, Provider: h.acme().ID, Subject: there.ID}})
}

func (h *holder) enroll() (seed string, codes []string) {
	app, err := h.owner.NewTOTP(h.t.Context())
	h.must(nil, err)
	added, err := h.owner.ConfirmTOTP(h.t.Context(), app.ID, api.ConfirmTOTPRequest{Code: testcluster.CodeAt(h.t, app.Secret, 0)})
	h.must(nil, err)
	return app.Secret, added.RecoveryCodes
}

func (h *holder) recoveryCode() (code string) {
	code, h.codes = h.codes[0], h.codes[1:]
	return code
}

func (h *holder) firstStep() *testcluster.Browser {
	if h.way.upstream {
		return h.upstream.between(h.t, h.Cluster).Open(testcluster.Issuer + "/login").With("provider-acme").LogIn(h.name)
	}
	return h.loginPage().LogIn(h.name)
}

// rememberedBrowser returns a known device in which nobody is signed in.
func (h *holder) rememberedBrowser() *testcluster.Browser {
	b := h.loginPage().LogIn(h.name).Submit("code", h.recoveryCode(), "known", "1")
	h.propose(&fsm.EndBrowsers{User: h.user.ID, Browser: h.browserID(b)})
	return b
}

func (h *holder) browserID(b *testcluster.Browser) iam.ID {
	for _, cookie := range b.HTTP.Jar.Cookies(&url.URL{Scheme: "http", Host: "localhost"}) {
		if c, ok := secret.ParseBrowserCookie(cookie.Value); ok && cookie.Name != "keystone-device" {
			return c.ID
		}
	}
	h.t.Fatalf("nobody is signed in:\n%s", b.Text())
	return iam.ID{}
}

func newHolder(t *testing.T, e *entrance, w withdrawal) *holder {
	t.Helper()
	h := &holder{visitor: e.newVisitor(t, wayIn{}), password: testcluster.Password}
	if w.limited {
		h.limitToDepartment()
	}

	h.user, _ = h.stored()
	h.token = testcluster.Login(t, h.node(), h.name).AccessToken
	h.owner = h.node().Client().WithToken(h.token)
	if h.way.upstream = w.provider; w.provider {
		h.upstream.verified(t, h.name)
		h.linkToAcme()
	}

	h.signIn(w)
	h.has("other session", otherLogin, func() bool { return testcluster.IsActive(t, h.Cluster, h.token) })
	h.collectSessions()
	h.collectKeys(w)
	h.collectBinds()
	h.collectRADIUS()
	h.collectSSH()
	h.collectLinks()
	h.collectLogins()
	return h
}

// signIn opens the browser with the credential that is to be withdrawn.
func (h *holder) signIn(w withdrawal) {
	var key *softkey.Key
	if w.factor == iam.FactorPasskey {
		key = h.addPasskeyWith(h.owner)
	}

	h.enroll()
	added, err := h.owner.NewRecoveryCodes(h.t.Context())
	h.must(nil, err)
	h.codes = added.RecoveryCodes
	sent := func(method, phone string, receive func() string) *testcluster.Browser {
		h.must(h.owner.NewCodes(h.t.Context(), phone))
		h.must(h.owner.ConfirmCodes(h.t.Context(), method, receive()))
		b := h.firstStep().Submit("send", method)
		return b.Submit("code", receive())
	}
	switch {
	case w.device:
		h.browser = h.rememberedBrowser().Open(testcluster.Issuer + "/login").LogIn(h.name)
	case key != nil:
		h.browser = h.loginPage()
		h.browser.UsePasskey(key)
	case w.factor == iam.FactorTOTP:
		seed, _ := h.enroll()
		h.catchUp()
		h.browser = h.firstStep().Submit("code", testcluster.CodeAt(h.t, seed, 1))
	case w.factor == iam.FactorEmail:
		h.browser = sent("email", "", func() string { return h.mail.Code(h.t) })
	case w.factor == iam.FactorSMS:
		h.browser = sent("sms", fmt.Sprintf("+49151234%05d", h.visitors), func() string { return (<-h.texts.Messages)[1] })
	default:
		h.browser = h.firstStep().Submit("code", h.recoveryCode())
	}

	h.read(func(r *store.Reader) {
		for _, f := range r.FactorsOf(h.user.ID) {
			if f.Kind == w.factor && f.LastUsed != 0 {
				h.factor = f.ID
			}
		}
	})
}

func (v *visitor) addPasskeyWith(account *client.Client) *softkey.Key {
	options, err := account.PasskeyOptions(v.t.Context())
	v.must(nil, err)
	request, err := json.Marshal(options.PublicKey)
	v.must(nil, err)
	key, made := &softkey.Key{Origin: testcluster.Issuer, Verified: true}, api.NewPasskeyRequest{Name: "Phone"}
	answer, err := key.Create(request)
	v.must(nil, errors.Join(err, json.Unmarshal(answer, &made.Credential)))
	v.must(account.AddPasskey(v.t.Context(), made))
	return key
}

func (v *visitor) obtain(request func() bool) api.TokenResponse {
	v.t.Helper()
	if !request() {
		v.t.Fatalf("no tokens: %s", v.refusal)
	}
	return v.tokens
}

func (v *visitor) redeem(code string) func() bool {
	return v.grant(iam.GrantAuthorizationCode, "code", code, "code_verifier", testcluster.Verifier)
}

func (v *visitor) exchanged(token string) string {
	return v.obtain(v.grant(iam.GrantTokenExchange, "subject_token", token, "subject_token_type", oauth.TypeAccessToken)).AccessToken
}

func (h *holder) approveDevice() func() bool {
	var d api.DeviceResponse
	h.send("/oauth2/device", "", url.Values{"client_id": {h.name}, "scope": {"openid"}}, &d)
	h.browser.Open(d.VerificationURI).Submit("user_code", d.UserCode).Submit("answer", "allow")
	h.catchUp()
	return h.grant(iam.GrantDeviceCode, "device_code", d.DeviceCode)
}

func (h *holder) collectSessions() {
	isActive := func(token string) func() bool {
		return func() bool { return testcluster.IsActive(h.t, h.Cluster, token) }
	}
	hasTokens := func(of string, r reach, tokens api.TokenResponse) {
		h.has("access token of "+of, r, isActive(tokens.AccessToken))
		h.has("exchanged token of "+of, r, isActive(h.exchanged(tokens.AccessToken)))
		h.has("offline check of "+of, r, h.absentFromFeed(tokens.AccessToken))
		h.has("refresh token of "+of, r, h.grant(iam.GrantRefreshToken, "refresh_token", tokens.RefreshToken))
	}
	h.code = h.browser.Open(h.authorizeURL()).Answered("code")
	h.app = h.obtain(h.redeem(h.code))
	hasTokens("the application", inApp, h.app)
	hasTokens("the device", onDevice, h.obtain(h.approveDevice()))
	h.has("device approval", unredeemed, h.approveDevice())
	h.has("code", unredeemed, h.redeem(h.browser.Open(h.authorizeURL()).Answered("code")))
	h.has("cookie", inBrowser, func() bool { return h.browser.Open(testcluster.Issuer + "/account").ShowsAccount() })
	console, _ := h.browser.ConsoleToken("same-origin")
	h.has("console", inBrowser, isActive(console))

	h.browser.Open(testcluster.AuthnRequest(h.t, "saml-app", ""))
	h.has("SAML session", inBrowser, func() (open bool) {
		h.read(func(r *store.Reader) {
			open = slices.ContainsFunc(r.SessionsOf(h.user.ID, fsm.MaxSessions), func(s iam.Session) bool { return s.SAML != nil })
		})
		return open
	})
	_, row := testcluster.OldRefresh(h.t, h.user.ID, time.Hour)
	h.propose(&fsm.ImportBatch{
		Source:     h.name,
		Cursor:     "1",
		OnConflict: iam.ConflictSkip,
		Sessions:   []iam.LegacySession{row},
	})
	h.has("imported refresh token", importedLogin, func() (open bool) {
		h.read(func(r *store.Reader) { _, open = r.LegacySession(row.ID) })
		return open
	})
}

// absentFromFeed tells whether the revocation feed still lets offline verifiers accept a token.
func (h *holder) absentFromFeed(token string) func() bool {
	decode := func(signed string) jwt.MapClaims {
		claims := jwt.MapClaims{}
		_, _, err := jwt.NewParser().ParseUnverified(signed, claims)
		h.must(nil, err)
		return claims
	}

	address := fmt.Sprintf("%s/api/v1/auth/revocations?since=%d", testcluster.Issuer, h.user.CreatedAt)
	feed := func() jwt.MapClaims { return decode(testcluster.NewBrowser(h.t, h.Cluster).Open(address).Page) }
	epoch, session := feed()["epoch"], sha256.Sum256(fmt.Append(nil, decode(token)["sid"]))
	return func() bool {
		now, claims := feed(), decode(token)
		app := sha256.Sum256(fmt.Append(nil, claims["client_id"]))
		clients, _ := now["clients"].(map[string]any)
		if first, revoked := clients[base64.RawURLEncoding.EncodeToString(app[:8])].(float64); revoked && claims["client_gen"].(float64) < first {
			return false
		}

		revoked, err := base64.RawURLEncoding.DecodeString(fmt.Sprint(now["revoked"]))
		h.must(nil, err)
		return now["epoch"] == epoch && !bytes.Contains(revoked, session[:8])
	}
}

func (h *holder) collectLinks() {
	h.must(nil, h.owner.RequestPasswordReset(h.t.Context(), h.user.Email))
	h.links = map[reach]string{resetLink: h.mail.LinkTo(h.t, h.user.Email, "Reset your password")}
	h.must(h.owner.UpdateProfile(h.t.Context(), api.UpdateProfileRequest{Email: new("new-" + h.user.Email)}))
	h.links[addressLink] = h.mail.LinkTo(h.t, "new-"+h.user.Email, "Confirm your email address")
	h.links[setupLink] = h.setupLink(h.name).URL
	for r, button := range map[reach]string{setupLink: "setup-submit", resetLink: "reset-submit", addressLink: "verify-submit"} {
		h.has("link to "+button, r, func() bool {
			return strings.Contains(testcluster.NewBrowser(h.t, h.Cluster).Open(h.links[r]).Page, button)
		})
	}
}

func (h *holder) collectLogins() {
	known := h.rememberedBrowser()
	h.has("known device", knownDevice, func() bool {
		return known.Open(testcluster.Issuer+"/login").Submit("username", h.name, "password", h.password).ShowsAccount()
	})

	half := h.firstStep()
	h.has("second step on the page", halfOnPage, func() bool { return half.Submit("code", h.recoveryCode()).ShowsAccount() })
	var refusal struct {
		Token string `json:"mfa_token"`
	}

	form := url.Values{
		"grant_type":    {iam.GrantPassword},
		"client_id":     {h.name},
		"client_secret": {h.secret},
		"username":      {h.name},
		"password":      {h.password},
	}

	ask := func() bool { return h.send("/api/v1/auth/token", "", form, new(any)) }
	if ask() || json.Unmarshal([]byte(h.refusal), &refusal) != nil || refusal.Token == "" {
		h.t.Fatalf("no mfa_token: %s", h.refusal)
	}

	h.has("mfa_token", halfAtAPI, func() bool {
		form.Del("username")
		form.Del("password")
		form.Set("mfa_token", refusal.Token)
		form.Set("otp", h.recoveryCode())
		return ask()
	})
}

// remove sends a DELETE request in the user's other session.
func (h *holder) remove(path string) {
	r, err := http.NewRequestWithContext(h.t.Context(), http.MethodDelete, testcluster.Issuer+"/api/v1"+path, nil)
	h.must(nil, err)
	r.Header.Set("Authorization", "Bearer "+h.token)
	answer, err := testcluster.OnlyNode(h.node()).RoundTrip(r)
	h.must(nil, err)
	defer answer.Body.Close()

	if answer.StatusCode >= http.StatusMultipleChoices {
		h.t.Fatalf("DELETE %s: %s", path, answer.Status)
	}
}
