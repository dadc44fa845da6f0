package export

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

var posixKind = Kind[iam.PosixIdentity]{
	page: (*store.Reader).PosixRows,
	ID:   func(p *iam.PosixIdentity) iam.ID { return p.Owner },
}

func (s *State) formerPosixRows(yield func([]any) bool) {
	for p := range posixKind.All(s) {
		former := p.Former()
		if len(former.Names)+len(former.Numbers) == 0 {
			continue
		}

		row := api.ImportFormerPosix{ID: p.Owner.String(), IsGroup: p.IsGroup}
		for _, digest := range former.Names {
			row.NameDigests = append(row.NameDigests, digest.String())
		}

		for _, number := range former.Numbers {
			row.Numbers = append(row.Numbers, int64(number))
		}

		if !yield([]any{[16]byte(p.Owner), schema.JSONText(row)}) {
			return
		}
	}
}

func (e *exporter) writeFormerPosix(ctx context.Context) error {
	return e.writeIfNeeded(ctx, schema.FormerPosixTarget, "id uuid PRIMARY KEY, details text NOT NULL", e.change.now.formerPosixRows)
}
