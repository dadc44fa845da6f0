//go:build clusters

package admission_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/store"
)

// entrance is a cluster with everything that people can come in through.
type entrance struct {
	*testcluster.Cluster
	upstream acme
	mail     testcluster.Mailbox
	texts    *testcluster.TextMessages
	visitors int
}

func newEntrance(t *testing.T, more ...func(*node.Config)) *entrance {
	t.Helper()
	e := &entrance{mail: make(testcluster.Mailbox, 10_000), texts: testcluster.NewTextMessages(t)}
	e.Cluster, e.upstream = twoKeystones(t, func(c *node.Config) {
		testcluster.WithSteadyLeader(c)
		c.Mail, c.NoLimits = e.mail, true
		c.Settings.Algorithm, c.SharedKey = "HS256", secret.NewText(testcluster.SharedSecret) // for refresh tokens of the old system
		c.Settings.DeviceDays = 30
		c.Settings.EmailCodes, c.Settings.SMS.Prefixes = true, "+49"
		c.SMS.URL, c.SMS.Secret = e.texts.URL, secret.NewText("whsec_"+base64.StdEncoding.EncodeToString(e.texts.Key))
		for _, change := range more {
			change(c)
		}
	})
	for _, role := range []api.RoleRequest{{Name: "auditor", Scopes: []string{"admin:audit"}}, {Name: "guarded", SecondFactor: new(true)}} {
		if _, err := e.Leader().Operator().CreateRole(t.Context(), role); err != nil {
			t.Fatal(err)
		}
	}
	return e
}

// visitor is a user and an application of their own, which has the same name.
type visitor struct {
	*entrance
	way      wayIn
	t        *testing.T
	operator *client.Client
	name     string
	secret   string     // of the application; "" for a public one
	more     url.Values // added to token requests
	tokens   api.TokenResponse
	refusal  string // the body of the last one
}

func (e *entrance) newVisitor(t *testing.T, way wayIn) *visitor {
	t.Helper()
	e.visitors++
	v := &visitor{entrance: e, way: way, t: t, name: fmt.Sprintf("visitor%d", e.visitors), operator: e.Leader().Operator()}
	app := api.CreateClientRequest{ClientID: v.name, Name: v.name, SignIn: api.SignIn{
		RedirectURIs: []string{testcluster.Callback},
		FirstParty:   new(true),
		GrantTypes:   iam.GrantTypes,
	}}
	if way.register != nil {
		way.register(&app)
	}

	made, err := v.operator.CreateClient(t.Context(), app)
	v.must(nil, err)
	v.secret = made.ClientSecret
	if !way.upstream {
		v.must(v.operator.CreateUser(t.Context(), api.CreateUserRequest{
			Username:   v.name,
			Email:      v.name + "@example.org",
			Password:   testcluster.Password,
			Roles:      []string{"user", "auditor"},
			IsVerified: true,
		}))
	}
	return v
}

func (v *visitor) must(_ any, err error) {
	v.t.Helper()
	if err != nil {
		v.t.Fatal(err)
	}
}

func (v *visitor) stored() (user iam.User, app iam.Client) {
	v.must(nil, v.Leader().Running().Store().View(func(r *store.Reader) error {
		user, _ = r.UserByUsername(v.name)
		app, _ = r.ClientByClientID(v.name)
		return nil
	}))
	return user, app
}

func (v *visitor) changeClient(change func(*iam.Client)) {
	_, app := v.stored()
	change(&app)
	testcluster.Propose(v.t, v.Leader(), &fsm.UpdateClient{Client: app})
}

// node is where the visitor's programs ask. Browsers ask all nodes in turn.
func (v *visitor) node() *testcluster.Node { return v.Nodes[v.visitors%len(v.Nodes)] }

