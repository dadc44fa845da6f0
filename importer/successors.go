package importer

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Somebody who registers again in the old application has a new row with the names of a row that is gone. An import
// handles that as a sync does. It deletes the missing user whose username is needed, and suspends the one whose email
// address is needed, from whom the cluster then takes the address.

// predecessors are the missing users whose names other rows have now.
type predecessors struct {
	byUsername map[string]string // their IDs, by folded username
	byAddress  []string
}

// findPredecessors is called after findMissing has counted the missing users. imported is the number of all users.
func (s *Sender) findPredecessors(ctx context.Context, read *source.Reader, imported int) error {
	isAtBrake := s.Report.MissingUsers > cmp.Or(s.Options.MostSuspended, iam.MostVanished(imported))
	if s.Options.KeepMissing || isAtBrake {
		return nil
	}

	users, err := s.DescribeMissing(ctx, s.missing)
	if err != nil || len(users) == 0 {
		return err
	}

	reused, err := ReusedNames(ctx, read, users)
	if err != nil {
		return err
	}

	found := predecessors{byUsername: map[string]string{}}
	for _, u := range users {
		if reused[u.Username] {
			found.byUsername[iam.Fold(u.Username)] = u.ID
		} else if reused[u.Email] {
			found.byAddress = append(found.byAddress, u.ID)
		}
	}

	// MostSuspended does not raise this limit, because a deletion can't be undone.
	if n := len(found.byUsername); n > iam.MostVanished(imported) {
		s.Options.Say(fmt.Sprintf("The usernames of %d missing users belong to rows with other IDs now. Check that this is "+
			"the right database. To delete these users and import the new rows, run keystone import sync --until-idle.", n))
		found.byUsername = nil
	}

	s.predecessors = found
	return nil
}

// makeRoomFor frees the names that the rows of a batch need.
func (s *Sender) makeRoomFor(ctx context.Context, b *source.Batch) error {
	if len(b.Request.Users) == 0 {
		return nil
	}

	if err := s.deletePredecessors(ctx, &b.Request); err != nil {
		return err
	}

	holders := s.predecessors.byAddress
	s.predecessors.byAddress = nil
	s.forgetMissing(holders...)
	return s.suspend(ctx, holders, true)
}

// deletePredecessors adds the deletions to the request that has the new rows, so that a dry run shows their effect.
func (s *Sender) deletePredecessors(ctx context.Context, r *api.ImportRequest) error {
	for i := range r.Users {
		name := iam.Fold(r.Users[i].Username)
		id, isTaken := s.predecessors.byUsername[name]
		if !isTaken {
			continue
		}

		withAccess, err := s.wouldSuspend(ctx, &api.ImportRequest{BlockedUsers: []string{id}})
		if err != nil {
			return err
		}

		r.Deleted = append(r.Deleted, api.ImportDeleted{Kind: schema.Users.Kind, ID: id})
		s.Report.MissingUsers -= withAccess
		s.forgetMissing(id)
		delete(s.predecessors.byUsername, name)
	}
	return nil
}

func (s *Sender) forgetMissing(ids ...string) {
	s.missing = slices.DeleteFunc(s.missing, func(id string) bool { return slices.Contains(ids, id) })
}
