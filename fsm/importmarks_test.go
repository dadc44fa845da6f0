package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func importAt(t *testing.T, commandVersion uint64) *importer {
	m := peopled(t)
	m.atVersion(commandVersion)
	return importInto(m)
}

// versionOfOldMarks is the last command version in which one mark stands for several fields.
const versionOfOldMarks = 11

// editUser changes a stored user without any consequence.
func (s *importer) editUser(id iam.ID, edit func(*iam.User)) {
	s.write(func(tx *store.Tx, _ Meta) {
		u, _ := tx.User(id)
		edit(&u)
		tx.PutUser(u)
	})
}

func attributeEdit(name string) func(*iam.User, int) {
	return func(u *iam.User, n int) {
		u.Attributes = iam.MergeAttributes(u.Attributes, map[string]string{name: fmt.Sprint(n)})
	}
}

// userEdits give a field its nth value.
var userEdits = map[string]func(u *iam.User, n int){
	"username":        func(u *iam.User, n int) { u.Username = fmt.Sprint("cat", n) },
	"email":           func(u *iam.User, n int) { u.Email = fmt.Sprint("cat", n, "@old.example") },
	"first_name":      func(u *iam.User, n int) { u.FirstName = fmt.Sprint(n) },
	"last_name":       func(u *iam.User, n int) { u.LastName = fmt.Sprint(n) },
	"display_name":    func(u *iam.User, n int) { u.DisplayName = fmt.Sprint(n) },
	"bio":             func(u *iam.User, n int) { u.Bio = fmt.Sprint(n) },
	"phone":           func(u *iam.User, n int) { u.Phone = fmt.Sprint("+493012345", n) },
	"locale":          func(u *iam.User, n int) { u.Locale = []string{"de", "fr", "it"}[n] },
	"attributes":      attributeEdit("desk"),
	"attributes 2":    attributeEdit("tier"),
	"external_id":     func(u *iam.User, n int) { u.ExternalID = fmt.Sprint(n) },
	"expires_at":      func(u *iam.User, n int) { u.ExpiresAt = epoch + 1e13 + iam.Time(n) },
	"confirmed_apart": func(u *iam.User, n int) { u.ConfirmedApart = epoch - 1e9 + iam.Time(n) },
	"directory_name":  func(u *iam.User, n int) { u.DirectoryName = fmt.Sprint("cat", n) },
}

func TestSourceChangesOnlyTheFieldThatItChanges(t *testing.T) {
	for _, firstVersion := range []uint64{versionOfOldMarks, version} {
		for _, name := range slices.Sorted(maps.Keys(userEdits)) {
			s, row := importAt(t, firstVersion), theirs(3, "cat", "h")
			editAll := func(u *iam.User, n int) {
				for _, edit := range userEdits {
					edit(u, n)
				}
			}

			editAll(&row.User, 0)
			s.bring(people(row))
			s.editUser(row.User.ID, func(u *iam.User) { editAll(u, 1) })
			want := s.userOf(row.User.ID)

			s.atVersion(version)
			s.want("+0 ~0 =1 -0 !0", people(row))

			userEdits[name](&row.User, 2)
			userEdits[name](&want, 2)
			s.view(func(r *store.Reader) {
				rec, _ := r.Imported(iam.ImportUser, row.User.ID)
				unchanged := row.UnchangedFields(rec, nil)
				for other := range userEdits {
					isChanged := strings.Fields(other)[0] == strings.Fields(name)[0]
					if slices.Contains(unchanged, strings.Fields(other)[0]) == isChanged {
						t.Errorf("after a change of %s, these are unchanged: %q", name, unchanged)
					}
				}
			})

			s.want("+0 ~1 =0 -0 !0", people(row))
			got := s.userOf(row.User.ID)
			want.Version = got.Version
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s, first imported by version %d: %s", name, firstVersion, diff)
			}
		}
	}
}

// clientEdits are userEdits for a client.
var clientEdits = map[string]func(c *iam.Client, n int){
	"name":                      func(c *iam.Client, n int) { c.Name = fmt.Sprint(n) },
	"description":               func(c *iam.Client, n int) { c.Description = fmt.Sprint(n) },
	"contact_email":             func(c *iam.Client, n int) { c.ContactEmail = fmt.Sprint(n, "@shop.example") },
	"access_token_lifetime":     func(c *iam.Client, n int) { c.AccessLifetime = int64(600 + n) },
	"refresh_token_lifetime":    func(c *iam.Client, n int) { c.RefreshLifetime = int64(6000 + n) },
	"rate_limit_per_hour":       func(c *iam.Client, n int) { c.RatePerHour = int64(100 + n) },
	"allowed_ips":               func(c *iam.Client, n int) { c.AllowedIPs = []string{fmt.Sprint("10.", n, ".0.0/16")} },
	"redirect_uris":             func(c *iam.Client, n int) { c.RedirectURIs = []string{fmt.Sprint("https://a.example/", n)} },
	"post_logout_redirect_uris": func(c *iam.Client, n int) { c.LogoutURIs = []string{fmt.Sprint("https://a.example/", n)} },
	"backchannel_logout_uri":    func(c *iam.Client, n int) { c.BackchannelURI = fmt.Sprint("https://a.example/", n) },
}

