package streams

import (
	"cmp"
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
	"github.com/keystone-auth/keystone/store"
)

const (
	// every is how often the leader looks for new entries.
	every = 250 * time.Millisecond
	// maxEvents bounds the events of a request, and maxLooked the entries that are read in one transaction to find them.
	maxEvents = 100
	maxLooked = 5000
	// firstPause is how long to wait after a failure. It doubles with each further one, up to longestPause.
	firstPause   = time.Second
	longestPause = time.Minute
	// saveEvery is the shortest time between two writes of the cursor. saveIdle applies instead if entries were only
	// skipped.
	saveEvery = time.Second
	saveIdle  = time.Minute
)

// Run sends until ctx ends, which is when this node no longer leads.
func (s *Service) Run(ctx context.Context) {
	defer s.problems.Clear() // not before, so that a paused stream keeps its problem

	var working sync.WaitGroup
	defer working.Wait()

	running, ended := map[iam.ID]bool{}, make(chan iam.ID)
	tick := time.NewTicker(every)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case id := <-ended:
			delete(running, id)
		case <-tick.C:
			for _, stream := range s.active() {
				if running[stream.ID] {
					continue
				}

				running[stream.ID] = true
				working.Go(func() {
					s.newDelivery(stream).run(ctx)
					select {
					case ended <- stream.ID:
					case <-ctx.Done():
					}
				})
			}
		}
	}
}

// active returns the enabled streams to which the leader pushes events.
func (s *Service) active() (all []iam.Stream) {
	if err := s.State.Read(func(r *store.Reader) error {
		for _, stream := range r.Streams() {
			if stream.State == iam.StreamOn && stream.Kind != iam.StreamPoll {
				all = append(all, stream)
			}
		}
		return nil
	}); err != nil {
		s.Log.Warn("cannot read the list of receivers", "error", err,
			"detail", "Keystone cannot read the list of webhooks, syslog servers and Shared Signals receivers.")
	}
	return all
}

// delivery is the work for one stream.
type delivery struct {
	*Service
	stream   iam.Stream // as it was read last
	cursor   uint64     // of the last entry that was sent or passed over
	pending  uint64     // the last entry of the request that has failed; 0: none has
	sent     bool       // something was sent since the cursor was last saved
	saved    iam.Time
	failures int // in a row
	until    iam.Time
	verified iam.ID // the Verification that the receiver has got
	sites    siteProgress
}

func (s *Service) newDelivery(stream iam.Stream) *delivery {
	return &delivery{Service: s, stream: stream, cursor: stream.Cursor, pending: stream.Pending}
}

// parcel is what a request holds: entries of the audit log, or a verification.
type parcel struct {
	entries []iam.AuditEntry
	events  []api.AuditEvent // the same for webhooks, and then those of sites
	verify  *iam.Verification
	sites   map[iam.ID]uint64 // how far it goes in the logs of sites
}

func (p parcel) empty() bool { return len(p.entries)+len(p.events) == 0 && p.verify == nil }

