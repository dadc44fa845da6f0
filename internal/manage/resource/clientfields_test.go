package resource_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/test/testorg"
)

// TestPlainFieldsAgreeInImportAPIAndExport sets one field at a time, so it finds a line of the list that is missing or mixes up two fields.
func TestPlainFieldsAgreeInImportAPIAndExport(t *testing.T) {
	converted := []string{"AllowedRoles", "AllowedGroups", "TokenRoles", "ServiceRoles", "SudoGroup", "PasskeyOrigins", "Organization"}
	const text = "GET /trades=read:trades" // which is also a route
	samples := []any{true, int64(7), text, []string{text}}
	org := testorg.New(t)
	for _, f := range reflect.VisibleFields(reflect.TypeFor[api.ClientDetails]()) {
		i := slices.IndexFunc(samples, func(sample any) bool { return reflect.TypeOf(sample) == f.Type })
		if _, inAPI := reflect.TypeFor[api.ClientSpec]().FieldByName(f.Name); !inAPI || i < 0 || slices.Contains(converted, f.Name) {
			continue
		}

		var details api.ClientDetails
		var c iam.Client
		reflect.ValueOf(&details).Elem().FieldByName(f.Name).Set(reflect.ValueOf(samples[i]))
		resource.ImportPlainFields(&c, details)

		if exported := resource.ExportPlainFields(&c); !reflect.DeepEqual(exported, details) {
			t.Errorf("%s is exported as %+v", f.Name, exported)
		}

		org.Read(func(m access.Moment) {
			shown := reflect.ValueOf(resource.ClientSpec(m.State, c)).FieldByName(f.Name).FieldByName("Value").Interface()
			if !reflect.DeepEqual(shown, samples[i]) {
				t.Errorf("the API shows %s as %v, want %v", f.Name, shown, samples[i])
			}
		})
	}
}
