package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/keystone-auth/keystone/api"
)

// SignIn signs a person in on the login page, as a browser does, and returns the cookies for WithCookies.
func (c *Client) SignIn(ctx context.Context, username, password string) (cookies string, err error) {
	resp, _, err := c.submit(ctx, http.MethodPost, "/login", url.Values{"username": {username}, "password": {password}}) //nolint:bodyclose // submit has read and closed it
	if err != nil {
		return "", err
	}

	if strings.Contains(resp.Header.Get("Location"), "outcome=") { // a client with cookies is treated as a browser
		return "", errors.New("the login page has refused the sign-in")
	}

	var all []string
	for _, cookie := range resp.Cookies() {
		all = append(all, cookie.Name+"="+cookie.Value)
	}

	if resp.StatusCode != http.StatusSeeOther || all == nil {
		return "", fmt.Errorf("the login page did not answer with a redirect and a cookie (status %d)", resp.StatusCode)
	}
	return strings.Join(all, "; "), nil
}

// WithCookies returns a client that sends the cookies of a signed-in browser.
func (c *Client) WithCookies(cookies string) *Client { return c.with("Cookie", cookies) }

// SignOut ends the browser session and the sessions of its applications.
func (c *Client) SignOut(ctx context.Context) error {
	_, _, err := c.submit(ctx, http.MethodPost, "/logout", nil) //nolint:bodyclose // submit has read and closed it
	return err
}

// Authorize sends an authorization request that shows no page (prompt=none), and returns the parameters that the application
// gets: a code or an error (OpenID Connect Core §3.1.2.5).
func (c *Client) Authorize(ctx context.Context, request url.Values) (url.Values, error) {
	resp, _, err := c.submit(ctx, http.MethodGet, "/oauth2/authorize?prompt=none&"+request.Encode(), nil) //nolint:bodyclose // submit has read and closed it
	if err != nil {
		return nil, err
	}

	to, err := resp.Location()
	if err != nil || to.Query().Get("iss") == "" {
		return nil, errors.New("the authorization endpoint did not redirect back to the application")
	}
	return to.Query(), nil
}

// Metadata returns the issuer, endpoints and features of the cluster (OpenID Connect Discovery §4). It needs no token.
func (c *Client) Metadata(ctx context.Context) (out api.ServerMetadata, err error) {
	err = c.call(ctx, http.MethodGet, "/.well-known/openid-configuration", nil, &out)
	return out, err
}

// ExchangeCode exchanges an authorization code for tokens (RFC 6749 §4.1.3). The client presents its credentials, see
// WithCredentials.
func (c *Client) ExchangeCode(ctx context.Context, code, redirectURI, verifier string) (out api.TokenResponse, err error) {
	err = c.form(ctx, "/oauth2/token", url.Values{
		"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {redirectURI}, "code_verifier": {verifier},
	}, &out)
	return out, err
}

// submit sends a form as a browser does, and follows no redirect.
func (c *Client) submit(ctx context.Context, method, path string, form url.Values) (*http.Response, []byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, strings.NewReader(form.Encode()))
	if err != nil {
		return nil, nil, err
	}

	req.Header = c.header.Clone()
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	browser := *c.http
	browser.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	resp, err := browser.Do(req)
	if err != nil {
		return nil, nil, unreached(err)
	}
	defer resp.Body.Close()

	if resp.StatusCode >= http.StatusBadRequest {
		return nil, nil, readError(resp)
	}

	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return nil, nil, fmt.Errorf("the response to the browser was interrupted: %w", err)
	}
	return resp, text, nil
}
