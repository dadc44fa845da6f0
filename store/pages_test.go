package store

import (
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/keystone-auth/keystone/internal/iam"
)

// TestFreePagesAreKept: a file that was closed says which pages are free, and goes on as one that does not.
func TestFreePagesAreKept(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state.db")
	for round := range byte(3) {
		s, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}

		before, err := s.Stats()
		if err != nil {
			t.Fatal(err)
		}
		if round > 0 && before.FreePages == 0 {
			t.Error("no page is known to be free")
		}

		for n := range byte(20) {
			update(t, s, func(tx *Tx) { tx.PutUser(user(n+1, string(rune('a'+n)))) })
			update(t, s, func(tx *Tx) { tx.DeleteUser(id(n + 1)) })
		}

		check(t, s)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}

		kept := false
		db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, PreLoadFreelist: true})
		if err != nil {
			t.Fatal(err)
		}

		err = db.View(func(tx *bolt.Tx) error {
			for page := 0; ; page++ {
				info, err := tx.Page(page)
				if err != nil || info == nil {
					return err
				}
				kept = kept || info.Type == "freelist"
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := db.Close(); err != nil {
			t.Fatal(err)
		}
		if !kept {
			t.Error("the file does not say which pages are free")
		}
	}
}

func TestAuditEntriesFillTheirPages(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state.db")
	s := openAt(t, path)
	update(t, s, func(tx *Tx) {
		for range 2000 {
			tx.AppendAudit(iam.AuditEntry{
				At:        1,
				Type:      "browser.started",
				Result:    iam.AuditSuccess,
				UserAgent: strings.Repeat("a", 100),
			})
		}
	})
	if fill := closeAndMeasureAuditFill(t, s); fill < 0.93 {
		t.Errorf("new pages are %.2f full", fill)
	}

	s = openAt(t, path)
	if err := s.Compact(func(int64) error { return nil }); err != nil {
		t.Fatal(err)
	}
	if fill := closeAndMeasureAuditFill(t, s); fill < 0.93 {
		t.Errorf("compacted pages are %.2f full", fill)
	}
}

func closeAndMeasureAuditFill(t *testing.T, s *Store) float64 {
	t.Helper()
	check(t, s)

	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	db, err := bolt.Open(s.path, 0o600, &bolt.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()

	var stats bolt.BucketStats
	err = db.View(func(tx *bolt.Tx) error {
		stats = tx.Bucket([]byte(audit.bucket)).Stats()
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return float64(stats.LeafInuse) / float64(stats.LeafAlloc)
}
