//go:build clusters

package accessmodel

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

const (
	issuer   = "http://localhost"             // passkeys need a name; the transport leads it to the node
	callback = "https://app.example/callback" // browsers stop before they go there
	orders   = "read:orders"

	longerThanAnyRun = 24 * time.Hour
)

// site is a node with two applications and an identity provider, which is another Keystone. All sequences share it.
type site struct {
	t                *testing.T
	operator, public *client.Client
	providerOperator *client.Client
	transport        *http.Transport
	mail             mailbox
	shopSecret       string
	scimToken        string
	providerURL      *url.URL
	providerCookies  [][]*http.Cookie // of one person each, who is signed in there with a second factor
	directory        *directory       // may be nil
	outages          outageLog
	serial           int
	outcomes         outcomes
}

// slowClock runs a thousand times slower than the machine's, so that nothing expires however busy that is.
func slowClock() func() iam.Time {
	began, start := time.Now(), iam.Now()
	return func() iam.Time { return start.Add(time.Since(began) / 1000) }
}

func succeed(t testing.TB) func(any, error) {
	return func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
}

// startEmptySite starts the node and its identity provider, and creates the scope orders.
func startEmptySite(t *testing.T, d *directory) *site {
	t.Helper()
	s, now, must := &site{t: t, directory: d, outcomes: outcomes{}}, slowClock(), succeed(t)
	loopback, err := outbound.ParseRule("127.0.0.1")
	must(nil, err)
	n := testcluster.StartWith(t, 1, func(c *node.Config) {
		c.Now, c.Mail, c.Settings.URL, c.Settings.Lockout.Attempts = now, &s.mail, issuer, 0
		c.Outbound.Allow, c.DirectoryEvery = []outbound.Rule{loopback}, longerThanAnyRun
		c.Logger = slog.New(slog.NewTextHandler(&s.outages, &slog.HandlerOptions{Level: slog.LevelWarn}))
		if d != nil {
			c.Outbound.Roots = d.roots
		}
	}).Nodes[0]
	s.operator, s.public = n.Operator(), n.Client()
	s.transport = &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != s.providerURL.Host {
			address = n.Config().HTTP
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}}
	t.Cleanup(s.transport.CloseIdleConnections)

	must(s.operator.CreateScope(t.Context(), api.CreateScopeRequest{Name: orders}))
	s.startProvider(now)
	return s
}

func startSite(t *testing.T, d *directory) *site {
	t.Helper()
	s, ctx, must := startEmptySite(t, d), t.Context(), succeed(t)
	must(s.operator.CreateRole(ctx, api.RoleRequest{Name: "buyer", Scopes: []string{orders}}))
	must(s.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Staff")}))
	must(s.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Team"), Parents: api.To([]string{"Staff"})}))
	grants := []string{iam.GrantAuthorizationCode, iam.GrantRefreshToken, iam.GrantDeviceCode}
	must(s.operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID:   "portal",
		Name:       "Portal",
		ClientType: "public",
		SignIn: api.SignIn{
			RedirectURIs: []string{callback},
			FirstParty:   new(true),
			GrantTypes:   append(grants, iam.GrantPassword),
		},
	}))

	shop, err := s.operator.CreateClient(ctx, api.CreateClientRequest{ClientID: "shop", Name: "Shop", SignIn: api.SignIn{
		RedirectURIs:      []string{callback},
		GrantTypes:        grants,
		RequestableScopes: []string{orders},
	}})

	must(nil, err)
	scim, err := s.operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID: "scim",
		Name:     "SCIM",
		Scopes:   []string{"admin:users", "admin:roles", orders},
	})

	must(nil, err)
	token, err := s.public.ServiceToken(ctx, api.ServiceTokenRequest{ClientID: "scim", ClientSecret: scim.ClientSecret})
	must(nil, err)
	s.shopSecret, s.scimToken = shop.ClientSecret, token.AccessToken
	if d != nil {
		must(s.operator.CreateProvider(ctx, d.provider()))
	}
	return s
}

