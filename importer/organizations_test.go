//go:build clusters

package importer_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importfile"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/store"
)

// placeOf describes a user's organization, outsider mark and groups.
func (a *application) placeOf(username string) (place string) {
	a.Helper()

	a.check(testimport.SnapshotOf(a.node).Store.View(func(r *store.Reader) error {
		u, _ := r.UserByUsername(username)
		o, _ := r.Organization(u.Organization)

		var groups []string
		for _, id := range u.Groups {
			g, _ := r.Group(id)
			groups = append(groups, g.Name)
		}

		slices.Sort(groups)
		place = fmt.Sprint(o.Name, " ", u.Outsider, " ", groups)
		return nil
	}))
	return place
}

func (a *application) expectPlace(username, want string) {
	a.Helper()

	if got := a.placeOf(username); got != want {
		a.Errorf("%s is in %q, want %q", username, got, want)
	}
}

func (a *application) organizations() (all []iam.Organization) {
	a.Helper()

	a.check(testimport.SnapshotOf(a.node).Store.View(func(r *store.Reader) error {
		all = r.Organizations("", 100)
		return nil
	}))
	return all
}

func TestMappingNamesEachPersonsOrganization(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `ALTER TABLE users ADD customer text; UPDATE users SET customer = 'Acme' WHERE id = 1`)
	a.mapColumns("{organization: customer}")

	a.importAll()
	a.expectSame(true, "after the import")
	a.expectPlace("ann", "acme true [org/acme]")
	a.expectPlace("bob", " false []")

	a.change(follow.Logical, "UPDATE users SET customer = 'Müller & Söhne'")
	a.expectPlace("ann", "muller-sohne true [org/muller-sohne]")
	a.expectPlace("bob", "muller-sohne true [org/muller-sohne]")

	a.change(follow.Polling, "UPDATE users SET customer = NULL WHERE id = 1")
	a.expectPlace("ann", " true []")
}

func TestCompaniesWithSimilarTitlesStayApart(t *testing.T) {
	t.Parallel()
	titles := []string{
		"Acme Ltd", "ACME, Ltd.", "东方", "西方", "17", "8f14e45f-ceea-467f-a0e6-1b2c3d4e5f60",
		strings.Repeat("long ", 60) + "north", strings.Repeat("long ", 60) + "south",
	}

	a := &application{T: t, node: testnode.New(t)}
	for _, prefix := range []string{"first", "second"} {
		file := "username,organization\n"
		for i, title := range titles {
			file += fmt.Sprintf("%s%d,\"%s\"\n", prefix, i, title)
		}
		a.importText(file)
	}

	if all := a.organizations(); len(all) != len(titles) {
		t.Errorf("%d titles have made these organizations: %+v", len(titles), all)
	}
	for i := range titles {
		a.expectPlace(fmt.Sprint("second", i), a.placeOf(fmt.Sprint("first", i)))
	}
}

func TestFileKeepsOrganizationsApart(t *testing.T) {
	t.Parallel()
	const header = "username,organization,groups,expires_at\n"

	a := &application{T: t, node: testnode.New(t)}
	a.importText(header + "ann,acme,org/acme/Sales;org/acme,\nbob,beta,org/acme/Sales;group/Everybody,\ncy,gone,,no date")
	a.expectPlace("ann", "acme true [org/acme org/acme/Sales]")
	a.expectPlace("bob", "beta true [Everybody org/beta]")
	if all := a.organizations(); len(all) != 2 {
		t.Errorf("a refused row has created an organization: %+v", all)
	}

	a.importText("username,first_name\nann,Ann")
	a.expectPlace("ann", "acme true [org/acme org/acme/Sales]")

	a.importText(header + "ann,beta,,2031-02-31") // refused
	a.expectPlace("ann", " true []")

	a.importChosen(header+"ann,acme,,", false)
	a.expectPlace("ann", "acme true [org/acme]")
}

