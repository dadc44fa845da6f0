// A formula can also begin after a semicolon or a tab, because a spreadsheet may take those for the separator.
const formulaStart = /(^|[;\t\r\n])([ "]*)([=+\-@＝＋－＠])/g;

// csvOf writes a table for a spreadsheet, which must not take a cell for a formula.
export function csvOf(rows: string[][]): Blob {
	const cell = (text: string) => `"${text.replace(formulaStart, "$1$2'$3").replaceAll('"', '""')}"`;
	return new Blob(["\ufeff", ...rows.map((row) => `${row.map(cell).join(",")}\r\n`)], { type: "text/csv" });
}
