package importfile

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// This file is the one reader of tables. The decoders of CSV, Excel and JSON give it a header and records.

// table is the layout of a CSV file, a sheet or a JSON list.
type table struct {
	separator string
	line      int // the header's line, or 0 if there is no header
	header    []string
	columns   []column
	records   records
	sheet     *sheet     // nil for CSV
	directory *directory // names the groups in the column memberOf
	// readRest reads what the format has besides cells. It is nil for CSV and sheets.
	readRest func(r *row, object jsonObject)
}

// record is a row of a table.
type record struct {
	cells []string
	line  int
	whole bool // false if the file ends in it without a line break

	object jsonObject     // the whole entry of a JSON list
	fault  iam.FieldError // why the decoder refuses the row
}

// records reads the rows of a table, beginning at a line.
type records func(text io.Reader, from int, use func(record) error) error

func (t *table) mapColumns(chosen map[string]string) (err error) {
	t.columns, err = mapColumns(resolveLetters(t.header, chosen))
	if wrong := new(Error); errors.As(err, &wrong) {
		wrong.Line = t.line
	}
	return err
}

func (f *parsedFile) useTable(t *table, all records) error {
	t.records, t.directory = all, newDirectory()
	if err := t.learnNames(f.text()); err != nil {
		return err
	}
	if err := t.learnLists(f.text(), f.leave); err != nil {
		return err
	}

	for _, c := range t.columns {
		if c.header != "" {
			f.columns = append(f.columns, api.ImportColumn{Header: printable(c.header), Field: c.field})
		}
	}

	f.statusColumns = statusColumns(t.columns)
	f.detectedOrganization = slices.ContainsFunc(t.columns, func(c column) bool {
		return c.field == fieldOrganization && !c.chosen
	})

	f.parse = t.parse
	return nil
}

// learnLists decides once for the whole file how groups and roles are separated. Otherwise "Sales, North" would be one
// group in a cell that also has another group, but two groups in a cell of its own.
func (t *table) learnLists(text io.Reader, leave func(what string)) error {
	if !slices.ContainsFunc(t.columns, column.isList) {
		return nil
	}

	separated := map[string]bool{}
	err := t.records(text, t.line, func(r record) error {
		for i, cell := range r.cells[:min(len(r.cells), len(t.columns))] {
			c := &t.columns[i]
			if !c.isList() {
				continue
			}

			if strings.Contains(cell, ".") && powerShellList.MatchString(clean(cell)) {
				c.field = ""
				leave("the column \"" + c.header + "\", because PowerShell exported a type name such as " +
					"System.Object[] instead of the values. Join the values with -join ';' and export again")
			}

			// Many APIs describe each group with an object. That hides no restriction, so it refuses no row.
			if r.object != nil && c.field != fieldRoles && isNestedJSON(cell) {
				c.field = ""
				leave("the field \"" + c.header + "\", because it has objects in place of names. Export only the names")
			}

			if strings.ContainsAny(clean(cell), listSeparators) && !separated[c.field] {
				_, isArray := splitArray(clean(cell))
				separated[c.field] = !isArray
			}

			if c.field == fieldMemberOf && r.line > t.line {
				t.directory.learnGroups(memberOfCell(cell))
			}
		}
		return t.directory.checkSize(r.line)
	})

	for i, c := range t.columns {
		if separated[c.field] {
			t.columns[i].separators = listSeparators
		}
	}
	return err
}

func (t *table) parse(text io.Reader, emit func(*row) error) error {
	return t.records(text, t.line, func(r record) error {
		isHeader := r.line == t.line || slices.Equal(r.cells, t.header)
		isEmpty := r.object == nil && !slices.ContainsFunc(r.cells, isFilled)
		if (isHeader || isEmpty) && r.fault.Message == "" {
			return nil
		}
		return emit(t.row(r))
	})
}

// totalRow matches how spreadsheets label the sums below a table.
var totalRow = regexp.MustCompile(`^(Total|TOTAL|Grand Total|Summe|Ergebnis|Gesamt)$`)

func isFilled(cell string) bool { return clean(cell) != "" }

// isNull tells whether a cell without quotation marks is a database's word for no value. The surname Null is not.
func (t *table) isNull(index int, cell string) bool {
	switch strings.TrimSpace(cell) {
	case "NULL":
		return true
	case "null":
		return index >= len(t.columns) || t.columns[index].field != fieldUsername
	}
	return false
}

