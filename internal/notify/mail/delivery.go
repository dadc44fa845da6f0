package mail

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const (
	// clusterPatience bounds how long a question to the cluster may hold up other emails.
	clusterPatience = 5 * time.Second
	// freshFor is how long a new email is sent without asking the cluster whether it is still needed.
	freshFor = 10 * time.Second
)

// mailPauses are the pauses between the attempts to send one message. The last one is repeated.
var mailPauses = []time.Duration{
	2 * time.Second, 20 * time.Second, time.Minute, 2 * time.Minute, 2 * time.Minute, 5 * time.Minute,
}

// unconfirmedPauses follow the attempts that the server may have accepted. A loss is worse than a copy, but each
// repetition may be a copy (RFC 1047). So there are few, spread out to outlast a fault of the server.
var unconfirmedPauses = []time.Duration{20 * time.Second, 2 * time.Minute, 30 * time.Minute, 6 * time.Hour}

var (
	errQueueFull = errors.New("too many emails are waiting to be sent: check the mail server")
	errOutdated  = errors.New("the email is too old, or its link or code no longer works")
)

// delivery takes one parcel to the mail server. Only one goroutine has it at a time.
type delivery struct {
	parcel
	letters Letters

	posted      time.Time // zero after a restart
	saved       bool      // in the spool
	failures    int
	unconfirmed int // attempts after which the server may have the email

	recorded bool                // in the replicated state
	problem  iam.DeliveryProblem // the last one
	outcome  chan iam.Delivery   // takes the first one; nil if nobody waits for it
}

// post saves the email, and queues its first attempt.
func (d *delivery) post() {
	m := d.letters.Mailer

	room := m.room
	if d.IsAnswer { // strangers must not crowd out invitations and security notices
		room /= 2
	}
	if m.waiting.Add(1) > room {
		m.waiting.Add(-1)
		m.Soon(func(ctx context.Context) { d.reportFailure(ctx, iam.MailQueueFull, errQueueFull) })
		return
	}

	d.save(context.Background()) // also while the node stops
	d.posted = time.Now()
	m.fresh <- d // has room for all that may wait
}

// save may fail without holding up the email, which a full disk must not do.
func (d *delivery) save(ctx context.Context) {
	if d.saved {
		return
	}

	m := d.letters.Mailer
	err := m.spool.save(ctx, d.parcel)
	if err != nil && d.failures == 0 {
		m.log.Warn("cannot save an email, so it is lost if the node stops before sending it", "error", err.Error())
	}
	d.saved = err == nil
}

// attempt sends the email once, and decides what follows.
func (d *delivery) attempt(ctx context.Context) {
	m := d.letters.Mailer

	err := d.send(ctx)
	isUnconfirmed := errors.Is(err, errUnconfirmed)
	switch {
	case err == nil:
		d.dequeue()
		m.Sent.Add(1)
		d.report(ctx, iam.DeliverySent, "")
	case errors.As(err, new(undeliverable)):
		d.dequeue()
		d.reportFailure(ctx, iam.MailRefused, err)
	case ctx.Err() != nil: // the node stops, and Resume finds the email
	case errors.Is(err, errOutdated), isUnconfirmed && d.unconfirmed == len(m.unconfirmedPauses):
		d.dequeue()
		d.reportFailure(ctx, iam.MailUnavailable, err)
	case isUnconfirmed:
		pause := m.unconfirmedPauses[d.unconfirmed]
		d.unconfirmed++
		d.postpone(ctx, pause, err)
	default:
		d.postpone(ctx, m.pauses[min(d.failures, len(m.pauses)-1)], err)
	}
}

func (d *delivery) send(ctx context.Context) error {
	if d.failures > 0 || time.Since(d.posted) > freshFor {
		if err := d.checkNeeded(ctx); err != nil {
			return err
		}
	}

	m := d.letters.Mailer
	if d.failures >= eagerAttempts && m.isResting() {
		return errResting
	}

	message, err := d.letters.compose(d.parcel)
	if err != nil {
		return undeliverable{err}
	}

	err = m.SendOnce(ctx, message)
	m.noteAttempt(err)
	return err
}

// checkNeeded returns errOutdated if the email is no longer worth sending. After another error, that is unknown.
func (d *delivery) checkNeeded(ctx context.Context) error {
	now := d.letters.Now()
	if d.Purpose == 0 {
		if now.Sub(d.WrittenAt) >= d.lifetime() {
			return errOutdated
		}
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, clusterPatience)
	defer cancel()

	return d.letters.State.ReadLatest(ctx, func(r *store.Reader) error {
		t, exists := r.EmailToken(d.Purpose, d.User)
		m := access.Moment{State: r, Now: now}
		if !exists || !bytes.Equal(t.Digest, d.Digest) || !access.EmailIsNeeded(m, t) {
			return errOutdated
		}
		return nil
	})
}

// postpone lets no worker wait, or a few slow mailboxes would hold up all others.
func (d *delivery) postpone(ctx context.Context, pause time.Duration, cause error) {
	m := d.letters.Mailer
	if d.failures == 0 {
		m.log.Warn("cannot send an email now, will retry", "subject", d.subject(), "error", cause.Error())
		d.report(ctx, iam.DeliveryQueued, iam.MailUnavailable)
	}

	d.failures++
	d.save(ctx)
	time.AfterFunc(pause, func() { m.retry(d) })
}

func (d *delivery) dequeue() {
	m := d.letters.Mailer
	m.waiting.Add(-1)

	if err := m.spool.remove(d.ID); err != nil {
		m.log.Warn("cannot delete a saved email, so a restart may send it again", "error", err.Error())
	}
}

func (d *delivery) subject() string {
	message, _ := d.letters.compose(d.parcel) // send reports a failure
	return message.Subject
}

func (d *delivery) reportFailure(ctx context.Context, problem iam.DeliveryProblem, cause error) {
	m := d.letters.Mailer
	m.Failed.Add(1)
	m.log.Error("cannot send an e-mail", "subject", d.subject(), "error", cause.Error())
	d.report(ctx, iam.DeliveryFailed, problem)
}

// report records a success only after it has recorded something else. Otherwise anybody could ask for a password reset,
// and see from the log index whether the account exists.
func (d *delivery) report(ctx context.Context, s iam.DeliveryState, problem iam.DeliveryProblem) {
	if problem != "" {
		d.problem = problem
	}
	if s != iam.DeliverySent || d.recorded {
		d.record(ctx, s)
	}

	select {
	case d.outcome <- iam.Delivery{State: s, Problem: problem}:
	default:
	}
}

// record saves the delivery status, so that all nodes can show it.
func (d *delivery) record(ctx context.Context, s iam.DeliveryState) {
	m := d.letters.Mailer
	if ctx.Err() != nil || d.User.IsZero() {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, clusterPatience)
	defer cancel()

	d.recorded = true
	cmd := &fsm.RecordDelivery{
		User:     d.User,
		Purpose:  d.Purpose,
		Digest:   d.Digest,
		Delivery: iam.Delivery{State: s, Problem: d.problem, Node: m.node, Run: m.run},
	}
	if _, err := d.letters.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, cmd); err != nil {
		m.log.Warn("cannot save the delivery status of an email, so Keystone may show an outdated status. The delivery itself is not affected",
			"user", d.User, "state", string(s), "error", err.Error())
	}
}
