package httpapi_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func (s *stack) sendFile(file api.ImportFileRequest) api.ImportFileReport {
	s.t.Helper()
	return get[api.ImportFileReport](s, uploadOf(s.t, file).as(s.admin.AccessToken))
}

// standingOf describes a user's access.
func (s *stack) standingOf(name string) string {
	s.t.Helper()
	if s.do(s.public, fetch("/admin/users/"+name).as(s.admin.AccessToken)).status == 404 {
		return "none"
	}

	u := s.imported(name)
	return fmt.Sprint(u.IsActive && !s.isSuspended(u), slices.Sorted(slices.Values(u.Groups)))
}

func TestOrderOfRowsDecidesNothing(t *testing.T) {
	const header = "id,username,email,org_name,groups,is_active\n"
	nights := [][]string{{
		"48213,mmiller,m@x.example,,Payroll,yes", "11,left,l@x.example,,Sales,yes", "12,kim,k@x.example,acme,Sales,yes",
		"13,seat,s@x.example,acme,,yes", "14,gone,g@x.example,,,yes", "15,wiki,w@x.example,acme,group/Wiki,yes",
	}, {
		"48213,mjones,m@x.example,,Sales,yes", "11,left,l@x.example,,Sales,no", "12,kim,k@x.example,bolt,Sales,yes",
		"13,seat,s@x.example,acme,,yes", "13,seat,s@x.example,bolt,,yes", "15,wiki,w@x.example,acme,group/Wiki,yes",
		"20,two,,Nordwind;Lumen,,yes", "21,dash,,-,,yes", "22,up,,aB3x,,yes", "23,low,,Ab3X,,yes",
	}}
	want := map[string]string{
		"mmiller": "none", "mjones": "true [Sales]", "left": "false [Sales]", "kim": "true [org/bolt org/bolt/Sales]",
		"seat": "true [org/acme]", "gone": "false []", "wiki": "true [Wiki org/acme]",
		"two": "none", "dash": "none", "up": "none", "low": "none",
	}

	// Enough known people for the second file to be recognized.
	for i := range 3 {
		row := fmt.Sprintf("9%d,p%[1]d,p%[1]d@x.example,,,yes", i)
		nights[0], nights[1] = append(nights[0], row), append(nights[1], row)
	}

	for seed := range uint64(3) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s, random := newStack(t), rand.New(rand.NewPCG(seed, 1))
			for night, rows := range nights {
				random.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })

				file := fileOf(fmt.Sprintf("staff-%d.csv", night), header+strings.Join(rows, "\n"))
				file.SuspendMissing = true
				if r := s.sendFile(file); r.Missing != night || !slices.Equal(r.NewOrganizations, []string{"acme", "bolt"}[night:night+1]) {
					t.Errorf("seed %d, night %d: %+v", seed, night, r)
				}
			}

			s.wantStandings(want)
		})
	}
}

