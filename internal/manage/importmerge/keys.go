package importmerge

import (
	"fmt"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// readKeys reads the paused and the exported rows of a request.
func readKeys(r api.ImportRequest, batch *fsm.ImportBatch) (err error) {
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
