package fsm

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The parts of a scope and of a role.
const (
	partName = iota
	partText
	partScopes // of a role
)

// scope imports a scope. It is merged with a local scope of the same name, because tokens and references identify scopes by name.
func (b *importing) scope(s iam.Scope) {
	if !b.makeRoomForScope(s) {
		return
	}

	p := partsOfScope(s)
	rec, known := b.resume(iam.ImportScope, s.ID, s.Name)
	here, exists := b.tx.ScopeByName(s.Name)
	marks := scopeDetails.marks(&s)
	was := rec
	texts := b.markTextsOfScope(&rec, s)
	if known && exists && here.ID == rec.Local() && p.same(rec.Marks) && bytes.Equal(marks, rec.Details) {
		if !bytes.Equal(was.Fields, rec.Fields) {
			b.remember(rec)
		}
		b.done(iam.ImportScope, s.ID, iam.ImportUnchanged)
		return
	}

	if b.refusesFed(iam.ImportScope, s.ID, here.Fed) {
		return
	}

	if !exists {
		local := s.ID
		if known {
			local = rec.Local()
		}

		if _, other := b.tx.Scope(local); other {
			b.refuse(iam.ImportScope, s.ID, "name", "a scope can't be renamed, because tokens contain its name: "+
				"create a new scope instead")
			return
		}

		if known {
			b.refuse(iam.ImportScope, s.ID, "id", deletedHereReason)
			return
		}
	}

	n := s
	if exists {
		n = here
		scopeDetails.merge(&n, &s, rec.Details, marks)
		if p.changed(rec.Marks, partText) && texts.has(goName.Description) {
			n.Description = mergedText(s.Description, here.Description, known)
		}
		if p.changed(rec.Marks, partText) && texts.has(goName.Resource) {
			n.Resource = mergedText(s.Resource, here.Resource, known)
		}
	}

	rec = adopt(rec, iam.ImportScope, s.ID, here.ID, known, exists)
	b.markTextsOfScope(&rec, s)
	n.CreatedAt, n.UpdatedAt = b.times(s.CreatedAt, s.UpdatedAt, here.CreatedAt, here.UpdatedAt)
	outcome := outcomeOf(exists, bytes.Equal(store.Encode(&here), store.Encode(&n)))
	if outcome != iam.ImportUnchanged {
		n.Version = b.m.Index
		b.tx.PutScope(n)
		b.scopes[n.Name] = n.ID
	}

	rec.Marks, rec.Details = p.marks, marks
	b.remember(rec)
	b.done(iam.ImportScope, s.ID, outcome)
}

// markTextsOfScope tells which of the two texts the source may have changed. They also share the mark partText.
func (b *importing) markTextsOfScope(rec *iam.Imported, s iam.Scope) changedFields {
	both := changedFields{goName.Description, goName.Resource}
	if b.m.Version.Predates(iam.SixImportRules) {
		return both
	}

	isUnmarked := hasOldMarks(*rec)
	rec.SetMark(goName.Name, iam.MarkOfText(s.Name)) // a record without any mark would count as old
	texts := map[string]string{goName.Description: s.Description, goName.Resource: s.Resource}
	return slices.DeleteFunc(both, func(field string) bool {
		return !updateMark(rec, field, iam.MarkOfText(texts[field])) && !isUnmarked
	})
}

// adopt maps a source row to its local row. A row that existed before the import is marked Adopted, so the import can't delete it.
func adopt(rec iam.Imported, kind iam.ImportKind, id, here iam.ID, known, exists bool) iam.Imported {
	if !known || (exists && rec.Local() != here) {
		rec = iam.Imported{Adopted: exists}
	}
	rec.Kind, rec.ID = kind, id
	if exists && here != id {
		rec.Here = here
	}
	return rec
}

// mergedText returns the source's text. On a row's first import, an empty text does not replace the local one.
func mergedText(theirs, here string, known bool) string {
	if theirs == "" && !known {
		return here
	}
	return theirs
}

func outcomeOf(exists, same bool) string {
	switch {
	case !exists:
		return iam.ImportCreated
	case same:
		return iam.ImportUnchanged
	}
	return iam.ImportUpdated
}

// times returns a row's creation and update times. It keeps a local creation time, and otherwise uses the source's. The
// update time is never earlier than a local change. The command's time replaces a time that neither side has.
func (b *importing) times(created, updated, hereCreated, hereUpdated iam.Time) (iam.Time, iam.Time) {
	switch {
	case hereCreated != 0:
		created = hereCreated
	case created == 0:
		created = b.m.At
	}

	if updated == 0 && hereUpdated == 0 {
		updated = b.m.At
	}
	return created, max(updated, hereUpdated)
}

