package web_test

import (
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/state/settings"
)

const adminAPI = "/api/v1/admin"

// notInConsole is what the administration API can do and the console cannot, and why. A key is an operation, or one member of its body.
var notInConsole = map[string]string{
	"PUT /users/{id}":       "PATCH sets the same",
	"PUT /users/{id}/roles": "PATCH sets the same",
	"PUT /clients/{id}":     "PATCH sets the same",
	"PUT /roles/{id}":       "PATCH sets the same",
	"PUT /scopes/{id}":      "PATCH sets the same",
	"POST /configuration":   "applies a file that is kept elsewhere; the screens set everything in it",
	"POST /backup/saved":    "for commands on a node's machine, which alone can read the cluster secret",
	"POST /import":          "batches of the importer, which is a program",

	"POST /cluster/set-time": "only on a node's machine, because the time decides when tokens expire",

	"POST /clients/{id}/load-test": "for keystone bench, which is a program; deleting its client ends it",
	"POST /users load_test":        "for keystone bench, which is a program",

	"POST /clients client_secret":                    "Keystone makes secrets; a given one is for scripts that must repeat a setup",
	"POST /clients/{id}/rotate-secret client_secret": "Keystone makes secrets; a given one is for scripts that must repeat a setup",
	"POST /clients webhook_url":                      "stored for older programs, and never called",
	"PATCH /clients/{id} webhook_url":                "stored for older programs, and never called",
	"POST /clients environment":                      "only in answers",
	"POST /clients has_bearer_token":                 "only in answers",
	"PATCH /clients/{id} has_bearer_token":           "only in answers",
	"POST /roles user_count":                         "only in answers",
	"POST /roles built_in":                           "only in answers",
	"POST /roles fed":                                "only in answers",
	"POST /scopes fed":                               "only in answers",
	"POST /clients keys":                             "inside jwks, which is pasted whole",
	"PATCH /clients/{id} keys":                       "inside jwks, which is pasted whole",
	"POST /clients acs_indexes":                      "read from the application's metadata",
	"PATCH /clients/{id} acs_indexes":                "read from the application's metadata",
	"POST /clients required_attributes":              "read from the application's metadata",
	"PATCH /clients/{id} required_attributes":        "read from the application's metadata",
	"PATCH /groups/{id}/members only_shorten":        "for all members of nested groups; the console shows the command",
	"PATCH /groups/{id}/members keep_longer":         "for lengths of time; the console asks for a date",
	"POST /webhooks/{id}/replay after":               "a receiver's own place in the log; people choose a time",

	"POST /access/preview create": "for provider create --dry-run; a new provider ends nobody's access by itself",

	"POST /providers/{id}/hand-over dry_run":    "the question says what will end",
	"POST /providers/{id}/renew-links dry_run":  "the question says what will end",
	"POST /groups/{id}/confirm-members dry_run": "it ends nothing",

	"POST /undone-changes/resume all":      "the screen has a checkbox for each change, and for each kind and actor",
	"POST /undone-changes/resume names":    "the screen has a checkbox for each change, and for each kind and actor",
	"POST /undone-changes/resume dry_run":  "the screen shows the list",
	"POST /undone-changes/confirm all":     "the screen has a checkbox for each change, and for each kind and actor",
	"POST /undone-changes/confirm names":   "the screen has a checkbox for each change, and for each kind and actor",
	"POST /undone-changes/confirm dry_run": "the screen shows the list",
}

type schema struct {
	Ref        string            `json:"$ref"`
	Properties map[string]schema `json:"properties"`
	Items      *schema           `json:"items"`
	Values     json.RawMessage   `json:"additionalProperties"`
	AllOf      []schema          `json:"allOf"`
	AnyOf      []schema          `json:"anyOf"`
	OneOf      []schema          `json:"oneOf"`
}

type document struct {
	Paths map[string]map[string]struct {
		RequestBody struct {
			Content map[string]struct {
				Schema schema `json:"schema"`
			} `json:"content"`
		} `json:"requestBody"`
	} `json:"paths"`
	Components struct {
		Schemas map[string]schema `json:"schemas"`
	} `json:"components"`
}

// members lists the names in a schema, at any depth.
func (d *document) members(s schema) []string {
	if s.Ref != "" {
		return d.members(d.Components.Schemas[path.Base(s.Ref)])
	}

	inner := slices.Concat(s.AllOf, s.AnyOf, s.OneOf, slices.Collect(maps.Values(s.Properties)))
	if s.Items != nil {
		inner = append(inner, *s.Items)
	}
	if values := (schema{}); json.Unmarshal(s.Values, &values) == nil { // it can be a boolean too
		inner = append(inner, values)
	}

	names := slices.Collect(maps.Keys(s.Properties))
	for _, s := range inner {
		names = append(names, d.members(s)...)
	}
	return names
}

// onlyRead finds code that names members without setting them.
var onlyRead = regexp.MustCompile(`const \{.*?\} =|(?s:interface \w+ \{.*?\n\})`)

// screenSources returns the code of the console by folder.
func screenSources(t *testing.T) map[string]string {
	t.Helper()
	root, code := os.DirFS("console/src"), map[string]string{}
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasSuffix(name, ".d.ts") || strings.HasSuffix(name, ".css") {
			return err
		}
		text, err := fs.ReadFile(root, name)
		code[path.Dir(name)] += onlyRead.ReplaceAllString(string(text), "")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return code
}

// missingInConsole lists the changing operations that no screen calls, and the members that no screen with such a call writes into
// an object. That the object fits the operation is checked by TypeScript.
func missingInConsole(d *document, screens map[string]string) (missing []string) {
	for route, operations := range d.Paths {
		short, isAdmin := strings.CutPrefix(route, adminAPI)
		for method, operation := range operations {
			if method = strings.ToUpper(method); !isAdmin || method == "GET" {
				continue
			}

			var callers string
			for _, code := range screens {
				if strings.Contains(code, "call."+method+`("`+route+`"`) {
					callers += code
				}
			}

			if callers == "" {
				missing = append(missing, method+" "+short)
				continue
			}

			for _, member := range d.members(operation.RequestBody.Content["application/json"].Schema) {
				name := regexp.QuoteMeta(member)
				if !regexp.MustCompile(`(?m)(^\t+|[{,] )` + name + `(: |,| })`).MatchString(callers) {
					missing = append(missing, method+" "+short+" "+member)
				}
			}
		}
	}

	slices.Sort(missing)
	return slices.Compact(missing)
}

func TestConsoleSetsWhatTheAPISets(t *testing.T) {
	var d document
	if err := json.Unmarshal(httpapi.OpenAPI("v1"), &d); err != nil {
		t.Fatal(err)
	}

	missing := missingInConsole(&d, screenSources(t))
	for _, what := range missing {
		if notInConsole[what] == "" {
			t.Errorf("the console cannot do %s: add it to a screen, or give the reason in notInConsole", what)
		}
	}

	for what := range notInConsole {
		if !slices.Contains(missing, what) {
			t.Errorf("%s is no exception anymore: remove it from notInConsole", what)
		}
	}
}

func TestConsoleLabelsEverySetting(t *testing.T) {
	table, err := os.ReadFile("console/src/settings/table.ts")
	if err != nil {
		t.Fatal(err)
	}

	for _, s := range settings.All() {
		if !strings.Contains(string(table), "\t"+s.Name+`: "`) {
			t.Errorf("%s has no label in web/console/src/settings/table.ts", s.Name)
		}
	}
}
