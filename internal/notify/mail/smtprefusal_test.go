package mail_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// refusing makes a server give that reply to a command for as long as it is broken. "." is the end of an email.
func refusing(command, reply string, isBroken *atomic.Bool) func(*mailServer) {
	isBroken.Store(true)
	return func(s *mailServer) {
		s.interject = func(line string) string {
			if isBroken.Load() && strings.HasPrefix(line, command) {
				return reply
			}
			return ""
		}
	}
}

func TestOnlyARefusedRecipientOrEmailIsFinal(t *testing.T) {
	const (
		serverFails = iota // the email waits, and the operator is alerted
		putOff             // the email waits
		givenUp
	)

	for _, c := range []struct {
		command, reply string
		want           int
	}{
		{"MAIL", "421 4.3.2 Service not available", serverFails},
		{"MAIL", "530 Authentication required", serverFails},
		{"MAIL", "550 5.1.8 no such domain", serverFails},
		{"RCPT", "530 5.7.0 Authentication required", serverFails},
		{"RCPT", "554 5.7.1 <alice@example.org>: Relay access denied", serverFails},
		{"RCPT", "550 relay not permitted", serverFails},
		{"RCPT", "504 5.5.2 need fully-qualified hostname", serverFails},
		{"DATA", "550 5.4.5 daily limit exceeded", serverFails},
		{".", "554 5.2.252 may not send as this sender", serverFails},
		{".", "550 5.7.60 may not send as this sender", serverFails},
		{".", "550 5.7.1 Client does not have permissions to send as this sender", serverFails},
		{".", "554 Message rejected: Email address is not verified", serverFails},
		{".", "554 5.2.0 STOREDRV.Submission.Exception:SendAsDeniedException", serverFails},
		{".", "554 5.2.2 mailbox full", serverFails}, // that of the sender
		{"RCPT", "553 sorry, that domain isn't in my list of allowed rcpthosts (#5.7.1)", serverFails},
		{"RCPT", "550 Access denied - Invalid HELO name", serverFails},
		{"RCPT", "550 5.4.1 Relay Access Denied", serverFails},
		{"RCPT", "550 5.1.0 Sender address rejected: User unknown", serverFails},
		{"RCPT", "454 4.7.1 <alice@example.org>: Relay access denied", serverFails},
		{"RCPT", "550 5.4.1 <alice@example.org>: Recipient address rejected: Relay access denied", serverFails},
		{"RCPT", "550 5.4.1 No answer from host", serverFails},
		{"RCPT", "554 5.7.1 <alice@example.org>: Recipient address rejected: Access denied", serverFails},
		{"RCPT", "554 5.7.1 <mailbox@example.org>: Recipient address rejected: Access denied", serverFails},
		{"RCPT", "550 5.7.606 Access denied, banned sending IP", serverFails},

		{"RCPT", "450 4.2.0 <alice@example.org>: come back later", putOff},
		{"RCPT", "450 4.1.2 <alice@example.org>: Recipient address rejected: Domain not found", putOff},
		{"RCPT", "451 4.7.1 Greylisting in action, please come back later", putOff},
		{"RCPT", "452 4.2.2 over quota", putOff},

		{"RCPT", "550 5.4.1 Recipient address rejected: Access denied. AS(201806281) [mx.example.org]", givenUp},
		{"RCPT", "550 5.4.1 [author@relay.example]: Recipient address rejected: Access denied", givenUp},
		{".", "550 5.4.1 All recipient addresses rejected : Access denied", givenUp},
		{"RCPT", "550 5.1.10 RESOLVER.ADR.RecipientNotFound", givenUp},
		{"RCPT", "550 <sender@example.org>: Recipient not found", givenUp},
		{"RCPT", "550 no such mailbox", givenUp},
		{"RCPT", "550 5.1.1 User unknown in relay recipient table", givenUp},
		{"RCPT", "550 Unrouteable address", givenUp},
		{"RCPT", "552 5.2.2 over quota", givenUp},
		{"RCPT", "501 5.1.3 bad address", givenUp},
		{".", "554 5.7.1 spam", givenUp},
		{".", "552 5.3.4 too large", givenUp},
	} {
		t.Run(c.command+" "+c.reply, func(t *testing.T) {
			var isBroken atomic.Bool
			server := startMailServer(t, refusing(c.command, c.reply, &isBroken))
			o := newOffice(t)
			m := o.start(server.sender())
			o.notify()

			if c.want == givenUp {
				testwait.Poll(t, "the notice is not given up", o.counts(0, 1))
				if trouble := m.Trouble(); trouble != "" || m.ServerFails() {
					t.Errorf("the server is blamed: %s", trouble)
				}
				return
			}

			testwait.Poll(t, "the reply is not named", func() error {
				if got := m.Trouble(); !strings.Contains(got, c.reply[:3]) || strings.Contains(got, "alice") {
					return errors.New(got)
				}
				return nil
			})

			if got := m.ServerFails(); got != (c.want == serverFails) {
				t.Errorf("the server fails: %t", got)
			}

			isBroken.Store(false)
			testwait.Poll(t, "the notice does not arrive", o.counts(1, 0))
			if trouble := m.Trouble(); trouble != "" || m.ServerFails() {
				t.Errorf("the trouble stays: %s", trouble)
			}
		})
	}
}

func TestUnreachableServerFails(t *testing.T) {
	o := newOffice(t)
	m := o.start(away{})
	o.notify()
	testwait.Until(t, "the server counts as failing", m.ServerFails)
}

func TestRefusedSessionIsNotTriedForEveryEmail(t *testing.T) {
	var sessions atomic.Int64
	server := startMailServer(t, func(s *mailServer) {
		s.interject = func(line string) string {
			if !strings.HasPrefix(line, "MAIL") {
				return ""
			}
			sessions.Add(1)
			return "530 Authentication required"
		}
	})

	o := newOffice(t)
	m := o.start(server.sender())
	m.RestForLong()

	// The earlier emails have many turns meanwhile, and would overshoot the count.
	for emails := int64(1); emails <= 5; emails++ {
		o.notify()
		testwait.Poll(t, "each email has its first attempts, and no more", func() error {
			if got := sessions.Load(); got != emails*mail.EagerAttempts || m.Waiting() != emails {
				return fmt.Errorf("%d sessions for %d emails", got, m.Waiting())
			}
			return nil
		})
	}
}

func TestSMTPUTF8OnlyIfAnAddressNeedsIt(t *testing.T) {
	s := startMailServer(t, func(s *mailServer) {
		s.interject = func(line string) string {
			if strings.HasPrefix(line, "EHLO") {
				return "250-localhost\r\n250 SMTPUTF8"
			}
			return ""
		}
	})

	for _, c := range []struct {
		from, to string
		isNeeded bool
	}{
		{"Bücherei <post@example.org>", "anna@example.org", false},
		{"post@example.org", "anna@bücher.example", false},
		{"post@bücher.example", "anna@example.org", false},
		{"post@example.org", "jörg@example.org", true},
		{"büro@example.org", "anna@example.org", true},
	} {
		sender := s.sender()
		sender.From, sender.Hello = c.from, "example.org"
		must(t, sender.Send(t.Context(), mail.Message{To: c.to, Subject: "Grüße", Text: "Grüße"}))

		if d := <-s.got; strings.Contains(d.from, "SMTPUTF8") != c.isNeeded {
			t.Errorf("from %s to %s: %s", c.from, c.to, d.from)
		}
	}
}
