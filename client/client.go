package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
)

// maxAnswer bounds what is read of one answer, so that a wrong address cannot fill the memory.
const maxAnswer = 32 << 20

// Client sends requests to one node. It is safe for concurrent use. The With methods return changed copies that share
// its connections.
type Client struct {
	base   string
	http   *http.Client
	header http.Header
	roots  *x509.CertPool // trusted certificate authorities; nil: the system's

	receipt *api.Effective // see WithReceipt; may be nil
	retries bool           // see WithRetries
	review  *Review        // nil: none. It is a pointer so that clients stay comparable
	pause   *Pause         // nil: none
	notice  *func(error)   // see WithRetryNotice; may be nil
}

// New returns a client of the node at http://host:port, https://host:port or unix:/path/of/socket.
func New(address string) (*Client, error) { return NewTrusting(address, nil) }

// NewTrusting is like New, but trusts the given certificate authorities. Nil means the system's.
func NewTrusting(address string, roots *x509.CertPool) (*Client, error) {
	transport := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		MaxIdleConnsPerHost: 1024, // the default of 2 makes every busy caller dial anew
		IdleConnTimeout:     90 * time.Second,
		ForceAttemptHTTP2:   true,
		TLSClientConfig:     &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
	}

	c := &Client{
		base:   strings.TrimRight(address, "/"),
		http:   &http.Client{Transport: transport},
		header: http.Header{},
		roots:  roots,
	}
	if path, isSocket := strings.CutPrefix(address, "unix:"); isSocket {
		c.base = "http://operator"
		transport.Proxy = nil
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return dialSocket(ctx, path) }
		return c, nil
	}

	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, errors.New("the address of a node must look like http://127.0.0.1:8000 or unix:/path/to/keystone.sock")
	}
	return c, nil
}

// dialSocket connects to a Unix socket. The system limits the length of a socket's path, so a long path is reached through a file
// descriptor of its folder.
func dialSocket(ctx context.Context, path string) (net.Conn, error) {
	var d net.Dialer
	if len(path) <= 100 {
		return d.DialContext(ctx, "unix", path)
	}

	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return d.DialContext(ctx, "unix", fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(path)))
}

// WithToken returns a client that presents an access or service token.
func (c *Client) WithToken(token string) *Client {
	return c.with("Authorization", "Bearer "+token)
}

// At returns a client for another node, with the same credentials and headers.
func (c *Client) At(address string) (*Client, error) {
	other, err := NewTrusting(address, c.roots)
	if err != nil {
		return nil, err
	}

	return c.Through(other.base, other.http.Transport), nil
}

// Through is At for a caller that makes the connections itself. The address must begin with http:// or https://.
func (c *Client) Through(address string, transport http.RoundTripper) *Client {
	other := &Client{
		base:   strings.TrimRight(address, "/"),
		http:   &http.Client{Transport: transport},
		header: c.header.Clone(),
		roots:  c.roots,
	}

	if w := c.workload(); w != nil {
		other = other.withServiceTokens(w.identity)
		other.workload().held.Store(w.held.Load()) // a node without a majority issues none
	}
	return other
}

// WithCredentials returns a client that presents client credentials as HTTP Basic. Both values are form-encoded first
// (RFC 6749 §2.3.1), because a client_id may contain a colon.
func (c *Client) WithCredentials(clientID, secret string) *Client {
	r := http.Request{Header: http.Header{}}
	r.SetBasicAuth(url.QueryEscape(clientID), url.QueryEscape(secret))
	return c.with("Authorization", r.Header.Get("Authorization"))
}

// WithIdempotencyKey returns a client that sends an idempotency key. A change takes effect only once, however often it
// is sent with that key. Each change needs its own key.
func (c *Client) WithIdempotencyKey(key string) *Client { return c.with("Idempotency-Key", key) }

// WithReceipt returns a client that fills in a receipt after each successful call that revokes access. The receipt shows where the
// change is in effect. Concurrent calls need separate receipts.
func (c *Client) WithReceipt(into *api.Effective) *Client {
	changed := *c
	changed.receipt = into
	return &changed
}

// WithConsistency returns a client that requests a consistency level: "strict", "local" or "bounded; ms=500".
func (c *Client) WithConsistency(level string) *Client { return c.with("Keystone-Consistency", level) }

