package view_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// customers has two organizations, and a view that knows what it has told the callers.
type customers struct {
	*fixture
	acme, beta iam.Organization
	people     []iam.ID // of acme; more than a notice can name
	stranger   iam.ID   // of beta
	notices    []lease.Notice
}

func newCustomers(t *testing.T) *customers {
	c := &customers{fixture: build(t)}
	c.acme = iam.Organization{ID: iam.NewID(), Name: "acme", Title: "Acme"}
	c.beta = iam.Organization{ID: iam.NewID(), Name: "beta", Title: "Beta"}
	c.Must(t, &fsm.PutOrganization{Organization: c.acme})
	c.Must(t, &fsm.PutOrganization{Organization: c.beta})

	hire := func(o iam.Organization, number int) iam.ID {
		u := iam.User{ID: iam.ID{14: byte(number >> 8), 15: byte(number)}, Username: fmt.Sprint("u", number)}
		u.PasswordHash, u.Active = "hash", true
		c.Must(t, &fsm.CreateUser{User: u.InOrganization(o.ID)})
		return u.ID
	}

	c.stranger = hire(c.beta, 1)
	for i := range 300 {
		c.people = append(c.people, hire(c.acme, 2+i))
	}

	var err error
	if c.view, err = view.New(view.Config{Open: c.sealer.Open}, c.Store); err != nil {
		t.Fatal(err)
	}

	c.OnCommit(func(changes []store.Change) {
		c.notices = append(c.notices, c.view.CommitWithNotice(changes, c.FSM.Applied()))
	})
	return c
}

// watch caches the answer about a token. The function tells whether the node and a caller have dropped it since.
func (c *customers) watch(t *testing.T, change func(*token.Claims)) func() (atNode, atCaller bool) {
	raw := []byte(c.issue(t, change))
	answer := string(c.view.Introspect(nil, raw, c.Now()))
	tags, _ := c.view.CacheTerms(&iam.Client{ClientID: "reader"}, raw, c.Now())
	if len(tags) == 0 {
		t.Fatal("the answer can't be cached:", answer)
	}

	seen := len(c.notices)
	return func() (atNode, atCaller bool) {
		for _, n := range c.notices[seen:] {
			isNamed := slices.ContainsFunc(tags, func(tag string) bool { return slices.Contains(n.Tags, tag) })
			atCaller = atCaller || n.Clear || isNamed
		}

		again, known := c.view.IntrospectKnown(nil, nil, raw, c.Now())
		return !known || string(again) != answer, atCaller
	}
}

func of(user iam.ID) func(*token.Claims) {
	return func(c *token.Claims) { c.Subject = user.String() }
}

func TestAnOrganizationOutdatesOnlyItsPeople(t *testing.T) {
	c := newCustomers(t)
	cron := iam.Client{ID: iam.NewID(), ClientID: "cron", Name: "cron", Type: iam.Public, Active: true}
	c.Must(t, &fsm.CreateClient{Client: cron})
	ofService := func(c *token.Claims) {
		c.Type, c.Subject, c.ClientID, c.ClientGeneration, c.SessionID = token.TypeService, "cron", "cron", 1<<40, iam.ID{}
	}

	sales := iam.Group{ID: iam.NewID(), Name: "org/acme/Sales", Organization: c.acme.ID}
	staff := iam.Group{ID: iam.NewID(), Name: "org/acme/Staff", Organization: c.acme.ID}
	c.Must(t, &fsm.PutGroup{Group: sales})
	c.Must(t, &fsm.PutGroup{Group: staff})

	edit := func(id iam.ID, change func(*iam.Group)) func() fsm.Command {
		return func() fsm.Command {
			var g iam.Group
			_ = c.Store.View(func(r *store.Reader) error { g, _ = r.Group(id); return nil })
			change(&g)
			return &fsm.PutGroup{Group: g, IfVersion: g.Version}
		}
	}

	disable := func() fsm.Command {
		var o iam.Organization
		_ = c.Store.View(func(r *store.Reader) error { o, _ = r.Organization(c.acme.ID); return nil })
		o.Disabled = true
		return &fsm.PutOrganization{Organization: o, IfVersion: o.Version}
	}

	last := c.people[len(c.people)-1]
	for _, step := range []struct {
		name    string
		command func() fsm.Command
		member  iam.ID
	}{
		{"many members", func() fsm.Command { return &fsm.ChangeMembers{Group: sales.ID, Add: c.people} }, last},
		{"a new name", edit(sales.ID, func(g *iam.Group) { g.Name = "org/acme/Shop" }), last},
		{"a new parent", edit(sales.ID, func(g *iam.Group) { g.Parents = []iam.ID{staff.ID} }), last},
		{"the parent's name", edit(staff.ID, func(g *iam.Group) { g.Name = "org/acme/All" }), last},
		{"a deleted group", func() fsm.Command { return &fsm.DeleteGroup{ID: sales.ID} }, last},
		{"a deleted person", func() fsm.Command { return &fsm.DeleteUser{ID: c.people[0]} }, c.people[0]},
		{"a disabled organization", disable, last},
	} {
		member := c.watch(t, of(step.member))
		others := map[string]func() (bool, bool){
			"another customer": c.watch(t, of(c.stranger)),
			"a service":        c.watch(t, ofService),
		}

		c.Must(t, step.command())
		if atNode, atCaller := member(); !atNode || !atCaller {
			t.Errorf("after %s, a member is outdated at the node: %t, at a caller: %t", step.name, atNode, atCaller)
		}

		for who, other := range others {
			if atNode, atCaller := other(); atNode || atCaller {
				t.Errorf("after %s, %s is outdated at the node: %t, at a caller: %t", step.name, who, atNode, atCaller)
			}
		}
	}
}

// The answers about somebody who joins an organization lack its tag, so a long notice must still name that person.
func TestALongNoticeNamesWhoHasMoved(t *testing.T) {
	c := newCustomers(t)
	moved := c.watch(t, of(c.stranger))

	changes, err := c.Store.Update(func(tx *store.Tx) error {
		for _, id := range append(c.people, c.stranger) {
			u, _ := tx.User(id)
			u.Organization, u.Groups, u.Version = c.acme.ID, []iam.ID{c.acme.ID}, 1<<40
			tx.PutUser(u)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	notice := c.view.CommitWithNotice(changes, c.FSM.Applied())
	c.notices = append(c.notices, notice)
	if _, atCaller := moved(); !atCaller || len(notice.Tags) != 2 {
		t.Errorf("the notice is %+v, and ends the answer: %t", notice, atCaller)
	}
}
