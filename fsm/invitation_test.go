package fsm

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

var guestsGroup, leadsGroup = id('g', 1), id('g', 2)

// managedGuests are the commands after which bob, in Leads, manages Guests, which takes requests.
func managedGuests() []Command {
	return []Command{
		&PutGroup{Group: iam.Group{ID: leadsGroup, Name: "Leads"}},
		&PutGroup{Group: iam.Group{ID: guestsGroup, Name: "Guests", ManagedBy: []iam.ID{leadsGroup}, AllowRequests: true}},
		&ChangeMembers{Group: leadsGroup, Add: []iam.ID{bob}},
	}
}

func withManagedGuests(t *testing.T) *machine {
	t.Helper()
	m := peopled(t)
	for _, cmd := range managedGuests() {
		m.do(cmd)
	}
	return m
}

func (m *machine) regroup(group iam.ID, change func(*iam.Group)) {
	m.do(changedGroup(m, group, change))
}

func TestInvitationServesAsManyAsItSays(t *testing.T) {
	m := withManagedGuests(t)
	c := invite(1, bob, 3, guestsGroup)
	c.Invitation.Until = m.now.Add(time.Hour)
	m.do(c)

	m.do(acceptAsNewcomer(1, 5))
	guest := m.userOf(id('u', 5))
	if guest.ExpiresAt != c.Invitation.Until || m.termsOf(guest.ID, guestsGroup).Until != c.Invitation.Until || !slices.Equal(guest.Roles, []iam.ID{roleUser}) {
		t.Errorf("the guest is %+v", guest)
	}
	if made, _ := m.credential(guest.ID, iam.TypePassword); made.Made == nil || made.Made.Maker != bob || made.Made.EndsWithMaker {
		t.Errorf("a lock-down of the maker would not list the guest: %+v", made.Made)
	}

	// Neither a refusal nor somebody who is a member already spends a use.
	taken := acceptAsNewcomer(1, 6)
	taken.Newcomer.Username = "ANN"
	m.refuse(taken, iam.Conflict)
	m.refuse(&AcceptInvitation{Digest: invitationLink(1), User: bob}, iam.Forbidden)
	m.do(&ChangeMembers{Group: guestsGroup, Add: []iam.ID{ann}})
	m.do(&AcceptInvitation{Digest: invitationLink(1), User: ann})
	if until := m.termsOf(ann, guestsGroup).Until; until != 0 {
		t.Errorf("a membership without an end now ends at %v", until)
	}

	m.do(&CreateUser{User: person(3, "cleo", roleUser)})
	m.do(&AcceptInvitation{Digest: invitationLink(1), User: id('u', 3)})
	if cleo := m.userOf(id('u', 3)); cleo.ExpiresAt != 0 || m.termsOf(cleo.ID, guestsGroup).Until != c.Invitation.Until {
		t.Errorf("only the membership of a colleague should end: %+v", cleo)
	}
	m.do(acceptAsNewcomer(1, 6))
	m.refuse(acceptAsNewcomer(1, 7), iam.InvalidRequest)
	m.check()
}