func (t *table) row(entry record) *row {
	r := &row{line: entry.line, kind: kindUser}
	if entry.fault.Message != "" {
		r.refuse(entry.fault.Field, entry.fault.Message)
		return r
	}

	cells, width := entry.cells, len(t.columns)
	for width > 1 && t.columns[width-1].header == "" && len(cells) < width {
		width--
	}

	if len(cells) > width && slices.ContainsFunc(cells[width:], isFilled) {
		if t.separator == "" {
			r.refuse("", "has a value in a column without a header: name the column, or delete its values")
		}
		r.refuse("", fmt.Sprintf("has %d cells, and the header has %d: put quotation marks around a value with %q in it",
			len(cells), width, t.separator))
		return r // its cells have shifted, so any of them may be the password
	}

	if len(cells) < width && !entry.whole {
		r.refuse("", "has too few cells. This is the file's last row, so the file may have been cut off")
	}

	values := make([]string, len(t.columns))
	copy(values, cells)
	unescape(values, t.columns)

	if t.sheet != nil {
		t.sheet.noteAppearance(r, t.columns)
	}

	r.user.NullStatus = entry.object != nil && hasNullStatus(t.columns, values)
	r.fill(t.columns, values)
	if t.separator != "" {
		r.refuseShortRow(t.columns[min(len(cells), len(t.columns)):])
	}
	if t.readRest != nil && r.kind == kindUser {
		t.readRest(r, entry.object)
	}

	for _, dn := range r.memberOf {
		r.groups = append(r.groups, t.directory.nameOf(t.directory.group(dn)))
	}

	name := r.user.Username
	standsAlone := width > 1 && !slices.ContainsFunc(cells[1:], isFilled)

	// Entra's templates have a row with an example.
	isExample := strings.HasPrefix(name, "Example: ") || strings.HasPrefix(values[0], "Example: ")
	isTotal := width > 1 && totalRow.MatchString(name) && r.user.Email == "" && r.user.PasswordHash == ""
	if isExample || isTotal || (standsAlone && strings.ContainsAny(name, " :#*`")) {
		r.refuse("", "looks like a comment instead of a person")
	}

	// Microsoft's templates have only the sign-in name, which is the email address. The field is not added to r.provided,
	// so it replaces no stored address.
	if !slices.Contains(r.provided, fieldEmail) && iam.CheckEmail(name) == nil {
		r.user.Email = name
	}
	return r
}

// refuseShortRow refuses a row of a CSV file that ends before a column whose empty cell would give access.
func (r *row) refuseShortRow(lacking []column) {
	for _, c := range lacking {
		reason := fmt.Sprintf("is missing, because the row ends before the column %q. "+
			"If the cell is meant to be empty, add the separators", printable(c.header))

		switch {
		case strings.HasPrefix(c.field, iam.AttributePrefix):
			r.loseAttribute(strings.TrimPrefix(c.field, iam.AttributePrefix))
		case c.field == fieldOrganization:
			r.refuseOrganization(reason)
		case c.field == fieldOutsider, c.field == fieldRobot, c.field != "" && slices.Contains(restrictionFields, c.field):
			r.refuseReadable(iam.FieldError{Field: c.field, Message: reason})
		}
	}
}

// unescape removes the escapes that keep a spreadsheet from evaluating a cell: ="007", and a leading apostrophe. Some
// names begin with an apostrophe, so it is removed only before a formula sign, or if the row's username or address has
// one too, as in Auth0's files.
func unescape(values []string, columns []column) {
	everywhere := false
	for i, c := range columns {
		values[i] = clean(values[i])
		if values[i] == `\N` { // a null of PostgreSQL's COPY
			values[i] = ""
		}

		hasNeedlessEscape := strings.HasPrefix(textfile.FromSpreadsheetText(values[i]), "'")
		everywhere = everywhere || (isLoginField(c.field) && hasNeedlessEscape)
	}

	for i, v := range values {
		switch {
		case len(v) >= 3 && strings.HasPrefix(v, `="`) && strings.HasSuffix(v, `"`):
			values[i] = v[2 : len(v)-1]
		case everywhere && strings.HasPrefix(v, "'"):
			values[i] = textfile.FromSpreadsheetText(v[1:])
		default:
			values[i] = textfile.FromSpreadsheetText(v)
		}
	}
}
