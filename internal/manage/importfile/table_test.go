package importfile

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/google/go-cmp/cmp"
	"github.com/xuri/excelize/v2"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/keystone-auth/keystone/api"
)

// textFormats writes a table in each format that is text. JSON has null for an empty cell.
func textFormats(t testing.TB, rows [][]string) map[string]string {
	var table strings.Builder
	if err := csv.NewWriter(&table).WriteAll(rows); err != nil {
		t.Fatal(err)
	}

	var lines []string
	for _, cells := range rows[1:] {
		object := map[string]*string{}
		for i, cell := range cells {
			object[rows[0][i]] = optional(cell)
		}

		line, err := json.Marshal(object)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, string(line))
	}

	list := "[" + strings.Join(lines, ",\n") + "]"
	return map[string]string{
		"CSV":             table.String(),
		"JSON":            list,
		"JSON Lines":      strings.Join(lines, "\n"),
		"JSON of a firm":  `{"account": "acme", "users": ` + list + `}`,
		"JSON in a field": `{"total": 3, "data": {"users": ` + list + `}, "teams": [{"email": "team@example.com"}]}`,
	}
}

// batchesOf returns what the cluster gets from a file, without the cursors.
func batchesOf(t *testing.T, text string, o Options) []api.ImportRequest {
	t.Helper()
	f, err := open(text, o)
	if err != nil {
		t.Fatalf("%.300s: %v", text, err)
	}

	cluster := &recordingCluster{}
	if _, err := f.Import(t.Context(), cluster, Run{}); err != nil {
		t.Fatal(err)
	}

	for i := range cluster.batches {
		cluster.batches[i].Cursor = ""
	}
	return slices.DeleteFunc(cluster.batches, func(r api.ImportRequest) bool { return r.DryRun && len(r.Partial.Lookup) > 0 })
}

func markNullStatus(users []api.ImportUser, username string) {
	for i := range users {
		users[i].NullStatus = users[i].Username == username
	}
}

func TestOneTableInEveryFormat(t *testing.T) {
	const hash = "{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="
	const uuid = "03020100-0504-0706-0809-0a0b0c0d0e0f"

	for _, idHeader := range []string{"id", "user_id"} {
		rows := [][]string{
			{
				idHeader, "username", "email", "email_verified", "Name", "Vorname", "user_pass", "blocked", "roles", "groups",
				"member_of", "banned_until", "password_expires_at", "expires_at", "attributes.desk", "phone",
			},
			{
				"7", "ada", "ada@example.com", "2024-01-02 03:04:05+00", "Dvořák", "Ada", hash, "no", "user;clerk",
				"Deck;Galley", "CN=Sales,DC=example", "", "2020-01-01", "31 Dec 2090", "'=1", "",
			},
			{uuid, "ben", "", "0000-00-00", "Null", "Ben", "", "", "", `["Deck", "A, B"]`, "", "2946-01-01", "", "", "", ""},
			{"9", "cem@example.com", "", "", "", "", "", "yes", "", "A, B", "", "2020-01-01", "2946-01-01", "", "", ""},
			{"10", "dan", "not an address", "", "", "", "", "", "stray", "", "", "", "", "", "", ""},
		}

		o := Options{Columns: map[string]string{"user_pass": fieldHash}}
		files := textFormats(t, rows)
		files["Excel"] = workbook(t, rows...)

		const want = `role user
role clerk
role own-profile note=name
group Deck
group Galley
group Sales
group A, B
user ada email=ada@example.com name=Ada/Dvořák attributes=map[desk:=1] external=7 verified hash must-change ` +
			`expires=2091-01-01 roles=[clerk user] groups=[Deck Galley Sales]
user ben name=Ben/Null disabled until=2946-01-02 roles=[own-profile] groups=[A, B Deck]
user cem@example.com external=9 disabled password-until=2946-01-02 roles=[own-profile] groups=[A, B]
refused in 5, email`
		if got := read(files["CSV"], o); !strings.HasPrefix(got, want) {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}

		for format, text := range files {
			batches := batchesOf(t, files["CSV"], o)
			if strings.Contains(format, "JSON") { // the only difference: see hasNullStatus
				for _, batch := range batches {
					markNullStatus(batch.Users, "ben")
					markNullStatus(batch.RefusedUsers, "dan")
				}
			}

			if diff := cmp.Diff(batches, batchesOf(t, text, o)); diff != "" {
				t.Errorf("%s with %s (-CSV +got):\n%s", format, idHeader, diff)
			}
		}
	}
}