// importColumns imports a file in batches of one row.
func (a *application) importColumns(text string, columns map[string]string, isDryRun bool) (importer.Outcome, error) {
	a.Helper()

	file, err := importfile.Open(a.Context(), strings.NewReader(text), int64(len(text)),
		importfile.Options{Name: "people", Columns: columns})
	a.check(err)
	defer file.Close()

	o := testimport.Options(a.T, a.node)
	o.Batch, o.DryRun, o.FileOutcome = 1, isDryRun, &importer.Outcome{}

	_, err = importer.ImportFile(a.Context(), file, o, nil)
	return *o.FileOutcome, err
}

func (a *application) importChosen(text string, isDryRun bool) importer.Outcome {
	a.Helper()

	outcome, err := a.importColumns(text, map[string]string{"organization": "organization"}, isDryRun)
	a.check(err)

	return outcome
}

func TestPersonInTwoRowsCountsOnce(t *testing.T) {
	t.Parallel()
	a := &application{T: t, node: testnode.New(t)}

	if o := a.importChosen("username,organization\nann,acme\nann,bolt\nbob,acme\nbob,acme", false); o.Users != 2 {
		t.Errorf("the outcome is %+v", o)
	}
}

func TestColumnOfAnEarlierImportMovesNobodyByAccident(t *testing.T) {
	t.Parallel()
	const header = "username,Organization\n"

	a := &application{T: t, node: testnode.New(t)}
	_, err := a.importColumns(header+"ann,Acme Ltd", map[string]string{"organization": ""}, false)
	a.check(err)
	a.importText(header + "joe,Beta")

	const text = header + "kim,Gamma\nlea,Gamma\nann,Acme Ltd"
	if _, err := a.importColumns(text, nil, false); err == nil || !strings.Contains(err.Error(), "--column COLUMN=") {
		t.Errorf("the import was not stopped: %v", err)
	}
	a.expectPlace("ann", " false []")
	if all := a.organizations(); len(all) != 1 {
		t.Errorf("the stopped import has created an organization: %+v", all)
	}

	for _, isDryRun := range []bool{true, false} {
		if o := a.importChosen(text, isDryRun); o.Moved != 1 || len(o.NewOrganizations) != 2 {
			t.Errorf("with dry run %t, the outcome is %+v", isDryRun, o)
		}
	}
	a.expectPlace("ann", "acme-ltd true [org/acme-ltd]")

	a.importText(text) // it moves nobody now
}

func TestKeyAloneDecidesTheOrganization(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `ALTER TABLE users ADD tenant int, ADD company text; UPDATE users SET tenant = id, company = 'Globex'`)
	a.mapColumns("{organization: tenant, organization_title: company}")

	a.importAll()
	a.expectSame(true, "after the import")

	ann, bob := a.placeOf("ann"), a.placeOf("bob")
	if ann == bob || !strings.HasPrefix(ann, "globex") || !strings.HasPrefix(bob, "globex") {
		t.Errorf("two tenants with one title became %q and %q", ann, bob)
	}

	testimport.Execute(t, a.url, "UPDATE users SET company = 'Initech'")
	a.importAll()
	a.expectPlace("ann", ann)
	a.expectPlace("bob", bob)
}

func TestTitleMeansTheOneOrganizationThatHasIt(t *testing.T) {
	t.Parallel()
	a := &application{T: t, node: testnode.New(t)}
	a.importText("username,organization,organization_title\nann,acme,Acme Ltd\nb,b,Twin Inc\nc,c,Twin Inc\nd,5,17\ne,17,")

	a.importText("username,organization\nkim,ACME Ltd\nlea,Twin Inc\nmax,Delta")
	a.expectPlace("kim", "acme-ltd true [org/acme-ltd]")
	a.expectPlace("d", "5 true [org/5]")

	if _, err := a.node.Operator().User(t.Context(), "lea"); err == nil {
		t.Error("a title of two organizations was accepted")
	}

	var all []string
	for _, o := range a.organizations() {
		all = append(all, o.Name+"="+o.Title)
	}
	if got, want := strings.Join(all, ","), "17=,5=17,acme-ltd=Acme Ltd,delta=Delta,twin-inc=Twin Inc,twin-inc-"; !strings.HasPrefix(got, want) {
		t.Errorf("the organizations are %s, want %s", got, want)
	}
}

