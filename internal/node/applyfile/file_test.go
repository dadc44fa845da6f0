//go:build clusters

package applyfile_test

import (
	"bytes"
	"errors"
	"io/fs"
	"reflect"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/go-json-experiment/json"
	"go.yaml.in/yaml/v3"
	"golang.org/x/text/encoding/unicode"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node/applyfile"
)

var secrets = applyfile.Secrets{
	Env: func(name string) string { return map[string]string{"SET": "from the environment"}[name] },
	File: func(path string) ([]byte, error) {
		if path == "notepad.txt" {
			return []byte("\xef\xbb\xbffrom a file\r\n"), nil
		}
		return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	},
}

const sample = `x-web: &web
  first_party: true
  name: Shared
settings:
  keystone_registration: off
  KEYSTONE_CLIENT_SCOPES: [a, b]
  RATE_LIMIT_API: null
scopes: []
clients:
  - <<: *web
    client_id: "007"
    name: Müller
    client_secret: {file: notepad.txt}
    access_token_lifetime: 120
webhooks:
  - url: https://crm.example/hook
    secret: {env: SET}
`

const sampleJSON = `{"settings":{"KEYSTONE_CLIENT_SCOPES":"a,b","KEYSTONE_REGISTRATION":"off","RATE_LIMIT_API":null},"scopes":[],` +
	`"clients":[{"client_id":"007","client_secret":"from a file","name":"Müller","access_token_lifetime":120,"first_party":true}],` +
	`"webhooks":[{"url":"https://crm.example/hook","secret":"from the environment"}]}`

func TestFilesAsPeopleSaveThem(t *testing.T) {
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(sample)
	for name, text := range map[string]string{
		"clean": sample, "mark": "\xef\xbb\xbf" + sample, "UTF-16": utf16,
		"CRLF": strings.ReplaceAll(sample, "\n", "\r\n"), "CR": strings.ReplaceAll(sample, "\n", "\r"),
		"document marks": "---\n" + sample + "---\n# nothing\n", "no last line break": strings.TrimSpace(sample),
		"loose scalars": strings.NewReplacer(`"007"`, "007", "true", "Yes", "120", `"120"`).Replace(sample),
		"null members":  sample + "    title:\nroles:\n",
	} {
		f, err := applyfile.Parse(name, []byte(text), secrets)
		if err != nil {
			t.Errorf("%v", err)
			continue
		}
		if got, _ := json.Marshal(f.Configuration, json.Deterministic(true)); string(got) != sampleJSON {
			t.Errorf("%s is read as %s", name, got)
		}
	}
}

func TestProblemsNameLineAndCause(t *testing.T) {
	const entry = "clients:\n  - client_id: a\n    "
	bomb := "x-0: &a0 {name: " + strings.Repeat("a", 10_000) + "}\nscopes: [" + strings.Repeat("*a0,", 1000) + "]"
	for text, want := range map[string]string{
		"# nothing\n":                            "f: is empty",
		"- a":                                    "f:1: the file must have fields",
		"client: []":                             "f:1: client is not a known field: did you mean clients?",
		"scopes: []\n---\nroles: []":             "f:2: begins a second YAML document",
		"scopes: []\nscopes: []":                 "f:2: scopes appears twice: it is already on line 1",
		"scopes:\n\t- name: a":                   "f:2: is indented with a tab",
		"scopes:\n  - name: M\xfcller":           "f:2: is not valid UTF-8",
		"```yaml\nscopes: []\n```":               "f:1: has a Markdown code fence",
		"settings:\n  A:\u00a0a\n  B: b":         "f:2: has a no-break space",
		"scopes:\n  -\n":                         "f:2: scopes[0] is empty",
		"scopes:\n\u00a0\u00a0name: a":           "f:2: the file has a no-break space",
		"settings:\n  KEYSTONE_HTTP: hunter2":    "f:2: settings.KEYSTONE_HTTP is not a cluster-wide setting",
		"x-a: &a {<<: *a}\nscopes: [*a]":         "f:1: the file is nested too deeply",
		bomb:                                     "f:1: the file is nested too deeply, or its YAML aliases expand to too much data",
		entry + "redirect_uri: [a]":              "f:3: clients[a].redirect_uri is not a known field: did you mean redirect_uris?",
		entry + "saml: {nameid: email}":          "f:3: clients[a].saml.nameid is not a known field: did you mean name_id?",
		entry + "scopes: hunter2":                "f:3: clients[a].scopes must be a list",
		entry + "is_active: hunter2":             "f:3: clients[a].is_active must be true or false",
		entry + "access_token_lifetime: 5m":      "f:3: clients[a].access_token_lifetime must be a whole number",
		entry + "name: {{ hunter2 }}":            "f:3: clients[a].name must be a string",
		entry + "name: a: b":                     "f:3: is not valid YAML",
		entry + "jwks: hunter2":                  "f:3: clients[a].jwks must be a JWK Set",
		entry + "hunter2: a":                     "f:3: clients[a].… is not a known field",
		entry + "client_secret: hunter2":         "f:3: clients[a].client_secret must be {file: PATH} or {env: NAME}",
		entry + "client_secret: *hunter2":        "f:3: refers to a YAML anchor that does not exist",
		entry + "client_secret: !hunter2":        "f:3: clients[a].client_secret has a YAML tag",
		entry + "client_secret: {env: hunter2}":  "f:3: clients[a].client_secret refers to an environment variable that is empty or not set",
		entry + "client_secret: {file: hunter2}": "f:3: clients[a].client_secret refers to a file that does not exist",
	} {
		_, err := applyfile.Parse("f", []byte(text), secrets)
		if err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%.80q: %v, want %s", text, err, want)
		}
	}
}