func TestJSONValues(t *testing.T) {
	const twoGroups = "group Deck\ngroup Galley\nuser ada groups=[Deck Galley]"
	for fields, want := range map[string]string{
		`"groups": "Deck;Galley"`:                      twoGroups,
		`"groups": ["Deck",` + "\n" + `null,"Galley"]`: twoGroups,
		`"groups": [7]`:                                "group 7\nuser ada groups=[7]",
		`"groups": [{"name": "Deck"}]`:                 enabled,
		`"roles": {"clerk": false}`:                    "refused in 1, roles: has objects",
		`"memberOf": ["CN=a\\, b,DC=x"]`:               "group a, b\nuser ada groups=[a, b]",
		`"last_name": "NULL"`:                          "user ada name=NULL",
		`"enabled": null`:                              "refused in 1, is_active: is empty",
		`"status": ["suspended"]`:                      disabled,
		`"status": {"code": "suspended"}`:              asks,
		`"Username": "bob"`:                            "refused in 1, Username: occurs twice",
		`"emails": [{"email": "a@example.com"}]`:       enabled,
		`"id": 7, "password_hash": null`:               "user ada external=7",
	} {
		checkOutcome(t, fields, `{"username": "ada", `+fields+"}", want)
	}

	for text, want := range map[string]string{
		`[{"username": "ada"}, {"Username": "ben", "enabled": false}]`:   enabled + "\nuser ben disabled",
		`{"value": [{"login": "ada"}]} {"value": [{"login": "ben"}]}`:    enabled + "\nuser ben",
		`{"staff": [{"login": "ada"}], "leavers": [{"login": "ben"}]}`:   `error: both "staff" and "leavers" are lists`,
		"// staff\n" + `[{"username": "ada"}]`:                           "error: line 1: JSON can't have comments",
		`{"login": "ada", "users": [{"login": "cem"}]} {"login": "ben"}`: enabled + "\nuser ben",
		`[{"username": "ada"}, 7]`:                                       enabled + "\nrefused in 1, : the entry is not",
		`{"user_id": "auth0|1", "username": "ada", "groups": "a;b"}`:     "group a\ngroup b\nuser ada external=auth0|1 groups=[a b]",
		`{"users": [{"username": "ada"},` + "\n" + `{"username": "ben"}`: "error: line 2: the JSON ends too early",
	} {
		checkOutcome(t, text, text, want)
	}

	inside := Options{Columns: map[string]string{"profile.nick": fieldUsername, "meta.gone": fieldDisabled, "left": fieldDisabled}}
	if got := read(`{"profile": {"nick": "ada"}, "meta": {"gone": ["true"]}}`, inside); got != disabled {
		t.Errorf("with columns inside objects: %s", got)
	}
}

