package importmerge

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// keepDisabledByOtherColumns keeps a user disabled if an earlier file disabled them in a column that this file lacks.
func (p *partialBatch) keepDisabledByOtherColumns(u *api.ImportUser, stored iam.User, record iam.Imported) {
	if stored.Active || !fsm.WasDisabledAtSource(record) {
		return
	}
	if !p.sourceHas["is_active"] {
		u.DisabledBy = record.DisabledBy
		return
	}
	if p.StatusColumns == nil {
		return
	}

	causes := record.DisabledBy
	if len(causes) == 0 {
		causes = []string{api.UnknownStatusColumn}
	}

	columns := p.StatusColumns
	if u.NullStatus {
		columns = iam.Without(columns, []string{api.UnknownStatusColumn})
	}

	absent := iam.Without(causes, columns)
	if len(absent) == 0 {
		return
	}

	if u.Active {
		p.notes = append(p.notes, api.ImportNote{
			Kind:    "user",
			ID:      u.ID,
			Outcome: api.ImportKept,
			Field:   "is_active",
			Reason: "the user stays disabled, because an earlier file disabled them in " + describeColumns(absent) +
				". To enable them, add a column is_active with yes, or run keystone user enable USER",
		})
	}

	if u.Active || iam.EndsLater(stored.DisabledUntil, iam.TimeOf(u.DisabledUntil)) {
		u.DisabledUntil = stored.DisabledUntil.Std()
	}

	u.Active = false
	u.DisabledBy = slices.Concat(absent, u.DisabledBy)
}

func describeColumns(names []string) string {
	if slices.Contains(names, api.UnknownStatusColumn) {
		return "another column"
	}
	return "a column that this file lacks (" + strings.Join(names, ", ") + ")"
}

// tidyStatusColumns returns the names as they are stored. Too many count as one unknown column.
func tidyStatusColumns(names []string) []string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if iam.CheckStatusColumns(names) != nil {
		return []string{api.UnknownStatusColumn}
	}
	return names
}
