package audit

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/store"
)

const (
	// Every is the default time for which refusals are collected into a batch.
	Every = 2 * time.Second
	// slowest is the maximum factor by which that time grows while batches overflow, so that a flood adds less than one entry a second.
	slowest = 64
	// flushTimeout bounds one try to record a batch.
	flushTimeout = 5 * time.Second
)

// Config has the dependencies and options of a Log.
type Config struct {
	Store    *store.Store
	Proposer fsm.Proposer
	Now      func() iam.Time
	Logger   *slog.Logger
	Every    time.Duration // the time between two batches; 0 = the constant Every
}

// Log is the audit log as the packages above the state machine see it.
type Log struct {
	Config
	life context.Context // ends with Close
	end  context.CancelFunc
	done chan struct{} // closed when run has returned
	wake chan struct{} // signals that there is something to record; has a buffer of one

	mu      sync.Mutex
	waiting batch

	sending wait.Lock // held while a batch is proposed
	unsent  []iam.AuditEntry
	request iam.ID // request ID of unsent, so that a retry can't record it twice
}

// New returns a Log that records until Close.
func New(c Config) *Log {
	if c.Every == 0 {
		c.Every = Every
	}
	l := &Log{Config: c, done: make(chan struct{}), wake: make(chan struct{}, 1)}
	l.life, l.end = context.WithCancel(context.Background())
	go l.run()
	return l
}

// Refused queues a refusal for the audit log. It never waits for a disk or for another node. The entry must not contain
// text that a caller typed, because people type passwords into name fields.
func (l *Log) Refused(e iam.AuditEntry) {
	if e.At == 0 {
		e.At = l.Now()
	}

	e.Result = iam.AuditRefused

	// The texts may share memory with a request that is much larger.
	for _, text := range []struct {
		of   *string
		most int
	}{
		{&e.Type, 64},
		{&e.Actor, 255},
		{&e.Target, 255},
		{&e.Reason, 64},
		{&e.IP, 64},
		{&e.UserAgent, 256},
		{&e.RequestID, 64},
		{&e.Notes.Client, 255},
		{&e.Notes.Detail, iam.MaxAuditDetail},
	} {
		*text.of = strings.Clone((*text.of)[:min(len(*text.of), text.most)])
	}

	l.mu.Lock()
	l.waiting.add(e)
	l.mu.Unlock()

	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// run flushes pending refusals after a short delay. It sleeps while there are none.
func (l *Log) run() {
	defer close(l.done)

	pause := l.Every
	for {
		select {
		case <-l.wake:
		case <-l.life.Done():
			return
		}

		select {
		case <-time.After(pause):
		case <-l.life.Done():
			return
		}

		ctx, cancel := context.WithTimeout(l.life, flushTimeout)
		crowded, err := l.flush(ctx)
		cancel()

		if err != nil && l.life.Err() == nil {
			l.Logger.Warn("cannot record refused requests in the audit log, will retry", "error", err)
		}

		pause = l.nextPause(pause, crowded, err)
	}
}

// nextPause doubles the wait for as long as batches are crowded.
func (l *Log) nextPause(last time.Duration, crowded bool, err error) time.Duration {
	switch {
	case crowded:
		return min(2*last, slowest*l.Every)
	case err != nil:
		return 2 * l.Every
	}
	return l.Every
}

// Flush records the pending refusals immediately.
func (l *Log) Flush(ctx context.Context) error {
	_, err := l.flush(ctx)
	return err
}

// flush proposes the batch that failed earlier, if there is one, and then the waiting batch. crowded tells whether some
// refusals did not fit into the waiting batch.
func (l *Log) flush(ctx context.Context) (crowded bool, err error) {
	if err := l.sending.Acquire(ctx); err != nil {
		return false, err
	}
	defer l.sending.Release()

	if err := l.send(ctx); err != nil {
		l.scheduleRetry()
		return false, err
	}

	l.mu.Lock()
	taken := l.waiting
	l.waiting = batch{}
	l.mu.Unlock()
	l.unsent, l.request = taken.entries(l.Now()), iam.NewID()

	if err := l.send(ctx); err != nil {
		l.scheduleRetry()
		return taken.crowded(), err
	}
	return taken.crowded(), nil
}

// send proposes unsent. After a permanent error, it drops the entries and counts them as lost.
func (l *Log) send(ctx context.Context) error {
	if len(l.unsent) == 0 {
		return nil
	}

	_, err := l.Proposer.Propose(ctx, fsm.Origin{
		Actor:     iam.ActorSystem,
		RequestID: l.request,
	}, &fsm.RecordAudit{Entries: l.unsent})
	if code := iam.CodeOf(err); err != nil && code != iam.TemporarilyUnavailable && code != iam.InternalError {
		l.Logger.Error("some refused requests are missing from the audit log", "count", len(l.unsent), "error", err,
			"detail", "Keystone could not store the audit entries for some requests that it had refused. The error is about storing those entries.")
		l.mu.Lock()
		l.waiting.lost += uint64(len(l.unsent))
		l.mu.Unlock()
		err = nil
	}

	if err == nil {
		l.unsent = nil
	}
	return err
}

// scheduleRetry wakes run, so that it flushes again.
func (l *Log) scheduleRetry() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// Close stops the Log, and flushes pending refusals within ctx's deadline.
func (l *Log) Close(ctx context.Context) error {
	l.end()
	<-l.done
	return l.Flush(ctx)
}

// Record writes an entry for an action that changes no row, and returns when the cluster has stored it.
func (l *Log) Record(ctx context.Context, o fsm.Origin, event, target, result string) error {
	return l.recordAct(ctx, o, event, target, result, "")
}

// ReasonStarted marks the entry of an action that may have failed after it was recorded.
const ReasonStarted = "started"

// RecordStart is like Record, for an action that must be recorded before it is carried out.
func (l *Log) RecordStart(ctx context.Context, o fsm.Origin, event, target string) error {
	return l.recordAct(ctx, o, event, target, iam.AuditSuccess, ReasonStarted)
}

func (l *Log) recordAct(ctx context.Context, o fsm.Origin, event, target, result, reason string) error {
	_, err := l.Proposer.Propose(ctx, o, &fsm.RecordAudit{Entries: []iam.AuditEntry{{
		At:        l.Now(),
		Type:      event,
		Target:    target,
		Result:    result,
		Reason:    reason,
		Actor:     o.Actor,
		IP:        o.IP,
		UserAgent: o.UserAgent,
		RequestID: o.Trace,
	}}})
	return err
}
