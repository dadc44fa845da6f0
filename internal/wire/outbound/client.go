package outbound

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/internal/run/phase"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

const (
	// timeout bounds a request, from the look-up of the name to the end of the answer.
	timeout = 5 * time.Second
	// maxAnswer bounds the bytes of an answer that are read: its headers and its body each. The SAML metadata of Microsoft's servers
	// have more than 64 KiB.
	maxAnswer = 256 << 10
)

// Config says where requests may go.
type Config struct {
	// Allow lists exceptions: addresses that may be reached although they would otherwise be refused.
	Allow []Rule
	// Roots are the certificate authorities that are trusted; nil: those of the system.
	Roots *x509.CertPool
	// Authorities returns additional trusted authorities as PEM. The result may change at any time. It may be nil.
	Authorities func() string
	// Cluster returns the addresses of the nodes' cluster ports, as host:port; nil: there are none.
	Cluster func() []string
	// Public allows only public addresses. It is for URLs that untrusted people have chosen.
	Public bool
	// Unguarded admits every address, for servers that the operator of the node chose.
	Unguarded bool
	// Proxy names the proxies for destinations that can't be reached directly.
	Proxy Proxy

	resolve func(ctx context.Context, network, host string) ([]netip.Addr, error) // for the proxy; nil: as the system does
}

// Client sends requests. It follows no redirects and keeps no cookies.
type Client struct {
	http  http.Client
	guard guard

	trusting sync.Mutex
	trust    *trust
}

// New returns a client.
func New(c Config) *Client {
	client := &Client{guard: guard{c}}
	client.http = http.Client{
		Timeout:       timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport:     bounded{client},
	}
	return client
}

// WithoutGuard returns a client with the same authorities and proxy that is Unguarded.
func (c *Client) WithoutGuard() *Client {
	config := c.guard.Config
	config.Unguarded = true
	return New(config)
}

// TrustingOnly returns a client with the same guard and proxy that trusts only the authorities in the PEM text. If that is empty, it
// returns c.
func (c *Client) TrustingOnly(authorities string) *Client {
	if authorities == "" {
		return c
	}
	config := c.guard.Config
	config.Roots, config.Authorities = x509.NewCertPool(), func() string { return authorities }
	return New(config)
}

// HTTP returns an http.Client for libraries that need one. Reading a response fails if it is too long. Explain turns
// the client's errors into sentences.
func (c *Client) HTTP() *http.Client { return &c.http }

// Dial connects to host:port for a protocol other than HTTP, and does a TLS handshake if withTLS is set. The error is
// one sentence for an operator. The connection is closed when ctx ends.
func (c *Client) Dial(ctx context.Context, address string, withTLS bool) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, errors.New("the address is not valid")
	}

	explain := func(err error) error { return Explain(&url.Error{URL: "//" + address, Err: err}) }
	conn, err := c.dialOther(ctx, address)
	if err != nil {
		return nil, explain(err)
	}

	raw := conn
	context.AfterFunc(ctx, func() { _ = raw.Close() })

	if deadline, ok := ctx.Deadline(); ok {
		err = conn.SetDeadline(deadline)
	}
	if err == nil && withTLS {
		secured := tls.Client(conn, c.TLS(host))
		err, conn = secured.HandshakeContext(ctx), secured
	}
	if err != nil {
		_ = conn.Close() // the earlier error is the one to report
		return nil, explain(err)
	}
	return conn, nil
}

// TLS returns the TLS configuration for connections to a host.
func (c *Client) TLS(host string) *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: c.currentTrust().roots, ServerName: host}
}

// Post sends a form and returns the answer. The body of the answer is ignored. The error is one sentence for an
// operator, and holds neither the form nor the path of the URI.
func (c *Client) Post(ctx context.Context, uri string, form url.Values) (Answer, error) {
	return c.Send(ctx, uri, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, []byte(form.Encode()))
}

// Send is Post for a body of any type. It changes the header.
func (c *Client) Send(ctx context.Context, uri string, header http.Header, body []byte) (Answer, error) {
	return c.sendWithin(ctx, timeout, uri, header, body)
}

