//go:build clusters

package admission_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

func (d *directoryServer) set(v *visitor, attribute, value string) {
	change := ldap.NewModifyRequest(v.dn(), nil)
	change.Replace(attribute, []string{value})
	d.change(v.t, func(conn *ldap.Conn) error { return conn.Modify(change) })
}

// awaitRound waits until the periodic check has recorded something about the visitor.
func (v *visitor) awaitRound(recorded func(iam.User, iam.Link) bool) {
	testwait.Poll(v.t, "the directory's answer is not recorded", func() error {
		return v.Leader().Running().Store().View(func(r *store.Reader) error {
			if u, _ := r.UserByUsername(v.name); !recorded(u, access.OwnerOf(r, u).Link) {
				return fmt.Errorf("left: %t", u.LeftDirectory)
			}
			return nil
		})
	})

	v.catchUp()
}

// TestDirectoryEndsEveryWayIn: leaving ends every way in, and a new password every way that began before it.
func TestDirectoryEndsEveryWayIn(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	e := newEntrance(t, testcluster.WithProtocols, func(c *node.Config) { c.Outbound.Roots, c.DirectoryEvery = d.roots, 200*time.Millisecond })
	addDirectory(t, e.Cluster, d.secure)

	for _, name := range slices.Sorted(maps.Keys(waysIn)) {
		way := waysIn[name]
		if way.upstream || name == "service" || name == "legacy refresh" { // see TestEveryWayInFollowsTheDirectory
			continue
		}

		for _, event := range []string{"left", "new password"} {
			t.Run(name+"/"+event, func(t *testing.T) {
				v := e.newVisitor(t, way)
				d.join(v)
				v.awaitRound(func(_ iam.User, l iam.Link) bool { return l.Answered != 0 })
				lastStep := way.prepare(v)

				if event == "left" {
					d.change(t, func(conn *ldap.Conn) error { return conn.Del(ldap.NewDelRequest(v.dn(), nil)) })
				} else {
					d.set(v, "userPassword", nextPassword)
				}

				v.awaitRound(func(u iam.User, l iam.Link) bool { return u.LeftDirectory || l.Stamp.Exact })
				needsNoPassword := way.factor == iam.FactorPasskey || name == "permission check"
				if admitted := lastStep(); admitted != (needsNoPassword && event != "left") {
					t.Errorf("admitted: %t", admitted)
				}
			})
		}
	}
}

// TestSignInBringsNewsFromTheDirectory is over before the first periodic round.
func TestSignInBringsNewsFromTheDirectory(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	e := newEntrance(t, func(c *node.Config) { c.Outbound.Roots = d.roots })
	addDirectory(t, e.Cluster, d.secure)
	join := func() *visitor {
		v := e.newVisitor(t, wayIn{})
		d.join(v)
		return v
	}

	v := join()
	b := v.loginPage().LogIn(v.name)
	d.set(v, "userPassword", nextPassword)
	if b.Open(v.authorizeURL()).Submit("username", v.name, "password", nextPassword).Answered("code") == "" {
		t.Error("single sign-on does not ask for the new password")
	}

	v = join()
	old := v.session()
	d.set(v, "userPassword", nextPassword)
	signIn := v.grant(iam.GrantPassword, "username", v.name, "password", nextPassword)
	if !testcluster.IsActive(t, e.Cluster, v.obtain(signIn).AccessToken) || testcluster.IsActive(t, e.Cluster, old.AccessToken) {
		t.Error("not exactly the session with the new password goes on")
	}

	refresh := v.grant(iam.GrantRefreshToken, "refresh_token", v.tokens.RefreshToken)
	v.must(v.operator.PatchProvider(t.Context(), "ldap", api.ProviderSettings{UserFilter: api.To("(!(title=former))")}))
	if d.set(v, "title", "former"); refresh() {
		t.Error("a leaver refreshes")
	}
	v.awaitRound(func(u iam.User, _ iam.Link) bool { return u.LeftDirectory })
	if d.set(v, "title", "cook"); !signIn() || refresh() {
		t.Error("after the person's return, not exactly a new sign-in works")
	}
}