// WithLanguage returns a client that asks for emails and printed invitations in a language, such as "de". A user's own locale wins.
func (c *Client) WithLanguage(tag string) *Client { return c.with("Accept-Language", tag) }

func (c *Client) with(name, value string) *Client {
	changed := *c
	changed.header = c.header.Clone()
	changed.header.Set(name, value)
	return &changed
}

// Close closes the connections that nobody uses.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// call sends in as JSON, unless it is nil, and reads a successful answer into out.
func (c *Client) call(ctx context.Context, method, path string, in, out any) error {
	_, err := c.tagged(ctx, method, path, in, out)
	return err
}

// tagged is like call, but also returns the response's ETag.
func (c *Client) tagged(ctx context.Context, method, path string, in, out any) (tag string, err error) {
	if err := checkPath(path); err != nil {
		return "", err
	}

	var text []byte
	if in != nil {
		if text, err = json.Marshal(in); err != nil {
			return "", err
		}
	}

	if c.review != nil && method != http.MethodGet {
		if err := (*c.review)(ctx, method, path, text); err != nil {
			return "", err
		}
	}

	if timeout, applies := callTimeoutOf(ctx); applies {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}

	if c.pause != nil && method == http.MethodGet {
		return c.readWithPauses(ctx, path, out)
	}
	if c.retries && method != http.MethodGet {
		return c.persist(ctx, method, path, text, out)
	}
	return c.once(ctx, method, path, text, out)
}

// ErrEmptyName is the error of a call with an empty name or ID. Nothing was sent.
var ErrEmptyName = errors.New("a name or ID is empty")

// checkPath refuses an empty segment. Without it, the path may be that of another route, such as the one for all of a
// user's second factors.
func checkPath(path string) error {
	path, _, _ = strings.Cut(path, "?")
	if strings.Contains(path+"/", "//") {
		return ErrEmptyName
	}
	return nil
}

// once makes one attempt; in is JSON, or nil.
func (c *Client) once(ctx context.Context, method, path string, in []byte, out any) (tag string, err error) {
	var body io.Reader
	if in != nil {
		body = bytes.NewReader(in)
	}

	var reached progress
	req, err := http.NewRequestWithContext(reached.watch(ctx), method, c.base+path, body)
	if err != nil {
		return "", err
	}

	req.Header = c.header.Clone()
	if in != nil {
		req.Header.Set("Content-Type", "application/json")
	}

	resp, err := c.http.Do(req)
	if err != nil {
		return "", reached.classify(unreached(err))
	}
	defer resp.Body.Close()

	if resp.StatusCode/100 != 2 {
		return "", readError(resp)
	}

	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return "", fmt.Errorf("the response to %s %s was interrupted: %w", method, path, err)
	}

	if c.receipt != nil && method != http.MethodGet { // a long list would be parsed twice
		var done struct {
			Effective api.Effective `json:"effective"`
		}
		if json.Unmarshal(text, &done) == nil && done.Effective.Index > 0 {
			*c.receipt = done.Effective
		}
	}

	if out == nil {
		return resp.Header.Get("ETag"), nil
	}
	if err := json.Unmarshal(text, out); err != nil {
		return "", incurableError{fmt.Errorf("the response to %s %s cannot be read: %w", method, path, err)}
	}
	return resp.Header.Get("ETag"), nil
}

func (c *Client) openStream(ctx context.Context, path string) (io.ReadCloser, error) {
	if err := checkPath(path); err != nil {
		return nil, err
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.base+path, nil)
	if err != nil {
		return nil, err
	}

	req.Header = c.header.Clone()
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, unreached(err)
	}
	if resp.StatusCode/100 == 2 {
		return resp.Body, nil
	}
	defer resp.Body.Close()

	return nil, readError(resp)
}

// unreached removes the URL that net/http adds to errors, because the URL of a Unix socket is only a placeholder.
func unreached(err error) error {
	var wrapped *url.Error
	if errors.As(err, &wrapped) {
		err = wrapped.Err
	}

	var refusal *Error
	if errors.Is(err, errTokenFile) || errors.As(err, &refusal) { // a client with a token file got no service token
		return err
	}
	return fmt.Errorf("the node could not be reached: %w", err)
}
