package undone

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func stateWith(t *testing.T, writes ...func(*store.Tx)) *store.Store {
	t.Helper()
	s, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	check(t, err)
	t.Cleanup(func() { check(t, s.Close()) })

	for _, write := range writes {
		_, err = s.Update(func(tx *store.Tx) error {
			write(tx)
			return nil
		})
		check(t, err)
	}
	return s
}

func TestLaterChangesAreListed(t *testing.T) {
	ada := iam.User{ID: iam.NewID(), Username: "ada", PasswordHash: "$argon2id$hash", Active: true}
	app := iam.Client{ID: iam.NewID(), ClientID: "app", Active: true}
	app.KeysURI = "https://app.example/keys"
	item := iam.NewID()
	never := iam.Now() * 2

	chosen := func(tx *store.Tx) {
		tx.PutUser(ada)
		tx.PutClient(app)
		tx.PutProvider(iam.Provider{ID: item, Name: "corp"})
		tx.PutLink(iam.Link{User: ada.ID, Provider: item, Subject: "ada"})
		tx.PutSSHKey(iam.SSHKey{User: ada.ID, ID: item, Name: "laptop"})
		tx.PutFactor(iam.Factor{User: ada.ID, ID: item, Kind: iam.FactorPasskey, Credential: []byte("passkey")})
		tx.PutAPIKey(iam.APIKey{ID: item, Owner: ada.ID, Name: "phone", Digest: []byte("d"), Device: true, ExpiresAt: never})
	}

	temporary, suspended, rekeyed := ada, ada, app
	temporary.MustChangePassword = true
	suspended.Suspension.By = iam.DoubtOfProvider
	stricter := app
	stricter.Pushed, stricter.Name = true, "Other"
	rekeyed.KeysURI, rekeyed.Version = "https://app.example/new", 2

	for want, later := range map[string]func(*store.Tx){
		"ended: password":                  func(tx *store.Tx) { tx.PutUser(temporary) },
		"suspended: ":                      func(tx *store.Tx) { tx.PutUser(suspended) },
		"ended: SSH key laptop":            func(tx *store.Tx) { tx.DeleteSSHKey(ada.ID, item) },
		"ended: passkey":                   func(tx *store.Tx) { tx.DeleteFactor(ada.ID, item) },
		"ended: device password phone":     func(tx *store.Tx) { tx.DeleteAPIKey(item) },
		"ended: connected account at corp": func(tx *store.Tx) { tx.DeleteLink(ada.ID, item) },

		"ended: keys, certificates or workload identity": func(tx *store.Tx) { tx.PutClient(rekeyed) },
		"listed: require_pushed_authorization_requests":  func(tx *store.Tx) { tx.PutClient(stricter) },
	} {
		comparison := Compare(stateWith(t, chosen))
		check(t, comparison.AddState(stateWith(t, chosen, later), false))
		changes, err := comparison.Changes()
		check(t, err)

		if !slices.ContainsFunc(changes, func(c iam.UndoneChange) bool { return effectOf(c)+": "+c.Detail == want }) {
			t.Errorf("got %+v, want %q", changes, want)
		}
	}
}

func TestOnlyWithdrawnConsentsEnd(t *testing.T) {
	ada := iam.User{ID: iam.NewID(), Username: "ada", Active: true}
	app := iam.Client{ID: iam.NewID(), ClientID: "app", Active: true}
	consent := func(until iam.Time, scopes ...string) func(*store.Tx) {
		return func(tx *store.Tx) {
			tx.PutUser(ada)
			tx.PutClient(app)
			tx.PutConsent(iam.Consent{User: ada.ID, Client: app.ID, Scopes: scopes, ExpiresAt: until})
		}
	}

	never := iam.Now() * 2
	withdraw := func(tx *store.Tx) { tx.DeleteConsent(ada.ID, app.ID) }
	for name, test := range map[string]struct {
		chosen, later func(*store.Tx)
		ends          bool
	}{
		"withdrawn":            {consent(never, "email"), withdraw, true},
		"given again for less": {consent(never, "email", "profile"), consent(never, "email"), true},
		"given for more":       {consent(never, "email"), consent(never, "email", "profile"), false},
		"expired":              {consent(0, "email"), withdraw, false},
	} {
		comparison := Compare(stateWith(t, test.chosen))
		check(t, comparison.AddState(stateWith(t, test.chosen, test.later), false))
		changes, err := comparison.Changes()
		check(t, err)

		ends := len(changes) == 1 && effectOf(changes[0]) == EffectEnded && changes[0].Detail == "consent for app"
		if ends != test.ends || (!ends && len(changes) > 0) {
			t.Errorf("%s: got %+v", name, changes)
		}
	}
}

