package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// catIn returns the row of cat. Names with a capital letter are groups.
func catIn(names ...string) ImportedUser {
	row := theirs(3, "cat", "h")
	for _, name := range names {
		if name == strings.ToLower(name) {
			row.Roles = append(row.Roles, name)
		} else {
			row.Groups = append(row.Groups, name)
		}
	}
	return row
}

// withLists has the roles a, b and c, and the groups A, B and C.
func withLists(t *testing.T, commandVersion uint64) *importer {
	s := importInto(peopled(t))
	if commandVersion != version {
		s.atVersion(commandVersion)
	}

	var rows ImportBatch
	for i, name := range []string{"a", "b", "c"} {
		rows.Roles = append(rows.Roles, importedRole(11+i, name))
		rows.Groups = append(rows.Groups, importedGroupWith(11+i, strings.ToUpper(name)))
	}

	s.bring(rows)
	return s
}

// regrant takes the role and group "a" from cat, and gives those named "c".
func (s *importer) regrant() {
	s.do(s.changedAccount(id('u', 3), func(u *iam.User) {
		u.Roles = append(without(u.Roles, id('r', 11)), id('r', 13))
		u.Groups = append(without(u.Groups, id('g', 11)), id('g', 13))
	}))
}

func (s *importer) wantCatIn(want string) {
	s.Helper()
	u := s.userOf(id('u', 3))

	var names []string
	s.view(func(r *store.Reader) {
		for _, id := range slices.Concat(u.Groups, u.Roles) {
			role, _ := r.Role(id)
			group, _ := r.Group(id)
			names = append(names, role.Name+group.Name)
		}
	})

	if got := strings.Join(slices.Sorted(slices.Values(names)), " "); got != want {
		s.Errorf("cat is in %q, want %q", got, want)
	}
}

func TestSourceChangesOnlyTheMembershipThatItChanges(t *testing.T) {
	s := withLists(t, version)
	s.bring(people(catIn("a", "A")))
	s.regrant()

	s.bring(people(catIn("a", "b", "A", "B")))
	s.wantCatIn("B C b c")

	// A row that is held back for a while gives nothing back.
	s.bring(ImportBatch{Users: []ImportedUser{catIn()}, WithholdGains: true})
	s.wantCatIn("C c")
	s.bring(people(catIn("a", "b", "A", "B")))
	s.wantCatIn("B C b c")

	s.bring(people(catIn("c", "C")))
	s.wantCatIn("C c")
	s.bring(people(catIn("a", "A")))
	s.wantCatIn("A a")
	s.check()
}

func TestRecordOfAnEarlierReleaseLearnsItsLists(t *testing.T) {
	for _, firstVersion := range []uint64{versionOfOldMarks, version - 1} {
		for hasLearned, want := range map[bool]string{true: "C c", false: "A C a c"} {
			s := withLists(t, firstVersion)
			s.bring(people(catIn("a", "b", "A", "B")))
			s.regrant()
			s.atVersion(version)

			if hasLearned {
				s.want("+0 ~0 =1 -0 !0", people(catIn("a", "b", "A", "B")))
			}
			s.bring(people(catIn("a", "A")))
			s.wantCatIn(want)
		}
	}
}

func TestChangedRolesBringBackNoDefaultRole(t *testing.T) {
	s := withLists(t, version)
	s.editSettings(func(settings *iam.Settings) { settings.ImportDefaultRole = true })
	s.bring(people(catIn("a")))
	s.wantCatIn("a user")

	s.do(s.changedAccount(id('u', 3), func(u *iam.User) { u.Roles = without(u.Roles, roleUser) }))
	s.bring(people(catIn("a", "b")))
	s.wantCatIn("a b")
}

func TestNewcomersMembershipsAreAudited(t *testing.T) {
	s := withLists(t, version)
	s.wantEntries("one", people(catIn("a", "A")), "user.roles_changed +a", "user.groups_changed +A", "user.created")

	for n, guard := range []func(*iam.Group){
		func(g *iam.Group) { g.Protected = true },
		func(g *iam.Group) { g.Protected, g.SecondPerson = false, true },
		func(g *iam.Group) { g.MaxMembership = int64(time.Hour.Seconds()) },
	} {
		guarded := importedGroupWith(20+n, fmt.Sprint("Guarded", n))
		guard(&guarded.Group)
		s.bring(ImportBatch{Groups: []ImportedGroup{guarded}})

		var rows []ImportedUser
		for i := range bulkRows {
			rows = append(rows, theirs(50+n*bulkRows+i, fmt.Sprint("person", n, "-", i), "h", "a"))
		}
		rows[7].Groups = []string{guarded.Group.Name}

		got := entriesOf(s.machine, "s1", func() { s.bring(people(rows...)) })
		if !slices.Contains(got, "user.groups_changed +"+guarded.Group.Name) || len(got) > 4 {
			t.Errorf("%s: %q", guarded.Group.Name, got)
		}
	}
}

func TestRecordGrowsLittleForEachMembership(t *testing.T) {
	for _, names := range [][]string{nil, {"a"}, {"a", "A"}, {"a", "b", "c", "A", "B", "C"}} {
		sizeAt := func(commandVersion uint64) (size int) {
			s := withLists(t, commandVersion)
			s.bring(people(catIn(names...)))
			s.view(func(r *store.Reader) {
				rec, _ := r.Imported(iam.ImportUser, id('u', 3))
				size = len(store.Encode(&rec))
			})
			return size
		}

		growth := sizeAt(version) - sizeAt(version-1)
		t.Logf("%d memberships: %d bytes more", len(names), growth)
		if growth > 20*len(names) {
			t.Errorf("%d memberships need %d bytes", len(names), growth)
		}
	}
}
