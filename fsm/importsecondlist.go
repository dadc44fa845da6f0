package fsm

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A person can be in two lists, such as the staff's and the canteen's. The second list can add groups, fill empty
// fields of the profile, and disable. It never changes what the record says about the person's own import.

// userOfSecondList applies a row that has ImportedUser.SecondList. A refused row can only disable.
func (b *importing) userOfSecondList(row ImportedUser) {
	id := row.User.ID
	rec, known := b.known(iam.ImportUser, id)
	old, _ := b.tx.User(id)
	if !known || old.ID.IsZero() || old.Fed || (old.Superuser && !b.batch.Superusers) {
		if !row.Refused {
			b.refuse(iam.ImportUser, id, "id", "belongs to a user whom you can't change through this import")
		}
		return
	}

	u, was := old, rec.SecondList(b.batch.Source)
	now := was
	if !b.isOfOtherCustomer(row, old) {
		b.disableBySecondList(&u, row, &now)
		if !row.Refused {
			b.fillProfile(&u, row.User.Profile)
			b.addGroupsOfSecondList(&u, old, row, &rec, &now)
		}
	}

	outcome := b.putUser(old, u)
	if rec.SetSecondList(now) {
		b.remember(rec)
	}

	if !row.Refused {
		b.noteSkippedFields(u, row, rec, now)
		b.done(iam.ImportUser, id, outcome)
		return
	}

	b.pending = nil
	if outcome == iam.ImportUpdated {
		b.out.Restricted++
		loss := ImportNote{Kind: iam.ImportUser, ID: id, Outcome: outcome, Reason: "the user is disabled"}
		b.losses = append(b.losses, loss)
	}
}

// namesOtherOrganization tells whether a row puts its user somewhere else than they are.
func (b *importing) namesOtherOrganization(row ImportedUser, u iam.User) bool {
	if row.Organization == nil || row.Organization.IsNone() {
		return false
	}

	o, matches := b.findOrganization(row.Organization)
	return matches != 1 || o.ID != u.Organization
}

// isOfOtherCustomer keeps one customer's list from changing another customer's people.
func (b *importing) isOfOtherCustomer(row ImportedUser, u iam.User) bool {
	return !u.Organization.IsZero() && b.namesOtherOrganization(row, u)
}

// disableBySecondList disables the user when the list begins to say so. An administrator can then enable them again.
func (b *importing) disableBySecondList(u *iam.User, row ImportedUser, list *iam.SecondList) {
	source := row.User
	if b.omits("is_active") || (row.Refused && source.Active) {
		return
	}

	isNews := !source.Active && (!list.Disables || list.DisabledUntil != source.DisabledUntil)
	if isNews && (u.Active || iam.EndsLater(source.DisabledUntil, u.DisabledUntil)) {
		disabled := *u
		disabled.Active, disabled.DisabledUntil = false, source.DisabledUntil
		if keepAnAdmin(b.tx, b.m, *u, disabled) != nil {
			b.note("is_active", "the user stays enabled, because they are the last administrator")
			return
		}
		*u = disabled
	}

	list.Disables, list.DisabledUntil = !source.Active, source.DisabledUntil
}

func (b *importing) fillProfile(u *iam.User, source iam.Profile) {
	empty := new(iam.User)
	var extension []string
	for _, f := range b.users.named {
		switch {
		case iam.IsProfileText(f.Name) && f.IsSameIn(u, empty):
			f.Copy(u, &iam.User{Profile: source})
		case isAttribute(f.Go) && f.IsSameIn(u, empty):
			extension = append(extension, string(f.Go))
		case iam.IsProfileField(f.Name) && f.IsSameIn(u, empty):
			extension = append(extension, f.Name)
		}
	}

	hasNoValue := func(name string) bool { return source.Field(name) == "" || source.Field(name) == iam.WithheldValue }
	extension = slices.DeleteFunc(extension, hasNoValue)
	if len(extension) > 0 {
		u.Profile, _ = u.WithFields(extension, source) // noteSkippedFields names those that have no room
	}
}

