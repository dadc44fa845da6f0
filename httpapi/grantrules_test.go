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

// wayIntoGroup is a request by which the actor gives a group to a person. Only an approval has to name an end.
type wayIntoGroup struct {
	name, actor string
	request     func(s *trading, person, group string) call
}

func addMember(_ *trading, person, group string) call {
	return patch("/admin/groups/"+group+"/members", `{"add":["`+person+`"]}`)
}

func approveForAWeek(s *trading, person, group string) call {
	return s.approval(person, group, "{"+untilIn(7*24*time.Hour)+"}")
}

var waysIntoGroup = []wayIntoGroup{
	{"a manager's approval", "alice", approveForAWeek},
	{"an administrator's approval", "root", approveForAWeek},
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
		{"a manager extends", members(`{"add":["alice"],"permanent":true}`).as(alice), 403, nil, nil},
		{"an administrator extends", s.asRoot(members(`{"add":["root"],` + untilIn(3*time.Hour) + `}`)), 403, nil, nil},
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
		{"approved for good", s.asRoot(s.approval("bob", "Desk", `{}`)), 422, refused, nil},
		{"invited for good", s.asRoot(post("/admin/invitations", `{"groups":["Desk"]}`)), 422, refused, nil},
		{"invited for a week", s.asRoot(post("/admin/invitations", `{"groups":["Desk"],`+untilIn(week)+`}`)), 201, nil, nil},
		{"the answer names the end", members(`{"add":["bob"]}`), 200, []string{`"until":"`}, nil},
		{"a limit of a second", s.asRoot(patch("/admin/groups/Desk", `{"max_membership":1}`)), 422, []string{`"field":"max_membership"`}, nil},
	})

	s.operate(patch("/admin/groups/Leads", `{"max_membership":3600}`))
	s.operate(patch("/admin/users/alice", `{"groups":["Leads","Desk"]}`))
	if terms, _ := s.membership("alice", "Leads"); terms.Until != 0 {
		t.Errorf("a membership from before the limit ends %v", terms.Until.Std())
	}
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

	bob := logInAs(s.tab(nil).Open(ownSite+"/account"), "bob", password).Follow("nav-request").Shows("The audit log keeps your reason")
	bob.Submit(`id="request-submit"`, "wanted", "Traders", "reason", "New desk").Shows("is waiting")

	alice.Open(ownSite+"/account/groups").Shows(`value="336h0m0s" selected`).
		Submit(`id="approve-`, "answer", "allow", "for", "90d").Shows("allow access for that long").
		Submit(`id="approve-`, "answer", "allow", "for", "336h0m0s").Shows("You approved the request")

	bob.Open(ownSite + "/account").Shows("need a new sign-in").Follow("nav-request").Shows(`id="request-joined"`)
	if all := s.events("?type=access_request.approved").Events; len(all) != 1 || !strings.HasSuffix(all[0].Reason, ` reason="New desk"`) {
		t.Errorf("the approval in the audit log: %+v", all)
	}
}
