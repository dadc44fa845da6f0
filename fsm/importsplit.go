package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// partBytes bounds the rows of a part of a batch, so that it fits into a log entry with all that goes around them.
const partBytes = MaxCommand * 3 / 4

// Split makes batches of one that is too large for a log entry. Only the last one moves the cursor.
func (c *ImportBatch) Split() (parts []*ImportBatch) {
	var size, rows int
	begin := func() {
		size, rows = 0, 0
		parts = append(parts, &ImportBatch{Source: c.Source, After: c.After, Cursor: c.After, OnConflict: c.OnConflict, Superusers: c.Superusers, KeepRates: c.KeepRates})
		parts[len(parts)-1].ExactRoles = c.ExactRoles
		parts[len(parts)-1].WithholdGains = c.WithholdGains
		parts[len(parts)-1].TrustPasswords = c.TrustPasswords
		parts[len(parts)-1].OnlyCredentials = c.OnlyCredentials
		parts[len(parts)-1].UndatedPasswords = c.UndatedPasswords
		parts[len(parts)-1].SuspendDisabled = c.SuspendDisabled
		parts[len(parts)-1].RowsMissing = c.RowsMissing
	}
	begin()
	next := func(row []byte) *ImportBatch {
		if rows > 0 && (size+len(row) > partBytes || rows == iam.MaxImportRows) {
			begin()
		}
		size, rows = size+len(row), rows+1
		return parts[len(parts)-1]
	}
	// In the order in which one batch would take them.
	for i := range c.Deleted {
		p := next(store.Encode(&c.Deleted[i]))
		p.Deleted = append(p.Deleted, c.Deleted[i])
	}
	for i := range c.Scopes {
		p := next(store.Encode(&c.Scopes[i]))
		p.Scopes = append(p.Scopes, c.Scopes[i])
	}
	for i := range c.Roles {
		p := next(store.Encode(&c.Roles[i]))
		p.Roles = append(p.Roles, c.Roles[i])
	}
	for i := range c.FormerPosix {
		p := next(store.Encode(&c.FormerPosix[i]))
		p.FormerPosix = append(p.FormerPosix, c.FormerPosix[i])
	}
	for i := range c.Groups {
		p := next(store.Encode(&c.Groups[i]))
		p.Groups = append(p.Groups, c.Groups[i])
	}
	for i := range c.Users {
		p := next(store.Encode(&c.Users[i]))
		p.Users = append(p.Users, c.Users[i])
	}
	for i := range c.Clients {
		p := next(store.Encode(&c.Clients[i]))
		p.Clients = append(p.Clients, c.Clients[i])
	}
	for i := range c.Blocked {
		p := next(store.Encode(&c.Blocked[i]))
		p.Blocked = append(p.Blocked, c.Blocked[i])
	}
	for i := range c.Sessions {
		p := next(store.Encode(&c.Sessions[i]))
		p.Sessions = append(p.Sessions, c.Sessions[i])
	}
	parts[0].StrictFactors = c.StrictFactors
	parts[0].Sync = c.Sync
	parts[0].ConfirmedCopy = c.ConfirmedCopy
	parts[0].Restrictions = c.Restrictions
	last := parts[len(parts)-1]
	last.Cursor, last.Refused = c.Cursor, min(c.Refused, iam.MaxImportRows-rows)
	return parts
}
