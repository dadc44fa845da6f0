package importfile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/unicode"

	"github.com/keystone-auth/keystone/internal/iam"
)

func sample(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func open(text string, o Options) (*parsedFile, error) {
	o.FileName = "people.csv"
	return parseFile(strings.NewReader(text), int64(len(text)), o)
}

// describe is what a row says, without its line.
func describe(r *row) string {
	if r.refused() {
		return fmt.Sprintf("refused in %d, %s: %s", r.line, r.refusal.Field, r.refusal.Message)
	}

	var p iam.Profile
	u, words := r.user, []string{r.kind, r.name}
	p.ChangeProfile(iam.ProfileChange(u.ProfileChange))
	add := func(name string, value any) {
		if text := fmt.Sprint(value); !strings.Contains("||[]|map[]|false|0|", "|"+text+"|") {
			words = append(words, strings.TrimSuffix(name+"="+text, "=true"))
		}
	}

	add("email", u.Email)
	add("name", strings.Trim(p.FirstName+"/"+p.LastName+"/"+p.DisplayName, "/"))
	add("phone", p.Phone)
	add("attributes", p.Attributes)
	add("external", u.ExternalID)
	add("disabled", r.kind == kindUser && !u.Active)
	add("until", strings.TrimPrefix(u.DisabledUntil.UTC().Format(time.DateOnly), "0001-01-01"))
	add("password-until", strings.TrimPrefix(u.PasswordExpiresAt.Format(time.DateOnly), "0001-01-01"))
	add("locked", u.LockedUntil.After(time.Now()))
	add("verified", u.Verified)
	add("hash", u.PasswordHash != "")
	add("must-change", u.MustChangePassword)
	add("expires", strings.TrimPrefix(u.ExpiresAt.Format(time.DateOnly), "0001-01-01"))
	add("apps", len(u.Apps))
	add("identities", len(u.Identities))
	add("roles", r.roles)
	add("groups", r.groups)
	add("grants", r.client.GrantTypes)
	add("redirects", r.client.RedirectURIs)

	for _, n := range r.notes {
		add("note", n.Field)
	}
	return strings.Join(words, " ")
}

// read describes the rows of a file, or its error.
func read(text string, o Options) string {
	var lines []string
	f, err := open(text, o)
	if err == nil {
		err = f.each(func(r *row) error {
			lines = append(lines, describe(r))
			return nil
		})
	}

	if err != nil {
		return "error: " + err.Error()
	}
	return strings.Join(lines, "\n")
}

func encoded(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	out, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func packed(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Write([]byte(text))
	w.Close()
	return b.String()
}

func TestSamples(t *testing.T) {
	for name, want := range map[string]string{
		"people.csv": `role editor
role viewer
group Sales Team
group Support
user ada email=ada@example.com name=Ada/Lovelace phone=+442079460001 roles=[editor] groups=[Sales Team]
user jmueller email=j.mueller@example.com name=Jürgen/Müller roles=[editor viewer] groups=[Sales Team Support]
user zoe name=Zoë/O'Neill disabled
user rene email=rene@example.com name=René/Faure phone=+33199000002 roles=[viewer] groups=[Support]`,
		"users.htpasswd": `user ada hash
user grace hash
user old note=password_hash
refused in 5, : does not have the form NAME:HASH`,
		"directory.ldif": `group unix
group staff
group developers groups=[staff]
group Sales, North
user ada email=ada@example.com name=Ada/Lovelace/Ada Lovelace hash groups=[developers unix]
user jmueller name=Jürgen Müller disabled groups=[unix] note=password_hash
user grace name=Grace Hopper must-change groups=[Sales, North]
refused in 41, changetype: marks this record as a change to an entry, but Keystone imports only whole entries`,
		"shop-realm.json": `role customer
role app-admin note=name
role deployer
role manager
role shop:refund
group /team roles=[deployer]
group /team/dev groups=[/team]
user ada email=ada@example.com name=Ada/Lovelace attributes=map[cost_center:42] verified hash roles=[customer manager shop:refund] groups=[/team/dev]
user grace hash must-change apps=1 roles=[app-admin] note=second_factors
user left disabled
refused in 8, enabled: has a value of the wrong type
client shop grants=[authorization_code refresh_token] redirects=[https://shop.example/callback https://shop.example/*]
client billing grants=[client_credentials refresh_token]
refused in 19, protocol: is SAML. Keystone does not import SAML clients, so register the application in Keystone with its SAML metadata`,
		"authelia.yml": `group admins
group dev
user ada email=ada@example.com name=Ada Lovelace hash groups=[admins dev]
user zoë disabled groups=[admins dev]`,
		"auth0.ndjson": `user ada@example.com email=ada@example.com external=auth0|65a000000000000000000001 verified hash
user grace@example.com email=grace@example.com external=auth0|grace verified hash
user zoe@example.com email=zoe@example.com name=Zoë//Zoë O'Neill external=google-oauth2|1001 disabled identities=1
user rene@example.com email=rene@example.com external=auth0|7 hash apps=1`,
	} {
		text := sample(t, name)
		for saved, variant := range map[string]string{
			"as it is":             text,
			"with CRLF and a mark": "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"),
			"with CR":              strings.ReplaceAll(text, "\n", "\r"),
			"in UTF-16":            encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), text),
			"compressed":           packed(text),
		} {
			if got := read(variant, Options{}); got != want {
				t.Errorf("%s %s:\n%s\nwant:\n%s", name, saved, got, want)
			}
		}

		for named, e := range map[string]encoding.Encoding{
			"utf-16be":     unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
			"windows-1252": charmap.Windows1252,
		} {
			if got := read(encoded(t, e, text), Options{Encoding: named}); got != want {
				t.Errorf("%s in %s:\n%s\nwant:\n%s", name, named, got, want)
			}
		}
	}
}

