package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// suspendOrganization disables an organization, but spares the API keys that putOrganization would end. The restore has
// ended its sessions.
func suspendOrganization(tx *store.Tx, m Meta, change *iam.UndoneChange) bool {
	o, exists := tx.Organization(change.Subject)
	if !exists {
		return false
	}

	change.Enables = !o.Disabled || isDisabledByList(tx, o.ID)

	if !o.Disabled {
		o.SignOut = nil // what is left of enabling it would now end the keys
		setOrganizationDisabled(tx, m, o, true)
	}
	return true
}

func setOrganizationDisabled(tx *store.Tx, m Meta, old iam.Organization, disabled bool) {
	o := old
	o.Disabled, o.UpdatedAt, o.Version = disabled, m.At, m.Index
	tx.PutOrganization(o)
	grantedToOrganization(tx, m, old, o)
}

// repeatForOrganization makes a disabling or a deletion again.
func repeatForOrganization(tx *store.Tx, m Meta, o iam.Organization, change *iam.UndoneChange) error {
	keepDisabled(tx, change)

	if change.Kind == iam.UndoneDeletion && o.Fed {
		return errComesWithFeed()
	}
	if change.Kind == iam.UndoneDeletion {
		return applyAndRecord(tx, m, &DeleteOrganization{ID: o.ID})
	}

	o.SignOut = new(iam.OrganizationSignOut) // the leader ends what the suspension has spared
	setOrganizationDisabled(tx, m, o, true)
	return nil
}

func endUndoneAppointment(tx *store.Tx, m Meta, change iam.UndoneChange) (iam.User, bool) {
	u, _ := tx.User(change.Subject)
	o, _ := tx.Organization(u.Organization)
	if !slices.Contains(o.Admins, u.ID) {
		return u, false
	}

	dismissAdministrator(tx, m, u)
	return iam.User{ID: u.ID, Organization: o.ID}, true
}

func bringBackAppointment(tx *store.Tx, m Meta, kept iam.User) bool {
	u, _ := tx.User(kept.ID)
	old, exists := tx.Organization(kept.Organization)
	if !exists || u.Organization != old.ID || len(old.Admins) >= iam.MaxOrganizationAdmins {
		return false
	}

	o := old
	o.Admins = iam.SortedIDs(append(slices.Clone(old.Admins), u.ID))
	o.UpdatedAt, o.Version = m.At, m.Index
	tx.PutOrganization(o)
	grantedToOrganization(tx, m, old, o)
	return true
}
