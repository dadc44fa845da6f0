package httpapi_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

const oneCreated, oneUpdated, oneUnchanged, oneRefused = "user +1 ~0 =0 !0", "user +0 ~1 =0 !0", "user +0 ~0 =1 !0", "user +0 ~0 =0 !1"

func TestImportFileFollowsARenamedEntry(t *testing.T) {
	const guid = "objectGUID:: AAECAwQFBkeICQoLDA0ODw==\n"
	for name, hadGUID := range map[string]bool{"with the GUID": true, "imported without it": false} {
		t.Run(name, func(t *testing.T) {
			s := newStack(t)
			send := func(name, more, want string) {
				t.Helper()
				s.upload(fileOf("ad.ldif", "dn: cn=x\nsAMAccountName: "+name+"\n"+more), want)
			}
			if hadGUID {
				send("mira", guid, oneCreated)
				send("mira", "", oneUnchanged)
			} else {
				send("mira", "", oneCreated)
				send("mira", guid, oneUpdated)
			}

			id := s.imported("mira").ID
			send("mira", strings.Replace(guid, "AAEC", "BBEC", 1), oneRefused)
			send("mira.sato", guid+"userAccountControl: 514\n", oneUpdated)

			if u := s.imported(id); u.Username != "mira.sato" || u.IsActive {
				t.Errorf("want one disabled account: %+v", u)
			}

			must(t, s.store.Check())
		})
	}
}

func TestRefusedRowDisablesAUserWithAnEarlierID(t *testing.T) {
	const entry, guid = "dn: cn=x\nsAMAccountName: mira\n", "objectGUID:: AAECAwQFBkeICQoLDA0ODw==\n"
	s := newStack(t)
	s.upload(fileOf("ad.ldif", entry), oneCreated)
	s.upload(fileOf("ad.ldif", entry+guid), oneUpdated)
	s.upload(fileOf("ad.ldif", "dn: cn=x\nsAMAccountName:: bWkKcmE=\n"+guid+"userAccountControl: 514\n"), oneRefused) // a line break in the name
	if s.imported("mira").IsActive {
		t.Error("mira is still enabled")
	}
}

func TestImportFileKeepsTheIDThatAJSONListGotEarlier(t *testing.T) {
	const id = "5b0e7c10-0000-4000-8000-000000000001"
	s := newStack(t)
	s.upload(fileOf("list.json", `{"user_id":"`+id+`","username":"mira"}`), oneCreated)
	s.upload(fileOf("list.json", `{"id":"`+id+`","username":"mira","enabled":false}`), oneUpdated)
	if u := s.imported("mira"); u.ID != iam.DerivedID("file-list", "user", "auth0|"+id).String() || u.IsActive {
		t.Errorf("%+v", u)
	}
}

func TestImportFileReportsNames(t *testing.T) {
	s := newStack(t)
	s.upload(fileOf("a.csv", "username,posix_name,name\nsato,mira,Mira Sato\n"), oneCreated)
	notes := s.upload(fileOf("b.csv", "username,uid_number\nmira,5001\n"), oneCreated).Notes
	if len(notes) != 1 || notes[0].Field != "posix_name" || !strings.Contains(notes[0].Reason, "mira2") {
		t.Errorf("%+v", notes)
	}
	s.upload(fileOf("r.json", `{"realm":"r","clients":[{"clientId":"shop","redirectUris":["https://shop.example/a"]}]}`), "client +1 ~0 =0 !0")
	s.run([]scenario{{"the access export", fetch("/admin/clients/shop/access/export").as(s.admin.AccessToken), 200, []string{",Mira Sato,"}, nil}})
}

func TestImportFileWithAPlaceholderSecret(t *testing.T) {
	s := newStack(t)
	const realm, earlier = `{"realm":"r","clients":[{"clientId":"shop","secret":"{{SECRET}}","serviceAccountsEnabled":true,"redirectUris":["https://shop.example/a"]}]}`, "made-up-secret-of-thirty-two-chars"
	s.upload(fileOf("r.json", strings.Replace(realm, "{{SECRET}}", earlier, 1)), "client +1 ~0 =0 !0")
	token := func(secret string) call {
		return call{
			method: "POST",
			path:   "/oauth2/token",
			form:   "grant_type=client_credentials",
			basic:  [2]string{"shop", secret},
		}
	}

	s.run([]scenario{{"the first secret", token(earlier), 200, nil, nil}})
	s.upload(fileOf("r.json", realm), "client +0 ~1 =0 !0")
	s.run([]scenario{
		{"the placeholder", token("{{SECRET}}"), 401, nil, nil},
		{"what an earlier import stored", token(earlier), 401, nil, nil},
	})
}

