package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A scope, role or group whose row is gone is paused: it loses what the import gave it, and keeps the rest. Its
// imported holders lose it through their own rows. It comes back whole with a row that has its ID or its name.

func canBePaused(kind iam.ImportKind) bool {
	return kind == iam.ImportScope || kind == iam.ImportRole || kind == iam.ImportGroup
}

// idNamed returns the ID of the scope, role or group with a name, or zero.
func idNamed(r *store.Reader, kind iam.ImportKind, name string) iam.ID {
	switch kind {
	case iam.ImportScope:
		scope, _ := r.ScopeByName(name)
		return scope.ID
	case iam.ImportRole:
		role, _ := r.RoleByName(name)
		return role.ID
	}

	group, _ := r.GroupByName(name)
	return group.ID
}

// given returns the IDs for iam.Imported.Given.
func (b *importing) given(kind iam.ImportKind, names []string) (ids []iam.ID) {
	if b.m.Version.Predates(iam.SixImportRules) {
		return nil
	}

	for _, name := range names {
		if id := idNamed(&b.tx.Reader, kind, name); !id.IsZero() {
			ids = append(ids, id)
		}
	}
	return distinct(ids)
}

// recordGiven completes the record of an unchanged row, which may be from an earlier release.
func (b *importing) recordGiven(rec iam.Imported, given []iam.ID) {
	if !slices.Equal(given, rec.Given) {
		rec.Given = given
		b.remember(rec)
	}
}

// ownScopes returns the scopes that a role or client has got in Keystone, which outlast a change of its row. If the
// record does not say which scopes the import gave, the row replaces them all.
func (b *importing) ownScopes(scopes []iam.ID, rec iam.Imported, part int) []iam.ID {
	var noScopes columnGroups
	noScopes.add()

	isRecorded := len(rec.Given) > 0 || markAt(rec.Marks, part) == markAt(noScopes.marks, 0)
	if !isRecorded || b.m.Version.Predates(iam.SixImportRules) {
		return nil
	}
	return iam.Without(scopes, rec.Given)
}

// keepOwnMemberships keeps the roles and groups that a user has got in Keystone, if their row has changed only because
// others were paused or have returned. A database that lists none for the user is like a pause, because a reload
// empties the table of members first. Any other change of the row's roles or groups replaces them.
// This is the rule until iam.ImportsFollowEachMembership.
func (b *importing) keepOwnMemberships(u *iam.User, old iam.User, m *userMerge) {
	rec := &m.rec
	isOwn := func(id iam.ID) bool { return isOwnMembership(&old, rec, id) }

	keep := func(kind iam.ImportKind, had, has []iam.ID) []iam.ID {
		gone := without(iam.Without(had, has), rec.DefaultRole) // see giveDefaultRole
		lost := slices.DeleteFunc(slices.Clone(gone), isOwn)
		gained := iam.Without(has, had)
		isOtherChange := lacks(rec.Given, gained) ||
			slices.ContainsFunc(lost, func(id iam.ID) bool { return !b.records.Of(kind, id).Missing })

		if len(has) == 0 && len(gone) > len(lost) && !b.users.isPartial {
			// The last row may have listed the default role too.
			for _, listed := range [][]iam.ID{lost, iam.Without(had, iam.Without(gone, lost))} {
				if b.listedBefore(m, kind, listed) {
					lost, isOtherChange = listed, false
					break
				}
			}
		}

		if !b.takesRest { // a row that is held back gains nothing yet
			rec.Given = iam.Without(rec.Given, gained)
		}
		if isOtherChange || len(lost)+len(gained) == 0 {
			return has
		}

		rec.Given = distinct(slices.Concat(rec.Given, lost))
		return distinct(slices.Concat(has, iam.Without(gone, lost)))
	}

	u.Roles = keep(iam.ImportRole, old.Roles, u.Roles)
	u.Groups = keep(iam.ImportGroup, old.Groups, u.Groups)
}

