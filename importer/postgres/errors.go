package postgres

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// ConnectAdvice says why connecting failed. The text continues a sentence that begins with the database.
func ConnectAdvice(err error) string {
	if advice := TLSAdvice(err); advice != "" {
		return advice
	}
	if lookup := new(net.DNSError); errors.As(err, &lookup) {
		return "does not answer, because its host name cannot be resolved: check the name in the URL"
	}
	return "does not answer: check that the database is running, and that the URL has the right host and port"
}

// TLSAdvice is ConnectAdvice for a server that answers, but not with the TLS that the URL asks for; "" for other errors.
func TLSAdvice(err error) string {
	var (
		name       x509.HostnameError
		invalid    x509.CertificateInvalidError
		unverified *tls.CertificateVerificationError
		alert      *net.OpError
	)
	switch {
	case errors.As(err, &name):
		return fmt.Sprintf("has a certificate for another host name (%v): use the certificate's host name in the URL, or give the server a certificate for this name", name)
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "has a certificate from an unknown authority: add sslrootcert=FILE to the URL, with the certificate of that authority"
	case errors.As(err, &invalid):
		return fmt.Sprintf("has a certificate that is not valid (%v): renew it, or correct the clock of this machine", invalid)
	case errors.As(err, &unverified):
		return fmt.Sprintf("has a certificate that cannot be verified (%v): check sslrootcert in the URL", unverified.Err)
	case errors.As(err, &alert) && alert.Op == "remote error":
		return fmt.Sprintf("refuses the TLS handshake (%v): check the client certificate, which is set by sslcert and sslkey in the URL", alert.Err)
	case strings.HasSuffix(err.Error(), "server refused TLS connection"): // at the end, so no attempt without TLS followed; pgx has no error type for this
		return "does not offer TLS, which sslmode in the URL requires: turn on ssl at the server"
	}
	return ""
}

// AccessAdvice explains refusals that mean the same for a source and for the target of an export, and is nil for others.
func AccessAdvice(e *pgconn.PgError, user string) error {
	switch e.Code {
	case "28P01":
		return fmt.Errorf("refuses the user %q: check the user and the password in the URL", user)
	case "28000":
		return fmt.Errorf("refuses the user %q (%s): check the user, sslmode and sslcert in the URL. Also check the server's pg_hba.conf", user, e.Message)
	}
	return rowSecurityAdvice(e, user)
}

// configError explains why pgx rejects a URL. It replaces pgx's own error, which repeats the URL.
func configError(err error) error {
	if cause := errors.Unwrap(err); cause != nil && strings.Contains(err.Error(), "failed to configure TLS") {
		return fmt.Errorf("the certificate settings in the URL of the database cannot be used (%w): check sslmode, sslrootcert, sslcert and sslkey", cause)
	}
	return errURL
}

// internalError is PostgreSQL's code for some kinds of damage, and that of connection poolers for any trouble.
const internalError = "XX000"

// IsDamage tells whether PostgreSQL itself has failed a statement because of the data that it met, such as a page with
// a wrong checksum. Such an error leaves the session open, and an internalError of PostgreSQL names its routine.
func IsDamage(err error) bool {
	refused, found := errors.AsType[*pgconn.PgError](err)
	if !found || !strings.HasPrefix(refused.Code, "XX") {
		return false
	}

	severity := cmp.Or(refused.SeverityUnlocalized, refused.Severity)
	endsSession := severity == "FATAL" || severity == "PANIC"
	return !endsSession && (refused.Code != internalError || refused.Routine != "")
}

// IsAway tells whether an error is temporary: the database was stopped, or the network connection to it broke.
func IsAway(err error) bool {
	var refused *pgconn.PgError
	if errors.As(err, &refused) {
		switch refused.Code {
		case "57P01", "57P02", "57P03", "53300", "40001":
			return true // shut down, crashed, starting; no connection left; a standby that took a row away
		case "57P05": // idle_session_timeout
			return true
		case internalError: // at the start, a pooler also refuses an unknown user with it
			return !IsDamage(err) && !errors.As(err, new(*pgconn.ConnectError))
		case "55000": // the database accepts no connections for now
			return errors.As(err, new(*pgconn.ConnectError))
		}
		return strings.HasPrefix(refused.Code, "08")
	}

	if TLSAdvice(err) != "" {
		return false
	}

	var unreachable *pgconn.ConnectError
	var network net.Error
	return errors.As(err, &unreachable) || errors.As(err, &network) || pgconn.SafeToRetry(err) ||
		errors.Is(err, pgx.ErrTxClosed) || strings.Contains(err.Error(), "unexpected EOF") || strings.Contains(err.Error(), "conn closed")
}

// HasSQLState tells whether PostgreSQL sent an error with this code.
func HasSQLState(err error, code string) bool {
	refused, found := errors.AsType[*pgconn.PgError](err)
	return found && refused.Code == code
}
