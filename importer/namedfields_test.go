//go:build clusters

package importer_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	staffColumns = `ALTER TABLE users ADD department text DEFAULT 'Sales', ADD phone text, ADD language char(8);
		UPDATE users SET phone = '+43 660 1234567', language = 'de_AT' WHERE id = 1;`
	staffMapping = "{attributes.old_id: id, attributes.department: department, phone: phone, locale: language}"
)

func readMapping(t *testing.T, text string) (mapping.Mapping, error) {
	t.Helper()

	path := filepath.Join(t.TempDir(), "mapping.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	return mapping.Read(path)
}

func (a *application) mapColumns(columns string) {
	a.Helper()

	var err error
	a.mapping, err = readMapping(a.T, "{version: 2, profile: {confirmed: true}, tables: {users: {columns: "+columns+"}}}")
	a.check(err)
}

func (a *application) user(name string) api.User {
	a.Helper()

	user, err := a.node.Operator().User(a.Context(), name)
	a.check(err)

	return user
}

// setHere adds an attribute in Keystone.
func (a *application) setHere(username, name, value string) {
	a.Helper()

	attributes := iam.MergeAttributes(a.user(username).Attributes, map[string]string{name: value})
	change := api.UpdateUserRequest{ProfileChange: api.ProfileChange{Attributes: &attributes}}
	_, err := a.node.Operator().UpdateUser(a.Context(), username, change)
	a.check(err)
}

func (a *application) profileOf(username string) string {
	a.Helper()

	user := a.user(username)

	return strings.TrimSpace(fmt.Sprintln(user.Phone, user.Locale, user.Attributes))
}

func (a *application) expectProfile(username, want string) {
	a.Helper()

	if got := a.profileOf(username); got != want {
		a.Errorf("%s has %q, want %q", username, got, want)
	}
}

func TestNamedFieldsLeaveOthersAlone(t *testing.T) {
	t.Parallel()
	for _, method := range []string{follow.Logical, follow.Polling} {
		t.Run(method, func(t *testing.T) {
			a := newApplication(t, staffColumns)
			a.mapColumns(staffMapping)
			a.importAll()
			a.expectProfile("ann", "+436601234567 de-AT map[department:Sales old_id:1]")

			a.setHere("ann", iam.ShellAttribute, "/sbin/nologin")
			confirm := api.UpdateUserRequest{ProfileChange: api.ProfileChange{PhoneVerified: new(true)}}
			_, err := a.node.Operator().UpdateUser(t.Context(), "ann", confirm)
			a.check(err)
			a.expectSame(true, "after changes to other fields")

			a.change(method, "UPDATE users SET department = 'Legal'")
			a.expectProfile("ann", "+436601234567 de-AT map[department:Legal loginShell:/sbin/nologin old_id:1]")
			if !a.user("ann").PhoneVerified {
				t.Error("the unchanged phone number is no longer confirmed")
			}

			a.change(method, "UPDATE users SET department = repeat('x', 9000), phone = 'none', language = NULL")
			a.expectProfile("ann", "map[loginShell:/sbin/nologin old_id:1]")

			a.mapColumns(`{phone: ""}`)
			a.change(method, "UPDATE users SET username = 'anna' WHERE id = 1")
			a.expectProfile("anna", "map[loginShell:/sbin/nologin old_id:1]")
		})
	}
}

func TestFieldsAreNamedAfterAnImport(t *testing.T) {
	t.Parallel()
	a := newApplication(t, staffColumns)
	a.mapColumns("{}")
	a.importAll()
	a.expectProfile("ann", "map[]")
	a.setHere("ann", iam.ShellAttribute, "/sbin/nologin")
	a.setHere("ann", "department", "Unknown")

	a.mapColumns(staffMapping)
	a.expectSame(false, "with the new mapping")
	report, err := a.open().Import(t.Context(), testimport.Options(t, a.node))
	a.check(err)

	a.expectProfile("ann", "+436601234567 de-AT map[department:Sales loginShell:/sbin/nologin old_id:1]")
	a.expectSame(true, "after the second import")
	if users := counts(report, "user"); users.Updated != 2 || users.Unchanged != 0 {
		t.Errorf("the report has %+v", users)
	}
}

func TestNamedAttributeWithoutRoom(t *testing.T) {
	t.Parallel()
	a := newApplication(t, staffColumns)
	a.mapColumns("{attributes.department: department}")
	a.importAll()
	a.setHere("bob", iam.ShellAttribute, "/sbin/nologin")
	for i := range 8 {
		a.setHere("bob", fmt.Sprint(i), strings.Repeat("x", 490))
	}

	a.change(follow.Polling, "UPDATE users SET department = repeat('y', 400)")

	if got := a.user("bob").Attributes; len(got) != 9 || got[iam.ShellAttribute] != "/sbin/nologin" {
		t.Errorf("bob has %v", got)
	}
}

func TestNamedColumnStillRestricts(t *testing.T) {
	t.Parallel()
	a := newApplication(t, "ALTER TABLE users ADD banned bool; UPDATE users SET banned = id = 2")
	a.mapping.Tables = map[string]mapping.Table{
		"users": {Columns: map[string]*string{"attributes.banned": new("banned")}},
	}
	a.importAll()

	if bob := a.user("bob"); bob.IsActive || bob.Attributes["banned"] != "true" {
		t.Errorf("bob is %+v", bob)
	}
}

func TestNamedFieldsInMappingFiles(t *testing.T) {
	t.Parallel()
	a := newApplication(t, staffColumns)
	draft := func(from mapping.Mapping) string {
		source, err := draft.Inspect(t.Context(), a.url, from)
		a.check(err)

		var text strings.Builder
		a.check(source.WriteMapping(&text))

		return text.String()
	}

	if text := draft(mapping.Mapping{}); regexp.MustCompile(`(?m)^ +(attributes|phone|locale)`).MatchString(text) {
		t.Errorf("the draft names a field:\n%s", text)
	}

	older, err := readMapping(t, "tables: {users: {columns: "+staffMapping+"}}")
	a.check(err)
	converted := draft(older)
	if !strings.Contains(converted, "attributes.old_id: id\n") || strings.Contains(converted, "users.language") {
		t.Errorf("the converted mapping is:\n%s", converted)
	}

	_, err = readMapping(t, "tables: {users: {columns: {attributes.old id: id}}}")
	testimport.WantError(t, err, "Write attributes.NAME")
	_, err = readMapping(t, "tables: {roles: {columns: {phone: id}}}")
	testimport.WantError(t, err, `"phone" of roles`)

	a.mapColumns("{phone: mobile}")
	_, err = importer.Open(t.Context(), a.url, a.mapping)
	testimport.WantError(t, err, "there is no column mobile")
}

func TestSyncLeavesUnnamedFieldsAlone(t *testing.T) {
	t.Parallel()
	a := newApplication(t, staffColumns)
	a.mapColumns(staffMapping)
	await := func(want string) {
		testwait.Poll(t, "the sync does not bring "+want, func() error {
			if bob, err := a.node.Operator().User(t.Context(), "bob"); err != nil || fmt.Sprint(bob.Attributes) != want {
				return fmt.Errorf("bob has %v: %v", bob.Attributes, err)
			}

			return nil
		})
	}

	stop := testimport.SyncInBackground(t, a.open(), testimport.Syncing(t, a.node))
	await("map[department:Sales old_id:2]")

	a.setHere("bob", iam.ShellAttribute, "/sbin/nologin")
	testimport.Execute(t, a.url, "UPDATE users SET department = 'Legal'")
	await("map[department:Legal loginShell:/sbin/nologin old_id:2]")

	testimport.Execute(t, a.url, "UPDATE users SET department = NULL")
	await("map[loginShell:/sbin/nologin old_id:2]")
	a.check(stop())
}

// manualExample returns the code blocks of a language in the manual's example about integer keys.
func manualExample(t *testing.T, language string) (blocks []string) {
	t.Helper()

	page, err := os.ReadFile("../docs/move/databases-and-files.md")
	if err != nil {
		t.Fatal(err)
	}

	_, section, _ := strings.Cut(string(page), "### Keep integer keys")
	section, _, _ = strings.Cut(section, "\n### ")
	for _, match := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, match[1])
	}

	return blocks
}

