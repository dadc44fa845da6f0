//go:build clusters

package export

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testorg"
)

func TestExportFollowsTheStanding(t *testing.T) {
	column := slices.Index(schema.UsersTarget.Names(), "is_active")
	doubt := iam.Suspension{By: iam.DoubtOfDirectory, Since: 1}
	testorg.New(t).Read(func(m access.Moment) {
		for name, c := range map[string]struct {
			user              iam.User
			active, suspended bool
		}{
			"expired":                {iam.User{Active: true, ExpiresAt: 1}, false, false},
			"expires later":          {iam.User{Active: true, ExpiresAt: 3}, true, false},
			"of a deleted directory": {iam.User{Active: true, OwningDirectory: "deleted"}, false, false},
			"locked down":            {iam.User{Hold: iam.HoldLockedDown}, false, false},
			"left":                   {iam.User{Active: true, LeftDirectory: true}, false, false},
			"left and expired":       {iam.User{Active: true, LeftDirectory: true, ExpiresAt: 1}, false, false},
			"missing":                {iam.User{Active: true, LeftDirectory: true, Suspension: doubt}, false, true},
			"missing and disabled":   {iam.User{LeftDirectory: true, Suspension: doubt}, false, false},
		} {
			c.user.ID = iam.NewID()
			from := &State{Reader: m.State, readAt: 2}
			active := userRows(from, schema.UsersTarget, &c.user)[0][column]
			details := fmt.Sprint(userRows(from, schema.BesideUsers, &c.user))
			if active != c.active || strings.Contains(details, `"suspended":true`) != c.suspended {
				t.Errorf("%s: is_active is %v, with the details %s", name, active, details)
			}
		}
	})
}

func TestExportEndsABanOnlyIfNothingElseKeepsTheUserOut(t *testing.T) {
	testorg.New(t).Read(func(m access.Moment) {
		for doubt, want := range map[iam.Doubt]iam.Time{0: 5, iam.DoubtOfImport: 0} {
			u := iam.User{ID: iam.NewID(), DisabledUntil: 5, Suspension: iam.Suspension{By: doubt, Since: iam.Time(doubt)}}
			if exported, _ := WithExportedStanding(m.State, &u); exported.Active || exported.DisabledUntil != want {
				t.Errorf("with the doubt %d: %+v", doubt, exported)
			}
		}
	})
}

func TestExportNamesTheOwner(t *testing.T) {
	org := testorg.New(t)
	acme := iam.Provider{ID: iam.NewID(), Name: "renamed", Title: "Acme", Kind: iam.ProviderOIDC, ClientID: "keystone"}
	acme.Issuer = "https://acme.example"
	org.Must(t, &fsm.PutProvider{Provider: acme})

	u := iam.User{ID: iam.NewID(), Active: true}
	u.Ownership = iam.Ownership{Provider: acme.ID, Name: "acme", ConfirmedAt: org.Now(), MayLink: true}
	org.Read(func(m access.Moment) {
		details := fmt.Sprint(userRows(&State{Reader: m.State, readAt: m.Now}, schema.BesideUsers, &u))
		for _, want := range []string{`"owning_provider":"renamed"`, `"owner_confirmed_at":`, `"awaits_link":true`} {
			if !strings.Contains(details, want) {
				t.Errorf("%s lacks %s", details, want)
			}
		}
	})
}
