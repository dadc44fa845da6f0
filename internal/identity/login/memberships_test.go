package login_test

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/test/testlogin"
	"github.com/keystone-auth/keystone/store"
)

func TestSlowAnswerOfARoundGivesNothingBack(t *testing.T) {
	for _, version := range []uint64{fsm.OldestVersion, fsm.Version()} {
		s, people := testlogin.New(t)
		people.Federation = &federation.Service{Now: s.Now, Log: slog.New(slog.DiscardHandler)}
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}

		_, err := s.Store.Update(func(tx *store.Tx) error { tx.Meta.Needs = version; return nil })
		must(err)

		directory := iam.Provider{ID: iam.NewID(), Name: "ldap", Title: "Directory", Kind: iam.ProviderLDAP, ClientID: "cn=x"}
		directory.Issuer, directory.SyncGroups = "ldaps://127.0.0.1", true
		directory.Directory = &iam.Directory{Base: "dc=example"}
		roles := map[string]iam.ID{"editor": iam.NewID(), "clerk": iam.NewID()}
		for name, id := range roles {
			s.Must(t, &fsm.PutRole{Role: iam.Role{ID: id, Name: name}})
			directory.Directory.Groups = append(directory.Directory.Groups, iam.DirectoryGroup{DN: "cn=" + name, Role: id})
		}
		s.Must(t, &fsm.PutProvider{Provider: directory})

		link := iam.Link{Provider: directory.ID, Subject: "entryUUID:1"}
		lena, err := people.SignUp(t.Context(), fsm.Origin{}, login.SignUp{Link: link, Email: "lena@example.org"})
		must(err)

		// ask returns the step that applies the answer. Without groups, the person is missing.
		ask := func(groups ...string) (apply func(want string)) {
			owner, err := people.AccountOwner(lena)
			must(err)
			meta, err := s.Store.Meta()
			must(err)

			standing := federation.Standing{Present: len(groups) > 0}
			for _, name := range groups {
				standing.Roles = append(standing.Roles, roles[name])
				standing.Groups = append(standing.Groups, federation.Group{Key: "cn=" + name, Name: name + "s"})
			}

			return func(want string) {
				t.Helper()
				must(people.ApplyStanding(t.Context(), owner, standing, meta.Index))
				must(s.Store.View(func(r *store.Reader) error {
					u, _ := r.User(lena.ID)
					if got := fmt.Sprint(access.GroupNames(r, u.Groups), access.RoleNames(r, u.Roles)); got != want {
						t.Errorf("version %d: Lena has %s, want %s", version, got, want)
					}
					return nil
				}))
			}
		}

		ask("editor", "clerk")("[clerks editors] [clerk editor user]")

		slow, slower := ask("editor", "clerk"), ask("editor")
		ask("clerk")("[clerks] [clerk user]")
		slow("[clerks] [clerk user]")
		slower("[] [user]")

		// The next round gives again, also if its own answer has just ended a suspension.
		ask()("[] [user]")
		ask("editor")("[editors] [editor user]")
	}
}