// role imports a role, and merges it with a local role of the same name. The source decides its scopes, except that the cluster's initial
// roles lose none. Otherwise an admin role from a system without Keystone's scopes would leave nobody able to administer the cluster.
func (b *importing) role(row ImportedRole) {
	r := row.Role
	p := partsOfRole(row)
	rec, known := b.resume(iam.ImportRole, r.ID, r.Name)
	if same, _ := b.tx.RoleByName(iam.Fold(r.Name)); same.BuiltIn && same.IsPermanent() && !r.BuiltIn && (!known || rec.Local() != same.ID) {
		b.renameBuiltInRole(same)
	}

	here, exists := b.roleHere(r, rec, known)
	marks := roleDetails.marks(&r)
	switch {
	case known && exists && here.ID == rec.Local() && p.same(rec.Marks) && bytes.Equal(marks, rec.Details):
		b.recordGiven(rec, b.scopesGivenBy(row, here, rec))
		b.done(iam.ImportRole, r.ID, iam.ImportUnchanged)
		return
	case b.refusesFed(iam.ImportRole, r.ID, here.Fed):
		return
	case known && !exists:
		b.refuse(iam.ImportRole, r.ID, "id", deletedHereReason)
		return
	case exists && here.Name != r.Name && (fixed(b.tx, here.Name) || !known || (rec.Adopted && !b.renamesAsSuccessor(rec, p))):
		b.refuse(iam.ImportRole, r.ID, "name", "the role keeps its name. An import can't rename a built-in role, "+
			"the default role, or a role that it did not create")
		row.Role.Name = here.Name
		b.takeRestOfRow(iam.ImportRole, r.ID, func() { b.role(row) })
		return
	}

	n := r
	if exists {
		n = here
		n.Name = r.Name
		roleDetails.merge(&n, &r, rec.Details, marks)
		if p.changed(rec.Marks, partText) {
			n.Description = mergedText(r.Description, here.Description, known)
		}
	}

	n.CreatedAt, n.UpdatedAt = b.times(r.CreatedAt, r.UpdatedAt, here.CreatedAt, here.UpdatedAt)
	n.Scopes = b.scopesOf(row, here, exists, rec, p)
	if b.narrows() {
		wanted := n
		n = iam.RoleFields.Narrow(here, wanted)
		marks = roleDetails.marksAfterRefusal(&here, &wanted, &n, rec.Details, marks)
		p.marks = withMarksOf(p.marks, rec.Marks, partText)
	}

	rec = adopt(rec, iam.ImportRole, r.ID, here.ID, known, exists)
	rec.Given = b.scopesGivenBy(row, here, rec)
	outcome := outcomeOf(exists, bytes.Equal(store.Encode(&here), store.Encode(&n)))
	if outcome != iam.ImportUnchanged {
		n.Version = b.m.Index
		b.tx.PutRole(n)
		b.auditRole(here, n)
		b.roles[here.Name], b.roles[n.Name] = iam.ID{}, n.ID
		b.out.Revoked = b.out.Revoked || lacks(n.Scopes, here.Scopes) || (exists && n.SecondFactor && !here.SecondFactor)
	}

	rec.Marks, rec.Details = p.marks, marks
	b.remember(rec)
	b.done(iam.ImportRole, r.ID, outcome)
}

// roleHere finds the local role with the same name, or else the role that has this id or was imported under it.
func (b *importing) roleHere(r iam.Role, rec iam.Imported, known bool) (iam.Role, bool) {
	if here, found := b.tx.RoleByName(r.Name); found {
		return here, true
	}
	if known {
		return b.tx.Role(rec.Local())
	}
	return b.tx.Role(r.ID)
}

func (b *importing) scopesOf(row ImportedRole, here iam.Role, exists bool, rec iam.Imported, p *columnGroups) []iam.ID {
	if exists && !p.changed(rec.Marks, partScopes) {
		return here.Scopes
	}

	scopes, all := b.scopesNamed(row.Scopes)
	if !all {
		p.forget(partScopes)
	}
	if exists && fixed(b.tx, here.Name) {
		scopes = distinct(append(scopes, here.Scopes...))
	}
	if rec.Local() == here.ID {
		scopes = distinct(append(scopes, b.ownScopes(here.Scopes, rec, partScopes)...))
	}
	if b.takesRest {
		return p.withoutAdditions(partScopes, scopes, here.Scopes)
	}
	return scopes
}

// scopesGivenBy returns a role's iam.Imported.Given. An importer whose source has no scopes repeats those of the role
// that has the row's name here. Such a row gives nothing.
func (b *importing) scopesGivenBy(row ImportedRole, here iam.Role, rec iam.Imported) []iam.ID {
	given := b.given(iam.ImportScope, row.Scopes)
	repeatsRole := !rec.Here.IsZero() && len(rec.Given) == 0 && slices.Equal(given, distinct(here.Scopes))
	if repeatsRole {
		return nil
	}
	return given
}

func partsOfScope(s iam.Scope) *columnGroups {
	p := &columnGroups{grow: true}
	p.add(s.Name)
	p.add(s.Description, s.Resource)
	p.add(moments(s.CreatedAt, s.UpdatedAt)...)
	return p
}

func partsOfRole(row ImportedRole) *columnGroups {
	p := &columnGroups{grow: true}
	p.add(row.Role.Name)
	p.add(row.Role.Description)
	p.add(row.Scopes...)
	p.add(moments(row.Role.CreatedAt, row.Role.UpdatedAt)...)
	return p
}
