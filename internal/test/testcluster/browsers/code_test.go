//go:build system

package browsers_test

import (
	"net/http"
	"sync"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestCodeAmongMany: of many uses of one code at once, on all nodes, one succeeds. What it opened has ended when the others are
// answered.
func TestCodeAmongMany(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t, testcluster.WithSteadyLeader)
	c.CreateUser("alice")
	app := testcluster.NewApplication(t, c, nil)
	b := testcluster.NewBrowser(t, c).Open(app.Request()).LogIn("alice")
	for range 10 {
		code := b.Open(app.Request()).Answered("code")
		answers := make([]*oauth2.Token, 9)
		var all sync.WaitGroup
		for i := range answers {
			all.Go(func() {
				answers[i], _ = app.Config.Exchange(app.Ctx, code, oauth2.VerifierOption(testcluster.Verifier))
			})
		}

		all.Wait()
		successes := 0
		for _, tokens := range answers {
			if tokens == nil {
				continue
			}

			successes++
			for range c.Nodes { // each request goes to the next one
				if _, err := app.Provider.UserInfo(app.Ctx, oauth2.StaticTokenSource(tokens)); err == nil {
					t.Error("the session goes on after the second use of its code")
				}
			}

			if _, err := app.Config.TokenSource(app.Ctx, &oauth2.Token{RefreshToken: tokens.RefreshToken}).Token(); err == nil {
				t.Error("the refresh token is good after the second use of its code")
			}
		}

		if successes != 1 {
			t.Errorf("a code was good %d times", successes)
		}
	}
}

// TestSomebodyNew: a node that is a little behind knows a person who has registered on another one.
func TestSomebodyNew(t *testing.T) {
	testcluster.InParallel(t)
	c, holdBack := startLaggingProvider(t)
	app := testcluster.NewApplication(t, c, nil)
	leader, slow := c.Leader(), c.Followers()[0]
	c.WaitAgreed()
	here := oidc.ClientContext(t.Context(), &http.Client{Transport: testcluster.OnlyNode(leader)})
	there := oidc.ClientContext(t.Context(), &http.Client{Transport: testcluster.OnlyNode(slow)})
	for name, f := range map[string]func(code string) error{
		"exchange": func(code string) error {
			_, err := app.Config.Exchange(there, code, oauth2.VerifierOption(testcluster.Verifier))
			return err
		},
		"userinfo": func(code string) error {
			tokens, err := app.Config.Exchange(here, code, oauth2.VerifierOption(testcluster.Verifier))
			if err == nil {
				_, err = app.Provider.UserInfo(there, oauth2.StaticTokenSource(tokens))
			}
			return err
		},
	} {
		holdBack(slow)
		if _, err := leader.Operator().CreateUser(t.Context(), api.CreateUserRequest{Username: name, Email: name + "@example.org", Password: testcluster.Password}); err != nil {
			t.Fatal(err)
		}

		b := testcluster.NewBrowser(t, &testcluster.Cluster{Nodes: []*testcluster.Node{leader}}).Open(app.Request()).LogIn(name)
		if err := f(b.Answered("code")); err != nil {
			t.Errorf("%s on a node that is behind: %v", name, err)
		}
	}
}

// TestLaggingNodePublishesANewKey: the first key of an algorithm signs at once, and the application may fetch it from any node.
func TestLaggingNodePublishesANewKey(t *testing.T) {
	testcluster.InParallel(t)
	c, holdBack := startLaggingProvider(t)
	app := testcluster.NewApplication(t, c, func(made *iam.Client) { made.IDAlgorithm = "EdDSA" })
	c.CreateUser("alice")
	leader, slow := c.Leader(), c.Followers()[0]
	code := testcluster.NewBrowser(t, c).Open(app.Request()).LogIn("alice").Answered("code")
	c.WaitAgreed()

	holdBack(slow)
	bob := api.CreateUserRequest{Username: "bob", Email: "bob@example.org", Password: testcluster.Password}
	if _, err := leader.Operator().CreateUser(t.Context(), bob); err != nil {
		t.Fatal(err)
	}

	here := oidc.ClientContext(t.Context(), &http.Client{Transport: testcluster.OnlyNode(leader)})
	tokens, err := app.Config.Exchange(here, code, oauth2.VerifierOption(testcluster.Verifier))
	if err != nil {
		t.Fatal(err)
	}

	there := oidc.ClientContext(t.Context(), &http.Client{Transport: testcluster.OnlyNode(slow)})
	idToken, _ := tokens.Extra("id_token").(string)
	keys := oidc.NewRemoteKeySet(there, testcluster.Issuer+"/.well-known/jwks.json")
	if _, err := keys.VerifySignature(there, idToken); err != nil {
		t.Error(err)
	}
}
