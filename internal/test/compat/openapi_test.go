//go:build clusters

package compat

import (
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
)

// apiSurface is what an OpenAPI document offers, and what it demands of requests.
type apiSurface struct {
	offers  surface
	demands map[string]string // a required member or parameter, and the offer that it is part of
}

func readOpenAPI(t *testing.T, text []byte) apiSurface {
	t.Helper()
	document, err := openapi3.NewLoader().LoadFromData(text)
	check(t, err)
	a := apiSurface{surface{}, map[string]string{}}
	for path, item := range document.Paths.Map() {
		for method, operation := range item.Operations() {
			a.addOperation(method+" "+path, operation)
		}
	}
	return a
}

func (a apiSurface) addOperation(route string, o *openapi3.Operation) {
	a.offers.add("%s", route)
	a.offers.add("%s is named %s", route, o.OperationID)

	for _, p := range o.Parameters {
		at := route + " " + p.Value.In + " " + p.Value.Name
		a.addSchema(at, p.Value.Schema, true, nil)
		if p.Value.Required {
			a.demands[at] = route
		}
	}

	if o.RequestBody != nil {
		for media, content := range o.RequestBody.Value.Content {
			a.addSchema(route+" takes "+media+" $", content.Schema, true, nil)
		}
		if o.RequestBody.Value.Required {
			a.demands[route+" body"] = route
		}
	}

	for status, response := range o.Responses.Map() {
		if status >= "400" {
			status = "error" // a route may stop failing in some way, but errors keep their form
		} else {
			a.offers.add("%s answers %s", route, status)
			for header := range response.Value.Headers {
				a.offers.add("%s answers %s header %s", route, status, header)
			}
		}

		for media, content := range response.Value.Content {
			a.addSchema(route+" answers "+status+" "+media+" $", content.Schema, false, nil)
		}
	}
}

func (a apiSurface) addSchema(at string, ref *openapi3.SchemaRef, request bool, parents []*openapi3.Schema) {
	if ref == nil || slices.Contains(parents, ref.Value) {
		return
	}

	s := ref.Value
	parents = append(parents, s)
	a.offers.add("%s", at)

	for _, kind := range s.Type.Slice() {
		a.offers.add("%s is %s", at, kind)
	}

	for _, value := range s.Enum {
		a.offers.add("%s may be %v", at, value)
	}

	for _, name := range s.Required {
		if request {
			a.demands[at+"."+name] = at
		} else {
			a.offers.add("%s.%s is always there", at, name)
		}
	}

	for name, member := range s.Properties {
		a.addSchema(at+"."+name, member, request, parents)
	}

	for _, variant := range slices.Concat(s.AllOf, s.AnyOf, s.OneOf) {
		a.addSchema(at, variant, request, parents)
	}

	a.addSchema(at+"[]", s.Items, request, parents)
	a.addSchema(at+"{}", s.AdditionalProperties.Schema, request, parents)
}

// brokenBy lists the offers that are gone, and the new demands on requests that were complete before.
func (a apiSurface) brokenBy(now apiSurface) []string {
	broken := a.offers.missingFrom(now.offers)
	for demand, within := range now.demands {
		if a.offers[within] && a.demands[demand] == "" {
			broken = append(broken, demand+" can be left out")
		}
	}
	return broken
}

func TestBreaksOfTheAPIAreFound(t *testing.T) {
	const document = `{"openapi":"3.1.0","paths":{"/a":{"post":{"parameters":[{"name":"q","in":"query","schema":{"enum":["x","y"]}}],
		"requestBody":{"content":{"j":{"schema":{"required":[],"properties":{"name":{}}}}}},
		"responses":{"200":{"content":{"j":{"schema":{"required":["id"],"properties":{"id":{"type":"string"}}}}}}}}}}}`
	for _, c := range []struct{ from, to, want string }{
		{`"/a"`, `"/b"`, "POST /a"},
		{`,"y"`, ``, "POST /a query q may be y"},
		{`"name":{}`, `"title":{}`, "POST /a takes j $.name"},
		{`[]`, `["name"]`, "POST /a takes j $.name can be left out"},
		{`["id"]`, `[]`, "POST /a answers 200 j $.id is always there"},
		{`"string"`, `"integer"`, "POST /a answers 200 j $.id is string"},
		{`"name":{}`, `"name":{},"more":{"required":["x"]}`, ""},
	} {
		got := readOpenAPI(t, []byte(document)).brokenBy(readOpenAPI(t, []byte(strings.Replace(document, c.from, c.to, 1))))
		if c.want == "" && len(got) > 0 || c.want != "" && !slices.Contains(got, c.want) {
			t.Errorf("%s in place of %s breaks %q, want %q", c.to, c.from, got, c.want)
		}
	}
}
