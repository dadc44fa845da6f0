package login

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/store"
)

// followDirectoryPeople looks at every account of a directory, because even one without a session has SSH keys, sudo or
// an LDAP entry.
func (s *Service) followDirectoryPeople(ctx context.Context, p iam.Provider) ownerHealth {
	round := newDirectoryRound()
	var after iam.ID
	for more := true; more && !round.silent[p.ID]; {
		err := s.askAbout(ctx, round, func(r *store.Reader) (due []access.AccountOwner) {
			page := r.LinkedUsers(p.ID, after, federation.MaxSought)
			for _, after = range page {
				user, _ := r.User(after)
				if owner := access.OwnerOf(r, user); owner.IsDirectory() && owner.Provider.ID == p.ID {
					due = append(due, owner)
				}
			}

			more = len(page) == federation.MaxSought
			return due
		})
		if err != nil {
			return ownerHealth{silent: true, problem: err}
		}
	}
	return ownerHealth{faults: round.faults[p.ID], silent: round.silent[p.ID], problem: round.failed[p.ID]}
}

// directoryRound remembers, by provider, which directories have failed, which gave no answer at all, and what they hide.
type directoryRound struct {
	failed map[iam.ID]error
	silent map[iam.ID]bool
	faults map[iam.ID]iam.DirectoryFaults
}

func newDirectoryRound() directoryRound {
	return directoryRound{map[iam.ID]error{}, map[iam.ID]bool{}, map[iam.ID]iam.DirectoryFaults{}}
}

func (r directoryRound) problem() error { return errors.Join(slices.Collect(maps.Values(r.failed))...) }

// askAbout asks the directories about the accounts that choose returns, and applies the answers. What the directories do wrong is
// left in the round.
func (s *Service) askAbout(ctx context.Context, round directoryRound, choose func(*store.Reader) []access.AccountOwner) error {
	due := map[iam.ID][]access.AccountOwner{} // by provider
	var askedAfter uint64
	if err := s.State.Read(func(r *store.Reader) error {
		askedAfter = r.Index()
		for _, owner := range choose(r) {
			if !round.silent[owner.Provider.ID] {
				due[owner.Provider.ID] = append(due[owner.Provider.ID], owner)
			}
		}
		return nil
	}); err != nil {
		return err
	}

	for provider, accounts := range due {
		standings, err := s.askStandings(ctx, accounts...)
		round.faults[provider] |= faultsShownBy(standings, err)
		round.silent[provider] = standings == nil

		for _, account := range accounts {
			if standing, told := standings[account.Link.Subject]; told {
				_, _, problem := s.applyStanding(ctx, account, standing, askedAfter)
				err = cmp.Or(err, problem)
			}
		}

		round.failed[provider] = cmp.Or(round.failed[provider], err)
	}
	return nil
}

// faultsShownBy returns what a directory hides, according to the results of askStandings.
func faultsShownBy(standings map[string]federation.Standing, err error) (faults iam.DirectoryFaults) {
	switch {
	case federation.ShowsNobody(err):
		faults = iam.DirectoryShowsNobody
	case errors.Is(err, errHidesGroups), errors.Is(err, federation.ErrNoGroupBase):
		faults = iam.DirectoryHidesGroups
	}

	for _, standing := range standings {
		if standing.HidesDisabled {
			faults |= iam.DirectoryHidesDisabled
		}
	}
	return faults
}
