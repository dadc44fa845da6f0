package backuptable

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
)

// A call may take callTimeout, plus the time that its data needs on a very slow link.
const (
	callTimeout           = 15 * time.Second
	slowestBytesPerSecond = 16 << 10
)

const (
	undefinedTable        = "42P01"
	undefinedSchema       = "3F000"
	insufficientPrivilege = "42501"
	dataCorrupted         = "XX001"
	uniqueViolation       = "23505"
)

var (
	errNoTable      = errors.New("the table is missing")
	errTwoPrimaries = errors.New("several hosts in the URL of the backup database accept changes, as after a failover, " +
		"and only one has the newest data. Run keystone backup list with each host alone, and use the one with the last change")
	// errNoPrimary may pass by itself, while a standby takes over.
	errNoPrimary = fmt.Errorf("%w, except on a server that is read-only: "+
		"start the primary server, or add it to the URL",
		continuous.ErrUnreachable)
)

// Table is one connection to the table of the continuous backup. Each call is a single round trip, so it works behind
// any pooler.
type Table struct {
	address      string
	needsPrimary bool

	name string    // quoted, with the schema if the URL names one
	user string    // for errors
	conn *pgx.Conn // nil until the first call, and after an error

	isStandby        bool
	isDamaged        bool // see preamble
	isSequenceBehind bool // see insert
}

// Open returns a table for reading, which connects at its first call. That call also reports a wrong URL. Among the
// URL's hosts it prefers the primary, but also accepts a standby.
func Open(address string) *Table { return &Table{address: address} }

// OpenPrimary is Open for a node, which accepts only a server that it can write to.
func OpenPrimary(address string) *Table { return &Table{address: address, needsPrimary: true} }

// IsStandby tells whether a call has read from a server that is read-only, and so may lack the last rows.
func (t *Table) IsStandby() bool { return t.isStandby }

// Destination identifies the table that a URL leads to. It does not depend on the user and the password.
// It is empty if the URL, or a file that it names, can't be read.
func Destination(address string) string {
	l, err := postgres.Locate(address)
	if err != nil {
		return ""
	}

	c := l.Config
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %d %q %q", c.Host, c.Port, c.Database, tableIn(l)))
	return fmt.Sprintf("%x", sum[:8])
}

func tableIn(l *postgres.Location) string {
	if len(l.Path) == 0 {
		return postgres.BackupTable
	}
	return pgx.Identifier{l.Path[0], postgres.BackupTable}.Sanitize()
}

// Close implements continuous.Table.
func (t *Table) Close() {
	if t.conn == nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()

	_ = t.conn.Close(ctx)
	t.conn = nil
}

// call connects if necessary, runs use with a timeout that grows with the number of bytes, and explains any error.
func (t *Table) call(ctx context.Context, bytes int64, use func(context.Context, *pgx.Conn) error) error {
	wasConnected := t.conn != nil
	if !wasConnected {
		if err := t.connect(ctx); err != nil {
			return err
		}
	}

	timeout := callTimeout + time.Duration(bytes/slowestBytesPerSecond)*time.Second
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	err := use(limited, t.conn)
	switch {
	case err == nil:
		return nil
	case postgres.IsDamage(err):
		t.isDamaged = true
	case wasConnected && postgres.IsAway(err) && limited.Err() == nil:
		t.Close() // servers, poolers and firewalls end idle connections
		return t.call(ctx, bytes, use)
	case !postgres.HasSQLState(err, undefinedTable) && !postgres.HasSQLState(err, uniqueViolation):
		t.Close()
	}
	return explained{t.explain(ctx, err), err}
}

// connect gives each of the URL's hosts its own timeout, so that a silent one doesn't hide the others.
func (t *Table) connect(ctx context.Context) error {
	// The URL is read again each time, because the certificates that it names may have been renewed.
	l, err := postgres.Locate(t.address)
	if err != nil {
		return err
	}

	t.name = tableIn(l)
	t.user = l.Config.User

	if !t.needsPrimary && countPrimaries(ctx, l.Config) > 1 {
		return errTwoPrimaries
	}

	l.Config.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	t.conn, err = postgres.Dial(ctx, l.Config)

	if errors.Is(err, pgconn.ErrReadOnlyConnection) {
		if t.needsPrimary {
			return errNoPrimary
		}

		l.Config.ValidateConnect = nil
		t.conn, err = postgres.Dial(ctx, l.Config)
		t.isStandby = true
	}
	if err != nil {
		return t.explain(ctx, err)
	}

	t.conn.PgConn().Frontend().SetMaxBodyLen(2 * continuous.MaxRowBytes)
	return nil
}

