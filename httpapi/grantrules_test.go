package httpapi_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// trading is a cluster in which Desk is inside Traders. Alice manages both, and root is an administrator.
type trading struct {
	*stack
	files int // that were imported
}

func newTrading(t *testing.T, options string) *trading {
	s := &trading{stack: newStack(t)}
	s.operate(post("/admin/groups", `{"name":"Leads"}`))
	s.operate(patch("/admin/groups/Leads/members", `{"add":["alice"]}`))
	s.operate(post("/admin/groups", `{"name":"Traders","managed_by":["Leads"],"allow_requests":true,`+options+`}`))
	s.operate(post("/admin/groups", `{"name":"Desk","managed_by":["Leads"],"allow_requests":true,"parents":["Traders"]}`))
	return s
}

func (s *trading) group(name string) api.Group {
	return get[api.Group](s.stack, s.asRoot(fetch("/admin/groups/"+name)))
}

func (s *trading) membership(person, group string) (terms iam.MembershipTerms, isMember bool) {
	id, _ := iam.ParseID(s.group(group).ID)
	terms, _ = s.user1(person).RecordedTerms(id)
	return terms, s.user1(person).IsMember(id)
}

func (s *trading) leave(person, group string) {
	s.operate(patch("/admin/groups/"+group+"/members", `{"remove":["`+person+`"]}`))
}

func (s *trading) tokenOf(person string) string {
	return map[string]string{"root": s.admin.AccessToken, "alice": s.user.AccessToken, "bob": s.other.AccessToken}[person]
}

// approval returns the call that approves a person's request, which it makes first.
func (s *trading) approval(person, group, body string) call {
	asked := s.do(s.public, post("/access-requests", `{"group":"`+group+`"}`).as(s.tokenOf(person)))
	if asked.status > 299 {
		s.t.Fatalf("%s asks for %s: %d %s", person, group, asked.status, asked.body)
	}
	return post("/admin/access-requests/"+decoded[api.AccessRequest](s.t, asked).ID+"/approve", body)
}

func untilIn(length time.Duration) string {
	return `"until":"` + time.Now().Add(length).UTC().Format(time.RFC3339) + `"`
}

// wayIntoGroup is a request by which the actor gives a group to a person.
type wayIntoGroup struct {
	name, actor string
	request     func(s *trading, person, group string) call
}

func addMember(_ *trading, person, group string) call {
	return patch("/admin/groups/"+group+"/members", `{"add":["`+person+`"]}`)
}

func approveWithoutEnd(s *trading, person, group string) call { return s.approval(person, group, `{}`) }

var waysIntoGroup = []wayIntoGroup{
	{"a manager's approval", "alice", approveWithoutEnd},
	{"an administrator's approval", "root", approveWithoutEnd},
	{"a manager's addition", "alice", addMember},
	{"an administrator's addition", "root", addMember},
	{"a change of the user", "root", func(_ *trading, person, group string) call {
		return patch("/admin/users/"+person, `{"groups":["`+group+`"]}`)
	}},
	{"SCIM", "root", func(s *trading, person, group string) call {
		body := `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],` +
			`"Operations":[{"op":"add","path":"members","value":[{"value":"` + s.user1(person).ID.String() + `"}]}]}`
		return call{method: "PATCH", path: "/scim/v2/Groups/" + s.group(group).ID, json: body}
	}},
	{"an import", "root", func(s *trading, person, group string) call {
		s.files++
		u := s.user1(person)
		row := fmt.Sprintf(`{"id":%q,"username":%q,"email":%q,"password_hash":%q,"is_active":true,"is_verified":false,"is_superuser":false,`+
			`"roles":["admin","user"],"groups":[%q]}`, u.ID, u.Username, u.Email, u.PasswordHash, group)
		cursors := fmt.Sprintf(`"after":%q,"cursor":%q`, strings.Repeat("x", s.files-1), strings.Repeat("x", s.files))
		return post("/admin/import", `{"source":"old",`+cursors+`,"on_conflict":"skip","users":[`+row+`]}`)
	}},
}

func (s *trading) give(way wayIntoGroup, person, group string) answer {
	return s.do(s.public, way.request(s, person, group).as(s.tokenOf(way.actor)))
}

