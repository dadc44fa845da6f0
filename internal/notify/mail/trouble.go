package mail

import (
	"errors"
	"time"
)

// Each refused password counts toward a lockout of the mailbox. So while the server refuses Keystone's sessions, an
// email that has had its eagerAttempts tries only if no other has tried within restAfterRefusal.
const (
	eagerAttempts    = 3
	restAfterRefusal = time.Minute
)

var errResting = errors.New("the mail server has just refused another attempt")

// failure is an attempt after which an email still waits.
type failure struct {
	cause error
	at    time.Time
}

// noteAttempt keeps the outcome of the last attempt that says something about the server.
func (m *Mailer) noteAttempt(err error) {
	switch {
	case err == nil:
		m.lastFailure.Store(nil)
	case !errors.As(err, new(undeliverable)):
		m.lastFailure.Store(&failure{err, time.Now()})
	}
}

func (m *Mailer) isResting() bool {
	last := m.lastFailure.Load()
	return last != nil && refusesSession(last.cause) && time.Since(last.at) < m.rest
}

// whyWaiting returns nil if no email waits on this node, or if the last attempt has succeeded.
func (m *Mailer) whyWaiting() error {
	last := m.lastFailure.Load()
	if last == nil || m.waiting.Load() == 0 {
		return nil
	}
	return last.cause
}

// Trouble says why emails wait on this node, or returns "".
func (m *Mailer) Trouble() string {
	cause := m.whyWaiting()
	if cause == nil {
		return ""
	}
	return describeFailure(cause)
}

// ServerFails tells whether emails wait because of the server or Keystone's settings, and not because of one mailbox.
func (m *Mailer) ServerFails() bool {
	cause := m.whyWaiting()
	return cause != nil && blamesServer(cause)
}