func TestRows(t *testing.T) {
	const ada = "user ada email=ada@example.com"
	for _, c := range []struct{ text, want string }{
		{"LOGIN;E-Mail Address\nada;ada@example.com\n", ada},
		{"User name [Required]\tMail\nada\tAda <ada@example.com>", ada},
		{"sep=:\nusername:email\nada:ada@example.com\n", ada},
		{"\"Staff\nUser,\n\n,,\nusername,email,\n,,\n ada\u00a0, \"ada@example.com\" \nusername,email,\n", ada},
		{"username,email\n\"'ada\",\"'ada@example.com\"\n", ada},
		{"user,username,email\nsomebody,ada,ada@example.com\n", ada},
		{"username,kind,state\nada,user,active\n", "user ada"},
		{"username,name,vorname\n\"=\"\"007\"\"\",'t Hooft,James \"Jim\"\n", `user 007 name=James "Jim"/'t Hooft`},
		{"username,status,locked\nada,Active,x\n", "user ada disabled"},
		{"username,expires\nada,31.12.2030\n", "user ada expires=2031-01-01"},
		{"username,password\nada,0123456789abcdef0123456789abcdef\n", "user ada note=password_hash"},
		{"username,roles\nada,ADMIN\n", "role app-admin note=name\nuser ada roles=[app-admin]"},
		{"username,groups\nada,\"Sales, North;営業部\"\n", "group Sales, North\ngroup 営業部\nuser ada groups=[Sales, North 営業部]"},
		{"username,expires\nada,01/02/2030\n", "refused in 2, expires_at: is not a date"},
		{"username,active\nada,maybe\n", "refused in 2, is_active: is neither"},
		{"username,active\nada,\n", "refused in 2, is_active: is empty"},
		{"username,bio\nada,\"two\nlines\"\n1.23E+11,\n", "user ada\nrefused in 4, username: was altered"},
		{"username,name\nada,Lovelace, Ada\n", "refused in 2, : has 3 cells"},
		{"username,email,name\nada,ada@exam", "refused in 2, : has too few cells"},
		{"username,uidNumber\nTotal,30003\n", "refused in 2, : looks like a comment"},
		{"username,email\nTotal: 30,\n", "refused in 2, : looks like a comment"},
		{"username,email\na\u202eda,\n", "refused in 2, username: contains"},
		{"username,name\nada,\"Ada\nbob,Bob\n", "error: line 2: a quotation mark is never closed"},
		{"username,name\nada,\"Ada\nbob,\"Bob\"\n", "error: line 2: a cell continues"},
		{"email,mail\n", `error: line 1: the columns "email" and "mail" would both be imported as "email"`},
		{"ada,ada@example.com\n", "error: the file's format is not recognized"},
		{"username\n", "error: the file was read as csv, but contains no users"},
		{" \n", "error: the file is empty"},
		{"PK\x03\x04", "error: the file cannot be read as a workbook"},
		{packed("username\nada\n")[:20], "error: the file is compressed with gzip, but damaged"},
		{"username\njürgen\nj\xfcrgen\n", "error: line 3: this line is not valid text"},
		{encoded(t, charmap.Windows1251, "username\nиван\n"), "error: line 2: this line is not valid text"},
		{encoded(t, charmap.Macintosh, "username\njürgen\n"), "error: line 2: this line is not valid text"},
		{"{\"email\":\"ada@example.com\"}\n{\"email\":", "error: line 2: the JSON ends too early"},
		{"[{\"email\":\"ada@example.com\"},\n{secret}]", "error: line 2: this is not valid JSON"},
		{"[{\"realm\":\"a\"},\n{\"realm\":\"b\"}]", "error: line 2: a second realm"},
		{`{"realm":"a","groups":[{"name":"Dev"},{"name":"dev"}]}`, "error: line 1: the groups \"/Dev\" and \"/dev\" differ only in letter case"},
		{
			`{"realm":"a","users":[{"username":"ada","enabled":true,"realmRoles":["x"]}]}{"realm":"a","roles":{"realm":[{"name":"x","composites":{"realm":["y"]}}]}}`,
			"role x\nrole y\nuser ada roles=[x y]",
		},
		{"dn: uid=ada\nuid: ada\n\nsearch: 2\nresult: 4 Size limit exceeded\n", "error: line 4: the file is incomplete, because the LDAP search failed"},
		{"dn: uid=ada\nuid: ada\ndn: uid=bob\nuid: bob\n", "refused in 1, : line 3 begins another entry"},
		{"dn: uid=ada\nuid: ada\nuserAccountControl: 514\nshadowExpire: 22280\n", "user ada disabled expires=2031-01-01"},
		{"dn: uid=ada\nuid: ada\nmemberOf: cn=dev,ou=a\nmemberOf: cn=dev,ou=b\n", "group cn=dev,ou=a\ngroup cn=dev,ou=b\nuser ada"},
		{"dn: cn=a\nobjectClass: group\nmember: cn=b\n\ndn: cn=b\nobjectClass: group\nmember: cn=a\n", "group a note=parents\ngroup b groups=[a]"},
	} {
		got := read(c.text, Options{})
		if exact := !strings.Contains(c.want, ": ") && !strings.Contains(c.text, "memberOf"); !strings.HasPrefix(got, c.want) || exact && got != c.want {
			t.Errorf("%q:\n%s\nwant:\n%s", c.text, got, c.want)
		}
	}
}

