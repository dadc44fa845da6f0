package iam

import (
	"cmp"
	"net/url"
	"strings"
)

// deletedName begins the reason of an entry about a deletion. The name of the deleted row follows.
const deletedName = "name="

// AuditName returns the ID of a row, and the name that administrators know it by. It returns nothing for a user, whose
// name must not outlast the account.
func AuditName(row any) (ID, string) {
	switch row := row.(type) {
	case Client:
		return row.ID, row.ClientID
	case Role:
		return row.ID, row.Name
	case Group:
		return row.ID, row.Name
	case Scope:
		return row.ID, row.Name
	case Provider:
		return row.ID, row.Name
	case Site:
		return row.ID, row.Name
	case SiteProfile:
		return row.ID, row.Name
	case Stream: // the rest of a webhook's URL may be a secret
		if address, err := url.Parse(row.URL); err == nil {
			return row.ID, cmp.Or(row.Title, address.Host, row.Client)
		}
	}
	return ID{}, ""
}

// ReasonOfDeletion returns the reason by which an entry names the row that was deleted.
func ReasonOfDeletion(name string) string { return deletedName + name }

// DeletedName returns the name of the row that the entry has deleted, or "".
func (e AuditEntry) DeletedName() string {
	if name, isNamed := strings.CutPrefix(e.Reason, deletedName); isNamed && strings.HasSuffix(e.Type, ".deleted") {
		return name
	}
	return ""
}
