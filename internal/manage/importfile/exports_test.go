package importfile

import (
	"archive/zip"
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/need"
)

func TestWholeExports(t *testing.T) {
	const change = "\nrefused in 4, changetype: marks this record as a change"
	for _, c := range []struct{ text, want string }{
		{
			"SamAccountName,EmailAddress,mail,Surname,sn,AccountExpirationDate,accountExpires,LockedOut,AccountLockoutTime,MemberOf\n" +
				"ada,a@example.com,a@example.com,L,L,1/1/2020 12:00:00 AM,132223104000000000,False,1/1/2019 3:00:00 PM," +
				"Microsoft.ActiveDirectory.Management.ADPropertyValueCollection\n",
			"user ada email=a@example.com name=L expires=2020-01-01",
		},
		{"username,groups\nada,System.Object[]\n", enabled},
		{"username,fullname,displayname,billing-active\nada,Ada L,,1\n", "user ada name=Ada L"},
		{
			"Name [displayName] Required,User name [userPrincipalName] Required,First name [givenName]\nAda L,ada,Ada\nExample: Chris,chris@example.com,\n",
			"user ada name=Ada//Ada L\nrefused in 3, : looks like a comment",
		},
		{"dn: uid=ada,cn=staged users,cn=accounts,cn=provisioning,dc=x\nuid: ada\n", disabled},
		{"dn: uid=ada,cn=users,cn=compat,dc=x\nuid: ada\n\ndn: uid=ada,cn=users,cn=accounts,dc=x\nuid: ada\nnsAccountLock: TRUE\n", disabled},
		{"dn: uid=ada\nuid: ada\n\ndn: UID=Ada\nchangetype: delete\n", disabled + " note=is_active" + change},
		{"dn: uid=ada\nuid: ada\n\ndn: uid=ada\nchangetype: modify\nadd: nsAccountLock\nnsAccountLock: true\n-\n", disabled + " note=is_active" + change},
		{"dn: uid=ada\nuid: ada\n\ndn: uid=ada\nchangetype: modify\ndelete: nsAccountLock\nnsAccountLock: true\n-\n", enabled + change},
		{"ada:$6$salt$hash:19000:0:99999:7::18262:\n", expired + " note=password_hash"},
		{"ada:$6$salt$hash:19000:0:99999:7:::\n", enabled + " note=password_hash"},
	} {
		checkOutcome(t, c.text, c.text, c.want)
	}
}

// emptyCluster accepts every row.
type emptyCluster struct{}

func (emptyCluster) Cursor(context.Context, string) (string, error) { return "", nil }
func (emptyCluster) Forget(context.Context, string) error           { return nil }
func (emptyCluster) Users(context.Context, string, string) (api.ImportedRows, error) {
	return api.ImportedRows{}, nil
}

func (emptyCluster) Import(context.Context, api.ImportRequest) (api.ImportResponse, error) {
	return api.ImportResponse{}, nil
}

func TestRefusedRowStillDisables(t *testing.T) {
	f, err := open("username,email,active\nada,,yes\nADA,,no\nben,not an address,no\ncy,,yes\ncy,,maybe\n", Options{})
	if err != nil {
		t.Fatal(err)
	}

	cluster := &recordingCluster{}
	report, err := f.Import(t.Context(), cluster, Run{})
	if err != nil || len(report.People) > 0 {
		t.Fatalf("want all rows refused: %+v, %v", report.People, err)
	}

	var disabled []string
	for _, u := range cluster.batches[len(cluster.batches)-1].RefusedUsers {
		if !u.Active {
			disabled = append(disabled, u.Username)
		}
	}

	if got := strings.Join(disabled, " "); got != "ada ADA ben" {
		t.Errorf("the refused rows disable %q", got)
	}
}

func TestWorkbookDatesInAnyFormat(t *testing.T) {
	for _, from1904 := range []bool{false, true} {
		for _, format := range []string{"dd/mm/yy", "mm.dd.yyyy", "d mmmm yyyy"} {
			book := excelize.NewFile()
			book.SetWorkbookProps(&excelize.WorkbookPropsOptions{Date1904: &from1904})
			book.SetSheetRow("Sheet1", "A2", &[]any{"Username", "Expires"})
			book.SetSheetRow("Sheet1", "A4", &[]any{"ada", time.Date(2030, 2, 1, 0, 0, 0, 0, time.UTC)})
			book.SetSheetRow("Sheet1", "A5", &[]any{"ben", 45000})
			style, _ := book.NewStyle(&excelize.Style{CustomNumFmt: &format})
			book.SetCellStyle("Sheet1", "B4", "B4", style)
			saved, err := book.WriteToBuffer()
			if err != nil {
				t.Fatal(err)
			}

			checkOutcome(t, format, saved.String(), "user ada expires=2030-02-02\nrefused in 5, expires_at: is not a date")
		}
	}
}

// workbookWith returns a workbook with the user ada, a picture, and more XML at the end of its rows.
func workbookWith(t *testing.T, extra string) string { return workbookWithText(t, "", extra) }

// workbookWithText also adds a third shared text.
func workbookWithText(t *testing.T, shared, extra string) string {
	plain := workbook(t, []string{"username"}, []string{"ada"})
	from, err := zip.NewReader(strings.NewReader(plain), int64(len(plain)))
	if err != nil {
		t.Fatal(err)
	}

	var saved bytes.Buffer
	to := zip.NewWriter(&saved)
	for _, part := range from.File {
		packed, _ := part.Open()
		text, _ := io.ReadAll(packed)
		w, _ := to.Create(part.Name)
		io.WriteString(w, strings.NewReplacer("</sheetData>", extra+"</sheetData>", "</sst>", "<si><t>"+shared+"</t></si></sst>").Replace(string(text)))
	}

	w, _ := to.Create("xl/media/image1.png")
	io.WriteString(w, "\x89PNG\r\n\x1a\n"+strings.Repeat("<a>", 5000))
	to.Close()
	return saved.String()
}

func TestWorkbookXMLIsBounded(t *testing.T) {
	need.FullRun(t, "reads very large files")

	const unreadable, tooLarge = "error: the file cannot be read as a workbook", "error: the workbook is larger than"
	for name, c := range map[string]struct{ extra, want string }{
		"nothing":            {"<!-- " + strings.Repeat("<a>", 5000) + " -->", enabled},
		"depth":              {strings.Repeat("<a>", 5000) + strings.Repeat("</a>", 5000), unreadable},
		"depth in disguise":  {strings.Repeat(`<a b="/>"><!--</a>-->`, 5000), unreadable},
		"attributes":         {"<row " + strings.Repeat(`a="" `, 5000) + "/>", unreadable},
		"runs of text":       {`<row><c t="inlineStr"><is>` + strings.Repeat("<r/>", maxWorkbookTexts+1) + "</is></c></row>", tooLarge},
		"cells without text": {"<row>" + strings.Repeat("<c/>", maxCellElements) + "</row>", tooLarge},
	} {
		checkOutcome(t, name, workbookWith(t, c.extra), c.want)
	}
}

func TestLongDistinguishedNames(t *testing.T) {
	if parseDN(strings.Repeat("a=b,", maxDN)+"c=d") != nil {
		t.Error("a name beyond the limit was parsed")
	}
	if groups := memberOfCell(strings.Repeat("CN=Sales,DC=example,", 900) + "CN=Last,DC=example"); len(groups) != 901 {
		t.Errorf("a long cell has %d groups, want 901", len(groups))
	}
}
