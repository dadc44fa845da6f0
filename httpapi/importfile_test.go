package httpapi_test

import (
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
)

func uploadOf(t testing.TB, r api.ImportFileRequest) call {
	body, err := json.Marshal(r)
	must(t, err)
	return post("/admin/import/file", string(body))
}

func fileOf(name, text string) api.ImportFileRequest {
	return api.ImportFileRequest{FileName: name, Content: []byte(text)}
}

func sampleFile(t testing.TB, name string) api.ImportFileRequest {
	text, err := os.ReadFile("../internal/manage/importfile/testdata/" + name)
	must(t, err)
	return fileOf(name, string(text))
}

// upload sends a file, and compares what came of each kind of row.
func (s *stack) upload(r api.ImportFileRequest, want string) api.ImportFileReport {
	s.t.Helper()
	a := s.do(s.public, uploadOf(s.t, r).as(s.admin.AccessToken))
	if a.status != 200 {
		s.t.Fatalf("%s: %d %s", r.FileName, a.status, a.body)
	}

	report := decoded[api.ImportFileReport](s.t, a)
	var got []string
	for _, c := range report.Counts {
		got = append(got, fmt.Sprintf("%s +%d ~%d =%d !%d", c.Kind, c.Created, c.Updated, c.Unchanged, c.Refused))
	}

	if strings.Join(got, ", ") != want || !report.Finished {
		s.t.Errorf("%s: %s, want %s\n%s", r.FileName, strings.Join(got, ", "), want, a.body)
	}
	return report
}

func (s *stack) imported(name string) api.User {
	s.t.Helper()
	return get[api.User](s, fetch("/admin/users/"+name).as(s.admin.AccessToken))
}

func TestImportFileRights(t *testing.T) {
	s := newStack(t)
	admin, file := s.admin.AccessToken, uploadOf(t, fileOf("people.csv", "username,password\nada,plain-Secret-1\n"))
	broken, invite := uploadOf(t, fileOf("people.csv", "username\n\"grace\n")), post("/admin/imports/file-people/invitations", "{}")
	s.run([]scenario{
		{"by nobody", file, 401, nil, nil},
		{"by a user", file.as(s.user.AccessToken), 403, []string{"insufficient_scope"}, nil},
		{"with the scope alone", broken.as(s.narrowed("admin:import")), 403, []string{`"forbidden"`}, nil},
		{"a broken file", broken.as(admin), 422, []string{`"content"`, "line 2: a quotation mark"}, []string{"grace"}},
		{"no file", post("/admin/import/file", "{}").as(admin), 422, []string{"the file is empty"}, nil},
		{"an odd policy", post("/admin/import/file", `{"on_conflict":"shrug"}`).as(admin), 422, []string{`"on_conflict"`}, nil},
		{"nobody to invite yet", invite.as(admin), 404, nil, nil},
		{"by an administrator", file.as(admin), 200, []string{`"created":1`, "plain text"}, []string{"plain-Secret-1"}},
		{"invitations by nobody", invite, 401, nil, nil},
		{"invitations with the scope alone", invite.as(s.narrowed("admin:import")), 403, []string{`"forbidden"`}, nil},
	})
}

