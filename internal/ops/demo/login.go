package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// New makes the application. It asks Keystone for its endpoints and keys.
func New(ctx context.Context, c Config) (*App, error) {
	provider, err := oidc.NewProvider(ctx, c.Issuer)
	if err != nil {
		return nil, err
	}

	return &App{
		config:   c,
		provider: provider,
		verifier: provider.Verifier(&oidc.Config{ClientID: c.ClientID}),
		oauth: oauth2.Config{
			ClientID:     c.ClientID,
			ClientSecret: c.ClientSecret,
			Endpoint:     provider.Endpoint(),
			RedirectURL:  c.URL + "/callback",
			Scopes:       []string{"openid", "profile", "email"},
		},
	}, nil
}

// login sends the browser to Keystone. The cookie shows later that the login began in this browser.
func (a *App) login(w http.ResponseWriter, r *http.Request) {
	a.begin(w, r, rand.Text())
}

func (a *App) begin(w http.ResponseWriter, r *http.Request, state string) {
	verifier := oauth2.GenerateVerifier()
	a.setCookie(w, "login-"+state, verifier, 600)
	http.Redirect(w, r, a.oauth.AuthCodeURL(state, oauth2.S256ChallengeOption(verifier)), http.StatusFound)
}

// beginAgain starts a new login if the browser comes back without the cookie of the first. People may confirm their
// email address hours later, or in another browser. They are signed in at Keystone by then, so they notice nothing.
// The state marks the second login, because a browser that refuses cookies would otherwise go round in circles.
func (a *App) beginAgain(w http.ResponseWriter, r *http.Request) bool {
	state := r.FormValue("state")
	if _, err := r.Cookie("login-" + state); err == nil || !r.Form.Has("code") || strings.HasPrefix(state, "again-") {
		return false
	}

	a.begin(w, r, "again-"+rand.Text())
	return true
}

// callback is where the browser comes back to. It exchanges the code for tokens.
func (a *App) callback(r *http.Request) (*oauth2.Token, *oidc.IDToken, error) {
	login, err := r.Cookie("login-" + r.FormValue("state"))
	if err != nil {
		return nil, nil, errors.New("this browser has no cookie from the start of the login")
	}

	if r.FormValue("error") != "" {
		return nil, nil, errors.New(r.FormValue("error_description"))
	}

	token, err := a.oauth.Exchange(r.Context(), r.FormValue("code"), oauth2.VerifierOption(login.Value))
	if err != nil {
		return nil, nil, err
	}

	idToken, err := a.verify(r.Context(), token)
	return token, idToken, err
}

// verify checks that Keystone issued the ID token, and for this application.
func (a *App) verify(ctx context.Context, token *oauth2.Token) (*oidc.IDToken, error) {
	text, _ := token.Extra("id_token").(string)
	return a.verifier.Verify(ctx, text)
}