func TestSchema(t *testing.T) {
	text, err := applyfile.Schema()
	if err != nil {
		t.Fatal(err)
	}

	// The validator of the OpenAPI tests reads schemas only as components of a document.
	var root map[string]any
	text = bytes.ReplaceAll(text, []byte("#/$defs/"), []byte("#/components/schemas/"))
	text = bytes.ReplaceAll(text, []byte("#/properties/"), []byte("#/components/schemas/File/properties/"))
	if err := json.Unmarshal(text, &root); err != nil {
		t.Fatal(err)
	}

	schemas := root["$defs"].(map[string]any)
	delete(root, "$defs")
	schemas["File"] = root
	text, _ = json.Marshal(map[string]any{"openapi": "3.1.0", "components": map[string]any{"schemas": schemas}})
	doc, err := openapi3.NewLoader().LoadFromData(text)
	if err != nil {
		t.Fatal(err)
	}

	for file, valid := range map[string]bool{
		sample[strings.Index(sample, "webhooks:"):]: true,
		"settings: {keystone_registration: off, MAX_LOGIN_ATTEMPTS: 3}\nclients: [{client_id: a, is_active: false}]": true,
		"clients: [{client_id: a, client_secret: inline}]":                                                           false, "clients: [{name: a}]": false, "clients: [{client_id: a, colour: red}]": false,
		"mail: null\nauthorities_pem: {file: a}\nlooks: [{logo: {file: a}}]": true, "mail: {host: a, from: a@b.c, username: a, password: {env: A}}": true,
		"settings: {UNKNOWN: 1}": false, "users: []": false,
	} {
		var value any
		if err := yaml.Unmarshal([]byte(file), &value); err != nil {
			t.Fatal(err)
		}
		if err := doc.Components.Schemas["File"].Value.VisitJSON(value, openapi3.EnableJSONSchema2020()); (err == nil) != valid {
			t.Errorf("%s: %v", file, err)
		}
	}
}

// FuzzParse: a file is refused with problems, or it is read, and written in a form that is read as the same.
func FuzzParse(f *testing.F) {
	f.Add(sample)
	f.Add("mail: null\nbackups: {folder: /b, recipients: [age1]}\nauthorities_pem: {file: notepad.txt}\nlooks: [{logo: {file: notepad.txt}}, {client_id: a, color: '#284ea7'}]")
	f.Add("clients: [{client_id: '<<', description: \" a\\n\\tb\\n\", jwks: {keys: [{kty: OKP, ext: true}]}, saml: {attributes: {1: no}}}]")
	f.Add("roles:\n  - name: ~x\n    description: |+\n      two\n       lines \n\n    scopes: ['a,b', '']\nsettings: {JWT_ISSUER: 010}")
	f.Add("clients: [{client_id: a, claims: {policy: attributes.policy, level: {value: 1, when: [{group: 営業部, value: 2}]}}}]")
	f.Fuzz(func(t *testing.T, text string) {
		file, err := applyfile.Parse("f", []byte(text), applyfile.Secrets{
			Env:        func(string) string { return "" },
			File:       func(string) ([]byte, error) { return nil, fs.ErrNotExist },
			Attachment: secrets.File,
		})
		if err != nil {
			if problems := new(applyfile.Problems); !errors.As(err, &problems) || len(problems.List) == 0 {
				t.Fatalf("the error is %#v", err)
			}
			return
		}

		if reflect.ValueOf(file.Configuration).IsZero() || strings.Contains(text, "jwks") { // a key set may be JSON with any spelling of numbers
			return
		}

		written, err := applyfile.Format(file.Configuration)
		if err != nil {
			t.Fatal(err)
		}

		again, err := applyfile.Parse("written", written, secrets)
		if err != nil {
			t.Fatalf("%v in\n%s", err, written)
		}

		was, _ := json.Marshal(file.Configuration, json.Deterministic(true))
		if is, _ := json.Marshal(again.Configuration, json.Deterministic(true)); !bytes.Equal(is, was) {
			t.Fatalf("this is read as something else:\n%s", written)
		}
	})
}

func TestLocate(t *testing.T) {
	f, err := applyfile.Parse("f", []byte(sample), secrets)
	if err != nil {
		t.Fatal(err)
	}

	got := f.Locate([]api.FieldProblem{
		{Field: "clients[0].saml.name_id", Message: "a"},
		{Field: "clients[0].first_party", Message: "b"},
		{Field: "settings.KEYSTONE_REGISTRATION", Message: "c"},
		{Field: "elsewhere", Message: "d"},
	}).Error()
	if want := "f: elsewhere d\nf:2: clients[007].first_party b\nf:5: settings.KEYSTONE_REGISTRATION c\nf:10: clients[007].saml.name_id a"; got != want {
		t.Errorf("the problems are\n%s", got)
	}
}
