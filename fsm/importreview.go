package fsm

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file tells reports and "keystone import verify" what an import has stored.

// SignInObstacles returns access.SignInObstacle for each user of the batch who was imported from its source.
func (c *ImportBatch) SignInObstacles(r *store.Reader, now iam.Time) map[iam.ID]access.Decision {
	all := make(map[iam.ID]access.Decision, len(c.Users))
	add := func(id iam.ID) {
		rec, _ := r.Imported(iam.ImportUser, id)
		if u, exists := r.User(id); exists && MayUpdate(r, c.Source, rec) {
			all[id] = access.SignInObstacle(r, u, now)
		}
	}
	for i := range c.Users {
		add(c.Users[i].User.ID)
	}

	for _, account := range c.Blocked {
		if account.Kind == iam.ImportUser {
			add(account.ID)
		}
	}
	return all
}

// applyWithMoves is for a dry run. Of what follows a command, only a move changes who can sign in.
func (c *ImportBatch) applyWithMoves(tx *store.Tx, m Meta) (value any, err error) {
	failed := tx.Inspect(func() { value, err = c.apply(tx, m) }, func(before *store.Reader, changes []store.Change) error {
		leaveOrganizations(tx, m, c, before, changedUsers(changes))
		noteEndedByMoves(tx, m, before, value)
		return nil
	})
	return value, cmp.Or(err, failed)
}

// noteEndedByMoves completes an import's note on each moved user with the credentials that they have lost. It changes
// only words, which the state hash leaves out.
func noteEndedByMoves(tx *store.Tx, m Meta, before *store.Reader, value any) {
	out, isImport := value.(ImportOutcome)
	if !isImport || out.Moved == 0 {
		return
	}

	for i, note := range out.Notes {
		if note.Kind != iam.ImportUser || note.Field != "organization" || note.Outcome == iam.ImportRefused {
			continue
		}

		var ended []string
		left := access.CredentialsOf(access.Moment{State: &tx.Reader, Now: m.At}, note.ID)
		for _, had := range access.CredentialsOf(access.Moment{State: before, Now: m.At}, note.ID) {
			if kind, _ := access.KindOfCredential(had.Type); !had.IsAmong(left) {
				ended = append(ended, kind.Title)
			}
		}

		if len(ended) > 0 {
			out.Notes[i].Reason += ". These credentials end: " + strings.Join(slices.Compact(ended), ", ")
		}
	}
}

// IsRenamed reports whether iam.ConflictRename can turn the source's username, email address or client_id into the
// local name here.
func IsRenamed(field, theirs, here string, id iam.ID) bool {
	isOther := func(name string) bool { return iam.Fold(name) != iam.Fold(here) }
	switch field {
	case "username":
		return otherUsername(theirs, id, isOther) != ""
	case "email":
		return iam.CheckEmail(theirs) == nil && otherEmail(theirs, id, isOther) != ""
	}
	return slices.ContainsFunc(suffixes(id), func(end string) bool { return clientIDWith(theirs, end) == here })
}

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
		returnsSooner := !old.Active && iam.EndsLater(old.DisabledUntil, u.DisabledUntil)
		note(iam.ImportGainsSignIn, isEnabled || returnsSooner || (u.signsIn && !old.signsIn))
		note(iam.ImportGainsMembership, holdsMoreThan(&u.User, &old.User))
		note(iam.ImportLosesMembership, holdsMoreThan(&old.User, &u.User))
		note(iam.ImportOtherPassword, u.PasswordHash != old.PasswordHash && !iam.Unusable(u.PasswordHash))
		note(iam.ImportOtherEmail, u.Email != old.Email && u.Email != "")
		endsLater := old.ExpiresAt != 0 && (u.ExpiresAt == 0 || u.ExpiresAt > old.ExpiresAt)
		losesDuty := (old.hasFactor && !u.hasFactor) || (old.MustChangePassword && !u.MustChangePassword)
		note(iam.ImportFewerLimits, u.signsIn && (endsLater || losesDuty || (old.Outsider && !u.Outsider)))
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
