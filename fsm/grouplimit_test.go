package fsm

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestOnlyANewLimitLooksAtPresentMembers(t *testing.T) {
	const day, week = 86_400, 7 * 86_400
	daily, weekly, desk, team, member := id('g', 1), id('g', 2), id('g', 3), id('g', 4), id('u', 2)

	// The member of Team, which is inside Desk and Weekly, has no end. An earlier release has allowed that.
	base := peopled(t)
	base.do(&PutGroup{Group: iam.Group{ID: daily, Name: "Daily", MaxMembership: day}})
	base.do(&PutGroup{Group: iam.Group{ID: weekly, Name: "Weekly"}})
	base.do(&PutGroup{Group: iam.Group{ID: desk, Name: "Desk", Parents: []iam.ID{weekly}}})
	base.do(&PutGroup{Group: iam.Group{ID: team, Name: "Team", Parents: []iam.ID{desk}, Roles: []iam.ID{roleUser}}})
	base.do(&ChangeMembers{Group: team, Add: []iam.ID{member}})
	base.write(func(tx *store.Tx, _ Meta) {
		g, _ := tx.Group(weekly)
		g.MaxMembership = week
		tx.PutGroup(g)
	})

	for name, c := range map[string]struct {
		group   iam.ID
		change  func(*iam.Group)
		command string // that the refusal names
	}{
		"a first limit":      {desk, func(g *iam.Group) { g.MaxMembership = 2 * week }, "Desk --for 14d"},
		"a shorter limit":    {weekly, func(g *iam.Group) { g.MaxMembership = 7200 }, "Weekly --for 2h"},
		"another limit over": {desk, func(g *iam.Group) { g.Parents = append(g.Parents, daily) }, "Desk --for 1d"},
		"a longer limit":     {weekly, func(g *iam.Group) { g.MaxMembership = 2 * week }, ""},
		"a move within":      {team, func(g *iam.Group) { g.Parents = []iam.ID{weekly} }, ""},
		"a lost role":        {team, func(g *iam.Group) { g.Roles = nil }, ""},
	} {
		m := base.copy(t)
		if c.command != "" {
			refusal := m.refuse(changedGroup(m, c.group, c.change), iam.ValidationError)
			if !strings.Contains(refusal.Fields[0].Message, `"keystone group limit-members `+c.command+`"`) {
				t.Errorf("%s: %+v", name, refusal.Fields)
			}
			m.do(&ChangeMembers{Group: team, Add: []iam.ID{member}, Until: m.now.Add(time.Hour)})
		}
		m.regroup(c.group, c.change)
	}
}

func TestShorteningGivesNothing(t *testing.T) {
	group, early, endless, stranger := id('g', 1), id('u', 1), id('u', 2), id('u', 3)
	m := peopled(t)
	m.do(&CreateUser{User: person(3, "cat", roleUser)})
	m.do(&PutGroup{Group: iam.Group{ID: group, Name: "Desk"}})

	soon, later := m.now.Add(time.Hour), m.now.Add(2*time.Hour)
	m.do(&ChangeMembers{Group: group, Add: []iam.ID{early}, Until: soon})
	m.do(&ChangeMembers{Group: group, Add: []iam.ID{endless}})
	m.do(&ChangeMembers{Group: group, Add: []iam.ID{early, endless, stranger}, Until: later, OnlyShorten: true})

	if m.termsOf(early, group).Until != soon || m.termsOf(endless, group).Until != later {
		t.Errorf("the ends are %+v and %+v", m.termsOf(early, group), m.termsOf(endless, group))
	}
	if m.userOf(stranger).IsMember(group) {
		t.Error("somebody has joined")
	}
}

func TestFeedLimitsAGroupWithEndlessMembers(t *testing.T) {
	m := joinedSite(t)
	limited := fedGroup(deck, "Deck")
	limited.Digest, limited.Group.MaxMembership = digest(2), 3600
	m.takeFeed(limited)

	if g := stored(m, (*store.Reader).Group, deck); g.MaxMembership != 3600 {
		t.Errorf("the site has refused the center's limit: %+v", g)
	}
}

// This test uses only commands, so that the previous release can replay it.
func TestRefusedLimitHoldsBackNoLossOfAnImport(t *testing.T) {
	desk := id('g', 1)
	for name, prepare := range map[string]Command{
		"an endless member": &ChangeMembers{Group: desk, Add: []iam.ID{id('u', 2)}},
		"a directory's group inside": &PutGroup{
			Group: iam.Group{ID: id('g', 2), Name: "Team", Provisioned: true, Parents: []iam.ID{desk}},
		},
	} {
		s := importInto(peopled(t))
		s.bring(ImportBatch{Groups: []ImportedGroup{importedGroupWith(1, "Desk", "user")}})
		s.do(prepare)

		limited := importedGroupWith(1, "Desk")
		limited.Group.MaxMembership = 3600
		outcome, out := s.bring(ImportBatch{Groups: []ImportedGroup{limited}})

		g := stored(s.machine, (*store.Reader).Group, desk)
		if out.Refused != 1 || g.MaxMembership != 0 || len(g.Roles) > 0 {
			t.Errorf("%s: %s, and the group is %+v", name, outcome, g)
		}
	}
}