// send tells whether a request was granted. Only a refusal counts as no.
func (v *visitor) send(path, bearer string, form url.Values, into any) bool {
	v.t.Helper()
	r, err := http.NewRequestWithContext(v.t.Context(), http.MethodPost, testcluster.Issuer+path, strings.NewReader(form.Encode()))
	v.must(nil, err)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")

	if bearer != "" {
		r.Header.Set("Authorization", "Bearer "+bearer)
	}

	answer, err := testcluster.OnlyNode(v.node()).RoundTrip(r)
	v.must(nil, err)
	defer answer.Body.Close()

	body, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode >= http.StatusTooManyRequests {
		v.t.Fatalf("%s: %d %s %v", path, answer.StatusCode, body, err)
	}
	if answer.StatusCode != http.StatusOK {
		v.refusal = string(body)
		return false
	}

	v.must(nil, json.Unmarshal(body, into))
	return true
}

// grant returns a request of the application for tokens.
func (v *visitor) grant(grant string, pairs ...string) func() bool {
	return func() bool {
		form := url.Values{"grant_type": {grant}, "client_id": {v.name}, "client_secret": {v.secret}}
		for pair := range slices.Chunk(pairs, 2) {
			form.Set(pair[0], pair[1])
		}

		maps.Copy(form, v.more)
		maps.DeleteFunc(form, func(_ string, values []string) bool { return values[0] == "" })
		v.tokens = api.TokenResponse{}
		return v.send("/oauth2/token", "", form, &v.tokens)
	}
}

func (v *visitor) passwordGrant() func() bool {
	return v.grant(iam.GrantPassword, "username", v.name, "password", testcluster.Password, "scope", "openid read:profile")
}

func (v *visitor) session() api.TokenResponse {
	if !v.passwordGrant()() {
		v.t.Fatal("no session")
	}
	return v.tokens
}

func (v *visitor) loginPage() *testcluster.Browser {
	return testcluster.NewBrowser(v.t, v.Cluster).Open(testcluster.Issuer + "/login")
}

func (v *visitor) authorizeURL() string {
	return testcluster.Issuer + "/oauth2/authorize?response_type=code&scope=openid&code_challenge_method=S256&code_challenge=" +
		oauth2.S256ChallengeFromVerifier(testcluster.Verifier) + "&client_id=" + v.name + "&redirect_uri=" + url.QueryEscape(testcluster.Callback)
}

func (v *visitor) account() *client.Client {
	return v.node().Client().WithToken(testcluster.Login(v.t, v.node(), v.name).AccessToken)
}

func (v *visitor) addApp() (seed string, recovery []string) { return v.addAppWith(v.account()) }

func (v *visitor) addAppWith(account *client.Client) (seed string, recovery []string) {
	app, err := account.NewTOTP(v.t.Context())
	v.must(nil, err)
	added, err := account.ConfirmTOTP(v.t.Context(), app.ID, api.ConfirmTOTPRequest{Code: testcluster.CodeAt(v.t, app.Secret, 0)})
	v.must(nil, err)
	return app.Secret, added.RecoveryCodes
}

func (v *visitor) secondStep(b *testcluster.Browser, code string) func() bool {
	return func() bool { return b.Submit("code", code).ShowsAccount() }
}

func (v *visitor) sentCodeStep(method, phone string, receive func() string) func() bool {
	account := v.account()
	v.must(account.NewCodes(v.t.Context(), phone))
	v.must(account.ConfirmCodes(v.t.Context(), method, receive()))
	return v.secondStep(v.loginPage().LogIn(v.name).Submit("send", method), receive())
}

// wayIn is one way to get or use access. Its traits say which rules must stop it.
type wayIn struct {
	grant    string         // at the token endpoint
	factor   iam.FactorKind // proven in addition to or in place of the password
	login    bool           // somebody proves who they are
	token    bool           // it rests on an access token alone
	app      bool           // it involves the application, as every grant does
	upstream bool           // an identity provider makes the account
	unnamed  bool           // it leads to a website whose proxy names no application
	idToken  bool           // it asks for one
	register func(*api.CreateClientRequest)
	// prepare does all but the last step, which tells whether the visitor got in.
	prepare func(*visitor) func() bool
}

