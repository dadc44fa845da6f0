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
	for _, c := range []struct {
		command, reply string
		isFinal        bool
	}{
		{"MAIL", "530 Authentication required", false},
		{"MAIL", "550 5.1.8 no such domain", false},
		{"RCPT", "530 5.7.0 Authentication required", false},
		{"RCPT", "554 5.7.1 <alice@example.org>: Relay access denied", false},
		{"RCPT", "550 relay not permitted", false},
		{"RCPT", "504 5.5.2 need fully-qualified hostname", false},
		{"RCPT", "450 4.2.0 <alice@example.org>: come back later", false},
		{"DATA", "550 5.4.5 daily limit exceeded", false},
		{".", "554 5.2.252 may not send as this sender", false},
		{".", "550 5.7.60 may not send as this sender", false},
		{".", "550 5.7.1 Client does not have permissions to send as this sender", false},
		{".", "554 Message rejected: Email address is not verified", false},
		{".", "554 5.2.0 STOREDRV.Submission.Exception:SendAsDeniedException", false},
		{".", "554 5.2.2 mailbox full", false}, // that of the sender
		{"RCPT", "553 sorry, that domain isn't in my list of allowed rcpthosts (#5.7.1)", false},
		{"RCPT", "550 Access denied - Invalid HELO name", false},
		{"RCPT", "550 5.4.1 Relay Access Denied", false},
		{"RCPT", "550 5.1.0 Sender address rejected: User unknown", false},

		{"RCPT", "550 no such mailbox", true},
		{"RCPT", "550 5.1.1 User unknown in relay recipient table", true},
		{"RCPT", "550 Unrouteable address", true},
		{"RCPT", "552 5.2.2 over quota", true},
		{"RCPT", "501 5.1.3 bad address", true},
		{".", "554 5.7.1 spam", true},
		{".", "552 5.3.4 too large", true},
	} {
		t.Run(c.command+" "+c.reply, func(t *testing.T) {
			var isBroken atomic.Bool
			server := startMailServer(t, refusing(c.command, c.reply, &isBroken))
			o := newOffice(t)
			m := o.start(server.sender())
			o.notify()

			if c.isFinal {
				testwait.Poll(t, "the notice is not given up", o.counts(0, 1))
				if trouble := m.Trouble(); trouble != "" {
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

			isBroken.Store(false)
			testwait.Poll(t, "the notice does not arrive", o.counts(1, 0))
			if trouble := m.Trouble(); trouble != "" {
				t.Errorf("the trouble stays: %s", trouble)
			}
		})
	}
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
