package scim

import (
	"context"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Users returns one page of the accounts that match a filter, the oldest first.
func (s *Service) Users(ctx context.Context, c Caller, q Query) (Page, error) {
	where, err := users.parseFilter(q.Filter)
	if err != nil {
		return Page{}, err
	}

	search := &userSearch{
		service:     s,
		caller:      c,
		where:       where,
		testsGroups: where.mentions("groups"),
		found:       collector{query: q.bounded(), resourceType: &users},
		groups:      shownGroups{},
	}

	name, value, isIndexed := where.requiredValue("id", "userName", "externalId", "emails", "groups")
	switch {
	case where == nil:
		err = s.State.Read(search.list)
	case name == "groups" && isIndexed:
		err = search.scan(ctx, holdersOf(value))
	case isIndexed: // read the latest state, because a directory that misses an account creates a duplicate
		err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
			search.lookUp(r, name, value)
			return nil
		})
	case c.hasOrganization():
		err = search.scan(ctx, holdersOf(c.organization.ID.String()))
	default:
		err = search.scan(ctx, (*store.Reader).Users)
	}
	return search.found.page(), err
}

// userSearch is one request for a list of users.
type userSearch struct {
	service     *Service
	caller      Caller
	where       *parsedFilter
	testsGroups bool
	found       collector
	groups      shownGroups
}

// list reads only the rows of the page, because there is no filter.
func (s *userSearch) list(r *store.Reader) error {
	skipped, most := s.found.query.Start-1, s.found.query.Count

	var page []iam.User
	total := r.PeopleCount()
	if s.caller.hasOrganization() {
		ids := r.WithoutRobots(r.MembersOf(s.caller.organization.ID, iam.ID{}, math.MaxInt))
		total = len(ids)
		ids = ids[min(skipped, total):]
		page = usersOf(r, ids[:min(most, len(ids))])
	} else {
		page = r.PeopleAt(skipped, most)
	}

	s.found.total = skipped
	for _, u := range page {
		s.add(r, u)
	}

	s.found.total = total
	return nil
}

func usersOf(r *store.Reader, ids []iam.ID) (all []iam.User) {
	for _, id := range ids {
		if u, exists := r.User(id); exists {
			all = append(all, u)
		}
	}
	return all
}

// lookUp uses the index of an attribute.
func (s *userSearch) lookUp(r *store.Reader, name, value string) {
	var candidates []iam.User
	add := func(u iam.User, exists bool) {
		isNew := !slices.ContainsFunc(candidates, func(other iam.User) bool { return other.ID == u.ID })
		isFound := s.caller.findsByName(u) || (name == "id" && s.caller.sees(u.Organization))
		if exists && isNew && isFound {
			candidates = append(candidates, u)
		}
	}

	organization := s.caller.organization.ID
	switch name {
	case "id":
		if id, err := iam.ParseID(value); err == nil {
			add(r.User(id))
		}
	case "externalId":
		candidates = r.UsersByExternalIDIn(organization, value, MaxPage)
		if !s.caller.hasOrganization() { // an administrator may have moved its account to an organization
			for _, u := range r.UsersByExternalID(value, MaxPage) {
				add(u, true)
			}
		}
	case "userName":
		add(r.UserByDirectoryNameIn(organization, value))
		fallthrough // see userName
	case "emails":
		add(r.UserByEmail(value))
	}

	for _, u := range candidates {
		s.addIfMatching(r, u)
	}
}

// userPages returns up to most users after an ID, in the order of IDs.
type userPages func(r *store.Reader, after iam.ID, most int) []iam.User

// holdersOf returns the direct members of a group, or the holders of a role.
func holdersOf(ref string) userPages {
	return func(r *store.Reader, after iam.ID, most int) []iam.User {
		id, err := iam.ParseID(ref)
		if err != nil {
			return nil
		}
		return usersOf(r, slices.Concat(r.MembersOf(id, after, most), r.HoldersAfter(id, after, most)))
	}
}

func (s *userSearch) scan(ctx context.Context, readPage userPages) error {
	return eachRow(ctx, s.service.State, readPage, func(r *store.Reader, u iam.User) error {
		if s.caller.findsByName(u) {
			s.addIfMatching(r, u)
		}
		return nil
	})
}

func (s *userSearch) addIfMatching(r *store.Reader, u iam.User) {
	if u.Robot {
		return
	}

	o := s.service.plainUserObject(s.caller, u)
	if s.testsGroups {
		s.service.addGroups(o, r, s.caller, u, s.groups)
	}

	if s.where.matches(o) {
		s.add(r, u)
	}
}

func (s *userSearch) add(r *store.Reader, u iam.User) {
	s.found.add(func() Resource {
		return Resource{ID: u.ID, Version: u.Version, Body: s.service.userObject(r, s.caller, u, s.groups)}
	})
}
