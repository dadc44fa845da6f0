package importfile

import (
	"cmp"
	"net/mail"
	"regexp"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// fill reads a person from the values of a row. values[i] belongs to columns[i].
func (r *row) fill(columns []column, values []string) {
	r.user.Active = true
	directory := map[string][]string{}
	for i, c := range columns {
		value := values[i]
		switch {
		case c.field == "":
			r.leaveValue(c, value)
		case c.field == fieldActive && accountstate.StatusOf(value, accountstate.File) == accountstate.NotPerson:
			r.setDirectoryState(accountstate.State{NotPersonBy: c.header})
			return
		case c.field == fieldDirectory, c.field == fieldExpires && accountstate.Knows(c.header) && directoryNumber.MatchString(value):
			name := strings.ToLower(c.header)
			directory[name] = append(directory[name], directoryValues(name, value)...)
			if c.field == fieldExpires {
				r.provided = append(r.provided, fieldExpires)
			}
		case c.field != fieldPassword && c.field != fieldPhone && isSpoiled(value):
			r.refuse(c.field, "was altered by a spreadsheet program: format the column as text, and enter the value again")
		case c.isList() && isNestedJSON(value):
			r.refuse(c.field, "has objects or lists in place of names: export only the names, or ignore the column")
		case c.field == fieldActive && isSetTime(value) && timeHeader.MatchString(c.header):
			r.set(fieldActive, "yes")
		case c.field == fieldTOTPEnabled:
			r.setFactorSwitch(c.header, value)
		case c.field == fieldRoles:
			r.roles, r.provided = append(r.roles, splitRoles(value, c.separators)...), append(r.provided, fieldRoles)
		case c.field == fieldGroups:
			r.groups, r.provided = append(r.groups, splitList(value, c.separators)...), append(r.provided, fieldGroups)
		default:
			r.readColumn(c.statusName, func() { r.set(c.field, value) })
		}
	}

	r.splitFullName(columns, values)
	if len(directory) > 0 {
		r.setEntryID(func(attribute string) string { return cmp.Or(directory[attribute]...) })
		state := accountstate.Read(func(attribute string) []string { return directory[attribute] }, time.Now())
		r.readColumn(api.UnknownStatusColumn, func() { r.setDirectoryState(state) })
	}
}

// leaveValue records that a value is left behind, because its column is not imported.
func (r *row) leaveValue(c column, value string) {
	switch {
	case value == "":
		return
	case c.header == "":
		r.leave("values in a column without a header")
	default:
		r.leave("values of " + c.header)
	}

	isNoLimit := value == "0" && strings.EqualFold(c.header, "notBefore") // as Keycloak's API lists every user
	if !c.chosen && !isNoLimit {
		r.doubtValue(c.header, value)
	}
}

var (
	directoryNumber = regexp.MustCompile(`^(-?\d+|9[.,]2\d*E\+18)$`)
	// spreadsheetNever matches Active Directory's number for "never" after a spreadsheet has rounded it.
	spreadsheetNever = regexp.MustCompile(`^9[.,]2\d*E\+18$`)
)

// directoryValues splits a cell as csvde and PowerShell write the values of an attribute.
func directoryValues(attribute, cell string) []string {
	switch {
	case attribute == "accountexpires" && spreadsheetNever.MatchString(cell):
		return nil
	case attribute == "objectclass":
		return strings.FieldsFunc(cell, func(c rune) bool { return strings.ContainsRune(";|, \n{}", c) })
	}
	return strings.Split(cell, ";")
}

func (r *row) set(field, value string) {
	u, provided := &r.user, field
	switch field {
	case fieldUsername:
		u.Username = value
	case fieldEmail:
		r.setEmail(value)
	case fieldFirstName:
		u.FirstName = optional(value)
	case fieldLastName:
		u.LastName = optional(value)
	case fieldDisplayName:
		u.DisplayName = optional(value)
	case fieldPhone:
		r.setPhone(value)
	case fieldLocale:
		r.setLocale(value)
	case fieldOrganization:
		r.setOrganization(value)
	case fieldOrgTitle:
		u.OrganizationTitle = cmp.Or(optional(value), u.OrganizationTitle, &value)
	case fieldOutsider:
		u.Outsider = r.readBool(field, value)
	case fieldRobot:
		u.Robot = r.readBool(field, value)
	case fieldMemberOf:
		r.memberOf, provided = append(r.memberOf, memberOfCell(value)...), fieldGroups
	case fieldActive:
		if value == "" {
			r.refuse(field, "is empty: write yes or no")
		}
		r.setStatus(field, value, accountstate.Active)
	case fieldDisabled:
		r.setStatus(field, value, accountstate.Disabled)
		provided = fieldActive
	case fieldLocked:
		r.setStatus(field, value, accountstate.LockedOut)
	case fieldVerified:
		u.Verified = r.readBool(field, value)
	case fieldMustChange:
		u.MustChangePassword = r.readBool(field, value) || u.MustChangePassword
	case fieldExpires, fieldPasswordEnd:
		r.dates = append(r.dates, dateCell{field: field, text: value})
	case fieldBlockEnd, fieldValidFrom:
		r.dates, provided = append(r.dates, dateCell{field: field, text: value}), fieldActive
	case fieldHash:
		r.setHash(value)
	case fieldPassword:
		r.setPassword(value)
	case fieldPosixName:
		u.PosixName = value
	case fieldUIDNumber:
		u.UIDNumber = r.posixNumber(field, value)
	case fieldGIDNumber:
		u.GIDNumber = r.posixNumber(field, value)
	case fieldShell:
		r.setShell(value)
	case fieldTOTPSecret:
		r.factor.key = value
	case fieldTOTPEnabled:
		r.setFactorSwitch(field, value)
	case fieldID:
		r.setID(value)
	case fieldExternalID:
		u.ExternalID = cmp.Or(u.ExternalID, value)
	default:
		r.setAttribute(strings.TrimPrefix(field, fieldAttributes+"."), value)
	}

	r.provided = append(r.provided, provided)
}

// setEmail also accepts an address in the forms that mail programs copy: with "mailto:", or as Name <address>.
func (r *row) setEmail(text string) {
	text = strings.TrimPrefix(text, "mailto:")
	if strings.HasSuffix(text, ">") {
		if parsed, err := mail.ParseAddress(text); err == nil {
			text = parsed.Address
		}
	}

	if text != "" && iam.CheckEmail(text) != nil {
		r.refuse(fieldEmail, "must be a single valid email address: correct it, or leave it empty")
		return
	}

	r.user.Email = text
}

// setPassword accepts only a hash that names its format. Bare digits could be a password as well as its digest.
func (r *row) setPassword(text string) {
	if strings.ContainsAny(text, "${") || lockedHash.MatchString(text) || noPasswordHash.MatchString(text) {
		r.setHash(text)
	} else if text != "" {
		r.leavePassword("was left out: passwords in plain text are not imported")
	}
}

// setID uses an ID as the row's key only if it is a UUID. Many lists count from 1, and would overwrite each other's
// people.
func (r *row) setID(text string) {
	if _, err := iam.ParseID(text); err == nil {
		r.key = text
	} else {
		r.user.ExternalID = cmp.Or(text, r.user.ExternalID)
	}
}

// readBool parses yes or no. A time means yes, as in deleted_at. An empty cell and a zero date mean no. Any other value
// refuses the row.
func (r *row) readBool(field, value string) bool {
	switch yes, isWord := iam.ReadYesOrNo(value); {
	case isWord:
		return yes
	case value == "" || zeroDate.MatchString(value):
		return false
	case isTime(value):
		return true
	}

	r.refuse(field, "is neither yes nor no, nor a time")
	return false
}
