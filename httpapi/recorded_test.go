package httpapi_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/getkin/kin-openapi/routers/gorillamux"
	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/httpapi"
)

// contract holds requests and answers against the OpenAPI document.
type contract struct {
	requests, answers routers.Router
	options           openapi3filter.Options
}

// theDocument is the OpenAPI document of a stack. Tests must not change it.
var theDocument = sync.OnceValue(func() []byte { return httpapi.OpenAPI("v0-test") })

// theContract is made once, for all tests: the document is the same for all servers.
var theContract = sync.OnceValues(func() (*contract, error) {
	for _, kind := range []string{"application/x-ndjson", "application/token-introspection+jwt", "application/revocations+jwt"} {
		openapi3filter.RegisterBodyDecoder(kind, openapi3filter.PlainBodyDecoder)
	}
	requests, err := loadDocument(theDocument())
	if err != nil {
		return nil, err
	}
	answers, err := loadDocument(sealed(theDocument()))
	if err != nil {
		return nil, err
	}
	answers.Paths.Value(v1 + "/events").Get.Responses.Status(200).Value.Content.Get("text/event-stream").Schema = nil // no test waits for its end
	c := &contract{options: openapi3filter.Options{
		AuthenticationFunc:                hasCredentials,
		RejectWhenRequestBodyNotSpecified: true,
		SkipSettingDefaults:               true,
		MultiError:                        true,
		SchemaValidationOptions:           []openapi3.SchemaValidationOption{openapi3.WithJSONSchema2020Cache(new(openapi3.JSONSchema2020Cache))},
	}}
	c.options.WithCustomSchemaErrorFunc(func(wrong *openapi3.SchemaError) string { return wrong.Reason }) // without the whole schema
	if c.requests, err = gorillamux.NewRouter(requests); err != nil {
		return nil, err
	}
	c.answers, err = gorillamux.NewRouter(answers)
	return c, err
})

// loadDocument reads an OpenAPI document. The library asserts some formats only after they are defined.
func loadDocument(document []byte) (*openapi3.T, error) {
	defineFormats()
	return openapi3.NewLoader().LoadFromData(document)
}

var defineFormats = sync.OnceFunc(func() {
	openapi3.DefineStringFormatValidator("uuid", openapi3.NewRegexpFormatValidator(openapi3.FormatOfStringForUUIDOfRFC9562))
	openapi3.DefineStringFormatValidator("email", openapi3.NewRegexpFormatValidator(openapi3.FormatOfStringForEmail))
	openapi3.DefineStringFormatValidator("uri", openapi3.NewCallbackValidator(func(s string) error {
		u, err := url.Parse(s)
		if err == nil && !u.IsAbs() {
			err = errors.New("the URI is relative")
		}
		return err
	}))
})

// sealed is the document with schemas that allow only the members that they name. Clients must expect new members
// in answers, so the document itself leaves them open.
func sealed(document []byte) []byte {
	var whole map[string]any
	if err := json.Unmarshal(document, &whole); err != nil {
		panic(err)
	}

	seal(whole, false)
	for _, schema := range whole["components"].(map[string]any)["schemas"].(map[string]any) {
		delete(schema.(map[string]any), "unevaluatedProperties") // each reference is sealed instead, unless it is part of an allOf
	}

	out, err := json.Marshal(whole)
	if err != nil {
		panic(err)
	}
	return out
}

// seal closes the schemas in a part of the document. Those in an allOf stay open, because each knows some of the members only.
func seal(node any, inAllOf bool) {
	switch node := node.(type) {
	case []any:
		for _, n := range node {
			seal(n, inAllOf)
		}
	case map[string]any:
		if ref, _ := node["$ref"].(string); !inAllOf && strings.HasPrefix(ref, "#/components/schemas/") {
			delete(node, "$ref") // kin-openapi 0.154.0 evaluates unevaluatedProperties beside a $ref without the schema referred to
			node["allOf"] = []any{map[string]any{"$ref": ref}}
		}
		if !inAllOf && (node["properties"] != nil || node["allOf"] != nil) {
			node["unevaluatedProperties"] = false
		}
		for name, n := range node {
			seal(n, name == "allOf")
		}
	}
}

// find is the operation of a request. The error is a *routers.RouteError if the document has none.
func (c *contract) find(router routers.Router, req *http.Request) (*openapi3filter.RequestValidationInput, error) {
	route, inPath, err := router.FindRoute(req)
	options := c.options
	return &openapi3filter.RequestValidationInput{Request: req, PathParams: inPath, Route: route, Options: &options}, err
}

// checkRequest finds what the document does not allow in a request, parameters and cookies that it does not name among it.
func (c *contract) checkRequest(req *http.Request, byOperator bool) error {
	in, err := c.find(c.requests, req)
	if err != nil {
		return err
	}
	if byOperator {
		in.Options.AuthenticationFunc = openapi3filter.NoopAuthenticationFunc
	}

	wrong := []error{openapi3filter.ValidateRequest(req.Context(), in)}
	named := func(where, name string) {
		if in.Route.Operation.Parameters.GetByInAndName(where, name) == nil {
			wrong = append(wrong, fmt.Errorf("the document does not name the %s parameter %s", where, name))
		}
	}
	for name := range req.URL.Query() {
		named(openapi3.ParameterInQuery, name)
	}

	for _, cookie := range req.Cookies() {
		named(openapi3.ParameterInCookie, cookie.Name)
	}
	return errors.Join(wrong...)
}

