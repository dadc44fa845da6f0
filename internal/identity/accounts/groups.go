package accounts

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/text/unicode/norm"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// groupsNamed returns the ids of the groups with these names.
func groupsNamed(r *store.Reader, names []string) (ids []iam.ID, err error) {
	if len(names) > iam.MaxGroupsOfUser {
		return nil, iam.Invalid("groups", "must have at most %d entries for one user", iam.MaxGroupsOfUser)
	}

	for i, name := range names {
		g, exists := r.GroupByName(norm.NFC.String(name))
		if !exists {
			return nil, iam.UnknownName("groups", "group", name, i)
		}
		ids = append(ids, g.ID)
	}
	return iam.SortedIDs(ids), nil
}

// groupsKnownTo is groupsNamed for an actor who must not learn whether a foreign group exists.
func groupsKnownTo(r *store.Reader, actor *access.Actor, names []string) ([]iam.ID, error) {
	for i, name := range names[:min(len(names), iam.MaxGroupsOfUser)] {
		if g, exists := r.GroupByName(norm.NFC.String(name)); !exists || !actor.KnowsGroup(g) {
			return nil, iam.UnknownName("groups", "group", name, i)
		}
	}
	return groupsNamed(r, names)
}

// groupsOfNewUser is groupsNamed for somebody who has no account yet.
func (s *Service) groupsOfNewUser(ctx context.Context, names []string) (ids []iam.ID, err error) {
	if len(names) == 0 {
		return nil, nil
	}
	err = s.State.ReadLatest(ctx, func(r *store.Reader) (err error) {
		ids, err = groupsNamed(r, names)
		return err
	})
	return ids, err
}

// MemberChange says who joins a group and who leaves it.
type MemberChange struct {
	Group       iam.ID
	Add, Remove []iam.ID
	Until       iam.Time // when the memberships of Add end; 0 = never
	// ReplacesEnd gives Until to existing members too. Otherwise they only get it if it is a later end than their own.
	ReplacesEnd bool
	// OnlyShorten is as in fsm.ChangeMembers. It needs the same permission as a removal.
	OnlyShorten bool
	By          By
	Origin      fsm.Origin
}

// ChangeMembers adds and removes members of a group, if the caller may make all of these changes. It returns the log
// index of the last command. A long list needs several commands, so a request that is interrupted must be repeated.
func (s *Service) ChangeMembers(ctx context.Context, c MemberChange) (total fsm.MembersOutcome, index uint64, err error) {
	var group iam.Group
	if err := s.State.ReadLatest(ctx, func(r *store.Reader) (err error) {
		actor := s.actor(r, c.By)
		c.Remove = slices.DeleteFunc(slices.Clone(c.Remove), func(id iam.ID) bool { return !actor.SeesUser(id) })
		group, err = c.permit(r, actor)
		c.Origin.Agent = cmp.Or(c.Origin.Agent, actor.AgentForMembers(group))
		return err
	}); err != nil {
		return total, 0, err
	}

	for first := true; first || len(c.Add)+len(c.Remove) > 0; first = false {
		add := c.Add[:min(len(c.Add), fsm.MaxMemberChanges)]
		remove := c.Remove[:min(len(c.Remove), fsm.MaxMemberChanges-len(add))]
		res, err := s.State.Propose(ctx, c.Origin, &fsm.ChangeMembers{
			Group:     group.ID,
			Add:       add,
			Remove:    remove,
			Until:     c.Until,
			KeepTerms: !c.ReplacesEnd,
			IfVersion: group.Version,

			OnlyShorten: c.OnlyShorten,
		})
		if iam.CodeOf(err) == iam.PreconditionFailed {
			return total, index, iam.Errorf(iam.Conflict, "Somebody else is changing the group: try again.")
		}

		var step fsm.MembersOutcome
		if err == nil {
			err = res.Decode(&step)
		}

		if err != nil {
			return total, index, err
		}

		total.Added += step.Added
		total.Removed += step.Removed
		total.Updated += step.Updated
		total.Until = max(total.Until, step.Until)
		index = res.Index

		added := min(step.Done, len(add))
		c.Add = c.Add[added:]
		c.Remove = c.Remove[step.Done-added:]
		c.Origin.RequestID = iam.ID{}
	}
	return total, index, nil
}

// CountExpiringBefore returns how many of these people have an account that expires before the end of a membership.
// A membership extends only a visitor's account; see access.AccountEndWith.
func (s *Service) CountExpiringBefore(people []iam.ID, end iam.Time) (n int, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		for _, id := range iam.SortedIDs(people) {
			if u, _ := r.User(id); u.ExpiresBefore(end) {
				n++
			}
		}
		return nil
	})
	return n, err
}

// Check returns the refusal that ChangeMembers would give the actor for lack of a permission.
func (c MemberChange) Check(r *store.Reader, actor *access.Actor) error {
	_, err := c.permit(r, actor)
	return err
}

func (c MemberChange) permit(r *store.Reader, actor *access.Actor) (iam.Group, error) {
	group, exists := r.Group(c.Group)
	if !exists {
		return group, iam.NoSuch("group")
	}
	return group, c.CheckForGroup(r, actor, group)
}

// CheckForGroup is Check for a group that need not exist yet.
func (c MemberChange) CheckForGroup(r *store.Reader, actor *access.Actor, group iam.Group) error {
	action := access.ChangeMembers
	if len(c.Add) > 0 && !c.OnlyShorten {
		action = access.AddMembers
	}
	if err := access.MayActFor(actor, action, access.OfGroup(group)); err != nil {
		return err
	}

	for i, id := range slices.Concat(c.Add, c.Remove) {
		if u, exists := r.User(id); exists {
			if err := c.permitMember(r, actor, group, u, i < len(c.Add) && !c.OnlyShorten); err != nil {
				return err
			}
		}
	}
	return nil
}

// permitMember checks that the actor may add or remove one user, unless nothing changes for that user.
func (c MemberChange) permitMember(r *store.Reader, actor *access.Actor, group iam.Group, u iam.User, joins bool) error {
	isMember := slices.Contains(u.Groups, group.ID)
	if isMember && joins {
		terms := access.TermsOf(r, u, group.ID)
		counts := access.StateOfMembership(r, u.ID, terms) == access.MembershipActive
		keepsTerms := !c.ReplacesEnd && terms.Covers(c.Until)
		if counts && (terms.Until == c.Until || keepsTerms) {
			return nil
		}

		// If the group requires a second person, AddMembers refuses below, and gives that reason.
		prolongs := !counts || iam.EndsLater(c.Until, terms.Until)
		if prolongs && u.ID == c.By.User && !access.NeedsSecondPerson(r, group.ID) {
			return access.MayActFor(actor, access.ExtendUser, access.OfUser(u))
		}
	} else if !isMember && !joins {
		return nil
	}

	if joins {
		if err := access.MayActFor(actor, access.AddMembers, access.OfMember(group, u).Until(c.Until)); err != nil || u.ID == c.By.User {
			return err
		}
	}
	return access.MayActFor(actor, access.ChangeMembers, access.OfMember(group, u))
}
