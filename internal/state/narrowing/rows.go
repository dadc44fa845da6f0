package narrowing

import (
	"reflect"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// narrowsRow tells whether a row gives less access than before, and is otherwise the same. compare clears the fields
// that it has judged or that follow from them, so a field that it does not know counts as another change.
func narrowsRow[Row any](
	e effect, id iam.ID, read func(*store.Reader, iam.ID) (Row, bool), compare func(d *difference, old, next *Row),
) bool {
	old, existed := read(e.before, id)
	next, _ := read(e.after, id)

	var d difference
	compare(&d, &old, &next)
	return existed && d.lost && !d.gained && reflect.DeepEqual(old, next)
}

// compareUsers judges the fields whose loss cuts access. A hold and the upkeep of the row follow from them.
func compareUsers(d *difference, old, next *iam.User) {
	for _, field := range iam.UserFields.Compare(old, next) {
		if field.Loss != 0 && (field.Lost || field.Gained) {
			d.add(field.Lost, field.Gained)
			field.Copy(next, old)
		}
	}

	ignore(&old.Hold, &next.Hold)
	ignore(&old.OwningDirectory, &next.OwningDirectory) // the first change fills it in for old accounts
	ignore(&old.SignedOutAtEnd, &next.SignedOutAtEnd)
	ignore(&old.UpdatedAt, &next.UpdatedAt)
	ignore(&old.Version, &next.Version)
	for _, u := range []*iam.User{old, next} { // an empty list is the same as none
		u.Roles, u.Groups, u.Memberships = nil, nil, nil
	}
}

func (e effect) narrowsClient(id iam.ID) bool {
	old, _ := e.before.Client(id)
	next, _ := e.after.Client(id)
	iam.ClientFields.Protect(&old, &next, iam.ByAdministrator) // the other fields only follow

	changed := iam.ClientFields.Compare(&old, &next)
	return changed.Lost() && changed.OnlyNarrows()
}

func compareGroups(d *difference, old, next *iam.Group) {
	compareGrants(d, &old.Roles, &next.Roles)
	compareGrants(d, &old.Parents, &next.Parents)
	compareGrants(d, &old.ManagedBy, &next.ManagedBy)

	ignore(&old.UpdatedAt, &next.UpdatedAt)
	ignore(&old.Version, &next.Version)
}

func compareRoles(d *difference, old, next *iam.Role) {
	compareGrants(d, &old.Scopes, &next.Scopes)
	compareRestrictions(d, &old.SecondFactor, &next.SecondFactor)

	ignore(&old.UpdatedAt, &next.UpdatedAt)
	ignore(&old.Version, &next.Version)
}

func compareProviders(d *difference, old, next *iam.Provider) {
	compareRestrictions(d, &old.Disabled, &next.Disabled)
	compareAllowLists(d, &old.Organizations, &next.Organizations)

	ignore(&old.SignOut, &next.SignOut)
	ignore(&old.RemovedRules, &next.RemovedRules)
	ignore(&old.HasInherited, &next.HasInherited)
	ignore(&old.RefreshListsGroups, &next.RefreshListsGroups)
	ignore(&old.Version, &next.Version)
}

func compareOrganizations(d *difference, old, next *iam.Organization) {
	compareRestrictions(d, &old.Disabled, &next.Disabled)
	compareGrants(d, &old.Admins, &next.Admins)

	ignore(&old.SignOut, &next.SignOut)
	ignore(&old.UpdatedAt, &next.UpdatedAt)
	ignore(&old.Version, &next.Version)
}

// difference says in which directions access has changed.
type difference struct{ lost, gained bool }

func (d *difference) add(lost, gained bool) {
	d.lost = d.lost || lost
	d.gained = d.gained || gained
}

// compareRestrictions is for a switch that gives access while it is off.
func compareRestrictions(d *difference, old, next *bool) {
	d.add(*next && !*old, *old && !*next)
	ignore(old, next)
}

// compareGrants is for a list in which each entry gives access.
func compareGrants[T comparable](d *difference, old, next *[]T) {
	d.add(len(iam.Without(*old, *next)) > 0, len(iam.Without(*next, *old)) > 0)
	ignore(old, next)
}

// compareAllowLists is for a list that admits everybody while it is empty.
func compareAllowLists[T comparable](d *difference, old, next *[]T) {
	if len(*old) > 0 && len(*next) > 0 {
		compareGrants(d, old, next)
		return
	}
	d.add(len(*next) > 0, len(*old) > 0)
	ignore(old, next)
}

// ignore clears a field in both rows.
func ignore[T any](old, next *T) {
	var zero T
	*old, *next = zero, zero
}