func TestNobodyGivesThemselvesAGroupThatRequiresASecondPerson(t *testing.T) {
	s := newTrading(t, `"require_second_person":true`)
	for _, way := range waysIntoGroup {
		for _, group := range []string{"Traders", "Desk"} {
			a := s.give(way, way.actor, group)
			if _, isMember := s.membership(way.actor, group); isMember || !strings.Contains(a.body, "requires a second person") {
				t.Errorf("%s, to themselves, of %s: member %v, %d %s", way.name, group, isMember, a.status, a.body)
			}

			a = s.give(way, "bob", group)
			if _, isMember := s.membership("bob", group); !isMember {
				t.Errorf("%s, to somebody else, of %s: %d %s", way.name, group, a.status, a.body)
			}
			s.leave("bob", group)
		}
	}
}

func TestSecondPersonForExtensionsInvitationsAndNesting(t *testing.T) {
	s := newTrading(t, `"require_second_person":true`)
	s.operate(post("/admin/groups", `{"name":"Mine"}`))
	s.operate(post("/admin/groups", `{"name":"Theirs"}`))
	s.operate(patch("/admin/groups/Mine/members", `{"add":["root"]}`))
	s.operate(patch("/admin/groups/Traders/members", `{"add":["root","alice"],`+untilIn(2*time.Hour)+`}`))
	s.operate(post("/admin/invitations", `{"groups":["Traders"]}`))

	alice, refused := s.user.AccessToken, []string{"requires a second person"}
	members := func(body string) call { return patch("/admin/groups/Traders/members", body) }
	imported := `{"source":"old","after":"","cursor":"1","on_conflict":"skip","groups":[{"id":"` + s.group("Mine").ID + `","name":"Mine","parents":["Desk"]}]}`
	s.run([]scenario{
		{"a manager extends", members(`{"add":["alice"],"permanent":true}`).as(alice), 403, refused, nil},
		{"an administrator extends", s.asRoot(members(`{"add":["root"],` + untilIn(3*time.Hour) + `}`)), 403, refused, nil},
		{"an administrator shortens", s.asRoot(members(`{"add":["root"],` + untilIn(time.Hour) + `}`)), 200, []string{`"updated":1`}, nil},
		{"among others", s.asRoot(patch("/admin/groups/Desk/members", `{"add":["bob","root"]}`)), 403, refused, nil},
		{"a manager invites", post("/admin/invitations", `{"groups":["Desk"]}`).as(alice), 403, refused, nil},
		{"an administrator invites", s.asRoot(post("/admin/invitations", `{"groups":["Traders"]}`)), 403, refused, nil},
		{"nesting", s.asRoot(patch("/admin/groups/Mine", `{"parents":["Desk"]}`)), 403, refused, nil},
		{"nesting by import", s.asRoot(post("/admin/import", imported)), 200, refused, nil},
		{"nesting others", s.asRoot(patch("/admin/groups/Theirs", `{"parents":["Desk"]}`)), 200, nil, nil},
		{"a key that could add members", post("/api-keys", `{"name":"k","scopes":["write:profile"]}`).as(alice), 422, []string{"does not accept API keys"}, nil},
		{"leaving", members(`{"remove":["alice"]}`).as(alice), 200, []string{`"removed":1`}, nil},
	})

	applied := s.do(s.public, s.asRoot(post("/admin/configuration", `{"configuration":{"groups":[{"name":"Mine","parents":["Traders"]}]}}`)))
	if !strings.Contains(applied.body, refused[0]) || len(s.group("Mine").Parents) > 0 {
		t.Errorf("nesting by apply: %d %s", applied.status, applied.body)
	}
	s.operate(patch("/admin/groups/Mine", `{"parents":["Traders"]}`))
}

