package streams

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

func TestWebhookFollowsItsReceiver(t *testing.T) {
	const date = "Fri, 25 Dec 2026 10:00:00 GMT"
	for _, c := range []struct {
		status     int
		retryAfter string
		pause      time.Duration // 0: for good
	}{
		{http.StatusInternalServerError, "", time.Second},
		{http.StatusTooManyRequests, "120", 2 * time.Minute},
		{http.StatusServiceUnavailable, "Fri, 25 Dec 2026 10:10:00 GMT", 10 * time.Minute},
		{http.StatusServiceUnavailable, "99999999999999", time.Hour},
		{http.StatusServiceUnavailable, "soon", time.Second},
		{http.StatusGone, "", 0},
	} {
		ids := make(chan string, 10)
		receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			ids <- r.Header.Get("Webhook-Id")
			w.Header().Set("Date", date)
			w.Header().Set("Retry-After", c.retryAfter)
			w.WriteHeader(c.status)
		}))
		defer receiver.Close()

		state := teststate.New(t)
		state.Must(t, &fsm.Activate{Version: fsm.Version()})
		s := &Service{
			State: state.Replica(),
			Now:   state.Now,
			Log:   slog.New(slog.DiscardHandler),
			Web:   outbound.New(outbound.Config{Unguarded: true}),
			Keys:  vault.Keys{State: state.Replica(), Sealer: secret.NewSealer(secret.NewClusterSecret())},
		}

		hook := iam.Stream{ID: iam.NewID(), Kind: iam.StreamWebhook, URL: receiver.URL}
		hook.Secret, _, _ = s.NewSecret(t.Context(), hook.ID)
		state.Must(t, &fsm.PutStream{Stream: hook})

		// attempt has another event happen first, and tells whether a request was due.
		attempt := func(d *delivery) bool {
			state.Must(t, &fsm.RecordAudit{Entries: []iam.AuditEntry{{Type: "user.deleted", Result: iam.AuditSuccess}}})
			out, _, err := d.next()
			return err == nil && !out.empty() && !d.deliver(t.Context(), out)
		}

		d := s.newDelivery(s.active()[0])
		if !attempt(d) {
			t.Fatalf("%+v: nothing was sent", c)
		}

		if c.pause == 0 {
			if len(s.active()) > 0 {
				t.Errorf("%+v: the webhook goes on", c)
			}
			continue
		}

		if state.Advance(iam.Time(0).Add(c.pause - time.Second/2)); attempt(d) {
			t.Errorf("%+v: it is sent again too early", c)
		}
		if state.Advance(iam.Time(0).Add(time.Second)); !attempt(d) || !attempt(s.newDelivery(s.active()[0])) {
			t.Fatalf("%+v: it is not sent again", c)
		}
		if first, retry, nextLeader := <-ids, <-ids, <-ids; first != retry || first != nextLeader {
			t.Errorf("%+v: the ids are %s, %s and %s", c, first, retry, nextLeader)
		}
	}
}

func TestPausedWebhookKeepsItsProblem(t *testing.T) {
	state := teststate.New(t)
	state.Must(t, &fsm.Activate{Version: fsm.Version()})
	s := &Service{State: state.Replica(), Now: state.Now, Log: slog.New(slog.DiscardHandler)}

	hook := iam.Stream{ID: iam.NewID(), Kind: iam.StreamWebhook, URL: "https://receiver.example"}
	s.Keys = vault.Keys{State: state.Replica(), Sealer: secret.NewSealer(secret.NewClusterSecret())}
	hook.Secret, _, _ = s.NewSecret(t.Context(), hook.ID)
	state.Must(t, &fsm.PutStream{Stream: hook})

	d := s.newDelivery(s.active()[0])
	d.fail(t.Context(), parcel{}, errors.New("connection refused"))
	d.pause(t.Context())
	if len(s.active()) > 0 {
		t.Fatal("the webhook is not paused")
	}

	d.run(t.Context())
	if got, _ := s.OwnProblems(t.Context(), struct{}{}); len(got) != 1 || got[0].Text != "connection refused" {
		t.Errorf("the problems are %+v", got)
	}

	notLeading, cancel := context.WithCancel(t.Context())
	cancel()
	s.Run(notLeading)
	if got, _ := s.OwnProblems(t.Context(), struct{}{}); len(got) > 0 {
		t.Errorf("a former leader still has the problems %+v", got)
	}
}
