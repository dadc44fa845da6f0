package importfile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// This file keeps out whoever the source keeps out. Package accountstate has the attributes of directories and the words
// that other programs write into a column.

func isStatusWord(text string) bool {
	return accountstate.StatusOf(text, accountstate.OtherColumn) != accountstate.UnknownWord
}

// setStatus reads a cell that holds a status word, or else yes or no. ifYes is what yes means in its column.
func (r *row) setStatus(field, value string, ifYes accountstate.StatusWord) {
	source := accountstate.File
	if ifYes != accountstate.Active { // "confirmed" under Blocked must not enable the user
		source = accountstate.OtherColumn
	}

	status := accountstate.StatusOf(value, source)
	if ifYes != accountstate.Active && (status == accountstate.Member || status == accountstate.NotPerson) { // "admin" under Blocked says who blocked the user
		status = accountstate.UnknownWord
	}

	if ifYes == accountstate.Active && isSetTime(value) {
		r.refuse(field, "is a time, which may be when the person has left: write yes or no")
		status = accountstate.Disabled
	}

	if status == accountstate.UnknownWord {
		switch yes := r.readBool(field, value); {
		case yes:
			status = ifYes
		case ifYes == accountstate.Active:
			status = accountstate.Disabled
		}
	}

	switch status {
	case accountstate.Disabled, accountstate.Deleted:
		r.user.Active = false
	case accountstate.LockedOut:
		r.lockOut(time.Time{})
	case accountstate.PasswordExpired:
		r.user.MustChangePassword, r.provided = true, append(r.provided, fieldMustChange)
	case accountstate.UnknownWord, accountstate.Active, accountstate.Member, accountstate.NotPerson: // fill leaves out rows that are not people
	}
}

// lockOut carries over a lockout after failed sign-ins. Most sources don't export when it ends, and it then lasts a day.
func (r *row) lockOut(until time.Time) {
	if r.user.LockedUntil.IsZero() {
		r.note("locked_until", "was set, because the file shows that the account is locked after failed sign-ins. The lock ends at the time in the file, "+
			"or after one day if the file has no time. To end it earlier, run keystone user unlock USER")
	}
	r.user.LockedUntil = cmp.Or(until, time.Now().Add(24*time.Hour).Truncate(time.Minute))
}

// setDirectoryState applies what the attributes of a directory say about an account.
func (r *row) setDirectoryState(s accountstate.State) {
	u := &r.user
	if s.NotPersonBy != "" {
		*r = row{line: r.line, left: []string{notPeople}}
		return
	}
	if s.UnreadableBy != "" {
		r.refuse(s.UnreadableBy, "has an unexpected value, so Keystone can't tell whether the account is enabled: export the file again")
	}
	if s.LockedBy != "" {
		r.lockOut(s.LockedUntil)
	}
	if !s.StartsAt.IsZero() { // readDates disables the user
		r.dates = append(r.dates, dateCell{field: fieldValidFrom, text: s.StartsAt.Format(time.RFC3339)})
		s.DisabledBy, s.Enabled = "", true
	}
	if s.LoginsEndedBy != "" && s.DisabledBy == "" {
		s.DisabledBy = s.LoginsEndedBy
		r.note(fieldActive, "was set to false, because this account is blocked on Linux hosts by its attribute "+s.LoginsEndedBy+". Enable the user if they should be able to sign in")
	}

	// Most locks are operational attributes, which a search leaves out unless it asks for them. So a file without such
	// attributes must not lift any lock.
	if s.DisabledBy != "" || s.Enabled {
		u.Active, r.provided = u.Active && s.DisabledBy == "", append(r.provided, fieldActive)
	}
	if s.MustChangePassword {
		u.MustChangePassword, r.provided = true, append(r.provided, fieldMustChange)
	}
	if s.ExpiresBy != "" {
		r.expireAt(s.ExpiresAt)
		r.provided = append(r.provided, fieldExpires)
	}
}

// saysDisabled tells whether the file says that a user is disabled, even if the row is refused for another reason.
func (r *row) saysDisabled() bool {
	return r.kind == kindUser && !r.user.Active && slices.Contains(r.provided, fieldActive) && !r.statusUnknown
}

const notPeople = "entries that are not people, such as contacts, computers and folders"

// expireAt keeps the earliest of the dates that a row has.
func (r *row) expireAt(at time.Time) {
	if r.user.ExpiresAt.IsZero() || at.Before(r.user.ExpiresAt) {
		r.user.ExpiresAt = at
	}
}

// lockedHash matches a hash that passwd -l has locked, or an administrator with a ! before or after its scheme. Its owner must not get
// in by resetting the password. A ! without a hash only says that no password was set.
var lockedHash = regexp.MustCompile(`^(?i)(!+(\$|\{[\w-]+\})|\{[\w-]+\}!+[^!*]|(\{crypt\})?\*LK\*)`)

// noPasswordHash matches what Unix and Django write in place of a hash when an account has no password.
var noPasswordHash = regexp.MustCompile(`^(?i)(\{[\w-]+\})?([!*]{1,2}|\*NP\*|![a-z0-9]{40})$`)

// statusFields are the fields to which an unknown status column can be mapped.
var statusFields = []string{fieldActive, fieldDisabled, fieldLocked, fieldBlockEnd, fieldValidFrom, fieldExpires, ""}

// restrictionFields can be chosen in every format that has columns or attributes.
var restrictionFields = slices.Concat(
	[]string{fieldMustChange, fieldPasswordEnd, fieldTOTPSecret, fieldTOTPEnabled, fieldShell}, statusFields,
)

// checkChosenStatus is for formats whose fields have fixed names. It allows mappings only to restrictionFields.
func checkChosenStatus(format string, chosen map[string]string) error {
	for column, field := range chosen {
		if !slices.Contains(restrictionFields, field) {
			return &Error{
				Option: "columns",
				Reason: fmt.Sprintf("cannot import %[3]q as the field %[4]q. In %[1]s files, you can map only to these status fields: %[2]s. To ignore %[3]q, map it to an empty value",
					format, strings.Join(restrictionFields[:len(restrictionFields)-1], ", "), printable(column), printable(field)),
			}
		}
	}
	return nil
}
