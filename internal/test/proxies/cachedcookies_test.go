//go:build clusters

package proxies_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// withdrawal is one way to take the website app away from a person of addMember.
type withdrawal struct {
	name string
	do   func(person string) error
}

func (w withdrawal) person() string { return strings.ReplaceAll(w.name, " ", "-") }

func errorOf[V any](_ V, err error) error { return err }

// addMember creates a person who has the role staff through two nested groups of their own, and a role of their own.
func addMember(t *testing.T, c *testcluster.Cluster, person string, moreGroups ...string) {
	admin, ctx := c.Leader().Operator(), t.Context()
	outer, inner := "outer-"+person, "inner-"+person
	must(admin.CreateRole(ctx, api.RoleRequest{Name: person}))(t)
	must(admin.CreateGroup(ctx, api.GroupSpec{Name: api.To(outer), Roles: api.To([]string{"staff"})}))(t)
	must(admin.CreateGroup(ctx, api.GroupSpec{Name: api.To(inner), Parents: api.To([]string{outer})}))(t)
	c.CreateUser(person, "user", person)
	must(admin.UpdateUser(ctx, person, api.UpdateUserRequest{Groups: new(append(moreGroups, inner))}))(t)
}

// personalWithdrawals affect nobody else. All of them also reach a site.
func personalWithdrawals(t *testing.T, admin *client.Client) []withdrawal {
	ctx, none := t.Context(), api.To([]string{})
	updateUser := func(change api.UpdateUserRequest) func(string) error {
		return func(p string) error { return errorOf(admin.UpdateUser(ctx, p, change)) }
	}

	patchGroup := func(prefix string, change api.GroupSpec) func(string) error {
		return func(p string) error { return errorOf(admin.PatchGroup(ctx, prefix+p, change)) }
	}

	return []withdrawal{
		{"disabled", updateUser(api.UpdateUserRequest{IsActive: new(false)})},
		{"deleted", func(p string) error { return admin.DeleteUser(ctx, p) }},
		{"locked down", func(p string) error { return errorOf(admin.LockDownUser(ctx, p)) }},
		{"signed out", func(p string) error { return errorOf(admin.SignOutUser(ctx, p)) }},
		{"new password", func(p string) error { return errorOf(admin.SetPassword(ctx, p, testcluster.Password+"2")) }},
		{"left the group", updateUser(api.UpdateUserRequest{Groups: &[]string{}})},
		{"group moved", patchGroup("inner-", api.GroupSpec{Parents: none})},
		{"group lost the role", patchGroup("outer-", api.GroupSpec{Roles: none})},
		{"group deleted", func(p string) error { return admin.DeleteGroup(ctx, "inner-"+p) }},
		{"role needs a factor", func(p string) error {
			return errorOf(admin.PatchRole(ctx, p, api.PatchRoleRequest{SecondFactor: api.To(true)}))
		}},
	}
}

// expectCookieStops signs a person in, and has every node cache the cookie. nginx asks the nodes in turn.
func (s *stage) expectCookieStops(t *testing.T, person string, takeAway func(visitor)) {
	v := s.visitor(t, visitorIP).signIn(s.app, person)
	cookies := v.request("GET", s.app, "").Header.Get("Cookie")
	script := s.visitor(t, visitorIP) // keeps sending the cookie, whatever the browser is told
	for range 2 * len(s.Nodes) {
		if a := script.get(s.app, "Cookie", cookies); a.told == nil {
			t.Fatalf("before: %v", a)
		}
	}

	takeAway(v)
	for range len(s.Nodes) {
		if a := script.get(s.app, "Cookie", cookies); a.status != http.StatusUnauthorized {
			t.Fatalf("afterwards: %v", a)
		}
	}
}

func patchApp(t *testing.T, admin *client.Client, change string) {
	var r api.PatchClientRequest
	must(0, json.Unmarshal([]byte(change), &r))(t)
	must(admin.PatchClient(t.Context(), "app", r))(t)
}

