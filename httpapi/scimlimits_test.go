package httpapi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/store"
)

// numberedList joins n texts. The format has one %d.
func numberedList(n int, format string) string {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(all, ",")
}

// hire writes n accounts into the store, and returns them as a SCIM list of members.
func (c customer) hire(n int, groups ...iam.ID) string {
	members := make([]string, n)
	_, err := c.store.Update(func(tx *store.Tx) error {
		for i := range members {
			u := iam.User{ID: iam.NewID(), Active: true, Groups: groups, Version: 1}.InOrganization(c.organization.ID)
			u.Username = "u" + u.ID.String()
			tx.PutUser(u)
			members[i] = `{"value":"` + u.ID.String() + `"}`
		}
		return nil
	})
	must(c.t, err)
	return "[" + strings.Join(members, ",") + "]"
}

func membersPatch(op, members string) string {
	return patchOf(`{"op":"` + op + `","path":"members","value":` + members + `}`)
}

func TestADirectorysChangesAreLimited(t *testing.T) {
	s := newStack(t, withLimits(ratelimit.Set{API: ratelimit.Defaults().API}))
	acme, beta := newCustomer(s, "acme", "Bearer"), newCustomer(s, "beta", "Bearer")
	leaver := acme.create("/Users", `{"userName":"leaver"}`)
	deleted := acme.create("/Users", `{"userName":"deleted"}`)
	everybody := acme.hire(1000)
	sales := "/Groups/" + acme.sales

	// A first sync of 1,000 people in 49 groups passes. Adding the same people again counts as much, and is quicker.
	added := 0
	for ; added < 60; added++ {
		if a := acme.send("PATCH", sales, membersPatch("add", everybody)); a.status != 204 {
			if a.status != 429 || a.header.Get("Retry-After") == "" {
				t.Fatalf("%d %v %s", a.status, a.header, a.body)
			}
			break
		}
	}
	if added != 49 {
		t.Fatalf("1,000 members were added %d times, want 49", added)
	}

	lena := `[{"value":"` + acme.lena + `"}]`
	rest := 0
	for rest < 2000 && acme.send("PATCH", sales, membersPatch("add", lena)).status == 204 {
		rest++
	}
	if used := 5 + added*1000 + rest; used != 50_000 {
		t.Fatalf("the directory has made %d changes", used)
	}

	disable := patchOf(`{"op":"replace","path":"active","value":false}`)
	rename := patchOf(`{"op":"replace","path":"displayName","value":"Other"}`)
	disableAndRename := patchOf(`{"op":"replace","value":{"active":false,"displayName":"Left"}}`)
	swap := patchOf(`{"op":"add","path":"members","value":[{"value":"`+leaver+`"}]}`,
		`{"op":"remove","path":"members","value":`+lena+`}`)
	acme.run([]step{
		{"a new person", "POST", "/Users", `{"userName":"new"}`, 429, nil, nil},
		{"a new group", "POST", "/Groups", `{"displayName":"New"}`, 429, nil, nil},
		{"a person's name", "PATCH", "/Users/" + leaver, rename, 429, nil, nil},
		{"a group's name", "PATCH", sales, rename, 429, nil, nil},
		{"a disabling", "PATCH", "/Users/" + leaver, disableAndRename, 200, []string{`"active":false`, "Left"}, nil},
		{"an enabling", "PATCH", "/Users/" + leaver, strings.Replace(disable, "false", "true", 1), 429, nil, nil},
		{"a swap", "PATCH", sales, swap, 429, []string{"removals were made"}, nil},
		{"after the swap", "GET", sales, "", 200, nil, []string{acme.lena, leaver}},
		{"an unchanged list", "PATCH", sales, membersPatch("replace", everybody), 204, nil, nil},
		{"a removal", "PATCH", sales, membersPatch("remove", everybody), 204, nil, nil},
		{"an invalid disabling", "PUT", "/Users/" + acme.lena, `{"active":false}`, 200, []string{`"active":false`}, nil},
		{"a person's deletion", "DELETE", "/Users/" + deleted, "", 204, nil, nil},
	})

	before := s.log.Applied()
	acme.run([]step{
		{"the disabling again", "PATCH", "/Users/" + leaver, disable, 200, []string{`"active":false`}, nil},
		{"a leaver's name", "PATCH", "/Users/" + leaver, strings.Replace(disableAndRename, "Left", "X", 1), 429, nil, nil},
		{"the removal again", "PATCH", sales, membersPatch("remove", everybody), 204, nil, nil},
	})
	if commands := s.log.Applied() - before; commands != 0 {
		t.Errorf("requests that end nothing have written %d commands", commands)
	}

	acme.run([]step{{"a group's deletion", "DELETE", sales, "", 204, nil, nil}})
	beta.run([]step{{"another customer", "POST", "/Users", `{"userName":"new"}`, 201, nil, nil}})
}

func TestAPatchWithTooManyValuesIsRefused(t *testing.T) {
	acme := newCustomer(newStack(t), "acme", "Bearer")
	lena := "/Users/" + acme.lena
	emails := func(n int) string {
		return `{"op":"replace","path":"emails","value":[` + numberedList(n, `{"value":"lena%d@acme.example"}`) + `]}`
	}

	edits := numberedList(999, `{"op":"replace","path":"emails[value ew \"example\"].type","value":"t%d"}`)
	oneByOne := numberedList(101, `{"op":"add","path":"phoneNumbers[type eq \"t%d\"].value","value":"1"}`)
	inOneOperation := `{"op":"add","value":{` + numberedList(2001, `"emails[type eq \"t%d\"].value":null`) + `}}`
	longPaths := numberedList(200, `{"op":"remove","path":"emails[type eq \"`+strings.Repeat("a", 900)+`%d\"]"}`)
	leavers := numberedList(1000, `{"op":"remove","path":"members[value eq \"00000000-0000-4000-8000-1%011d\"]"}`)
	disable := `{"op":"replace","path":"active","value":false}`
	tooMany := []string{`"scimType":"tooMany"`}
	acme.run([]step{
		{"the most", "PATCH", lena, patchOf(emails(100), edits), 200, []string{"lena0@acme.example"}, nil},
		{"6,000 emails", "PATCH", lena, patchOf(emails(6000), edits), 400, tooMany, nil},
		{"one by one", "PATCH", lena, patchOf(oneByOne), 400, tooMany, nil},
		{"in one operation", "PATCH", lena, patchOf(inOneOperation), 400, tooMany, nil},
		{"long paths", "PATCH", lena, patchOf(longPaths), 400, tooMany, nil},
		{"a thousand removals", "PATCH", "/Groups/" + acme.sales, patchOf(leavers), 204, nil, nil},
		{"a leaver", "PATCH", lena, patchOf(emails(6000), disable), 200, []string{`"active":false`}, nil},
	})
}

// BenchmarkUnchangedGroup should cost the same for each member, whatever their number.
func BenchmarkUnchangedGroup(b *testing.B) {
	for _, people := range []int{2000, 20_000} {
		b.Run(fmt.Sprint(people), func(b *testing.B) {
			acme := newCustomer(newStack(b), "acme", "Bearer")
			group := acme.create("/Groups", `{"displayName":"All"}`)
			id, _ := iam.ParseID(group)
			body := `{"displayName":"All","members":` + acme.hire(people, id) + `}`

			b.ReportAllocs()
			for b.Loop() {
				if a := acme.send("PUT", "/Groups/"+group, body); a.status != 200 {
					b.Fatalf("%d %s", a.status, a.body)
				}
			}
		})
	}
}
