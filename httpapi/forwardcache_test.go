package httpapi_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// TestCachedCookieEndsInTime: nothing is written when a deadline passes, as in a cluster without a leader.
func TestCachedCookieEndsInTime(t *testing.T) {
	type setEnd func(s *stack, session iam.ID, end time.Time)
	byRequest := func(path, body string) setEnd {
		return func(s *stack, _ iam.ID, end time.Time) {
			s.operate(patch(path, fmt.Sprintf(body, end.Format(time.RFC3339))))
		}
	}
	byRows := func(write func(*store.Tx, iam.Session, iam.Time)) setEnd {
		return func(s *stack, id iam.ID, end time.Time) {
			changes, err := s.store.Update(func(tx *store.Tx) error {
				session, _ := tx.Session(id)
				write(tx, session, iam.TimeOf(end))
				return nil
			})
			must(s.t, err)
			s.server.View.Commit(changes)
		}
	}

	for name, set := range map[string]setEnd{
		"account": byRequest("/admin/users/alice", `{"expires_at":%q}`),
		"role":    byRequest("/admin/users/alice", `{"role_ends":{"staff":%q}}`),
		"grace period": byRows(func(tx *store.Tx, _ iam.Session, end iam.Time) {
			settings, _ := tx.Settings()
			settings.SecondFactor, settings.SecondFactorFrom = iam.PolicyRequired, end
			tx.PutSettings(settings)
		}),
		"session": byRows(func(tx *store.Tx, session iam.Session, end iam.Time) {
			session.ExpiresAt = end
			tx.PutSession(session)
		}),
		"browser": byRows(func(tx *store.Tx, session iam.Session, end iam.Time) {
			browser, _ := tx.Browser(session.Browser)
			browser.ExpiresAt = end
			tx.PutBrowser(browser)
		}),
		"provider's limit": byRows(func(tx *store.Tx, session iam.Session, end iam.Time) {
			acme := iam.Provider{ID: iam.NewID(), Name: "acme", Kind: iam.ProviderOIDC, HasInherited: true}
			tx.PutProvider(acme)

			user, _ := tx.User(session.UserID)
			user.Ownership = iam.Ownership{Provider: acme.ID, Name: acme.Name, ConfirmedAt: end.Add(-12 * time.Hour)}
			tx.PutUser(user)
		}),
		"feed": byRows(func(tx *store.Tx, session iam.Session, end iam.Time) {
			user, _ := tx.User(session.UserID)
			user.Fed = true
			tx.PutUser(user)
			tx.PutFeedTerm(iam.FeedTerm{ValidUntil: end})
		}),
	} {
		t.Run(name, func(t *testing.T) {
			var later atomic.Int64
			s := newStack(t, func(c *httpapi.Config) {
				c.OAuth.Now = func() iam.Time { return iam.Now().Add(time.Duration(later.Load())) }
			})
			cookie := siteCookie(s.behindProxy(), wikiPage)
			session, err := iam.ParseID(cookie.Value[len("ksw_"):][:36])
			must(t, err)
			ask := func() int { return s.askAsScript(wikiPage, "Cookie", cookie.String()) }

			set(s, session, time.Now().Add(50*time.Second))
			ask()
			misses := s.server.View.Stats().CookieMisses
			if status := ask(); status != 200 || s.server.View.Stats().CookieMisses != misses {
				t.Fatalf("the second request is not admitted from the cache: %d", status)
			}

			later.Store(int64(50 * time.Second))
			if status := ask(); status != 401 {
				t.Errorf("%d after the deadline", status)
			}
		})
	}
}

// TestShortPathFollowsAWebsitesRules makes each change while the token's admission is cached, and then undoes it.
func TestShortPathFollowsAWebsitesRules(t *testing.T) {
	s := newShortStack(t, false)
	s.operate(post("/admin/roles", `{"name":"staff"}`))
	s.operate(post("/admin/groups", `{"name":"office","roles":["staff"]}`))
	s.operate(post("/admin/groups", `{"name":"desk","parents":["office"]}`))
	s.operate(patch("/admin/users/alice", `{"groups":["desk"]}`))
	s.makeClient(`{"client_id":"wiki","name":"Wiki","first_party":true,"allowed_roles":["staff"],
		"redirect_uris":["https://wiki.example/.keystone/callback"]}`)

	request := wire(verifyingWiki, "", bearerHeader(s.user), wikiHost, "X-Forwarded-Uri: /open")
	for _, c := range []struct {
		path, change, undo string
		status             int
	}{
		{"/admin/groups/office", `{"roles":[]}`, `{"roles":["staff"]}`, 403},
		{"/admin/groups/desk", `{"parents":[]}`, `{"parents":["office"]}`, 403},
		{"/admin/users/alice", `{"groups":[]}`, `{"groups":["desk"]}`, 403},
		{"/admin/clients/wiki", `{"allowed_roles":["admin"]}`, `{"allowed_roles":["staff"]}`, 403},
		{"/admin/clients/wiki", `{"second_factor":true}`, `{"second_factor":false}`, 403},
		{"/admin/clients/wiki", `{"is_active":false}`, `{"is_active":true}`, 403},
		{"/admin/clients/wiki", `{"open_paths":["/open"]}`, `{"open_paths":[]}`, 200},
		{"/admin/clients/wiki", `{"claims":{"desk":{"value":"7"}}}`, `{"claims":null}`, 200},
	} {
		s.agree("before "+c.change, request, true)

		s.operate(patch(c.path, c.change))
		if a := s.open().ask(request); a.status != c.status {
			t.Errorf("after %s: %d %s", c.change, a.status, a.body)
		}
		s.agree("after "+c.change, request, c.status == 200)

		s.operate(patch(c.path, c.undo))
	}
}
