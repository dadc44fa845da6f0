//go:build system

package draft_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/test/testsource"
)

const threeUsers = `CREATE TABLE users (id int PRIMARY KEY, username text UNIQUE, password_hash text);
	INSERT INTO users VALUES (1, 'ann', 'h'), (2, 'bob', 'h'), (3, 'cid', 'h');`

const twoRoles = `CREATE TABLE roles (id int PRIMARY KEY, name text); INSERT INTO roles VALUES (1, 'clerk'), (2, 'boss');`

const appKey = "JBSWY3DPEHPK3PXP"

// layout is a source, the answers to the questions that its new mapping must raise, and the people who then arrive.
type layout struct {
	name, tables, answers, want string
	leftOut                     string
	stopsOld                    bool // somebody would gain access without the new mapping
}

var restrictingLayouts = []layout{
	{
		name: "expiry dates",
		want: "ann{until 2990} -bob cid{change}",
		tables: threeUsers + `ALTER TABLE users ADD expires_at timestamptz, ADD password_expires_at timestamptz DEFAULT '2990-01-01';
			UPDATE users SET expires_at = '2990-03-04' WHERE id = 1; UPDATE users SET expires_at = '1990-03-04' WHERE id = 2;
			UPDATE users SET expires_at = 'infinity', password_expires_at = '1990-03-04' WHERE id = 3`,
	},
	{
		name:     "a suspended account, and orders and comments",
		want:     "ann -bob cid",
		stopsOld: true,
		leftOut:  "comments orders",
		tables: threeUsers + `CREATE TABLE accounts (id int PRIMARY KEY, suspended_at timestamp); INSERT INTO accounts VALUES (11, NULL), (12, now());
			ALTER TABLE users ADD account_id int; UPDATE users SET account_id = id + 10;
			CREATE TABLE orders (user_id int REFERENCES users, status text, expires_at date); INSERT INTO orders VALUES (1, 'blocked', '1990-01-01');
			CREATE TABLE comments (author_id int, locked bool, deleted_at date); INSERT INTO comments VALUES (1, true, now());
			CREATE TABLE dashboards (uid text, locked bool); INSERT INTO dashboards VALUES ('xyz', true)`,
	},
	{
		name:     "settings",
		want:     "ann{until 2990} -bob cid[" + appKey + "  0/0]",
		stopsOld: true,
		answers:  "prefs[core/enabled]=allowed prefs[core/expires]=valid_until prefs[totp/secret]=authenticator_app",
		tables: threeUsers + `CREATE TABLE prefs (userid text, appid text, configkey text, configvalue text);
			INSERT INTO prefs VALUES ('bob', 'core', 'enabled', 'false'), ('ann', 'core', 'enabled', 'true'), ('ann', 'ui', 'dark_mode_enabled', 'false'),
			('ann', 'core', 'expires', '2990-01-02'), ('ann', 'ui', 'birthday', '1990-02-31'), ('cid', 'totp', 'secret', '` + appKey + `')`,
	},
	{
		name:     "attributes with a table of names",
		want:     "ann bob{factor} cid",
		answers:  "user_attributes[totp-key]=second_factor",
		stopsOld: true,
		tables: threeUsers + `CREATE TABLE attributes (id int PRIMARY KEY, name text); INSERT INTO attributes VALUES (1, 'totp-key'), (2, 'desk');
			CREATE TABLE user_attributes (user_id int, attribute_id int, value text); INSERT INTO user_attributes VALUES (2, 1, '` + appKey + `'), (1, 2, '7')`,
	},
	{
		name:     "JSON",
		want:     "ann -bob cid{factor}",
		answers:  "users.meta[banned]=blocked users.meta[mfa_secret]=second_factor",
		stopsOld: true,
		tables: threeUsers + `ALTER TABLE users ADD meta jsonb DEFAULT '{"banned": false}'; UPDATE users SET meta = '{"a": {"banned": true}}' WHERE id = 2;
			UPDATE users SET meta = '{"mfa_secret": "` + appKey + `"}' WHERE id = 3`,
	},
	{
		name:     "bans",
		want:     "ann -bob cid",
		answers:  "bans=blocked",
		stopsOld: true,
		tables: threeUsers + `CREATE TABLE bans (banned_by int REFERENCES users, who int REFERENCES users, banned_at date, expires_at date, lifted_at date);
			INSERT INTO bans VALUES (1, 2, now(), NULL, NULL), (1, 3, now(), '1990-01-01', NULL), (1, 3, now(), NULL, now())`,
	},
	{
		name:     "a table with an unknown name in another schema",
		want:     "ann{until 2990} -bob cid",
		stopsOld: true,
		answers:  "hr.engagements.standing=[good] hr.engagements.ends_on=valid_until",
		tables: threeUsers + `CREATE SCHEMA hr; CREATE TABLE hr.engagements (who int REFERENCES users, standing text, ends_on date);
			INSERT INTO hr.engagements VALUES (1, 'good', '2990-01-01'), (2, 'terminated', NULL)`,
	},
	{
		name:     "a flag with codes",
		want:     "ann -bob -cid",
		answers:  "users.is_activated=[1]",
		stopsOld: true,
		tables:   threeUsers + `ALTER TABLE users ADD is_activated int; UPDATE users SET is_activated = (ARRAY[1, 3, 11])[id]`,
	},
	{
		name:     "a linked flag with codes",
		want:     "ann -bob cid",
		answers:  "profiles.enabled=[1]",
		stopsOld: true,
		tables:   threeUsers + `CREATE TABLE profiles (user_id int PRIMARY KEY, enabled int); INSERT INTO profiles VALUES (1, 1), (2, 2), (3, 1)`,
	},
	{
		name:     "a ban that will be lifted",
		want:     "ann -bob cid",
		answers:  "banned=blocked",
		stopsOld: true,
		tables:   threeUsers + `CREATE TABLE banned (id_user int, lifted int8); INSERT INTO banned VALUES (2, 32000000000), (3, 600000000)`,
	},
	{
		name:    "keywords and years",
		want:    "ann -bob -cid",
		answers: "users.desk=[teacher] users.term=[2020]",
		tables: threeUsers + `ALTER TABLE users ADD desk text DEFAULT 'teacher', ADD term int DEFAULT 2020, ADD town text DEFAULT 'Oslo';
			UPDATE users SET desk = 'nowhere', town = 'Rome' WHERE id = 2; UPDATE users SET term = 2019 WHERE id = 3`,
	},
	{
		name:     "kinds of credentials",
		want:     "ann bob{factor} cid",
		stopsOld: true,
		tables:   threeUsers + `CREATE TABLE credentials (user_id int, type text, secret text); INSERT INTO credentials VALUES (1, 'password', ''), (2, 'otp', '` + appKey + `')`,
	},
	{
		name:     "a group that keeps its members out",
		want:     "ann<Staff> -bob<Gone> cid",
		answers:  "usrgrp.users_status=[0]",
		stopsOld: true,
		tables: threeUsers + `CREATE TABLE usrgrp (usrgrpid int PRIMARY KEY, name text, users_status int); INSERT INTO usrgrp VALUES (1, 'Staff', 0), (2, 'Gone', 1);
			CREATE TABLE users_groups (usrgrpid int REFERENCES usrgrp, userid int REFERENCES users); INSERT INTO users_groups VALUES (1, 1), (2, 2)`,
	},
	{
		name:     "an unknown status",
		want:     "ann -bob",
		answers:  "users.status=[1]",
		stopsOld: true,
		tables:   threeUsers + `ALTER TABLE users ADD status int; UPDATE users SET status = id; DELETE FROM users WHERE id = 3`,
	},
	{
		name:     "nobody is approved",
		want:     "ann bob cid",
		answers:  "users.approved=ignored",
		stopsOld: true,
		tables:   threeUsers + `ALTER TABLE users ADD approved bool DEFAULT false`,
	},
	{
		name:     "nobody is active",
		want:     "ann bob cid",
		answers:  "users.active=ignored",
		stopsOld: true,
		tables:   threeUsers + `ALTER TABLE users ADD active bool`,
	},
	{
		name:     "columns with unknown names",
		want:     "ann -bob -cid",
		answers:  "users.verbannt=blocked users.access_window_start=blocked",
		stopsOld: true,
		tables: threeUsers + `ALTER TABLE users ADD verbannt bool, ADD show_tips bool, ADD access_window_start time, ADD type text DEFAULT 'person';
			UPDATE users SET verbannt = id = 2, show_tips = id = 1; UPDATE users SET access_window_start = '08:00' WHERE id = 3`,
	},
	{
		name:    "codes and dates with unknown names",
		want:    "ann{until 2990} -bob -cid",
		answers: "users.fin=valid_until users.baja=blocked users.silenced_at=blocked",
		tables: threeUsers + `ALTER TABLE users ADD fin date, ADD baja char DEFAULT 'N', ADD silenced_at timestamp, ADD shoe_size int, ADD birthday date;
			UPDATE users SET fin = '2990-01-02', shoe_size = 38, birthday = '1990-01-01' WHERE id = 1;
			UPDATE users SET baja = 'S' WHERE id = 2; UPDATE users SET silenced_at = now() WHERE id = 3`,
	},
	{
		name:     "a key that users share with groups",
		want:     "ann -bob cid",
		stopsOld: true,
		tables: threeUsers + `CREATE TABLE principals (id int PRIMARY KEY, type text, disabled int);
			INSERT INTO principals VALUES (1, 'User', 0), (2, 'User', 1), (3, 'Group', 1)`,
	},
	{
		name:     "a tenant that is known by its code",
		want:     "ann<North> -bob cid",
		answers:  "tenants.disabled=blocked",
		stopsOld: true,
		tables: threeUsers + `CREATE TABLE tenants (id int PRIMARY KEY, tenant_id text, name text, disabled bool);
			INSERT INTO tenants VALUES (7, 't1', 'North', false), (8, 't2', 'South', true); ALTER TABLE users ADD tenant_id text; UPDATE users SET tenant_id = 't' || id`,
	},
	{
		name:     "bans with a duration",
		want:     "ann -bob -cid",
		answers:  "bans=blocked",
		stopsOld: true,
		tables: threeUsers + `CREATE TABLE bans (user_id int, created_at timestamp, duration interval);
			INSERT INTO bans VALUES (1, '1990-01-01', '1 day'), (2, now(), '1 year'), (3, '1990-01-01', '0')`,
	},
	{
		name: "an abbreviated flag",
		want: "ann -bob(clerk) cid",
		tables: threeUsers + twoRoles + `ALTER TABLE users ADD del_flag char DEFAULT '0'; UPDATE users SET del_flag = '2' WHERE id = 2;
			ALTER TABLE roles ADD is_del int; UPDATE roles SET is_del = id - 1; CREATE TABLE user_roles AS SELECT 2 AS user_id, id AS role_id FROM roles`,
	},
	{
		name: "a hash that is named after its algorithm, and a name that is unique in lower case",
		want: "ann",
		tables: `CREATE TABLE users (id int PRIMARY KEY, name varchar, bcrypt_password_hash text, email text); INSERT INTO users VALUES (1, 'ann', 'h', 'a@example.org');
			CREATE UNIQUE INDEX ON users (lower(name))`,
	},
	{
		name:     "a negative level",
		want:     "-ann(level--1) bob(level-0) cid(level-1)",
		answers:  "users.level=roles users.level[level--1]=blocked",
		stopsOld: true,
		tables:   threeUsers + `ALTER TABLE users ADD level int; UPDATE users SET level = id - 2`,
	},
	{
		name:     "a lockout among flags",
		want:     "ann -bob cid",
		answers:  "marks.name=[vip]",
		stopsOld: true,
		tables:   threeUsers + `CREATE TABLE marks (username text, name text); INSERT INTO marks VALUES ('ann', 'vip'), ('bob', 'lockout')`,
	},
	{
		name:     "a table that is linked in both directions",
		want:     "ann -bob -cid",
		answers:  "seats.active=allowed seats/user_id.active=allowed",
		stopsOld: true,
		tables: threeUsers + `CREATE TABLE seats (id int PRIMARY KEY, user_id int UNIQUE REFERENCES users, active bool); INSERT INTO seats VALUES (7, 1, true), (8, 2, false);
			ALTER TABLE users ADD parent_seat_id int REFERENCES seats; UPDATE users SET parent_seat_id = 8 WHERE id = 3`,
	},
	{name: "no users", answers: "users=ignored", stopsOld: true, tables: threeUsers + `DELETE FROM users`},
	{
		name:    "two tables of accounts",
		want:    "ann bob cid",
		answers: "staff.password=ignored",
		tables:  threeUsers + `CREATE TABLE staff AS SELECT 'dan' AS login, 'h' AS password`,
	},
	{
		name: "partitions",
		want: "ann",
		tables: `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text) PARTITION BY RANGE (id);
			CREATE TABLE users_low PARTITION OF users DEFAULT; INSERT INTO users VALUES (1, 'ann', 'h')`,
	},
	{
		name: "a person in three tables",
		want: "ann -bob",
		tables: `CREATE TABLE person (id int PRIMARY KEY, name text, banned bool); INSERT INTO person VALUES (7, 'ann', false), (8, 'bob', true);
			CREATE TABLE local_user (id int PRIMARY KEY, person_id int UNIQUE REFERENCES person); INSERT INTO local_user VALUES (1, 7), (2, 8);
			CREATE TABLE user_passwords (id int, user_id int, hash text); INSERT INTO user_passwords VALUES (1, 1, 'h'), (2, 1, 'newer')`,
	},
}

