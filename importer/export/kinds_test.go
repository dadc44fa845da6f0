//go:build clusters

package export

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/importer/schema"
)

func TestEveryKindIsExported(t *testing.T) {
	written := []*schema.Table{schema.FormerPosix, schema.Groups, schema.APIKeys} // see wholeTables
	for _, g := range groups {
		if g.targets[0] == schema.SessionsTarget { // a session is valid only in the cluster that created it
			continue
		}

		kind := schema.Find(g.targets[0].Name).RowKind()
		written = append(written, kind.Table)
		for _, table := range g.targets {
			isRead := slices.Contains(kind.Beside, table) || (schema.Find(table.Name) != nil && schema.Find(table.Name).RowKind() == kind)
			if !isRead {
				t.Errorf("an export writes %s, which no import reads", table.Name)
			}
		}
	}

	for _, shape := range schema.SendOrder {
		if !slices.Contains(written, shape) {
			t.Errorf("no export writes %s", shape.Name)
		}
	}
}

// UserRows is for the tests outside this package.
var UserRows = userRows
