//go:build clusters

package importer_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importfile"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
)

var (
	modelRoles  = []string{"clerk", "cook", "treasurer"}
	modelGroups = []string{"Aid", "Canteen", "Payroll", "Sales"}
	modelNames  = slices.Concat(modelGroups, modelRoles)
)

// modelPerson has sorted names of roles and groups.
type modelPerson struct {
	name    string
	staff   []string // in the last row of the person's own source
	canteen []string // those that the second list won't give again
	held    []string // in Keystone
}

type listsModel struct {
	*application
	source string
	random *rand.Rand
	people []*modelPerson
}

func union(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// toggled adds or removes one of the names, or none.
func (m *listsModel) toggled(list, names []string) []string {
	switch name := names[m.random.IntN(len(names))]; {
	case m.random.IntN(3) == 0:
		return list
	case slices.Contains(list, name):
		return iam.Without(list, []string{name})
	default:
		return union(list, []string{name})
	}
}

func TestModelOfListsAndEdits(t *testing.T) {
	t.Parallel()
	for seed, source := range []string{"file", "database", "sync"} {
		t.Run(source, func(t *testing.T) {
			m := newListsModel(t, source, uint64(seed))
			for night := range 12 {
				m.bringStaffList(night)
				m.compare(night, "the staff list")

				m.editInKeystone()
				if source != "file" {
					m.expectSame(true, "after edits in Keystone")
					continue
				}

				m.bringCanteenList()
				m.compare(night, "the second list")
				m.bringFewPeople(night)
				m.compare(night, "a small file")
			}
		})
	}
}

func newListsModel(t *testing.T, source string, seed uint64) *listsModel {
	m := &listsModel{source: source, random: rand.New(rand.NewPCG(seed, 2))}
	for i := range 6 {
		m.people = append(m.people, &modelPerson{name: fmt.Sprint("person", i)})
	}

	if source == "file" {
		m.application = &application{T: t, node: testnode.New(t)}
		return m
	}

	m.application = newApplication(t, "ALTER TABLE users ADD email text, ADD roles text, ADD groups text")
	const names = `'SELECT id AS user_id, unnest(string_to_array(%s, '';'')) AS name FROM users'`

	var err error
	m.mapping, err = readMapping(t, "{version: 2, profile: {confirmed: true}, tables: {users: {sql: {"+
		"roles: "+fmt.Sprintf(names, "roles")+", groups: "+fmt.Sprintf(names, "groups")+"}}}}")
	m.check(err)
	return m
}

func modelRow(name string, list []string) []string {
	roles, groups := iam.Without(list, modelGroups), iam.Without(list, modelRoles)
	return []string{name, name + "@x.example", strings.Join(roles, ";"), strings.Join(groups, ";")}
}

func (m *listsModel) bringFile(o importfile.Options, rows [][]string) api.ImportFileReport {
	text := "username,email,roles,groups\n"
	for _, row := range rows {
		text += strings.Join(row, ",") + "\n"
	}

	file, err := importfile.Open(m.Context(), strings.NewReader(text), int64(len(text)), o)
	m.check(err)
	defer file.Close()

	report, err := importer.ImportFile(m.Context(), file, testimport.Options(m.T, m.node), nil)
	m.check(err)
	return report
}

func (m *listsModel) bringStaffList(night int) {
	rows := [][]string{modelRow("keeper", modelNames)} // so that every role and group exists
	for _, p := range m.people {
		now := m.toggled(m.toggled(p.staff, modelNames), modelNames)
		p.held = union(iam.Without(p.held, iam.Without(p.staff, now)), iam.Without(now, p.staff))
		p.staff = now
		rows = append(rows, modelRow(p.name, now))
	}

	if m.source == "file" {
		m.bringFile(importfile.Options{FileName: fmt.Sprintf("staff-%c.csv", 'a'+night)}, rows)
		return
	}

	sql := "DELETE FROM users;"
	for i, row := range rows {
		sql += fmt.Sprintf("INSERT INTO users (id, username, email, roles, groups) VALUES (%d, '%s');",
			i+1, strings.Join(row, "', '"))
	}
	testimport.Execute(m.T, m.url, sql)

	if m.source == "sync" {
		o := testimport.Syncing(m.T, m.node)
		o.Method = follow.Polling
		m.check(follow.Sync(m.Context(), m.open(), o))
	} else {
		m.importAll()
	}
}

func (m *listsModel) editInKeystone() {
	for _, p := range m.people {
		now := m.toggled(p.held, modelNames)
		for _, group := range modelGroups {
			var change api.MembersRequest
			if is, was := slices.Contains(now, group), slices.Contains(p.held, group); is == was {
				continue
			} else if is {
				change.Add = []string{p.name}
			} else {
				change.Remove = []string{p.name}
			}

			_, err := m.node.Operator().ChangeMembers(m.Context(), group, change)
			m.check(err)
		}

		_, err := m.node.Operator().SetRoles(m.Context(), m.user(p.name).ID, append(iam.Without(now, modelGroups), "user"))
		m.check(err)
		p.held = now
	}
}

func (m *listsModel) bringCanteenList() {
	var rows [][]string
	for _, p := range m.people[1:] {
		now := m.toggled(p.canteen, modelGroups)
		p.held = union(p.held, iam.Without(now, union(p.canteen, p.staff)))
		p.canteen = union(now, iam.Without(p.canteen, iam.Without(p.canteen, p.held)))
		rows = append(rows, modelRow(p.name, m.toggled(now, modelRoles)))
	}

	m.bringFile(importfile.Options{Name: "canteen"}, rows)
}

func (m *listsModel) bringFewPeople(night int) {
	p := m.people[m.random.IntN(len(m.people))]
	now := m.toggled(m.toggled(p.staff, modelNames), modelNames)
	kept := iam.Without(iam.Without(p.staff, now), iam.Without(modelNames, p.held))
	p.held = union(p.held, iam.Without(now, p.staff))

	report := m.bringFile(importfile.Options{FileName: fmt.Sprintf("few-%d.csv", night)}, [][]string{modelRow(p.name, now)})
	if report.SkippedRemovals != len(kept) {
		m.Errorf("night %d: want the removals of %v skipped: %+v", night, kept, report)
	}
}

func (m *listsModel) compare(night int, after string) {
	for _, p := range m.people {
		u := m.user(p.name)
		if got := iam.Without(union(u.Roles, u.Groups), []string{"user"}); !slices.Equal(got, p.held) {
			m.Fatalf("night %d, after %s: got %v, want %+v", night, after, got, *p)
		}
	}
}

func TestDryRunOfADatabaseNamesTheMissing(t *testing.T) {
	t.Parallel()
	a := newApplication(t, "")
	a.importAll()
	testimport.Execute(t, a.url, "DELETE FROM users WHERE username = 'bob'")

	o := testimport.Options(t, a.node)
	o.DryRun = true
	report, err := a.open().Import(t.Context(), o)
	a.check(err)

	if !slices.Equal(report.MissingPeople, []string{"bob"}) {
		t.Errorf("the report is %+v", report)
	}
}
