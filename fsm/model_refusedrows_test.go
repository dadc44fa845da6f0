package fsm

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// drawRowOfCat draws a valid row, with other values each time.
func drawRowOfCat(t *rapid.T) ImportedUser {
	row := theirs(3, "cat", one(t, "hash", []string{"h", "h2", iam.UnusableHash}), genNames(t, "admin", "user")...)
	ends := []iam.Time{0, epoch + 1e13, epoch + 2e13}
	u := &row.User
	u.Email = one(t, "address", []string{u.Email, "new@old.example"})
	u.FirstName = one(t, "name", []string{"", "Cat"})
	u.Phone = one(t, "phone", []string{"", "+15550100", "+15550101"})
	u.Attributes = one(t, "attributes", []map[string]string{nil, {iam.ShellAttribute: "/sbin/nologin"}, {"allowed_login_name": "root"}})
	u.ExpiresAt = one(t, "expiry", ends)
	u.LockedUntil = one(t, "lock", ends)
	for _, flag := range []*bool{&u.Active, &u.Verified, &u.Superuser, &u.MustConfirm, &u.MustChangePassword, &u.AwaitsFactor, &row.Suspended} {
		*flag = rapid.Bool().Draw(t, "flag")
	}

	if !u.Active {
		u.Hold = one(t, "hold", []iam.Hold{"", iam.HoldDisabled})
	}
	if slices.Contains(row.Roles, "admin") {
		row.Memberships = []ImportedMembership{{Role: "admin", Source: iam.SourceImport, Until: one(t, "until", ends)}}
	}
	return withApps(row, genApps(t)...)
}

func drawRefusedRowOfCat(t *rapid.T) ImportedUser {
	row := drawRowOfCat(t)
	switch between(t, "cause", 0, 2) {
	case 0:
		row.User.Username = "bob"
	case 1:
		row.User.Email = person(2, "bob").Email
	default:
		row.Refused = true
	}
	return row
}

// gainsOfUser names the fields whose change is not known to be a loss. So a new field of users counts as a gain until it is listed.
func gainsOfUser(was, is iam.User) (fields []string) {
	onlyLosesAttributes := was.Attributes[iam.ShellAttribute] == "" || is.Attributes[iam.ShellAttribute] != ""
	for name, value := range is.Attributes {
		onlyLosesAttributes = onlyLosesAttributes && (name == iam.ShellAttribute || was.Attributes[name] == value)
	}

	prolongs := slices.ContainsFunc(was.Memberships, func(earlier iam.MembershipTerms) bool {
		terms, _ := is.RecordedTerms(earlier.ID)
		return is.IsMember(earlier.ID) && iam.EndsLater(terms.Until, earlier.Until)
	})

	isLoss := map[string]bool{
		"Active":             !is.Active,
		"Verified":           !is.Verified,
		"Superuser":          !is.Superuser,
		"PhoneVerified":      !is.PhoneVerified,
		"MustConfirm":        is.MustConfirm,
		"MustChangePassword": is.MustChangePassword,
		"AwaitsFactor":       is.AwaitsFactor,
		"Suspension":         is.SuspendedBy(iam.DoubtOfImport),
		"Hold":               is.Hold != "",
		"Email":              is.Email == "",
		"Holder":             is.Email == "",
		"Phone":              is.Phone == "",
		"Attributes":         onlyLosesAttributes,
		"PasswordHash":       iam.Unusable(is.PasswordHash),
		"PasswordChangedAt":  iam.Unusable(is.PasswordHash),
		"LockedUntil":        is.LockedUntil > was.LockedUntil,
		"ExpiresAt":          iam.EndsLater(was.ExpiresAt, is.ExpiresAt),
		"DisabledUntil":      !is.Active && (was.Active || iam.EndsLater(is.DisabledUntil, was.DisabledUntil)),
		"PasswordExpiresAt":  iam.EndsLater(was.PasswordExpiresAt, is.PasswordExpiresAt),
		"Roles":              !lacks(was.Roles, is.Roles),
		"Groups":             !lacks(was.Groups, is.Groups),
		"Memberships":        !prolongs,
		"SignedOutAtEnd":     true,
		"Version":            true,
	}
	for _, f := range reflect.VisibleFields(reflect.TypeFor[iam.User]()) {
		a, b := reflect.ValueOf(was).FieldByIndex(f.Index), reflect.ValueOf(is).FieldByIndex(f.Index)
		if !f.Anonymous && !isLoss[f.Name] && !reflect.DeepEqual(a.Interface(), b.Interface()) {
			fields = append(fields, f.Name)
		}
	}
	return fields
}

