//go:build clusters

package importer_test

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/fill"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// TestRoundTrip: what is imported is the same as at the source, an export of it is the same as the cluster, and a
// cluster that is made of the export is the same again, down to the secrets that the first one made.
func TestRoundTrip(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	if _, err := fill.Into(t.Context(), database, fill.Options{Users: 1000, Roles: 50, Clients: 50, Messy: true, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	first := testnode.New(t)
	source := fromKeycloak(t, database)
	report, err := source.Import(t.Context(), testimport.Options(t, first))
	if err != nil {
		t.Fatal(err)
	}
	v, err := verify.Run(t.Context(), source, testimport.SnapshotOf(first), verify.Options{Name: "old", Most: 1000})
	if err != nil {
		t.Fatal(err)
	}
	var missing int64
	for _, k := range v.Kinds {
		missing += k.OnlyAtSource + k.Unrepresentable
		if k.Different+k.OnlyInCluster > 0 || k.Same == 0 {
			t.Errorf("%+v", k)
		}
	}
	if missing != int64(report.Sum().Refused) || missing == 0 {
		t.Errorf("%d rows are missing, and the import refused %d", missing, report.Sum().Refused)
	}
	for _, d := range v.Differences {
		if d.What != verify.OnlyAtSource && d.What != verify.Unrepresentable {
			t.Errorf("%+v", d)
		}
	}

	ours, err := first.Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: "made-here",
		Name:     "Made here",
		Scopes:   []string{"read:profile"},
		SignIn: api.SignIn{
			RedirectURIs:         []string{"https://shop.example/cb"},
			RequestableScopes:    []string{"openid"},
			RequirePKCE:          new(false),
			BackchannelLogoutURI: "https://shop.example/out",
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	person, err := first.Operator().CreateUser(t.Context(), api.CreateUserRequest{
		Username: "reachable",
		Email:    "r@example.org",
		Password: "Tr0ub4dor&3xyz",
		ProfileChange: api.ProfileChange{
			Phone:         new("+4930123456"),
			PhoneVerified: new(true),
			Locale:        new("de-AT"),
			Attributes:    &map[string]string{"desk": `7 "left"`},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	exported := testpostgres.Database(t)
	if _, err := export.Run(t.Context(), exported, testimport.SnapshotOf(first), export.Options{Apps: first.Operator()}); err != nil {
		t.Fatal(err)
	}
	if v := testimport.Compare(t, exported, first, verify.Options{Strict: true}); !v.Same {
		t.Errorf("the export: %+v", v)
	}

	second := testnode.New(t)
	if report, err = testimport.Open(t, exported).Import(t.Context(), testimport.Options(t, second)); err != nil || report.Sum().Refused > 0 {
		t.Fatalf("%v: %+v", err, report)
	}
	if v := testimport.Compare(t, exported, second, verify.Options{}); !v.Same {
		t.Errorf("the second cluster: %+v", v)
	}
	if _, err := second.Client().ServiceToken(t.Context(), api.ServiceTokenRequest{ClientID: "made-here", ClientSecret: ours.ClientSecret}); err != nil {
		t.Errorf("the secret that the first cluster made: %v", err)
	}

	if c, err := second.Operator().ClientByID(t.Context(), "made-here"); err != nil || c.FirstParty || c.RequirePKCE ||
		!slices.Equal(c.RedirectURIs, ours.RedirectURIs) || !slices.Equal(c.RequestableScopes, ours.RequestableScopes) || c.BackchannelLogoutURI != ours.BackchannelLogoutURI {
		t.Errorf("%v: the application is %+v, and was %+v", err, c, ours)
	}
	if u, err := second.Operator().User(t.Context(), "reachable"); err != nil || !reflect.DeepEqual(u.Profile, person.Profile) || !u.PhoneVerified {
		t.Errorf("%v: the profile is %+v, and was %+v", err, u.Profile, person.Profile)
	}

	again := testpostgres.Database(t)
	if _, err := export.Run(t.Context(), again, testimport.SnapshotOf(second), export.Options{}); err != nil {
		t.Fatal(err)
	}
	for table, columns := range map[string]string{
		"users": "*", "service_clients": "*", "user_roles": "user_id, (SELECT name FROM roles WHERE id = role_id)",
		"service_client_scopes": "service_client_id, (SELECT name FROM scopes WHERE id = scope_id)",
		"role_scopes":           "(SELECT name FROM roles WHERE id = role_id), (SELECT name FROM scopes WHERE id = scope_id)",
		"roles":                 "name, description", "scopes": "name, description, resource", "refresh_tokens": "*",
	} {
		if diff := cmp.Diff(lines(t, exported, table, columns), lines(t, again, table, columns)); diff != "" {
			t.Errorf("%s after a second round (-first +second):\n%s", table, diff)
		}
	}
	checkApps(t, exported, second)
	checkNoApps(t, exported, testimport.SnapshotOf(first))
}

// lines are the rows of a table as text.
func lines(t *testing.T, database, table, columns string) (all []string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close(context.Background()) }()

	rows, err := conn.Query(t.Context(), fmt.Sprintf("SELECT x::text FROM (SELECT %s FROM %s) x ORDER BY 1", columns, table))
	if err != nil {
		t.Fatal(err)
	}
	if all, err = pgx.CollectRows(rows, pgx.RowTo[string]); err != nil {
		t.Fatalf("%s: %v", table, err)
	}
	return all
}