// TestInvitationEnds: each event ends an invitation, and undoing the event does not bring it back.
func TestInvitationEnds(t *testing.T) {
	rejoin := func(m *machine) { m.do(&ChangeMembers{Group: leadsGroup, Add: []iam.ID{bob}}) }
	for name, event := range map[string]func(*machine){
		"withdrawn": func(m *machine) { m.do(&RevokeInvitation{ID: id('v', 1)}) },
		"expired":   func(m *machine) { m.wait(24 * time.Hour) },
		"restored":  func(m *machine) { m.do(&RevokeAll{Reason: "restored", MinNumber: 1000}) },
		"maker left the managers": func(m *machine) {
			m.do(&ChangeMembers{Group: leadsGroup, Remove: []iam.ID{bob}})
			rejoin(m)
		},
		"maker's membership ends before the guests'": func(m *machine) {
			m.do(&ChangeMembers{Group: leadsGroup, Add: []iam.ID{bob}, Until: m.now.Add(time.Minute)})
			rejoin(m)
		},
		"maker disabled": func(m *machine) {
			u := m.userOf(bob)
			for _, u.Active = range []bool{false, true} {
				m.do(&UpdateUser{User: u})
			}
		},
		"maker locked by an administrator": func(m *machine) {
			m.do(&LockUser{ID: bob, Until: iam.LockedByAdministrator})
			m.do(&LockUser{ID: bob})
		},
		"maker deleted": func(m *machine) { m.do(&DeleteUser{ID: bob}) },
		"other managers": func(m *machine) {
			m.regroup(guestsGroup, func(g *iam.Group) { g.ManagedBy = nil })
			m.regroup(guestsGroup, func(g *iam.Group) { g.ManagedBy = []iam.ID{leadsGroup} })
		},
		"group administers": func(m *machine) {
			m.regroup(guestsGroup, func(g *iam.Group) { g.Roles = []iam.ID{roleAdmin} })
			m.regroup(guestsGroup, func(g *iam.Group) { g.Roles = nil })
		},
		"group inside the administrators": func(m *machine) {
			m.do(&PutGroup{Group: iam.Group{ID: id('g', 3), Name: "Admins", Roles: []iam.ID{roleAdmin}}})
			m.regroup(guestsGroup, func(g *iam.Group) { g.Parents = []iam.ID{id('g', 3)} })
			m.regroup(guestsGroup, func(g *iam.Group) { g.Parents = nil })
		},
		"managers deleted": func(m *machine) { m.do(&DeleteGroup{ID: leadsGroup}) },
		"group deleted":    func(m *machine) { m.do(&DeleteGroup{ID: guestsGroup}) },
	} {
		t.Run(name, func(t *testing.T) {
			m := withManagedGuests(t)
			c := invite(1, bob, 5, guestsGroup)
			c.Invitation.Until = m.now.Add(48 * time.Hour)
			m.do(c)
			m.do(acceptAsNewcomer(1, 5))
			event(m)
			m.refuse(acceptAsNewcomer(1, 6), iam.InvalidRequest)
			m.check()
		})
	}
}

func TestInvitationIsRefused(t *testing.T) {
	m := withManagedGuests(t)
	m.do(&PutGroup{Group: iam.Group{
		ID:        id('g', 3),
		Name:      "Admins",
		Roles:     []iam.ID{roleAdmin},
		ManagedBy: []iam.ID{leadsGroup},
	}})

	m.refuse(invite(1, bob, 1, guestsGroup, leadsGroup), iam.InsufficientScope)
	m.refuse(invite(1, bob, 1, id('g', 3)), iam.Forbidden)
	m.refuse(invite(1, iam.ID{}, 1, id('g', 3)), iam.Forbidden)
	m.refuse(invite(1, bob, 1, id('g', 9)), iam.ValidationError)

	for n := range iam.MaxInvitationsOfMaker {
		m.do(invite(n+1, bob, 1, guestsGroup))
	}

	m.refuse(invite(200, bob, 1, guestsGroup), iam.Conflict)
	m.do(invite(200, iam.ID{}, 1, guestsGroup))
}

func (m *machine) requestsFor(group iam.ID) (n int) {
	m.view(func(r *store.Reader) { n = len(r.AccessRequestsFor(group)) })
	return n
}