// TestImportFileFormats: the preview tells what the import does, people sign in as before, and a second run changes nothing.
func TestImportFileFormats(t *testing.T) {
	for _, c := range []struct{ name, first, again, login string }{
		{"people.csv", "role +2 ~0 =0 !0, group +2 ~0 =0 !0, user +4 ~0 =0 !0", "role +0 ~0 =2 !0, group +0 ~0 =2 !0, user +0 ~0 =4 !0", ""},
		{"users.htpasswd", "user +3 ~0 =0 !1", "user +0 ~0 =3 !1", "ada"},
		{"directory.ldif", "group +4 ~0 =0 !0, user +3 ~0 =0 !1", "group +0 ~0 =4 !0, user +0 ~0 =3 !1", "ada"},
		{"auth0.ndjson", "user +4 ~0 =0 !0", "user +0 ~0 =4 !0", "ada@example.com"},
		{
			"shop-realm.json", "role +5 ~0 =0 !0, group +2 ~0 =0 !0, user +3 ~0 =0 !1, client +2 ~0 =0 !1",
			"role +0 ~0 =5 !0, group +0 ~0 =2 !0, user +0 ~0 =3 !1, client +0 ~0 =2 !1", "ada",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, file := &source{stack: newStack(t)}, sampleFile(t, c.name)
			preview := file
			preview.DryRun = true
			tried, done := s.upload(preview, c.first), s.upload(file, c.first)
			if !slices.Equal(tried.Notes, done.Notes) {
				t.Errorf("the preview says %+v, and the import %+v", tried.Notes, done.Notes)
			}

			if c.login != "" && !s.logsIn(c.login, "Zx9!kestrel-Moor") {
				t.Error("the password did not come along")
			}

			s.upload(file, c.again)
			if done.Format == api.FormatKeycloak {
				s.run([]scenario{
					{"the secret", call{
						method: "POST",
						path:   "/oauth2/token",
						form:   "grant_type=client_credentials",
						basic:  [2]string{"billing", "made-up-secret-of-thirty-two-chars"},
					}, 200, nil, nil},
					{"the subject", fetch("/admin/users/5b0e7c10-0000-4000-8000-000000000001").as(s.admin.AccessToken), 200, []string{`"/team/dev"`, `"shop:refund"`}, nil},
					{"the subgroup", fetch("/admin/groups/" + url.PathEscape("/team/dev")).as(s.admin.AccessToken), 200, []string{`"parents":["/team"]`}, nil},
					{"the required action", fetch("/admin/users/grace").as(s.admin.AccessToken), 200, []string{`"must_change_password":true`}, nil},
				})
			}

			must(t, s.store.Check())
		})
	}
}

// TestImportFileTakesNothingAway: a file with fewer rows and columns, or with the names and ids of others.
func TestImportFileTakesNothingAway(t *testing.T) {
	s := newStack(t)
	admin := s.admin.AccessToken
	s.run([]scenario{{"a role with scopes", post("/admin/roles", `{"name":"Editor","scopes":["read:profile"]}`).as(admin), 201, nil, nil}})
	s.upload(sampleFile(t, "people.csv"), "role +1 ~0 =1 !0, group +2 ~0 =0 !0, user +4 ~0 =0 !0")
	s.run([]scenario{{"keeps them", fetch("/admin/roles/Editor").as(admin), 200, []string{"read:profile"}, nil}})

	s.upload(fileOf("people.csv", "username,last name\nADA,King\nzoe,O'Neill\n"), "user +0 ~1 =1 !0")
	ada := s.imported("ada")
	if got := fmt.Sprint(ada.LastName, ada.Roles, ada.FirstName, ada.Groups, ada.Email+ada.Phone); got != "King[Editor user]Ada[Sales Team]ada@example.com+442079460001" {
		t.Errorf("ada is %s", got)
	}
	if s.imported("zoe").IsActive || !s.imported("rene").IsActive {
		t.Error("a file without the column, or without the row, has changed who may sign in")
	}
	s.upload(fileOf("people.csv", "username,groups\nADA,\n"), "user +0 ~1 =0 !0")
	if groups := s.imported("ada").Groups; len(groups) > 0 {
		t.Errorf("an empty cell leaves ada in %v", groups)
	}

	other := fileOf("other.csv", "id,username\n1,newcomer\n2,rene\n"+s.imported("root").ID+",mallory\n4,pl\u200bain\n5,\u0430da\n")
	other.OnConflict = api.ConflictFail
	s.run([]scenario{
		{"all or nothing", uploadOf(t, other).as(admin), 422, []string{"line 3: username"}, nil},
		{"and it was nothing", fetch("/admin/users/newcomer").as(admin), 404, nil, nil},
	})
	other.OnConflict = ""
	var refused []string
	for _, n := range s.upload(other, "user +1 ~0 =0 !4").Notes {
		refused = append(refused, fmt.Sprint(n.Line, " ", n.Field))
	}
	if want := []string{"3 username", "4 id", "5 username", "6 username"}; !slices.Equal(refused, want) {
		t.Errorf("refused are %v, want %v", refused, want)
	}
	must(t, s.store.Check())
}