func TestNoMembershipOutlastsTheLimitOfItsGroup(t *testing.T) {
	const week = 7 * 24 * time.Hour
	s := newTrading(t, `"max_membership":604800`)
	endsInAWeek := func(person, group string) bool {
		terms, _ := s.membership(person, group)
		return time.Until(terms.Until.Std()).Round(24*time.Hour) == week
	}

	for _, way := range waysIntoGroup {
		for _, group := range []string{"Traders", "Desk"} {
			if a := s.give(way, "bob", group); !endsInAWeek("bob", group) {
				t.Errorf("%s of %s: %d %s", way.name, group, a.status, a.body)
			}
			s.leave("bob", group)
		}
	}

	s.operate(post("/admin/users", `{"username":"carol","without_password":true,"groups":["Desk"]}`))
	if !endsInAWeek("carol", "Desk") {
		t.Error("the membership of a new user is not limited")
	}

	tooLong, refused := untilIn(week+time.Hour), []string{`"rule":"max_membership"`, "limits memberships to 7 days"}
	members := func(body string) call { return s.asRoot(patch("/admin/groups/Desk/members", body)) }
	s.run([]scenario{
		{"a later end", members(`{"add":["bob"],` + tooLong + `}`), 422, refused, nil},
		{"made permanent", members(`{"add":["carol"],"permanent":true}`), 422, refused, nil},
		{"approved for longer", s.asRoot(s.approval("bob", "Desk", "{"+tooLong+"}")), 422, refused, nil},
		{"invited for longer", s.asRoot(post("/admin/invitations", `{"groups":["Desk"],`+tooLong+`}`)), 422, refused, nil},
		{"invited without an end", s.asRoot(post("/admin/invitations", `{"groups":["Leads","Desk"]}`)), 201, []string{`"until":"`}, nil},
		{"invited for a week", s.asRoot(post("/admin/invitations", `{"groups":["Desk"],`+untilIn(week)+`}`)), 201, nil, nil},
		{"the answer names the end", members(`{"add":["bob"]}`), 200, []string{`"until":"`}, nil},
		{"a limit of a second", s.asRoot(patch("/admin/groups/Desk", `{"max_membership":1}`)), 422, []string{`"field":"max_membership"`}, nil},
		{"a limit over an endless member", s.asRoot(patch("/admin/groups/Leads", `{"max_membership":3600}`)), 422, refused[:1], nil},
	})
}

func TestReasonsOfGrantsAreInTheAuditLog(t *testing.T) {
	s := newTrading(t, `"description":""`)
	for want, c := range map[string]call{
		`reason="Ticket \"7\"" +group/Desk`: patch("/admin/groups/Desk/members", `{"add":["bob"],"reason":"Ticket \"7\""}`),
		`reason="On call" +admin`:           patch("/admin/users/alice", `{"roles":["admin","user"],"reason":" On call "}`),
		`reason="Hired" +user +group/Desk`:  post("/admin/users", `{"username":"carol","without_password":true,"groups":["Desk"],"reason":"Hired"}`),
	} {
		s.operate(c)
		if all := s.events("?type=user.change_explained").Events; len(all) == 0 || all[0].Reason != want {
			t.Errorf("got %+v, want %s", all, want)
		}
	}

	tooLong := `{"add":["root"],"reason":"` + strings.Repeat("x", 301) + `"}`
	s.run([]scenario{{"too long", s.asRoot(patch("/admin/groups/Desk/members", tooLong)), 422, []string{`"field":"reason"`}, nil}})
}

func TestAskForAGroupOnTheAccountPage(t *testing.T) {
	s := newTrading(t, `"require_second_person":true,"max_membership":1209600`)
	alice := logInAs(s.tab(nil).Open(ownSite+"/account"), "alice", password).Follow("nav-request")
	alice.Submit(`id="request-submit"`, "wanted", "Desk").Open(ownSite + "/account/groups").Shows("This is your own request")
	alice.Open(ownSite+"/account/groups?group="+s.group("Desk").ID).
		Submit(`id="member-add"`, "person", "alice", "for", "1d").Shows("This group requires a second person").
		Submit(`id="member-add"`, "person", "root", "last_day", time.Now().UTC().AddDate(0, 0, 14).Format(time.DateOnly))
	if _, isMember := s.membership("root", "Desk"); !isMember {
		t.Error("the day on which the limit is reached was refused")
	}

	bob := logInAs(s.tab(nil).Open(ownSite+"/account"), "bob", password).Follow("nav-request").Shows("The audit log keeps your reason")
	bob.Submit(`id="request-submit"`, "wanted", "Traders", "reason", "New desk").Shows("is waiting")

	alice.Open(ownSite+"/account/groups").Shows(`value="336h0m0s" selected`).
		Submit(`id="approve-`, "answer", "allow", "for", "90d").Shows("allow access for that long").
		Submit(`id="approve-`, "answer", "allow", "for", "336h0m0s").Shows("You approved the request")

	bob.Open(ownSite + "/account").Shows("need a new sign-in").Follow("nav-request").Shows(`id="request-joined"`).Shows(`<option value="Traders"`)
	if all := s.events("?type=access_request.approved").Events; len(all) != 1 || !strings.HasSuffix(all[0].Reason, ` reason="New desk"`) {
		t.Errorf("the approval in the audit log: %+v", all)
	}
}