func TestAccessRequests(t *testing.T) {
	m := withManagedGuests(t)
	answer := func(n int, a RequestAnswer) *AnswerAccessRequest {
		return &AnswerAccessRequest{ID: id('a', n), Answer: a}
	}
	m.refuse(askFor(1, ann, leadsGroup), iam.ValidationError)
	m.do(askFor(1, ann, guestsGroup))
	m.do(askFor(2, ann, guestsGroup))
	if n := m.requestsFor(guestsGroup); n != 1 {
		t.Errorf("asking twice leaves %d requests", n)
	}

	m.do(answer(1, DeclineRequest))
	m.refuse(answer(1, ApproveRequest), iam.NotFound)
	m.refuse(answer(1, WithdrawRequest), iam.NotFound)
	m.refuse(askFor(2, ann, guestsGroup), iam.Conflict)
	m.wait(iam.DeclinedRequestLifetime)
	m.do(askFor(2, ann, guestsGroup))
	m.wait(iam.AccessRequestLifetime)
	m.refuse(answer(2, ApproveRequest), iam.NotFound)

	m.do(askFor(3, ann, guestsGroup))
	approve := answer(3, ApproveRequest)
	approve.Until = m.now.Add(time.Hour)
	m.do(approve)
	if m.termsOf(ann, guestsGroup).Until != approve.Until || !strings.Contains(m.lastAudit(), "access_request.approved") {
		t.Errorf("after the approval: %+v, %s", m.termsOf(ann, guestsGroup), m.lastAudit())
	}
	m.do(askFor(4, ann, guestsGroup)) // a renewal, without an end
	m.do(answer(4, ApproveRequest))
	m.refuse(askFor(4, ann, guestsGroup), iam.Conflict)

	// A request does not come back when its reason does.
	m.do(askFor(5, bob, guestsGroup))
	m.do(&ChangeMembers{Group: guestsGroup, Add: []iam.ID{bob}})
	m.do(&ChangeMembers{Group: guestsGroup, Remove: []iam.ID{bob}})
	m.refuse(answer(5, ApproveRequest), iam.NotFound)
	m.do(askFor(6, bob, guestsGroup))
	m.regroup(guestsGroup, func(g *iam.Group) { g.Roles = []iam.ID{roleAdmin} })
	m.refuse(answer(6, ApproveRequest), iam.NotFound)
	m.do(&DeleteUser{ID: bob})
	if n := m.requestsFor(guestsGroup); n != 0 {
		t.Errorf("%d requests outlast their user", n)
	}
	m.check()
}

func TestAccessRequestsAreBounded(t *testing.T) {
	m := withManagedGuests(t)
	for n := range iam.MaxRequestsOfUser {
		m.do(&PutGroup{Group: iam.Group{ID: nth('G', n), Name: fmt.Sprint("open-", n), AllowRequests: true}})
		m.do(askFor(n+1, ann, nth('G', n)))
	}

	m.refuse(askFor(99, ann, guestsGroup), iam.Conflict)
	m.write(func(tx *store.Tx, meta Meta) {
		for n := range iam.MaxRequestsOfGroup {
			tx.PutAccessRequest(iam.AccessRequest{
				ID:        nth('A', n),
				User:      nth('U', n),
				Group:     guestsGroup,
				ExpiresAt: meta.At.Add(time.Hour),
			})
		}
	})

	m.refuse(askFor(99, bob, guestsGroup), iam.Conflict)
}

// TestInvitationsAndRequestsHold: whatever the order of commands, a refusal changes nothing, no invitation leads into a group
// that administers, and two machines agree.
func TestInvitationsAndRequestsHold(t *testing.T) {
	skipInQuickRun(t, "applies thousands of random commands")

	accepted, dir, run := map[Kind]bool{}, t.TempDir(), 0
	drawn := slices.Concat(invitationKinds, invitationKinds, []Kind{kindChangeMembers, kindPutGroup, kindDeleteGroup})
	rapid.Check(t, func(rt *rapid.T) {
		run++
		m := newMachine(rt, filepath.Join(dir, fmt.Sprint(run)))
		opening := append([]Command{initialize(), &CreateUser{User: person(1, "ann", roleAdmin)}, &CreateUser{User: person(2, "bob", roleUser)}}, managedGuests()...)
		opening = append(opening, invite(1, bob, 2, guestsGroup), askFor(1, ann, guestsGroup))
		var log []*raft.Log
		var answers []any
		for i := range len(opening) + 15 {
			var cmd Command
			if i < len(opening) {
				cmd = opening[i]
			} else {
				m.wait(one(rt, "wait", []time.Duration{0, 0, time.Second, 2 * time.Hour}))
				cmd = generators[one(rt, "kind", drawn)](rt, &hints{now: m.now})
			}

			before := m.dump()
			log = append(log, m.entry(Origin{Actor: "test"}, cmd))
			if answers = append(answers, m.deliver(log[i])...); m.fatal != nil {
				rt.Fatal(m.fatal)
			}

			if answers[i].(Response).Refusal == nil {
				accepted[KindOf(cmd)] = true
			} else if diff := changed(before, m.dump()); diff != "" {
				rt.Fatalf("a refused %T changed the state: %s", cmd, diff)
			}

			m.view(func(r *store.Reader) {
				for _, invitation := range r.Invitations() {
					if invitation.Uses >= invitation.MaxUses || access.NewProtection(r).GivesAdministration(invitation.Groups[0]) {
						rt.Fatalf("after %T there is %+v", cmd, invitation)
					}
				}
			})
		}

		other := newMachine(rt, filepath.Join(dir, fmt.Sprint(run, "other")))
		if diff := sameResponses(answers, feed(rt, other, log)); diff != "" {
			rt.Fatalf("two machines answer differently: %s", diff)
		}

		same(rt, m, other, log)
	})

	for _, kind := range invitationKinds {
		if !accepted[kind] && run >= 100 {
			t.Errorf("the generators do not reach %T", registry[kind].build())
		}
	}
}

