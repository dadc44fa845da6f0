package httpapi_test

import (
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
	report := s.upload(fileOf("staff-2.csv", staffHeader+staffRows(0, 6)+newcomers), "user +0 ~2 =7 !2")
	if report.Source != "file-staff-1" {
		t.Errorf("the file continues %s", report.Source)
	}
	s.wantStandings(map[string]string{
		"p6": "false []", "p7": "none", "renamed": "true []", "p8": "false []", "p9": "true []", "p10": "true []",
	})

	// A correction of people from two imports, and a namesake.
	const corrections = "username,email,is_active\np0,p0@x.example,no\np10,p10@x.example,no\np1,other@x.example,no"
	s.upload(fileOf("corrections.csv", corrections), "user +0 ~2 =0 !1")
	s.wantStandings(map[string]string{"p0": "false []", "p10": "false []", "p1": "true []"})

	s.sendFile(completeFile("staff-3.csv", staffRows(0, 6)+"50007,renamed,p7@x.example,yes"))
	s.wantStandings(map[string]string{"p0": "true []", "renamed": "true []", "p9": "false []"})
}

func TestSecondListOverrulesNothing(t *testing.T) {
	const staff = "id,username,email,is_active,groups\n" +
		"ID0,p0,p0@x.example,no,Payroll\nID1,p1,p1@x.example,yes,Payroll\nID2,p2,p2@x.example,yes,Payroll"
	const canteen = "username,email,is_active,groups\n" +
		"p0,p0@x.example,yes,Payroll\np1,p1@x.example,yes,Canteen\np2,p2@x.example,no,Canteen\n"
	const guests = "g0,,yes,\ng1,,yes,\ng2,,yes,\ng3,,yes,"

	for name, idPrefix := range map[string]string{"numbers": "5000", "UUIDs": "7c9e6679-7425-40de-944b-e07fc1f90ae"} {
		t.Run(name, func(t *testing.T) {
			s := newStack(t)
			s.sendFile(fileOf("staff.csv", strings.ReplaceAll(staff, "ID", idPrefix)))

			// The first file looks like a correction of the staff file, and the second is an import of its own.
			for _, text := range []string{canteen, canteen + guests} {
				s.sendFile(fileOf("canteen.csv", text))
				s.wantStandings(map[string]string{"p0": "false [Payroll]", "p1": "true [Payroll]", "p2": "false [Payroll]"})
			}
		})
	}
}

func TestListWithAnotherNameEnablesNoLeaver(t *testing.T) {
	const header, colleague = "username,email,is_active\n", "\np1,p1@x.example,yes"

	s := newStack(t)
	for _, step := range []struct{ file, says, want string }{
		{"staff-2027-01-08.csv", "no", "false []"},
		{"canteen.csv", "yes", "false []"},
		{"Staff 2027-01-09.csv", "yes", "true []"},
		{"corrected.csv", "no", "false []"},
	} {
		s.sendFile(fileOf(step.file, header+"p0,p0@x.example,"+step.says+colleague))
		s.wantStandings(map[string]string{"p0": step.want, "p1": "true []"})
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
	s.sendFile(fileOf("staff.csv", staffHeader+staffRows(0, 2)))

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
