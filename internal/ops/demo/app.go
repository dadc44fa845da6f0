package demo

import (
	"context"
	"crypto/rand"
	_ "embed"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/web"
)

// Config has the values that `keystone client create` prints, and the application's own URL.
type Config struct {
	Issuer, ClientID, ClientSecret string
	URL                            string // without a slash at the end
}

// App is the application.
type App struct {
	config   Config
	provider *oidc.Provider
	verifier *oidc.IDTokenVerifier
	oauth    oauth2.Config
	sessions sync.Map // of *session, by the value of the cookie
}

// session holds the tokens of a user who is logged in. It is replaced, never changed.
type session struct {
	token    *oauth2.Token
	idToken  *oidc.IDToken
	done     string // what the last button did
	userinfo string // JSON
}

// Handler serves the application.
func (a *App) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", a.home)
	mux.HandleFunc("GET /login", a.login)
	mux.HandleFunc("GET /callback", a.loggedIn)
	mux.HandleFunc("POST /refresh", a.with(a.refresh))
	mux.HandleFunc("POST /userinfo", a.with(a.askUserinfo))
	mux.HandleFunc("POST /logout", a.logout)
	mux.HandleFunc("POST /backchannel-logout", a.loggedOutElsewhere)
	mux.HandleFunc("GET /ui/{file}", file)
	return http.NewCrossOriginProtection().Handler(mux) // refuses forms that other sites send
}

func (a *App) home(w http.ResponseWriter, r *http.Request) {
	a.show(w, r, http.StatusOK, a.session(r), nil)
}

// loggedIn opens a session for the user whom Keystone has redirected back.
func (a *App) loggedIn(w http.ResponseWriter, r *http.Request) {
	if a.beginAgain(w, r) {
		return
	}

	token, idToken, err := a.callback(r)
	if err != nil {
		a.show(w, r, http.StatusBadRequest, a.session(r), err)
		return
	}

	a.sessions.Delete(sessionID(r)) // of an earlier login
	id := rand.Text()
	a.sessions.Store(id, &session{token: token, idToken: idToken})
	a.setCookie(w, sessionCookie, id, 0)
	a.setCookie(w, "login-"+r.FormValue("state"), "", -1)
	http.Redirect(w, r, "/", http.StatusFound)
}

// with turns an action into a handler. The action needs a session, and returns the session that replaces it.
func (a *App) with(do func(context.Context, session) (*session, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		old := a.session(r)
		if old == nil {
			http.Redirect(w, r, "/", http.StatusSeeOther)
			return
		}

		now, err := do(r.Context(), *old)
		if err != nil {
			var refusal *oauth2.RetrieveError
			if errors.As(err, &refusal) && refusal.ErrorCode == "invalid_grant" {
				a.sessions.Delete(sessionID(r))
				old, err = nil, errors.New("your session was ended by Keystone, for example because you signed out there")
			}

			a.show(w, r, http.StatusBadGateway, old, err)
			return
		}

		a.sessions.CompareAndSwap(sessionID(r), old, now)
		http.Redirect(w, r, "/", http.StatusSeeOther)
	}
}

// refresh exchanges the refresh token for new tokens.
func (a *App) refresh(ctx context.Context, s session) (*session, error) {
	token, err := a.oauth.TokenSource(ctx, &oauth2.Token{RefreshToken: s.token.RefreshToken}).Token()
	if err != nil {
		return nil, err
	}

	idToken, err := a.verify(ctx, token)
	return &session{
		token:   token,
		idToken: idToken,
		done:    "Keystone issued new tokens. The old refresh token is used up.",
	}, err
}

// askUserinfo asks Keystone what it knows about the person now.
func (a *App) askUserinfo(ctx context.Context, s session) (*session, error) {
	info, err := a.provider.UserInfo(ctx, oauth2.StaticTokenSource(s.token))
	if err != nil {
		return nil, err
	}
	if info.Subject != s.idToken.Subject { // OpenID Connect Core §5.3.2
		return nil, errors.New("the userinfo response is about a different user than the ID token")
	}

	var claims map[string]any
	if err := info.Claims(&claims); err != nil {
		return nil, err
	}

	text, err := json.MarshalIndent(claims, "", "  ")
	s.done, s.userinfo = "Keystone returned this user information for the access token:", string(text)
	return &s, err
}

// logout ends the session here, and sends the browser to Keystone to end the one there (OpenID Connect RP-Initiated Logout 1.0).
func (a *App) logout(w http.ResponseWriter, r *http.Request) {
	var endpoints struct {
		Logout string `json:"end_session_endpoint"`
	}

	s := a.session(r)
	if err := a.provider.Claims(&endpoints); err != nil || s == nil {
		http.Redirect(w, r, "/", http.StatusSeeOther)
		return
	}

	a.sessions.Delete(sessionID(r))
	text, _ := s.token.Extra("id_token").(string)
	to := url.Values{"id_token_hint": {text}, "post_logout_redirect_uri": {a.config.URL + "/"}}
	http.Redirect(w, r, endpoints.Logout+"?"+to.Encode(), http.StatusSeeOther)
}

// loggedOutElsewhere is called by Keystone when somebody has logged out there or in another application (OpenID Connect
// Back-Channel Logout 1.0).
func (a *App) loggedOutElsewhere(w http.ResponseWriter, r *http.Request) {
	ended, err := a.verifier.VerifyLogout(r.Context(), r.PostFormValue("logout_token"))
	if err != nil {
		http.Error(w, "the logout token is not valid", http.StatusBadRequest)
		return
	}

	a.sessions.Range(func(id, s any) bool {
		if sid(s.(*session).idToken) == ended.SessionID {
			a.sessions.Delete(id)
		}
		return true
	})
}

// sid names the session at Keystone.
func sid(t *oidc.IDToken) string {
	var claims struct {
		SID string `json:"sid"`
	}
	_ = t.Claims(&claims) // verified tokens are JSON
	return claims.SID
}

const sessionCookie = "demo-session"

func (a *App) session(r *http.Request) *session {
	s, _ := a.sessions.Load(sessionID(r))
	found, _ := s.(*session)
	return found
}

func sessionID(r *http.Request) string {
	cookie, err := r.Cookie(sessionCookie)
	if err != nil {
		return ""
	}
	return cookie.Value
}

// setCookie sets a cookie that scripts can't read, and that browsers don't send with forms posted from other sites. It
// lasts for the given seconds, or until the browser is closed if seconds is 0.
func (a *App) setCookie(w http.ResponseWriter, name, value string, seconds int) {
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // on localhost there is no TLS, and browsers drop Secure cookies
		Name:     name,
		Value:    value,
		Path:     "/",
		MaxAge:   seconds,
		HttpOnly: true,
		SameSite: http.SameSiteLaxMode,
		Secure:   strings.HasPrefix(a.config.URL, "https://"),
	})
}

//go:embed demo.css
var styles []byte

// file serves the page's assets: those of Keystone's own pages, and the demo's stylesheet.
func file(w http.ResponseWriter, r *http.Request) {
	f, known := web.UI()[r.PathValue("file")]
	if r.PathValue("file") == "demo.css" {
		f, known = web.File{Type: "text/css; charset=utf-8", Body: styles}, true
	}
	if !known {
		http.NotFound(w, r)
		return
	}

	w.Header().Set("Content-Type", f.Type)
	w.Header().Set("Cache-Control", "max-age=3600")
	_, _ = w.Write(f.Body)
}