func TestOptions(t *testing.T) {
	for _, c := range []struct {
		text string
		o    Options
		want string
	}{
		{encoded(t, japanese.ShiftJIS, "ユーザー名,姓\ntaro,山田\n"), Options{Encoding: "shift_jis"}, "user taro name=山田"},
		{"Nr,Status,Site\n7,?,Oslo\n", Options{Columns: map[string]string{"nr": "username", "Status": "", "Site": "attributes.site"}}, "user 7 attributes=map[site:Oslo]"},
		{"username\nada\n", Options{Columns: map[string]string{"Nr": "id"}}, `error: line 1: the header has no column "Nr"`},
		{"username\nada\nbob\n", Options{MaxRows: 1}, "error: the file has more than 1 rows: import it with keystone import --from FILE"},
		{packed(strings.Repeat("\n", 1<<20+1)), Options{MaxBytes: 1 << 20}, "error: the file is larger than 1 MiB: import it with keystone import --from FILE"},
	} {
		if got := read(c.text, c.o); got != c.want {
			t.Errorf("%+v: %s, want %s", c.o, got, c.want)
		}
	}
}

func fuzzFile(f *testing.F, name, start string) {
	f.Add(sample(f, name))
	f.Fuzz(func(t *testing.T, text string) { checkFuzzed(t, start+text) })
}

// checkFuzzed holds that a file is either refused with an *Error, or can be read again with as many rows.
func checkFuzzed(t *testing.T, text string) {
	file, err := open(text, Options{MaxBytes: 1 << 20})
	if err != nil {
		if !errors.As(err, new(*Error)) {
			t.Fatalf("an error without a cause for people: %v", err)
		}
		return
	}

	rows := 0
	err = file.each(func(r *row) error {
		if rows++; r.line < 1 || r.id == "" {
			t.Errorf("a row without a line or an id: %+v", r)
		}
		return nil
	})
	if err != nil || rows != file.Rows() {
		t.Fatalf("%d rows of %d: %v", rows, file.Rows(), err)
	}
}

func FuzzCSV(f *testing.F)      { fuzzFile(f, "people.csv", "") }
func FuzzLDIF(f *testing.F)     { fuzzFile(f, "directory.ldif", "version: 1\n") }
func FuzzHtpasswd(f *testing.F) { fuzzFile(f, "users.htpasswd", "first:$1$\n") }
func FuzzKeycloak(f *testing.F) { fuzzFile(f, "shop-realm.json", `{"realm":"shop"}`) }
func FuzzAuthelia(f *testing.F) { fuzzFile(f, "authelia.yml", "users:\n") }
func FuzzAuth0(f *testing.F)    { fuzzFile(f, "auth0.ndjson", "{}") }
