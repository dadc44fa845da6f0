//go:build clusters

package sites_test

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// TestFeedsCarryProtection also gives the crew an application's scope that has the name of the help desk's.
func TestFeedsCarryProtection(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	must(f.admin().CreateScope(ctx, api.CreateScopeRequest{Name: iam.ScopeSupportUsers}))(t)
	must(f.admin().CreateRole(ctx, api.RoleRequest{Name: "agents", Scopes: []string{iam.ScopeSupportUsers}}))(t)
	must(f.admin().PatchGroup(ctx, "crew", api.GroupSpec{Roles: list("agents", "sailor"), Protected: api.To(true)}))(t)
	s := f.startSite("ship7", 1)
	if why := s.user("mira").ProtectedBecause; why != "is in the protected group crew" {
		t.Errorf("at the site, mira is protected because she %q", why)
	}
	if role := must(s.admin().Role(ctx, "agents"))(t); !slices.Equal(role.Scopes, []string{iam.ScopeSupportUsers}) {
		t.Errorf("at the site, the application's role has the scopes %v", role.Scopes)
	}

	must(f.admin().PatchGroup(ctx, "crew", api.GroupSpec{Protected: api.To(false)}))(t)
	f.carry(s)

	if why := s.user("mira").ProtectedBecause; why != "" {
		t.Errorf("mira is still protected, because she %s", why)
	}
}
