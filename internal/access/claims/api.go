package claims

import (
	"cmp"
	"crypto/sha256"
	"net/textproto"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// An API is told its claims with each check. A cached text for each person and API would need too much memory, so a
// person has one row of values for all APIs, from which each API's Layout picks its own.

// A row has one column for each source, and a column has any number of values. UTF-8 has neither of these bytes.
const (
	endOfColumn    = "\xff"
	valueSeparator = "\xfe"
)

// Catalog has the claims of all APIs. It never changes.
type Catalog struct {
	// Form differs between catalogs that have different rows.
	Form string
	// ServiceRow is the row of every service: the claims' defaults.
	ServiceRow string

	sources []iam.Claim // without names, so that APIs can share them
	layouts map[string]*Layout
}

// Layout writes the claims of one API.
type Layout struct {
	fields  []field // in the order of the JSON object
	byRow   []int   // indexes of fields, in the order of their columns
	closing string  // of nested objects
}

type field struct {
	column   int
	opening  string // the JSON before the value
	header   string // the header line before the value
	isList   bool
	isQuoted bool
}

// NewCatalog returns the catalog of these APIs.
func NewCatalog(apis []*iam.Client) *Catalog {
	catalog := &Catalog{layouts: make(map[string]*Layout, len(apis))}
	form := sha256.New()
	columns := map[string]int{}

	columnOf := func(source iam.Claim) int {
		source.Name, source.Nested = "", false
		encoded := store.Encode(&source)
		column, known := columns[string(encoded)]
		if !known {
			column = len(catalog.sources)
			columns[string(encoded)] = column
			catalog.sources = append(catalog.sources, source)
			catalog.ServiceRow += source.Value + endOfColumn
			form.Write(encoded)
		}
		return column
	}

	for _, api := range apis {
		catalog.layouts[api.ClientID] = newLayout(api.Claims, columnOf)
	}
	catalog.Form = string(form.Sum(nil)[:16])
	return catalog
}

func newLayout(mapped []iam.Claim, columnOf func(iam.Claim) int) *Layout {
	mapped = slices.Clone(mapped[:min(len(mapped), iam.MaxClaims)]) // nobody has checked the clients of a feed
	slices.SortFunc(mapped, func(a, b iam.Claim) int { return slices.Compare(a.Path(), b.Path()) })

	l := new(Layout)
	var open []string // the nested objects around the previous claim
	for i, c := range mapped {
		path := c.Path()
		objects := path[:len(path)-1]
		shared := 0
		for shared < min(len(open), len(objects)) && open[shared] == objects[shared] {
			shared++
		}

		// The names of claims need no escaping.
		opening := strings.Repeat("}", len(open)-shared) + `,"` + strings.Join(path[shared:], `":{"`) + `":`
		open = objects

		l.byRow = append(l.byRow, i)
		l.fields = append(l.fields, field{
			column:   columnOf(c),
			opening:  opening,
			header:   textproto.CanonicalMIMEHeaderKey(c.Header()) + ": ",
			isList:   c.IsList(),
			isQuoted: c.Type != iam.ClaimBoolean && c.Type != iam.ClaimNumber,
		})
	}

	l.closing = strings.Repeat("}", len(open))
	slices.SortFunc(l.byRow, func(a, b int) int { return cmp.Compare(l.fields[a].column, l.fields[b].column) })
	return l
}

// Layout returns nil if the catalog has no API with this client ID.
func (c *Catalog) Layout(clientID string) *Layout { return c.layouts[clientID] }

// RowOf returns a person's present values.
func (c *Catalog) RowOf(r *store.Reader, s *access.Subject) (row []byte) {
	for _, source := range c.sources {
		for i, value := range valuesForAPI(r, s, source) {
			if i > 0 {
				row = append(row, valueSeparator...)
			}
			row = append(row, strings.ToValidUTF8(value, "\uFFFD")...)
		}
		row = append(row, endOfColumn...)
	}
	return row
}

func valuesForAPI(r *store.Reader, s *access.Subject, source iam.Claim) []string {
	anyAPI := new(iam.Client) // an API has none of the options that change a value
	values := claimValues(r, s, anyAPI, source, true)
	if source.IsList() {
		return values
	}
	return values[:min(len(values), 1)]
}

// IsEmpty tells whether the API has no claims, and so needs no row.
func (l *Layout) IsEmpty() bool { return len(l.fields) == 0 }

// pick sets the column of each field.
func (l *Layout) pick(columns *[iam.MaxClaims]string, row string) {
	var column string
	read := 0
	for _, i := range l.byRow {
		for ; read <= l.fields[i].column; read++ {
			column, row, _ = strings.Cut(row, endOfColumn)
		}
		columns[i] = column
	}
}

// AppendJSON appends the claims to an object that is open and not empty.
func (l *Layout) AppendJSON(dst []byte, row string) []byte {
	var columns [iam.MaxClaims]string
	l.pick(&columns, row)

	for i := range l.fields {
		f := &l.fields[i]
		dst = append(dst, f.opening...)

		switch column := columns[i]; {
		case column == "":
			dst = append(dst, "null"...)
		case f.isList:
			dst = appendJSONList(dst, column)
		case f.isQuoted:
			dst, _ = jsontext.AppendQuote(dst, column) // it is UTF-8
		default:
			dst = append(dst, column...)
		}
	}
	return append(dst, l.closing...)
}

func appendJSONList(dst []byte, column string) []byte {
	dst = append(dst, '[')
	for column != "" {
		var value string
		value, column, _ = strings.Cut(column, valueSeparator)
		dst, _ = jsontext.AppendQuote(dst, value) // it is UTF-8
		dst = append(dst, ',')
	}
	return append(dst[:len(dst)-1], ']')
}

// AppendHeaderLines appends a header line for each claim. A claim without a value is the word null, because nginx
// passes on no empty header.
func (l *Layout) AppendHeaderLines(dst []byte, row string, kib int) (_ []byte, isCut bool) {
	var columns [iam.MaxClaims]string
	l.pick(&columns, row)

	var onStack [16]string
	for i := range l.fields {
		dst = append(dst, l.fields[i].header...)

		switch columns[i] {
		case "":
			dst = append(dst, "null"...)
		case "null":
			dst = append(dst, "%6Eull"...)
		default:
			values := onStack[:0]
			for rest := columns[i]; rest != ""; {
				var value string
				value, rest, _ = strings.Cut(rest, valueSeparator)
				values = append(values, value)
			}

			var fitting int
			dst, fitting = appendFitting(dst, values, kib, true)
			isCut = isCut || fitting < len(values)
		}
		dst = append(dst, "\r\n"...)
	}
	return dst, isCut
}
