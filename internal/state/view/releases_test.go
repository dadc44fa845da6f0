package view_test

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

func TestReleaseIsCachedOnlyForItsKeyAndState(t *testing.T) {
	f := build(t)
	release := view.Release{User: f.person.ID, Client: &website, Session: iam.NewID(), Form: "a"}
	isKnown := func(r view.Release) bool {
		text, known := f.view.KnownRelease(r, f.Now())
		return known && text == f.person.Username
	}
	read := func(meanwhile ...store.Change) {
		_, err := f.view.ReadRelease(release, f.Now(), func(_ *store.Reader, s *access.Subject) ([]byte, bool) {
			f.view.Commit(meanwhile)
			return []byte(s.User.Username), true
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	if read(store.Change{Row: f.person}); isKnown(release) {
		t.Error("a text has outlived a write to its person while it was rendered")
	}
	if read(); !isKnown(release) {
		t.Fatal("the text is not cached")
	}

	changed := website
	changed.Version++
	for name, other := range map[string]view.Release{
		"person":  {User: iam.NewID(), Client: &website, Session: release.Session, Form: "a"},
		"version": {User: f.person.ID, Client: &changed, Session: release.Session, Form: "a"},
		"client":  {User: f.person.ID, Session: release.Session, Form: "a"},
		"session": {User: f.person.ID, Client: &website, Form: "a"},
		"form":    {User: f.person.ID, Client: &website, Session: release.Session, Form: "b"},
	} {
		if isKnown(other) {
			t.Errorf("another %s gets the text", name)
		}
	}
}
