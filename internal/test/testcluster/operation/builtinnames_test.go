//go:build system

package operation_test

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// ownNames is a cluster whose built-in roles nobody has used yet, and in which an application wants their names.
type ownNames struct {
	*testcluster.Cluster
	t        *testing.T
	operator *client.Client
}

func newOwnNames(t *testing.T) ownNames {
	c := testcluster.Start(t, 1)
	o := ownNames{c, t, c.Leader().Operator()}
	testwait.Poll(t, "the built-in roles are missing", func() error { return testcluster.ErrorOf(o.operator.Role(t.Context(), iam.RoleAuditReader)) })
	return o
}

func (o ownNames) must(_ any, err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

// requireNoRights signs in a new holder of the role, who must be unable to read or reset anybody.
func (o ownNames) requireNoRights(role string) {
	o.t.Helper()
	ctx := o.t.Context()
	o.CreateUser("agent", "user", role)
	o.CreateUser("colleague", "user")
	agent := o.Leader().Client().WithToken(testcluster.Login(o.t, o.Leader(), "agent").AccessToken)
	for _, err := range []error{testcluster.ErrorOf(agent.Users(ctx, client.UserQuery{})), testcluster.ErrorOf(agent.CreateSetupLink(ctx, "colleague", api.SetupLinkRequest{}))} {
		if client.CodeOf(err) != "insufficient_scope" {
			o.t.Errorf("a holder of the role %s gets %v", role, err)
		}
	}

	if found, err := o.operator.User(ctx, "agent"); err != nil || found.ProtectedBecause != "" {
		o.t.Errorf("the holder counts as an administrator: %q, %v", found.ProtectedBecause, err)
	}
}

func TestOwnRoleNamedSupport(t *testing.T) {
	testcluster.InParallel(t)
	for name, create := range map[string]func(ownNames){
		"script": func(o ownNames) { o.must(o.operator.CreateRole(o.t.Context(), api.RoleRequest{Name: iam.RoleSupport})) },
		"apply": func(o ownNames) {
			for range 2 {
				o.must(o.operator.Apply(o.t.Context(), api.ApplyRequest{Configuration: api.Configuration{Roles: []api.RoleSpec{{PatchRoleRequest: api.PatchRoleRequest{Name: api.To(iam.RoleSupport)}}}}}))
			}
		},
		"CSV": func(o ownNames) {
			o.must(o.operator.ImportFile(o.t.Context(), api.ImportFileRequest{FileName: "staff.csv", Content: []byte("username,roles\nann,support\n")}))
			if ann, err := o.operator.User(o.t.Context(), "ann"); err != nil || !slices.Contains(ann.Roles, iam.RoleSupport) {
				o.t.Errorf("ann has the roles %v, %v", ann.Roles, err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOwnNames(t)
			create(o)
			o.requireNoRights(iam.RoleSupport)
			if builtIn, err := o.operator.Role(t.Context(), "keystone-support"); err != nil || !slices.Equal(builtIn.Scopes, []string{iam.ScopeSupportUsers}) {
				t.Errorf("the built-in role is %+v, %v", builtIn, err)
			}
		})
	}
}

func importOfShop() api.ImportRequest {
	return api.ImportRequest{
		Source:     "shop",
		Cursor:     "1",
		OnConflict: "skip",
		Scopes:     []api.ImportScope{{ID: iam.NewID().String(), Name: iam.ScopeSupportUsers}},
		Roles:      []api.ImportRole{{ID: iam.NewID().String(), Name: "agents", Scopes: []string{iam.ScopeSupportUsers}}},
	}
}

func TestOwnScopeNamedSupportUsers(t *testing.T) {
	testcluster.InParallel(t)
	scopes := []string{iam.ScopeSupportUsers}
	for name, create := range map[string]func(ownNames){
		"script": func(o ownNames) {
			o.must(o.operator.CreateScope(o.t.Context(), api.CreateScopeRequest{Name: iam.ScopeSupportUsers}))
			o.must(o.operator.CreateRole(o.t.Context(), api.RoleRequest{Name: "agents", Scopes: scopes}))
		},
		"apply": func(o ownNames) {
			for range 2 {
				o.must(o.operator.Apply(o.t.Context(), api.ApplyRequest{Configuration: api.Configuration{
					Scopes: []api.PatchScopeRequest{{Name: api.To(iam.ScopeSupportUsers)}},
					Roles:  []api.RoleSpec{{PatchRoleRequest: api.PatchRoleRequest{Name: api.To("agents"), Scopes: api.To(scopes)}}},
				}}))
			}
		},
		"import": func(o ownNames) { o.must(o.operator.Import(o.t.Context(), importOfShop())) },
	} {
		t.Run(name, func(t *testing.T) {
			o := newOwnNames(t)
			create(o)
			o.requireNoRights("agents")

			if role, err := o.operator.Role(t.Context(), "agents"); err != nil || !slices.Equal(role.Scopes, scopes) {
				t.Errorf("the application's role is %+v, %v", role, err)
			}

			dump, err := o.operator.Configuration(t.Context())
			if err != nil || !slices.ContainsFunc(dump.Scopes, func(s api.PatchScopeRequest) bool { return s.Name.Value == iam.ScopeSupportUsers }) {
				t.Errorf("the dump has the scopes %v, %v", dump.Scopes, err)
			}
		})
	}
}

func TestHelpDeskInUseKeepsItsNames(t *testing.T) {
	testcluster.InParallel(t)
	o, ctx := newOwnNames(t), t.Context()
	o.CreateUser("hana", "user", iam.RoleSupport)
	for _, err := range []error{
		testcluster.ErrorOf(o.operator.CreateRole(ctx, api.RoleRequest{Name: "Support"})),
		testcluster.ErrorOf(o.operator.CreateScope(ctx, api.CreateScopeRequest{Name: iam.ScopeSupportUsers})),
	} {
		if client.CodeOf(err) != "conflict" {
			t.Errorf("want a conflict, got %v", err)
		}
	}
	o.must(o.operator.Import(ctx, importOfShop()))
	o.requireNoRights("agents")

	// The export of another Keystone cluster brings the help desk's own scope.
	export := importOfShop()
	export.Source, export.Scopes[0].ID, export.Roles[0].Name = "branch", iam.HelpDeskScopeID.String(), "desk"
	o.must(o.operator.Import(ctx, export))
	if role, err := o.operator.Role(ctx, "desk"); err != nil || !slices.Equal(role.Scopes, []string{iam.ScopeSupportUsers}) {
		t.Errorf("the other cluster's help desk is %+v, %v", role, err)
	}
}