// run sends until ctx ends or the stream is stopped.
func (d *delivery) run(ctx context.Context) {
	tick := time.NewTicker(every)
	defer tick.Stop()

	for {
		out, on, err := d.next()
		switch {
		case err != nil:
			d.Log.Warn("cannot read the events for a receiver", "stream", d.stream.ID, "error", err,
				"detail", "Keystone cannot read the next audit events, so it cannot send them to the "+d.receiverKind()+".")
		case !on:
			if d.sent {
				d.move(ctx)
			}
			return
		case !out.empty():
			if d.deliver(ctx, out) {
				d.save(ctx)
				continue
			}
		}

		d.save(ctx)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// next reads what is to be sent now, and passes over entries that are not wanted. on tells whether the stream still runs.
func (d *delivery) next() (out parcel, on bool, err error) {
	err = d.State.Read(func(r *store.Reader) error {
		var now iam.Stream
		if now, on = r.Stream(d.stream.ID); !on || now.State != iam.StreamOn {
			on = false
			return nil
		}
		if now.Replayed != d.stream.Replayed {
			d.cursor, d.pending, d.sites = now.Cursor, 0, siteProgress{}
		}
		if now.Version != d.stream.Version { // the change may have fixed the problem
			d.failures, d.until = 0, 0
		}

		d.stream = now
		if d.Now() < d.until || !mayReceive(r, now) {
			return nil
		}

		if out.verify = now.Verify; out.verify != nil {
			return nil
		}

		most, looked := maxEvents, 0
		if now.Kind == iam.StreamPush {
			most = 1 // RFC 8935 §2.1
		} else if now.IsSyslog() {
			most = maxSyslogEvents / 2 // leaves room for the events of sites
		}

		r.WalkAudit(d.cursor+1, false, func(e iam.AuditEntry) bool {
			looked++
			if wants(now, e) {
				out.entries = append(out.entries, e)
			} else if len(out.entries) == 0 {
				d.cursor = e.Sequence
			}
			return len(out.entries) < most && looked < maxLooked && e.Sequence != d.pending // a retry is the same message
		})

		if now.Kind == iam.StreamWebhook {
			out.events = audit.Events(r, out.entries)
		}
		if now.IsSyslog() {
			d.addSiteEvents(r, &out)
		}
		return nil
	})
	return out, on, err
}

// mayReceive reports whether the client of a stream may still receive security events. A client that polls proves that
// with its token instead.
func mayReceive(r *store.Reader, stream iam.Stream) bool {
	if stream.Client == "" {
		return true
	}
	client, known := r.ClientByClientID(stream.Client)
	return known && client.Active && iam.Grants(r.ScopeNames(client.Scopes), iam.ScopeReadEvents)
}

// deliver sends a request and tells whether the receiver has accepted it.
func (d *delivery) deliver(ctx context.Context, out parcel) bool {
	err := d.send(ctx, d.stream, out)
	if ctx.Err() != nil {
		return false
	}

	if err == nil {
		if d.failures > 0 || d.stream.Failing != 0 {
			d.Log.Info("a receiver accepts events again", "stream", d.stream.ID,
				"detail", "Keystone can send events to the "+d.receiverKind()+" again.")
		}

		d.sent, d.failures, d.pending = true, 0, 0
		d.stream.Failing, d.stream.Status = 0, 0
		if out.verify != nil {
			d.verified = out.verify.ID
			d.move(ctx)
		} else if len(out.entries) > 0 {
			d.cursor = out.entries[len(out.entries)-1].Sequence
		}

		d.sites.advance(out.sites)
		return true
	}

	d.fail(ctx, out, err)
	return false
}

// receiverKind names the kind of receiver for the log.
func (d *delivery) receiverKind() string {
	switch {
	case d.stream.IsSyslog():
		return "syslog server"
	case d.stream.Kind == iam.StreamWebhook:
		return "webhook"
	}
	return "Shared Signals receiver"
}

// fail remembers a request that the receiver did not accept, and decides when it is sent again.
func (d *delivery) fail(ctx context.Context, out parcel, err error) {
	d.noteProblem(d.stream.ID, err)

	answer, was := outbound.AnswerIn(err), d.pending
	if d.failures == 0 {
		d.Log.Warn("cannot deliver events to a receiver, will retry", "stream", d.stream.ID, "error", err,
			"detail", "The stream ID identifies the "+d.receiverKind()+" that is not getting its events.")
	}

	d.until = d.Now().Add(max(min(firstPause<<min(d.failures, 16), longestPause), answer.RetryAfter))
	d.failures++

	if len(out.events) > 0 && !d.stream.IsSyslog() { // syslog messages have no ID that a retry must keep
		d.pending = out.entries[len(out.entries)-1].Sequence
	}
	if d.stream.Failing == 0 || d.stream.Status != answer.Status || d.pending != was {
		d.stream.Failing, d.stream.Status = cmp.Or(d.stream.Failing, d.Now()), answer.Status
		d.move(ctx)
	}
	if answer.Status == http.StatusGone && d.stream.Kind == iam.StreamWebhook {
		d.pause(ctx)
	}
}

// pause pauses a webhook whose receiver has answered 410 Gone, as Standard Webhooks asks. If that fails, the next 410
// tries again.
func (d *delivery) pause(ctx context.Context) {
	paused := d.stream
	paused.State, paused.Pending = iam.StreamPaused, 0
	if _, err := d.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, &fsm.PutStream{Stream: paused, IfVersion: paused.Version}); err == nil {
		d.Log.Warn("paused a webhook, because its receiver answered 410 Gone: enable it to go on", "stream", paused.ID,
			"detail", "The webhook's URL answered with the HTTP status 410 Gone. The webhook stays paused until you enable it again.")
	}
}

// save records the cursor if it is time for that.
func (d *delivery) save(ctx context.Context) {
	pause := saveIdle
	if d.sent || len(d.sites.unsaved) >= fsm.MaxSiteCursors {
		pause = saveEvery
	}
	if d.Now().Sub(d.saved) >= pause && (d.cursor != d.stream.Cursor || len(d.sites.unsaved) > 0) {
		d.move(ctx)
	}
}

// move records how far the stream has come. If that fails, the next leader sends some events again.
func (d *delivery) move(ctx context.Context) {
	_, err := d.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, &fsm.MoveStream{
		ID:       d.stream.ID,
		Replayed: d.stream.Replayed,
		Cursor:   d.cursor,
		Failing:  d.stream.Failing,
		Status:   d.stream.Status,
		Verified: d.verified,
		Pending:  d.pending,
		Sites:    d.sites.cursors(),
	})
	if err == nil {
		clear(d.sites.unsaved)
	}
	if err != nil && ctx.Err() == nil && iam.CodeOf(err) != iam.PreconditionFailed && iam.CodeOf(err) != iam.NotFound {
		d.Log.Warn("cannot save the position of a receiver", "stream", d.stream.ID, "error", err,
			"detail", "Keystone could not record which audit events it has already sent to the "+d.receiverKind()+". Some events may be sent twice.")
	}

	d.saved, d.sent = d.Now(), false
}