func (s *importer) editClient(id iam.ID, edit func(*iam.Client)) (c iam.Client) {
	s.write(func(tx *store.Tx, _ Meta) {
		c, _ = tx.Client(id)
		edit(&c)
		tx.PutClient(c)
	})
	return c
}

func TestSourceChangesOnlyTheFieldOfAClientThatItChanges(t *testing.T) {
	editAll := func(c *iam.Client, n int) {
		for _, edit := range clientEdits {
			edit(c, n)
		}
	}

	for _, firstVersion := range []uint64{versionOfOldMarks, version} {
		for _, name := range slices.Sorted(maps.Keys(clientEdits)) {
			s, row := importAt(t, firstVersion), tool(7, "shop", "h")
			editAll(&row.Client, 0)
			s.bring(ImportBatch{Clients: []ImportedClient{row}})
			want := s.editClient(row.Client.ID, func(c *iam.Client) { editAll(c, 1) })

			s.atVersion(version)
			s.want("+0 ~0 =1 -0 !0", ImportBatch{Clients: []ImportedClient{row}})

			clientEdits[name](&row.Client, 2)
			clientEdits[name](&want, 2)
			s.view(func(r *store.Reader) {
				rec, _ := r.Imported(iam.ImportClient, row.Client.ID)
				changed := iam.Without(slices.Collect(maps.Keys(clientEdits)), row.UnchangedFields(rec))
				if !slices.Equal(changed, []string{name}) {
					t.Errorf("after a change of %s, these have changed: %q", name, changed)
				}
			})

			s.want("+0 ~1 =0 -0 !0", ImportBatch{Clients: []ImportedClient{row}})
			got := stored(s.machine, (*store.Reader).Client, row.Client.ID)
			if names := iam.ClientFields.Differences(&want, &got); len(names) > 0 {
				t.Errorf("%s, first imported by version %d: these differ: %q", name, firstVersion, names)
			}
		}
	}
}

func TestEditsOfBothSidesDoNotOpenAClient(t *testing.T) {
	s, row := importAt(t, version), tool(7, "shop", "h")
	deck := []ImportedGroup{{Group: iam.Group{ID: id('G', 1), Name: "deck"}}}
	row.RuleRoles, row.Client.AllowedRoles = []string{"admin"}, []iam.ID{StandIn(iam.ImportRole, "admin")}
	row.RuleGroups, row.Client.AllowedGroups = []string{"deck"}, []iam.ID{StandIn(iam.ImportGroup, "deck")}
	row.Client.Grants = []string{iam.GrantAuthorizationCode, iam.GrantClientCredentials}
	row.Client.RedirectURIs = []string{"https://shop.example/a"}
	s.want("+2 ~0 =0 -0 !0", ImportBatch{Groups: deck, Clients: []ImportedClient{row}})

	row.Client.Grants = []string{iam.GrantClientCredentials}
	s.bring(ImportBatch{Clients: []ImportedClient{row}})

	s.editClient(row.Client.ID, func(c *iam.Client) { c.AllowedRoles, c.Grants = nil, nil })
	row.Client.AllowedGroups, row.Client.RedirectURIs = nil, nil
	s.bring(ImportBatch{Clients: []ImportedClient{row}})

	if c := stored(s.machine, (*store.Reader).Client, row.Client.ID); !c.Restricted() || c.AllowsGrant(iam.GrantPassword) {
		t.Errorf("the client is %+v", c)
	}
}

func TestSourceChangesOnlyTheTextOfAScopeThatItChanges(t *testing.T) {
	for _, firstVersion := range []uint64{versionOfOldMarks, version} {
		s := importAt(t, firstVersion)
		scope := iam.Scope{ID: id('P', 1), Name: "read:orders", Description: "there", Resource: "orders"}
		s.bring(ImportBatch{Scopes: []iam.Scope{scope}})

		edited := stored(s.machine, (*store.Reader).Scope, scope.ID)
		edited.Description = "here"
		s.write(func(tx *store.Tx, _ Meta) { tx.PutScope(edited) })

		s.atVersion(version)
		s.want("+0 ~0 =1 -0 !0", ImportBatch{Scopes: []iam.Scope{scope}})
		scope.Resource = "sales"
		s.want("+0 ~1 =0 -0 !0", ImportBatch{Scopes: []iam.Scope{scope}})

		if got := stored(s.machine, (*store.Reader).Scope, scope.ID); got.Description != "here" || got.Resource != "sales" {
			t.Errorf("first imported by version %d: %+v", firstVersion, got)
		}
	}
}

