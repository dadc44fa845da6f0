package fsm

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func clerkRow(n int, scopes ...string) ImportBatch {
	rows := roleRow(n, "clerk")
	rows.Roles[0].Scopes = scopes
	return rows
}

func pausedRow(kind iam.ImportKind, id iam.ID) ImportBatch {
	return ImportBatch{Paused: []ImportedKey{{kind, id}}}
}

// withClerk imports the role clerk with the scopes read:a and read:b. An administrator then replaces read:b by read:c.
func withClerk(t *testing.T) (s *importer, wantScopes func(...string)) {
	m := peopled(t)
	s = importInto(m)
	s.bring(ImportBatch{Scopes: []iam.Scope{
		{ID: id('S', 1), Name: "read:a"}, {ID: id('S', 2), Name: "read:b"}, {ID: id('S', 3), Name: "read:c"},
	}})
	s.bring(clerkRow(1, "read:a", "read:b"))

	role := stored(m, (*store.Reader).Role, id('R', 1))
	role.Scopes = []iam.ID{id('S', 1), id('S', 3)}
	m.do(&PutRole{Role: role, IfVersion: role.Version})

	return s, func(want ...string) {
		t.Helper()
		m.view(func(r *store.Reader) {
			role, _ := r.Role(id('R', 1))
			if got := slices.Sorted(slices.Values(r.ScopeNames(role.Scopes))); !slices.Equal(got, want) {
				t.Errorf("the role has %v, want %v", got, want)
			}
		})
	}
}

func TestRoleKeepsItsOwnScopesThroughAChangedRow(t *testing.T) {
	s, wantScopes := withClerk(t)
	s.bring(clerkRow(1))
	wantScopes("read:c")
	s.bring(clerkRow(1, "read:b"))
	wantScopes("read:b", "read:c")
}

func TestRoleKeepsItsOwnScopesWhenItsRowGetsTheFirst(t *testing.T) {
	s := importInto(peopled(t))
	s.bring(ImportBatch{Scopes: []iam.Scope{{ID: id('S', 1), Name: "read:a"}, {ID: id('S', 2), Name: "read:b"}}})
	s.bring(clerkRow(1))

	role := stored(s.machine, (*store.Reader).Role, id('R', 1))
	role.Scopes = []iam.ID{id('S', 1)}
	s.do(&PutRole{Role: role, IfVersion: role.Version})

	s.bring(clerkRow(1, "read:b"))
	if got := stored(s.machine, (*store.Reader).Role, role.ID).Scopes; len(got) != 2 {
		t.Errorf("the role has the scopes %v", got)
	}
}

func TestPausedRoleComesBackWhole(t *testing.T) {
	s, wantScopes := withClerk(t)
	last := 1
	for _, next := range []int{1, 2, 3, 1} {
		s.bring(pausedRow(iam.ImportRole, id('R', last)))
		wantScopes("read:c")

		inDoubt := clerkRow(last, "read:a", "read:b")
		inDoubt.WithholdGains = true
		s.bring(inDoubt)
		wantScopes("read:c")

		s.bring(clerkRow(next, "read:a", "read:b"))
		wantScopes("read:a", "read:c")
		last = next
	}

	s.bring(pausedRow(iam.ImportRole, id('R', 1)))
	s.bring(clerkRow(2, "read:b"))
	wantScopes("read:b", "read:c")
	s.want("+0 ~0 =0 -1 !0", deletedRoleRow(2))
	s.check()
}

func TestPausedGroupLosesOnlyWhatItsRowGave(t *testing.T) {
	s := importInto(peopled(t))
	team := ImportedGroup{Group: iam.Group{ID: id('G', 2), Name: "Team"}, Roles: []string{"clerk"}, Parents: []string{"All"}}
	rows := roleRow(1, "clerk")
	rows.Groups = []ImportedGroup{{Group: iam.Group{ID: id('G', 1), Name: "All"}}, team}
	s.bring(rows)
	s.bring(roleRow(2, "own"))
	s.regroup(team.Group.ID, func(g *iam.Group) { g.Roles = append(g.Roles, id('R', 2)) })

	s.bring(pausedRow(iam.ImportGroup, team.Group.ID))
	if g := stored(s.machine, (*store.Reader).Group, team.Group.ID); !slices.Equal(g.Roles, []iam.ID{id('R', 2)}) || len(g.Parents) > 0 {
		t.Errorf("while it is paused: %+v", g)
	}

	s.bring(rows)
	if g := stored(s.machine, (*store.Reader).Group, team.Group.ID); len(g.Roles) != 2 || len(g.Parents) != 1 {
		t.Errorf("after its return: %+v", g)
	}
	s.check()
}

func TestOnlyNamedRowsArePaused(t *testing.T) {
	s := importInto(peopled(t))
	if s.command(pausedRow(iam.ImportUser, id('u', 1))).Validate() == nil {
		t.Error("a user can be paused like a role")
	}

	exported := ImportBatch{Exported: []ImportedKey{{iam.ImportSession, id('u', 1)}}}
	if s.command(exported).Validate() == nil {
		t.Error("a session can be exported")
	}
}
