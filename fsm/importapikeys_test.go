package fsm

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func keyRow(n int, owner iam.ID, application string) ImportedAPIKey {
	return ImportedAPIKey{APIKey: iam.APIKey{ID: id('k', n), Owner: owner, ClientID: application, Name: "old", Digest: digest(700 + n)}}
}

func keyRows(rows ...ImportedAPIKey) ImportBatch { return ImportBatch{APIKeys: rows} }

func namesOfKeys(rows ...ImportedAPIKey) (names []ImportedKey) {
	for _, row := range rows {
		names = append(names, ImportedKey{iam.ImportAPIKey, idOfImportedKey(row)})
	}
	return names
}

func (m *machine) importedKeyWorks(row ImportedAPIKey) bool {
	return m.keyWorks(&CreateAPIKey{Key: row.APIKey})
}

func TestFatesOfAnImportedKey(t *testing.T) {
	cat, job := theirs(3, "cat", "h"), tool(2, "tool", "h")
	ofCat, ofJob := keyRow(1, cat.User.ID, "app"), keyRow(2, iam.ID{}, "tool")
	ofJob.Service = true

	owners := func(change func(*iam.User, *iam.Client)) ImportBatch {
		user, client := cat, job
		change(&user.User, &client.Client)
		return ImportBatch{Users: []ImportedUser{user}, Clients: []ImportedClient{client}}
	}
	bring := func(batch ImportBatch) func(*importer) { return func(s *importer) { s.bring(batch) } }
	waitDays := func(days time.Duration) func(*importer) {
		return func(s *importer) {
			for range days { // the cluster trusts no long gap
				s.wait(24 * time.Hour)
				s.bring(ImportBatch{})
			}
		}
	}

	steps := map[string]func(*importer){
		"present":  bring(keyRows(ofCat, ofJob)),
		"missing":  bring(ImportBatch{Paused: namesOfKeys(ofCat, ofJob)}),
		"revoked":  bring(ImportBatch{Deleted: namesOfKeys(ofCat, ofJob)}),
		"enabled":  bring(owners(func(*iam.User, *iam.Client) {})),
		"disabled": bring(owners(func(u *iam.User, c *iam.Client) { u.Active, c.Active = false, false })),
		"29d":      waitDays(29),
		"31d":      waitDays(31),
		"new-secret": bring(ImportBatch{
			Users:   []ImportedUser{with(theirs(3, "cat", "h2"), func(u *iam.User) { u.PasswordChangedAt++ })},
			Clients: []ImportedClient{tool(2, "tool", "h2")},
		}),
		"disabled-and-narrowed": bring(owners(func(u *iam.User, c *iam.Client) {
			u.Active, u.Outsider = false, true
			c.Active, c.Grants = false, []string{iam.GrantRefreshToken}
		})),
		"locked-down": func(s *importer) {
			s.do(&LockDownUser{ID: cat.User.ID})
			s.do(&LockDownClient{ID: job.Client.ID})
		},
		"given-away": bring(keyRows(keyRow(1, bob, "app"), keyRow(2, bob, "app"))),
		"revoked-elsewhere": func(s *importer) {
			s.do(&ImportBatch{Source: "s2", Cursor: "c", OnConflict: iam.ConflictSkip, Deleted: namesOfKeys(ofCat, ofJob)})
		},
	}

	for story, want := range map[string]string{
		"new-secret":                            "works",
		"missing":                               "paused",
		"missing 29d present":                   "works",
		"missing 29d present 29d":               "works",
		"missing 31d present":                   "ended",
		"missing revoked present":               "ended",
		"missing locked-down":                   "ended",
		"disabled":                              "paused",
		"disabled present":                      "paused",
		"disabled 29d enabled 29d":              "works",
		"disabled 31d enabled present":          "ended",
		"disabled missing enabled":              "paused",
		"disabled missing present enabled":      "works",
		"missing disabled enabled present":      "works",
		"disabled-and-narrowed enabled present": "ended",
		"given-away":                            "paused",
		"given-away present":                    "works",
		"revoked-elsewhere present":             "ended",
	} {
		s := importInto(peopled(t))
		for step := range strings.FieldsSeq("enabled present " + story) {
			steps[step](s)
		}

		for owner, row := range map[string]ImportedAPIKey{"person": ofCat, "service": ofJob} {
			got := "ended"
			s.view(func(r *store.Reader) {
				if k, isStored := r.APIKey(row.ID); isStored && !access.APIKeyEnded(s.latest(r), k) {
					got = "paused"
				}
			})
			if s.importedKeyWorks(row) {
				got = "works"
			}

			if got != want {
				t.Errorf("%s: the %s's key: got %s, want %s", story, owner, got, want)
			}
		}
	}
}

func TestOnlyImportedKeysOutlastANewPassword(t *testing.T) {
	s := importInto(peopled(t))
	s.bring(people(theirs(3, "cat", "h")))
	own := keyForApplication(id('u', 3), "app")
	s.do(own)

	s.bring(people(with(theirs(3, "cat", "h2"), func(u *iam.User) { u.PasswordChangedAt++ })))
	if s.keyWorks(own) {
		t.Error("a key that was made in Keystone still works")
	}
}

func TestPausedKeysLeaveRoomButStayBounded(t *testing.T) {
	cat := theirs(3, "cat", "h")
	s := importInto(peopled(t))
	s.bring(people(cat))

	var generations [4][]ImportedAPIKey
	for g := range generations {
		for n := range iam.MaxAPIKeys {
			generations[g] = append(generations[g], keyRow(g*iam.MaxAPIKeys+n+1, cat.User.ID, "app"))
		}

		batch := keyRows(generations[g]...)
		batch.Paused = namesOfKeys(generations[max(0, g-1)]...)
		s.wait(time.Minute)
		if line, out := s.bring(batch); out.Created != iam.MaxAPIKeys {
			t.Fatalf("generation %d: %s", g, line)
		}
	}

	if line, out := s.bring(keyRows(generations[2][0])); out.Refused != 1 {
		t.Errorf("a key returns to an owner without room: %s", line)
	}

	s.do(&LockDownUser{ID: cat.User.ID})
	s.view(func(r *store.Reader) {
		if left := len(r.AllAPIKeys()); left != 0 {
			t.Errorf("%d keys have outlasted a lock-down", left)
		}
	})
}

func TestKeyThatEndedElsewhereNeverArrives(t *testing.T) {
	row := keyRow(1, id('u', 3), "app")
	for _, forGood := range []bool{false, true} {
		s := importInto(peopled(t))
		s.bring(ImportBatch{Users: []ImportedUser{theirs(3, "cat", "h")}, Deleted: namesOfKeys(row), KeysEndForGood: forGood})
		s.bring(keyRows(row))

		if s.importedKeyWorks(row) == forGood {
			t.Errorf("ended for good: %t, and works: %[1]t", forGood)
		}
	}
}
