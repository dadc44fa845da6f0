//go:build clusters

package importer_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importfile"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/store"
)

var nightlyColumns = []string{"id", "username", "email", "last_name", "is_active", "organization", "groups"}

// staffByNight has one table of people on three nights.
var staffByNight = [][]string{{
	"48211,ann,ann@x.example,Adler,true,,Sales",
	"48212,bob,bob@x.example,Berg,true,,Sales",
	"48213,mmiller,m@x.example,Miller,true,,Payroll",
	"48214,kim,kim@x.example,Kern,true,acme,Sales",
	"48215,lea,lea@x.example,Lang,true,,Payroll",
}, {
	"48211,ann,ann@x.example,Adler,true,,Sales",
	"48212,bob,bob@x.example,Berg,false,,Sales",
	"48213,mjones,m@x.example,Jones,true,,Sales",
	"48214,kim,kim@x.example,Kern,true,bolt,Sales",
	"48216,ned,ned@x.example,Neu,true,,Payroll",
}, {
	"48211,ann,adler@x.example,Adler,true,,Payroll",
	"48212,bob,bob@x.example,Berg,true,,Sales",
	"48213,mjones,m@x.example,Jones,true,,Sales",
	"48214,kim,kim@x.example,Kern,true,bolt,Sales",
	"48215,lea,lea@x.example,Lang,true,,Payroll",
	"48216,ned,ned@x.example,Neu,false,,Payroll",
}}

// accountsByNight says for each account whether it has access.
var accountsByNight = []string{`
ann ann@x.example Adler true [Sales]
bob bob@x.example Berg true [Sales]
kim kim@x.example Kern true [org/acme org/acme/Sales]
lea lea@x.example Lang true [Payroll]
mmiller m@x.example Miller true [Payroll]`, `
ann ann@x.example Adler true [Sales]
bob bob@x.example Berg false [Sales]
kim kim@x.example Kern true [org/bolt org/bolt/Sales]
lea lea@x.example Lang false [Payroll]
mjones m@x.example Jones true [Sales]
ned ned@x.example Neu true [Payroll]`, `
ann adler@x.example Adler true [Payroll]
bob bob@x.example Berg true [Sales]
kim kim@x.example Kern true [org/bolt org/bolt/Sales]
lea lea@x.example Lang true [Payroll]
mjones m@x.example Jones true [Sales]
ned ned@x.example Neu false [Payroll]`}

func TestOneTableGivesTheSameAccountsFromEverySource(t *testing.T) {
	t.Parallel()
	for seed, source := range []string{"csv", "xlsx", "json", "database", "sync"} {
		t.Run(source, func(t *testing.T) {
			a, random := staffApplication(t, source), rand.New(rand.NewPCG(uint64(seed), 1))

			for night, lines := range staffByNight {
				var rows [][]string
				for _, at := range random.Perm(len(lines)) {
					rows = append(rows, strings.Split(lines[at], ","))
				}

				a.bringStaff(source, night, rows)
				if got := a.staffAccounts(); got != accountsByNight[night] {
					t.Errorf("after night %d:%s\nwant%s", night+1, got, accountsByNight[night])
				}
			}
		})
	}
}

func TestDryRunNamesAndCountsTheMissing(t *testing.T) {
	t.Parallel()
	a := &application{T: t, node: testnode.New(t)}
	hash := ",$2a$04$" + strings.Repeat("a", 21) + "." + strings.Repeat("a", 30) + ".\n"
	a.importText("username,password_hash\nann" + hash + "bob" + hash)

	text := "username,password_hash\nann" + hash
	file, err := importfile.Open(t.Context(), strings.NewReader(text), int64(len(text)), importfile.Options{FileName: "a.csv"})
	a.check(err)
	defer file.Close()

	o := testimport.Options(t, a.node)
	o.DryRun, o.FileIsComplete, o.FileOutcome = true, true, new(importer.Outcome)
	report, err := importer.ImportFile(t.Context(), file, o, nil)
	a.check(err)

	if !slices.Equal(report.MissingPeople, []string{"bob"}) || o.FileOutcome.Changes[iam.ImportLosesSignIn] != 1 {
		t.Errorf("the report is %+v, and the outcome %+v", report, o.FileOutcome)
	}
}

func staffApplication(t *testing.T, source string) *application {
	if source != "database" && source != "sync" {
		return &application{T: t, node: testnode.New(t)}
	}

	a := newApplication(t, "ALTER TABLE users ADD email text, ADD last_name text, ADD is_active bool, "+
		"ADD organization text, ADD groups text")

	var err error
	a.mapping, err = readMapping(t, "{version: 2, profile: {confirmed: true}, tables: {users: {"+
		"columns: {organization: organization}, sql: {groups: 'SELECT id AS user_id, groups AS name FROM users'}}}}")
	a.check(err)

	return a
}

func (a *application) bringStaff(source string, night int, rows [][]string) {
	a.Helper()

	if a.url == "" {
		text := a.staffFile(source, rows)
		name := importfile.Options{FileName: fmt.Sprintf("staff-%d.%s", night, source)}

		file, err := importfile.Open(a.Context(), strings.NewReader(text), int64(len(text)), name)
		a.check(err)
		defer file.Close()

		o := testimport.Options(a.T, a.node)
		o.FileIsComplete = true
		_, err = importer.ImportFile(a.Context(), file, o, nil)
		a.check(err)
		return
	}

	sql := "DELETE FROM users;"
	for _, cells := range rows {
		sql += fmt.Sprintf("INSERT INTO users (%s) VALUES ('%s');", strings.Join(nightlyColumns, ", "), strings.Join(cells, "', '"))
	}
	testimport.Execute(a.T, a.url, sql)

	if source == "sync" {
		o := testimport.Syncing(a.T, a.node)
		o.Method = follow.Polling
		a.check(follow.Sync(a.Context(), a.open(), o))
	} else {
		a.importAll()
	}
}

func (a *application) staffFile(format string, rows [][]string) string {
	var text strings.Builder
	table := append([][]string{nightlyColumns}, rows...)

	switch format {
	case "csv":
		a.check(csv.NewWriter(&text).WriteAll(table))
	case "xlsx":
		book := excelize.NewFile()
		for i, cells := range table {
			a.check(book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &cells))
		}
		a.check(book.Write(&text))
	default:
		for _, cells := range rows {
			person := map[string]string{}
			for i, cell := range cells {
				person[nightlyColumns[i]] = cell
			}
			a.check(json.NewEncoder(&text).Encode(person))
		}
	}
	return text.String()
}

func (a *application) staffAccounts() string {
	var lines []string
	a.check(testimport.SnapshotOf(a.node).Store.View(func(r *store.Reader) error {
		for _, rec := range r.ImportedRows(iam.ImportUser, iam.ID{}, 100) {
			u, _ := r.User(rec.ID)

			var groups []string
			for _, id := range u.Groups {
				g, _ := r.Group(id)
				groups = append(groups, g.Name)
			}

			slices.Sort(groups)
			hasAccess := u.Active && !u.SuspendedBy(iam.DoubtOfImport)
			lines = append(lines, fmt.Sprintf("\n%s %s %s %t %v", u.Username, u.Email, u.LastName, hasAccess, groups))
		}
		return nil
	}))

	slices.Sort(lines)
	return strings.Join(lines, "")
}
