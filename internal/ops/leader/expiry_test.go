package leader_test

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

const fourteenMonths = iam.Time(425 * 24 * time.Hour / time.Microsecond)

// agingThings fills a state with one of each thing that the leader removes by age. The result reports which of them are left.
func agingThings(t *testing.T, state *teststate.State) func() map[string]bool {
	t.Helper()
	settings, keys, admin := look(t, state)
	settings.Accounts.InactiveDays, settings.KeyDays = 90, 90
	state.Must(t, &fsm.ChangeSettings{Settings: settings, Was: settings.Version})
	end, idle, guest, member, key := state.Now().Add(60*24*time.Hour), iam.NewID(), iam.NewID(), iam.NewID(), iam.NewID()
	for _, u := range []iam.User{
		{ID: idle, Username: "idle"},
		{ID: guest, Username: "guest", ExpiresAt: end},
		{ID: member, Username: "member", Roles: []iam.ID{admin.ID}, Memberships: []iam.MembershipTerms{{ID: admin.ID, Until: end}}},
	} {
		u.PasswordHash, u.Active = "hash", true
		state.Must(t, &fsm.CreateUser{User: u})
	}

	banned := iam.User{ID: iam.NewID(), Username: "banned", PasswordHash: "hash", DisabledUntil: end}
	state.Must(t, &fsm.CreateUser{User: banned})

	state.Must(t, &fsm.CreateAPIKey{
		Key:  iam.APIKey{ID: key, Owner: guest, Name: "key", Digest: make([]byte, 32)},
		Days: 60,
	})

	storeSignIn(t, state, member, 30*24*time.Hour)
	return func() (left map[string]bool) {
		if err := state.Store.View(func(r *store.Reader) error {
			user := func(id iam.ID) iam.User { u, _ := r.User(id); return u }
			first, _ := r.AuditRange()
			_, hasKey := r.APIKey(key)
			signing, signs := r.Key(keys[0].ID)
			left = map[string]bool{
				"audit log": first == 1, "API key": hasKey, "signing key": signs && signing.VerifyUntil == 0,
				"inactive user": user(idle).Active, "expiring user": user(guest).SignedOutAtEnd == 0, "membership": user(member).Has(admin.ID),
				"session": len(r.SessionsOf(member, 1)) > 0, "browser": len(r.BrowsersOf(member, 1)) > 0,
				"ban": !user(banned.ID).Active,
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return left
	}
}

func storeSignIn(t *testing.T, state *teststate.State, user iam.ID, length time.Duration) {
	t.Helper()
	end := state.Now().Add(length)
	if _, err := state.Store.Update(func(tx *store.Tx) error {
		tx.PutSession(iam.Session{ID: iam.NewID(), UserID: user, ExpiresAt: end})
		tx.PutBrowser(iam.Browser{ID: iam.NewID(), UserID: user, EndsAt: end, ExpiresAt: end})
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

func TestSessionsAfterAGapEndAsUsual(t *testing.T) {
	state, before, after := teststate.New(t), iam.NewID(), iam.NewID()
	s := auditor(t, state, 0, 0)
	round(s)
	storeSignIn(t, state, before, 24*time.Hour)
	state.Jump(fourteenMonths)
	round(s)
	storeSignIn(t, state, after, time.Minute)
	state.Jump(iam.Time(time.Hour.Microseconds()))
	round(s)

	if err := state.Store.View(func(r *store.Reader) error {
		rows := func(user iam.ID) int { return len(r.SessionsOf(user, 1)) + len(r.BrowsersOf(user, 1)) }
		if open := r.Counts().Sessions; rows(before) != 2 || rows(after) != 0 || open != 0 {
			t.Errorf("%d rows from before the gap and %d from after it are left, and %d count as open", rows(before), rows(after), open)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

func TestNothingAgesOverAnUnconfirmedGap(t *testing.T) {
	for _, way := range []string{"confirmed", "a week of running"} {
		t.Run(way, func(t *testing.T) {
			state := teststate.New(t)
			s := auditor(t, state, 90, 0)
			round(s)
			left := agingThings(t, state)
			expect := func(when string, want bool) {
				t.Helper()
				round(s)
				round(s)

				for name, is := range left() {
					if is != want {
						t.Errorf("%s, the %s is kept: %t", when, name, is)
					}
				}
			}

			state.Jump(fourteenMonths)
			expect("after the gap", true)
			state.Jump(fourteenMonths)
			expect("after another gap", true)

			if way == "a week of running" {
				for range 7*24 - 2 {
					state.Jump(iam.Time(time.Hour.Microseconds()))
					round(s)
				}
				expect("just before the week ends", true)
				state.Jump(iam.Time(time.Hour.Microseconds()))
			} else {
				state.Must(t, &fsm.ConfirmDate{Day: state.Now()})
			}

			expect("in the end", false)
		})
	}
}

func TestIdleClusterHasNoGaps(t *testing.T) {
	state := teststate.New(t)
	s := auditor(t, state, 0, 0)
	for range 30 {
		round(s)
		state.Jump(iam.Time(time.Hour.Microseconds()))
	}

	if meta, err := state.Store.Meta(); err != nil || meta.TrustedTime(state.Now()) != state.Now() {
		t.Errorf("%+v, %v", meta.GapsAt(state.Now()), err)
	}
}

func TestSignsOutWhenTheFeedExpires(t *testing.T) {
	state := teststate.New(t)
	s, term := auditor(t, state, 0, 0), iam.FeedTerm{ValidUntil: state.Now().Add(time.Hour)}
	round(s)

	if _, err := state.Store.Update(func(tx *store.Tx) error { tx.PutFeedTerm(term); return nil }); err != nil {
		t.Fatal(err)
	}

	for _, want := range []iam.Time{0, term.ValidUntil} {
		state.Advance(iam.Time(40 * time.Minute / time.Microsecond))
		round(s)
		if err := state.Store.View(func(r *store.Reader) error { term, _ = r.FeedTerm(); return nil }); err != nil || term.SignedOutAtEnd != want {
			t.Errorf("the feed's term is %+v, want a sign-out at %d: %v", term, want, err)
		}
	}
}
