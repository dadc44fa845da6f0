package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// maxDetached limits the rows from which a deleted scope or role is removed.
const maxDetached = 100

// keptHere begins the note about a deletion that was not carried out. The reason follows.
func keptHere(kind iam.ImportKind) string {
	return "this " + kind.String() + " was deleted in the source, but stays in Keystone. "
}

// delete removes a row that was deleted at its source. An import may remove only the rows that it has imported: whoever
// can write to the source must not be able to remove accounts that were created here.
func (b *importing) delete(key ImportedKey) {
	if key.Kind == iam.ImportAPIKey {
		b.deleteAPIKey(key.ID)
		return
	}

	rec, known := b.tx.Imported(key.Kind, key.ID)
	if !known || rec.Source != b.batch.Source {
		if b.exists(key) {
			b.refuse(key.Kind, key.ID, "id", keptHere(key.Kind)+"An import can delete only what it has imported")
		} else {
			b.done(key.Kind, key.ID, iam.ImportUnchanged)
		}
		return
	}

	outcome, reason := iam.ImportUnchanged, ""
	local := ImportedKey{key.Kind, rec.Local()}
	switch {
	case rec.Adopted:
		b.note("id", keptHere(key.Kind)+"It already existed here before the import")
	case b.exists(local) && b.hasSuccessor(rec):
		reason = keptHere(key.Kind) + "The source has created it again under a new ID"
	case b.exists(local):
		outcome, reason = iam.ImportDeleted, b.remove(local)
	}

	if reason != "" {
		b.refuse(key.Kind, key.ID, "id", reason)
		return
	}

	b.tx.DeleteImported(key.Kind, key.ID)
	b.done(key.Kind, key.ID, outcome)
}

func (b *importing) exists(key ImportedKey) bool { return rowExists(&b.tx.Reader, key) }

func rowExists(r *store.Reader, key ImportedKey) (exists bool) {
	switch key.Kind {
	case iam.ImportScope:
		_, exists = r.Scope(key.ID)
	case iam.ImportRole:
		_, exists = r.Role(key.ID)
	case iam.ImportGroup:
		_, exists = r.Group(key.ID)
	case iam.ImportUser:
		exists = r.HasUser(key.ID)
	case iam.ImportClient:
		_, exists = r.Client(key.ID)
	case iam.ImportSession:
		_, exists = r.LegacySession(key.ID)
	}
	return exists
}

// remove deletes an existing row and, like the source's database, the references to it. If it can't, it returns the reason.
func (b *importing) remove(key ImportedKey) (reason string) {
	if reason = b.keptByFeed(key); reason != "" {
		return reason
	}

	switch key.Kind {
	case iam.ImportScope:
		reason = b.removeScope(key.ID)
	case iam.ImportRole:
		reason = b.removeRole(key.ID)
	case iam.ImportGroup:
		if removeGroup(b.tx, b.m, key.ID) != nil {
			return keptHere(key.Kind) + b.whyGroupStays(key.ID)
		}
		b.audit("group.deleted", key.ID.String())
	case iam.ImportUser:
		u, _ := b.tx.User(key.ID)
		if u.Superuser && !b.batch.Superusers {
			return "only a superuser or the operator may delete superusers" + superuserAdvice
		}
		if !u.Hold.SourceMayDelete() {
			return lockedDownHere(key.Kind)
		}
		if removeUser(b.tx, b.m, u) != nil {
			return "this user was deleted in the source, " +
				"but is the last active administrator in Keystone and can't be deleted here: " +
				"create another administrator first"
		}
	case iam.ImportClient:
		c, _ := b.tx.Client(key.ID)
		if !c.Hold.SourceMayDelete() {
			return lockedDownHere(key.Kind)
		}
		removeClient(b.tx, b.m, c)
		b.audit("client.deleted", key.ID.String())
	case iam.ImportSession:
		b.tx.DeleteLegacySession(key.ID)
	}

	b.out.Revoked = b.out.Revoked || reason == ""
	return reason
}

// whyGroupStays explains why removeGroup has refused.
func (b *importing) whyGroupStays(id iam.ID) string {
	switch {
	case checkNotInRules(b.tx, "group", id) != nil:
		return "A client, a site or a site profile still uses the group"
	case len(b.tx.GroupsInside(id, 1)) > 0:
		return "The group contains other groups. Move or delete those groups first"
	}
	return "The last active administrator has the role \"admin\" through this group. Create another administrator first"
}

// tooMuchAtOnce is the reason for not deleting a row that others refer to, once a batch has changed thousands of rows.
const tooMuchAtOnce = "Keystone postponed this deletion, because the import had just made many other changes. The next run of \"keystone import\" tries the deletion again"

func (b *importing) removeScope(id iam.ID) (reason string) {
	s, _ := b.tx.Scope(id)
	roles, clients := b.tx.RolesWithScope(id, maxDetached+1), b.tx.ClientsWithScope(id, maxDetached+1)
	switch {
	case administered(b.m, s.Name):
		return keptHere(iam.ImportScope) + "It is an administrative scope, and those can't be deleted"
	case b.m.later && len(roles)+len(clients) > 0:
		return tooMuchAtOnce
	case len(roles) > maxDetached || len(clients) > maxDetached:
		return keptHere(iam.ImportScope) + "More than 100 roles or clients still have the scope. " +
			"Remove it from them first"
	}

	for _, old := range roles {
		r := old
		r.Scopes = without(r.Scopes, id)
		r.Version = b.m.Index
		b.tx.PutRole(r)
		b.auditRole(old, r)
	}

	for _, old := range clients {
		c := old
		c.Scopes = without(c.Scopes, id)
		changeClient(b.tx, b.m, old, &c, clientCause{keepsDate: true, ownAudit: true, partial: true})
		b.auditClient(old, c)
		b.resetScopesOfMissingClient(c.ID)
	}

	b.tx.DeleteScope(id)
	b.audit("scope.deleted", id.String())
	return ""
}

func (b *importing) removeRole(id iam.ID) (reason string) {
	r, _ := b.tx.Role(id)
	holders := b.tx.UsersWithRole(id, maxDetached+1)
	switch {
	case fixed(b.tx, r.Name):
		return "the roles \"admin\", \"user\" and \"service\", and the default role for new users, can't be deleted"
	case checkRoleUnused(b.tx, id) != nil:
		return keptHere(iam.ImportRole) + "A group, a client or a site still uses the role"
	case b.m.later && len(holders) > 0:
		return tooMuchAtOnce
	case len(holders) > maxDetached:
		return keptHere(iam.ImportRole) + "More than 100 users still have the role. Remove it from them first"
	}

	for _, old := range holders {
		u := old.WithoutMemberships(func(role iam.ID) bool { return role == id })
		followRoleDeletionBeforeWrite(b.tx, b.m, old, u)
		changeUser(b.tx, b.m, old, u, byImport)
		b.auditUser(old, u)
		b.resetRolesOfMissingUser(u.ID)
		b.forgetListedRole(u.ID, id)
	}

	b.tx.DeleteRole(id)
	b.audit("role.deleted", id.String())
	return ""
}

func without(all []iam.ID, gone iam.ID) []iam.ID {
	return slices.DeleteFunc(slices.Clone(all), func(id iam.ID) bool { return id == gone })
}

const superuserAdvice = ". Use a superuser's token, or run the command on a node's machine, which needs no token"
