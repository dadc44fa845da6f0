package scim

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/store"
)

// Okta sends a group's whole list at every push, so one member whom it can't change makes every push fail. A leaver
// must not keep access for that reason. So such a request adds nobody, but its permitted removals are carried out.

// isMemberRefusal reports whether a member can have caused an error of planMembers or setMembers.
func isMemberRefusal(err error) bool {
	codes := []iam.Code{iam.InvalidRequest, iam.ValidationError, iam.Forbidden, iam.InsufficientScope, iam.Conflict}
	return slices.Contains(codes, iam.CodeOf(err))
}

// removeDespite carries out the permitted removals of a request whose members were refused. It returns the refusal,
// unless the removals fail for another reason, which tells the directory to repeat the request.
func (s *Service) removeDespite(ctx context.Context, c Caller, m *membership, refusal error) error {
	isOutdated := m.target.checkVersion(c) != nil
	sparesRemovals := isMemberRefusal(refusal) || iam.CodeOf(refusal) == iam.RateLimitExceeded
	if !sparesRemovals || m.implied || isOutdated {
		return refusal
	}

	if err := s.removePermitted(ctx, c, m.target, m.remove); err != nil {
		return err
	}

	return s.State.ReadLatest(ctx, func(r *store.Reader) error {
		if stayed := m.target.directMembersAmong(r, m.remove); stayed.count() < len(m.remove) {
			return refusalAfterRemovals{refusal}
		}
		return refusal
	})
}

// refusalAfterRemovals is the refusal of a request whose permitted removals were carried out.
type refusalAfterRemovals struct{ error }

func (r refusalAfterRemovals) Unwrap() error { return r.error }

// RemovedDespite reports whether members were removed although the request was refused with this error.
func RemovedDespite(err error) bool { return errors.As(err, new(refusalAfterRemovals)) }

// setMembersOrAddNobody is setMembers, except that nobody has joined after a refusal.
func (s *Service) setMembersOrAddNobody(ctx context.Context, c Caller, e entry, join, leave members) (uint64, error) {
	var newcomers []iam.ID
	err := s.State.Read(func(r *store.Reader) error {
		newcomers = without(join.ids(), e.directMembersAmong(r, join.ids()).ids())
		return e.checkPermitted(r, s.actor(r, c), c, join, leave)
	})
	if err != nil {
		return 0, err
	}

	// The state machine has limits of its own, such as the depth of nesting, and may refuse after others have joined.
	index, err := s.setMembers(ctx, c, e, join, leave)
	if isMemberRefusal(err) {
		return 0, cmp.Or(s.removePermitted(ctx, c, e, newcomers), err)
	}
	return index, err
}

// checkFirstMembers asks for the permissions that the members of a new group need, so that a refusal creates nothing.
func (s *Service) checkFirstMembers(r *store.Reader, c Caller, g group) error {
	actor := s.actor(r, c)
	join := membersOf(r, g.members)
	planned := c.plannedGroup(g)

	if err := (entry{id: planned.ID}).checkPermitted(r, actor, c, members{groups: join.groups}, members{}); err != nil {
		return err
	}

	if len(join.people) == 0 {
		return nil
	}
	return accounts.MemberChange{Add: join.people, By: c.By}.CheckForGroup(r, actor, planned)
}

// undoCreation deletes a new entry after the state machine has refused a member, for example for the depth of nesting.
func (s *Service) undoCreation(ctx context.Context, c Caller, e entry, join members) error {
	if err := s.removePermitted(ctx, c, e, join.ids()); err != nil {
		return err
	}

	_, err := s.deleteEntry(ctx, c.forFurtherCommands(), e)
	return err
}

// removePermitted removes those of the given members whom the caller may remove.
func (s *Service) removePermitted(ctx context.Context, c Caller, e entry, ids []iam.ID) error {
	if len(ids) == 0 {
		return nil
	}

	var leave members
	err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		actor := s.actor(r, c)
		mustStay := func(id iam.ID) bool {
			one := membersOf(r, []iam.ID{id})
			return e.checkLocalMembers(r, members{}, one) != nil || e.checkPermitted(r, actor, c, members{}, one) != nil
		}

		leave = membersOf(r, slices.DeleteFunc(e.directMembersAmong(r, c.visibleMembers(r, ids)).ids(), mustStay))
		return nil
	})
	if err != nil {
		return err
	}
	return s.removeInParts(ctx, c.forFurtherCommands(), e, leave)
}

// removeInParts removes members, and halves a list that is refused. So a member whom only the state machine protects,
// such as the last administrator, holds back nobody else.
func (s *Service) removeInParts(ctx context.Context, c Caller, e entry, leave members) error {
	_, err := s.setMembers(ctx, c, e, members{}, leave)
	if !isMemberRefusal(err) {
		return err
	}
	if leave.count() == 1 {
		return nil
	}

	first, second := leave.halves()
	if err := s.removeInParts(ctx, c, e, first); err != nil {
		return err
	}
	return s.removeInParts(ctx, c, e, second)
}

func (m members) halves() (first, second members) {
	// The second count is rounded up, so that one person and one group end up in different halves.
	people := len(m.people) / 2
	groups := (len(m.groups) + 1) / 2
	return members{m.people[:people], m.groups[:groups]}, members{m.people[people:], m.groups[groups:]}
}

func (s *Service) actor(r *store.Reader, c Caller) *access.Actor {
	return access.NewActor(access.Moment{State: r, Now: s.Login.Now()}, c.By.Permissions)
}

// checkPermitted asks in advance for the permissions that the commands of setMembers need.
func (e entry) checkPermitted(r *store.Reader, actor *access.Actor, c Caller, join, leave members) error {
	if e.role != nil {
		return e.checkHolders(r, actor, join.people, leave.people)
	}

	for i, id := range slices.Concat(leave.groups, join.groups) {
		inner, exists := r.Group(id)
		joins := i >= len(leave.groups)
		if !exists || e.hasGroup(inner) == joins {
			continue
		}
		if err := e.checkNesting(r, actor, inner, joins); err != nil {
			return err
		}
	}

	if len(join.people)+len(leave.people) == 0 {
		return nil
	}
	return accounts.MemberChange{Group: e.id, Add: join.people, Remove: leave.people, By: c.By}.Check(r, actor)
}

func (e entry) checkHolders(r *store.Reader, actor *access.Actor, add, remove []iam.ID) error {
	for i, id := range slices.Concat(add, remove) {
		u, exists := r.User(id)
		if !exists {
			continue
		}
		if err := accounts.MaySetRole(actor, u, e.id, i < len(add)); err != nil {
			return err
		}
	}
	return nil
}

func (e entry) checkNesting(r *store.Reader, actor *access.Actor, inner iam.Group, joins bool) error {
	next := inner
	next.Parents = without(inner.Parents, []iam.ID{e.id})
	if joins {
		next.Parents = iam.SortedIDs(append(next.Parents, e.id))
	}

	if err := access.MayActFor(actor, access.UpdateGroup, access.OfGroupChange(inner, next)); err != nil {
		return err
	}

	if joins && slices.Contains(access.GroupsWithin(r, []iam.ID{inner.ID}), e.id) {
		return refuse(invalidValue, "A group can't be a member of itself, or of a group inside it.")
	}
	return nil
}
