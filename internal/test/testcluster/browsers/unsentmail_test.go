//go:build system

package browsers_test

import (
	"fmt"
	"net"
	"net/textproto"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// moodyMailServer speaks SMTP, and answers each recipient with the code that it is set to.
func moodyMailServer(t *testing.T, code *atomic.Int32) mail.SMTP {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { l.Close() })
	serve := func(c *textproto.Conn) {
		defer c.Close()

		c.PrintfLine("220 ready")

		for line, err := c.ReadLine(); err == nil; line, err = c.ReadLine() {
			switch {
			case strings.HasPrefix(line, "RCPT"):
				c.PrintfLine("%d so it is with this mailbox", code.Load())
			case line == "DATA":
				c.PrintfLine("354 go on")
				c.ReadDotBytes()
				c.PrintfLine("250 taken")
			case line == "QUIT":
				c.PrintfLine("221 bye")
			default:
				c.PrintfLine("250 ok")
			}
		}
	}

	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go serve(textproto.NewConn(c))
		}
	}()

	return mail.SMTP{
		Host: "127.0.0.1",
		Port: l.Addr().(*net.TCPAddr).Port,
		From: "keystone@example.org",
		TLS:  mail.TLSNone,
	}
}

// TestUnsentEmails: answers, the list, the user and the doctor tell the true state of an email, on every node and after a restart.
func TestUnsentEmails(t *testing.T) {
	testcluster.InParallel(t)
	var code atomic.Int32
	server := moodyMailServer(t, &code)
	c := testcluster.StartWith(t, 3, func(c *node.Config) { c.Mail, c.Settings.URL = server, "https://auth.example.com" })
	sender, other := c.Nodes[0], c.Nodes[1].Operator()
	testwait.Poll(t, "the newest command version is not in use", func() error {
		_, err := other.FinishUpgrade(t.Context())
		return err
	})
	for _, name := range []string{"ada", "bob", "eve"} {
		if _, err := sender.Operator().CreateUser(t.Context(), api.CreateUserRequest{Username: name, Email: name + "@example.org", IsVerified: true, Password: "Zx9!kestrel-Moor"}); err != nil {
			t.Fatal(err)
		}
	}
	invite := func(name string, answer int32, want string) {
		t.Helper()
		code.Store(answer)
		link, err := sender.Operator().CreateSetupLink(t.Context(), name, api.SetupLinkRequest{SendEmail: true})
		if err != nil || link.Delivery != want || (link.DeliveryProblem == "") != (want == api.DeliverySent) {
			t.Fatalf("the server answers %d, and the link is %+v: %v", answer, link, err)
		}
	}
	listed := func(want ...string) {
		t.Helper()
		testwait.Poll(t, "the list is wrong", func() error {
			unsent, err := other.UnsentEmails(t.Context())
			var got []string
			for _, e := range unsent.Emails {
				got = append(got, e.Username+" "+e.Purpose+" "+e.Delivery)
			}
			if slices.Sort(got); err != nil || !slices.Equal(got, want) {
				return fmt.Errorf("%q, want %q: %v", got, want, err)
			}
			return nil
		})
	}

	invite("ada", 250, api.DeliverySent)
	listed()
	invite("ada", 451, api.DeliveryQueued)
	listed("ada setup_link queued")
	code.Store(250)
	listed() // the next attempt

	invite("ada", 550, api.DeliveryFailed)
	invite("bob", 451, api.DeliveryQueued)
	if err := sender.Client().RequestPasswordReset(t.Context(), "eve@example.org"); err != nil {
		t.Fatal(err)
	}
	listed("ada setup_link failed", "bob setup_link queued", "eve password_reset queued")
	sender.Stop()
	sender.Start()
	listed("ada setup_link failed", "bob setup_link queued", "eve password_reset queued")
	if u, err := other.User(t.Context(), "bob"); err != nil || u.SetupLinkDelivery != api.DeliveryQueued {
		t.Errorf("bob's link is %q: %v", u.SetupLinkDelivery, err)
	}
	report, err := other.Doctor(t.Context())
	if err != nil || !slices.ContainsFunc(report.Findings, func(f api.Finding) bool {
		return f.Code == "emails_unsent" && slices.Equal(f.Subjects, []string{"ada", "bob", "eve"})
	}) {
		t.Errorf("the doctor finds %+v: %v", report.Findings, err)
	}
	testwait.Poll(t, "the doctor of another node does not name the reply", func() error {
		report, err := other.Doctor(t.Context())
		if !strings.Contains(fmt.Sprint(report.Findings), "refused the recipient with 451") {
			return fmt.Errorf("%+v: %w", report.Findings, err)
		}
		return nil
	})

	sender.Stop()
	code.Store(250)
	sender.Start()
	listed("ada setup_link failed")

	c.WaitReady()
	invite("bob", 451, api.DeliveryQueued)
	sender.Stop()
	if err := os.RemoveAll(filepath.Join(sender.Config().DataDir, "mail")); err != nil {
		t.Fatal(err)
	}
	sender.Start()
	listed("ada setup_link failed", "bob setup_link failed")

	c.WaitReady()
	invite("bob", 250, api.DeliverySent)
	if err := other.DeleteSetupLink(t.Context(), "ada"); err != nil {
		t.Fatal(err)
	}
	listed()
	if err := sender.Running().Store().Check(); err != nil {
		t.Error(err)
	}
}
