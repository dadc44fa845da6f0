package httpapi_test

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/httpapi/engine"
)

func TestOpenAPIIsValid(t *testing.T) {
	t.Parallel()
	doc, err := loadDocument(theDocument())
	must(t, err)
	must(t, doc.Validate(t.Context(), openapi3.EnableMultiError(), openapi3.DisableExamplesValidation())) // TestOpenAPIExamples takes less time
	if doc.OpenAPI != "3.1.0" || doc.Info.Version != "v0-test" || doc.Servers[0].URL != "/" {
		t.Errorf("OpenAPI %s, version %s, server %s", doc.OpenAPI, doc.Info.Version, doc.Servers[0].URL)
	}
}

func TestOpenAPIIsDeterministic(t *testing.T) {
	t.Parallel()
	first := httpapi.OpenAPI("v1")
	for range 20 {
		if !bytes.Equal(first, httpapi.OpenAPI("v1")) {
			t.Fatal("two calls made two documents")
		}
	}
}

// TestOpenAPIDescribesEveryRoute goes through the table, so that a new route cannot be left out.
func TestOpenAPIDescribesEveryRoute(t *testing.T) {
	doc, err := loadDocument(theDocument())
	must(t, err)
	ids := map[string]string{}
	for _, r := range httpapi.Routes() {
		line := r.Method + " " + r.Path
		if r.Undescribed {
			t.Errorf("%s is not in the OpenAPI document. Add to its route:\n"+
				"\tDoc: engine.Doc{Tag: \"<one of tags in openapi/describe.go>\", Summary: \"<a few words>\", ID: \"<operationId, such as %s>\", Success: \"<what the good answer means>.\"},\n"+
				"and Fails: []iam.Code{…} for refusals that do not follow from the route, Versioned: true if the answer has an ETag, "+
				"Sorts and Query for a list, Text for what else there is to know.", line, r.Handler)
			continue
		}

		if r.Hidden {
			continue
		}

		item := doc.Paths.Value(r.Path)
		if item == nil {
			t.Errorf("%s: the document lacks the path", line)
			continue
		}

		op := item.GetOperation(r.Method)
		if op == nil {
			t.Errorf("%s: the document lacks the method", line)
			continue
		}
		if op.Summary == "" || strings.HasSuffix(op.Summary, ".") || len(op.Tags) != 1 || doc.Tags.Get(op.Tags[0]) == nil {
			t.Errorf("%s: its Doc needs a tag out of tags in openapi/describe.go and a summary without a full stop", line)
		}
		if other := ids[op.OperationID]; other != "" || !regexp.MustCompile(`^[a-z][A-Za-z]+$`).MatchString(op.OperationID) {
			t.Errorf("%s and %q share the operationId %q, or it is no name: give its Doc an ID", line, other, op.OperationID)
		}

		ids[op.OperationID] = line
		if r.Anyone != (len(*op.Security) == 0 || len((*op.Security)[0]) == 0) {
			t.Errorf("%s: the document is wrong about who may call", line)
		}
	}
}

// TestOpenAPINamesEveryCode: whoever writes a client finds every word that a refusal can be, with an
// example. A wrong method has no operation to stand beside, and nothing can be stale where nothing takes If-Match.
func TestOpenAPINamesEveryCode(t *testing.T) {
	document := string(theDocument())
	for _, code := range engine.Codes() {
		if code == "method_not_allowed" || code == "precondition_failed" && !strings.Contains(document, `"IfMatch"`) {
			continue
		}
		if !strings.Contains(document, fmt.Sprintf("%q: {", code)) {
			t.Errorf("no response has an example of %s: add the code to Fails in the Doc of the routes that answer with it", code)
		}
	}
}

// TestOpenAPIReferences: each leads somewhere, and nothing is there that nobody refers to.
func TestOpenAPIReferences(t *testing.T) {
	document := theDocument()
	var whole struct {
		Components map[string]map[string]any `json:"components"`
	}

	must(t, json.Unmarshal(document, &whole))
	used := map[string]bool{}
	for _, found := range regexp.MustCompile(`"#/components/(\w+)/([\w-]+)"`).FindAllSubmatch(document, -1) {
		kind, name := string(found[1]), string(found[2])
		used[kind+"/"+name] = true
		if whole.Components[kind][name] == nil {
			t.Errorf("%s leads nowhere", found[0])
		}
	}

	for kind, all := range whole.Components {
		for name := range all {
			if kind != "securitySchemes" && !used[kind+"/"+name] {
				t.Errorf("nobody refers to %s/%s", kind, name)
			}
		}
	}
}