func TestBodiesWithTooManyParts(t *testing.T) {
	s := newStack(t)
	s.run([]scenario{
		{"entries", post("/admin/import", `{"users":[{}`+strings.Repeat(",{}", 50_000)+"]}").as(s.admin.AccessToken), 413, nil, nil},
		{"items", post("/admin/import", `{"users":[{"roles":[""`+strings.Repeat(`,""`, 500_000)+"]}]}").as(s.admin.AccessToken), 413, nil, nil},
	})
}

func TestImportFileRestrictsAShellLater(t *testing.T) {
	s := newStack(t)
	s.upload(fileOf("people.csv", "username\nmira\n"), oneCreated)
	change := post("/admin/users/mira", `{"locale":"de"}`)
	change.method = "PATCH"
	s.run([]scenario{{"a change here", change.as(s.admin.AccessToken), 200, nil, nil}})

	for _, shell := range [][2]string{{"/sbin/nologin", "/sbin/nologin"}, {"/bin/bash", ""}} {
		s.upload(fileOf("people.csv", "username,loginShell\nmira,"+shell[0]), oneUpdated)
		if u := s.imported("mira"); u.Attributes["loginShell"] != shell[1] || u.Locale != "de" {
			t.Errorf("after %s: %+v", shell[0], u.Profile)
		}
	}
}

func TestRefusedRowsOfAFileTakeAccessAway(t *testing.T) {
	const header = "id,username,email,roles,groups,expires_at,password_hash\n,coco,coco@example.org,admin;Night shift;boss,Deck;Galley;Bridge,,\n"
	s := newStack(t)
	send := func(row, password string, refused int) api.User {
		t.Helper()
		hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
		must(t, err)
		report := get[api.ImportFileReport](s, uploadOf(t, fileOf("people.csv", header+oldID(1)+","+row+","+string(hash)+"\n")).as(s.admin.AccessToken))
		if got := report.Counts[len(report.Counts)-1]; got.Refused != refused || got.Created+got.Updated+got.Unchanged != 2-refused {
			t.Errorf("%s: %+v", row, report)
		}
		return s.imported("mira")
	}

	s.upload(fileOf("others.csv", "username\nzora\n"), oneCreated)
	const valid = "mira,mira@example.org,admin;Night shift,Deck;Galley,"
	for cause, names := range map[string]string{
		"invalid address": "mira,not an address", "invisible letter": "mi\u200bra,", "look-alike": "c\u043ec\u043e,", "duplicate": "mira,coco@example.org", "conflict": "zora,",
	} {
		if u := send(valid, password, 0); len(u.Roles) != 3 || len(u.Groups) != 2 {
			t.Errorf("before %s: %+v", cause, u)
		}

		u := send(names+",admin;boss,deck;Bridge,", "Another-plover-73", 1)
		if !u.IsActive || len(u.Roles) != 2 || !slices.Contains(u.Roles, "app-admin") || !slices.Equal(u.Groups, []string{"Deck"}) {
			t.Errorf("%s: %+v", cause, u)
		}

		s.run([]scenario{
			{cause + ": the old password", post("/auth/token", loginBody("mira", password)), 401, nil, nil},
			{cause + ": the new password", post("/auth/token", loginBody("mira", "Another-plover-73")), 401, nil, nil},
		})

		send(valid, "Another-plover-73", 0)
		s.run([]scenario{{"the new password of a valid row", post("/auth/token", loginBody("mira", "Another-plover-73")), 200, nil, nil}})
	}

	if !s.isSuspended(send(valid+"last May", password, 1)) || s.isSuspended(send(valid, password, 0)) {
		t.Error("want mira suspended while her expiry can't be read, and no longer")
	}
}

