package fsm

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

var agentsOfAcme = map[string]Origin{"administrator": byAdministrator, "directory": byDirectory, "provider": byProvider}

func TestOrganizationReusesOnlyItsOwnUsernames(t *testing.T) {
	founded := withOrganizations(t)
	founded.do(&DeleteUser{ID: bob})
	founded.do(&DeleteUser{ID: acmeWorker})
	founded.do(founded.changedAccount(boltWorker, func(u *iam.User) { u.Username = "maximilian" }))

	for agent, origin := range agentsOfAcme {
		m := founded.copy(t)
		for _, cmd := range []Command{
			&CreateUser{User: member(20, "Bob", acmeID)},
			m.changedAccount(acmeAdmin, func(u *iam.User) { u.Username = "max" }),
		} {
			if r := m.ask(origin, cmd); r.Refusal == nil || r.Refusal.Code != iam.Conflict {
				t.Errorf("%T by the %s: %v", cmd, agent, r.Refusal)
			}
		}

		if r := m.ask(origin, &CreateUser{User: member(21, "lee", acmeID)}); r.Refusal != nil {
			t.Errorf("the %s can't take a colleague back: %v", agent, r.Refusal)
		}
	}

	founded.do(&CreateUser{User: member(20, "bob", acmeID)})
}

func TestOrganizationCannotReplaceAnAccountWithAnEndDate(t *testing.T) {
	founded := withOrganizations(t)
	founded.do(founded.changedAccount(acmeWorker, func(u *iam.User) { u.ExpiresAt = founded.now.Add(time.Hour) }))

	successor := member(20, "successor", acmeID)
	successor.Email = "LEE@mail.example"

	for agent, origin := range agentsOfAcme {
		m := founded.copy(t)
		if origin == byAdministrator { // who may change only the address of an unused account
			unused := m.account(acmeWorker)
			unused.PasswordHash = iam.UnusableHash
			m.write(func(tx *store.Tx, _ Meta) { tx.PutUser(unused) })
		}

		readdress := func(address string) {
			t.Helper()
			if r := m.ask(origin, m.changedAccount(acmeWorker, func(u *iam.User) { u.Email = address })); r.Refusal != nil {
				t.Fatalf("the %s can't change the address to %s: %v", agent, address, r.Refusal)
			}
		}

		readdress("married@mail.example")
		readdress("lee@mail.example")
		readdress("married@mail.example")

		namesake := member(21, "namesake", acmeID)
		namesake.DirectoryName = successor.Email
		for _, u := range []iam.User{successor, namesake} {
			r := m.ask(origin, &CreateUser{User: u})
			if r.Refusal == nil || !strings.Contains(r.Refusal.Message, "end date") {
				t.Fatalf("the %s replaces the account by %s: %v", agent, u.Username, r.Refusal)
			}
		}

		m.do(&DeleteUser{ID: acmeWorker})
		if r := m.ask(origin, &CreateUser{User: successor}); r.Refusal != nil {
			t.Errorf("the address is still taken for the %s: %v", agent, r.Refusal)
		}
	}
}

func TestOrganizationOpensNoAccountWithAGivenClaim(t *testing.T) {
	m := withOrganizations(t)
	storage := program(3, "storage")
	storage.Claims = []iam.Claim{{Name: "policy", From: iam.AttributeSource + "policy"}}
	m.write(func(tx *store.Tx, _ Meta) { tx.PutClient(storage) })

	give := func(user iam.ID, name, value string) {
		m.do(m.changedAccount(user, func(u *iam.User) { u.Attributes = map[string]string{name: value} }))
	}
	expect := func(when string, byAdmin, bySCIM bool) {
		t.Helper()
		link := &IssueSetupLink{User: acmeWorker, Digest: digest(1), Seconds: 60, Maker: acmeAdmin}
		if r := m.copy(t).ask(byAdministrator, link); (r.Refusal == nil) != byAdmin {
			t.Errorf("%s, the administrator: %v", when, r.Refusal)
		}

		readdress := m.changedAccount(acmeWorker, func(u *iam.User) { u.Email = "other@acme.example" })
		if r := m.copy(t).ask(byDirectory, readdress); (r.Refusal == nil) != bySCIM {
			t.Errorf("%s, the directory: %v", when, r.Refusal)
		} else if !bySCIM && !strings.Contains(r.Refusal.Message, `"policy"`) {
			t.Errorf("%s, the refusal names no attribute: %v", when, r.Refusal)
		}
	}

	give(acmeWorker, "desk", "17")
	expect("with an attribute that no application gets", true, true)

	give(acmeWorker, "policy", "reader")
	expect("with a given claim", false, false)

	m.write(func(tx *store.Tx, _ Meta) {
		u, _ := tx.User(acmeWorker)
		marks := fieldMarks(nil).withValues([]string{"attributes.policy"}, u.Profile)
		tx.PutImported(iam.Imported{Kind: iam.ImportUser, ID: u.ID, FieldMarks: marks})
	})
	expect("with an imported claim", true, true)

	give(acmeWorker, "policy", "owner")
	expect("with another value than the import's", false, false)

	give(acmeAdmin, "policy", "owner")
	expect("with the administrator's own value", true, false)

	if r := m.ask(byDirectory, m.changedAccount(acmeWorker, func(u *iam.User) { u.Active = false })); r.Refusal != nil {
		t.Errorf("the person can't leave: %v", r.Refusal)
	}
}

func TestOrganizationIsNotToldWhatUsesItsGroup(t *testing.T) {
	m := withOrganizations(t)
	extranet := program(3, "bolt-extranet")
	extranet.AllowedGroups = []iam.ID{acmeSales}
	m.write(func(tx *store.Tx, _ Meta) { tx.PutClient(extranet) })

	for agent, origin := range agentsOfAcme {
		r := m.ask(origin, &DeleteGroup{ID: acmeSales})
		if r.Refusal == nil || r.Refusal.Code != iam.Conflict || strings.Contains(r.Refusal.Message, "bolt") {
			t.Errorf("the %s is told: %v", agent, r.Refusal)
		}
	}
}
