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

			for name, standing := range want {
				if got := s.standingOf(name); got != standing {
					t.Errorf("seed %d: %s is %s, want %s", seed, name, got, standing)
				}
			}
			must(t, s.store.Check())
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
