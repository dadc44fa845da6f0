package leader_test

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testorg"
	"github.com/keystone-auth/keystone/store"
)

func TestFormerAccessNeedsSetupCode(t *testing.T) {
	type rows struct {
		user            iam.User
		team, other     iam.Group
		guarded, simple iam.Role
		client          iam.Client
	}
	// Each case gives the user access, or takes it away.
	for name, c := range map[string]struct {
		set       func(r *rows, given func(iam.ID) []iam.ID)
		needsCode bool
	}{
		"the user's role":    {func(r *rows, given func(iam.ID) []iam.ID) { r.user.Roles = given(r.guarded.ID) }, true},
		"the user's group":   {func(r *rows, given func(iam.ID) []iam.ID) { r.user.Groups = given(r.other.ID) }, true},
		"the group's role":   {func(r *rows, given func(iam.ID) []iam.ID) { r.team.Roles = given(r.guarded.ID) }, true},
		"the group's parent": {func(r *rows, given func(iam.ID) []iam.ID) { r.team.Parents = given(r.other.ID) }, true},
		"an ordinary role":   {func(r *rows, given func(iam.ID) []iam.ID) { r.team.Roles = given(r.simple.ID) }, false},
		"another's role":     {func(r *rows, given func(iam.ID) []iam.ID) { r.client.AllowedRoles = given(r.simple.ID) }, false},
		"the client's groups": {func(r *rows, given func(iam.ID) []iam.ID) {
			r.client.AllowedGroups = iam.SortedIDs(append(given(r.team.ID), r.other.ID))
		}, true},
		"an open client": {func(r *rows, given func(iam.ID) []iam.ID) {
			r.client.AllowedGroups = iam.Without([]iam.ID{r.other.ID}, given(r.other.ID))
		}, true},
	} {
		for _, beforeUpgrade := range []bool{false, true} {
			org := testorg.New(t)
			if beforeUpgrade {
				writeDirectly(t, org, func(tx *store.Tx) { tx.Meta.Needs = 6 })
			}
			r := rows{
				team:    org.Group(iam.Group{Name: "Team"}),
				other:   org.Group(iam.Group{Name: "IT - Network"}),
				guarded: org.Role(iam.Role{Name: "guarded", SecondFactor: true}),
				simple:  org.Role(iam.Role{Name: "simple"}),
			}
			r.user = org.User(iam.User{Username: "ada", Groups: []iam.ID{r.team.ID}})
			org.AddAuthenticatorApp(r.user)
			r.client = iam.Client{ClientID: "switch", AccessRules: iam.AccessRules{SecondFactor: true, AllowedGroups: []iam.ID{r.other.ID}}}
			for _, count := range []int{1, 0} {
				c.set(&r, func(id iam.ID) []iam.ID { return []iam.ID{id}[:count] })
				r.user = org.User(r.user)
				r.team = org.Group(r.team)
				r.client = org.Client(r.client)
			}
			org.Advance(iam.Time(time.Minute.Microseconds()))
			newcomer := org.User(iam.User{Username: "grace", Groups: []iam.ID{r.team.ID}})
			org.AddAuthenticatorApp(newcomer)
			if beforeUpgrade {
				round(build(t, org.State, org.Sealer))
			}
			org.Read(func(m access.Moment) {
				if access.ResetNeedsSetupCode(m.State, newcomer) {
					t.Errorf("%s, before the upgrade: %t. A newcomer needs a setup code", name, beforeUpgrade)
				}
				if got := access.ResetNeedsSetupCode(m.State, r.user); got != c.needsCode {
					t.Errorf("%s, before the upgrade: %t. A reset needs a setup code: %t", name, beforeUpgrade, got)
				}
			})
		}
	}
}

func TestSignInBeforeTheUpgradeShowsFormerAccess(t *testing.T) {
	for client, want := range map[string]bool{"switch": true, "wiki": false} {
		org := testorg.New(t)
		writeDirectly(t, org, func(tx *store.Tx) { tx.Meta.Needs = 6 })
		network := org.Group(iam.Group{Name: "Network"})
		org.Client(iam.Client{ClientID: "switch", AccessRules: iam.AccessRules{SecondFactor: true, AllowedGroups: []iam.ID{network.ID}}})
		org.Client(iam.Client{ClientID: "wiki"})
		u := org.User(iam.User{Username: "ada"})
		org.AddAuthenticatorApp(u)
		signIn := iam.AuditEntry{At: org.Now(), Type: "login.succeeded", Target: u.ID.String(), Result: iam.AuditSuccess}
		signIn.Notes.Client = client
		org.Must(t, &fsm.RecordAudit{Entries: []iam.AuditEntry{signIn}})
		round(build(t, org.State, org.Sealer))
		org.Read(func(m access.Moment) {
			if got := access.ResetNeedsSetupCode(m.State, u); got != want {
				t.Errorf("after a sign-in to %s, a reset needs a setup code: %t", client, got)
			}
		})
	}
}