// listedBefore tells whether the user's last row had exactly these roles or groups. If it had others too, the source
// may be taking away one that was first given in Keystone.
func (b *importing) listedBefore(m *userMerge, kind iam.ImportKind, ids []iam.ID) bool {
	var row ImportedUser
	field, names, nameOf := goName.Roles, &row.Roles, roleName(b.tx)
	if kind == iam.ImportGroup {
		field, names, nameOf = goName.Groups, &row.Groups, groupName(b.tx)
	}

	for _, id := range ids {
		*names = append(*names, nameOf(id))
	}

	was := m.was
	return !markUser(&was, m.fields, row).has(field)
}

func (b *importing) pause(key ImportedKey) {
	if key.Kind == iam.ImportAPIKey {
		b.pauseMissingKey(key.ID)
		return
	}

	rec, known := b.known(key.Kind, key.ID)
	if !known || rec.Missing {
		return
	}

	taken, err := b.changeGiven(rec, iam.Without)
	if err != nil {
		b.refuse(key.Kind, key.ID, "id", "the row is gone, but the group stays as it is: "+refusalText(err))
		return
	}

	rec.Missing = true
	rec.Given = taken
	b.remember(rec)

	b.out.Revoked = b.out.Revoked || len(taken) > 0
	b.note("id", "the row is gone, so this "+key.Kind.String()+" is paused until the row returns")
	b.done(key.Kind, key.ID, iam.ImportUpdated)
}

// resume is known for a scope, role or group. If that is paused, it first gets back what it has lost, so that the row
// is merged as if it had never been gone.
func (b *importing) resume(kind iam.ImportKind, id iam.ID, name string) (rec iam.Imported, known bool) {
	rec, known = b.known(kind, id)
	paused := rec
	if !known {
		paused = b.records.Of(kind, idNamed(&b.tx.Reader, kind, name))
	}
	if !paused.Missing {
		return rec, known
	}

	rec = b.moveRecord(paused, id)
	rec.Missing = false
	giveBack := func(has, given []iam.ID) []iam.ID { return distinct(slices.Concat(has, given)) }
	if _, err := b.changeGiven(rec, giveBack); err != nil { // the merge tries again, and says why it can't
		rec.Marks = withMarksOf(rec.Marks, nil, groupRolesPart, groupParentsPart)
	}

	b.remember(rec)
	return rec, true
}

// moveRecord gives a record another ID at the source. The caller stores it.
func (b *importing) moveRecord(rec iam.Imported, id iam.ID) iam.Imported {
	if rec.ID == id {
		return rec
	}

	b.tx.DeleteImported(rec.Kind, rec.ID)
	rec.Here = rec.Local()
	rec.ID = id
	if rec.Here == id {
		rec.Here = iam.ID{}
	}
	return rec
}

// changeGiven takes rec.Given from a role or group, or gives it back. It returns the IDs that were taken.
func (b *importing) changeGiven(rec iam.Imported, change func(has, given []iam.ID) []iam.ID) ([]iam.ID, error) {
	var taken []iam.ID
	changed := func(has []iam.ID, kind iam.ImportKind) []iam.ID {
		isAbsent := func(id iam.ID) bool { return !b.exists(ImportedKey{kind, id}) }
		now := change(has, slices.DeleteFunc(slices.Clone(rec.Given), isAbsent))
		taken = append(taken, iam.Without(has, now)...)
		return now
	}

	if old, exists := b.tx.Role(rec.Local()); exists && !old.Fed && !fixed(b.tx, old.Name) {
		role := old
		role.Scopes = changed(old.Scopes, iam.ImportScope)
		if !slices.Equal(role.Scopes, old.Scopes) {
			role.Version = b.m.Index
			b.tx.PutRole(role)
			b.auditRole(old, role)
		}
	}

	if old, exists := b.tx.Group(rec.Local()); exists && !old.Fed {
		g := old
		g.Roles = changed(old.Roles, iam.ImportRole)
		g.Parents = changed(old.Parents, iam.ImportGroup)
		if !slices.Equal(g.Roles, old.Roles) || !slices.Equal(g.Parents, old.Parents) {
			g.Version = b.m.Index
			if err := replaceGroup(b.tx, b.m, old, g); err != nil {
				return nil, err
			}
			b.auditGroup(old, g)
		}
	}
	return taken, nil
}