var grantingLayouts = []layout{
	{
		name:    "groups of a membership",
		want:    "ann<Acme> bob<Acme,Board> cid",
		answers: "org_group_members.group_id=groups",
		tables: threeUsers + `CREATE TABLE orgs (id int PRIMARY KEY, name text); INSERT INTO orgs VALUES (1, 'Acme');
			CREATE TABLE org_members (id int PRIMARY KEY, user_id int, org_id int); INSERT INTO org_members VALUES (7, 1, 1), (8, 2, 1);
			CREATE TABLE org_groups (id int PRIMARY KEY, name text); INSERT INTO org_groups VALUES (1, 'Board');
			CREATE TABLE org_group_members (org_member_id int REFERENCES org_members, group_id int REFERENCES org_groups);
			INSERT INTO org_group_members VALUES (8, 1)`,
	},
	{
		name:     "roles that keep people out",
		want:     "ann(clerk) -bob(banned) -cid(pending)",
		answers:  "users.role[banned]=blocked users.role[pending]=blocked",
		stopsOld: true,
		tables:   threeUsers + `ALTER TABLE users ADD role text; UPDATE users SET role = (ARRAY['clerk', 'banned', 'pending'])[id]`,
	},
	{
		name: "a role for one resource",
		want: "ann(clerk) bob(boss:Forum-7) cid",
		tables: threeUsers + twoRoles + `ALTER TABLE roles ADD resource_type text, ADD resource_id int; UPDATE roles SET resource_type = 'Forum', resource_id = 7 WHERE id = 2;
			CREATE TABLE users_roles AS SELECT id AS user_id, id AS role_id FROM roles`,
	},
	{
		name: "the same role in two tenants",
		want: "ann(manager-1) bob(manager-2) cid",
		tables: threeUsers + `CREATE TABLE roles (id int PRIMARY KEY, tenant_id int, name text); INSERT INTO roles VALUES (1, 1, 'manager'), (2, 2, 'manager');
			CREATE TABLE user_roles (user_id int, role_id int, tenant_id int); INSERT INTO user_roles VALUES (1, 1, 1), (2, 2, 2)`,
	},
	{
		name:     "a role for one project",
		want:     "ann(boss:project-7) bob(boss) cid",
		answers:  "user_roles.role_id=separate_roles",
		stopsOld: true,
		tables:   threeUsers + twoRoles + `CREATE TABLE user_roles (user_id int, role_id int, project_id int); INSERT INTO user_roles VALUES (1, 2, 7), (2, 2, NULL)`,
	},
	{
		name:    "authors beside members",
		want:    "ann bob(Sales) cid",
		leftOut: "access_rules",
		tables: threeUsers + `CREATE TABLE res_groups (id int PRIMARY KEY, name text, create_uid int REFERENCES users); INSERT INTO res_groups VALUES (1, 'Sales', 1);
			CREATE TABLE access_rules (create_uid int REFERENCES users, group_id int REFERENCES res_groups); INSERT INTO access_rules VALUES (1, 1);
			CREATE TABLE res_groups_users_rel (gid int REFERENCES res_groups, uid int REFERENCES users); INSERT INTO res_groups_users_rel VALUES (1, 2)`,
	},
	{
		name:    "two tables of links",
		want:    "ann bob(clerk) cid",
		answers: "role_user.role_id=ignored role_members.role_id=roles",
		leftOut: "role_user",
		tables:  threeUsers + twoRoles + `CREATE TABLE role_user AS SELECT 1 AS user_id, 2 AS role_id; CREATE TABLE role_members AS SELECT 2 AS user_id, 1 AS role_id`,
	},
	{
		name: "links to several kinds of things",
		want: "ann(app-admin) bob cid",
		tables: threeUsers + twoRoles + `UPDATE roles SET name = 'admin' WHERE id = 2; CREATE TABLE model_has_roles (role_id int, model_type text, model_id bigint);
			INSERT INTO model_has_roles VALUES (2, 'App\Models\User', 1), (2, 'App\Models\ApiUser', 2);
			CREATE TABLE permissions (id int PRIMARY KEY, name text); CREATE TABLE role_has_permissions (permission_id int, role_id int)`,
	},
	{
		name: "no foreign keys",
		want: "ann(staff){staff until 2990} bob cid",
		tables: threeUsers + `CREATE TABLE groups (id int PRIMARY KEY, name text); INSERT INTO groups VALUES (1, 'staff');
			CREATE TABLE group_users (group_id int, user_id int, expires_at date); INSERT INTO group_users VALUES (1, 1, '2990-01-01'), (1, 2, '1990-01-01')`,
	},
	{
		name:    "teams with roles and invitations",
		want:    "ann(owner:team-1)<Night shift> bob cid(member:team-2)<Day>",
		answers: "team_members.status=[joined]",
		tables: threeUsers + `CREATE TABLE teams (id int PRIMARY KEY, name text, deleted_at date); INSERT INTO teams VALUES (1, 'Night shift'), (2, 'Day');
			CREATE TABLE team_members (team_id int, user_id int, role text, status text);
			INSERT INTO team_members VALUES (1, 1, 'owner', 'joined'), (1, 2, 'owner', 'invited'), (2, 3, 'member', 'joined')`,
	},
	{
		name:    "roles of memberships",
		want:    "ann(boss:team-5)<Board> bob cid",
		answers: "membership_roles.role_id=separate_roles",
		tables: threeUsers + twoRoles + `CREATE TABLE teams (id int PRIMARY KEY, name text); INSERT INTO teams VALUES (5, 'Board');
			CREATE TABLE memberships (id int PRIMARY KEY, user_id int, team_id int, revoked_at date); INSERT INTO memberships VALUES (8, 1, 5, NULL), (9, 2, 5, now());
			CREATE TABLE membership_roles AS SELECT id AS membership_id, team_id, 2 AS role_id FROM memberships`,
	},
	{
		name: "roles of groups",
		want: "ann(boss)<Board> bob cid",
		tables: threeUsers + twoRoles + `CREATE TABLE groups (id int PRIMARY KEY, name text); INSERT INTO groups VALUES (5, 'Board');
			CREATE TABLE user_groups AS SELECT 1 AS user_id, 5 AS group_id; CREATE TABLE group_roles AS SELECT 5 AS group_id, 2 AS role_id`,
	},
	{
		name: "lists of names",
		want: "ann(system_admin,system_user) bob(Site-admin) cid(editor)",
		tables: threeUsers + `ALTER TABLE users ADD roles text;
			UPDATE users SET roles = (ARRAY['system_user system_admin', 'Site admin', 'a:2:{s:6:"editor";b:1;s:4:"boss";b:0;}'])[id]`,
	},
	{
		name: "flags, numbers and arrays",
		want: "ann(is_admin,role-1)<Board> bob(role-2) cid(role-3)",
		tables: threeUsers + `CREATE TABLE groups (id int PRIMARY KEY, name text); INSERT INTO groups VALUES (5, 'Board');
			ALTER TABLE users ADD is_admin bool, ADD role int, ADD groups int[]; UPDATE users SET is_admin = id = 1, role = id, groups = ARRAY[id + 4]`,
	},
}

