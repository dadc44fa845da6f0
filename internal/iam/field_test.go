package iam_test

import (
	"reflect"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

func checkClassified[R any](t *testing.T, table iam.Fields[R]) {
	t.Helper()
	var declared, classified []string
	for _, f := range reflect.VisibleFields(reflect.TypeFor[R]()) {
		if !f.Anonymous {
			declared = append(declared, f.Name)
		}
	}

	isClient := reflect.TypeFor[R]() == reflect.TypeFor[iam.Client]()
	for _, f := range table {
		classified = append(classified, f.Go)
		if isClient && (f.Loss != 0 || f.Weigh != nil) && f.Needs == (iam.Need{}) {
			t.Errorf("%s revokes tokens, and takes no right", f.Go)
		}
	}

	if missing, stale := iam.Without(declared, classified), iam.Without(classified, declared); len(missing)+len(stale) > 0 {
		t.Errorf("the table for %s lacks %v, and names %v that do not exist", reflect.TypeFor[R](), missing, stale)
	}
}

func TestEveryFieldIsClassified(t *testing.T) {
	checkClassified(t, iam.UserFields)
	checkClassified(t, iam.ClientFields)
	checkClassified(t, iam.RoleFields)
	checkClassified(t, iam.GroupFields)
	checkClassified(t, iam.ScopeFields)
	checkClassified(t, iam.ProviderFields)
	checkClassified(t, iam.WebhookFields)
	checkClassified(t, iam.SettingsFields)
}
