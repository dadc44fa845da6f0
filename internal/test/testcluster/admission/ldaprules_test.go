//go:build clusters

package admission_test

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestMembershipsGoWithTheirRule(t *testing.T) {
	testcluster.InParallel(t)
	const group = "cn=Editors,dc=example,dc=org"
	d, ctx := startDirectory(t), t.Context()
	n := withDirectory(t, d.secure, d.roots).Nodes[0]
	operator := n.Operator()

	configure := func(settings api.ProviderSettings) (warnings string) {
		t.Helper()
		p, err := operator.PatchProvider(ctx, "ldap", settings)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(p.Warnings, " ")
	}
	preview := func(field string, value any) api.AccessLoss {
		t.Helper()
		loss, err := operator.PreviewAccess(ctx, api.AccessPreviewRequest{
			Kind:   "provider",
			Name:   "ldap",
			Change: map[string]any{field: value},
		})
		if err != nil || len(loss.Unchecked) > 0 {
			t.Fatal(loss.Unchecked, err)
		}
		return loss
	}
	wantHeld := func(want ...string) {
		t.Helper()
		u, err := operator.User(ctx, "lena")
		if got := slices.Concat(u.Groups, slices.Sorted(slices.Values(u.Roles))); err != nil || !slices.Equal(got, want) {
			t.Errorf("Lena has %v, want %v: %v", got, want, err)
		}
	}

	configure(api.ProviderSettings{GroupRoles: api.To([]string{"editor=" + group, "admin=" + group}), SyncGroups: api.To(true)})
	signIn := func() {
		if _, err := n.Client().Login(ctx, api.TokenRequest{Username: "lena", Password: "directory-Password-1"}); err != nil {
			t.Error(err)
		}
	}
	signIn()
	wantHeld("Editors", "admin", "editor", "user")

	if loss := preview("sync_groups", false); !slices.Equal(loss.Usernames, []string{"lena"}) || len(loss.Warnings) > 0 {
		t.Errorf("the preview without groups: %+v", loss)
	}
	wantHeld("Editors", "admin", "editor", "user")
	configure(api.ProviderSettings{SyncGroups: api.To(false)})
	wantHeld("admin", "editor", "user")

	const keeps = "stay administrators, although no rule of the provider ldap makes them one: lena"
	if loss := preview("group_roles", []string{}); loss.Rights != 1 || !strings.Contains(strings.Join(loss.Warnings, " "), keeps) {
		t.Errorf("the preview without rules: %+v", loss)
	}
	if warnings := configure(api.ProviderSettings{GroupRoles: api.To([]string{})}); !strings.Contains(warnings, keeps) {
		t.Errorf("the change warns: %s", warnings)
	}
	signIn()
	wantHeld("admin", "user")

	// Sign-ins that overtake each other still give what the directory says.
	configure(api.ProviderSettings{GroupRoles: api.To([]string{"editor=" + group, "admin=" + group}), SyncGroups: api.To(true)})
	var all sync.WaitGroup
	for range 3 {
		all.Go(signIn)
	}
	all.Wait()
	wantHeld("Editors", "admin", "editor", "user")
}
