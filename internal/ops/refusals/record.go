// Package refusals keeps a node's latest refused or slow token checks in memory, so that a request's ID is enough to
// find out why it failed. Nothing here is stored or replicated, and no token must ever get in.
package refusals

import (
	"slices"
	"strings"
	"sync"

	"github.com/keystone-auth/keystone/api"
)

const (
	// Capacity is how many checks a node keeps.
	Capacity = 4096
	// maxText bounds an explanation or a remedy, in bytes. Both may list a client's audiences or groups.
	maxText = 1000
)

// Record holds the checks. The zero value is ready to use, and safe for concurrent use.
type Record struct {
	mu       sync.Mutex
	size     int
	clients  []*ofClient // in the order in which they came
	byClient map[string]*ofClient
}

// ofClient has the checks of one client. Those of no known client are together under the ID "".
type ofClient struct {
	id      string
	size    int
	reasons []*ofReason
}

// ofReason has a client's checks with one reason, the oldest first.
type ofReason struct {
	reason string
	total  uint64 // includes the checks that were dropped
	checks []*api.RecordedCheck
}

// Add keeps a check, and drops another if the record is full.
func (r *Record) Add(check api.RecordedCheck) {
	check.Explanation = shorten(check.Explanation)
	check.Remedy = shorten(check.Remedy)

	r.mu.Lock()
	defer r.mu.Unlock()

	client := r.client(check.ClientID)
	same := client.reason(check.Reason)
	same.checks = append(same.checks, &check)
	same.total++
	client.size++
	r.size++

	if r.size > Capacity {
		r.dropOne()
	}
}

func shorten(text string) string {
	if len(text) <= maxText {
		return text
	}
	return strings.ToValidUTF8(text[:maxText], "") + "…"
}

func (r *Record) client(id string) *ofClient {
	if r.byClient == nil {
		r.byClient = map[string]*ofClient{}
	}

	if r.byClient[id] == nil {
		r.byClient[id] = &ofClient{id: id}
		r.clients = append(r.clients, r.byClient[id])
	}
	return r.byClient[id]
}

func (c *ofClient) reason(reason string) *ofReason {
	for _, same := range c.reasons {
		if same.reason == reason {
			return same
		}
	}

	same := &ofReason{reason: reason}
	c.reasons = append(c.reasons, same)
	return same
}

// dropOne drops the oldest check with the most frequent reason of the client that has the most. So a flood replaces only
// itself, even if a stranger sends it in the name of a client.
func (r *Record) dropOne() {
	client := slices.MaxFunc(r.clients, func(a, b *ofClient) int { return a.size - b.size })
	same := slices.MaxFunc(client.reasons, func(a, b *ofReason) int { return len(a.checks) - len(b.checks) })

	same.checks[0] = nil
	same.checks = same.checks[1:]
	client.size--
	r.size--

	if client.size == 0 {
		delete(r.byClient, client.id)
		r.clients = slices.DeleteFunc(r.clients, func(c *ofClient) bool { return c == client })
	}
}
