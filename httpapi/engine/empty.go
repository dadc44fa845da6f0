package engine

import (
	"bytes"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/iam"
)

// An unset variable in a script becomes an empty value. If that meant the same as no value, the request would select
// everything, or lift a limit. So Keystone's own API refuses such a value. The standard protocols have their own rules.

// plainParameters are the query parameters that may be empty. All others that a route documents must not be.
var plainParameters = []string{
	"search", "sort", "step", "mode", "tokens", // they select nothing
	"page", "per_page", "cursor", "after", "since", // a loop begins with an empty position
	"email", "username", "user", // they find nobody
	"application", // the handler refuses it as an unknown application
}

// selectingFields are the text fields that must not be empty, by the path of their routes. Other texts may be empty,
// but no entry of a list may be.
var selectingFields = map[string][]string{
	"/api-keys":                     {"application"},
	"/admin/users/{id}/api-keys":    {"application"},
	"/admin/clients/{id}/api-keys":  {"application"},
	"/admin/users":                  {"organization"},
	"/admin/clients":                {"organization", "group"}, // the second of a RADIUS attribute
	"/admin/clients/{id}":           {"group"},
	"/admin/providers":              {"user_filter"},
	"/admin/providers/test":         {"user_filter"},
	"/admin/providers/{id}":         {"user_filter", "issuer"},
	"/admin/tokens/explain":         {"client_id"},
	"/admin/cluster/transfer":       {"to"},
	"/admin/undone-changes/resume":  {"change", "actor"},
	"/admin/undone-changes/confirm": {"change", "actor"},
	"/admin/center/feed":            {"fingerprint"},
	"/admin/configuration":          {"allowed_hosts"},
	"/admin/settings":               {"allowed_hosts"},
}

// foreignFields hold data in a format that is not Keystone's, or that Keystone only passes on.
var foreignFields = []string{"claims", "jwks", "credential"}

// rowPaths begin the paths whose bodies have many tokens, questions or rows. A bad one must not fail the others.
var rowPaths = []string{"/auth/", "/authz/", "/admin/import"}

const emptyFieldAdvice = "is empty. Give it a value, leave it out, or send null for none"

// slashMark is the key that marks a request whose path ended with a slash.
type slashMark struct{}

// emptyGuard says which values of a route's requests must not be empty.
type emptyGuard struct {
	parameters []string // of the query
	// deletesAll says that another route deletes a single entry, with this path and an ID.
	deletesAll bool
	lists      bool
	fields     []string
}

func (rt *Route) isOwnAPI() bool {
	return strings.HasPrefix(rt.Path, BasePath) && !rt.Standard && !rt.isPage()
}

// SelectingParameters returns the query parameters that must not be empty.
func (rt *Route) SelectingParameters() (names []string) {
	for _, parameter := range rt.Doc.Query {
		if rt.isOwnAPI() && !slices.Contains(plainParameters, parameter.Name) {
			names = append(names, parameter.Name)
		}
	}
	return names
}

// guardEmpty prepares the route's checks. An empty segment within a path needs none, because it finds nothing.
func (rt *Route) guardEmpty(table []Route) {
	if !rt.isOwnAPI() {
		return
	}

	path := strings.TrimPrefix(rt.Path, BasePath)
	rt.empty.parameters = rt.SelectingParameters()

	deletesOne := func(other Route) bool {
		rest, isBelow := strings.CutPrefix(other.Path, rt.Path+"/{")
		return other.Method == fasthttp.MethodDelete && isBelow && !strings.Contains(rest, "/")
	}
	rt.empty.deletesAll = rt.Method == fasthttp.MethodDelete && slices.ContainsFunc(table, deletesOne)

	hasRows := slices.ContainsFunc(rowPaths, func(start string) bool { return strings.HasPrefix(path, start) })
	rt.empty.lists = rt.Body == BodyJSON && !hasRows
	rt.empty.fields = selectingFields[path]
}

// refuseEmptyInURL checks the path and the query.
func (x *Exchange) refuseEmptyInURL() error {
	guard := &x.Route.empty
	if guard.deletesAll && x.HTTP.UserValue(slashMark{}) != nil {
		return refuseEmpty("id", "is missing after the path's last slash. To delete all entries, leave out that slash")
	}

	if len(guard.parameters) == 0 {
		return nil
	}
	return guard.refuseInQuery(x.HTTP.QueryArgs())
}

func (g *emptyGuard) refuseInQuery(query *fasthttp.Args) error {
	for name, value := range query.All() {
		if len(bytes.TrimSpace(value)) == 0 && slices.Contains(g.parameters, string(name)) {
			return refuseEmpty(string(name), "is empty. Give it a value, or leave it out")
		}
	}
	return nil
}

// refuseEmptyInBody checks a body that is known to be a valid JSON object. It reads the text, because a decoded request
// can't tell an empty field from a missing one.
func (rt *Route) refuseEmptyInBody(body []byte) error {
	if !rt.empty.lists {
		return nil
	}

	d := jsontext.NewDecoder(bytes.NewBuffer(bytes.TrimPrefix(body, []byte("\ufeff"))))
	field := ""
	for {
		token, err := d.ReadToken()
		if err != nil {
			return nil //nolint:nilerr // the end of the body
		}

		parent, position := d.StackIndex(d.StackDepth())
		isBlank := token.Kind() == '"' && strings.TrimSpace(token.String()) == ""
		switch {
		case parent == '{' && position%2 == 1:
			field = token.String()
			if slices.Contains(foreignFields, field) {
				_ = d.SkipValue()
			}
		case parent == '[' && (isBlank || token.Kind() == 'n'):
			return refuseEmpty(fieldOf(d.StackPointer()), "has an empty entry%s", placeOfEntry(d.StackPointer()))
		case isBlank && slices.Contains(rt.empty.fields, strings.ToLower(field)):
			return refuseEmpty(field, emptyFieldAdvice)
		}
	}
}

// RefuseEmptyField refuses an empty text in a top-level field. It is for a field that responses show as empty, so that
// only the handler can tell whether the request would lift a limit.
func (x *Exchange) RefuseEmptyField(field string) error {
	body, err := x.Body()
	if err != nil {
		return err
	}

	var fields map[string]jsontext.Value
	_ = json.Unmarshal(bytes.TrimPrefix(body, []byte("\ufeff")), &fields) // Decode has checked the body
	if string(fields[field]) != `""` {
		return nil
	}
	return refuseEmpty(field, emptyFieldAdvice)
}

// placeOfEntry names a list that is nested in a field of the request.
func placeOfEntry(entry jsontext.Pointer) string {
	list := fieldOf(jsontext.Pointer("/" + entry.Parent().LastToken()))
	if list == fieldOf(entry) || list == "body" {
		return ""
	}
	return " in the list " + list
}

func refuseEmpty(field, format string, args ...any) error {
	return iam.Invalid(field, format, args...).Breaks(iam.RuleEmpty)
}