func TestImportMovesNobodyOutOfADisabledOrganization(t *testing.T) {
	t.Parallel()
	const header = "username,organization,expires_at\n"

	a := &application{T: t, node: testnode.New(t)}
	setDisabled := func(disabled bool) {
		_, err := a.node.Operator().PatchOrganization(t.Context(), "acme", api.OrganizationSpec{Disabled: api.To(disabled)})
		a.check(err)
	}

	a.importText(header + "ann,acme,")
	setDisabled(true)

	for _, row := range []string{"ann,,", "ann,beta,2031-02-31", "ann,beta,"} {
		a.importText(header + row)
		a.expectPlace("ann", "acme true [org/acme]")
	}

	setDisabled(false)
	a.importText(header + "ann,beta,")
	a.expectPlace("ann", "beta true [org/beta]")
}

func TestDraftShowsHowTenantsBecomeOrganizations(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `CREATE TABLE tenants (id int PRIMARY KEY, name text); INSERT INTO tenants VALUES (7, 'Globex');
		ALTER TABLE users ADD tenant_id int REFERENCES tenants; UPDATE users SET tenant_id = 7 WHERE id = 1`)

	d, err := draft.Inspect(t.Context(), a.url, mapping.Mapping{})
	a.check(err)

	var text strings.Builder
	a.check(d.WriteMapping(&text))

	_, rest, _ := strings.Cut(text.String(), "#   query: ")
	query, rest, _ := strings.Cut(rest, "\n")
	if !strings.Contains(rest, "#   organization: tenant_id") {
		t.Fatalf("the draft is\n%s", &text)
	}

	a.mapping, err = readMapping(t, "{version: 2, profile: {confirmed: true}, tables: {users: {query: '"+query+
		"', columns: {organization: tenant_id, organization_title: organization_title}}}}")
	a.check(err)

	a.importAll()
	a.expectPlace("ann", "globex true [org/globex]")
	a.expectPlace("bob", " false []")
}

func TestOrganizationsSurviveExportAndImport(t *testing.T) {
	t.Parallel()
	first := &application{T: t, node: testnode.New(t)}
	second := &application{T: t, node: testnode.New(t), url: testpostgres.Database(t)}
	change := func(name string, spec api.OrganizationSpec) {
		_, err := first.node.Operator().PatchOrganization(t.Context(), name, spec)
		first.check(err)
	}

	first.importText("username,organization,groups\nann,Acme Ltd,\nbob,beta,org/beta/Sales\ncy,beta,\ndee,,")

	directory := api.CreateClientRequest{Name: "beta-scim"}
	directory.Protocol, directory.Organization = api.To("scim"), api.To("beta")
	_, err := first.node.Operator().CreateClient(t.Context(), directory)
	first.check(err)

	for _, step := range []func(){
		func() {
			change("beta", api.OrganizationSpec{Admins: api.To([]string{"bob"}), Roles: api.To([]string{"service"})})
			change("acme-ltd", api.OrganizationSpec{Disabled: api.To(true)})
		},
		func() {
			change("beta", api.OrganizationSpec{Admins: api.To([]string{"cy"}), Title: api.To("Beta Inc")})
			change("acme-ltd", api.OrganizationSpec{Disabled: api.To(false)})
		},
	} {
		step()

		_, err := export.Run(t.Context(), second.url, testimport.SnapshotOf(first.node), export.Options{})
		first.check(err)
		second.importAll()

		v, err := verify.Run(t.Context(), second.open(), testimport.SnapshotOf(second.node), verify.Options{Name: "old", Most: 10})
		if err != nil || !v.Same {
			t.Errorf("the differences are %+v: %v", v.Differences, err)
		}

		if want, got := first.describeOrganizations(), second.describeOrganizations(); got != want {
			t.Errorf("the organizations are\n%s\nwant\n%s", got, want)
		}
		for _, name := range []string{"ann", "bob", "cy", "dee"} {
			second.expectPlace(name, first.placeOf(name))
			if !second.user(name).IsActive {
				t.Errorf("%s is disabled", name)
			}
		}
	}
}

func (a *application) describeOrganizations() (text string) {
	all := a.organizations()
	a.check(testimport.SnapshotOf(a.node).Store.View(func(r *store.Reader) error {
		for _, o := range all {
			g, _ := r.Group(o.ID)
			text += fmt.Sprintln(o.ID, o.Name, o.Title, o.Disabled, o.Admins, len(g.Roles), r.ClientsOfOrganization(o.ID, 10))
		}
		return nil
	}))
	return text
}

