package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// After the deadline, a fed administrator can still sign in to Keystone itself. Their tokens then have iam.ExpiredFeedAudience, and
// open only the routes that extend or import a feed or block somebody.

// mayMendFeed tells whether the entry is for a fed administrator who signs in to Keystone itself, without an
// application.
func mayMendFeed(m Moment, e Entry) bool {
	signsIn := slices.Contains([]Occasion{FirstFactor, NewLogin, ContinuedSession, ExpiredFeedTokenUse}, e.Occasion)
	return signsIn && e.Client == nil && e.User.FedAdmin &&
		HasRole(m.State, e.User, func(role iam.Role) bool { return role.Name == iam.RoleAdmin })
}

// OnlyMendsFeed tells whether a user who signs in without an application gets no more than RightsAfterDeadline.
func OnlyMendsFeed(m Moment, u iam.User, client *iam.Client) bool {
	if !u.FedAdmin {
		return false
	}
	term, _ := m.State.FeedTerm()
	return term.Expired(m.Now) && mayMendFeed(m, Entry{Occasion: NewLogin, User: u, Client: client})
}

// RightsAfterDeadline cuts the rights of a token down to Keystone's own API.
func RightsAfterDeadline(r Rights) Rights {
	r.Scope = Filter(r.Scope, func(scope string) bool { return iam.RulesKeystone(scope) || scope == iam.ScopeReadProfile })
	r.Audience = []string{iam.ExpiredFeedAudience}
	return r
}

// OnlyDeadlineTasks is the refusal of everything else that a fed administrator tries after the deadline.
func OnlyDeadlineTasks() *iam.Error {
	return iam.Errorf(iam.InsufficientScope, "Your access is limited, because you signed in after this site's feed expired. The feed is the site's copy of the main cluster's users. "+
		"To get full access, open Sites in the console, and import a new feed or extend the current one. Then sign in again. You can still block users in the meantime.").
		Because(iam.CauseFeedExpired)
}

// EndsWithFeed tells whether the feed's deadline applies to a user at a client, of which either may be missing. Local
// accounts keep reaching fed applications after it. A fed client's own tokens and keys end with the feed.
func EndsWithFeed(r *store.Reader, u iam.User, client *iam.Client) bool {
	return u.Fed ||
		(client != nil && client.Fed && (u.ID.IsZero() || r.EntryVersion().Predates(iam.LocalUsersOutlastFeeds)))
}

// withoutLocalAdministration removes a fed person's rights over Keystone, unless the center has named them an
// administrator. Otherwise a site could add them to a group or role, and give it such rights later. A robot never has them.
func withoutLocalAdministration(r *store.Reader, u iam.User, roles []Role) []Role {
	namedByCenter := func(role Role) bool { return u.FedAdmin && role.Name == iam.RoleAdmin && u.Has(role.ID) }
	mayAdminister := !u.Fed || len(u.Memberships) == 0 || slices.ContainsFunc(roles, namedByCenter)
	if mayAdminister && !u.Robot {
		return roles
	}

	roles = slices.DeleteFunc(roles, func(role Role) bool { return role.Name == iam.RoleAdmin })
	for i := range roles {
		roles[i].Scopes = Filter(roles[i].Scopes, func(scope string) bool { return !r.RulesKeystone(scope) })
	}
	return roles
}
