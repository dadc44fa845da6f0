package store

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"
)

// mustFind asks as a command does, which is the only way through the filter.
func mustFind(t *testing.T, s *Store, names ...string) {
	t.Helper()
	update(t, s, func(tx *Tx) {
		for _, name := range names {
			_, byName := tx.UserByUsername(name)
			if _, byEmail := tx.UserByEmail(name + "@example.org"); !byName || !byEmail {
				t.Errorf("%s is found by name: %v, by address: %v", name, byName, byEmail)
			}
		}
	})
}

func hasNameFilter(s *Store) bool {
	s.writing.Lock()
	defer s.writing.Unlock()
	return s.names != nil
}

// TestNameFilterHidesNobody: a name that it missed could be given to a second user.
func TestNameFilterHidesNobody(t *testing.T) {
	s := open(t)
	update(t, s, func(tx *Tx) { tx.PutUser(user(1, "in-the-file")) })
	flush(t, s)
	s.flushing.Lock() // so that the filter stays
	defer s.flushing.Unlock()

	update(t, s, func(tx *Tx) { tx.PutUser(user(2, "in-a-layer")) })
	update(t, s, func(tx *Tx) {
		tx.PutUser(user(3, "in-the-first-bulk"))
		tx.InBulk()
		_ = tx.Attempt(func() error {
			tx.DeleteUser(id(1))
			return errors.New("taken back")
		})
	})

	if !hasNameFilter(s) {
		t.Fatal("bulk has made no filter")
	}

	update(t, s, func(tx *Tx) { tx.PutUser(user(4, "later")) })
	mustFind(t, s, "in-the-file", "in-a-layer", "in-the-first-bulk", "later")

	for n := range 1000 {
		if name := fmt.Append(nil, "free", n); !s.names.rulesOut("users_by_username", name) {
			t.Errorf("%s is looked up", name)
		}
	}
}

func TestNameFilterEndsWithItsState(t *testing.T) {
	other := open(t)
	update(t, other, func(tx *Tx) { tx.PutUser(user(1, "of-a-snapshot")) })
	flush(t, other)
	path := filepath.Join(t.TempDir(), "snapshot.db")
	leave(t, other, path)

	s := open(t)
	importUsers(t, s, 2, 50)
	if err := s.Replace(path); err != nil {
		t.Fatal(err)
	}
	mustFind(t, s, "of-a-snapshot")

	importUsers(t, s, 2, 50)
	for deadline := time.Now().Add(time.Minute); hasNameFilter(s); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the filter outlasts the import")
		}
	}
}

func TestBulkThatAddsNobodyBuildsNoNameFilter(t *testing.T) {
	s := open(t)
	update(t, s, func(tx *Tx) { tx.PutUser(user(1, "ada")) })
	s.flushing.Lock() // so that a filter would stay
	defer s.flushing.Unlock()

	update(t, s, func(tx *Tx) {
		tx.InBulk()
		tx.PutUser(user(1, "lovelace"))
	})

	if hasNameFilter(s) {
		t.Error("changing a user has built the filter")
	}
	mustFind(t, s, "lovelace")
}
