package httpapi_test

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/store"
)

// isSuspended also fails the test if the user was disabled.
func (s *stack) isSuspended(user api.User) (suspended bool) {
	s.t.Helper()
	must(s.t, s.store.View(func(r *store.Reader) error {
		u, _ := r.UserByUsername(user.Username)
		if !u.Active {
			s.t.Errorf("%s is disabled", user.Username)
		}
		suspended = u.Suspended()
		return nil
	}))
	return suspended
}

func (s *stack) wantSignIn(when, user string, want bool) {
	s.t.Helper()
	if a := s.do(s.public, post("/auth/token", loginBody(user, password))); (a.status == 200) != want {
		s.t.Errorf("%s, %s gets %d %s", when, user, a.status, a.body)
	}
}

func cheapHash(t *testing.T) string {
	t.Helper()
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
	must(t, err)
	return string(hash)
}

func TestFileWithUnreadableDates(t *testing.T) {
	s, hash := newStack(t), cheapHash(t)
	ada, ben := "yes,"+hash, "yes,"+hash
	send := func(date string, most int, totals string, want api.RefusalEffects) {
		t.Helper()
		var text strings.Builder
		fmt.Fprintf(&text, "username,active,password_hash,expires_at\nada,%s,%s\nben,%s,%[2]s\n", ada, date, ben)
		for i := range 8 {
			fmt.Fprintf(&text, "user%d,yes,%s,%s\n", i, hash, date)
		}
		file := fileOf("people.csv", text.String())
		file.MostSuspended = most
		for _, file.DryRun = range []bool{true, false} {
			if got := s.upload(file, totals).Counts[0].RefusalEffects; got != want {
				t.Errorf("%s, dry run %t: %+v, want %+v", date, file.DryRun, got, want)
			}
		}
		if state := get[api.ImportState](s, fetch("/admin/imports/file-people").as(s.admin.AccessToken)); state.AtBrake != want.AtBrake {
			t.Errorf("%s: %+v", date, state)
		}
	}
	send("2999-12-31", 0, "user +10 ~0 =0 !0", api.RefusalEffects{})

	ada, ben = "no,"+hash, "yes,!"
	send("12/31/2999", 0, "user +0 ~0 =0 !10", api.RefusalEffects{Restricted: 2, AtBrake: 9})
	s.wantSignIn("at the brake", "user0", true)
	s.wantSignIn("disabled at the brake", "ada", false)
	s.wantSignIn("without a password at the brake", "ben", false)

	send("12/31/2999", 9, "user +0 ~0 =0 !10", api.RefusalEffects{Suspended: 9})
	s.wantSignIn("after the decision", "user0", false)

	send("2999-12-31", 0, "user +0 ~9 =1 !0", api.RefusalEffects{})
	s.wantSignIn("after the correction", "user0", true)
	must(t, s.store.Check())
}

func TestFileRemovesAPassword(t *testing.T) {
	s, hash := newStack(t), cheapHash(t)
	for user, form := range map[string]string{
		"ada": "username,password_hash\nada,%s\n",
		"ben": "username,password\nben,%s\n",
		"cem": "cem:%s\n",
		"dan": "dn: uid=dan\nuid: dan\nuserPassword: {CRYPT}%s\n",
	} {
		s.upload(fileOf(user, fmt.Sprintf(form, hash)), oneCreated)
		for _, value := range []string{"!", hash, "*", hash, "!!", hash, "$new$0123456789$0123456789", hash, "rl0uE5Wlx8pBc", hash} {
			s.upload(fileOf(user, fmt.Sprintf(form, value)), oneUpdated)
			s.wantSignIn("with "+value, user, value == hash)
		}
	}
}