func (c *Client) sendWithin(ctx context.Context, limit time.Duration, uri string, header http.Header, body []byte) (Answer, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, uri, bytes.NewReader(body))
	if err != nil {
		return Answer{}, errors.New("cannot send a request, because the destination URL is not valid")
	}
	r.Header = header
	r.Header.Set("User-Agent", "Keystone")
	patient := c.http
	patient.Timeout = limit
	answer, err := patient.Do(r)
	if err != nil {
		return Answer{}, Explain(err)
	}
	defer answer.Body.Close()

	result := answerOf(answer)
	if result.Status == http.StatusBadRequest {
		refusal, _ := io.ReadAll(answer.Body) // the status counts even if the body breaks off
		result.Refusal = string(refusal)
	}

	_, _ = io.Copy(io.Discard, answer.Body) // a connection whose answer was read to its end can be used again
	return result, nil
}

// Get returns the body of an answer with status 200. The error is one sentence for an operator.
func (c *Client) Get(ctx context.Context, uri string) ([]byte, error) {
	return c.GetWithBearer(ctx, uri, "")
}

// GetWithBearer is Get with a bearer token, unless that is empty.
func (c *Client) GetWithBearer(ctx context.Context, uri, token string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, uri, http.NoBody)
	if err != nil {
		return nil, errors.New("cannot download a document, because its URL is not valid")
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}

	r.Header.Set("Accept", "application/json, application/jwk-set+json, application/samlmetadata+xml, application/xml, text/xml")
	answer, err := c.http.Do(r)
	if err != nil {
		return nil, Explain(err)
	}
	defer answer.Body.Close()

	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s answered with status %d", r.URL.Host, answer.StatusCode)
	}

	body, err := io.ReadAll(answer.Body)
	if err != nil {
		return nil, Explain(err)
	}
	return textfile.Decode(body), nil
}

// bounded is a transport that sets Keystone's User-Agent, and limits the size of responses.
type bounded struct{ client *Client }

// RoundTrip implements http.RoundTripper.
func (b bounded) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("User-Agent", "Keystone")
	waiting := phase.Begin(r.Context(), phase.Provider)
	answer, err := b.client.transportFor(r.URL).RoundTrip(r)
	if err != nil {
		waiting.End()
		return nil, err
	}

	answer.Body = timedBody{http.MaxBytesReader(nil, answer.Body, maxAnswer), sync.OnceFunc(waiting.End)}
	if answer.StatusCode == http.StatusProxyAuthRequired && r.URL.Scheme == "http" {
		_ = answer.Body.Close()
		return nil, errors.New("the proxy requires a valid username and password (status 407): check them in HTTP_PROXY")
	}
	return answer, nil
}

// timedBody ends the phase of a request when it is closed, because a server may be slow after its headers too.
type timedBody struct {
	io.ReadCloser
	end func()
}

// Close implements io.Closer.
func (b timedBody) Close() error {
	defer b.end()
	return b.ReadCloser.Close()
}

// Explain turns a request's error into one sentence that says why the host did not answer, without the URL's path. It
// returns other errors unchanged.
func Explain(err error) error {
	var (
		outer    *url.Error
		refused  refusal
		unknown  x509.UnknownAuthorityError
		misnamed x509.HostnameError
		timeouts net.Error
		long     *http.MaxBytesError
	)
	switch {
	case errors.As(err, &refused):
		return refused
	case errors.As(err, &long):
		return fmt.Errorf("the response is larger than %d KiB", maxAnswer>>10)
	case !errors.As(err, &outer):
		return err
	}

	host := "the host"
	if u, err := url.Parse(outer.URL); err == nil && u.Host != "" {
		host = u.Host
	}

	switch {
	case errors.As(err, &unknown):
		return fmt.Errorf("the certificate of %s was issued by an unknown authority: add the authority's certificate to KEYSTONE_OUTBOUND_CA, "+
			"or to the file that you set with \"keystone settings authorities --file FILE\"", host)
	case errors.As(err, &misnamed) && len(misnamed.Certificate.DNSNames)+len(misnamed.Certificate.IPAddresses) == 0:
		return fmt.Errorf("the certificate of %s has no subject alternative name, but Keystone requires one: get a new certificate with the subject alternative name %s", host, misnamed.Host)
	case errors.As(err, &timeouts) && timeouts.Timeout():
		return fmt.Errorf("%s did not answer in time", host)
	}
	return fmt.Errorf("%s cannot be reached: %w", host, outer.Err)
}