// hasCredentials tells whether a request has the Authorization that a security scheme asks for. OAuth leaves open which one.
func hasCredentials(_ context.Context, in *openapi3filter.AuthenticationInput) error {
	got, _, _ := strings.Cut(in.RequestValidationInput.Request.Header.Get("Authorization"), " ")
	if want := in.SecurityScheme.Scheme; got == "" || want != "" && !strings.EqualFold(got, want) {
		return fmt.Errorf("the request has no credentials for %s", in.SecuritySchemeName)
	}
	return nil
}

// commonHeaders are those that any answer may have, and of which the document does not speak.
var commonHeaders = []string{
	"Content-Type", "Content-Length", "Content-Encoding", "Date", "Cache-Control", "Pragma", "Vary",
	"X-Content-Type-Options", "X-Frame-Options", "Referrer-Policy", "Permissions-Policy", "Content-Security-Policy",
	"Access-Control-Allow-Origin", "Access-Control-Allow-Credentials", "Access-Control-Expose-Headers",
}

// checkAnswer finds what the document does not say of an answer, members and headers that it does not name among it.
func (c *contract) checkAnswer(req *http.Request, a answer) error {
	in, err := c.find(c.answers, req)
	if err != nil {
		return err
	}

	described := in.Route.Operation.Responses.Status(a.status)
	if described == nil {
		return errors.New("the document does not name the status")
	}

	wrong := []error{openapi3filter.ValidateResponse(req.Context(), &openapi3filter.ResponseValidationInput{
		RequestValidationInput: in,
		Status:                 a.status,
		Header:                 a.header,
		Body:                   io.NopCloser(strings.NewReader(a.body)),
		Options:                in.Options,
	})}

	named := slices.AppendSeq(slices.Clone(commonHeaders), maps.Keys(described.Value.Headers))
	for name := range a.header {
		if !slices.ContainsFunc(named, func(n string) bool { return strings.EqualFold(n, name) }) {
			wrong = append(wrong, fmt.Errorf("the document does not name the header %s", name))
		}
	}
	return errors.Join(wrong...)
}

// record holds a request and its answer against the document. A request that was refused may be as wrong
// as the test wants it; one that was accepted must be what the document allows. The operator's socket asks
// for no credentials, of which the document does not speak.
func record(t testing.TB, byOperator bool, c call, req *http.Request, a answer) {
	t.Helper()
	if req.Method == http.MethodHead || req.Method == http.MethodOptions || isPage(req.URL.Path) || strings.HasPrefix(req.URL.Path, "/scim/") || strings.Contains(req.URL.Path, "/ssf") || req.URL.Path == "/openapi.json" {
		return // TestPages and TestDocumentIsServed look at those byte by byte
	}

	against, err := theContract()
	must(t, err)
	again := req.Clone(req.Context())
	again.URL.Path = strings.TrimSuffix(again.URL.Path, "/")
	if strings.HasPrefix(again.URL.Path, v1+"/auth/verify/") { // as a proxy asks; see asGet
		again.Method, again.URL.Path, again.URL.RawQuery = "GET", v1+"/auth/verify", ""
	}

	wrong := against.checkAnswer(again, a)
	if _, nowhere := errors.AsType[*routers.RouteError](wrong); nowhere && a.status >= 400 { // TestOpenAPIDescribesEveryRoute misses what should be there
		problem(t, a)
		return
	}

	report(t, c, a, "the answer", wrong)
	if a.status > 299 {
		return
	}

	again.Body = io.NopCloser(strings.NewReader(c.json + c.form))
	if c.json+c.form == "" {
		again.Body, again.ContentLength = http.NoBody, 0
	}

	query := again.URL.Query()
	query.Del("access_token") // TestLogHoldsNoSecrets sends it to see that it is not written down
	again.URL.RawQuery = query.Encode()
	report(t, c, a, "the request", against.checkRequest(again, byOperator))
}

func report(t testing.TB, c call, a answer, what string, wrong error) {
	t.Helper()
	if wrong != nil {
		t.Errorf("%s to %s %s (%d) is not what the OpenAPI document says: %v. If the API is right, "+
			"correct the types in package api, or the route's entry in httpapi/describe_*.go", what, c.method, c.path, a.status, wrong)
	}
}

