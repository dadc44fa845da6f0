package client

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/api"
)

// ErrUnavailable means that nobody can say whether a token is good: no node has answered in time, or the client is over its rate
// limit. The error also wraps the last failure. Answer 503, never 401.
var ErrUnavailable = errors.New("the token cannot be checked now")

// IntrospectorConfig holds the node addresses and the credentials of an [Introspector].
type IntrospectorConfig struct {
	// URLs are the addresses of the nodes, or that of their load balancer. The first is asked until it fails, then the next.
	URLs []string
	// ClientID and ClientSecret are those of this service's own client.
	ClientID, ClientSecret string
	// TokenFile holds the token that the platform gave this service. It replaces ClientSecret.
	TokenFile string
	// Audience is the name of this service. [Introspector.Require] refuses tokens that don't name it.
	Audience string
	// Roots are the trusted certificate authorities. Nil means the system's.
	Roots *x509.CertPool
	// Timeout is how long a caller waits at most. One node gets a third of it. Zero means six seconds, which outlasts an election.
	Timeout time.Duration
	// CacheLease answers repeated checks of a token inside this process. A confirmed revocation still holds at once, because Keystone
	// waits for this process. The client needs the option cache_lease; without it every token is introspected. Call
	// [Introspector.Close] before the process ends, or the next revocation waits for up to a second.
	CacheLease bool
	// CacheSize is how many answers the cache holds at most. Zero means 100,000.
	CacheSize int
}

const (
	defaultTimeout = 6 * time.Second
	// maxRequests limits concurrent requests. Tokens that arrive meanwhile form the next batch, so nobody waits for a batch to fill.
	maxRequests = 4
	// maxBatchBytes keeps a request below the 512 KB that a node reads.
	maxBatchBytes = 500 << 10
	maxTokenBytes = 8192
)

// mayBeToken tells whether a text has the size and the characters of a token (RFC 6750 §2.1).
func mayBeToken(text string) bool {
	return text != "" && len(text) <= maxTokenBytes && !strings.ContainsFunc(text, func(r rune) bool {
		return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("-._~+/=", r))
	})
}

// Introspector asks a cluster about tokens. It sends the tokens of concurrent callers in one request, and moves to the
// next node when one fails. It caches answers only under a cache lease, so a revocation takes effect at once. It is
// safe for concurrent use.
type Introspector struct {
	config IntrospectorConfig
	nodes  []*Client

	cache     *answerCache // nil without CacheLease
	stopCache func()

	mu      sync.Mutex
	waiting []*question // the oldest first
	senders int
	turn    int   // counts failovers, and so selects the node to ask
	failure error // the last one, until a node answers
}

// question is one caller's pending introspection.
type question struct {
	token string
	ids   requestIDs
	gone  <-chan struct{} // closed when the caller waits no longer
	done  chan struct{}   // closed when said or err is set
	said  api.Introspection
	err   error
}

// NewIntrospector checks the configuration. Without CacheLease, it connects only when there is a token to ask about.
func NewIntrospector(c IntrospectorConfig) (*Introspector, error) {
	if len(c.URLs) == 0 || c.ClientID == "" || c.Audience == "" || (c.ClientSecret == "") == (c.TokenFile == "") {
		return nil, errors.New("an introspector needs URLs, ClientID, Audience and either ClientSecret or TokenFile")
	}
	if c.CacheSize < 0 {
		return nil, errors.New("the CacheSize of an introspector must not be negative")
	}
	if c.Timeout < 0 {
		return nil, errors.New("the Timeout of an introspector must not be negative")
	}

	c.Timeout, c.CacheSize = cmp.Or(c.Timeout, defaultTimeout), cmp.Or(c.CacheSize, defaultCacheSize)
	i := &Introspector{config: c}
	for _, address := range c.URLs {
		node, err := NewTrusting(address, c.Roots)
		if err != nil {
			return nil, err
		}

		// A redirect would send the tokens to an address that nobody has configured.
		node.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		if c.TokenFile != "" {
			node = node.WithTokenFile(c.ClientID, c.TokenFile)
		} else {
			node = node.WithCredentials(c.ClientID, c.ClientSecret)
		}

		i.nodes = append(i.nodes, node)
	}

	if c.CacheLease {
		i.startCache()
	}
	return i, nil
}

