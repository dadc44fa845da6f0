package mail

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Message is one e-mail to one person.
type Message struct {
	// ID and Date are the same in each attempt, so that mail programs recognize a copy. Zero: a new ID, and now.
	ID   iam.ID
	Date time.Time

	To      string
	Subject string
	Text    string

	HTML     string // the same in the look of the site; "" = none
	Logo     string // the PNG image that HTML shows; "" = none
	FromName string // for a sender's address that has no name
	Language string // BCP 47
}

// logoName is the Content-ID of Message.Logo.
const logoName = "logo.png"

// Sender delivers messages. SMTP really sends them, and LogSender only logs them, for experiments.
type Sender interface {
	Send(ctx context.Context, m Message) error
}

// OptionalSender is a Sender whose server can be set and removed while the node runs.
type OptionalSender interface {
	Sender
	Configured() bool
}

// Deliveries counts messages for the metrics.
type Deliveries struct{ Sent, Failed atomic.Uint64 }

// Bounds of what waits on one node.
const (
	mailWorkers = 4
	jobQueue    = 1000
	mailQueue   = 10_000
)

// Mail servers limit the connections of a client, so there are normally only mailWorkers. But an attempt that takes
// longer than workerPatience goes on without its worker, up to maxConnections, so that it holds up no other email.
const (
	workerPatience = 3 * time.Second
	maxConnections = 40
)

// closeGrace is how long a stopping node goes on to save the emails that were requested, and to hear the mail server
// confirm those under way.
const closeGrace = 300 * time.Millisecond

// undeliverable is the error of a message that would fail in the same way again.
type undeliverable struct{ error }

// Unwrap returns the cause.
func (u undeliverable) Unwrap() error { return u.error }

// Mailer sends email in the background, on the node that received the request. The response time must not reveal
// whether there was somebody to write to.
type Mailer struct {
	Deliveries
	sender  Sender
	log     *slog.Logger
	missing sync.Once // for the warning that no mail server is configured

	node  string // see Resume
	run   iam.ID
	spool *Spool

	// Neither jobs nor chores wait for the mail server, so an email is saved soon however slow the server is.
	jobs   chan func(context.Context)
	chores chan func(context.Context)

	fresh   chan *delivery // before their first attempt
	again   chan *delivery // whose pause is over
	waiting atomic.Int64   // emails that are neither sent nor given up
	room    int64          // for waiting emails

	lastFailure atomic.Pointer[failure] // nil after a success
	rest        time.Duration           // see restAfterRefusal

	pauses            []time.Duration
	unconfirmedPauses []time.Duration
	patience          time.Duration // of a worker
	connections       chan struct{} // has one element for each attempt that is under way, or that a worker waits for

	serving context.Context // ends when Close begins
	stop    context.CancelFunc
	life    context.Context // ends closeGrace later
	end     context.CancelFunc
	working sync.WaitGroup
}

// NewMailer starts a mailer; Close ends it. Without a sender it sends nothing, and says so once.
func NewMailer(sender Sender, log *slog.Logger) *Mailer {
	m := &Mailer{
		sender: sender,
		log:    log,
		run:    iam.NewID(),
		jobs:   make(chan func(context.Context), jobQueue),
		chores: make(chan func(context.Context), jobQueue),
		fresh:  make(chan *delivery, mailQueue),
		again:  make(chan *delivery, mailQueue),
		room:   mailQueue,
		rest:   restAfterRefusal,

		pauses:            mailPauses,
		unconfirmedPauses: unconfirmedPauses,
		patience:          workerPatience,
		connections:       make(chan struct{}, maxConnections),
	}

	m.life, m.end = context.WithCancel(context.Background())
	m.serving, m.stop = context.WithCancel(m.life)
	m.working.Go(func() { m.work(m.chores) })

	if sender == nil {
		return m
	}

	for range mailWorkers {
		m.working.Go(func() { m.work(m.jobs) })
		m.working.Go(m.deliver)
	}
	return m
}

// Close ends the mailer. The emails that are not sent stay in the spool.
func (m *Mailer) Close() {
	m.stop()
	grace := time.AfterFunc(closeGrace, m.end)
	m.working.Wait()
	grace.Stop()
	m.end()

	if dropped := len(m.jobs); dropped > 0 {
		m.log.Warn("discarded requests for emails, because the node is shutting down", "count", dropped)
	}
}

func (m *Mailer) work(jobs <-chan func(context.Context)) {
	for m.life.Err() == nil {
		select {
		case job := <-jobs:
			job(m.life)
		case <-m.serving.Done():
			if len(jobs) == 0 {
				return
			}
		}
	}
}

func (m *Mailer) deliver() {
	for m.serving.Err() == nil {
		select {
		case m.connections <- struct{}{}:
		case <-m.serving.Done():
			return
		}

		d := m.next()
		if d == nil {
			return
		}

		done := make(chan struct{})
		m.working.Go(func() {
			d.attempt(m.life)
			<-m.connections
			close(done)
		})

		select {
		case <-done:
		case <-time.After(m.patience):
		}
	}
}

// next prefers new emails, because somebody may be waiting for a code. It returns nil when the mailer stops.
func (m *Mailer) next() *delivery {
	select {
	case d := <-m.fresh:
		return d
	default:
	}

	select {
	case d := <-m.fresh:
		return d
	case d := <-m.again:
		return d
	case <-m.serving.Done():
		return nil
	}
}

func (m *Mailer) retry(d *delivery) {
	select {
	case m.again <- d:
	case <-m.serving.Done():
	}
}

// Configured tells whether messages can be sent.
func (m *Mailer) Configured() bool {
	if m == nil || m.sender == nil {
		return false
	}
	optional, changes := m.sender.(OptionalSender)
	return !changes || optional.Configured()
}

// SendOnce makes one attempt to deliver a message, and waits for it.
func (m *Mailer) SendOnce(ctx context.Context, message Message) error {
	if !m.Configured() {
		return errors.New("no mail server is set")
	}
	return m.sender.Send(ctx, message)
}

// Soon runs a chore in the background, so that no response waits for it. That works even if messages can't be sent. If
// there is no mailer or the queue is full, Soon runs the chore itself before it returns.
func (m *Mailer) Soon(chore func(context.Context)) {
	if m != nil {
		select {
		case m.chores <- chore:
			return
		default:
		}
	}
	chore(context.Background())
}

// Later queues a job that may write an email. It never blocks: if the queue is full, the job is dropped.
func (m *Mailer) Later(job func(context.Context)) {
	if m == nil {
		return
	}

	if !m.Configured() {
		m.missing.Do(func() {
			m.log.Warn("cannot send an e-mail, because no mail server is configured: connect one in the console, with keystone settings mail, or with KEYSTONE_SMTP_HOST")
		})
		return
	}

	prepared := func(ctx context.Context) {
		m.spool.prepare(ctx) // now, or the log would grow only if the job finds an account
		job(ctx)
	}

	select {
	case m.jobs <- prepared:
	default:
		m.Failed.Add(1)
		m.log.Warn("dropped an e-mail because too many were requested at once")
	}
}

// LogSender writes messages into the log, with the secrets that they hold: for trying things on one's own
// machine, and for nothing else.
type LogSender struct{ Log *slog.Logger }

// Send implements Sender.
func (l LogSender) Send(_ context.Context, m Message) error {
	l.Log.Warn("e-mail not sent, but logged with its secrets, because KEYSTONE_MAIL_TO_LOG is set",
		"detail", "Keystone writes emails to this log instead of sending them. Anybody who reads the log can use their links and codes.",
		"to", m.To, "subject", m.Subject, "text", m.Text)
	return nil
}
