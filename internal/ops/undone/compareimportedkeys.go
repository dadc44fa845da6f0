package undone

import (
	"cmp"
	"math"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The chosen state knows nothing of an API key that was imported later. If such a key has ended since, the next import
// would bring it back.

// noteLaterKey remembers the name of a key that the chosen state lacks, and who has deleted it.
func (s *step) noteLaterKey(row store.RowChange) {
	id := idAt(row, 0)
	change := s.laterKeys[id]
	if row.Data == nil {
		change.Actor, change.At = s.actor, s.at
	} else {
		change = iam.UndoneChange{Detail: "imported " + titleOfKey(decode[iam.APIKey](s, row))}
	}

	s.laterKeys[id] = change
}

// HasSeenLaterKeys tells whether an entry has written an API key that the chosen state lacks.
func (c *Comparison) HasSeenLaterKeys() bool { return len(c.laterKeys) > 0 }

// compareImportedKeys finds the keys that were imported after the chosen state, and have ended.
func (s *step) compareImportedKeys(now *store.Reader) {
	for _, rec := range now.ImportedRows(iam.ImportAPIKey, iam.ID{}, math.MaxInt) {
		key := credentialKey{slot: iam.SlotImportedKey, item: rec.ID}
		_, isFound := s.ended[key]
		_, wasImported := s.was.Imported(rec.Kind, rec.ID)
		k, isStored := now.APIKey(rec.Here)
		isKept := isStored && !k.Rotated && !hasEnded(now, k, s.at)
		if isFound || wasImported || isKept {
			continue
		}

		last := s.laterKeys[rec.Here]
		f := s.newFinding(subject{kind: iam.SubjectCluster, name: rec.Source}, iam.UndoneChange{
			Kind:   iam.UndoneCredential,
			Slot:   iam.SlotImportedKey,
			Item:   rec.ID,
			Detail: cmp.Or(last.Detail, "imported API key"),
		})

		f.Actor, f.At = last.Actor, cmp.Or(last.At, f.At)
		s.ended[key] = f
	}
}