// Close gives the cache lease back, and closes the connections that nobody uses.
func (i *Introspector) Close() {
	if i.cache != nil {
		i.stopCache()
	}
	for _, node := range i.nodes {
		node.Close()
	}
}

// Introspect returns what Keystone says about a token. The error either wraps [ErrUnavailable], or is an [*Error] with
// which Keystone refuses the introspector itself, for example because its secret is wrong. Neither says anything about
// the token.
func (i *Introspector) Introspect(ctx context.Context, token string) (api.Introspection, error) {
	return i.introspect(ctx, token, nil)
}

// introspect also passes on the IDs in the header of the request that the token came with.
func (i *Introspector) introspect(ctx context.Context, token string, header http.Header) (api.Introspection, error) {
	if i.cache != nil {
		if said, found := i.cache.lookup(token); found {
			return said, nil
		}
	}

	if !mayBeToken(token) { // it must not spoil the batch of others
		return api.Introspection{}, nil
	}

	ctx, cancel := context.WithTimeout(ctx, i.config.Timeout)
	defer cancel()

	q := &question{token: token, ids: readRequestIDs(header), gone: ctx.Done(), done: make(chan struct{})}
	i.mu.Lock()
	i.waiting = append(i.waiting, q)
	if i.senders < maxRequests {
		i.senders++
		go i.send()
	}
	i.mu.Unlock()

	select {
	case <-q.done:
		return q.said, q.err
	case <-ctx.Done():
	}

	i.mu.Lock()
	defer i.mu.Unlock()

	if i.failure == nil {
		return api.Introspection{}, fmt.Errorf("%w: %w", ErrUnavailable, ctx.Err())
	}
	return api.Introspection{}, fmt.Errorf("%w: %w. The last attempt failed: %w", ErrUnavailable, ctx.Err(), i.failure)
}

// send sends one batch after another until no question is waiting.
func (i *Introspector) send() {
	for failures := 0; ; {
		batch, turn := i.nextBatch()
		if len(batch) == 0 {
			return
		}

		err := i.ask(i.nodes[turn%len(i.nodes)], batch)

		i.mu.Lock()
		i.failure = err
		if err != nil {
			i.waiting = slices.Concat(batch, i.waiting)
			i.turn = max(i.turn, turn+1)
		}
		i.mu.Unlock()

		if err == nil {
			failures = 0
		} else if failures++; failures%len(i.nodes) == 0 {
			time.Sleep(shortestWait)
		}
	}
}

// nextBatch dequeues the next questions whose callers are still waiting. If there are none, the sender must exit.
func (i *Introspector) nextBatch() (batch []*question, turn int) {
	i.mu.Lock()
	defer i.mu.Unlock()

	for size := 0; len(i.waiting) > 0 && len(batch) < api.MaxIntrospectBatch && size < maxBatchBytes; {
		q := i.waiting[0]
		i.waiting[0], i.waiting = nil, i.waiting[1:]

		select {
		case <-q.gone:
		default:
			batch, size = append(batch, q), size+len(q.token)
		}
	}

	if len(batch) == 0 {
		i.senders--
	}
	return batch, i.turn
}

// ask sends a batch to one node and answers its questions. It returns an error if the batch must be sent to another
// node.
func (i *Introspector) ask(node *Client, batch []*question) error {
	tokens := make([]string, len(batch))
	for n, q := range batch {
		tokens[n] = q.token
	}

	ctx, cancel := context.WithTimeout(context.Background(), i.config.Timeout/3)
	defer cancel()

	answers, err := i.introspectAndCache(ctx, node.withRequestIDs(batch), tokens)
	var refusal *Error
	switch refused := errors.As(err, &refusal); {
	case refused && refusal.Status == http.StatusTooManyRequests: // all nodes count together
		err = fmt.Errorf("%w: %w", ErrUnavailable, err)
	case refused && refusal.Status/100 == 4 && refusal.Code != "": // every node would say the same
	case err != nil:
		return err
	case len(answers) != len(batch):
		return errors.New("the server did not return exactly one result for each token. Check that the URL points to Keystone")
	}

	for n, q := range batch {
		q.err = err
		if err == nil {
			q.said = answers[n]
		}
		close(q.done)
	}
	return nil
}
