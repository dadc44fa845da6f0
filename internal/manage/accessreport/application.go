package accessreport

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/store"
)

// OfApplication returns one page of the people who can use a client, and the ID after which more may follow.
func OfApplication(m access.Moment, client iam.Client, p Page) (out api.AccessReport, next iam.ID) {
	client.Fed = false // see withoutPassingObstacles
	out = api.AccessReport{ClientID: client.ClientID, Restricted: client.Restricted(), Users: []api.AccessUser{}}

	read := func(p Page) []iam.User { return candidatesOfClient(m.State, &client, p) }
	next = walk(p, read, func(u iam.User) (iam.ID, bool) {
		s := access.StandingAtClient(m, withoutPassingObstacles(u), &client)
		signsIn := s.Decision == access.Admitted || s.Decision == access.ThirdPartyWebsite // which closes only the website
		if !signsIn && s.APIKeys == 0 {
			return u.ID, false
		}

		out.Users = append(out.Users, api.AccessUser{
			ID:              u.ID.String(),
			Username:        u.Username,
			Email:           u.Email,
			FullName:        ListedName(u),
			IsRobot:         u.Robot,
			HasSecondFactor: s.HasSecondFactor,
			APIKeys:         s.APIKeys,
			Paths:           Paths(s.Paths),
		})
		return u.ID, true
	})

	if next.IsZero() {
		out.SiteUsers, out.Clients = site.AccessAtSites(m.State, &client), Callers(m, &client)
	}
	return out, next
}

// candidatesOfClient returns the users whom the roles and groups of a client allow.
func candidatesOfClient(r *store.Reader, client *iam.Client, p Page) []iam.User {
	if !client.Restricted() {
		return r.Users(p.After, p.Most)
	}

	roles := client.NamedRoles()
	groups := slices.Concat(access.GroupsWithin(r, client.NamedGroups()), access.GroupsGiving(r, roles...))
	return usersOf(r, r.PeopleAfter(roles, groups, p.After, p.Most))
}

func usersOf(r *store.Reader, ids []iam.ID) []iam.User {
	users := make([]iam.User, len(ids))
	for i, id := range ids {
		users[i], _ = r.User(id)
	}
	return users
}

// Callers returns the clients that can get tokens for an API. It returns nil for other clients.
func Callers(m access.Moment, client *iam.Client) (all []api.AccessClient) {
	if !client.IsAPI() {
		return nil
	}

	for _, c := range access.EnabledCallersOfAPI(m.State, client) {
		all = append(all, api.AccessClient{
			ClientID:  c.ClientID,
			IsService: slices.Contains(c.GrantTypes(), iam.GrantClientCredentials),
			ForPeople: access.GetsPeoplesTokens(c),
			APIKeys:   access.CountWorkingAPIKeys(m, c.ID, c.ClientID),
		})
	}
	return all
}

// Paths converts paths for a response. The result is never nil.
func Paths(paths []access.Path) []api.AccessPath {
	out := make([]api.AccessPath, len(paths))
	for i, p := range paths {
		out[i] = api.AccessPath(p)
	}
	return out
}