func TestOrganizationsInEveryShape(t *testing.T) {
	s := newStack(t)
	s.sendFile(fileOf("a.json", `[{"username":"ann","organization":{"id":"org_1","name":"Lumen"},"groups":["Sales"]},
		{"username":"ben","organization":["one","two"]}, {"username":"cem","organization":["lumen"]}]`))
	s.sendFile(fileOf("b.csv", "username,email,organization\ndan,d@x.example\neve,e@x.example,\n"))
	s.sendFile(fileOf("c.csv", "username,org_id,org_name,groups\nfay,k9x,Alpha,Sales\ngus,alpha,Beta,Sales\nhal,z7,Alpha,Sales\n"))
	s.sendFile(fileOf("okta.json", `[{"id":"00u1","status":"SUSPENDED","profile":{"login":"ida","email":"i@x.example"}}]`))

	for name, want := range map[string]string{
		"ann": "true [org/lumen org/lumen/Sales]", "ben": "none", "cem": "true [org/lumen]", "dan": "none", "eve": "true []",
		"fay": "true [org/alpha org/alpha/Sales]", "gus": "true [org/beta org/beta/Sales]", "ida": "false []",
	} {
		if got := s.standingOf(name); got != want {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}

	if hal := s.imported("hal"); hal.Organization == "alpha" || !slices.Contains(hal.Groups, "org/"+hal.Organization+"/Sales") {
		t.Errorf("the second tenant with the title Alpha has %+v", hal)
	}
}

func (s *stack) wantStandings(want map[string]string) {
	s.t.Helper()
	for name, standing := range want {
		if got := s.standingOf(name); got != standing {
			s.t.Errorf("%s is %s, want %s", name, got, standing)
		}
	}
	must(s.t, s.store.Check())
}

func TestOrderOfRowsDecidesNoName(t *testing.T) {
	const ann, ben, cem = "ann,k1,Alpha,sales,Clerk\n", "ben,k2,Alpha,Sales,clerk\n", "cem,,,sales,clerk\n"

	for order, rows := range map[string]string{"forward": ann + ben + cem, "backward": cem + ben + ann} {
		t.Run(order, func(t *testing.T) {
			s := newStack(t)
			s.sendFile(fileOf("a.csv", "username,org_id,org_name,groups,roles\n"+rows))
			s.wantStandings(map[string]string{"ann": "true [org/alpha org/alpha/Sales]", "cem": "true [Sales]"})

			if u := s.imported("ben"); !strings.HasPrefix(u.Organization, "alpha-") || !slices.Contains(u.Roles, "Clerk") {
				t.Errorf("ben is %+v", u)
			}
		})
	}
}

func TestLaterFileSpellsAKeyDifferently(t *testing.T) {
	const header = "username,org_id,org_name\n"

	s := newStack(t)
	s.upload(fileOf("a.csv", header+"ann,aB3x,Alpha"), oneCreated)
	s.upload(fileOf("b.csv", header+"ben,Ab3X,Beta"), oneRefused)
	s.upload(fileOf("c.csv", header+"cem,aB3x,Alpha Ltd"), oneCreated)
	s.upload(fileOf("d.csv", "username,organization\ndan,alpha"), oneCreated)

	const inAlpha = "true [org/alpha]"
	s.wantStandings(map[string]string{"ann": inAlpha, "ben": "none", "cem": inAlpha, "dan": inAlpha})
}

// staffRows returns active people under staffHeader. Each has the number 50000+i and the username p<i>.
func staffRows(from, to int) (rows string) {
	for i := from; i < to; i++ {
		rows += fmt.Sprintf("%d,p%d,p%[2]d@x.example,yes\n", 50000+i, i)
	}
	return rows
}

const staffHeader = "id,username,email,is_active\n"

func completeFile(name, rows string) api.ImportFileRequest {
	file := fileOf(name, staffHeader+rows)
	file.SuspendMissing = true
	return file
}

func TestRowFindsItsPersonInAnyFileImport(t *testing.T) {
	s := newStack(t)
	s.upload(fileOf("staff-1.csv", staffHeader+staffRows(0, 6)), "user +6 ~0 =0 !0")
	s.upload(fileOf("newcomers.csv", staffHeader+staffRows(6, 11)), "user +5 ~0 =0 !0")

	const newcomers = "50006,p6,p6@x.example,no\n" + // has left
		"50007,renamed,p7@x.example,yes\n" +
		"50008,p8,p8@x.example,perhaps\n" + // unreadable
		"50009,p9,p9@x.example,yes\n" +
		"60010,p10,p10@x.example,no\n" // has inherited both names
	file := fileOf("staff-2.csv", staffHeader+staffRows(0, 6)+newcomers)
	if report := s.upload(file, "user +0 ~1 =8 !2"); report.Source != "file-staff-1" {
		t.Errorf("the file continues %s", report.Source)
	}
	s.wantStandings(map[string]string{"p6": "false []", "p7": "true []", "p8": "true []", "p10": "true []"})

	file.TakeOver = true
	s.upload(file, "user +0 ~1 =8 !2")
	s.wantStandings(map[string]string{
		"p6": "false []", "p7": "none", "renamed": "true []", "p8": "false []", "p9": "true []", "p10": "true []",
	})

	// A correction of people from two imports, and a namesake.
	const corrections = "username,email,is_active\np0,p0@x.example,no\np10,p10@x.example,no\np1,other@x.example,no"
	s.upload(fileOf("corrections.csv", corrections), "user +0 ~2 =0 !1")
	s.wantStandings(map[string]string{"p0": "false []", "p10": "false []", "p1": "true []"})

	// The corrections were a second list for p0, and the staff list says nothing new.
	s.sendFile(completeFile("staff-3.csv", staffRows(0, 6)+"50007,renamed,p7@x.example,yes"))
	s.wantStandings(map[string]string{"p0": "false []", "renamed": "true []", "p9": "false []"})
}

func namedFile(name, text string) api.ImportFileRequest {
	file := fileOf(name+".csv", text)
	file.Name = name
	return file
}

func fieldsWithRule(report api.ImportFileReport, rule string) (fields []string) {
	for _, n := range report.Notes {
		if n.Rule == rule {
			fields = append(fields, n.Name+" "+n.Field)
		}
	}
	return fields
}

func TestSecondListOverrulesNothing(t *testing.T) {
	const staff = "id,username,email,is_active,groups,last_name\n" +
		"ID0,p0,p0@x.example,no,Payroll,\nID1,p1,p1@x.example,yes,Payroll,Hill\nID2,p2,p2@x.example,yes,Payroll,"
	const canteen = "username,email,is_active,groups,roles,last_name,phone\n" +
		"p0,p0@x.example,yes,Payroll,,Dale,\np1,p1@x.example,yes,Canteen,cook,Dale,+15550100\np2,p2@x.example,no,Payroll,,,"

	for name, ids := range map[string]*strings.Replacer{
		"numbers": strings.NewReplacer("ID", "5000"),
		"UUIDs":   strings.NewReplacer("ID", "7c9e6679-7425-40de-944b-e07fc1f90ae"),
		"no IDs":  strings.NewReplacer("id,", "", "ID0,", "", "ID1,", "", "ID2,", ""),
	} {
		t.Run(name, func(t *testing.T) {
			s := newStack(t)
			main := fileOf("staff.csv", ids.Replace(staff))
			s.sendFile(main)

			second := namedFile("canteen", canteen)
			second.SuspendMissing = true
			report := s.sendFile(second)

			skipped := []string{"p0 is_active", "p1 last_name", "p1 roles", "p1 groups"}
			if !slices.Equal(fieldsWithRule(report, api.RuleSecondList), skipped) || len(report.UncoveredPeople) != 3 {
				t.Errorf("the report is %+v", report)
			}

			// The second list stays one without its name, and neither list undoes the other.
			for _, file := range []api.ImportFileRequest{fileOf("canteen.csv", canteen), main} {
				s.sendFile(file)
				s.wantStandings(map[string]string{
					"p0": "false [Payroll]", "p1": "true [Canteen Payroll]", "p2": "false [Payroll]",
				})
			}

			p0, p1 := s.imported("p0"), s.imported("p1")
			if p0.LastName != "Dale" || p1.LastName != "Hill" || p1.Phone == "" || slices.Contains(p1.Roles, "cook") {
				t.Errorf("p0 is %+v, and p1 %+v", p0, p1)
			}

			get[api.User](s, patch("/admin/users/p2", `{"is_active":true}`).as(s.admin.AccessToken))
			s.sendFile(second)
			s.wantStandings(map[string]string{"p2": "true [Payroll]"})

			main.Content, main.SuspendMissing = main.Content[:bytes.LastIndexByte(main.Content, '\n')], true
			if report = s.sendFile(main); !slices.Equal(report.MissingPeople, []string{"p2"}) {
				t.Errorf("the report is %+v", report)
			}

			second.Content, second.TakeOver = bytes.Replace(second.Content, []byte("Canteen"), []byte("Cooks"), 1), true
			s.sendFile(second)
			s.wantStandings(map[string]string{"p1": "true [Cooks]"})
		})
	}
}

func TestFileUnderAnotherName(t *testing.T) {
	rows := func(count int, groups string) string {
		return "id,username,email,is_active,groups\n" + strings.ReplaceAll(staffRows(0, count), "\n", ","+groups+"\n")
	}

	s := newStack(t)
	s.sendFile(fileOf("staff-january.csv", rows(20, "Payroll;Sales")))
	s.sendFile(fileOf("staff-february.csv", rows(20, "Sales")))
	s.wantStandings(map[string]string{"p0": "true [Sales]"})

	report := s.sendFile(fileOf("first-aiders.csv", rows(9, "Aid")))
	if report.SkippedRemovals != 9 || report.Source != "file-staff-january" {
		t.Errorf("the report is %+v", report)
	}
	s.wantStandings(map[string]string{"p0": "true [Aid Sales]"})

	half := fileOf("staff-march.csv", rows(10, "Desk"))
	half.SuspendMissing, half.MostSuspended = true, 10
	s.sendFile(half)
	s.wantStandings(map[string]string{"p0": "true [Aid Desk]", "p10": "false [Sales]"})

	// The leavers don't count.
	s.sendFile(fileOf("staff-april.csv", rows(6, "Yard")))
	s.wantStandings(map[string]string{"p0": "true [Aid Yard]"})
}

func TestProtectedGroupThatWasTakenAwayRefusesNoRow(t *testing.T) {
	s := newStack(t)
	get[api.Group](s, post("/admin/groups", `{"name":"Finance","protected":true}`).as(s.admin.AccessToken))

	first := fileOf("staff.csv", "username,groups\nada,Finance")
	first.Administrators = true
	s.sendFile(first)
	get[api.MembersChanged](s, patch("/admin/groups/Finance/members", `{"remove":["ada"]}`).as(s.admin.AccessToken))

	s.sendFile(fileOf("staff.csv", "username,groups\nada,Finance;Sales"))
	s.wantStandings(map[string]string{"ada": "true [Sales]"})
}

func TestLostAttributeLeavesAClaimWithoutValue(t *testing.T) {
	s := newStack(t)
	const shop = `{"client_id":"shop","name":"Shop","claims":{"limit":{"from":"attributes.limit","type":"number"}}}`
	s.run([]scenario{{"the client", post("/admin/clients", shop).as(s.admin.AccessToken), 201, nil, nil}})

	file := fileOf("staff.csv", "username,desk,limit\nshort\nlong,,"+strings.Repeat("9", 5000)+"\nempty,,\n")
	file.Columns = map[string]string{"limit": "attributes.limit", "desk": "attributes.desk"}
	s.upload(file, "user +3 ~0 =0 !0")

	for name, want := range map[string]string{"short": "map[limit:withheld]", "long": "map[limit:withheld]", "empty": "map[]"} {
		if got := fmt.Sprint(s.imported(name).Attributes); got != want {
			t.Errorf("%s has %s", name, got)
		}
	}
}

func TestFileOfAnotherCustomerMovesNobody(t *testing.T) {
	const header = "username,email,org_name\n"

	s := newStack(t)
	s.sendFile(fileOf("users.csv", header+"ann,ann@a.example,acme\nben,ben@a.example,acme"))
	s.sendFile(fileOf("users.csv", header+"ann,ann@b.example,beta"))
	s.sendFile(fileOf("beta.csv", header+"ben,ben@a.example,beta\ncem,cem@b.example,beta"))
	s.wantStandings(map[string]string{"ann": "true [org/acme]", "ben": "true [org/acme]", "cem": "true [org/beta]"})
}

func TestKeystonesOwnListMergesNoImports(t *testing.T) {
	s := newStack(t)
	s.sendFile(fileOf("staff.csv", staffHeader+staffRows(0, 2)))
	s.sendFile(fileOf("guests.csv", staffHeader+staffRows(2, 3)))

	list := "id,username,last_name\n"
	for _, name := range []string{"p0", "p1", "p2"} {
		list += s.imported(name).ID + "," + name + ",Hill\n"
	}
	s.upload(fileOf("list.csv", list), "user +0 ~3 =0 !0")

	if report := s.sendFile(completeFile("staff.csv", staffRows(0, 2))); report.Missing != 0 {
		t.Errorf("the guest is missing among the staff: %+v", report)
	}
}

func TestDeletedPersonStaysAwayUnderAnyID(t *testing.T) {
	s := newStack(t)
	s.sendFile(fileOf("staff.csv", "username,email\np0,p0@x.example"))
	s.sendFile(fileOf("newcomers.csv", staffHeader+staffRows(1, 2)))

	both := fileOf("staff.csv", staffHeader+staffRows(0, 2))
	both.TakeOver = true
	s.sendFile(both)

	file := fileOf("staff.csv", staffHeader+"50000,renamed,p0@x.example,yes\n"+staffRows(1, 2))
	s.upload(file, "user +0 ~1 =1 !0")

	for _, name := range []string{"renamed", "p1"} {
		s.run([]scenario{{name, remove("/admin/users/" + name).as(s.admin.AccessToken), 200, nil, nil}})
	}

	s.upload(file, "user +0 ~0 =2 !0")
	s.wantStandings(map[string]string{"renamed": "none", "p1": "none"})
	s.upload(fileOf("staff.csv", staffHeader+"60001,p1,p1@x.example,yes"), oneCreated)
}

func TestBrakeHoldsForAFile(t *testing.T) {
	s := newStack(t)
	s.sendFile(completeFile("staff-1.csv", staffRows(0, 10)))

	for _, step := range []struct {
		rows, mostSuspended, suspended, atBrake int
		last                                    string
	}{
		{2, 0, 0, 8, "true []"},
		{2, 8, 8, 0, "false []"},
		{10, 0, 0, 0, "true []"},
	} {
		file := completeFile("staff-2.csv", staffRows(0, step.rows))
		file.MostSuspended = step.mostSuspended

		if users := s.sendFile(file).Counts[0]; users.Suspended != step.suspended || users.AtBrake != step.atBrake {
			t.Errorf("%+v: %+v", step, users)
		}
		s.wantStandings(map[string]string{"p0": "true []", "p9": step.last})
	}
}

// The node proposes only the changed rows of a large batch.
func TestLargeFileWithFewChanges(t *testing.T) {
	s := newStack(t)
	s.upload(completeFile("staff.csv", staffRows(0, 40)), "user +40 ~0 =0 !0")
	s.upload(completeFile("staff.csv", staffRows(0, 38)+"50038,p38,p38@x.example,no"), "user +0 ~1 =38 !0")
	s.wantStandings(map[string]string{"p0": "true []", "p38": "false []", "p39": "false []"})

	s.upload(completeFile("staff.csv", staffRows(0, 41)), "user +1 ~2 =38 !0")
	s.wantStandings(map[string]string{"p38": "true []", "p39": "true []", "p40": "true []"})

	if state := get[api.ImportState](s, fetch("/admin/imports/file-staff").as(s.admin.AccessToken)); state.Unchanged != 38 {
		t.Errorf("the import's state is %+v", state)
	}
}

func TestReportLeavesOutOnlyTheUnreadPartsOfAProfile(t *testing.T) {
	const okta = `[{"status":"ACTIVE","profile":{"login":"ida","email":"i@x.example","costCenter":"7"}}]`

	left := newStack(t).sendFile(fileOf("okta.json", okta)).LeftBehind
	if len(left) != 1 || left[0].What != "values of profile.costCenter" {
		t.Errorf("left behind: %+v", left)
	}
}
