//go:build system

package draft_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testsource"
)

const (
	twoTeams = `CREATE TABLE teams (id int PRIMARY KEY, name text); INSERT INTO teams VALUES (1, 'Day'), (2, 'Night');
		CREATE TABLE team_users AS SELECT id AS user_id, id AS team_id, 'owner' AS role FROM teams;`
	rolesOfTenants = twoRoles + `CREATE TABLE tenants (id int PRIMARY KEY); INSERT INTO tenants VALUES (1), (2), (3);
		ALTER TABLE roles ADD tenant_id int; UPDATE roles SET tenant_id = id; CREATE TABLE user_roles AS SELECT id AS user_id, id AS role_id FROM roles;`
	deletedTeam = `ALTER TABLE teams ADD deleted_at date; UPDATE teams SET deleted_at = now() WHERE id = 2;`
)

var owningLayouts = []layout{
	{
		name:   "a role in a deleted team",
		want:   "ann(owner:team-1)<Day> bob cid",
		tables: threeUsers + twoTeams + deletedTeam,
	},
	{
		name:    "a team with an unknown flag",
		want:    "ann(owner:team-1)<Day> bob cid",
		answers: "row:teams.baja=blocked",
		tables:  threeUsers + twoTeams + `ALTER TABLE teams ADD baja bool; UPDATE teams SET baja = id = 2`,
	},
	{
		name:    "a membership with an unknown flag",
		want:    "ann(owner:team-1)<Day> bob cid",
		answers: "row:team_users.vigente=allowed",
		tables:  threeUsers + twoTeams + `ALTER TABLE team_users ADD vigente bool; UPDATE team_users SET vigente = user_id = 1`,
	},
	{
		name: "a group that is disabled as a principal",
		want: "ann(staff) bob cid",
		tables: threeUsers + `CREATE TABLE groups (id int PRIMARY KEY, name text); INSERT INTO groups VALUES (4, 'staff'), (5, 'old');
			CREATE TABLE principals (id int PRIMARY KEY, principaltype text, disabled int);
			INSERT INTO principals VALUES (1, 'User', 0), (4, 'Group', 0), (5, 'Group', 1);
			CREATE TABLE group_users AS SELECT id - 3 AS user_id, id AS group_id FROM groups`,
	},
	{
		name:   "roles of tenants that expire",
		want:   "ann(clerk){clerk until 2990} bob cid",
		tables: threeUsers + rolesOfTenants + `ALTER TABLE tenants ADD expires_at date DEFAULT '2990-02-02'; UPDATE tenants SET expires_at = '1990-01-01' WHERE id = 2`,
	},
	{
		name:     "roles of tenants with a status",
		want:     "ann(clerk) bob cid",
		answers:  "row:tenants.status=[7]",
		stopsOld: true,
		tables:   threeUsers + rolesOfTenants + `ALTER TABLE tenants ADD status int; UPDATE tenants SET status = id + 6`,
	},
	{
		name:    "roles of tenants with an unknown code",
		want:    "ann(clerk) bob cid",
		answers: "row:tenants.phase=[live]",
		tables:  threeUsers + rolesOfTenants + `ALTER TABLE tenants ADD phase text DEFAULT 'live'; UPDATE tenants SET phase = 'sunset' WHERE id = 2`,
	},
}

func TestEndedMembershipsAreNamedWithAWayOut(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+twoTeams+deletedTeam)
	m := olderMapping(t, url)
	testsource.Execute(t, url, "ALTER TABLE teams ADD baja bool; UPDATE teams SET baja = id = 1")
	s, err := importer.Open(t.Context(), url, m)
	if err != nil {
		t.Fatal(err)
	}
	if behind := s.Draft.StayedBehind(); !slices.Contains(behind, "teams.baja") {
		t.Errorf("stayed behind: %q", behind)
	}

	remarks := strings.Join(s.Draft.Remarks("", false), "\n")
	for answer, want := range map[string]string{"former:team_users.team_id=blocked": "-bob", "row:teams.deleted_at=ignored": "bob(owner:team-2)"} {
		key, rule, _ := strings.Cut(answer, "=")
		m.Decisions[key] = mapping.Decision{Rule: rule}
		if all, _ := people(t, url, m); strings.Join(all[1:], " ") != want+" cid" || !strings.Contains(remarks, answer) {
			t.Errorf("%s gives %v, and the remarks are:\n%s", answer, all, remarks)
		}
		delete(m.Decisions, key)
	}

	for key, rule := range map[string]string{"row:teams.bjaa": mapping.Blocked, "row:teams.baja": mapping.ValidUntil, "former:teams": mapping.Blocked} {
		m.Decisions[key] = mapping.Decision{Rule: rule}
		if _, err := importer.Open(t.Context(), url, m); err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%s: %s gives %v", key, rule, err)
		}
		delete(m.Decisions, key)
	}
}
