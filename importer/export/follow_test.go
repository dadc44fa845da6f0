//go:build clusters

package export_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testsource"
	"github.com/keystone-auth/keystone/store"
)

// A follower brings what changed to the copy, through a restart of the database, until it is ended.
func TestFollower(t *testing.T) {
	server := testpostgres.New(t)
	url := server.Database(t)
	s := testsource.NewState(t)
	s.Fill()
	ctx, stop := context.WithCancel(t.Context())
	reports, troubles, ended := make(chan *export.Report, 100), make(chan error, 100), make(chan error)
	f := &export.Follower{
		URL:   url,
		Every: 10 * time.Millisecond,
		Moved: func(_ context.Context, since *export.Snapshot) (bool, error) {
			now, err := s.Meta()
			then, failed := since.Store.Meta()
			if err == nil {
				err = failed
			}
			return now.Index != then.Index, err
		},
		Take:    func(context.Context) (*export.Snapshot, error) { return s.Snapshot(), nil },
		Done:    func(r *export.Report) { reports <- r },
		Trouble: func(err error) { troubles <- err },
	}

	go func() { ended <- f.Run(ctx) }()

	if r := await(t, reports); r.Changes || !r.Changed() {
		t.Errorf("the first export: %+v", r)
	}

	testsource.Rewrite(s)
	if r := await(t, reports); !r.Changes || reportOf(r, "users").Updated != 4 {
		t.Errorf("the second export: %+v", r)
	}

	server.Kill()
	s.Update(func(tx *store.Tx) {
		u := testsource.SomeUser(7)
		u.LastLogin = testsource.Instant * 2
		tx.PutUser(u)
		tx.PutFactor(iam.Factor{
			User: testsource.SomeUser(8).ID,
			ID:   testsource.ID(999),
			Kind: iam.FactorEmail,
		}) // the user's own row stays the same
	})

	if err := await(t, troubles); !strings.Contains(err.Error(), "does not answer") && !strings.Contains(err.Error(), "lost") {
		t.Errorf("while the database is away: %v", err)
	}

	server.Start(t)
	if r := await(t, reports); !r.Changes || reportOf(r, "users").Updated != 1 {
		t.Errorf("the third export: %+v", r)
	}

	fresh := testpostgres.Database(t)
	testsource.MustExport(t, fresh, s.Snapshot(), export.Options{})

	if diff := cmp.Diff(testsource.Contents(t, fresh), testsource.Contents(t, url)); diff != "" {
		t.Errorf("the copy (-want +got):\n%s", diff)
	}

	stop()
	if err := await(t, ended); err != nil {
		t.Errorf("it was ended: %v", err)
	}
}

// A first export that fails ends it at once, and so does what a second try does not mend.
func TestFollowerEnds(t *testing.T) {
	s, url := testsource.NewState(t), testpostgres.Database(t)
	s.Fill()
	f := &export.Follower{
		URL:     url,
		Every:   time.Millisecond,
		Moved:   func(context.Context, *export.Snapshot) (bool, error) { return true, nil },
		Take:    func(context.Context) (*export.Snapshot, error) { return s.Snapshot(), nil },
		Trouble: func(err error) { t.Errorf("told of %v", err) },
	}

	f.Done = func(*export.Report) { // somebody else exports a later state
		s.Update(func(tx *store.Tx) {
			tx.PutScope(iam.Scope{ID: testsource.ID(9), Name: "late", CreatedAt: testsource.Instant})
		})
		testsource.MustExport(t, url, s.Snapshot(), export.Options{})
		testsource.Exec(t, url, "UPDATE keystone_export SET log_index = log_index + 100")
	}
	if err := f.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "newer data") {
		t.Errorf("got %v", err)
	}

	f.URL = strings.Replace(url, "/test_", "/missing_", 1)
	if err := f.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "does not exist") {
		t.Errorf("got %v", err)
	}
}

func await[T any](t *testing.T, from <-chan T) T {
	t.Helper()
	select {
	case v := <-from:
		return v
	case <-time.After(time.Minute):
		t.Fatal("nothing came in a minute")
		panic("unreachable")
	}
}