func TestCachedCookieStopsAtTheNextRequest(t *testing.T) {
	need.Program(t, "nginx")
	t.Parallel()
	s := newStage(t, "nginx", func(*stage, *node.Config) {})
	patchApp(t, s.admin(), `{"claims":null}`) // so that only the cache decides
	s.startProxy(s.generate(api.ProxyOptions{Clients: []string{"app"}}))

	for _, w := range personalWithdrawals(t, s.admin()) {
		t.Run(w.name, func(t *testing.T) {
			addMember(t, s.Cluster, w.person())
			s.WaitAgreed()
			s.expectCookieStops(t, w.person(), func(visitor) { must(0, w.do(w.person()))(t) })
		})
	}

	for change, undo := range map[string]string{
		`{"is_active":false}`:         `{"is_active":true}`,
		`{"second_factor":true}`:      `{"second_factor":false}`,
		`{"allowed_roles":["admin"]}`: `{"allowed_roles":["staff"]}`,
	} {
		t.Run(change, func(t *testing.T) {
			s.expectCookieStops(t, "alice", func(visitor) { patchApp(t, s.admin(), change) })
			patchApp(t, s.admin(), undo)
			s.WaitAgreed()
		})
	}

	t.Run("logout", func(t *testing.T) {
		s.expectCookieStops(t, "alice", func(v visitor) { v.Open(s.app + "/.keystone/logout").Submit(`id="logout-confirm"`) })
	})
	t.Run("everything revoked", func(t *testing.T) {
		s.expectCookieStops(t, "alice", func(visitor) { must(s.admin().RevokeAll(t.Context(), "a test"))(t) })
	})
	t.Run("client locked down", func(t *testing.T) {
		s.expectCookieStops(t, "alice", func(visitor) { must(s.admin().LockDownClient(t.Context(), "app"))(t) })
	})
}

// TestCachedCookieStopsAtASite has nginx and the website at the site, and takes access away at the center.
func TestCachedCookieStopsAtASite(t *testing.T) {
	need.Program(t, "nginx")
	t.Parallel()
	ctx := t.Context()
	site := newStage(t, "nginx", func(*stage, *node.Config) {})
	center := *site
	center.Cluster = testcluster.StartWith(t, 1, func(c *node.Config) { c.Settings.URL = "https://center.example.com" })

	must(0, site.admin().DeleteClient(ctx, "app"))(t)
	must(0, site.admin().DeleteUser(ctx, "alice"))(t)
	must(0, site.admin().DeleteRole(ctx, "staff"))(t)
	must(center.admin().CreateRole(ctx, api.RoleRequest{Name: "staff"}))(t)
	must(center.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("crew")}))(t)
	center.createWebsite("app", site.app)
	patchApp(t, center.admin(), `{"claims":null}`)

	block := withdrawal{"blocked", func(p string) error { return errorOf(site.admin().BlockUser(ctx, p, "a test")) }}
	withdrawals := append(personalWithdrawals(t, center.admin()), block)
	for _, w := range withdrawals {
		addMember(t, center.Cluster, w.person(), "crew")
	}

	must(center.admin().AddSite(ctx, api.SiteSpec{
		Name:    api.To("ship"),
		Request: must(site.admin().RequestEnrollment(ctx))(t).Request,
		Groups:  api.To([]string{"crew"}),
		Clients: api.To([]string{"app"}),
	}))(t)
	feed := func(t *testing.T) {
		file := must(center.admin().SiteFeed(ctx, "ship"))(t)
		must(site.admin().ImportFeed(ctx, api.FeedRequest{
			Content:     file.Content,
			Fingerprint: file.Fingerprint,
			Offline:     true,
		}))(t)
	}
	feed(t)
	site.startProxy(site.generate(api.ProxyOptions{Clients: []string{"app"}}))

	for _, w := range withdrawals {
		t.Run(w.name, func(t *testing.T) {
			site.expectCookieStops(t, w.person(), func(visitor) {
				must(0, w.do(w.person()))(t)
				if w.name != block.name {
					feed(t)
				}
			})
		})
	}
}