// bothMappings writes a mapping with and without a version, and answers its questions. It fails unless exactly those are asked.
func bothMappings(t *testing.T, url, answers string) (explicit, older mapping.Mapping) {
	t.Helper()
	s, err := draft.Inspect(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	var text strings.Builder
	if err := s.WriteMapping(&text); err != nil || strings.Contains(text.String(), appKey) {
		t.Fatalf("%v, or the mapping has a secret:\n%s", err, &text)
	}

	decisions := map[string]mapping.Decision{}
	for answer := range strings.FieldsSeq(answers) {
		key, value, _ := strings.Cut(answer, "=")
		if decisions[key], err = mapping.ParseDecision(value); err != nil {
			t.Fatal(err)
		}
	}

	if asked := openQuestions(t, url, parsed(t, text.String())); !slices.Equal(asked, slices.Sorted(maps.Keys(decisions))) {
		t.Fatalf("the questions are about %v", asked)
	}

	answered := []byte(text.String())
	if len(decisions) > 0 {
		if answered, err = draft.WithAnswers(t.Context(), url, parsed(t, text.String()), answered, decisions); err != nil {
			t.Fatal(err)
		}
	}

	t.Logf("%s", answered)
	maps.Copy(s.Guessed().Decisions, decisions)
	return parsed(t, string(answered)), s.Guessed()
}

// olderMapping is a mapping as release 0.6.0 wrote it.
func olderMapping(t *testing.T, url string) mapping.Mapping {
	t.Helper()
	_, older := bothMappings(t, url, "")
	return older
}

func openQuestions(t *testing.T, url string, m mapping.Mapping) (keys []string) {
	t.Helper()
	s, err := importer.Open(t.Context(), url, m)
	if err == nil {
		err = s.Draft.CheckUsers()
	}

	if open, ok := errors.AsType[*draft.UndecidedError](err); ok {
		for _, q := range open.Questions {
			keys = append(keys, q.Key)
		}
	} else if err != nil {
		t.Fatal(err)
	}

	slices.Sort(keys)
	return keys
}

const emptyDatabase = "DROP SCHEMA IF EXISTS public, hr CASCADE; CREATE SCHEMA public;"

func TestEverythingAboutAPersonIsAccountedFor(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t)
	for _, c := range slices.Concat(restrictingLayouts, grantingLayouts, owningLayouts) {
		t.Run(c.name, func(t *testing.T) {
			testsource.Execute(t, url, emptyDatabase+c.tables)
			if strings.HasPrefix(c.tables, threeUsers) {
				if asked := openQuestions(t, url, mapping.Mapping{}); (len(asked) > 0) != c.stopsOld {
					t.Errorf("without decisions, the questions are about %v", asked)
				}
			}

			explicit, older := bothMappings(t, url, c.answers)
			for _, m := range []mapping.Mapping{explicit, older} {
				if all, _ := people(t, url, m); strings.Join(all, " ") != c.want {
					t.Errorf("version %d: got %v, want %s", m.Version, all, c.want)
				}

				s, err := importer.Open(t.Context(), url, m)
				if err != nil {
					t.Fatal(err)
				}
				if got := strings.Join(s.Draft.LeftOut(), " "); got != c.leftOut || len(s.Draft.Questions()) > 0 {
					t.Errorf("left out: %q, want %q; still open: %v", got, c.leftOut, s.Draft.Questions())
				}
			}
		})
	}
}

