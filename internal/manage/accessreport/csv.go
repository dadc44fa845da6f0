package accessreport

import (
	"cmp"
	"encoding/csv"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// The first lines of the CSV files. Without the byte order mark, Excel does not read UTF-8.
const (
	ApplicationHeader = "\ufeffid,username,email,name,second_factor,through,api_keys\n"
	HoldersHeader     = "\ufeffkind,id,name,email,full_name,organization,key_id,key_name,through,until,last_used\n"
)

const pathSeparator = " | "

func describePaths(paths []api.AccessPath) string {
	texts := make([]string, len(paths))
	for i, p := range paths {
		texts[i] = p.String()
	}
	return strings.Join(texts, pathSeparator)
}

// WriteApplication writes the lines that follow the ApplicationHeader. It leaves out the clients that get only people's
// tokens.
func WriteApplication(w io.Writer, report api.AccessReport) error {
	var rows [][]string
	for _, u := range report.Users {
		through := cmp.Or(describePaths(u.Paths), "everybody")
		if u.IsRobot {
			through = "robot: " + through
		}
		rows = append(rows, []string{u.ID, u.Username, u.Email, u.FullName, strconv.FormatBool(u.HasSecondFactor), through, strconv.Itoa(u.APIKeys)})
	}

	for _, c := range report.Clients {
		if keys := strconv.Itoa(c.APIKeys); c.IsService {
			rows = append(rows, []string{"", c.ClientID, "", "", "false", "service with " + keys + " API keys", keys})
		}
	}

	for _, u := range report.SiteUsers {
		rows = append(rows, []string{u.ID, u.Username, "", "", strconv.FormatBool(u.HasSecondFactor), u.Through(), ""})
	}
	return writeAsText(w, rows)
}

// WriteHolders writes the lines that follow the HoldersHeader.
func WriteHolders(w io.Writer, report api.Holders) error {
	rows := make([][]string, len(report.Holders))
	for i, h := range report.Holders {
		rows[i] = []string{
			h.Kind, h.ID, h.Name, h.Email, h.FullName, h.Organization, h.KeyID, h.KeyName, h.Through, TimeCell(h.Until), TimeCell(h.LastUsed),
		}
	}
	return writeAsText(w, rows)
}

// TimeCell formats a time for a CSV file. The cell is empty for nil.
func TimeCell(t *time.Time) string {
	if t == nil {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// writeAsText keeps a spreadsheet from running a cell as a formula.
func writeAsText(w io.Writer, rows [][]string) error {
	for _, row := range rows {
		for i, cell := range row {
			row[i] = textfile.SpreadsheetText(cell)
		}
	}
	return csv.NewWriter(w).WriteAll(rows)
}