func TestTimesInFlagsAndEnds(t *testing.T) {
	const verified, banned = "user ada verified", disabled + " until="
	for _, c := range []struct{ name, value, want string }{
		{"email_confirmed_at", "2024-01-02T03:04:05.678Z", verified},
		{"email_verified_at", "1/2/2024 3:04 PM", verified},
		{"is_verified", "1704164645", verified},
		{"email_confirmed_at", "0000-00-00 00:00:00", enabled},
		{"email_confirmed_at", "0001-01-01T00:00:00Z", enabled},
		{"email_confirmed_at", "soon", unreadable},
		{"deleted_at", "2024-01-02", disabled},
		{"disabled", "1970-01-01 00:00:00+00", enabled},
		{"banned_until", "2946-01-01 00:00:00+00", banned + "2946-01-01"},
		{"suspended_until", "9999-12-31", disabled},
		{"banned_until", "infinity", disabled},
		{"banned_until", "2946-01-01", banned + "2946-01-02"},
		{"valid_from", "2946-01-01", banned + "2946-01-01"},
		{"valid_from", "2020-01-01", enabled},
		{"valid_from", "", enabled},
		{"valid_from", "soon", unreadable},
		{"banned_until", "2020-01-01", enabled},
		{"banned_until", "9400000000", banned + "2267-11-16"},
		{"banned_until", "9400000000000", banned + "2267-11-16"},
		{"banned_until", "1400000000", enabled},
		{"password_expires_at", "1400000000", newSecret},
		{"Status", "31.12.2024", unreadable},
		{"is_active", "2020-01-01", unreadable},
		{"is_active", "1704164645", unreadable},
		{"banned_until", "0000-00-00", enabled},
		{"banned_until", "forever", unreadable},
		{"password_expires_at", "2020-01-01", newSecret},
		{"password_expires_at", "2946-01-01", enabled + " password-until=2946-01-02"},
		{"password_expires_at", "0001-01-01 00:00:00", enabled},
		{"PasswordExpires", "True", enabled},
	} {
		for format, text := range filesWith(t, c.name, c.value) {
			if format != "ldif" {
				checkOutcome(t, format+" "+c.name+" "+c.value, text, c.want)
			}
		}
	}
}

func TestTimeEnablesOnlyInAColumnOfTimes(t *testing.T) {
	for header, want := range map[string]string{"activated_at": enabled, "activatedAt": enabled, "Stat": unreadable} {
		o := Options{Columns: map[string]string{header: fieldActive}}
		if got := read("username,"+header+"\nada,2020-01-01\n", o); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", header, got, want)
		}
	}
}

func TestFieldsThatAFileProvides(t *testing.T) {
	for _, c := range []struct {
		text, field string
		want        bool
	}{
		{"username,password_expires_at\nada,2946-01-01\n", fieldMustChange, true},
		{"username,PasswordExpires\nada,True\n", fieldMustChange, false},
		{"username,banned_until\nada,\n", fieldActive, true},
		{`[{"username": "ada", "groups": []}, {"username": "ben", "groups": [{"id": 1}]}]`, fieldGroups, false},
	} {
		batch := batchesOf(t, c.text, Options{})[0]
		if slices.Contains(batch.Partial.Fields, c.field) != c.want || len(batch.BlockedUsers) > 0 {
			t.Errorf("%s: provides %v, blocks %v", c.text, batch.Partial.Fields, batch.BlockedUsers)
		}
	}
}

func TestZeroDateOfExcel(t *testing.T) {
	book := excelize.NewFile()
	asDate, _ := book.NewStyle(&excelize.Style{NumFmt: 14})
	_ = book.SetSheetRow("Sheet1", "A1", &[]any{"username", "deleted_at", "banned_until"})
	_ = book.SetSheetRow("Sheet1", "A2", &[]any{"ada", 0, 0})
	_ = book.SetCellStyle("Sheet1", "B2", "C2", asDate)

	saved, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	checkOutcome(t, "0 as a date", saved.String(), enabled)
}

func TestNameBesideGivenNameIsTheFullName(t *testing.T) {
	for _, name := range []string{"Ann", "ann@example.com"} {
		u := lastRow(t, `{"username": "ann", "given_name": "Ann", "name": "`+name+`"}`).user
		if u.LastName != nil || u.DisplayName == nil || *u.DisplayName != name {
			t.Errorf("%s: %+v", name, u.ProfileChange)
		}
	}
}