// TestRecordedAnswersCanBeWrong makes sure that what every other test relies on finds anything at all.
func TestRecordedAnswersCanBeWrong(t *testing.T) {
	against, err := theContract()
	must(t, err)
	const profile = `{"id":"0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d","username":"alice","email":"a@example.com","first_name":"","last_name":"","display_name":"",` +
		`"full_name":"","bio":"","phone":"","phone_verified":false,"locale":"","attributes":{},"is_active":true,"is_verified":true,"is_superuser":false,"roles":[],"scopes":[],"groups":[],"effective_groups":[],"effective_roles":[],"last_login":null,` +
		`"created_at":"2026-01-01T00:00:00Z","updated_at":"2026-01-01T00:00:00Z"}`
	answered := func(name string, good bool, method, path string, a answer) {
		t.Helper()
		if a.header == nil {
			a.header = http.Header{}
		}
		a.header.Set("Content-Type", cmp.Or(a.header.Get("Content-Type"), "application/json"))
		wrong := against.checkAnswer(&http.Request{Method: method, URL: &url.URL{Path: v1 + path}, Header: http.Header{}}, a)
		if (wrong == nil) != good {
			t.Errorf("%s: %v", name, wrong)
		}
	}
	f := func(name string, good bool, old, changed string) {
		t.Helper()
		if !strings.Contains(profile, old) {
			t.Fatalf("%s: the profile has no %s", name, old)
		}
		answered(name, good, "GET", "/users/me", answer{status: 200, body: strings.Replace(profile, old, changed, 1)})
	}
	f("as it is", true, "", "")
	f("an attribute", true, `"attributes":{}`, `"attributes":{"team":"x"}`)
	f("a member too few", false, `"bio":"",`, "")
	f("a member too many", false, `"bio"`, `"password_hash":"x","bio"`)
	f("another type", false, `"bio":""`, `"bio":1`)
	f("no UUID", false, "0192f0c1", "zzz")
	f("no time", false, "2026-01-01T00:00:00Z", "yesterday")
	f("no email address", false, "a@example.com", "example.com")
	f("null where it cannot be", false, `"bio":""`, `"bio":null`)
	answered("another status", false, "GET", "/users/me", answer{status: 202, body: profile})
	answered("another media type", false, "GET", "/users/me", answer{
		status: 200,
		header: http.Header{"Content-Type": {"text/plain"}},
		body:   profile,
	})
	answered("an unknown header", false, "GET", "/users/me", answer{
		status: 200,
		header: http.Header{"X-Secret": {"x"}},
		body:   profile,
	})

	const ended = `{"message":"Done.","sessions_terminated":1,"effective":{"index":1,"nodes":"3/3","waited_ms":1}}`
	answered("an allOf", true, "POST", "/auth/logout", answer{status: 200, body: ended})
	answered("a member too many beside an allOf", false, "POST", "/auth/logout", answer{
		status: 200,
		body:   strings.Replace(ended, `"message"`, `"x":1,"message"`, 1),
	})
	answered("a member too many in an object", false, "POST", "/auth/logout", answer{
		status: 200,
		body:   strings.Replace(ended, `"index"`, `"x":1,"index"`, 1),
	})
	const granted = `{"grants":[{"client_id":"a","client_name":"A","scopes":[],"granted_at":"2026-01-01T00:00:00Z","expires_at":"2026-01-01T00:00:00Z"}]}`
	answered("a list", true, "GET", "/grants", answer{status: 200, body: granted})
	answered("a member too many in a list", false, "GET", "/grants", answer{
		status: 200,
		body:   strings.Replace(granted, `"scopes"`, `"x":1,"scopes"`, 1),
	})

	ask := func(name string, good bool, method, path, contentType, body string) {
		t.Helper()
		at, err := url.Parse(v1 + path)
		must(t, err)
		req := &http.Request{
			Method:        method,
			URL:           at,
			Header:        http.Header{"Authorization": {"Bearer x"}},
			Body:          io.NopCloser(strings.NewReader(body)),
			ContentLength: int64(len(body)),
		}
		if contentType != "" {
			req.Header.Set("Content-Type", contentType)
		}
		if wrong := against.checkRequest(req, false); (wrong == nil) != good {
			t.Errorf("%s: %v", name, wrong)
		}
	}
	const isJSON, isForm = "application/json", "application/x-www-form-urlencoded"
	ask("a login", true, "POST", "/auth/token", isJSON, `{"username":"a","password":"b","device":"x"}`)
	ask("a login as a form", true, "POST", "/auth/token", isForm, "username=a&password=b")
	ask("without a refresh token", false, "POST", "/auth/refresh", isJSON, `{"scope":"a"}`)
	ask("as a form without a refresh token", false, "POST", "/auth/refresh", isForm, "scope=a")
	ask("a form where none is taken", false, "POST", "/admin/scopes", isForm, "name=a")
	ask("a scope", true, "POST", "/admin/scopes", isJSON, `{"name":"a"}`)
	ask("an unknown member", false, "POST", "/admin/scopes", isJSON, `{"name":"a","x":1}`)
	ask("a body where none is taken", false, "GET", "/sessions", isJSON, `{}`)
	ask("a list", true, "GET", "/sessions?page=2&sort=created_at,asc", "", "")
	ask("an unknown parameter", false, "GET", "/sessions?color=red", "", "")
	ask("a bad parameter", false, "GET", "/sessions?per_page=1000", "", "")
	ask("a bad order", false, "GET", "/sessions?sort=color,asc", "", "")
}