func TestInvitationEndsWhenItsGroupAdministersDevices(t *testing.T) {
	m := withManagedGuests(t)
	m.do(invite(1, bob, 5, guestsGroup))

	give := func(n int, text string) {
		c := program(n, "switches"+text)
		c.Protocol, c.AllowedIPs = iam.ProtocolRADIUS, []string{"10.0.0.0/8"}
		attribute := iam.RADIUSAttribute{Group: guestsGroup, Attribute: "14988.3", Text: text}
		c.RADIUS = &iam.RADIUSOptions{Attributes: []iam.RADIUSAttribute{attribute}}
		m.do(&CreateClient{Client: c})
	}

	give(8, "hotspot")
	m.do(acceptAsNewcomer(1, 5))

	give(9, "full")
	m.refuse(invite(2, iam.ID{}, 5, guestsGroup), iam.Forbidden)
	m.do(&DeleteClient{ID: program(9, "").ID})
	m.refuse(acceptAsNewcomer(1, 6), iam.InvalidRequest)
}

func TestReasonOfARequestIsAuditedSinceVersion12(t *testing.T) {
	for version, want := range map[uint64]bool{11: false, 12: true} {
		m := start(t)
		m.atVersion(version)
		for _, cmd := range append([]Command{initialize(), &CreateUser{User: person(1, "ann", roleAdmin)}, &CreateUser{User: person(2, "bob")}}, managedGuests()...) {
			m.do(cmd)
		}

		request := askFor(1, ann, guestsGroup)
		request.Request.Reason = "For the release notes"
		for _, cmd := range []Command{request, &AnswerAccessRequest{ID: request.Request.ID, Answer: ApproveRequest}} {
			m.do(cmd)
			m.view(func(r *store.Reader) {
				entries := r.Audit(0, 100)
				last := entries[len(entries)-1]
				if strings.HasSuffix(last.Reason, ` reason="For the release notes"`) != want {
					t.Errorf("at version %d: %s %s", version, last.Type, last.Reason)
				}
			})
		}
	}
}

func TestMemberAsksForRenewalSinceVersion12(t *testing.T) {
	for _, version := range []uint64{11, 12} {
		m := start(t)
		m.atVersion(version)
		for _, cmd := range append([]Command{initialize(), &CreateUser{User: person(1, "ann", roleAdmin)}, &CreateUser{User: person(2, "bob")}}, managedGuests()...) {
			m.do(cmd)
		}

		m.do(&ChangeMembers{Group: guestsGroup, Add: []iam.ID{bob}, Until: iam.TimeOf(time.Date(2999, 1, 1, 0, 0, 0, 0, time.UTC))})
		if version == 11 {
			m.refuse(askFor(1, bob, guestsGroup), iam.Conflict)
		} else {
			m.do(askFor(1, bob, guestsGroup))
		}
	}
}