// keyOf finds the application's key for a token, with the statements of the manual.
func (a *application) keyOf(token api.Introspection) (key int) {
	a.Helper()

	conn, err := pgx.Connect(a.Context(), a.url)
	a.check(err)
	defer func() { _ = conn.Close(a.Context()) }()

	for statement := range strings.Lines(manualExample(a.T, "sql")[1]) {
		arguments := []any{token.Subject, token.Claims["old_id"]}[:strings.Count(statement, "$")]
		if err = conn.QueryRow(a.Context(), statement, arguments...).Scan(&key); !errors.Is(err, pgx.ErrNoRows) {
			break
		}
	}

	a.check(err)

	return key
}

func TestApplicationWithIntegerKeys(t *testing.T) {
	t.Parallel()
	const password = "Zx9!kestrel-Moor"

	a := newApplication(t, staffColumns+`ALTER TABLE users ALTER id ADD GENERATED BY DEFAULT AS IDENTITY (START 3);
		UPDATE users SET password_hash = '{SHA}h0FVUIMvJY3qR+mPUfZqX3uFcV4='`)
	mapping, err := readMapping(t, "version: 2\n"+manualExample(t, "yaml")[0])
	a.check(err)
	a.mapping = mapping
	a.importAll()
	testimport.Execute(t, a.url, manualExample(t, "sql")[0])

	operator := a.node.Operator()
	create := api.CreateClientRequest{ClientID: "shop", Name: "Shop"}
	a.check(json.Unmarshal([]byte(`{"grant_types": ["password"], "claims": {
		"old_id": {"from": "attributes.old_id"}, "department": {"from": "attributes.department"}}}`), &create))
	created, err := operator.CreateClient(t.Context(), create)
	a.check(err)

	shop := a.node.Client().WithCredentials("shop", created.ClientSecret)
	signIn := func(username string) api.Introspection {
		tokens, err := shop.Login(t.Context(), api.TokenRequest{Username: username, Password: password})
		a.check(err)
		token, err := shop.Introspect(t.Context(), tokens.AccessToken)
		a.check(err)

		return token
	}

	if token := signIn("bob"); a.keyOf(token) != 2 || token.Claims["department"] != "Sales" {
		t.Errorf("the old user has the key %d and the claims %v", a.keyOf(token), token.Claims)
	}

	a.change(follow.Logical, "UPDATE users SET department = 'Legal' WHERE id = 2")
	if token := signIn("bob"); a.keyOf(token) != 2 || token.Claims["department"] != "Legal" {
		t.Errorf("after the sync, the old user has the key %d and the claims %v", a.keyOf(token), token.Claims)
	}

	_, err = operator.CreateUser(t.Context(), api.CreateUserRequest{Username: "cid", Password: password})
	a.check(err)
	if first, second := a.keyOf(signIn("cid")), a.keyOf(signIn("cid")); first != 3 || second != 3 {
		t.Errorf("the newcomer has the keys %d and %d", first, second)
	}
}
