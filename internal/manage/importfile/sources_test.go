package importfile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/keystone-auth/keystone/internal/test/need"
)

func TestWhatOtherProgramsWrite(t *testing.T) {
	const domain = "AQUAAAAAAAUVAAAAAQAAAAIAAAADAAAA" // a SID without its last part, in Base64
	for _, c := range []struct{ text, want string }{
		{"username,groups\nada,\"Sales, North;Support\"\nben,\"Sales, North\"\n", "group Sales, North\ngroup Support\nuser ada groups=[Sales, North Support]\nuser ben groups=[Sales, North]"},
		{"username,groups\nada,\"a, b\"\nben,\"CN=c,DC=example\"\n", "group a\ngroup b\ngroup CN=c,DC=example\nuser ada groups=[a b]\nuser ben groups=[CN=c,DC=example]"},
		{"username,memberOf\nada,\"CN=a\\\\, b,DC=x;CN=c,DC=x\"\nben,\"CN=c,DC=x\"\n", "group a, b\ngroup c\nuser ada groups=[a, b c]\nuser ben groups=[c]"},
		{"username,groups\nada,Sales\nben,sales\n", "group Sales note=name\nuser ada groups=[Sales]\nuser ben groups=[Sales]"},
		{
			"version:v1.0\nName [displayName] Required,User name [userPrincipalName] Required\nAda,ada@example.com\n",
			"user ada@example.com email=ada@example.com name=Ada",
		},
		{
			"dn: CN=Domain Users\nobjectClass: group\nobjectSid:: " + domain + "AQIAAA==\n\ndn: CN=Ada\nsAMAccountName: ada\nprimaryGroupID: 513\nobjectSid:: " + domain + "UAQAAA==\n",
			"group Domain Users\nuser ada groups=[Domain Users]",
		},
		{
			`{"realm":"a","roles":{"realm":[{"name":"user"},{"name":"account:read"}]},"users":[{"username":"ada","enabled":true,"realmRoles":["user","account:read"]}]}`,
			"role app-user note=name\nrole account:read\nuser ada roles=[account:read app-user]",
		},
		{`{"realm":"a","clients":[{"clientId":"web","fullScopeAllowed":false}]}`, "client web grants=[refresh_token]"},
		{
			`{"realm":"a","users":[{"username":"ada","enabled":true,"credentials":[{"type":"password","algorithm":"pbkdf2-sha256","hashIterations":27500,
			"salt":"MDEyMzQ1Njc4OWFiY2RlZg==","hashedSaltedValue":"aspZGCiF7IFaYCtXWpNegnoNHO6ASjZckJoGw9TNFTg="},{"type":"totp","hashedSaltedValue":"0123456789abcdefghij"}]}]}`,
			"user ada hash apps=1",
		},
		{`{"_ID":{"$oid":"65a1"},"username":"ada"}`, "user ada external=auth0|65a1"},
		{`[{"id":7,"username":"ada"}]`, "user ada external=7"},
		{`{"users":[{"localId":"7","email":"ada@example.com"}]}`, "user ada@example.com email=ada@example.com external=7"},
		{`{"items":[{"sku":"7"}]}`, "error: the file is JSON, but has no list of objects with the field"},
	} {
		checkOutcome(t, c.text, c.text, c.want)
	}
}

