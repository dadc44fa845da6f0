package importmerge

import (
	"fmt"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// readKeys reads the paused and the exported rows of a request.
func (s Service) readKeys(r api.ImportRequest, batch *fsm.ImportBatch) (err error) {
	if !s.State.CommandVersion().Has(iam.SixImportRules) {
		if len(r.Exported) > 0 {
			return iam.Errorf(iam.Conflict, "An export can be recorded only after all nodes have been upgraded.")
		}
		return nil // a sync must go on. The holders of a missing role still lose it through their rows
	}

	if batch.Paused, err = parseKeys("paused", r.Paused); err != nil {
		return err
	}

	batch.Exported, err = parseKeys("exported", r.Exported)
	return err
}

func parseKeys(field string, rows []api.ImportDeleted) (keys []fsm.ImportedKey, err error) {
	for i, row := range rows {
		id, err := iam.ParseID(row.ID)
		if err != nil {
			return nil, iam.Invalid(fmt.Sprintf("%s[%d].id", field, i), "must be a UUID")
		}

		kind := iam.ImportKind(max(0, slices.Index(iam.ImportKinds[:], row.Kind)))
		keys = append(keys, fsm.ImportedKey{Kind: kind, ID: id})
	}
	return keys, nil
}
