package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// At a site an import passes over each fed row by itself. Otherwise checkNotFed would refuse the whole batch, and the import would never
// get past it.

const (
	fedHere    = "Keystone already has this record as a read-only copy from the main cluster. Make the change at the main cluster"
	heldByFeed = "Users, roles or clients from the main cluster still use it"
)

// refusesFed leaves the current row out if the one that it would change is fed.
func (b *importing) refusesFed(kind iam.ImportKind, id iam.ID, fed bool) bool {
	if fed {
		b.refuse(kind, id, "id", fedHere)
	}
	return fed
}

// keptByFeed says why a row cannot be deleted at a site, and is "" if it can.
func (b *importing) keptByFeed(key ImportedKey) (reason string) {
	tx := b.tx
	if !tx.IsSite() {
		return ""
	}
	var fed, held bool
	switch key.Kind {
	case iam.ImportScope:
		s, _ := tx.Scope(key.ID)
		fed = s.Fed
		held = slices.ContainsFunc(tx.RolesWithScope(key.ID, maxDetached), func(r iam.Role) bool { return r.Fed }) ||
			slices.ContainsFunc(tx.ClientsWithScope(key.ID, maxDetached), func(c iam.Client) bool { return c.Fed })
	case iam.ImportRole:
		r, _ := tx.Role(key.ID)
		fed, held = r.Fed, slices.ContainsFunc(tx.UsersWithRole(key.ID, maxDetached), func(u iam.User) bool { return u.Fed })
	case iam.ImportGroup:
		g, _ := tx.Group(key.ID)
		fed = g.Fed
	case iam.ImportUser:
		u, _ := tx.User(key.ID)
		fed = u.Fed
	case iam.ImportClient:
		c, _ := tx.Client(key.ID)
		fed = c.Fed
	}
	switch {
	case fed:
		return fedHere
	case held:
		return keptHere(key.Kind) + heldByFeed
	}
	return ""
}
