package engine

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/search"
)

// List holds the page, order and search text that a request for a list asks for.
type List struct {
	Number, PerPage int
	Field           string // by which the list is sorted
	Descending      bool
	Search          string    // in lower case
	After           *Position // continue after this row; if nil, Number selects the page
}

// Position is a row's sort key. The ID breaks ties, so that the order is deterministic.
type Position struct {
	Value string // compared bytewise; see ByTime
	ID    iam.ID
}

// ByTime encodes a time as a string that sorts chronologically.
func ByTime(t iam.Time) string {
	return string(binary.BigEndian.AppendUint64(nil, uint64(t)))
}

// List parses the query of a list that can be sorted by the given fields. The default is the first field, descending.
func (x *Exchange) List(fields ...string) (List, error) { return x.ListUpTo(100, fields...) }

// ListUpTo is List with another limit for the size of a page.
func (x *Exchange) ListUpTo(most int, fields ...string) (List, error) {
	q := List{Number: 1, PerPage: 20, Field: fields[0], Descending: true, Search: iam.Fold(x.Query("search"))}
	for _, p := range []struct {
		name string
		into *int
		most int
	}{{"page", &q.Number, 1 << 30}, {"per_page", &q.PerPage, most}} {
		text := x.Query(p.name)
		if text == "" {
			continue
		}

		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > p.most {
			return q, iam.Invalid(p.name, "must be a number from 1 to %d", p.most)
		}

		*p.into = n
	}

	if sort := x.Query("sort"); sort != "" {
		field, direction, _ := strings.Cut(sort, ",")
		known := slices.Index(fields, field)
		if known < 0 {
			return q, iam.Invalid("sort", "must have the form FIELD,asc or FIELD,desc, where FIELD is one of %s", strings.Join(fields, ", "))
		}
		if direction != "asc" && direction != "desc" {
			return q, iam.Invalid("sort", "must end with the direction asc or desc, as in \"%s,asc\"", fields[known])
		}

		q.Field, q.Descending = field, direction == "desc"
	}

	if cursor := x.Query("cursor"); cursor != "" {
		after, ok := parseCursor(cursor, q.Field)
		if !ok {
			return q, iam.Invalid("cursor", "must be the value of the field \"next_cursor\" in the previous response")
		}
		q.After = &after
	}
	return q, nil
}

// Query returns a query parameter, or "" if it is missing.
func (x *Exchange) Query(name string) string { return string(x.HTTP.QueryArgs().Peek(name)) }

// Finds tells whether the texts match the search.
func (q List) Finds(texts ...string) bool {
	return search.Matches(q.Search, texts...)
}

// compare is the order of the list.
func (q List) compare(a, b Position) int {
	if q.Descending {
		a, b = b, a
	}
	return cmp.Or(cmp.Compare(a.Value, b.Value), bytes.Compare(a.ID[:], b.ID[:]))
}

// Paginate sorts a short list and returns the requested page. A cursor still works after its row is deleted.
func Paginate[T any](rows []T, q List, placeOf func(T) Position) ([]T, api.Page) {
	slices.SortFunc(rows, func(a, b T) int { return q.compare(placeOf(a), placeOf(b)) })
	about := api.Page{
		Total:   len(rows),
		Number:  q.Number,
		PerPage: q.PerPage,
		Pages:   (len(rows) + q.PerPage - 1) / q.PerPage,
	}

	from := min(len(rows), (q.Number-1)*q.PerPage)
	if q.After != nil {
		from = len(rows)
		if i := slices.IndexFunc(rows, func(row T) bool { return q.compare(placeOf(row), *q.After) > 0 }); i >= 0 {
			from = i
		}
		about.Number = from/q.PerPage + 1
	}

	shown := rows[from:min(len(rows), from+q.PerPage)]
	if from+len(shown) < len(rows) {
		next := placeOf(shown[len(shown)-1]).Cursor(q.Field)
		about.NextCursor = &next
	}
	return shown, about
}

// MaxCursor is the maximum length of a cursor. It has room for an ID and the longest name that a list is sorted by.
const MaxCursor = 1024

// Cursor encodes the position as an opaque string. It includes the sort field, because a position is valid for only one order.
func (p Position) Cursor(field string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(field + "\x00" + string(p.ID[:]) + p.Value))
}

func parseCursor(text, field string) (Position, bool) {
	if len(text) > MaxCursor {
		return Position{}, false
	}

	raw, err := base64.RawURLEncoding.DecodeString(text)
	rest, found := strings.CutPrefix(string(raw), field+"\x00")
	if err != nil || !found || len(rest) < len(iam.ID{}) {
		return Position{}, false
	}

	var p Position
	p.Value = rest[copy(p.ID[:], rest):]
	return p, true
}
