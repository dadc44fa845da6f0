package iam_test

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

// randomize gives a value one of few states, so that two random rows agree in some fields.
func randomize(r *rand.Rand, v reflect.Value) {
	n := r.IntN(3)
	switch {
	case n == 0:
		v.SetZero()
	case v.Type() == reflect.TypeFor[iam.ID]():
		v.Set(reflect.ValueOf(iam.ID{byte(n)}))
	case v.Type() == reflect.TypeFor[iam.Hold]():
		v.Set(reflect.ValueOf([]iam.Hold{iam.HoldDisabled, iam.HoldHelpDesk, iam.HoldLockedDown}[r.IntN(3)]))
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(int64(n))
	case v.CanUint():
		v.SetUint(uint64(n))
	case v.Kind() == reflect.String:
		v.SetString([]string{"a", "A", "b", iam.UnusableHash}[r.IntN(4)])
	case v.Kind() == reflect.Map:
		v.Set(reflect.ValueOf(map[string]string{"team": string(rune('a' + n))}))
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			randomize(r, v.Index(i))
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			randomize(r, v.Field(i))
		}
	}
}

func randomRow[R any](r *rand.Rand, table iam.Fields[R]) (row R) {
	for _, f := range table {
		randomize(r, reflect.ValueOf(&row).Elem().FieldByName(f.Go))
	}
	return row
}

// checkAccessors finds a row that lacks a direction, or that reads another field than the one that it names.
func checkAccessors[R any](t *testing.T, table iam.Fields[R]) {
	t.Helper()
	r := rand.New(rand.NewPCG(1, 1))

	for _, f := range table {
		if f.Is.Direction == 0 {
			t.Errorf("%s has no direction", f.Go)
			continue
		}

		var empty, changed, copied R
		for range 100 {
			if len(table.Compare(&empty, &changed)) == 0 {
				randomize(r, reflect.ValueOf(&changed).Elem().FieldByName(f.Go))
			}
		}

		f.Copy(&copied, &changed)
		c := table.Compare(&empty, &changed)
		if len(c) != 1 || c[0].Go != f.Go || !reflect.DeepEqual(copied, changed) {
			t.Errorf("the row of %s does not read and write exactly that field", f.Go)
		}
	}
}

func TestEveryFieldHasADirection(t *testing.T) {
	checkAccessors(t, iam.UserFields)
	checkAccessors(t, iam.ClientFields)
	checkAccessors(t, iam.RoleFields)
	checkAccessors(t, iam.GroupFields)
}

func valueOf(row any, field string) reflect.Value { return reflect.ValueOf(row).FieldByName(field) }

// checkNarrow wants no gain, apart from the exceptions, and no changed text but those that follow from a loss.
func checkNarrow[R any](t *testing.T, table iam.Fields[R], exceptions ...string) {
	t.Helper()
	r := rand.New(rand.NewPCG(2, 2))

	for range 2000 {
		old, wanted := randomRow(r, table), randomRow(r, table)
		narrowed := table.Narrow(old, wanted)

		for _, d := range table.Compare(&old, &narrowed) {
			if (d.Gained || d.Is.Direction == iam.IsText) && !slices.Contains(exceptions, d.Go) {
				t.Fatalf("%s goes from %v to %v", d.Go, valueOf(old, d.Go), valueOf(narrowed, d.Go))
			}
		}
		for _, d := range table.Compare(&narrowed, &wanted) {
			if d.Lost && d.Loss != 0 && d.Go != "Organization" && !slices.Contains(exceptions, d.Go) {
				t.Fatalf("%s stays %v, and not %v", d.Go, valueOf(narrowed, d.Go), valueOf(wanted, d.Go))
			}
		}
	}
}

func TestNarrowAppliesOnlyLosses(t *testing.T) {
	// A source may weaken its own hold. Random memberships are not sorted.
	checkNarrow(t, iam.UserFields, "Hold", "Memberships", "Holder", "PasswordChangedAt", "SignedOutAtEnd")
	// The withheld secret is a new value.
	checkNarrow(t, iam.ClientFields, "Hold", "SecretHash")
	checkNarrow(t, iam.RoleFields)
	checkNarrow(t, iam.GroupFields)
}

func TestCompareTellsLossesFromGains(t *testing.T) {
	role := iam.ID{1}
	old := iam.User{Active: true, Email: "ada@example.org", Roles: []iam.ID{role}, ExpiresAt: 10}

	for _, c := range []struct {
		field        string
		change       func(*iam.User)
		lost, gained bool
	}{
		{"Active", func(u *iam.User) { u.Active = false }, true, false},
		{"Superuser", func(u *iam.User) { u.Superuser = true }, false, true},
		{"Outsider", func(u *iam.User) { u.Outsider = true }, true, false},
		{"Hold", func(u *iam.User) { u.Hold = iam.HoldDisabled }, true, false},
		{"Roles", func(u *iam.User) { u.Roles = []iam.ID{{2}} }, true, true},
		{"ExpiresAt", func(u *iam.User) { u.ExpiresAt = 0 }, false, true},
		{"LockedUntil", func(u *iam.User) { u.LockedUntil = 5 }, true, false},
		{"Email", func(u *iam.User) { u.Email = "Ada@example.org" }, false, false},
		{"Email", func(u *iam.User) { u.Email = "" }, true, false},
		{"Bio", func(u *iam.User) { u.Bio = "Counts." }, false, false},
		{"Memberships", func(u *iam.User) { *u = u.WithTerms(iam.MembershipTerms{ID: role, Until: 5}) }, true, false},
	} {
		next := old
		c.change(&next)

		got := iam.UserFields.Compare(&old, &next)
		if len(got) != 1 || got.Of(c.field).Field == nil || got.Lost() != c.lost || got[0].Gained != c.gained {
			t.Errorf("%s: %d differences, lost %v, gained %v", c.field, len(got), got.Lost(), got.Of(c.field).Gained)
		}
	}
}