var waysIn = map[string]wayIn{
	"LDAP bind": {
		login:    true,
		app:      true,
		register: registerForLDAP,
		prepare:  (*visitor).bindWithAccountPassword,
	},
	"LDAP bind with a device password": {app: true, register: registerForLDAP, prepare: (*visitor).bindWithDevicePassword},
	"password grant": {
		grant:   iam.GrantPassword,
		login:   true,
		idToken: true,
		prepare: (*visitor).passwordGrant,
	},
	"code": {grant: iam.GrantAuthorizationCode, idToken: true, prepare: func(v *visitor) func() bool {
		code := testcluster.NewBrowser(v.t, v.Cluster).Open(v.authorizeURL()).LogIn(v.name).Answered("code")
		return v.grant(iam.GrantAuthorizationCode, "code", code, "code_verifier", testcluster.Verifier)
	}},
	"device": {grant: iam.GrantDeviceCode, idToken: true, prepare: func(v *visitor) func() bool {
		var d api.DeviceResponse
		v.send("/oauth2/device", "", url.Values{"client_id": {v.name}, "scope": {"openid"}}, &d)
		testcluster.NewBrowser(v.t, v.Cluster).Open(d.VerificationURI).Submit("user_code", d.UserCode).LogIn(v.name).Submit("answer", "allow")
		return v.grant(iam.GrantDeviceCode, "device_code", d.DeviceCode)
	}},
	"refresh": {grant: iam.GrantRefreshToken, idToken: true, prepare: func(v *visitor) func() bool {
		return v.grant(iam.GrantRefreshToken, "refresh_token", v.session().RefreshToken)
	}},
	"refresh without client_id": {
		grant:   iam.GrantRefreshToken,
		idToken: true,
		register: func(c *api.CreateClientRequest) {
			c.ClientType, c.GrantTypes = "public", []string{iam.GrantPassword, iam.GrantRefreshToken}
		},
		prepare: func(v *visitor) func() bool {
			return v.grant(iam.GrantRefreshToken, "refresh_token", v.session().RefreshToken, "client_id", "")
		},
	},
	"legacy refresh": {grant: iam.GrantRefreshToken, prepare: func(v *visitor) func() bool {
		user, _ := v.stored()
		raw, row := testcluster.OldRefresh(v.t, user.ID, time.Hour)
		testcluster.Propose(v.t, v.Leader(), &fsm.ImportBatch{
			Source:     v.name,
			Cursor:     "1",
			OnConflict: iam.ConflictSkip,
			Sessions:   []iam.LegacySession{row},
		})
		return v.grant(iam.GrantRefreshToken, "refresh_token", raw)
	}},
	"exchange": {grant: iam.GrantTokenExchange, token: true, prepare: func(v *visitor) func() bool {
		return v.grant(iam.GrantTokenExchange, "subject_token", testcluster.Login(v.t, v.node(), v.name).AccessToken, "subject_token_type", oauth.TypeAccessToken)
	}},
	"service": {
		grant:   iam.GrantClientCredentials,
		prepare: func(v *visitor) func() bool { return v.grant(iam.GrantClientCredentials) },
	},
	"sign-in page": {login: true, prepare: func(v *visitor) func() bool {
		b := v.loginPage()
		return func() bool { return b.LogIn(v.name).ShowsAccount() }
	}},
	"without HTTP":              {login: true, app: true, prepare: (*visitor).withoutHTTP},
	"without HTTP, with a code": {login: true, factor: iam.FactorTOTP, prepare: (*visitor).withoutHTTPWithCode},
	"RADIUS": {
		login:    true,
		app:      true,
		register: registerForRADIUS,
		prepare:  (*visitor).radiusWithAccountPassword,
	},
	"RADIUS with a device password": {
		app:      true,
		register: registerForRADIUS,
		prepare:  (*visitor).radiusWithDevicePassword,
	},
	"SSH certificate": {app: true, register: registerForLinux, prepare: (*visitor).getSSHCertificate},
	"provider": {login: true, upstream: true, prepare: func(v *visitor) func() bool {
		v.upstream.verified(v.t, v.name)
		atProvider := func() *testcluster.Browser {
			return v.upstream.between(v.t, v.Cluster).Open(testcluster.Issuer + "/login").With("provider-acme")
		}
		atProvider().LogIn(v.name)
		b := atProvider()
		return func() bool { return b.LogIn(v.name).ShowsAccount() }
	}},
	"passkey": {login: true, factor: iam.FactorPasskey, prepare: func(v *visitor) func() bool {
		key, b := testcluster.AddPasskey(v.t, v.Cluster, v.name), v.loginPage()
		return func() bool { b.UsePasskey(key); return b.ShowsAccount() }
	}},
	"authenticator app": {login: true, factor: iam.FactorTOTP, prepare: func(v *visitor) func() bool {
		seed, _ := v.addApp()
		return v.secondStep(v.loginPage().LogIn(v.name), testcluster.CodeAt(v.t, seed, 1))
	}},
	"recovery code": {login: true, factor: iam.FactorRecovery, prepare: func(v *visitor) func() bool {
		_, codes := v.addApp()
		return v.secondStep(v.loginPage().LogIn(v.name).Follow("factor-recovery"), codes[0])
	}},
	"code by email": {login: true, factor: iam.FactorEmail, prepare: func(v *visitor) func() bool {
		return v.sentCodeStep("email", "", func() string { return v.mail.Code(v.t) })
	}},
	"code by SMS": {login: true, factor: iam.FactorSMS, prepare: func(v *visitor) func() bool {
		return v.sentCodeStep("sms", fmt.Sprintf("+49151234%05d", v.visitors), func() string { return (<-v.texts.Messages)[1] })
	}},
	"single sign-on": {app: true, prepare: func(v *visitor) func() bool {
		b := v.loginPage().LogIn(v.name)
		return func() bool { return b.Open(v.authorizeURL()).Back != nil && b.Answered("code") != "" }
	}},
	"SAML": {
		app:      true,
		register: func(c *api.CreateClientRequest) { c.ClientType, c.GrantTypes, c.SAML = "public", nil, new(api.SAML) },
		prepare: func(v *visitor) func() bool {
			b := v.loginPage().LogIn(v.name)
			return func() bool {
				found := testcluster.SAMLResponse.FindStringSubmatch(b.Open(testcluster.AuthnRequest(v.t, v.name, "")).Page)
				if found == nil {
					return false
				}
				text, err := base64.StdEncoding.DecodeString(html.UnescapeString(found[1]))
				return err == nil && bytes.Contains(text, []byte("status:Success"))
			}
		},
	},
	"console": {prepare: func(v *visitor) func() bool {
		b := v.loginPage().LogIn(v.name)
		return func() bool { token, _ := b.ConsoleToken("same-origin"); return token != "" }
	}},
	"introspection": {token: true, app: true, prepare: func(v *visitor) func() bool {
		token := v.session().AccessToken
		return func() bool { return testcluster.IsActive(v.t, v.Cluster, token) }
	}},
	"forward authentication": {token: true, app: true, unnamed: true, prepare: presenting("/api/v1/auth/verify/orders")},
	"userinfo":               {token: true, app: true, prepare: presenting("/oauth2/userinfo")},
	"permission check": {token: true, prepare: func(v *visitor) func() bool {
		user, _ := v.stored()
		return func() bool {
			verdict, err := v.node().Operator().Check(v.t.Context(), api.AuthzCheck{
				Subject: user.ID.String(),
				Scope:   "read:profile",
			})
			v.must(nil, err)
			return verdict.Allowed
		}
	}},
}

func presenting(path string) func(*visitor) func() bool {
	return func(v *visitor) func() bool {
		token := v.session().AccessToken
		return func() bool { return v.send(path, token, nil, new(any)) }
	}
}