func TestMappingsThatWouldGiveAccessStop(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+twoRoles+`CREATE TABLE access_rules (create_uid int REFERENCES users, group_id int REFERENCES roles);
		INSERT INTO access_rules VALUES (1, 1); INSERT INTO roles VALUES (3, 'admin'); CREATE TABLE role_permissions (role_id int, scope_id int)`)
	for text, want := range map[string]string{
		`tables: {user_roles: {query: "SELECT create_uid AS user_id, group_id AS role_id FROM access_rules"}}`: "access_rules.create_uid",
		`tables: {role_scopes: {table: role_permissions}}`:                                                     draft.AdministratorsKey,
	} {
		if asked := openQuestions(t, url, parsed(t, text)); strings.Join(asked, " ") != want {
			t.Errorf("%s: the questions are about %v", text, asked)
		}
	}

	if _, err := importer.Open(t.Context(), url, parsed(t, "decisions: {bnas: blocked}")); err == nil || !strings.Contains(err.Error(), "bnas") {
		t.Errorf("a misspelled restriction: %v", err)
	}

	testsource.Execute(t, url, "CREATE TABLE bans (user_id int); CREATE ROLE shortsighted LOGIN; GRANT SELECT ON users, roles TO shortsighted")
	t.Cleanup(func() { testsource.ExecuteLater(url, "DROP OWNED BY shortsighted", "DROP ROLE shortsighted") })

	if asked := openQuestions(t, strings.Replace(url, "user=keystone", "user=shortsighted", 1), mapping.Mapping{}); strings.Join(asked, " ") != "bans" {
		t.Errorf("with a table that can't be read, the questions are about %v", asked)
	}
}