func TestBroadSelectionsSettleOnlyWhatIsSafe(t *testing.T) {
	list := []api.UndoneChange{
		{Number: 1, Change: "deleted", Effect: EffectSuspended, Name: "leaver", Actor: "ada"},
		{Number: 2, Change: "secret_replaced", Effect: EffectEnded, Name: "app", Actor: "ada"},
		{Number: 3, Change: "narrowed", Effect: EffectListed, Name: "app", Actor: "ada"},
		{Number: 4, Change: "locked_down", Effect: EffectSuspended, Name: "thief", Actor: "ada", MayBeStolen: true},
		{Number: 5, Change: "suspended", Effect: EffectSuspended, Name: "owned", Actor: "system"},
	}

	type request = api.UndoneChangesRequest
	for _, c := range []struct {
		confirm bool
		request request
		want    []uint64
	}{
		{false, request{All: true}, []uint64{1, 3}},
		{false, request{Actor: "ada"}, []uint64{1, 2, 3}},
		{false, request{Names: []string{"App", "owned"}}, []uint64{3}},
		{false, request{Change: "suspended"}, []uint64{5}},
		{false, request{Numbers: []uint64{4}}, []uint64{4}},
		{true, request{All: true}, []uint64{1, 2, 4, 5}},
		{true, request{Actor: "ada"}, []uint64{1, 2, 4}},
		{true, request{Names: []string{"app"}}, []uint64{2}},
		{true, request{Change: "narrowed"}, []uint64{3}},
		{true, request{Numbers: []uint64{3}}, []uint64{3}},
	} {
		var got []uint64
		for _, change := range (Decision{UndoneChangesRequest: c.request, Confirm: c.confirm}).Among(list) {
			got = append(got, change.Number)
		}

		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestLaterDisablingsSuspend(t *testing.T) {
	ada := iam.User{ID: iam.NewID(), Username: "ada"} // SCIM has disabled her
	app := iam.Client{ID: iam.NewID(), ClientID: "app"}
	corp := iam.Provider{ID: iam.NewID(), Name: "corp"}
	chosen := func(tx *store.Tx) {
		tx.PutUser(ada)
		tx.PutClient(app)
		tx.PutProvider(corp)
	}

	held, heldApp, disabled := ada, app, corp
	held.Hold, heldApp.Hold, disabled.Disabled = iam.HoldDisabled, iam.HoldDisabled, true

	for want, later := range map[string]func(*store.Tx){
		"ada disabled":  func(tx *store.Tx) { tx.PutUser(held) },
		"app disabled":  func(tx *store.Tx) { tx.PutClient(heldApp) },
		"corp disabled": func(tx *store.Tx) { tx.PutProvider(disabled) },
		"corp deleted":  func(tx *store.Tx) { tx.DeleteProvider(corp.ID) },
	} {
		comparison := Compare(stateWith(t, chosen))
		check(t, comparison.AddState(stateWith(t, chosen, later), false))
		changes, err := comparison.Changes()
		check(t, err)

		if len(changes) != 1 || !changes[0].Suspends() || changes[0].Name+" "+string(changes[0].Kind) != want {
			t.Errorf("got %+v, want %q", changes, want)
		}
	}
}

// TestRestoreKnowsEveryLoss fails for a new field whose loss a restore would undo without a word.
func TestRestoreKnowsEveryLoss(t *testing.T) {
	comparedByHand := []string{
		"Active", "Superuser", "Organization", "Roles", "Groups", "Memberships", "ExpiresAt", "Suspension",
	}

	for _, field := range iam.UserFields {
		if field.Loss != 0 && field.Undone == "" && !slices.Contains(comparedByHand, field.Go) {
			t.Errorf("the row of %s needs a kind in Undone", field.Go)
		}
	}
}

func TestLongerBansAreListedAndPassedTimesAreNot(t *testing.T) {
	end := iam.Now().Add(time.Hour)
	ada := iam.User{ID: iam.NewID(), Username: "ada", PasswordHash: "hash", DisabledUntil: end, PasswordExpiresAt: 1}
	chosen := func(tx *store.Tx) { tx.PutUser(ada) }

	longer, forGood := ada, ada
	longer.DisabledUntil, forGood.DisabledUntil = end.Add(time.Hour), 0

	for _, c := range []struct {
		later iam.User
		want  int
	}{{longer, 1}, {forGood, 1}, {ada.WithPassedTimes(end), 0}} {
		later := func(tx *store.Tx) {
			tx.Meta.Time = max(tx.Meta.Time, end)
			tx.PutUser(c.later)
		}

		comparison := Compare(stateWith(t, chosen))
		check(t, comparison.AddState(stateWith(t, chosen, later), false))
		changes, err := comparison.Changes()
		check(t, err)

		if len(changes) != c.want || (c.want == 1 && changes[0].Kind != iam.UndoneDisabling) {
			t.Errorf("after %+v: got %+v", c.later, changes)
		}
	}
}