func TestFirebaseExport(t *testing.T) {
	hash := `"passwordHash":"` + strings.Repeat("A", 86) + `==","salt":"42xEC+ixf3L2lw=="`
	u := lastRow(t, `{"users": [{"localId": "kYi4", "email": "ada@example.com", `+hash+`}]}`).user
	if u.PasswordHash != "{"+hash+"}" || u.ExternalID != "kYi4" {
		t.Errorf("got the hash %q and the ID %q", u.PasswordHash, u.ExternalID)
	}
}

func TestNullInACell(t *testing.T) {
	const header = "username,last_name,roles,groups,expires_at\n"
	for text, want := range map[string]string{
		header + "ada,NULL,NULL,NULL,NULL":                                  enabled,
		header + "null,Null,null,null,null":                                 "user null name=Null",
		header + `ada,"NULL",,,`:                                            "user ada name=NULL",
		workbook(t, []string{"username", "roles"}, []string{"ada", "NULL"}): enabled,
	} {
		checkOutcome(t, fmt.Sprintf("%.80q", text), text, want)
	}
}

func TestTwoColumnsOfIDs(t *testing.T) {
	const uuid = "03020100-0504-0706-0809-0a0b0c0d0e0f"
	for text, want := range map[string]string{
		"username,id,external_id\nada," + uuid + ",42": "user ada external=42",
		"username,uuid,id\nada," + uuid + ",42":        "user ada external=42",
		"username,external_id,id\nada,42,7":            "user ada external=7",
		"username,external_id\nada," + uuid:            enabled,
	} {
		checkOutcome(t, text, text, want)
	}
}

func TestEncodingIsNeverGuessed(t *testing.T) {
	const text, dvorak = "username,surname\r\nada,Dvořák\r\n", "user ada name=Dvořák"
	const invalid = "error: line 2: this line is not valid text in the encoding "
	czech := encoded(t, charmap.Windows1250, text)
	utf16 := encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), text)

	for _, c := range []struct{ text, encoding, want string }{
		{czech, "", invalid + "utf-8. Save the file as UTF-8, or name its encoding. The usual ones are windows-1252"},
		{packed(czech), "UTF8", invalid + "utf-8"},
		{czech, "windows-1250", dvorak},
		{"\ufeff" + text, "windows-1250", dvorak},
		{"\xff\xfe" + utf16, "windows-1250", dvorak},
		{"\ufeff" + czech, "windows-1250", invalid + "utf-8, which the file's byte order mark names"},
		{utf16, "", "error: line 1: this line is not valid text"},
		{"username\nada\x00\n", "", invalid},
		{"username\nada\x81\n", "windows-1252", invalid + "windows-1252"},
		{"username\nada\xc3", "", invalid},
		{"username,surname\nada,D\ufffdk", "", "user ada name=D\ufffdk"},
		{text, "czech", "error: the encoding is not known"},
	} {
		if got := read(c.text, Options{Encoding: c.encoding}); !strings.HasPrefix(got, c.want) {
			t.Errorf("%q as %q: %s, want %s", c.text, c.encoding, got, c.want)
		}
	}
}

func FuzzJSONList(f *testing.F) {
	f.Add(`{"users": [{"username": "ada", "groups": ["a"], "meta": {"banned": true}}]}`)
	f.Fuzz(checkFuzzed)
}

func BenchmarkTable(b *testing.B) {
	rows := [][]string{{"username", "email", "first_name", "last_name", "active", "groups"}}
	for i := range 10_000 {
		name := fmt.Sprint("user", i)
		rows = append(rows, []string{name, name + "@example.com", "Zoë", "Hill", "yes", fmt.Sprint("All;Team ", i%50)})
	}

	files := textFormats(b, rows)
	for _, format := range []string{"CSV", "JSON Lines"} {
		b.Run(format, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				f, err := open(files[format], Options{})
				if err == nil {
					_, err = f.Import(b.Context(), emptyCluster{}, Run{})
				}
				if err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