func TestUnconfirmedAddressesAreNamed(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+`CREATE TABLE emails AS SELECT id AS user_id, username || '@example.org' AS email, id < 3 AS verified, true AS primary FROM users`)

	s, err := importer.Open(t.Context(), url, olderMapping(t, url))
	if err != nil {
		t.Fatal(err)
	}

	remarks := strings.Join(s.Draft.Remarks("", false), "\n")
	if !strings.Contains(remarks, "not set for 1 user (cid)") {
		t.Errorf("the remarks are:\n%s", remarks)
	}
}

func TestUsersInAnotherSchemaAreNamed(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, "CREATE SCHEMA shop; CREATE TABLE shop.members (login text, password text)")
	if _, err := importer.Open(t.Context(), url, mapping.Mapping{}); err == nil || !strings.Contains(err.Error(), "shop.members") {
		t.Errorf("without a mapping: %v", err)
	}

	s, err := draft.Inspect(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Check(); err == nil || !strings.Contains(err.Error(), "shop.members") {
		t.Errorf("with a new mapping: %v", err)
	}
}

func TestStrayBytesAndHugeTexts(t *testing.T) {
	t.Parallel()
	first := testsource.Database(t)
	name, _, _ := strings.Cut(first[strings.Index(first, "/test_")+1:], "?")
	testsource.Execute(t, first, "CREATE DATABASE "+name+"_bytes ENCODING 'SQL_ASCII' LOCALE 'C' TEMPLATE template0")
	t.Cleanup(func() { testsource.ExecuteLater(first, "DROP DATABASE "+name+"_bytes WITH (FORCE)") })
	url := strings.Replace(first, name, name+"_bytes", 1)
	testsource.Execute(t, url, threeUsers+`ALTER TABLE users ADD last_name text DEFAULT 'Müller', ADD bio text, ADD city text DEFAULT E'K\xf6ln';
		UPDATE users SET last_name = E'M\xfcller' WHERE id = 2; UPDATE users SET bio = repeat('x', 1000000) WHERE id = 3`)

	s, err := importer.Open(t.Context(), url, olderMapping(t, url))
	if err != nil {
		t.Fatal(err)
	}

	b := testsource.ReadAll(t, s, source.Position{})[0]
	var noted []string
	for _, n := range b.Notes {
		if n.Field != "email" {
			noted = append(noted, n.ID+" "+n.Field)
		}
	}

	if len(b.Request.Users) != 3 || *b.Request.Users[0].LastName != "Müller" || strings.Join(noted, ", ") != "2 last_name, 3 bio" || b.Size > 50_000 {
		t.Errorf("%d users in %d bytes, with notes about %v", len(b.Request.Users), b.Size, noted)
	}
}

