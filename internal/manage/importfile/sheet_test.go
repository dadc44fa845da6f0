package importfile

import (
	"encoding/csv"
	"errors"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

// editedWorkbook returns a workbook with the cells of a CSV text, after a change.
func editedWorkbook(t *testing.T, text string, edit func(*excelize.File)) string {
	t.Helper()
	rows, wrongText := csv.NewReader(strings.NewReader(text)).ReadAll()
	book, err := excelize.OpenReader(strings.NewReader(workbook(t, rows...)))
	if err := errors.Join(wrongText, err); err != nil {
		t.Fatal(err)
	}

	edit(book)
	saved, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	return saved.String()
}

func TestSheetAsItsOwnerSeesIt(t *testing.T) {
	const sheet, people = "Sheet1", "username,disabled\nada,yes\nben,"
	merge := func(from, to string) func(*excelize.File) {
		return func(b *excelize.File) { b.MergeCell(sheet, from, to) }
	}
	for name, c := range map[string]struct {
		text string
		edit func(*excelize.File)
		want string
	}{
		"merged down":   {people + "\ncy,", merge("B2", "B3"), disabled + "\nuser ben disabled\nuser cy"},
		"merged across": {"username,remark,disabled\nada,yes,", merge("B2", "C2"), disabled},
		"merged title":  {"Staff,\n" + people, merge("A1", "B1"), disabled + "\nuser ben"},
		"high header":   {"username,Flags\n,disabled\nada,yes", merge("A1", "A2"), disabled},
		"high column":   {",disabled\nusername,\nada,yes", merge("B1", "B2"), disabled},
		"heading":       {"username,name\nada,\nSales,", merge("A3", "B3"), enabled + "\nrefused in 3"},
		"hidden row":    {people, func(b *excelize.File) { b.SetRowVisible(sheet, 3, false) }, disabled + "\nuser ben note=row"},
		"hidden column": {people, func(b *excelize.File) { b.SetColVisible(sheet, "B", false) }, disabled + " note=is_disabled\nuser ben"},
		"no result":     {people, func(b *excelize.File) { b.SetCellFormula(sheet, "B4", "B2") }, "error: line 4"},
		"hidden value": {people, func(b *excelize.File) {
			style, _ := b.NewStyle(&excelize.Style{CustomNumFmt: new(";;;")})
			b.SetCellStyle(sheet, "B2", "B2", style)
		}, disabled + "\nuser ben"},
		"struck": {people, func(b *excelize.File) {
			style, _ := b.NewStyle(&excelize.Style{Font: &excelize.Font{Strike: true}})
			b.SetCellStyle(sheet, "A3", "A3", style)
		}, disabled + "\nuser ben note=row"},
	} {
		checkOutcome(t, name, editedWorkbook(t, c.text, c.edit), c.want)
	}
}

func TestDamagedSheetIsRefusedWhole(t *testing.T) {
	for _, damage := range []string{
		`<c t="inlineStr"><is><t>R&D</t></is></c>`, `<c><v>1</c>`, `<c t="s"><v>99</v></c>`, `<c s="x"><v>1</v></c>`,
		`<c r="B3"><v>1</v></c><c r="A3"><v>2</v></c>`, `</row><row r="2">`, "<c><v>\x01</v></c>",
	} {
		checkOutcome(t, damage, workbookWith(t, `<row r="3">`+damage+`</row>`), "error: line 3")
	}
}

func TestNumbersInAnyFormat(t *testing.T) {
	const table = "username,uid_number\nada,"
	files := []string{table + `"15,001"`, table + "15.001", table + "15\u00a0001", table + "15001.00"}
	for _, format := range []string{"#,##0", "#,##0.00", "0.0E+00", "#,##0,"} {
		files = append(files, editedWorkbook(t, table, func(b *excelize.File) {
			style, _ := b.NewStyle(&excelize.Style{CustomNumFmt: &format})
			b.SetCellValue("Sheet1", "B2", 15001)
			b.SetCellStyle("Sheet1", "B2", "B2", style)
		}))
	}

	for i, text := range files {
		if got := lastRow(t, text).user.UIDNumber; got != 15001 {
			t.Errorf("file %d has the uid %d", i, got)
		}
	}
}

func TestColumnsByLetter(t *testing.T) {
	o := Options{Columns: map[string]string{"A": "username", "c": "is_active"}}
	for _, text := range []string{
		"ada,user,active\nben,A,no\n", "ada,A,yes\nben,email,no\n", "Login,Grade,OK\nada,A,yes\nben,B,no\n", "A,B,C\nada,,yes\nben,,no\n",
	} {
		for _, file := range []string{text, strings.ReplaceAll(text, ",", ";"), editedWorkbook(t, text, func(*excelize.File) {})} {
			if got := read(file, o); got != "user ada\nuser ben disabled" {
				t.Errorf("%q as %.5q: %s", text, file, got)
			}
		}
	}
}

func TestEastAsianFiles(t *testing.T) {
	for _, format := range []int{31, 57} {
		book := editedWorkbook(t, "username,expires_at\nada,", func(b *excelize.File) {
			style, _ := b.NewStyle(&excelize.Style{NumFmt: format})
			b.SetCellValue("Sheet1", "B2", 47848)
			b.SetCellStyle("Sheet1", "B2", "B2", style)
		})
		checkOutcome(t, "a date format", book, read("username,expires_at\nada,2030-12-31", Options{}))
	}

	if got := read("username\n\x8d\xb2\x93\xa1\n", Options{Encoding: "cp932"}); got != "user 佐藤" {
		t.Errorf("cp932 is read as %q", got)
	}
}
