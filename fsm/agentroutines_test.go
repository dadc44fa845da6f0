package fsm

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestAgentsWriteNoRowOfTheCluster(t *testing.T) {
	for _, cmd := range []Command{
		&PutACME{Key: "certificate", Sealed: []byte("x")},
		&RevokeIssued{Client: "gone"},
	} {
		m := withOrganizations(t)
		if r := m.ask(byDirectory, cmd); r.Refusal == nil || r.Refusal.Code != iam.Forbidden {
			t.Errorf("%T: %v", cmd, r.Refusal)
		}

		m.atVersion(11)
		if r := m.ask(byDirectory, cmd); r.Refusal != nil {
			t.Errorf("%T in an old entry: %v", cmd, r.Refusal)
		}
	}
}

// TestAgentsRoutinesPassWithAllRowsThatFollow runs the life of an account that is imported, signed in and known to sites.
func TestAgentsRoutinesPassWithAllRowsThatFollow(t *testing.T) {
	for origin, hold := range map[Origin]iam.Hold{byAdministrator: iam.HoldOrganization, byDirectory: "", byProvider: ""} {
		m := withOrganizations(t)
		if _, err := m.store.Update(func(tx *store.Tx) error {
			tx.PutSite(iam.Site{ID: id('S', 1), Name: "ship"})
			tx.PutImported(iam.Imported{Kind: iam.ImportUser, ID: acmeWorker, Source: "hr"})
			tx.PutLegacySession(iam.LegacySession{ID: id('L', 1), UserID: acmeWorker, ExpiresAt: m.now * 2})
			return nil
		}); err != nil {
			t.Fatal(err)
		}

		do := func(cmd Command) {
			t.Helper()
			if r := m.ask(origin, cmd); r.Refusal != nil {
				t.Errorf("%T by %+v: %v", cmd, origin, r.Refusal)
			}
		}

		do(&CreateUser{User: member(20, "new", acmeID)})
		do(&ChangeMembers{Group: acmeSales, Add: []iam.ID{acmeWorker}})
		m.do(login(m, acmeWorker, 1))
		do(&ChangeMembers{Group: acmeSales, Remove: []iam.ID{acmeWorker}})
		do(&EndSessions{User: acmeWorker})
		m.do(login(m, acmeWorker, 2))
		do(m.changedAccount(acmeWorker, func(u *iam.User) { u.Active, u.Hold = false, hold }))
		do(m.changedAccount(acmeWorker, func(u *iam.User) { u.Active = true }))
		m.do(login(m, acmeWorker, 3))
		do(&ResetFactors{User: acmeWorker})
		do(&IssueSetupLink{User: acmeWorker, Digest: digest(1), Seconds: 60, Maker: acmeAdmin})
		do(&DeleteGroup{ID: acmeSales})
		if origin == byDirectory {
			do(&DeleteUser{ID: acmeWorker})
		} else {
			do(&OffboardUser{ID: acmeWorker})
		}
	}
}

func TestAdministratorsCorrectInvitationsFromVersion12(t *testing.T) {
	for _, at := range []uint64{11, 12} {
		m := withOrganizations(t)
		m.atVersion(at)
		invited := invitedMember(20, acmeID)
		m.do(&CreateUser{User: invited})

		readdress := m.changedAccount(acmeWorker, func(u *iam.User) { u.Email = "other@acme.example" })
		if r := m.ask(byAdministrator, readdress); (r.Refusal == nil) != (at == 11) {
			t.Errorf("the address of a used account at version %d: %v", at, r.Refusal)
		}
		if r := m.ask(byAdministrator, &DeleteUser{ID: invited.ID}); (r.Refusal == nil) != (at == 12) {
			t.Errorf("deleting an unused account at version %d: %v", at, r.Refusal)
		}
	}
}
