package view_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

var website = iam.Client{ID: iam.NewID(), ClientID: "wiki", Active: true}

func (f *fixture) keepCookie(check view.CookieCheck, cookie string) {
	check.Keep(cookie, &token.Claims{Subject: f.person.ID.String()}, f.Now().Add(time.Minute), f.Now())
}

func (f *fixture) beginCookieCheck() view.CookieCheck {
	return f.view.BeginCookieCheck(f.person.ID, website.ClientID)
}

func (f *fixture) knowsCookie(cookie string) bool {
	return f.view.KnownCookie(&website, cookie, f.Now()) != nil
}

// TestWhichRowsOutdateACookie commits each row after a check, and in the middle of another.
func TestWhichRowsOutdateACookie(t *testing.T) {
	f := build(t)
	rowsOf := func(user iam.ID) []any {
		return []any{
			iam.User{ID: user},
			iam.Browser{UserID: user},
			iam.Link{User: user, LastUsed: 1},
			iam.Factor{User: user},
			iam.SitePerson{User: user},
			iam.Consent{User: user},
			iam.Session{UserID: user, ProxyCookie: []byte{1}},
			iam.Revocation{Kind: iam.RevokedSessions, Subject: user.String()},
		}
	}
	other := f.person.ID
	other[15] ^= 1 // in the next slot

	type newTable struct{}
	outdating := append(rowsOf(f.person.ID), website, f.role, f.scope, iam.Group{}, iam.Provider{}, iam.Sweep{},
		iam.RuleMarks{Subject: other}, iam.Review{}, iam.PastAccess{}, iam.FeedTerm{}, iam.FeedTerm{},
		iam.Revocation{Kind: iam.RevokedClient, Subject: website.ClientID}, f.view.Settings(), iam.Epoch{}, newTable{})
	harmless := append(rowsOf(other), iam.Session{UserID: f.person.ID}, iam.AuditEntry{}, store.Outcome{})

	for stays, rows := range map[bool][]any{false: outdating, true: harmless} {
		for _, row := range rows {
			f.keepCookie(f.beginCookieCheck(), "before")
			check := f.beginCookieCheck()
			f.view.Commit([]store.Change{{Row: row}})
			f.keepCookie(check, "during")

			if before, during := f.knowsCookie("before"), f.knowsCookie("during"); before != stays || during != stays {
				t.Errorf("after %T, the cookies are cached: %t and %t, want %t", row, before, during, stays)
			}
		}
	}
}

func TestCookiesHaveTheirOwnCache(t *testing.T) {
	f := build(t)
	f.view = f.newView(t, view.Config{Bytes: 1 << 20})
	f.keepCookie(f.beginCookieCheck(), "cookie")

	digest := sha256.Sum256([]byte("cookie"))
	if f.active(string(digest[:])) || f.view.KnownCookie(&iam.Client{ClientID: "blog"}, "cookie", f.Now()) != nil {
		t.Error("the cookie counts as a token, or at another website")
	}
	if f.view.Reload(f.Store); f.knowsCookie("cookie") {
		t.Error("the cookie has outlived a restore")
	}

	for i := range 1000 {
		f.keepCookie(f.beginCookieCheck(), fmt.Sprint(i))
	}
	if s := f.view.Stats(); s.Bytes != 0 || s.Misses != 0 || s.CookieBytes < 1<<17 || s.CookieBytes > 1<<18 {
		t.Errorf("after many cookies: %+v", s)
	}
}

func TestDamageOrAWrongClockBypassesCachedAdmissions(t *testing.T) {
	f := build(t)
	ruled := website
	ruled.AllowedRoles = []iam.ID{f.role.ID}
	f.writeRows(t, func(tx *store.Tx) {
		tx.PutClient(ruled)
		tx.PutFeedTerm(iam.FeedTerm{AsOf: f.Now().Add(iam.FeedClockSlack), ValidUntil: f.Now().Add(48 * time.Hour)})
	})
	copied := f.viewCopyOfStore(t)

	raw := []byte(f.issue(t, func(*token.Claims) {}))
	claims := &token.Claims{Subject: f.person.ID.String()}
	f.view.IntrospectFor(&ruled, nil, raw, f.Now())
	f.view.Admits(&ruled, claims, f.Now())
	f.keepCookie(f.beginCookieCheck(), "cookie")

	expectCached := func(now iam.Time, want bool) {
		t.Helper()
		_, introspected := f.view.IntrospectKnown(&ruled, nil, raw, now)
		forwarded := f.view.AdmitsKnown(&ruled, claims, now)
		cookie := f.view.KnownCookie(&ruled, "cookie", now) != nil
		if introspected != want || forwarded != want || cookie != want {
			t.Errorf("cached: introspection %t, proxy's token %t, cookie %t", introspected, forwarded, cookie)
		}
	}
	expectCached(f.Now().Add(-time.Second), false)
	expectCached(f.Now(), true)

	if err := os.Truncate(copied.Path(), int64(2*os.Getpagesize())); err != nil {
		t.Fatal(err)
	}
	if _, err := copied.Copy(io.Discard); err == nil {
		t.Fatal("the damage was not found")
	}
	expectCached(f.Now(), false)
}

// viewCopyOfStore gives the fixture a view of a copy, which the test may damage.
func (f *fixture) viewCopyOfStore(t *testing.T) *store.Store {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "copy.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := f.Store.Copy(file); err != nil {
		t.Fatal(err)
	}

	copied, err := store.Open(file.Name())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = copied.Close() })
	f.view.Reload(copied)
	return copied
}