func TestRefusedTwinInAnotherBatchLeavesTheAccountAlone(t *testing.T) {
	s := newStack(t)
	filler := strings.Repeat(",nobody,not an address,\n", 1000) // one batch
	for name, rows := range map[string][2]string{
		"ada": {oldID(1) + ",ada,ada@example.org,clerk", ",ada,other@example.org,"},
		"ben": {",ben,ben@example.org,clerk", oldID(2) + ",ben,another@example.org,"},
		"cem": {",cem,not an address,", ",cem,cem@example.org,clerk"},
		"dan": {",dan,not an address,", oldID(3) + ",dan,dan@example.org,clerk"},
	} {
		send := func(text string) api.User {
			get[api.ImportFileReport](s, uploadOf(t, fileOf(name+".csv", text)).as(s.admin.AccessToken))
			return s.imported(name)
		}

		valid := rows[slices.IndexFunc(rows[:], func(row string) bool { return strings.HasSuffix(row, "clerk") })]
		send("id,username,email,roles,is_verified\n" + valid + ",yes\n")
		u := send("id,username,email,roles\n" + rows[0] + "\n" + filler + rows[1] + "\n")
		if u.Email != name+"@example.org" || !u.IsVerified || !slices.Contains(u.Roles, "clerk") {
			t.Errorf("%+v", u)
		}
	}
}

func TestHalfReadRowOnlySuspendsItsUser(t *testing.T) {
	const table = "username,email,roles,active\nada"
	const realm = `{"realm":"ship","users":[{"username":"ben","firstName":"Ben","enabled":true,"email":"ben@example.org","realmRoles":["clerk"]}]}`
	s := newStack(t)
	for _, c := range []struct{ user, file, whole, damaged string }{
		{"ada", "people.csv", table + ",ada@example.org,clerk,yes\n", table + ",ada@exa"},
		{"ben", "realm.json", realm, strings.Replace(realm, `"Ben"`, "7", 1)},
	} {
		for _, text := range []string{c.whole, c.damaged, c.whole} {
			get[api.ImportFileReport](s, uploadOf(t, fileOf(c.file, text)).as(s.admin.AccessToken))
			if u := s.imported(c.user); s.isSuspended(u) == (text == c.whole) || u.Email != c.user+"@example.org" || !slices.Contains(u.Roles, "clerk") {
				t.Errorf("after %s: %+v", text, u)
			}
		}
	}
}

func TestCorrectingARefusedRow(t *testing.T) {
	s := newStack(t)
	send := func(name, columns, cells string) api.User {
		get[api.ImportFileReport](s, uploadOf(t, fileOf(name+".csv", "username,"+columns+"\n"+name+","+cells+"\n")).as(s.admin.AccessToken))
		return s.imported(name)
	}

	send("ada", "roles", "clerk")

	for _, u := range []api.User{send("ada", "roles,active", "#REF!,no"), send("ada", "roles", "clerk")} {
		if u.IsActive || !slices.Contains(u.Roles, "clerk") {
			t.Errorf("want ada disabled, with her role: %+v", u)
		}
	}

	for address, verified := range map[string]bool{"ben@example.org": true, "other@example.org": false} {
		send("ben", "email,is_verified", "ben@example.org,yes")
		for range 2 {
			if u := send("ben", "email", "not an address"); u.Email != "" {
				t.Errorf("the old address stays: %+v", u)
			}
		}

		if u := send("ben", "email", address); u.Email != address || u.IsVerified != verified {
			t.Errorf("corrected to %s: %+v", address, u)
		}
	}

	send("cem", "expires_at", "2099-01-01")
	if !s.isSuspended(send("cem", "id,expires_at", oldID(1)+",last May")) || s.isSuspended(send("cem", "id,expires_at", oldID(1)+",2099-01-01")) {
		t.Error("with a new ID column, want cem suspended until the row is valid")
	}

	send("dan", "id", oldID(2))
	if !s.isSuspended(send("dan", "expires_at", "last May")) || s.isSuspended(send("dan", "expires_at", "2099-01-01")) {
		t.Error("without the ID column, want dan suspended until the row is valid")
	}
}

// The search skips the branches of the index that hold only ASCII.
func TestFileFindsALookAlikeAmongManyNames(t *testing.T) {
	s := newStack(t)
	var text strings.Builder
	text.WriteString("username\nuser57\u0430\n")
	for i := range 100 {
		fmt.Fprintf(&text, "user%d\n", i)
	}
	s.upload(fileOf("first.csv", text.String()), "user +101 ~0 =0 !0")
	s.upload(fileOf("second.csv", "username\nuser56a\nuser57b\nuser57a\n"), "user +2 ~0 =0 !1")
}
