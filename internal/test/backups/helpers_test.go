//go:build clusters

package backups_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/ops/backuptable"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// round replaces the ten seconds between two batches.
const round = 100 * time.Millisecond

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// poll is testwait.Poll at a pace that leaves the processor to the nodes.
func poll(t *testing.T, what string, done func() error) {
	t.Helper()
	pace := time.NewTicker(round)
	defer pace.Stop()

	testwait.Poll(t, what, func() error {
		err := done()
		if err != nil {
			<-pace.C
		}
		return err
	})
}

func backingUpTo(url string) func(*node.Config) {
	return func(c *node.Config) {
		c.ContinuousBackup = continuous.Config{
			Connect:     func() continuous.Table { return backuptable.OpenPrimary(url) },
			Destination: backuptable.Destination(url),
			Round:       round,
		}
	}
}

// database is a destination, as somebody with a recovery kit sees it.
type database struct {
	t      *testing.T
	url    string
	secret secret.ClusterSecret
}

// start returns a cluster whose first full backup has passed its test.
func start(t *testing.T, size int, more ...func(*node.Config)) (*testcluster.Cluster, database) {
	t.Helper()
	return startOn(t, testpostgres.Database(t), size, more...)
}

func startOn(t *testing.T, url string, size int, more ...func(*node.Config)) (*testcluster.Cluster, database) {
	t.Helper()
	c := testcluster.StartWith(t, size, func(config *node.Config) {
		backingUpTo(url)(config)
		for _, change := range more {
			change(config)
		}
	})

	db := database{t: t, url: url, secret: c.Nodes[0].Config().Secret}
	awaitStatus(t, c.Nodes[0], func(s api.ContinuousBackup) bool { return !s.TestedAt.IsZero() })
	return c, db
}

func awaitStatus(t *testing.T, n *testcluster.Node, wanted func(api.ContinuousBackup) bool) {
	t.Helper()
	operator := n.Operator()
	poll(t, "the status of "+n.Name, func() error {
		status, err := operator.BackupStatus(t.Context())
		if err == nil && !wanted(*status.Continuous) {
			err = fmt.Errorf("%+v", *status.Continuous)
		}
		return err
	})
}

func (db database) connect() *pgx.Conn {
	db.t.Helper()
	conn, err := pgx.Connect(db.t.Context(), db.url)
	check(db.t, err)
	return conn
}

func (db database) exec(sql string, args ...any) {
	db.t.Helper()
	conn := db.connect()
	defer conn.Close(db.t.Context())

	_, err := conn.Exec(db.t.Context(), sql, args...)
	check(db.t, err)
}

func (db database) number(sql string, args ...any) (n int64) {
	db.t.Helper()
	conn := db.connect()
	defer conn.Close(db.t.Context())

	check(db.t, conn.QueryRow(db.t.Context(), sql, args...).Scan(&n))
	return n
}

func (db database) chains() int64 {
	return db.number("SELECT count(DISTINCT chain_id) FROM keystone_backups WHERE kind = 'full'")
}

// extract checks that a refusal leaves nothing behind, and that a restore would accept a success.
func (db database) extract(until time.Time, chainID string) (file string, out continuous.Extracted, err error) {
	db.t.Helper()
	table := backuptable.Open(db.url)
	defer table.Close()

	folder := db.t.TempDir()
	file = filepath.Join(folder, "extract.ksb")
	out, err = continuous.Extract{
		Table:   table,
		Secrets: []secret.ClusterSecret{db.secret},
		Until:   until,
		ChainID: chainID,
		File:    file,
		Scratch: folder,
		Release: "test",
	}.Run(db.t.Context())

	if err == nil {
		check(db.t, testcluster.ErrorOf(backup.VerifyRestores(file, backup.ClusterKey(db.secret), folder, db.secret)))
	} else if left, _ := os.ReadDir(folder); len(left) > 0 {
		db.t.Errorf("a refused extract (%v) has left %v", err, left)
	}
	return file, out, err
}

func (db database) list() continuous.Listing {
	db.t.Helper()
	table := backuptable.Open(db.url)
	defer table.Close()

	listing, err := continuous.List(db.t.Context(), table, []secret.ClusterSecret{db.secret})
	check(db.t, err)
	return listing
}

// awaitExtract waits until an extract has the state hash of the cluster's leader.
func (db database) awaitExtract(c *testcluster.Cluster) (file string, out continuous.Extracted) {
	db.t.Helper()
	poll(db.t, "no extract has the cluster's state", func() (err error) {
		if file, out, err = db.extract(time.Time{}, ""); err != nil {
			return err
		}

		state, err := c.Leader().Running().Store().Meta()
		if err == nil && (out.Index != state.Index || out.StateHash != fmt.Sprintf("%x", state.Hash)) {
			err = fmt.Errorf("got the state at entry %d, want that at entry %d", out.Index, state.Index)
		}
		return err
	})
	return file, out
}

// restore prepares a cluster of one node from an extract, with the secret and the settings of another node.
func (db database) restore(file string, like *testcluster.Node, more ...func(*node.Config)) *testcluster.Cluster {
	db.t.Helper()
	c := testcluster.Prepare(db.t, 1, func(config *node.Config) {
		testcluster.RestoreAs(like)(config)
		for _, change := range more {
			change(config)
		}
	})

	check(db.t, testcluster.ErrorOf(node.Restore(c.Nodes[0].Config(), file, backup.ClusterKey(db.secret), false)))
	c.Start()
	return c
}

func stopAll(c *testcluster.Cluster) {
	for _, n := range c.Nodes {
		n.Stop()
	}
}

func findingsOf(t *testing.T, n *testcluster.Node) map[string]api.Finding {
	t.Helper()
	checkup, err := n.Operator().Doctor(t.Context())
	check(t, err)

	findings := map[string]api.Finding{}
	for _, f := range checkup.Findings {
		findings[f.Code] = f
	}
	return findings
}

// awaitFinding waits for a finding that has the text in a subject, if a text is given.
func awaitFinding(t *testing.T, n *testcluster.Node, code, text string) {
	t.Helper()
	poll(t, "the doctor does not report "+code, func() error {
		f, found := findingsOf(t, n)[code]
		mentions := slices.ContainsFunc(f.Subjects, func(subject string) bool { return strings.Contains(subject, text) })
		if !found || (text != "" && !mentions) {
			return fmt.Errorf("got %+v, want %q", f, text)
		}
		return nil
	})
}

func awaitNoFinding(t *testing.T, n *testcluster.Node, codes ...string) {
	t.Helper()
	poll(t, "the doctor still reports", func() error {
		findings := findingsOf(t, n)
		for _, code := range codes {
			if f, found := findings[code]; found {
				return errors.New(code + " " + strings.Join(f.Subjects, ", "))
			}
		}
		return nil
	})
}