func TestChangedRowConvertsItsRecord(t *testing.T) {
	s, row := importAt(t, versionOfOldMarks), theirs(3, "cat", "h")
	row.User.LastName, row.User.Locale = "Hill", "de"
	dan := with(theirs(4, "dan", "h"), func(u *iam.User) { u.FirstName = "Dan" })
	s.bring(people(row, dan))
	s.atVersion(version)

	edit := func(u *iam.User) { u.Bio, u.Locale = "here", "fr" }
	s.editUser(row.User.ID, edit)

	// A refused row with other texts must not make the usual row look changed.
	s.bring(people(with(row, func(u *iam.User) { u.Username, u.LastName = "dan", "Other" })))

	for _, step := range []struct{ lastName, want string }{
		{"Hill", "Hill here fr"},
		{"Dale", "Dale here fr"},
	} {
		row.User.LastName = step.lastName
		s.bring(people(row))
		if u := s.userOf(row.User.ID); u.LastName+" "+u.Bio+" "+u.Locale != step.want {
			t.Errorf("got %+v, want %s", u.Profile, step.want)
		}
	}

	// An old mark can't tell which of its fields has changed, so the source gives them all, once.
	for _, step := range []struct{ lastName, want string }{{"Hill", "Hill  fr"}, {"Dale", "Dale here fr"}} {
		s.editUser(dan.User.ID, edit)
		dan.User.LastName = step.lastName
		s.bring(people(dan))
		if u := s.userOf(dan.User.ID); u.LastName+" "+u.Bio+" "+u.Locale != step.want {
			t.Errorf("got %+v, want %s", u.Profile, step.want)
		}
	}
}

func TestAttributeThatBothSidesRemovedCanReturn(t *testing.T) {
	s, row := importAt(t, version), theirs(3, "cat", "h")
	withDesk := with(row, func(u *iam.User) { u.Attributes = map[string]string{"desk": "7"} })

	s.bring(people(withDesk))
	s.view(func(r *store.Reader) {
		if rec, _ := r.Imported(iam.ImportUser, row.User.ID); rec.Brought("attributes.desk", "7") {
			t.Error("the attribute of an export counts as the source's own")
		}
	})

	s.editUser(row.User.ID, func(u *iam.User) { u.Attributes = nil })
	s.bring(people(row))
	s.bring(people(withDesk))

	if u := s.userOf(row.User.ID); u.Attributes["desk"] != "7" {
		t.Errorf("the attributes are %v", u.Attributes)
	}
}

func TestFieldsHaveMarksOfTheirOwn(t *testing.T) {
	check := func(names []string) {
		var rec iam.Imported
		for _, name := range append(names, timesField) {
			if rec.Mark(name) != iam.NoValue {
				t.Errorf("the mark of %s has the key of another field: rename the new one", name)
			}
			rec.SetMark(name, iam.Mark{})
		}
	}

	check(goNamesOf(iam.UserFields))
	check(goNamesOf(iam.ClientFields))
}

func goNamesOf[R any](fields iam.Fields[R]) (names []string) {
	for i := range fields {
		names = append(names, fields[i].Go)
	}
	return names
}

func TestOldLayoutsHaveTheFieldsOfTheirMarks(t *testing.T) {
	if len(oldUserDetails) != len(userDetails) || len(oldClientDetails) != len(clientDetails) {
		t.Error("a detail has no place in its layout")
	}

	users := slices.Concat(slices.Concat(oldUserParts...), slices.Concat(oldUserDetails...))
	clients := slices.Concat(slices.Concat(oldClientParts...), slices.Concat(oldClientDetails...))
	unknown := slices.Concat(iam.Without(users, goNamesOf(iam.UserFields)), iam.Without(clients, goNamesOf(iam.ClientFields)))
	if unknown = iam.Without(unknown, []string{timesField}); len(unknown) > 0 {
		t.Errorf("these fields were renamed, so their stored marks no longer count: %q", unknown)
	}
}

func TestRecordOfAUserStaysSmall(t *testing.T) {
	row := theirs(3, "cat", "h", "user")
	row.User.FirstName, row.User.LastName, row.User.ExternalID = "Cat", "Hill", "48213"

	for name, batch := range map[string]ImportBatch{
		"database": {NamesFields: true},
		"file":     {PartialFields: []string{"first_name", "last_name"}},
	} {
		batch.Users = []ImportedUser{row}
		sizeAt := func(commandVersion uint64) (size int) {
			s := importAt(t, commandVersion)
			s.bring(batch)
			s.view(func(r *store.Reader) {
				rec, _ := r.Imported(iam.ImportUser, row.User.ID)
				size = len(store.Encode(&rec))
			})
			return size
		}

		before, now := sizeAt(versionOfOldMarks), sizeAt(version)
		t.Logf("%s: %d bytes, and %d before", name, now, before)
		if now > 150 {
			t.Errorf("the record of a row from a %s has %d bytes", name, now)
		}
	}
}