func TestTitleOfSeveralOrganizationsIsNoName(t *testing.T) {
	t.Parallel()
	a := &application{T: t, node: testnode.New(t)}
	a.importText("username,organization,organization_title\nann,1,Globex\nbob,2,Globex")

	a.importText("username,organization\nkim,globex")
	a.importText("username,organization\nlea,Globex")
	a.expectPlace("kim", "globex true [org/globex]")

	if _, err := a.node.Operator().User(t.Context(), "lea"); err == nil {
		t.Error("a title of two organizations was accepted")
	}
}

func TestImportedMovePutsTheAddressInDoubt(t *testing.T) {
	t.Parallel()
	const header = "username,email,is_verified,organization\n"

	a := &application{T: t, node: testnode.New(t)}
	a.importText(header + "ann,ann@acme.example,true,acme")

	for range 2 {
		a.importText(header + "ann,ann@acme.example,true,bolt")
		a.check(testimport.SnapshotOf(a.node).Store.View(func(r *store.Reader) error {
			if ann, _ := r.UserByUsername("ann"); !access.AddressIsInDoubt(ann) {
				t.Error("the mailbox at the former organization still opens the account")
			}
			return nil
		}))
	}
}

func TestSourcesThatCountFromOneShareNoOrganization(t *testing.T) {
	t.Parallel()
	const header = "username,organization,organization_title\n"

	a := &application{T: t, node: testnode.New(t)}
	a.importTextAs("shop", header+"ann,1,Acme")
	a.importTextAs("shop", header+"bob,1,Acme Renamed")
	a.importTextAs("crm", header+"cy,1,Bolt\ndee,1,ACME\neve,crm-1,Bolt")

	a.expectPlace("bob", "acme true [org/acme]")
	a.expectPlace("dee", "acme true [org/acme]")
	a.expectPlace("eve", "bolt true [org/bolt]")

	if _, err := a.node.Operator().User(t.Context(), "cy"); err == nil {
		t.Error("another source's tenant 1 has joined Acme")
	}
}

// TestRecordSaysWhichAttributesWereImported: an organization can still help people whose former key is a claim.
func TestRecordSaysWhichAttributesWereImported(t *testing.T) {
	t.Parallel()
	a := &application{T: t, node: testnode.New(t)}
	a.importText("username,organization,attributes.old_id\nann,acme,17")

	a.check(testimport.SnapshotOf(a.node).Store.View(func(r *store.Reader) error {
		ann, _ := r.UserByUsername("ann")
		rec, _ := r.Imported(iam.ImportUser, ann.ID)
		if !rec.Brought("attributes.old_id", "17") || rec.Brought("attributes.old_id", "18") {
			t.Errorf("the record has the marks %x", rec.FieldMarks)
		}
		return nil
	}))
}

func TestDatabaseRowsInDoubtLeaveAPersonInTheirOrganization(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `CREATE TABLE seats (person int, tenant text); INSERT INTO seats VALUES (1, 'acme'), (2, 'aB3x')`)

	var err error
	a.mapping, err = readMapping(t, "{version: 2, profile: {confirmed: true}, tables: {users: {query: "+
		"'SELECT u.*, tenant FROM users u JOIN seats ON person = u.id', columns: {organization: tenant}}}}")
	a.check(err)
	a.importAll()

	for _, seats := range []string{"(1, 'bolt'), (1, 'acme'), (2, 'aB3x')", "(1, 'Ab3X'), (2, 'aB3x')", "(1, '-'), (2, 'a;b')"} {
		testimport.Execute(t, a.url, "DELETE FROM seats; INSERT INTO seats VALUES "+seats)
		report, err := a.open().Import(t.Context(), testimport.Options(t, a.node))
		a.check(err)
		if report.Outcome.Users != 2 {
			t.Errorf("with the seats %s, the outcome is %+v", seats, report.Outcome)
		}

		a.expectPlace("ann", "acme true [org/acme]")
		a.expectPlace("bob", "ab3x true [org/ab3x]")
	}
}
