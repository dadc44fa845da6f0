//go:build clusters

package verify

import (
	"testing"

	"github.com/keystone-auth/keystone/importer/schema"
)

func TestEveryKindIsCompared(t *testing.T) {
	for _, shape := range schema.SendOrder {
		if comparisons[shape] == nil && shape != schema.Tokens {
			t.Errorf("nothing compares %s", shape.Name)
		}
	}
}