// ImportRecords finds a source's records of scopes, roles and groups by their IDs in this cluster.
type ImportRecords struct {
	*store.Reader
	Source string // "" for all sources
	// elsewhere has the IDs at the source of the records that have another ID here, once their kind is read.
	elsewhere map[iam.ImportKind]map[iam.ID]iam.ID
}

// Of returns the zero record if the source has none. If a row has taken over from another, the later one counts.
func (l *ImportRecords) Of(kind iam.ImportKind, local iam.ID) iam.Imported {
	if local.IsZero() {
		return iam.Imported{}
	}
	if l.elsewhere[kind] == nil {
		l.read(kind)
	}

	for _, id := range []iam.ID{l.elsewhere[kind][local], local} {
		if rec, _ := l.Imported(kind, id); l.has(rec) && rec.Local() == local {
			return rec
		}
	}
	return iam.Imported{}
}

func (l *ImportRecords) has(rec iam.Imported) bool { return l.Source == "" || rec.Source == l.Source }

func (l *ImportRecords) read(kind iam.ImportKind) {
	const page = 1000

	ids := map[iam.ID]iam.ID{}
	all := l.ImportedRows(kind, iam.ID{}, page)
	for ; len(all) > 0; all = l.ImportedRows(kind, all[len(all)-1].ID, page) {
		for i := range all {
			if l.has(all[i]) && !all[i].Here.IsZero() {
				ids[all[i].Here] = all[i].ID
			}
		}
	}

	if l.elsewhere == nil {
		l.elsewhere = map[iam.ImportKind]map[iam.ID]iam.ID{}
	}
	l.elsewhere[kind] = ids
}

// SkipTakenOver spares the scopes, roles and groups that the source has created again under new IDs, when their old
// rows are paused or deleted. It returns a note about each skipped deletion. The proposer calls it.
func (c *ImportBatch) SkipTakenOver(r *store.Reader) (notes []ImportNote) {
	records := ImportRecords{Reader: r, Source: c.Source}
	isTakenOver := func(key ImportedKey) bool {
		if !canBePaused(key.Kind) {
			return false
		}

		_, hasRecord := r.Imported(key.Kind, key.ID)
		successor := records.Of(key.Kind, key.ID)
		return !successor.Here.IsZero() && (!successor.Missing || !hasRecord)
	}

	c.Paused = slices.DeleteFunc(c.Paused, isTakenOver)
	c.Deleted = slices.DeleteFunc(c.Deleted, func(key ImportedKey) bool {
		if !isTakenOver(key) {
			return false
		}

		notes = append(notes, ImportNote{
			Kind:    key.Kind,
			ID:      key.ID,
			Outcome: iam.ImportUnchanged,
			Field:   "id",
			Reason:  keptHere(key.Kind) + "The source has created it again under a new ID",
		})
		return true
	})
	return notes
}

// deleteInTheWayOfRenames deletes the paused roles and groups whose names the source has given to other known rows.
func (c *ImportBatch) deleteInTheWayOfRenames(r *store.Reader) {
	records := ImportRecords{Reader: r, Source: c.Source}
	var rows []ImportedKey
	var names []string
	for i := range c.Roles {
		rows = append(rows, ImportedKey{iam.ImportRole, c.Roles[i].Role.ID})
		names = append(names, c.Roles[i].Role.Name)
	}

	for i := range c.Groups {
		rows = append(rows, ImportedKey{iam.ImportGroup, c.Groups[i].Group.ID})
		names = append(names, c.Groups[i].Group.Name)
	}

	for i, row := range rows {
		rec, _ := r.Imported(row.Kind, row.ID)
		holder := idNamed(r, row.Kind, names[i])
		if rec.Source != c.Source || holder == rec.Local() || !rowExists(r, ImportedKey{row.Kind, rec.Local()}) {
			continue
		}

		paused := records.Of(row.Kind, holder)
		key := ImportedKey{row.Kind, paused.ID}
		if paused.Missing && !slices.Contains(rows, key) && !slices.Contains(c.Deleted, key) {
			c.Deleted = append(c.Deleted, key)
		}
	}
}
