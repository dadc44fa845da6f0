//go:build system

package browsers_test

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
	"github.com/keystone-auth/keystone/store"
)

// listener takes the logout tokens of all applications. Each has a path of its own.
type listener struct {
	*testing.T
	*httptest.Server
	mu   sync.Mutex
	down bool
	got  map[string][]string // by client_id
}

// listen starts a listener and the nodes that can reach it.
func listen(t *testing.T) (*listener, *testcluster.Cluster) {
	t.Helper()
	l := &listener{T: t, got: map[string][]string{}}
	l.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		l.mu.Lock()
		defer l.mu.Unlock()

		if l.down {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}

		client := strings.TrimPrefix(r.URL.Path, "/")
		if status, err := strconv.Atoi(client); err == nil { // an application that is named after its answer
			w.WriteHeader(status)
			return
		}

		l.got[client] = append(l.got[client], r.PostFormValue("logout_token"))
	}))

	t.Cleanup(l.Close)
	local, err := outbound.ParseRule("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}

	way := outbound.Config{Allow: []outbound.Rule{local}, Roots: x509.NewCertPool()}
	way.Roots.AddCert(l.Certificate())
	return l, testcluster.StartProvider(t, func(c *node.Config) { c.Outbound = way })
}

func (l *listener) setDown(down bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.down = down
}

// application returns one that wants logout tokens.
func (l *listener) application(c *testcluster.Cluster, clientID string) *testcluster.Application {
	l.Helper()
	return testcluster.NewApplication(l.T, c, func(made *iam.Client) { made.ClientID, made.BackchannelURI = clientID, l.URL+"/"+clientID })
}

// told waits until the application has got a logout token for the login of an ID token.
func (l *listener) told(a *testcluster.Application, login *oidc.IDToken) {
	l.Helper()
	want := sidOf(l.T, login)
	testwait.Poll(l.T, a.Config.ClientID+" was not told of the logout", func() error {
		l.mu.Lock()
		defer l.mu.Unlock()

		for _, signed := range l.got[a.Config.ClientID] {
			said, err := a.Provider.Verifier(&oidc.Config{ClientID: a.Config.ClientID}).Verify(a.Ctx, signed)
			if err != nil {
				l.Fatalf("the logout token %q: %v", signed, err)
			}
			if said.Subject == login.Subject && sidOf(l.T, said) == want {
				return nil
			}
		}
		return fmt.Errorf("%d other tokens", len(l.got[a.Config.ClientID]))
	})
}

func sidOf(t *testing.T, said *oidc.IDToken) string {
	t.Helper()
	var claims struct {
		SID string `json:"sid"`
	}
	if err := said.Claims(&claims); err != nil || claims.SID == "" {
		t.Fatalf("the token has no sid: %v", err)
	}
	return claims.SID
}

// TestSignOutOfEveryApplication: all applications that were opened in a browser are told when the person signs out there, or
// loses the account.
func TestSignOutOfEveryApplication(t *testing.T) {
	testcluster.InParallel(t)
	l, c := listen(t)
	shop, wiki := l.application(c, "shop"), l.application(c, "wiki")
	for name, end := range map[string]func(b *testcluster.Browser, user, idToken string) error{
		"logout": func(b *testcluster.Browser, _, idToken string) error { b.LogOut(idToken); return nil },
		"password-reset": func(_ *testcluster.Browser, user, _ string) error {
			_, err := c.Nodes[1].Operator().SetPassword(t.Context(), user, "")
			return err
		},
		"lock-down": func(_ *testcluster.Browser, user, _ string) error {
			_, err := c.Nodes[2].Operator().LockDownUser(t.Context(), user)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			user := c.CreateUser("by-" + name).Username
			b := testcluster.NewBrowser(t, c).Open(shop.Request()).LogIn(user)
			tokens, inShop := shop.Exchange(b.Answered("code"))
			_, inWiki := wiki.Exchange(b.Open(wiki.Request()).Answered("code"))
			idToken, _ := tokens.Extra("id_token").(string)
			if err := end(b, user, idToken); err != nil {
				t.Fatal(err)
			}

			l.told(shop, inShop)
			l.told(wiki, inWiki)
		})
	}
}

// TestExpiredLoginsAreTold: nobody has to do anything for it.
func TestExpiredLoginsAreTold(t *testing.T) {
	testcluster.InParallel(t)
	l, c := listen(t)
	alice, err := iam.ParseID(c.CreateUser("alice").ID)
	if err != nil {
		t.Fatal(err)
	}

	l.application(c, "shop")
	propose := func(cmd fsm.Command) {
		t.Helper()
		if _, err := c.Nodes[0].Running().Cluster().Propose(t.Context(), fsm.Origin{}, cmd); err != nil {
			t.Fatal(err)
		}
	}

	var hash string
	if err := c.Nodes[0].Running().Store().View(func(r *store.Reader) error {
		u, _ := r.User(alice)
		hash = u.PasswordHash
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	digest := func() []byte { d := secret.DigestOf(iam.NewID().String()); return d[:] }
	now := c.Nodes[0].Running().Cluster().Now()
	b := iam.Browser{ID: iam.NewID(), UserID: alice, Secret: digest(), IdleSeconds: 2, EndsAt: now.Add(time.Hour)}
	propose(&fsm.StartBrowser{Browser: b, Proofs: []fsm.Proof{{Method: iam.MethodPassword, Hash: hash}}})
	propose(&fsm.RedeemCode{Code: digest(), Issued: c.Nodes[0].Running().Cluster().Applied(), Session: iam.Session{
		ID:        iam.NewID(),
		UserID:    alice,
		ClientID:  "shop",
		Browser:   b.ID,
		Family:    digest(),
		Refresh:   digest(),
		TokenID:   "t",
		ExpiresAt: now.Add(time.Hour),
	}})

	testwait.Poll(t, "the application was not told", func() error {
		l.mu.Lock()
		defer l.mu.Unlock()
		if len(l.got["shop"]) == 0 {
			return errors.New("no logout token")
		}
		return nil
	})
}

// TestNextLeaderTellsApplications: what the leader could not deliver, the next one does.
func TestNextLeaderTellsApplications(t *testing.T) {
	testcluster.InParallel(t)
	l, c := listen(t)
	c.CreateUser("alice")
	shop := l.application(c, "shop")
	l.setDown(true)
	b := testcluster.NewBrowser(t, c).Open(shop.Request()).LogIn("alice")
	tokens, login := shop.Exchange(b.Answered("code"))
	idToken, _ := tokens.Extra("id_token").(string)
	b.LogOut(idToken)
	leader := c.Leader()
	leader.Stop()
	l.setDown(false)

	if next := c.Leader(); next == leader {
		t.Fatal("there is no other leader")
	}

	l.told(shop, login)
	leader.Start()
}

func TestLogoutTokenAfterAllKeysWereReplaced(t *testing.T) {
	testcluster.InParallel(t)
	l, c := listen(t)
	shop := testcluster.NewApplication(t, c, func(made *iam.Client) {
		made.BackchannelURI = l.URL + "/" + made.ClientID
		made.IDAlgorithm = "PS256"
	})

	c.CreateUser("alice")
	_, login := shop.Exchange(testcluster.NewBrowser(t, c).Open(shop.Request()).LogIn("alice").Answered("code"))

	operator := c.Nodes[0].Operator()
	if _, err := operator.RotateKey(t.Context(), api.RotateKeyRequest{Immediately: true}); err != nil {
		t.Fatal(err)
	}
	if _, err := operator.LockDownUser(t.Context(), "alice"); err != nil {
		t.Fatal(err)
	}

	l.told(shop, login)
}
