package admin

import (
	"encoding/csv"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/accessreport"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

var userColumns = []string{
	"username", "email", "first_name", "last_name", "display_name", "active", "groups", "roles", "last_login", "id",
	"external_id", "last_used",
}

// userCSV prints the same columns as the console's export, under the names that keystone import reads.
type userCSV struct {
	records  [][]string          // with the userColumns
	optional []map[string]string // of each record; see optionalCells
}

func (c *userCSV) add(u api.User) error {
	c.records = append(c.records, userRecord(u))
	c.optional = append(c.optional, optionalCells(u))
	return nil
}

// optionalCells returns a user's cells in the columns that are printed only if somebody has a value.
func optionalCells(u api.User) map[string]string {
	cells := map[string]string{}
	for name, value := range u.Attributes {
		cells["attributes."+name] = value
	}

	if u.IsOutsider {
		cells["is_outsider"] = "true"
	}
	if u.IsRobot {
		cells["is_robot"] = "true"
	}
	if u.Organization != "" {
		cells["organization"] = u.Organization
	}
	return cells
}

func (c *userCSV) print(cmd *cobra.Command, _ api.Page) error {
	anybodyHas := map[string]string{}
	for _, cells := range c.optional {
		maps.Copy(anybodyHas, cells)
	}

	names := slices.Sorted(maps.Keys(anybodyHas))
	header := slices.Concat(userColumns, names)

	for i := range c.records {
		for _, name := range names {
			c.records[i] = append(c.records[i], textfile.SpreadsheetText(c.optional[i][name]))
		}
	}

	w := cli.Data(cmd.OutOrStdout())
	if _, err := io.WriteString(w, "\ufeff"); err != nil { // or Excel would not read the file as UTF-8
		return err
	}
	return csv.NewWriter(w).WriteAll(slices.Insert(c.records, 0, header))
}

func userRecord(u api.User) []string {
	active := strconv.FormatBool(u.IsActive && u.NoAccess == "")
	record := []string{
		u.Username, u.Email, u.FirstName, u.LastName, u.DisplayName, active, listCell(importableGroups(u)), listCell(u.Roles),
		accessreport.TimeCell(u.LastLogin), u.ID, u.ExternalID, accessreport.TimeCell(u.LastUsed),
	}
	for i, cell := range record {
		record[i] = textfile.SpreadsheetText(cell)
	}
	return record
}

// importableGroups marks the operator's groups of an organization's person. An import would take them for its own.
func importableGroups(u api.User) []string {
	names := slices.Clone(u.Groups)
	for i, name := range names {
		if _, _, isOwn := iam.SplitOrganizationGroup(name); !isOwn && u.Organization != "" {
			names[i] = iam.GroupMark + name
		}
	}
	return names
}

// listCell writes a JSON list if a name has a character at which an import would split it.
func listCell(names []string) string {
	if !strings.ContainsAny(strings.Join(names, ""), ",;|") {
		return strings.Join(names, "|")
	}

	list, _ := json.Marshal(names) // texts always encode
	return string(list)
}
