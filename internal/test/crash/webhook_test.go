//go:build system

package crash_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// receiver is the server of a webhook, which fails in every way that a server can.
type receiver struct {
	*httptest.Server
	first uint64 // sequence of the audit entry about the webhook, which is the first that it gets

	mu    sync.Mutex
	held  chan struct{} // closed when a request hangs; nil: none does
	fails int           // how many of the next requests fail
	got   []uint64      // the sequences, each once, in the order in which they arrived
	again int           // those that it had
}

// receive makes a webhook that is sent every event.
func receive(t *testing.T, f *fleet) *receiver {
	t.Helper()
	r := new(receiver)
	r.Server = httptest.NewServer(r)
	t.Cleanup(r.Close)
	made, err := f.operator(0).CreateWebhook(t.Context(), api.WebhookSettings{URL: api.To(r.URL)})
	if err != nil {
		t.Fatal(err)
	}

	err = f.operator(0).ExportAudit(t.Context(), client.AuditQuery{Target: made.ID}, func(line []byte) error {
		var e api.AuditEvent
		err := json.Unmarshal(line, &e)
		r.first = e.Sequence
		return err
	})
	if err != nil || r.first == 0 {
		t.Fatalf("the audit log does not say when the webhook was made: %v", err)
	}
	return r
}

// ServeHTTP implements http.Handler.
func (r *receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	var message api.WebhookMessage
	if err := json.NewDecoder(request.Body).Decode(&message); err != nil {
		return // the leader was killed while it sent this
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	if r.held != nil {
		close(r.held)
		r.held = nil
		r.mu.Unlock()
		<-request.Context().Done() // the connection ends with the leader
		r.mu.Lock()
		return
	}

	r.fails--
	if r.fails > 0 {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}

	for _, e := range message.Events {
		if slices.Contains(r.got, e.Sequence) {
			r.again++
			continue
		}
		r.got = append(r.got, e.Sequence)
	}

	if r.fails == 0 { // it has the events, and the leader does not learn that
		panic(http.ErrAbortHandler)
	}
}

// hold makes the next request hang, and those after it fail. The channel is closed when there is such a request.
func (r *receiver) hold() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.held, r.fails = make(chan struct{}), 2
	return r.held
}

// verify waits until the receiver has what is in the audit log, and holds the order against it.
func (r *receiver) verify(t *testing.T, f *fleet) {
	t.Helper()
	testwait.Poll(t, "events are missing", func() error {
		var want []uint64
		err := f.operator(0).ExportAudit(t.Context(), client.AuditQuery{After: r.first - 1}, func(line []byte) error {
			var e api.AuditEvent
			err := json.Unmarshal(line, &e)
			want = append(want, e.Sequence)
			return err
		})

		r.mu.Lock()
		defer r.mu.Unlock()

		if err == nil && (r.again == 0 || !slices.Equal(r.got, want)) { // it is sent again what the leader does not know it has
			err = fmt.Errorf("the receiver got %v, %d of them again, and the audit log has %v", r.got, r.again, want)
		}
		return err
	})

	t.Logf("the receiver got %d events, and %d of them again", len(r.got), r.again)
}
