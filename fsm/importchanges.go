package fsm

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// accessBefore holds the existing rows that a batch names, so that a dry run can tell who would gain or lose access.
type accessBefore struct {
	users   []userAccess
	roles   []iam.Role
	clients []iam.Client
}

type userAccess struct {
	iam.User
	signsIn, hasFactor bool
}

func readUserAccess(r *store.Reader, id iam.ID, now iam.Time) (a userAccess, exists bool) {
	if a.User, exists = r.User(id); exists {
		a.signsIn = access.SignInObstacle(r, a.User, now) == access.Admitted
		a.hasFactor = access.HasSecondFactor(r, id)
	}
	return a, exists
}

func (c *ImportBatch) readAccess(r *store.Reader, now iam.Time) (before accessBefore) {
	var ids []iam.ID
	for i := range c.Users {
		ids = append(ids, c.Users[i].User.ID)
	}
	for _, account := range c.Blocked {
		ids = append(ids, account.ID)
	}
	for _, key := range c.Deleted {
		ids = append(ids, key.ID)
	}
	for _, id := range slices.Compact(iam.SortedIDs(ids)) {
		if u, exists := readUserAccess(r, id, now); exists {
			before.users = append(before.users, u)
		}
	}
	for i := range c.Roles {
		if role, exists := r.RoleByName(c.Roles[i].Role.Name); exists {
			before.roles = append(before.roles, role)
		}
	}
	for i := range c.Clients {
		if client, exists := r.Client(c.Clients[i].Client.ID); exists {
			before.clients = append(before.clients, client)
		}
	}
	return before
}

// changes returns an entry such as iam.ImportLosesSignIn for each change of each row.
func (b accessBefore) changes(r *store.Reader, now iam.Time) (all []string) {
	note := func(change string, happens bool) {
		if happens {
			all = append(all, change)
		}
	}
	for i := range b.users {
		old := &b.users[i]
		u, exists := readUserAccess(r, old.ID, now)
		note(iam.ImportLosesSignIn, old.signsIn && !u.signsIn)
		if !exists {
			continue
		}
		// A user without a usable password gains by being enabled, because a reset link then lets them in.
		isEnabled := u.Active && !u.Suspended() && (!old.Active || old.Suspended())
		note(iam.ImportGainsSignIn, isEnabled || (u.signsIn && !old.signsIn))
		note(iam.ImportGainsMembership, holdsMoreThan(&u.User, &old.User))
		note(iam.ImportLosesMembership, holdsMoreThan(&old.User, &u.User))
		note(iam.ImportOtherPassword, u.PasswordHash != old.PasswordHash && !iam.Unusable(u.PasswordHash))
		note(iam.ImportOtherEmail, u.Email != old.Email && u.Email != "")
		endsLater := old.ExpiresAt != 0 && (u.ExpiresAt == 0 || u.ExpiresAt > old.ExpiresAt)
		note(iam.ImportFewerLimits, u.signsIn && (endsLater || (old.hasFactor && !u.hasFactor) || (old.MustChangePassword && !u.MustChangePassword)))
	}
	for i := range b.roles {
		role, _ := r.Role(b.roles[i].ID)
		note(iam.ImportWiderRole, lacks(b.roles[i].Scopes, role.Scopes))
	}
	for i := range b.clients {
		old := &b.clients[i]
		c, _ := r.Client(old.ID)
		hasOtherSecret := !bytes.Equal(currentSecret(c), currentSecret(*old)) && !iam.Unusable(c.SecretHash)
		note(iam.ImportWiderClient, c.Active && (!old.Active || hasOtherSecret || lacks(old.Scopes, c.Scopes)))
	}
	return all
}

func holdsMoreThan(u, other *iam.User) bool {
	return lacks(other.Roles, u.Roles) || lacks(other.Groups, u.Groups) || (u.Superuser && !other.Superuser)
}
