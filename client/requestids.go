package client

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/keystone-auth/keystone/api"
)

// requestIDs name the request that a token came with, so that "keystone token explain --request" finds its refusal.
type requestIDs struct{ request, trace string }

// Visitors choose these headers. Any other form could spoil the batch of others, and Keystone would ignore it.
var (
	requestIDForm   = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)
	traceparentForm = regexp.MustCompile(`^[0-9a-f]{2}-([0-9a-f]{32})-`)
)

func readRequestIDs(header http.Header) (ids requestIDs) {
	if id := header.Get("X-Request-Id"); requestIDForm.MatchString(id) {
		ids.request = id
	}
	if parts := traceparentForm.FindStringSubmatch(header.Get("Traceparent")); parts != nil {
		ids.trace = parts[1]
	}
	return ids
}

// withRequestIDs returns a client that sends the IDs of the batch's questions, if they have any.
func (c *Client) withRequestIDs(batch []*question) *Client {
	requests, traces := make([]string, len(batch)), make([]string, len(batch))
	for n, q := range batch {
		requests[n], traces[n] = q.ids.request, q.ids.trace
	}

	for name, ids := range map[string][]string{api.HeaderRequestIDs: requests, api.HeaderTraceIDs: traces} {
		if list := strings.Join(ids, ","); strings.Trim(list, ",") != "" {
			c = c.with(name, list)
		}
	}
	return c
}
