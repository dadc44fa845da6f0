package apply

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const (
	// countTimeout bounds the counting of people, after which the numbers are partial.
	countTimeout = 10 * time.Second
	usersAtOnce  = 500
)

// comparison asks package access about everybody, before and after a configuration is applied.
type comparison struct {
	before, after access.Moment
	rights        bool             // what people hold may have changed
	clients       [][2]*iam.Client // before and after, of those that may admit fewer
	providers     []iam.Provider   // that worked before, and do not afterwards
	loss          *api.AccessLoss
}

// countLoss counts the people from whom the changes take something.
func countLoss(ctx context.Context, before, after *store.Store, changes []api.AppliedChange) (*api.AccessLoss, error) {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	loss := &api.AccessLoss{Applications: map[string]int{}, Providers: map[string]int{}}
	err := before.View(func(was *store.Reader) error {
		return after.View(func(is *store.Reader) error {
			c := &comparison{
				before: access.Moment{State: was, Now: was.Time(), Version: access.Latest},
				after:  access.Moment{State: is, Now: was.Time(), Version: access.Latest},
				loss:   loss,
			}
			if c.narrowTo(changes); c.rights || len(c.clients)+len(c.providers) > 0 {
				c.countEverybody(ctx)
			}
			return nil
		})
	})
	return loss, err
}

// narrowTo finds what is worth comparing.
func (c *comparison) narrowTo(changes []api.AppliedChange) {
	touched := map[string]bool{}
	for _, change := range changes {
		switch {
		case change.Action == api.ActionCreate:
		case change.Kind == "client":
			touched[change.Name] = true
		case change.Kind == "role", change.Kind == "group", change.Kind == "scope":
			c.rights = true
		}
	}
	for _, old := range c.before.State.Clients(iam.ID{}, math.MaxInt32) {
		servesPeople := slices.ContainsFunc(old.GrantTypes(), func(grant string) bool { return grant != iam.GrantClientCredentials })
		if (touched[old.ClientID] || c.rights && old.Restricted()) && (servesPeople || old.SAML != nil) {
			c.clients = append(c.clients, [2]*iam.Client{&old, access.ClientNamed(c.after.State, old.ClientID)})
		}
	}
	for _, old := range c.before.State.Providers() {
		if now, exists := c.after.State.Provider(old.ID); !old.Disabled && (!exists || now.Disabled) {
			c.providers = append(c.providers, old)
		}
	}
}

func (c *comparison) countEverybody(ctx context.Context) {
	for last := (iam.ID{}); ; {
		users := c.before.State.Users(last, usersAtOnce)
		for _, u := range users {
			if ctx.Err() != nil {
				c.loss.Partial = true
				return
			}
			if last = u.ID; u.Active && !u.Blocked && c.count(u) {
				c.loss.People++
			}
		}
		if len(users) < usersAtOnce {
			return
		}
	}
}

// count adds what one person loses, and tells whether that is anything.
func (c *comparison) count(old iam.User) (loses bool) {
	next, _ := c.after.State.User(old.ID)
	for _, client := range c.clients {
		if admits(c.before, old, client[0]) && !admits(c.after, next, client[1]) {
			c.loss.Applications[client[0].ClientID]++
			loses = true
		}
	}
	for _, p := range c.providers {
		if _, linked := c.before.State.Link(old.ID, p.ID); linked {
			c.loss.Providers[p.Name]++
			loses = true
		}
	}
	if c.rights && losesRights(access.Resolve(c.before.State, old), access.Resolve(c.after.State, next)) {
		c.loss.Rights++
		loses = true
	}
	return loses
}

func admits(m access.Moment, u iam.User, client *iam.Client) bool {
	return access.Admit(m, access.Entry{Occasion: access.TokenUse, User: u, Client: client}) == access.Admitted
}

func losesRights(old, next access.Subject) bool {
	for _, group := range old.Groups { // applications go by their names too
		if !slices.ContainsFunc(next.Groups, func(kept access.Membership) bool { return kept.ID == group.ID }) {
			return true
		}
	}
	for _, role := range old.Roles {
		if !slices.ContainsFunc(next.Roles, func(kept access.Role) bool { return kept.Name == role.Name }) {
			return true
		}
		for _, scope := range role.Scopes {
			if !next.User.Superuser && !slices.ContainsFunc(next.Roles, func(kept access.Role) bool { return iam.GrantsSorted(kept.Scopes, scope) }) {
				return true
			}
		}
	}
	return false
}