func waysInOf(r *store.Reader, user iam.ID) []iam.ID {
	return slices.Concat(appIDs(r.FactorsOf(user)), linkIDs(r.LinksOf(user)), sshKeyIDs(r.SSHKeysOf(user)))
}

func checkRefusedRows(w *world, s modelStep) {
	batch, isImport := s.cmd.(*ImportBatch)
	if !isImport || s.response.Refusal != nil {
		return
	}

	notes := decoded[ImportOutcome](w.tester, s.response.Result).Notes
	for _, row := range batch.Users {
		id := row.User.ID
		refuses := func(n ImportNote) bool {
			return n.Kind == iam.ImportUser && n.ID == id && n.Outcome == iam.ImportRefused
		}
		if !row.Refused && !slices.ContainsFunc(notes, refuses) {
			continue
		}

		was, _ := s.before.State.User(id)
		is, _ := s.after.State.User(id)
		if gains := gainsOfUser(was, is); len(gains) > 0 {
			w.Fatalf("a refused row has added %v:\n%s", gains, cmp.Diff(was, is))
		}

		if lacks(waysInOf(s.before.State, id), waysInOf(s.after.State, id)) {
			w.Fatalf("a refused row has added a way to sign in")
		}
		if was.Version != is.Version {
			w.reach("restricted")
		}
	}
}

func TestModelRefusedRowAddsNothing(t *testing.T) {
	batchOf := func(row ImportedUser) Command {
		return &ImportBatch{Source: "model", OnConflict: iam.ConflictSkip, Superusers: true, Users: []ImportedUser{row}}
	}

	checkModel(t, modelRule{
		episode: func(w *world) []Command {
			refused := withLinks(drawRefusedRowOfCat(w.rt), one(w.rt, "links", []string{"", "a"}))
			refused.OffboardedAt = one(w.rt, "offboarded", []iam.Time{0, 0, w.now})
			refused.User.OwningDirectory = one(w.rt, "owner", []string{"", "corp"})
			return []Command{batchOf(drawRowOfCat(w.rt)), batchOf(refused)}
		},
		start:   func(w *world) func(modelStep) { return func(s modelStep) { checkRefusedRows(w, s) } },
		reaches: []string{"restricted"},
	})
}

// Whatever refused rows have withheld or taken, the next valid row decides.
func TestValidRowOverrulesRefusedRows(t *testing.T) {
	dir := t.TempDir()
	runs := 0
	rapid.Check(t, func(rt *rapid.T) {
		runs++
		m := newMachine(rt, filepath.Join(dir, fmt.Sprint(runs)))
		m.do(initialize())
		m.do(&CreateUser{User: person(2, "bob", roleAdmin)})
		s := importInto(m)
		for range 5 {
			row := drawRowOfCat(rt)
			s.bring(people(row))
			got := m.userOf(row.User.ID)
			ofThisCluster := cmpopts.IgnoreFields(iam.User{}, "Version", "Roles", "Memberships", "Suspension", "Hold")
			if diff := cmp.Diff(row.User, got, ofThisCluster); diff != "" {
				rt.Fatal(diff)
			}

			terms, isAdmin := got.RecordedTerms(roleAdmin)
			if got.Suspended() != row.Suspended || isAdmin != (len(row.Memberships) > 0) || (isAdmin && terms.Until != row.Memberships[0].Until) {
				rt.Fatalf("the row %+v gives %+v", row, got)
			}

			for range between(rt, "refusals", 1, 3) {
				s.bring(people(drawRefusedRowOfCat(rt)))
			}
		}
	})
}
