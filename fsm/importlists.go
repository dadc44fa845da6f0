package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A user's record has the roles and groups that the source last listed. A row applies only its additions and removals,
// so a membership that was given or taken in Keystone stays that way until the source changes that same membership.

func (b *importing) followsLists() bool { return b.m.Version.Has(iam.ImportsFollowEachMembership) }

// membershipKind is what differs between the roles and the groups of a row.
type membershipKind struct {
	kind   iam.ImportKind
	field  string
	name   string // in the API
	names  func(*ImportedUser) []string
	held   func(*iam.User) *[]iam.ID
	listed func(*iam.Imported) *[]iam.ID
}

var (
	ofRoles = membershipKind{
		kind: iam.ImportRole, field: goName.Roles, name: "roles",
		names:  func(row *ImportedUser) []string { return row.Roles },
		held:   func(u *iam.User) *[]iam.ID { return &u.Roles },
		listed: func(rec *iam.Imported) *[]iam.ID { return &rec.ListedRoles },
	}
	ofGroups = membershipKind{
		kind: iam.ImportGroup, field: goName.Groups, name: "groups",
		names:  func(row *ImportedUser) []string { return row.Groups },
		held:   func(u *iam.User) *[]iam.ID { return &u.Groups },
		listed: func(rec *iam.Imported) *[]iam.ID { return &rec.ListedGroups },
	}
	membershipKinds = []membershipKind{ofRoles, ofGroups}
)

// isRecorded is false for a record of an earlier release that has not learned its list yet.
func (k membershipKind) isRecorded(rec *iam.Imported) bool {
	return len(*k.listed(rec)) > 0 || (!hasOldMarks(*rec) && rec.Mark(k.field) == iam.NoValue)
}

func (k membershipKind) record(rec *iam.Imported, ids []iam.ID) {
	if *k.listed(rec) = iam.SortedIDs(ids); !k.isRecorded(rec) {
		*k.listed(rec) = []iam.ID{{}}
	}
}

// lastListed returns the source's last list. If the record lacks it, the terms of the memberships stand in for it.
func (k membershipKind) lastListed(rec *iam.Imported, u *iam.User) []iam.ID {
	switch {
	case rec.Source == "": // the first row about an existing account replaces its lists
		return *k.held(u)
	case k.isRecorded(rec):
		return *k.listed(rec)
	}
	return slices.DeleteFunc(slices.Clone(*k.held(u)), func(id iam.ID) bool { return isOwnMembership(u, rec, id) })
}

// isOwnMembership tells whether a role or group was given in Keystone.
func isOwnMembership(u *iam.User, rec *iam.Imported, id iam.ID) bool {
	t, isRecorded := u.RecordedTerms(id)
	isInRow := slices.ContainsFunc(rec.Memberships, func(t iam.MembershipTerms) bool { return t.ID == id })
	return isRecorded && t.Source != iam.SourceImport && !isInRow
}

func (b *importing) omits(field string) bool { return slices.Contains(b.batch.Omitted, field) }

// learnLists completes the record of an earlier release from an unchanged list.
func (b *importing) learnLists(row *ImportedUser, m *userMerge) {
	for _, k := range membershipKinds {
		if k.isRecorded(&m.rec) || m.changed.has(k.field) || b.omits(k.name) || !b.followsLists() {
			continue
		}

		if ids := b.given(k.kind, k.names(row)); len(ids) == len(standIns(k.kind, k.names(row))) {
			k.record(&m.rec, ids)
		}
	}
}

// listChange is a changed list of roles or groups.
type listChange struct {
	membershipKind
	was, now []iam.ID
}

// followLists replaces each changed list in u with the stored one, plus the source's additions and minus its removals.
// It returns the changes for recordLists.
func (b *importing) followLists(u *iam.User, old iam.User, row *ImportedUser, m *userMerge) (changes []listChange) {
	if !b.followsLists() {
		b.keepOwnMemberships(u, old, m)
		return nil
	}

	m.rec.Given = nil
	for _, k := range membershipKinds {
		if !m.changed.has(k.field) {
			continue
		}

		had, was, now := *k.held(&old), k.lastListed(&m.was, &old), *k.held(u)
		added, removed := iam.Without(now, was), commonIDs(had, iam.Without(was, now))

		switch isKnown := !old.ID.IsZero(); {
		case isKnown && (row.AddsOnly || b.omits(k.name)):
			b.noteSkippedRemovals(k, removed)
			m.rec.SetMark(k.field, m.was.Mark(k.field))
			removed = nil
		case k.kind == iam.ImportRole && b.rolesForImported().imported && !slices.Contains(now, m.rec.DefaultRole):
			removed = append(removed, m.rec.DefaultRole) // giveDefaultRole chooses again
			fallthrough
		default:
			changes = append(changes, listChange{k, was, now})
		}

		*k.held(u) = b.withMemberships(k, iam.Without(had, removed), added)
	}
	return changes
}

func (b *importing) withMemberships(k membershipKind, has, added []iam.ID) []iam.ID {
	all := iam.SortedIDs(slices.Concat(has, added))
	if k.kind == iam.ImportGroup && len(all) > iam.MaxGroupsOfUser {
		b.note(k.name, "the new groups were left out, because the user would be in too many groups")
		return has
	}
	return all
}

func (b *importing) noteSkippedRemovals(k membershipKind, ids []iam.ID) {
	nameOf := roleName(b.tx)
	if k.kind == iam.ImportGroup {
		nameOf = groupName(b.tx)
	}

	for _, id := range ids {
		b.noteRule(iam.RuleSkippedRemoval, k.name, "the user keeps the "+k.kind.String()+" "+nameOf(id)+
			", because the file has under half of the import's people")
	}
}

// recordLists stores the changed lists, once u is final. An addition that was withheld stays an addition.
func (b *importing) recordLists(changes []listChange, old, u *iam.User, rec *iam.Imported) {
	for _, c := range changes {
		isWithheld := func(id iam.ID) bool { return !slices.Contains(c.was, id) && !u.IsMember(id) }
		listed := slices.DeleteFunc(slices.Clone(c.now), isWithheld)

		// The end of a doubt or a pause must not give back what was taken in Keystone.
		for _, id := range iam.Without(c.was, c.now) {
			if !id.IsZero() && !old.IsMember(id) && (b.takesRest || b.records.Of(c.kind, id).Missing) {
				listed = append(listed, id)
			}
		}

		if b.takesRest { // the next valid row decides, whatever it lists
			rec.SetMark(c.field, iam.Mark{})
		}
		c.record(rec, listed)
	}
}

// forgetListedRole makes a role that the import has deleted an addition, in case it returns under the same ID.
func (b *importing) forgetListedRole(user, role iam.ID) {
	if rec, known := b.known(iam.ImportUser, user); known && slices.Contains(rec.ListedRoles, role) {
		ofRoles.record(&rec, without(rec.ListedRoles, role))
		b.remember(rec)
	}
}

func commonIDs(a, b []iam.ID) []iam.ID { return iam.Without(a, iam.Without(a, b)) }