func TestRefusedRowChangesNoAttribute(t *testing.T) {
	const header = "username,email,login_shell,attributes.allowed_login_name\n"
	s := newStack(t)
	s.upload(fileOf("others.csv", "username,email\nzora,zora@example.org\n"), oneCreated)
	s.upload(fileOf("people.csv", header+"mira,mira@example.org,/sbin/nologin,\n"), oneCreated)
	s.upload(fileOf("people.csv", header+"mira,zora@example.org,/bin/bash,root\n"), oneRefused)

	if u := s.imported("mira"); u.Email != "" || fmt.Sprint(u.Attributes) != "map[loginShell:/sbin/nologin]" {
		t.Errorf("after the refusal: %+v", u)
	}

	s.upload(fileOf("people.csv", header+"mira,mira@example.org,/bin/bash,root\n"), oneUpdated)
	if u := s.imported("mira"); u.Email != "mira@example.org" || fmt.Sprint(u.Attributes) != "map[allowed_login_name:root]" {
		t.Errorf("after the correction: %+v", u)
	}
}

func TestListsShowASuspension(t *testing.T) {
	s := newStack(t)
	send := func(date, totals string) {
		s.upload(fileOf("people.csv", "username,email,is_verified,expires_at\nsusi,susi@example.org,yes,"+date+"\n"), totals)
	}

	send("2999-12-31", "user +1 ~0 =0 !0")
	s.asOperator(post("/admin/groups", `{"name":"Crew"}`), patch("/admin/groups/Crew/members", `{"add":["susi"]}`))
	send("12/31/2999", "user +0 ~0 =0 !1")
	admin := s.admin.AccessToken
	for query, want := range map[string]int{"is_active=true": 1, "has_access=true": 0, "has_access=false": 1, "is_suspended=true": 1, "is_suspended=false": 0} {
		if got := get[api.Users](s, fetch("/admin/users?search=susi&"+query).as(admin)); got.Total != want {
			t.Errorf("%s finds %d users", query, got.Total)
		}
	}

	member := get[api.GroupMembers](s, fetch("/admin/groups/Crew/members").as(admin)).Members[0]
	if !member.IsActive || member.NoAccess != "user_suspended" {
		t.Errorf("the member is %+v", member)
	}

	read := call{method: "GET", path: "/scim/v2/Users/" + member.ID}.as(admin)
	writeBack := call{method: "PUT", path: read.path, json: string(s.do(s.public, read).body)}.as(admin)
	suspended := []string{`"active":true`, `"noAccess":"user_suspended"`}
	s.run([]scenario{
		{"SCIM", read, 200, suspended, nil},
		{"writing it back decides nothing", writeBack, 200, suspended, nil},
		{"the extension", call{method: "GET", path: "/scim/v2/Schemas"}.as(admin), 200, []string{`"noAccess"`}, nil},
	})
}

func TestRefusedRowSaysWhatItLoses(t *testing.T) {
	const (
		header = "username,email,groups,attributes.cabin,expires_at\n"
		ben    = "ben,ben@example.org,Deck,,\n"
		valid  = header + "ada,ada@example.org,Deck;Galley,7,\n" + ben
	)

	s := newStack(t)
	s.upload(fileOf("people.csv", valid), "group +2 ~0 =0 !0, user +2 ~0 =0 !0")
	s.upload(fileOf("guests.csv", "username,email\ncat,cat@example.org\n"), "user +1 ~0 =0 !0")

	for row, want := range map[string]string{
		"ada,cat@example.org,Deck,7,":     "belongs to another user. As a result, the user loses the email address and the group Galley",
		"ada,cat@example.org,Deck,8,":     "the user loses the email address, the group Galley and the attribute cabin",
		"ada,no address,Deck,7,":          "the user loses the email address and the group Galley",
		"ada,ada@example.org,Deck,7,soon": "As a result, the account is suspended until you import a valid row",
	} {
		file := fileOf("people.csv", header+row+"\n"+ben)
		file.DryRun = true
		notes := s.upload(file, "group +0 ~0 =1 !0, user +0 ~0 =1 !1").Notes
		if len(notes) != 1 || notes[0].Outcome != api.ImportRefused || !strings.HasSuffix(notes[0].Reason, want) {
			t.Errorf("%s: %+v", row, notes)
		}
	}
}
