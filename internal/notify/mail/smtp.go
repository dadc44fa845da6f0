package mail

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	netmail "net/mail"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// The ways in which the connection to a mail server is protected.
const (
	TLSStart    = "starttls" // from the first command on (RFC 3207); without it nothing is sent
	TLSImplicit = "tls"      // from the first byte on (RFC 8314 §3)
	TLSNone     = "none"     // for a relay on the same machine
)

// SMTP sends messages through a mail server.
type SMTP struct {
	Host     string
	Port     int
	Username string        // none: without authentication
	Password secret.Text   // with OAuth: the secret of its client
	OAuth    iam.MailOAuth // zero: the password is sent
	Token    *Token        // nil: each delivery gets its own
	From     string        // address, perhaps with a name before it
	Hello    string        // what this machine calls itself to the server; none: see Greeting
	TLS      string        // TLSStart, TLSImplicit or TLSNone
	Config   *tls.Config   // nil: the system's authorities, and the host's name
	// Through checks the address of the server, and knows the proxy. Nil: any address is reached directly.
	Through *outbound.Client
}

// Greeting returns the name with which Keystone introduces itself to a mail server: the sender's domain, or else the
// host of the public URL. Mail servers refuse names without a dot (RFC 5321 §4.1.4), and a container's host name has
// none. The result is empty if neither name is usable.
func Greeting(from, publicURL string) string {
	domain := ""
	if a, err := netmail.ParseAddress(from); err == nil {
		domain = a.Address[strings.LastIndexByte(a.Address, '@')+1:]
	}

	host := ""
	if u, err := url.Parse(publicURL); err == nil {
		host = u.Hostname()
	}

	for _, name := range []string{domain, host} {
		if ip := net.ParseIP(strings.TrimPrefix(strings.Trim(name, "[]"), "IPv6:")); ip != nil {
			if ip.To4() == nil {
				return "[IPv6:" + ip.String() + "]"
			}
			return "[" + ip.String() + "]"
		}

		if greetingForm.MatchString(name) {
			return name
		}
	}
	return ""
}

// greetingForm matches a fully qualified domain name.
var greetingForm = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?(\.[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?)+$`)

// CheckFrom says whether messages can come from this address.
func CheckFrom(address string) error { return gomail.NewMsg().From(address) }

// Send implements Sender.
func (s SMTP) Send(ctx context.Context, m Message) error {
	out, err := s.encode(m)
	if err != nil {
		return undeliverable{err}
	}
	if err = s.authenticateAndDeliver(ctx, out); err == nil {
		return nil
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) { // after STARTTLS
		err = outbound.Explain(&url.Error{URL: "//" + s.address(), Err: err})
	}

	if errors.Is(err, errUnconfirmed) {
		return fmt.Errorf("the mail server %s did not reply: %w", s.Host, err)
	}
	if ctx.Err() != nil { // err only says that the connection was closed
		return fmt.Errorf("the mail server %s did not reply in time: %w", s.Host, ctx.Err())
	}

	err = fmt.Errorf("the mail server %s did not accept the email: %w", s.Host, err)
	if refusal, isOfStep := errors.AsType[stepRefusal](err); isOfStep && refusal.isFinal() {
		return undeliverable{err}
	}
	return err
}

func (s SMTP) encode(m Message) (*gomail.Msg, error) {
	out, from := gomail.NewMsg(), s.From
	if a, err := netmail.ParseAddress(from); err == nil {
		a.Name = cmp.Or(a.Name, m.FromName)
		a.Address, _ = typed.DomainSpellings(a.Address)
		from = a.String()
	}

	to, _ := typed.DomainSpellings(m.To) // only mail servers with SMTPUTF8 accept a domain in Unicode
	if err := errors.Join(out.From(from), out.To(to)); err != nil {
		return nil, err
	}

	out.Subject(m.Subject)
	out.SetDateWithValue(cmp.Or(m.Date, time.Now()))
	out.SetMessageIDWithValue(cmp.Or(m.ID, iam.NewID()).String() + "@" + cmp.Or(s.greeting(), "keystone.invalid"))

	out.SetGenHeader("Auto-Submitted", "auto-generated") // prevents out-of-office replies (RFC 3834 §5)
	if m.Language != "" {
		out.SetGenHeader(gomail.HeaderContentLang, m.Language)
	}

	out.SetBodyString(gomail.TypeTextPlain, m.Text)
	if m.HTML != "" {
		out.AddAlternativeString(gomail.TypeTextHTML, m.HTML)
	}
	if m.Logo == "" {
		return out, nil
	}
	return out, out.EmbedReader(logoName, strings.NewReader(m.Logo))
}

func (s SMTP) authenticateAndDeliver(ctx context.Context, out *gomail.Msg) error {
	switch {
	case s.Username == "":
		return s.deliver(ctx, out)
	case s.OAuth.ClientID != "":
		token, err := s.accessToken(ctx)
		if err != nil {
			return err
		}
		err = s.deliver(ctx, out, gomail.WithSMTPAuth(gomail.SMTPAuthXOAUTH2), gomail.WithUsername(s.Username), gomail.WithPassword(token))
		if isAuthFailure(err) { // a new one may have permissions that were granted since
			s.Token.forget(ctx)
		}
		return err
	}

	err := s.deliver(ctx, out, gomail.WithSMTPAuth(gomail.SMTPAuthAutoDiscover), gomail.WithUsername(s.Username), gomail.WithPassword(s.Password.Reveal()))
	if isAuthFailure(err) {
		if again := s.deliver(ctx, out, gomail.WithSMTPAuthCustom(&plainOrLogin{server: s})); !errors.Is(again, errNoOtherMechanism) {
			return again
		}
	}
	return err
}

func (s SMTP) address() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) }

func (s SMTP) greeting() string { return cmp.Or(s.Hello, Greeting(s.From, "")) }

func (s SMTP) options() []gomail.Option {
	options := []gomail.Option{gomail.WithPort(s.Port), gomail.WithTimeout(stepTimeout)}
	if name := s.greeting(); name != "" {
		options = append(options, gomail.WithHELO(name))
	}

	switch s.TLS {
	case TLSImplicit:
		// dial has already started TLS. Only with this policy does go-mail notice that on the connection, and offer the
		// password.
		options = append(options, gomail.WithTLSPolicy(gomail.TLSOpportunistic))
	case TLSNone:
		options = append(options, gomail.WithTLSPolicy(gomail.NoTLS))
	default:
		options = append(options, gomail.WithTLSPolicy(gomail.TLSMandatory))
	}

	if s.Config != nil {
		options = append(options, gomail.WithTLSConfig(s.Config))
	}
	return options
}
