package fsm

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
)

var theVisitor = id('u', 5)

// withVisitor has an account from bob's invitation to Guests, which ends in an hour.
func withVisitor(t *testing.T) (m *machine, end iam.Time) {
	m = withManagedGuests(t)
	c := invite(1, bob, 1, guestsGroup)
	c.Invitation.Until = m.now.Add(time.Hour)
	m.do(c)
	m.do(acceptAsNewcomer(1, 5))
	return m, c.Invitation.Until
}

func TestVisitorsAccountFollowsTheMembership(t *testing.T) {
	for _, version := range []uint64{uint64(iam.AccountsFollowMemberships) - 1, uint64(iam.AccountsFollowMemberships)} {
		m := withManagedGuests(t)
		m.atVersion(version)
		first := invite(1, bob, 1, guestsGroup)
		first.Invitation.Until = m.now.Add(time.Hour)
		m.do(first)
		m.do(acceptAsNewcomer(1, 5))

		wantEnd := func(want iam.Time) {
			t.Helper()
			if version < uint64(iam.AccountsFollowMemberships) {
				want = first.Invitation.Until
			}
			if got := m.userOf(theVisitor).ExpiresAt; got != want {
				t.Errorf("version %d: the account ends at %v, want %v", version, got, want)
			}
		}

		later := m.now.Add(2 * time.Hour)
		m.do(&ChangeMembers{Group: guestsGroup, Add: []iam.ID{theVisitor}, Until: later})
		wantEnd(later)

		second := invite(2, bob, 1, guestsGroup)
		second.Invitation.Until = m.now.Add(3 * time.Hour)
		m.do(second)
		m.do(&AcceptInvitation{Digest: invitationLink(2), User: theVisitor})
		wantEnd(second.Invitation.Until)

		m.do(&ChangeMembers{Group: guestsGroup, Add: []iam.ID{theVisitor}})
		wantEnd(0)
		m.check()
	}
}

func TestAccountKeepsItsEnd(t *testing.T) {
	edit := func(change func(*iam.User)) func(*machine, *ChangeMembers) {
		return func(m *machine, _ *ChangeMembers) { m.editUser(theVisitor, false, change) }
	}

	for name, prepare := range map[string]func(*machine, *ChangeMembers){
		"no outsider":            edit(func(u *iam.User) { u.Outsider = false }),
		"an administrator's end": edit(func(u *iam.User) { u.ExpiresAt = u.ExpiresAt.Add(-time.Minute) }),
		"protected":              edit(func(u *iam.User) { u.Roles = []iam.ID{roleAdmin} }),
		"expired":                func(m *machine, _ *ChangeMembers) { m.wait(time.Hour) },
		"shortened":              func(m *machine, c *ChangeMembers) { c.Until = m.now.Add(time.Minute) },
		"only added again":       func(_ *machine, c *ChangeMembers) { c.Until, c.KeepTerms = 0, true },
		"another group":          func(_ *machine, c *ChangeMembers) { c.Group = leadsGroup },
		"of an organization": func(m *machine, _ *ChangeMembers) {
			organization := iam.Organization{ID: id('o', 1), Name: "acme", Title: "Acme"}
			m.do(&PutOrganization{Organization: organization})
			m.editUser(theVisitor, false, func(u *iam.User) { *u = u.InOrganization(organization.ID) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			m, end := withVisitor(t)
			extend := &ChangeMembers{Group: guestsGroup, Add: []iam.ID{theVisitor}, Until: end.Add(24 * time.Hour)}
			prepare(m, extend)

			was := m.userOf(theVisitor).ExpiresAt
			m.do(extend)
			if is := m.userOf(theVisitor).ExpiresAt; is != was {
				t.Errorf("the account's end has moved from %v to %v", was, is)
			}
		})
	}
}

func TestInvitationForStaff(t *testing.T) {
	m := withManagedGuests(t)
	byManager := invite(1, bob, 2, guestsGroup)
	byManager.Invitation.ForStaff = true
	m.refuse(byManager, iam.InsufficientScope)

	byOperator := invite(1, iam.ID{}, 2, guestsGroup)
	byOperator.Invitation.ForStaff = true
	m.do(byOperator)
	m.do(acceptAsNewcomer(1, 5))

	// Nobody has checked that the maker could lift the mark of an account that exists.
	m.editUser(bob, false, func(u *iam.User) { u.Outsider = true })
	m.do(&AcceptInvitation{Digest: invitationLink(1), User: bob})

	if m.userOf(id('u', 5)).Outsider || !m.userOf(bob).Outsider {
		t.Error("only the new account should be without the mark")
	}
	m.check()
}