func (s *site) startProvider(now func() iam.Time) {
	ctx, must := s.t.Context(), succeed(s.t)
	s.providerURL = &url.URL{Scheme: "http", Host: testcluster.FreeAddress(s.t), Path: "/"}
	address := "http://" + s.providerURL.Host
	there := testcluster.StartWith(s.t, 1, func(c *node.Config) { c.Now, c.HTTP, c.Settings.URL = now, s.providerURL.Host, address })
	n := there.Nodes[0]
	s.providerOperator = n.Operator()
	app, err := n.Operator().CreateClient(ctx, api.CreateClientRequest{ClientID: "site", Name: "Site", SignIn: api.SignIn{
		RedirectURIs: []string{issuer + "/login/with/acme/callback"},
		FirstParty:   new(true),
	}})

	must(nil, err)
	must(s.operator.CreateProvider(ctx, api.ProviderRequest{
		Kind:   "oidc",
		Issuer: address,
		ProviderSettings: api.ProviderSettings{
			Name:         api.To("acme"),
			Title:        api.To("Acme"),
			ClientID:     api.To("site"),
			ClientSecret: api.To(app.ClientSecret),
			Recheck:      api.To(new(false)), // the model has no changes that happen by themselves
		},
	}))

	for _, name := range []string{"first", "second"} {
		there.CreateUser(name)
		tokens, err := n.Client().Login(ctx, api.TokenRequest{Username: name, Password: testcluster.Password})
		must(nil, err)
		account := n.Client().WithToken(tokens.AccessToken)
		factor, err := account.NewTOTP(ctx)
		must(nil, err)
		codeAfter := func(d time.Duration) string {
			code, err := totp.GenerateCode(factor.Secret, now().Add(d).Std())
			must(nil, err)
			return code
		}

		must(account.ConfirmTOTP(ctx, factor.ID, api.ConfirmTOTPRequest{Code: codeAfter(0)}))
		b := s.newBrowser(s.t).Open(address+"/login").Submit(`name="username"`, "username", name, "password", testcluster.Password)
		b.Submit(`name="code"`, "code", codeAfter(30*time.Second)).Shows(accountPage)
		s.providerCookies = append(s.providerCookies, b.HTTP.Jar.Cookies(s.providerURL))
	}
}

// newBrowser returns a browser that visits only the two nodes. Any other address is an empty page.
func (s *site) newBrowser(t testing.TB) *testbrowser.Browser {
	b := testbrowser.New(t)
	b.HTTP.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		if r.URL.Host != "localhost" && r.URL.Host != s.providerURL.Host {
			return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody, Request: r}, nil
		}
		return s.transport.RoundTrip(r)
	})
	return b
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// mailbox keeps the tokens of mailed links, by address and subject.
type mailbox struct{ tokens sync.Map }

var mailedToken = regexp.MustCompile(`[?&]token=([\w.-]+)`)

func (m *mailbox) Send(_ context.Context, message mail.Message) error {
	if found := mailedToken.FindStringSubmatch(message.Text); found != nil {
		m.inbox(message.To, strings.Fields(message.Subject)[0]) <- found[1]
	}
	return nil
}

// inbox has the tokens of the messages whose subject begins with a word.
func (m *mailbox) inbox(address, word string) chan string {
	inbox, _ := m.tokens.LoadOrStore(address+" "+word, make(chan string, 100))
	return inbox.(chan string)
}

// outageLog notes when the node gives up on the directory, which a very busy machine can cause.
type outageLog struct{ happened atomic.Bool }

func (l *outageLog) Write(line []byte) (int, error) {
	if text := string(line); strings.Contains(text, "directory could not") && timedOut.MatchString(text) {
		l.happened.Store(true)
	}
	return len(line), nil
}

var timedOut = regexp.MustCompile(`deadline|timeout|timed out|in time`)