// TestOpenAPIExamples: every example of a body is one that its schema allows, without members that the schema does not name.
func TestOpenAPIExamples(t *testing.T) {
	t.Parallel()
	doc, err := loadDocument(sealed(theDocument()))
	must(t, err)
	bodies := map[*openapi3.MediaType]string{} // operations share refusals
	add := func(where string, content openapi3.Content) {
		for kind, m := range content {
			bodies[m] = where + " " + kind
		}
	}
	for path, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			if op.RequestBody != nil {
				add(method+" "+path, op.RequestBody.Value.Content)
			}
			for status, resp := range op.Responses.Map() {
				add(method+" "+path+" "+status, resp.Value.Content)
			}
		}
	}

	seen := 0
	for m, where := range bodies {
		compiled := openapi3.WithJSONSchema2020Cache(new(openapi3.JSONSchema2020Cache))
		for name, example := range m.Examples {
			seen++
			if err := m.Schema.Value.VisitJSON(example.Value.Value, openapi3.EnableJSONSchema2020(), compiled); err != nil {
				t.Errorf("%s, example %s: %v. An example that is made of a type gets its values from samples in httpapi/openapi/describe_members.go.", where, name, err)
			}
		}
	}

	if seen < 100 {
		t.Errorf("only %d examples", seen)
	}
}

// TestSchemas holds the rules by which Go types become schemas.
func TestSchemas(t *testing.T) {
	var whole struct {
		Components struct {
			Schemas map[string]struct {
				Required             []string `json:"required"`
				AdditionalProperties *bool    `json:"additionalProperties"`
				Properties           map[string]struct {
					Type   any    `json:"type"`
					Format string `json:"format"`
				} `json:"properties"`
			} `json:"schemas"`
		} `json:"components"`
	}

	must(t, json.Unmarshal(theDocument(), &whole))
	all := whole.Components.Schemas
	f := func(schema, member, kind, format string, required bool) {
		t.Helper()
		s := all[schema]
		if p := s.Properties[member]; fmt.Sprint(p.Type) != kind || p.Format != format || slices.Contains(s.Required, member) != required {
			t.Errorf("%s.%s is %v %q, required %v", schema, member, p.Type, p.Format, slices.Contains(s.Required, member))
		}
	}

	f("User", "id", "string", "uuid", true)
	f("User", "email", "string", "", true) // it may be empty
	f("EmailRequest", "email", "string", "email", true)
	f("User", "created_at", "string", "date-time", true)
	f("User", "last_login", "[string null]", "date-time", true)
	f("User", "roles", "array", "", true)
	f("Sessions", "next_cursor", "[string null]", "", true) // of an embedded struct
	f("Node", "agrees", "[boolean null]", "", true)
	f("Client", "client_secret", "string", "password", false)
	f("CreateClientRequest", "is_active", "boolean", "", false)
	f("CreateClientRequest", "name", "string", "", true)
	closed := func(schema string, want bool) {
		t.Helper()
		if got := all[schema].AdditionalProperties != nil && !*all[schema].AdditionalProperties; got != want {
			t.Errorf("%s: closed %v", schema, got)
		}
	}

	closed("CreateClientRequest", true) // unknown members are refused
	closed("TokenRequest", false)       // and passed over here
	closed("Client", false)             // answers may grow
}

// Code generators leave out every route that leads to an array without items.
func TestOpenAPIArraysHaveItems(t *testing.T) {
	t.Parallel()
	var document any
	must(t, json.Unmarshal(theDocument(), &document))

	var walk func(path string, value any)
	walk = func(path string, value any) {
		switch value := value.(type) {
		case []any:
			for i, item := range value {
				walk(fmt.Sprint(path, "/", i), item)
			}
		case map[string]any:
			types, _ := value["type"].([]any)
			if isArray := value["type"] == "array" || slices.Contains(types, "array"); isArray && value["items"] == nil {
				t.Errorf("%s is an array without items", path)
			}
			for name, field := range value {
				walk(path+"/"+name, field)
			}
		}
	}
	walk("#", document)
}