func TestUsersWithoutPasswordsAreShownTheWay(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+"ALTER TABLE users DROP password_hash")
	const line = `password_hash: ""`
	if _, err := importer.Open(t.Context(), url, mapping.Mapping{}); err == nil || !strings.Contains(err.Error(), line) {
		t.Errorf("without a mapping: %v", err)
	}
	if all, _ := people(t, url, parsed(t, "tables: {users: {columns: {"+line+"}}}")); len(all) != 3 {
		t.Errorf("with the suggested line, the people are %v", all)
	}
}

func TestRolesOfGroupsInASharedTableAreNamed(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+twoRoles+`CREATE TABLE model_has_roles (role_id int, model_type text, model_id int);
		INSERT INTO model_has_roles VALUES (1, 'User', 1), (2, 'Team', 1)`)

	s, err := importer.Open(t.Context(), url, olderMapping(t, url))
	if err != nil {
		t.Fatal(err)
	}
	if remarks := strings.Join(s.Draft.Remarks("", false), "\n"); !strings.Contains(remarks, "1 row of model_has_roles is not imported") {
		t.Errorf("the remarks are:\n%s", remarks)
	}
}

func TestPasswordAmongOtherCredentials(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, `CREATE TABLE users (id int PRIMARY KEY, username text UNIQUE); INSERT INTO users VALUES (1, 'ann'), (2, 'bob');
		CREATE TABLE user_credentials (user_id int REFERENCES users, realm text, cred text, cred_value text);
		INSERT INTO user_credentials VALUES (1, 'local', 'password', '$2b$10$' || repeat('a', 53)), (2, 'local', 'pin', '$2b$10$' || repeat('b', 53))`)
	query := olderMapping(t, url).Tables["users"].Query
	testsource.Execute(t, url, `DO $test$ BEGIN ASSERT (SELECT array_agg(right(password_hash, 1) ORDER BY id) FROM (`+query+`) q) = '{a,NULL}'; END $test$`)
}

func TestUnknownColumnWithRolesAndABlock(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+`ALTER TABLE users ADD desk text DEFAULT 'teacher'; UPDATE users SET desk = 'nowhere' WHERE id = 2`)
	all, _ := people(t, url, parsed(t, `decisions: {users.desk: roles, "users.desk[nowhere]": blocked}`))
	if got, want := strings.Join(all, " "), "ann(teacher) -bob(nowhere) cid(teacher)"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