// addGroupsOfSecondList gives the groups that neither list had last time, so that a removal in Keystone stays.
func (b *importing) addGroupsOfSecondList(
	u *iam.User, old iam.User, row ImportedUser, rec *iam.Imported, list *iam.SecondList,
) {
	if b.omits(ofGroups.name) {
		return
	}

	row.Organization = nil
	named, _ := b.groupsNamed(ofGroups.name, b.withOwnGroups(row).Groups)
	added := iam.Without(named, slices.Concat(list.Groups, rec.ListedGroups))

	u.Groups = b.withMemberships(ofGroups, old.Groups, added)
	b.takeMemberships(u, old, ImportedUser{}, new(iam.Imported))
	b.keepInsideOrganization(u, old, row, rec)

	// A group that the list has dropped stays in it while the user is a member, so that --take-over removes it.
	withheld := iam.Without(added, u.Groups)
	list.Groups = iam.SortedIDs(slices.Concat(iam.Without(named, withheld), commonIDs(list.Groups, u.Groups)))
}

// noteSkippedFields names the fields in which the row differs from both the user and their own import.
func (b *importing) noteSkippedFields(u iam.User, row ImportedUser, rec iam.Imported, list iam.SecondList) {
	var fields []string
	m, empty := b.compareUser(row, u, rec), new(iam.User)
	for _, f := range m.fields {
		isSaid := !f.IsSameIn(&row.User, empty) || f.Name == "expires_at"
		if m.changed.has(f.Go) && isSaid && !f.IsSameIn(&row.User, &u) && f.Name != "" && f.Name != "external_id" {
			fields = append(fields, f.Name)
		}
	}

	for _, k := range membershipKinds {
		named := append(b.given(k.kind, k.names(&row)), u.Organization)
		given := commonIDs(*k.held(&u), slices.Concat(k.lastListed(&m.was, &u), list.Groups))
		addsRole := k.kind == iam.ImportRole && lacks(append(slices.Clone(u.Roles), u.Organization), named)
		if !b.omits(k.name) && (lacks(named, given) || addsRole) {
			fields = append(fields, k.name)
		}
	}

	hash := row.User.PasswordHash
	if !iam.Unusable(hash) && hash != u.PasswordHash && m.changed.has(goName.PasswordHash) {
		fields = append(fields, "password_hash")
	}
	if row.User.LockedUntil > u.LockedUntil {
		fields = append(fields, "locked_until")
	}
	if b.namesOtherOrganization(row, u) {
		fields = append(fields, "organization")
	}
	if !b.sameBelongings(row, rec) {
		fields = append(fields, "second factors, keys or Linux account")
	}

	for _, field := range slices.Compact(fields) {
		b.noteRule(iam.RuleSecondList, field, "a difference was skipped, because the user belongs to the import \""+
			strings.TrimPrefix(rec.Source, iam.FileSourcePrefix)+"\". A second list can only add groups, "+
			"fill empty fields and disable. To move its people into this import, add --take-over")
	}
}

// adoptSecondList is for a user whom this import takes over. Its next row removes the groups that it has dropped.
func (b *importing) adoptSecondList(rec *iam.Imported) {
	if groups := rec.SecondList(b.batch.Source).Groups; len(groups) > 0 && !hasOldMarks(*rec) {
		u, _ := b.tx.User(rec.ID)
		listed := slices.Concat(ofGroups.lastListed(rec, &u), groups)
		rec.SetMark(ofGroups.field, iam.Mark{})
		ofGroups.record(rec, listed)
	}

	isOwn := func(list iam.SecondList) bool { return list.Source == b.batch.Source }
	rec.SecondLists = slices.DeleteFunc(slices.Clone(rec.SecondLists), isOwn)
}
