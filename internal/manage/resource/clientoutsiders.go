package resource

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// maxNamedOutsiders bounds the usernames in one sentence.
const maxNamedOutsiders = 20

// describeDroppedOutsiders names the outsiders whom a change of a client shuts out. That is easy to overlook, because
// the same change may open the client to everybody else.
func (s *Service) describeDroppedOutsiders(by iam.Permissions, old, next iam.Client) []string {
	var usernames []string
	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		if old.Active && access.ShutsOutOutsiders(r, &old, &next) {
			usernames = droppedOutsiders(r, old, next)
		}
		return nil
	})

	names := strings.Join(usernames[:min(len(usernames), maxNamedOutsiders)], ", ")
	switch {
	case len(usernames) == 0:
		return nil
	case !by.Grants(iam.ScopeReadUsers):
		names = "you need the scope " + iam.ScopeReadUsers + " to see who"
	case len(usernames) > maxNamedOutsiders:
		names += " and others"
	}

	return []string{fmt.Sprintf("This change of the client %s ends the access of these outsiders: %s. "+
		`To let them in again, add their group or role to the field "admit".`, next.ClientID, names)}
}

// droppedOutsiders returns sorted usernames. It stops when it has found more than maxNamedOutsiders.
func droppedOutsiders(r *store.Reader, old, next iam.Client) (usernames []string) {
	roles := iam.Without(old.NamedRoles(), next.NamedRoles())
	groups := access.GroupsWithin(r, iam.Without(old.NamedGroups(), next.NamedGroups()))
	groups = append(groups, access.GroupsGiving(r, roles...)...)

	people := slices.Collect(maps.Keys(access.PeopleIn(r, groups, math.MaxInt)))
	for _, role := range roles {
		people = append(people, r.HoldersOf(role, math.MaxInt)...)
	}

	for _, id := range iam.SortedIDs(people) {
		u, _ := r.User(id)
		if !u.Outsider || !u.Active {
			continue
		}

		if subject := access.Resolve(r, u); subject.Opens(&old) && !subject.Opens(&next) {
			usernames = append(usernames, u.Username)
		}
		if len(usernames) > maxNamedOutsiders {
			break
		}
	}

	slices.Sort(usernames)
	return usernames
}
