package login

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// RehearseDirectory asks the real directory about all its people, and writes to a fork of the state who would lose their access, a role or
// a group.
func RehearseDirectory(ctx context.Context, fork *state.State, directories *federation.Service, p iam.Provider) error {
	s := &Service{State: fork, Federation: directories, Now: directories.Now}
	var after iam.ID
	for {
		accounts, err := s.accountsOf(p, after)
		if err != nil || len(accounts) == 0 {
			return err
		}

		standings, err := s.askStandings(ctx, accounts...)
		for _, account := range accounts {
			after = account.Link.User
			if standing, told := standings[account.Link.Subject]; told && !standing.Unknown {
				err = cmp.Or(err, s.rehearseStanding(ctx, account, standing))
			}
		}

		if err != nil {
			return err
		}
	}
}

func (s *Service) rehearseStanding(ctx context.Context, account access.AccountOwner, standing federation.Standing) error {
	system := fsm.Origin{Actor: iam.ActorSystem}
	if !standing.Present {
		_, err := s.State.Propose(ctx, system, &fsm.FollowDirectory{
			Link:       account.Link,
			AskedAfter: math.MaxUint64,
			Left:       true,
			Missing:    s.isMissing(standing),
		})
		return err
	}

	user, err := s.UserByID(account.Link.User)
	if err != nil {
		return err
	}

	answer := &membershipAnswer{provider: account.Provider, askedAfter: math.MaxUint64}
	answer.inferred = s.lossIsInferred(ctx, account.Provider, user, standing.Found)
	if err := s.takeRoles(ctx, system, user.ID, answer, standing.Roles); err != nil {
		return err
	}

	// A group that Keystone doesn't have yet takes nothing away.
	known := standing.Groups
	if err := s.State.Read(func(r *store.Reader) error {
		known = slices.DeleteFunc(known, func(g federation.Group) bool {
			_, exists := r.GroupOfProvider(account.Provider.ID, g.Key)
			return !exists
		})
		return nil
	}); err != nil {
		return err
	}
	return s.takeGroups(ctx, system, user.ID, answer, known)
}
