//go:build clusters

package source_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// TestEveryKindIsListed fails for a kind of row or a table that an import or a sync would miss.
func TestEveryKindIsListed(t *testing.T) {
	for _, name := range iam.ImportKinds[1:] {
		if !slices.ContainsFunc(schema.SendOrder, func(s *schema.Table) bool { return s.Kind == name }) {
			t.Errorf("the cluster imports the kind %s, which rowKinds lacks", name)
		}
	}

	for field := range reflect.TypeFor[api.ImportRequest]().Fields() {
		if field.Type.Kind() != reflect.Slice || field.Type.Elem().Kind() != reflect.Struct {
			continue
		}

		var r api.ImportRequest
		reflect.ValueOf(&r).Elem().FieldByIndex(field.Index).Set(reflect.MakeSlice(field.Type, 1, 1))

		if source.RowsIn(&r) != 1 {
			t.Errorf("%d kinds in rowKinds fill ImportRequest.%s", source.RowsIn(&r), field.Name)
		}
	}

	for _, shape := range schema.Tables {
		shape.RowKind() // panics for a table that belongs to no kind
	}
}
