package engine

import (
	"net/url"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

// pageStep is how many rows a list reads at a time.
const pageStep = 500

// ListUp is List with ascending order as the default, for resources that are usually looked up by name.
func (x *Exchange) ListUp(fields ...string) (List, error) {
	q, err := x.List(fields...)
	if x.Query("sort") == "" {
		q.Descending = false
	}
	return q, err
}

// PlaceOf returns a row's position in the list. values has the row's value for each sortable field.
func PlaceOf(q List, id iam.ID, values map[string]string) Position {
	return Position{values[q.Field], id}
}

// PaginateTable returns one page by scanning a whole table, so it suits small tables such as clients. It keeps only the positions of
// matching rows, and then rereads the rows on the page.
func PaginateTable[T any](q List, rows func(after iam.ID, most int) []T, row func(iam.ID) (T, bool), at func(T) Position, fits func(T) bool) ([]T, api.Page) {
	var places []Position
	for after := (iam.ID{}); ; {
		batch := rows(after, pageStep)
		for _, found := range batch {
			if fits(found) {
				places = append(places, at(found))
			}
		}

		if len(batch) < pageStep {
			break
		}

		after = at(batch[len(batch)-1]).ID
	}

	shown, about := Paginate(places, q, func(p Position) Position { return p })
	out := make([]T, 0, len(shown))
	for _, p := range shown {
		if found, ok := row(p.ID); ok {
			out = append(out, found)
		}
	}
	return out, about
}

// Each maps fn over a slice. The result is never nil, so that it is not encoded as null.
func Each[From, To any](all []From, fn func(From) To) []To {
	out := make([]To, 0, len(all))
	for _, one := range all {
		out = append(out, fn(one))
	}
	return out
}

// OneOf reads a query parameter that must have one of the values. It returns "" if the parameter is missing.
func (x *Exchange) OneOf(name string, values ...string) (string, error) {
	text := x.Query(name)
	if text != "" && !slices.Contains(values, text) {
		return "", iam.Invalid(name, "must be %s or %s", values[0], values[1])
	}
	return text, nil
}

// Key returns a percent-decoded path parameter, for names that may contain any character, including a slash.
func (x *Exchange) Key(name string) string {
	raw := x.Param(name)
	if raw == ".," || raw == "..," { // browsers remove "." and ".." from a path, so the console adds a comma to such a stored name
		return strings.TrimSuffix(raw, ",")
	}
	if text, err := url.PathUnescape(raw); err == nil {
		return text
	}
	return raw // it matches no name
}

// Edit describes who is changing a row, and which version of the row that caller has seen.
func (x *Exchange) Edit() oauth.Edit {
	return oauth.Edit{Origin: x.Origin(), By: x.Caller.Permissions(), Match: x.IfMatch}
}

// NotFound returns the error for an unknown name or ID.
func NotFound() error {
	return iam.Errorf(iam.NotFound, "No resource has this name or id.").Breaks(iam.RuleUnknown("resource"))
}