// countPrimaries returns how many servers accept changes, if the URL has several hosts. A server is known by the time
// of its start, because it may have several addresses.
func countPrimaries(ctx context.Context, config *pgx.ConnConfig) int {
	isOther := func(f *pgconn.FallbackConfig) bool { return f.Host != config.Host || f.Port != config.Port }
	if !slices.ContainsFunc(config.Fallbacks, isOther) {
		return 0
	}

	starts := map[string]bool{}
	config = config.Copy()
	config.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		const query = "SELECT pg_postmaster_start_time() WHERE current_setting('transaction_read_only') = 'off'"
		for _, row := range conn.ExecParams(ctx, query, nil, nil, nil, nil).Read().Rows {
			starts[string(row[0])] = true
		}
		return errors.New("on to the next host")
	}

	_, _ = postgres.Dial(ctx, config) // it fails at every host
	return len(starts)
}

// explained has the text of its advice, and keeps the driver's error for the code that looks at the SQLSTATE.
type explained struct{ advice, cause error }

func (e explained) Error() string { return e.advice.Error() }

func (e explained) Unwrap() []error { return []error{e.advice, e.cause} }

// explain turns an error into advice. It never passes on the driver's connection errors, which repeat parts of the URL.
func (t *Table) explain(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}

	if refused, found := errors.AsType[*pgconn.PgError](err); found {
		if postgres.IsAway(err) {
			return fmt.Errorf("%w (%s)", continuous.ErrUnreachable, refused.Message)
		}
		return fmt.Errorf("the backup database %w", t.explainRefusal(refused, errors.Is(err, errNoTable)))
	}

	if advice := postgres.TLSAdvice(err); advice != "" {
		return errors.New("the backup database " + advice)
	}
	if postgres.IsAway(err) || errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w%s", continuous.ErrUnreachable, strings.TrimPrefix(postgres.ConnectAdvice(err), "does not answer"))
	}
	return fmt.Errorf("the table %s of the backup database can't be used: %w", t.name, err)
}

// explainRefusal describes an error that PostgreSQL sent. The text continues a sentence that begins with the database.
func (t *Table) explainRefusal(e *pgconn.PgError, whileCreating bool) error {
	if advice := postgres.AccessAdvice(e, t.user); advice != nil {
		return advice
	}

	switch {
	case e.Code == undefinedSchema:
		return fmt.Errorf("has no schema for the table %s (%s): run CREATE SCHEMA NAME AUTHORIZATION %s, "+
			"or correct the schema's name in the URL", t.name, e.Message, postgres.Quote(t.user))
	case e.Code == dataCorrupted:
		return fmt.Errorf("is damaged (%s): check its disk. To drop the damaged rows, run this as a superuser: "+
			"SET zero_damaged_pages = on; VACUUM FULL %s", e.Message, t.name)
	case whileCreating:
		return fmt.Errorf("has no table %s, and the user %q can't create it (%s): make that user the owner of the "+
			"database, or create the table as the manual's page about the schema shows", t.name, t.user, e.Message)
	case e.Code == insufficientPrivilege:
		return fmt.Errorf("refuses the user %q (%s): that user needs SELECT, INSERT and DELETE on the table %s, "+
			"and USAGE on its schema", t.user, e.Message, t.name)
	case e.Code == "3D000":
		return fmt.Errorf("does not exist (%s): create it, or correct its name in the URL", e.Message)
	case e.Code == "25006":
		return fmt.Errorf("is read-only (%s): use the URL of the primary server", e.Message)
	case e.Code == "53100":
		return fmt.Errorf("is full (%s): free some space, or lower KEYSTONE_CONTINUOUS_BACKUP_DAYS", e.Message)
	}
	return fmt.Errorf("reports an error: %s (SQLSTATE %s)", e.Message, e.Code)
}