func TestNoGroupFilledFromElsewhereIsInsideALimitedGroup(t *testing.T) {
	s := newTrading(t, `"max_membership":604800`)
	s.operate(post("/admin/organizations", `{"name":"bolt"}`))
	s.operate(post("/admin/providers", `{"name":"hub","kind":"github","client_id":"a","client_secret":"b"}`))
	s.operate(post("/admin/groups", `{"name":"Outer"}`))
	s.operate(post("/admin/groups", `{"name":"Middle","parents":["Outer"]}`))
	s.operate(post("/admin/groups", `{"name":"Hub","provider":"hub","external_id":"a/b","parents":["Middle"]}`))
	synced := `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Synced"}`
	s.do(s.public, s.asRoot(call{method: "POST", path: "/scim/v2/Groups", json: synced}))

	change := func(group, body string) call { return s.asRoot(patch("/admin/groups/"+group, body)) }
	refused := func(field string) []string { return []string{`"field":"` + field + `"`, "would limit the memberships"} }
	const inside, limited = `{"parents":["Desk"]}`, `{"max_membership":3600}`
	s.leave("alice", "Leads")
	s.run([]scenario{
		{"an organization inside", change("org%2Fbolt", inside), 422, refused("parents"), nil},
		{"a provider's group inside", change("Hub", inside), 422, refused("parents"), nil},
		{"its parent inside", change("Outer", inside), 422, refused("parents"), nil},
		{"a SCIM group inside", change("Synced", inside), 422, refused("parents"), nil},
		{"a provider for a subgroup", change("Desk", `{"provider":"hub","external_id":"a/c"}`), 422, refused("provider"), nil},
		{"a limit on a provider's group", change("Hub", limited), 422, refused("max_membership"), nil},
		{"a limit around it", change("Outer", limited), 422, refused("max_membership"), nil},
		{"a limit on a SCIM group", change("Synced", limited), 422, refused("max_membership"), nil},
		{"an ordinary group inside", change("Leads", inside), 200, nil, nil},
	})
}

func TestMemberAsksForRenewal(t *testing.T) {
	s := newTrading(t, `"max_membership":604800`)
	s.operate(patch("/admin/groups/Desk/members", `{"add":["alice","bob"],`+untilIn(2*time.Hour)+`}`))
	renewal := s.approval("bob", "Desk", `{}`)
	s.operate(patch("/admin/groups/Leads/members", `{"add":["bob"]}`)) // another change must not settle the request

	alice := s.user.AccessToken
	s.run([]scenario{
		{"an earlier end", s.approval("alice", "Desk", "{"+untilIn(time.Hour)+"}").as(s.admin.AccessToken), 422, []string{"must be later"}, nil},
		{"her own", s.approval("alice", "Desk", `{}`).as(alice), 403, nil, nil},
	})

	a := s.do(s.public, renewal.as(alice))
	if terms, _ := s.membership("bob", "Desk"); terms.Until.Std().Before(time.Now().AddDate(0, 0, 6)) {
		t.Errorf("the membership ends %v after the approval: %d %s", terms.Until.Std(), a.status, a.body)
	}

	overtaken := s.approval("alice", "Desk", `{}`)
	s.operate(patch("/admin/groups/Desk/members", `{"add":["alice"],`+untilIn(3*time.Hour)+`}`))
	s.run([]scenario{{"extended in another way", s.asRoot(overtaken), 404, nil, nil}})
}

func TestOutsiderIsOfferedNoForeignGroups(t *testing.T) {
	s := newTrading(t, `"description":""`)
	s.operate(patch("/admin/users/bob", `{"is_outsider":true}`))
	bob := logInAs(s.tab(nil).Open(ownSite+"/account"), "bob", password)
	bob.Open(ownSite + "/account/request").Shows(`id="request-none"`)

	s.operate(patch("/admin/groups/Desk/members", `{"add":["bob"],`+untilIn(time.Hour)+`}`))
	bob.Open(ownSite + "/account/request").Shows(`<option value="Desk"`)
}

func TestAuditLogHasNoNameFromARefusal(t *testing.T) {
	s := newTrading(t, `"description":""`)
	s.operate(patch("/admin/users/bob", `{"first_name":"Robert","last_name":"Quill","is_active":false}`))
	s.run([]scenario{{"a disabled person", addMember(s, "bob", "Desk").as(s.user.AccessToken), 403, []string{"account of Robert Quill is"}, nil}})

	must(t, s.audit.Flush(t.Context()))
	denied := s.events("?type=access.denied").Events
	if want := "account of " + s.user1("bob").ID.String() + " is"; len(denied) != 1 || !strings.Contains(denied[0].Explanation, want) {
		t.Errorf("got %+v, want %q in it", denied, want)
	}
}
