package fsm

import "github.com/keystone-auth/keystone/internal/iam"

// takeExported follows an export into the source of this import. The source has the row now, even if it was created
// here, so the import must notice when it goes missing. The marks describe values that the export has overwritten: with
// them, a change back to such a value would go unnoticed. So the next row is merged like a first one.
func (b *importing) takeExported(key ImportedKey) {
	rec, hasRecord := b.tx.Imported(key.Kind, key.ID)
	if !b.exists(key) || (hasRecord && rec.Source != b.batch.Source) {
		return
	}

	if canBePaused(key.Kind) {
		if former := b.records.Of(key.Kind, key.ID); !former.ID.IsZero() {
			rec = b.moveRecord(former, key.ID)
		} else {
			rec.Adopted = true
		}
	}

	rec.Kind = key.Kind
	rec.ID = key.ID
	rec.Marks = nil
	rec.Given = nil
	rec.Fields = nil

	if basic := basicFields[key.Kind]; basic != nil {
		rec.Details, rec.FieldMarks, rec.ExternalIDMark = nil, nil, nil
		for _, field := range basic {
			rec.SetMark(field, iam.Mark{})
		}
	}

	if u, isUser := b.tx.User(key.ID); isUser && b.followsLists() {
		ofRoles.record(&rec, u.Roles)
		ofGroups.record(&rec, u.Groups)
	}

	if key.Kind == iam.ImportClient { // without this mark, the client would count as disabled by the import
		c, _ := b.tx.Client(key.ID)
		rec.SetMark(goName.Active, markOfFlag(c.Active))
	}

	b.remember(rec)
}

var basicFields = map[iam.ImportKind][]string{iam.ImportUser: basicUserFields, iam.ImportClient: basicClientFields}
