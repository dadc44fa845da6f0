package access_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testorg"
	"github.com/keystone-auth/keystone/store"
)

func TestVerdictNamesWhoCanEndARefusal(t *testing.T) {
	org := testorg.New(t)
	strict := org.Role(iam.Role{Name: "strict", SecondFactor: true})
	acme := org.Organization("acme")
	ada := org.User(iam.User{Username: "ada", PasswordHash: "hash"})
	suspend := func(by iam.Doubt) func(*iam.User) {
		return func(u *iam.User) { u.Suspension.By, u.LeftDirectory = by, by == iam.DoubtOfDirectory }
	}

	for _, c := range []struct {
		change  func(*iam.User)
		kind    access.ObstacleKind
		label   string
		signsIn bool
	}{
		{func(*iam.User) {}, "", "", true},
		{func(u *iam.User) { *u = u.InOrganization(acme.ID) }, "", "", true},
		{func(u *iam.User) { u.Active = false }, access.Stopped, "disabled", false},
		{func(u *iam.User) { u.Active, u.Hold = false, iam.HoldLockedDown }, access.Stopped, "locked down", false},
		{func(u *iam.User) { u.ExpiresAt = 1 }, access.Stopped, "expired", false},
		{func(u *iam.User) { u.Blocked = true }, access.Stopped, "blocked", false},
		{func(u *iam.User) { u.Organization = iam.NewID() }, access.Stopped, "organization disabled", false},
		{func(u *iam.User) { u.LockedUntil = iam.LockedByAdministrator }, access.Stopped, "locked", false},
		{func(u *iam.User) { u.OwningDirectory = "gone" }, access.Stopped, "no enabled provider", false},
		{suspend(iam.DoubtOfRestore), access.Stopped, "suspended", false},
		{suspend(iam.DoubtOfDirectory), access.Paused, "suspended", false},
		{suspend(iam.DoubtOfImport), access.Paused, "suspended", false},
		{suspend(iam.DoubtOfProvider), access.Paused, "suspended", false},
		{suspend(iam.DoubtOfCenter), access.Paused, "suspended", false},
		{func(u *iam.User) { u.LeftDirectory = true }, access.Paused, "left the directory", false},
		{func(u *iam.User) { u.Fed = true }, access.Paused, "feed expired", false},
		{func(u *iam.User) { u.LockedUntil = org.Now().Add(time.Hour) }, access.MustProve, "locked", false},
		{func(u *iam.User) { u.PasswordHash = iam.UnusableHash }, access.MustProve, "no usable password", false},
		{func(u *iam.User) { u.AwaitsFactor = true }, access.MustProve, "needs a setup code", false},
		{func(u *iam.User) { u.MustChangePassword = true }, access.MustProve, "temporary password", true},
		{func(u *iam.User) { u.Roles = []iam.ID{strict.ID} }, access.MustProve, "needs a second factor", true},
	} {
		u := ada
		c.change(&u)
		org.Read(func(m access.Moment) {
			v := access.ExplainSignIn(m, u)
			isWorded := c.kind == "" || (v.Cause != "" && v.NextStep != "")
			if v.Kind != c.kind || v.Label != c.label || v.CanSignIn() != c.signsIn || !isWorded {
				t.Errorf("want %s, %q: %+v", c.kind, c.label, v)
			}
			if d := access.SignInObstacle(m.State, u, m.Now); (d == access.Admitted) != c.signsIn {
				t.Errorf("%q: an import's report says %s", c.label, d)
			}
		})
	}

	wiki := org.Client(iam.Client{ClientID: "wiki", AccessRules: iam.AccessRules{AllowedRoles: []iam.ID{strict.ID}}})
	org.Read(func(m access.Moment) {
		if v := access.AdmitWithStrongestLogin(m, ada, &wiki).Explain(m, ada, &wiki); v.Kind != access.NotAllowed {
			t.Errorf("without the application's role: %+v", v)
		}
	})
}

// Lists read only the fields of store.Account. A field that starts to keep people out fails here until it is among them.
func TestListsReadEveryFieldThatKeepsPeopleOut(t *testing.T) {
	org := testorg.New(t)
	ada := org.User(iam.User{Username: "ada", PasswordHash: "hash"})

	keptOut := 0
	for _, field := range reflect.VisibleFields(reflect.TypeFor[iam.User]()) {
		u := ada
		if field.Name == "ID" || !setOtherValue(reflect.ValueOf(&u).Elem().FieldByIndex(field.Index)) {
			continue
		}
		if _, err := org.Store.Update(func(tx *store.Tx) error { tx.PutUser(u); return nil }); err != nil {
			t.Fatal(err)
		}

		org.Read(func(m access.Moment) {
			has := access.HasAccess(m.State, u, m.Now)
			m.State.EachUserAt([]iam.ID{u.ID}, func(at store.UserAt) {
				found, _ := at.Find(&store.UserFilter{})
				if access.NewStandings(m.State, m.Now).HasAccess(m.State, found) != has {
					t.Errorf("store.Account lacks the field %s", field.Name)
				}
			})

			if !has {
				keptOut++
			}
			if !has && access.ExplainSignIn(m, u).CanSignIn() {
				t.Errorf("the field %s takes access away, but Admit ignores it", field.Name)
			}
		})
	}

	if _, err := org.Store.Update(func(tx *store.Tx) error { tx.PutUser(ada); return nil }); err != nil || keptOut < 6 {
		t.Errorf("only %d fields kept the user out: %v", keptOut, err)
	}
}

// setOtherValue changes a value, or the first field of a struct. It returns false for lists and maps.
func setOtherValue(v reflect.Value) bool {
	switch {
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.Kind() == reflect.String:
		v.SetString("other")
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.Kind() == reflect.Array:
		return setOtherValue(v.Index(0))
	case v.Kind() == reflect.Struct:
		return setOtherValue(v.Field(0))
	default:
		return false
	}
	return true
}
