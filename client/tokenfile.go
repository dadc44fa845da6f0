package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/keystone-auth/keystone/api"
)

// maxTokenFile bounds what is read of a token file, so that a wrong path cannot fill the memory.
const maxTokenFile = 64 << 10

// errTokenFile marks a failure that lies in the token file, and not in the connection.
var errTokenFile = errors.New("can't use the token file")

// noAccessTokenError matches errTokenFile, so that it is not reported as a failure of the connection either.
type noAccessTokenError struct{}

func (noAccessTokenError) Error() string {
	return "the server answered the token request without an access token. Check that the URL points to Keystone"
}

func (noAccessTokenError) Is(target error) bool { return target == errTokenFile }

// WithTokenFile returns a client that authenticates with the token that its platform has put into a file, such as a projected
// service account token of Kubernetes. It needs no secret.
//
// [Client.ServiceToken] exchanges the platform's token for a service token. All other calls present such a service token, which
// the client renews by itself. The file is read for each exchange, so the platform can replace it at any time.
func (c *Client) WithTokenFile(clientID, path string) *Client {
	return c.withServiceTokens(identity{clientID: clientID, path: path})
}

// WithClientSecret returns a client that presents a service token, which it gets with the secret and renews by itself.
func (c *Client) WithClientSecret(clientID, secret string) *Client {
	return c.withServiceTokens(identity{clientID: clientID, secret: secret})
}

// OwnToken returns the service token that a client of [Client.WithClientSecret] or [Client.WithTokenFile] presents.
func (c *Client) OwnToken(ctx context.Context) (string, error) {
	w := c.workload()
	if w == nil {
		return "", errors.New("this client gets no service tokens by itself")
	}

	held, err := w.serviceToken(ctx)
	if err != nil {
		return "", unreached(err)
	}
	return held.token, nil
}

// identity is how a client proves who it is: with its secret, or else with the platform's token in the file at path.
type identity struct{ clientID, secret, path string }

func (c *Client) withServiceTokens(id identity) *Client {
	next := c.http.Transport
	if earlier, ok := next.(*workloadTransport); ok {
		next = earlier.next
	}

	changed := *c
	changed.header = c.header.Clone()
	changed.header.Del("Authorization")
	changed.http = &http.Client{
		Transport: &workloadTransport{
			next:     next,
			endpoint: c.base + "/oauth2/token",
			identity: id,
			renewing: make(chan struct{}, 1),
		},
		// A redirect would send the service token to an address that nobody has configured.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return &changed
}

// workload returns nil unless the client gets its own service tokens.
func (c *Client) workload() *workloadTransport {
	if w, ok := c.http.Transport.(*workloadTransport); ok && c.header.Get("Authorization") == "" {
		return w
	}
	return nil
}

// workloadTransport adds a service token to each request that has no other credentials.
type workloadTransport struct {
	next     http.RoundTripper
	endpoint string
	identity

	renewing chan struct{} // a lock whose waiters can give up
	held     atomic.Pointer[heldToken]
}

// heldToken is a service token, and the time at which a new one is due.
type heldToken struct {
	token   string
	renewAt time.Time
}

// RoundTrip sends the request. If Keystone refuses a service token that was obtained earlier, it tries once more with a new one.
func (w *workloadTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Header.Get("Authorization") != "" {
		return w.next.RoundTrip(req)
	}

	earlier := w.held.Load()
	resp, used, err := w.sendWithServiceToken(req, req.Body)
	if err != nil || resp.StatusCode != http.StatusUnauthorized {
		return resp, err
	}

	w.held.CompareAndSwap(used, nil)
	canRepeat := req.Body == nil || req.GetBody != nil
	if used != earlier || !canRepeat {
		return resp, nil
	}

	_ = resp.Body.Close() // nothing is read from it
	var body io.ReadCloser
	if req.Body != nil {
		if body, err = req.GetBody(); err != nil {
			return nil, err
		}
	}

	resp, _, err = w.sendWithServiceToken(req, body)
	return resp, err
}

func (w *workloadTransport) sendWithServiceToken(req *http.Request, body io.ReadCloser) (*http.Response, *heldToken, error) {
	held, err := w.serviceToken(req.Context())
	if err != nil {
		if body != nil {
			_ = body.Close() // a RoundTripper must close it in every case
		}
		return nil, nil, err
	}

	req = req.Clone(req.Context())
	req.Body = body
	req.Header.Set("Authorization", "Bearer "+held.token)
	resp, err := w.next.RoundTrip(req)
	return resp, held, err
}

// serviceToken returns the current service token. Concurrent callers share one renewal.
func (w *workloadTransport) serviceToken(ctx context.Context) (*heldToken, error) {
	if held := w.held.Load(); held != nil && time.Now().Before(held.renewAt) {
		return held, nil
	}

	select {
	case w.renewing <- struct{}{}:
		defer func() { <-w.renewing }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	held, asked := w.held.Load(), time.Now()
	if held != nil && asked.Before(held.renewAt) {
		return held, nil
	}

	answer, err := w.exchange(ctx, api.ServiceTokenRequest{})
	switch {
	case err == nil:
		held = &heldToken{answer.AccessToken, asked.Add(time.Duration(answer.ExpiresIn) * time.Second * 3 / 4)}
	case held != nil: // It may still be valid. If it is not, Keystone answers 401, and the next attempt reports the cause.
		held = &heldToken{held.token, time.Now().Add(time.Second)}
	default:
		return nil, err
	}

	w.held.Store(held)
	return held, nil
}

// exchange gets a service token for the secret or the platform's token.
func (w *workloadTransport) exchange(ctx context.Context, r api.ServiceTokenRequest) (out api.TokenResponse, err error) {
	form := url.Values{
		"grant_type": {"client_credentials"},
		"client_id":  {w.clientID},
		"resource":   r.Audience, // unlike audience, it may repeat
	}
	if r.Scope != "" {
		form.Set("scope", r.Scope)
	}

	if w.secret != "" {
		form.Set("client_secret", w.secret)
	} else {
		assertion, err := readTokenFile(w.path)
		if err != nil {
			return out, err
		}
		form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
		form.Set("client_assertion", assertion)
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, w.endpoint, strings.NewReader(form.Encode()))
	if err != nil {
		return out, err
	}

	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := w.next.RoundTrip(req)
	if err != nil {
		return out, err
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		return out, readError(resp)
	}

	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	switch {
	case err != nil:
		return out, err
	case json.Unmarshal(text, &out) != nil || out.AccessToken == "":
		return api.TokenResponse{}, noAccessTokenError{}
	}
	return out, nil
}

// CloseIdleConnections lets [Client.Close] reach the connections.
func (w *workloadTransport) CloseIdleConnections() {
	(&http.Client{Transport: w.next}).CloseIdleConnections()
}

func readTokenFile(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", fmt.Errorf("%w: %w", errTokenFile, err)
	}
	defer file.Close()

	text, err := io.ReadAll(io.LimitReader(file, maxTokenFile+1))
	if err != nil {
		return "", fmt.Errorf("%w: %w", errTokenFile, err)
	}

	token := strings.TrimSpace(string(text))
	if token == "" || len(text) > maxTokenFile {
		return "", fmt.Errorf("%w: %s is empty, or too large for a token", errTokenFile, path)
	}
	return token, nil
}
