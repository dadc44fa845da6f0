package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// repeatChange makes an undone change again, by the command that an administrator would use.
func repeatChange(tx *store.Tx, m Meta, change *iam.UndoneChange) error {
	if u, exists := tx.User(change.Subject); exists {
		return repeatForUser(tx, m, u, *change)
	}
	if c, exists := tx.Client(change.Subject); exists {
		return repeatForClient(tx, m, c, change)
	}
	if o, exists := tx.Organization(change.Subject); exists {
		return repeatForOrganization(tx, m, o, change)
	}
	if p, exists := tx.Provider(change.Subject); exists {
		return repeatForProvider(tx, m, p, change)
	}
	return nil
}

func applyAndRecord(tx *store.Tx, m Meta, cmd Command) error {
	event := subjectOf(tx, m, cmd)
	if _, err := cmd.apply(tx, m); err != nil {
		return err
	}

	record(tx, m, event, nil)
	return nil
}

func errComesWithFeed() error {
	return iam.Errorf(iam.Conflict, "Only the main cluster can make this change. Apply its next feed first.")
}

func repeatForUser(tx *store.Tx, m Meta, u iam.User, change iam.UndoneChange) error {
	switch {
	case change.Kind == iam.UndoneLockDown:
		return applyAndRecord(tx, m, &LockDownUser{ID: u.ID})
	case change.Kind == iam.UndoneLock:
		return applyAndRecord(tx, m, &LockUser{ID: u.ID, Until: iam.LockedByAdministrator})
	case change.Kind == iam.UndoneBlock:
		return applyAndRecord(tx, m, &BlockUser{User: u.ID})
	case change.Kind == iam.UndoneDeletion && u.Fed:
		return errComesWithFeed()
	case change.Kind == iam.UndoneDeletion:
		return applyAndRecord(tx, m, &DeleteUser{ID: u.ID})
	}

	changed := userAfter(m, u, change)
	_, organizationExists := tx.Organization(changed.Organization)

	switch {
	case !organizationExists && !changed.Organization.IsZero():
		return iam.NoSuch("organization")
	case sameRow(u, changed):
		return nil
	case u.Fed:
		return errComesWithFeed()
	case slices.ContainsFunc(iam.UserFields.Compare(&u, &changed), isKeptFromAdministrators):
		putChangedUser(tx, m, changed)
		return nil
	}
	return applyAndRecord(tx, m, &UpdateUser{User: changed})
}

func isKeptFromAdministrators(d iam.Difference[iam.User]) bool { return d.By&iam.ByAdministrator == 0 }

// userAfter returns a user's row with the change. Only a move gives access that the row lacks.
func userAfter(m Meta, u iam.User, change iam.UndoneChange) iam.User {
	for _, field := range iam.UserFields {
		if field.Undone == change.Kind {
			field.TakeAway(&u)
			return u
		}
	}

	terms, _ := u.RecordedTerms(change.Item)

	switch {
	case change.Kind == iam.UndoneDisabling && (u.Active || !m.Version.Predates(iam.OneWayToChange)):
		u.Active, u.Hold = false, iam.HoldDisabled // UpdateUser keeps a lock-down
	case change.Kind == iam.UndoneSuspension:
		u.Suspension.By |= change.Doubts
	case change.Kind == iam.UndoneExpiry && iam.EndsLater(u.ExpiresAt, change.Until):
		u.ExpiresAt = change.Until
	case change.Kind == iam.UndoneMove:
		u.Organization = change.Item
	case change.Kind == iam.UndoneRoleLoss && change.Item.IsZero():
		u.Superuser = false
	case !u.IsMember(change.Item):
	case change.Until == 0:
		u = u.WithoutMemberships(func(id iam.ID) bool { return id == change.Item })
	case iam.EndsLater(terms.Until, change.Until):
		terms.Until = change.Until
		u = u.WithTerms(terms)
	}
	return u
}

func repeatForClient(tx *store.Tx, m Meta, c iam.Client, change *iam.UndoneChange) error {
	switch {
	case change.Kind == iam.UndoneScopeLoss:
		return repeatScopeLoss(tx, m, c, change.Item)
	case change.Kind == iam.UndoneLockDown:
		keepDisabled(tx, change)
		return applyAndRecord(tx, m, &LockDownClient{ID: c.ID})
	case change.Kind == iam.UndoneDeletion && c.Fed:
		return errComesWithFeed()
	case change.Kind == iam.UndoneDeletion:
		return applyAndRecord(tx, m, &DeleteClient{ID: c.ID})
	}

	keepDisabled(tx, change)

	// The suspension has spared what ends when an enabled client is disabled.
	enabled := c
	enabled.Active = true
	c.Active, c.Hold = false, nextHold(c.Hold, iam.HoldDisabled, false)
	changeClient(tx, m, enabled, &c, clientCause{ownAudit: true})
	return nil
}

func repeatScopeLoss(tx *store.Tx, m Meta, c iam.Client, scope iam.ID) error {
	changed := c
	if scope.IsZero() {
		changed.Trusted = false
	} else if slices.Contains(c.Scopes, scope) {
		changed.Scopes = iam.Without(c.Scopes, []iam.ID{scope})
	}

	switch {
	case sameRow(c, changed):
		return nil
	case c.Fed:
		return errComesWithFeed()
	}

	changeClient(tx, m, c, &changed, clientCause{partial: true, revokes: true})
	return nil
}

// keepDisabled keeps the subject's other changes from enabling it when they leave the list.
func keepDisabled(tx *store.Tx, change *iam.UndoneChange) {
	change.Enables = false
	setEnables(tx, change.Subject, false)
}

// setEnables decides whether a subject is enabled when its suspension ends. It tells whether it is suspended.
func setEnables(tx *store.Tx, subject iam.ID, enables bool) (suspended bool) {
	for _, change := range tx.UndoneChangesOf(subject) {
		suspended = suspended || change.Suspends()
		if change.Suspends() && change.Enables != enables {
			change.Enables = enables
			tx.PutUndoneChange(change)
		}
	}
	return suspended
}