func people(t *testing.T, text string) (all []*row) {
	t.Helper()
	f, err := open(text, Options{})
	if err == nil {
		err = f.each(func(r *row) error {
			if r.kind == kindUser {
				all = append(all, r)
			}
			return nil
		})
	}

	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestDifferentRolesNeverMerge(t *testing.T) {
	for _, pair := range [][2]string{
		{`"realmRoles":["billing:admin"]`, `"clientRoles":{"billing":["admin"]}`},
		{`"realmRoles":["Editor"]`, `"realmRoles":["editor"]`},
		{`"realmRoles":["app-admin"]`, `"realmRoles":["admin"]`},
		{`"realmRoles":["rôle"]`, `"realmRoles":["role"]`},
	} {
		all := people(t, fmt.Sprintf(`{"realm":"a","users":[{"username":"ada",%s},{"username":"ben",%s}]}`, pair[0], pair[1]))
		if ada, ben := all[0].roles, all[1].roles; len(ada) != 1 || len(ben) != 1 || strings.EqualFold(ada[0], ben[0]) {
			t.Errorf("%s: the roles are %q and %q", pair, ada, ben)
		}
	}
}

func TestAuth0Identities(t *testing.T) {
	all := people(t, `{"user_id":"samlp|acme|ada@example.com","email":"ada@example.com"}
		{"user_id":"google-oauth2|1","email":"ben@example.com","identities":[{"provider":"google-oauth2","user_id":"1"},{"provider":"auth0","user_id":"65a2"}]}
		{"_id":{"$oid":"65a2"},"email":"ben@example.com"}`)
	if link := all[0].user.Identities[0]; link.Provider != "acme" || link.Subject != "ada@example.com" {
		t.Errorf("the enterprise connection is read as %+v", link)
	}
	if all[1].id != all[2].id {
		t.Error("the export of hashes does not find the password that is linked under a Google account")
	}
}

func TestWorkbook(t *testing.T) {
	book := excelize.NewFile()
	book.SetCellValue("Sheet1", "A1", "How to fill in this list")
	book.NewSheet("People")
	book.SetSheetRow("People", "A1", &[]any{"Staff"})
	book.SetSheetRow("People", "A3", &[]any{"Username", "Enabled", "Expires", "Groups"})
	book.SetSheetRow("People", "A4", &[]any{"ada", true, time.Date(2030, 2, 1, 0, 0, 0, 0, time.UTC), "a\nb"})
	book.SetSheetRow("People", "A5", &[]any{1007, false})
	book.SetSheetRow("People", "A7", &[]any{"ben", "maybe"})
	shortDate, _ := book.NewStyle(&excelize.Style{NumFmt: 14})
	book.SetCellStyle("People", "C4", "C4", shortDate)
	saved, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}

	checkOutcome(t, "the workbook", saved.String(),
		"group a\ngroup b\nuser ada expires=2030-02-02 groups=[a b]\nuser 1007 disabled\nrefused in 7, is_active: is neither")
}

func TestLimitsOfSizeAndDepth(t *testing.T) {
	need.FullRun(t, "reads very large files")

	nested := func(depth int, name string) string {
		return `{"realm":"a","groups":[` + strings.Repeat(`{"name":"`+name+`","subGroups":[`, depth) + strings.Repeat("]}", depth) + "]}"
	}

	sharedText := make([][]string, 2000)
	for i := range sharedText {
		sharedText[i] = []string{strings.Repeat("x", 32_000)}
	}

	for want, text := range map[string]string{
		"line 1: a value is nested more than 64 levels":                   nested(4000, "g"),
		"line 2: a value is nested more than 64 levels":                   "{\"email\":\"ada@example.com\"}\n" + strings.Repeat(`{"a":`, 20_000),
		"line 1: the path of a group is longer":                           nested(3, strings.Repeat("g", 1000)),
		"line 1: a JSON object or list is too large. The limit is 500000": `{"realm":"a","groups":[{"subGroups":[{}` + strings.Repeat(",{}", 300_000) + "]}]}",
		"the compressed file expands to more than 200 times":              packed("username\nada\n" + strings.Repeat("\n", 17<<20)),
		"line 2: the file has more than a million empty lines":            "username\n" + strings.Repeat("\n", 1_200_000),
		"line 2: the row is longer":                                       "username\n" + strings.Repeat(`"`+strings.Repeat("x", 999)+"\n\",", 1100),
		"line 500003: the entry is larger than":                           "dn: a\n" + strings.Repeat("a:\n", 600_000),
		"the YAML file is larger than":                                    "users:\n  a: [" + strings.Repeat("a,", 700_000) + "]",
		"the workbook is larger than":                                     workbook(t, sharedText...),
	} {
		if got := read(text, Options{}); !strings.HasPrefix(got, "error: "+want) {
			t.Errorf("%.200s, want the error %s", got, want)
		}
	}
}

func FuzzWorkbook(f *testing.F) {
	f.Add(workbook(f, []string{"username"}, []string{"ada"}))
	f.Fuzz(func(t *testing.T, text string) { checkFuzzed(t, text) })
}
