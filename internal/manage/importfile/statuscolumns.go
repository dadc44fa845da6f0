package importfile

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// An empty cell in banned_until says nothing about somebody whom an earlier file disabled in is_active. So the cluster
// learns which columns disable each user, and which columns a file has: see api.ImportPartial.StatusColumns.

// statusName is the name under which the cluster remembers a column. It is the same in CSV, Excel and JSON.
func statusName(header string) string {
	name, _ := iam.TidyText(plainHeader(header), iam.MaxStatusColumnName)
	return name
}

// readColumn calls read, and notes whether the column with this statusName has disabled the user.
func (r *row) readColumn(name string, read func()) {
	wasActive, earlierDates := r.user.Active, len(r.dates)
	r.user.Active = true
	read()

	if !r.user.Active && name != "" {
		r.user.DisabledBy = append(r.user.DisabledBy, name)
	}
	r.user.Active = r.user.Active && wasActive

	for i := earlierDates; i < len(r.dates); i++ {
		r.dates[i].statusName = name
	}
}

// statusColumns names the columns that can disable a user. It returns nil if each row says outright whether its user is
// enabled.
func statusColumns(columns []column) []string {
	if slices.ContainsFunc(columns, func(c column) bool { return c.field == fieldActive }) {
		return nil
	}

	names := []string{}
	for _, c := range columns {
		switch c.field {
		case fieldDisabled, fieldDirectory, fieldLocked, fieldBlockEnd, fieldValidFrom, fieldHash, fieldPassword:
			names = append(names, c.statusName)
		}

		if c.liftsUnknownStatus() {
			names = append(names, api.UnknownStatusColumn)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// liftsUnknownStatus tells whether a no in this column enables a user whom api.UnknownStatusColumn has disabled.
func (c column) liftsUnknownStatus() bool {
	return c.field == fieldDirectory || (c.field == fieldDisabled && !timeHeader.MatchString(c.header))
}

// hasNullStatus is api.ImportUser.NullStatus for an entry of a JSON list, which has false to say no. In a sheet, people
// say no by deleting the x.
func hasNullStatus(columns []column, values []string) (isNull bool) {
	for i, c := range columns {
		if !c.liftsUnknownStatus() {
			continue
		}
		if values[i] != "" {
			return false
		}
		isNull = true
	}
	return isNull
}