// TestImportFileResumes: a run that stopped goes on behind its last batch, but only with the same file.
func TestImportFileResumes(t *testing.T) {
	s, file := newStack(t), fileOf("people.csv", "username\nada\ngrace\nada\nrene\n")
	s.upload(file, "user +3 ~0 =0 !1")
	stopAfterTwo := func() {
		end := get[api.ImportState](s, fetch("/admin/imports/file-people").as(s.admin.AccessToken)).Cursor
		body := fmt.Sprintf(`{"source":"file-people","after":%q,"cursor":%q,"on_conflict":"skip"}`, end, strings.TrimSuffix(end, "end")+"2")
		s.run([]scenario{{"the cursor of a stopped run", post("/admin/import", body).as(s.admin.AccessToken), 200, nil, nil}})
	}

	stopAfterTwo()

	if !s.upload(file, "user +0 ~0 =1 !1").Resumed {
		t.Error("the report does not say that the run was resumed")
	}

	stopAfterTwo()
	s.upload(fileOf("people.csv", "username\nzoe\n"), "user +1 ~0 =0 !0")
}

// TestImportInvitations: everybody who cannot sign in gets one link, over several pages.
func TestImportInvitations(t *testing.T) {
	s := newStack(t, func(c *httpapi.Config) {
		adjust(c, func(s *iam.Settings) { s.URL = "https://id.example.org" })
	})

	text := "username,active,password hash\nleft,no,\nhashed,yes,\"" + hashed(t, password) + "\"\n"
	for i := range 101 {
		text += fmt.Sprintf("person%d,yes,\n", i)
	}

	s.upload(fileOf("people.csv", text), "user +103 ~0 =0 !0")
	invite := func(after string) api.ImportInvitations {
		return get[api.ImportInvitations](s, post("/admin/imports/file-people/invitations", fmt.Sprintf(`{"after":%q}`, after)).as(s.admin.AccessToken))
	}

	first := invite("")
	last, names := invite(first.Next), map[string]bool{}
	for _, one := range slices.Concat(first.Invitations, last.Invitations) {
		names[one.Username] = true
	}

	if len(first.Invitations) != 100 || len(names) != 101 || names["left"] || names["hashed"] || last.Next != "" {
		t.Errorf("%d links, then %+v, for %v", len(first.Invitations), last, names)
	}
	if again := invite(""); len(again.Invitations) > 0 {
		t.Errorf("%d unused links were replaced", len(again.Invitations))
	}

	must(t, s.store.Check())
}

// TestImportFileWarns of what a spreadsheet does not show: new administrators, and a name that differs only in width.
func TestImportFileWarns(t *testing.T) {
	s := newStack(t)
	get[api.Group](s, post("/admin/groups", `{"name":"Admins","roles":["admin"]}`).as(s.admin.AccessToken))
	var notes []string
	for _, n := range s.upload(fileOf("people.csv", "username,groups\nplain,\nboss,Admins\n\uff41lice,\n"), "user +1 ~0 =0 !2").Notes {
		if n.Outcome == api.ImportRefused {
			notes = append(notes, fmt.Sprint(n.Line, " ", n.Field))
		}
	}

	if slices.Sort(notes); !slices.Equal(notes, []string{"3 groups", "4 username"}) {
		t.Errorf("the notes are about %v", notes)
	}
}

// TestImportFileCountsRefusals: the state of an import counts the rows that the reader of the file, or the node, has left out.
func TestImportFileCountsRefusals(t *testing.T) {
	s := newStack(t)
	const text = "username,email\nzoe,zoe@example.com\nbad,no address\n\uff41lice,\n"
	report := s.upload(fileOf("people.csv", text), "user +1 ~0 =0 !2")
	if state := get[api.ImportState](s, fetch("/admin/imports/"+report.Source).as(s.admin.AccessToken)); state.Created != 1 || state.Refused != 2 {
		t.Errorf("the state is %+v", state)
	}
	if again := s.upload(fileOf("People (1).csv", strings.Replace(text, "zoe@", "other@", 1)), "user +0 ~0 =0 !3"); again.EarlierImport != "people" || report.EarlierImport != "" {
		t.Errorf("the earlier imports are %q and %q", report.EarlierImport, again.EarlierImport)
	}
}
