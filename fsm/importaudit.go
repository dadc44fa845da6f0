package fsm

import (
	"bytes"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Whoever can write to an import's source can give rights here. So the audit log must show those changes as it shows
// the API's. A bulk batch leaves out its ordinary newcomers, whose entries would slow a move and flood the webhooks.

// notesOfImport returns the notes for all audit entries of a command, which are zero unless it is an import's batch.
func notesOfImport(cmd Command) iam.AuditNotes {
	batch, isImport := cmd.(*ImportBatch)
	if !isImport {
		return iam.AuditNotes{}
	}

	return iam.NotesOfImport(batch.Source)
}

// audit writes the entry that would be a command's own.
func (b *importing) audit(auditType, target string, changes ...string) {
	reason := cut(strings.Join(changes, " "), 255)
	record(b.tx, b.m, subject{Event: Event{auditType, target}, change: reason}, nil)
}

// auditUser writes the entries about a user's row. old is zero for a newcomer.
func (b *importing) auditUser(old, u iam.User) {
	if old.ID.IsZero() {
		b.auditNewUser(u)
		return
	}

	if u.Hold == iam.HoldLockedDown && old.Hold != iam.HoldLockedDown {
		old.Active = u.Active // The lock-down has its own entry, and services must not get its signal twice.
	}
	grantedToUser(b.tx, b.m, old, u, "")

	id := u.ID.String()
	if changesMoreThanDescription(old, u) {
		b.audit("user.updated", id, differingUserFields(&old, &u)...)
	}

	if u.PasswordHash != old.PasswordHash && !iam.Unusable(u.PasswordHash) {
		b.audit("password.set", id)
	}

	// An administrator's lock has its entry from endWithdrawnAccess.
	isLockedForAWhile := u.LockedAt(b.m.At) && u.LockedUntil < iam.LockedByAdministrator
	if isLockedForAWhile && !old.LockedAt(b.m.At) {
		b.audit("user.locked", id)
	}
}

// changesMoreThanDescription ignores the fields that give no access. Attributes count, because they become claims
// and login shells.
func changesMoreThanDescription(old, u iam.User) bool {
	// A phone number counts too, because applications send codes to it.
	old.Profile = iam.Profile{Attributes: old.Attributes, Phone: old.Phone, PhoneVerified: old.PhoneVerified}
	u.Profile = iam.Profile{Attributes: u.Attributes, Phone: u.Phone, PhoneVerified: u.PhoneVerified}

	hasOtherEnd := func(terms iam.MembershipTerms) bool {
		was, _ := old.RecordedTerms(terms.ID)
		return was.Until != terms.Until
	}

	return len(differingUserFields(&old, &u)) > 0 || slices.ContainsFunc(u.Memberships, hasOtherEnd)
}

func (b *importing) auditNewUser(u iam.User) {
	hasAny := func(matches func(iam.ID) bool) bool {
		return slices.ContainsFunc(u.Roles, matches) || slices.ContainsFunc(u.Groups, matches)
	}

	created := heldCreation{Event: Event{"user.created", u.ID.String()}}
	isNotable := u.Superuser || hasAny(b.givesAdministration) || (hasAny(b.isGuarded) && b.followsLists())
	if isNotable {
		grantedToUser(b.tx, b.m, iam.User{}, u, "")
	} else if b.followsLists() {
		created.user = u.ID
	}

	b.auditCreation(created, isNotable)
}

// isGuarded tells whether a role or group is protected, is limited or needs a second person.
func (b *importing) isGuarded(roleOrGroup iam.ID) bool {
	is, isKnown := b.guarded[roleOrGroup]
	if !isKnown {
		r := &b.tx.Reader
		is = access.NewProtection(r).Protects(roleOrGroup) || access.NeedsSecondPerson(r, roleOrGroup) ||
			access.LimitOfMemberships(r, roleOrGroup).Seconds != 0
		b.guarded[roleOrGroup] = is
	}

	return is
}

// givesAdministration remembers its answer for each role and group, because a batch writes those before its users.
func (b *importing) givesAdministration(roleOrGroup iam.ID) bool {
	gives, isKnown := b.administrative[roleOrGroup]
	if !isKnown {
		gives = access.GivesAdministration(&b.tx.Reader, roleOrGroup)
		b.administrative[roleOrGroup] = gives
	}

	return gives
}

// auditFactor writes the entry about an existing user's second factor. sign is + or -.
func (b *importing) auditFactor(auditType, sign string, f iam.Factor) {
	if !b.isNewcomer {
		b.audit(auditType, f.User.String(), sign+factorNames[f.Kind])
	}
}

// auditLink writes the entry about an existing user's identity at a provider.
func (b *importing) auditLink(auditType string, l iam.Link) {
	if !b.isNewcomer {
		b.audit(auditType, l.User.String())
	}
}

// auditRole writes the entries about a role, which concern all who hold it. old is zero for a new role.
func (b *importing) auditRole(old, r iam.Role) {
	grantedToRole(b.tx, b.m, old, r)

	if !old.ID.IsZero() {
		granted(b.tx, b.m, "role.saved", r.ID.String(), differingFields(iam.RoleFields, &old, &r))
	}
}

// auditGroup adds to the entries of replaceGroup. old is zero for a new group.
func (b *importing) auditGroup(old, g iam.Group) {
	if !old.ID.IsZero() {
		granted(b.tx, b.m, "group.saved", g.ID.String(), differingFields(iam.GroupFields, &old, &g))
	}
}

// auditClient is auditUser for a client.
func (b *importing) auditClient(old, c iam.Client) {
	if old.ID.IsZero() {
		b.auditNewClient(c)
		return
	}

	grantedToClient(b.tx, b.m, old, c)
	granted(b.tx, b.m, "client.updated", c.ClientID, differingFields(iam.ClientFields, &old, &c))

	if secret := currentSecret(c); secret != nil && !bytes.Equal(secret, currentSecret(old)) {
		b.audit("client.secret_rotated", c.ID.String())
	}
}

func (b *importing) auditNewClient(c iam.Client) {
	isAdministrator := c.Trusted || slices.ContainsFunc(b.tx.ScopeNames(c.Scopes), b.tx.Administers)
	if isAdministrator {
		grantedToClient(b.tx, b.m, iam.Client{}, c)
	}

	b.auditCreation(heldCreation{Event: Event{"client.created", c.ClientID}}, isAdministrator)
}
