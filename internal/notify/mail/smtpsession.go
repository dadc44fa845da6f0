package mail

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strings"
	"time"
	"unicode"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// How long a mail server may take (RFC 5321 §4.5.3.2). A client that hangs up before the confirmation doesn't know
// whether the server has the email, and sends a copy (RFC 1047).
const (
	stepTimeout         = 5 * time.Minute
	confirmationTimeout = 10 * time.Minute
)

// errUnconfirmed says that the server was sent the whole email, and has neither accepted nor refused it.
var errUnconfirmed = errors.New("the email was transmitted, but the server has not confirmed it, so it may still arrive")

// deliver makes one connection, which ends with ctx.
func (s SMTP) deliver(ctx context.Context, out *gomail.Msg, auth ...gomail.Option) error {
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()

	dial := gomail.WithDialContextFunc(func(dialing context.Context, _, _ string) (net.Conn, error) {
		stop := context.AfterFunc(dialing, hangUp)
		defer stop()

		return s.dial(ctx)
	})

	client, err := gomail.NewClient(s.Host, append(append(s.options(), dial), auth...)...)
	if err != nil {
		return err
	}

	session, err := client.DialToSMTPClientWithContext(ctx)
	if err != nil {
		return err
	}
	defer quit(session)

	return transmit(session, out)
}

// dial returns a connection that is closed when ctx ends.
func (s SMTP) dial(ctx context.Context) (net.Conn, error) {
	if s.Through != nil {
		return s.Through.Dial(ctx, s.address(), s.TLS == TLSImplicit)
	}

	dial := new(net.Dialer).DialContext
	if s.TLS == TLSImplicit {
		dial = (&tls.Dialer{Config: s.Config}).DialContext
	}

	conn, err := dial(ctx, "tcp", s.address())
	if err == nil {
		context.AfterFunc(ctx, func() { _ = conn.Close() })
	}
	return conn, err
}

// transmit does not leave the steps to go-mail, which has one time limit for all of them.
func transmit(session *smtp.Client, out *gomail.Msg) error {
	from, noSender := out.GetSender(false)
	to, noRecipient := out.GetRecipients()
	if err := cmp.Or(noSender, noRecipient); err != nil {
		return err
	}

	// A server that was asked for SMTPUTF8 may bounce the email if the next one lacks it (RFC 6531 §3.2).
	needsUTF8 := strings.ContainsFunc(from+to[0], func(r rune) bool { return r > unicode.MaxASCII })
	session.SkipSMTPUTF8(!needsUTF8)

	var body io.WriteCloser
	steps := []func() error{
		func() error { return session.Mail(from) },
		func() error { return atStep(stepRecipient, session.Rcpt(to[0])) },
		func() (err error) {
			body, err = session.Data()
			return err
		},
		func() error {
			_, err := out.WriteTo(body)
			return err
		},
	}
	for _, step := range steps {
		if err := cmp.Or(session.UpdateDeadline(stepTimeout), step()); err != nil {
			return err
		}
	}

	if err := session.UpdateDeadline(confirmationTimeout); err != nil {
		return err
	}

	err := body.Close()
	if err != nil && !errors.As(err, new(*textproto.Error)) {
		return fmt.Errorf("%w: %w", errUnconfirmed, err)
	}
	return atStep(stepContent, err)
}

// quit says goodbye without waiting for the reply, which can't change what has become of the email.
func quit(session *smtp.Client) {
	if session.UpdateDeadline(time.Second) == nil {
		_, _ = session.Text.W.WriteString("QUIT\r\n") // not PrintfLine, which would complete a half-written email
		_ = session.Text.W.Flush()
	}
	_ = session.Close()
}
