package importfile

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

// A workbook is unpacked and read in memory, because it may hold secrets that must not go to a temporary file.
const (
	maxWorkbookBytes = 48 << 20 // unpacked, and also of the text in all cells
	maxWorkbookCells = 2_000_000
	maxWorkbookTexts = 600_000 // distinct texts, each of which costs the library several hundred bytes
	maxSheets        = 50
)

var errWorkbookSize = &Error{Reason: fmt.Sprintf("the workbook is larger than %d MiB when unpacked, or has more than %d cells: save the sheet as CSV",
	maxWorkbookBytes>>20, maxWorkbookCells)}

var errNotWorkbook = &Error{Reason: "the file cannot be read as a workbook. If it is a workbook, save the sheet as .xlsx or CSV. If it is a ZIP archive, unpack it"}

// openWorkbook reads an Excel file. It uses the first visible sheet that has a header.
func (f *parsedFile) openWorkbook() (err error) {
	defer func() {
		if recover() != nil { // the library trusts some numbers in the file
			err = errNotWorkbook
		}
	}()

	if err := checkWorkbookSize(f.content); err != nil {
		return err
	}

	book, err := excelize.OpenReader(f.bytes(), excelize.Options{
		UnzipSizeLimit:    maxWorkbookBytes,
		UnzipXMLSizeLimit: maxWorkbookBytes,
		ShortDatePattern:  "yyyy-mm-dd",
		CultureInfo:       excelize.CultureNameEnUS, // without one, the date formats of East Asia show as numbers
	})
	if err != nil {
		return errNotWorkbook
	}
	defer func() { _ = book.Close() }() // it has no temporary files to remove

	names := book.GetSheetList()
	parts, err := findWorkbookParts(book)
	if err != nil {
		return err
	}

	for _, name := range names[:min(len(names), maxSheets)] {
		if visible, _ := book.GetSheetVisible(name); !visible {
			continue
		}

		s, err := parts.readSheet(name)
		if err != nil {
			return err
		}

		var best headerChoice
		for i, cells := range s.rows[:min(len(s.rows), maxTitleLines)] {
			best.consider(cells, i+1, "", f.o.Columns)
		}

		t := cmp.Or(tableByLetters(s.rows, "", f.o.Columns), best.table)
		if t == nil {
			continue
		}

		for _, other := range slices.DeleteFunc(names, func(other string) bool { return other == name }) {
			f.leave("the sheet " + other)
		}
		return f.useSheet(parts, s, t)
	}

	return &Error{
		Option: "columns",
		Reason: "no sheet of the workbook has a header with a \"username\" or \"email\" column: " +
			"add a header, or name the column by its letter, as in A=username",
	}
}

func (f *parsedFile) useSheet(parts *workbookParts, s *sheet, t *table) error {
	t.sheet = s
	s.joinHeaderRows(t, f.o.Columns)

	if err := t.mapColumns(f.o.Columns); err != nil {
		return err
	}
	if err := cmp.Or(s.checkFormulas(t), s.useStoredValues(parts.book, t), s.spreadMergedCells(t, parts)); err != nil {
		return err
	}

	s.clearNulls(t)
	return f.useTable(t, s.records)
}

func (w *workbookParts) readSheet(name string) (*sheet, error) {
	layout, err := w.readLayout(name)
	if err != nil {
		return nil, err
	}

	s := &sheet{sheetLayout: layout, name: name}
	rows, err := w.book.Rows(name)
	for err == nil && rows.Next() {
		var cells []string
		cells, err = rows.Columns()
		if w.cells -= 1 + len(cells); w.cells < 0 {
			return nil, errWorkbookSize
		}
		s.rows = append(s.rows, cells)
	}

	if err != nil || rows.Close() != nil {
		return nil, errNotWorkbook
	}
	return s, nil
}

// fieldsWithDates can have a date. In a flag, a date means yes.
var fieldsWithDates = []string{
	fieldExpires, fieldBlockEnd, fieldPasswordEnd, fieldActive, fieldDisabled, fieldLocked, fieldVerified, fieldMustChange,
}

// useStoredValues replaces dates and numbers, which a cell may show as 05/01/30 or 1.5E+04, with the values that the workbook stores.
// It also fills in a status or restriction that a number format hides, because an empty cell would leave a person active.
func (s *sheet) useStoredValues(book *excelize.File, t *table) error {
	isNumeric := func(c column) bool {
		return slices.Contains([]string{fieldExpires, fieldUIDNumber, fieldGIDNumber, fieldDirectory}, c.field)
	}

	properties, err := book.GetWorkbookProps()
	if err != nil {
		return errNotWorkbook
	}

	from1904 := properties.Date1904 != nil && *properties.Date1904
	rows, err := book.Rows(s.name)
	for line := 0; err == nil && line < len(s.rows) && rows.Next(); line++ {
		var stored []string
		stored, err = rows.Columns(excelize.Options{RawCellValue: true})
		width := min(len(stored), len(t.columns))
		for len(s.rows[line]) < width {
			s.rows[line] = append(s.rows[line], "")
		}

		shown := s.rows[line]
		for i, c := range t.columns[:width] {
			switch {
			case shown[i] == "" && (c.field == fieldDirectory || slices.Contains(restrictionFields, c.field)):
				shown[i] = stored[i]
			case slices.Contains(fieldsWithDates, c.field):
				shown[i] = storedDate(stored[i], shown[i], from1904)
			case isNumeric(c):
				shown[i] = storedNumber(stored[i], shown[i])
			}
		}
	}

	if err != nil || rows.Close() != nil {
		return errNotWorkbook
	}
	return nil
}

// shownAsNumber matches a number with separators, decimals or an exponent, but no date or truth value.
var shownAsNumber = regexp.MustCompile(`^\s*-?\d+([,'\p{Zs}]\d+)*(\.\d+)?(E\+\d+)?\s*$`)

// storedNumber returns what a cell shows, unless it stores a whole number and shows it in another form.
func storedNumber(stored, shown string) string {
	const exactBelow = 1e15
	n, err := strconv.ParseFloat(stored, 64)
	if err != nil || stored == shown || n != math.Trunc(n) || math.Abs(n) >= exactBelow || !shownAsNumber.MatchString(shown) {
		return shown
	}
	return strconv.FormatInt(int64(n), 10)
}

// storedDate returns what a cell shows, unless it stores a number of days and shows a date. TRUE is stored as 1.
func storedDate(stored, shown string, from1904 bool) string {
	const year10000 = 2_958_466
	days, err := strconv.ParseFloat(stored, 64)
	_, notShownAsNumber := strconv.ParseFloat(shown, 64)
	if err != nil || notShownAsNumber == nil || days <= 1 || days >= year10000 {
		return shown
	}

	at, err := excelize.ExcelDateToTime(days, from1904)
	switch {
	case err != nil:
		return shown
	case strings.Contains(shown, ":"):
		return at.Format(time.DateTime)
	}
	return at.Format(time.DateOnly)
}
