package login

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// A person whose entry is missing or unreadable is suspended. If many vanish at once, a wrong filter or a lost permission is the likelier
// cause, so Keystone stops at an iam.LeaverBrake.

func (s *Service) canSuspend() bool { return state.SinceVersion(s.State, iam.SuspensionsSince, true) }

// isMissing tells whether an answer only suggests that the person has left.
func (s *Service) isMissing(standing federation.Standing) bool {
	return !standing.Present && !standing.Disabled && s.canSuspend()
}

// losesAllGroups tells whether a directory has given a person a role or a group, and now shows them in no group at all.
func (s *Service) losesAllGroups(link iam.Link, found federation.Found) (loses bool) {
	if !found.InNoGroup || !s.canSuspend() {
		return false
	}
	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		u, _ := r.User(link.User)
		isSynced := func(id iam.ID) bool {
			g, _ := r.Group(id)
			return g.Provider == link.Provider
		}
		owner := access.OwnerOf(r, u)
		loses = slices.ContainsFunc(u.Roles, owner.DecidesRole) || (owner.Provider.SyncGroups && slices.ContainsFunc(u.Groups, isSynced))
		return nil
	})
	return loses
}

// hidesGroups tells whether a directory's groups are unreadable, so that it means nothing if a person is in none.
func (s *Service) hidesGroups(ctx context.Context, p iam.Provider) bool {
	shows, err := s.Federation.ShowsGroups(ctx, p)
	if !shows {
		s.Federation.Log.Warn("an LDAP directory shows no groups, so their members can't sign in. Check group_base_dn and the search account's permissions",
			"provider", p.Name, "error", err)
	}
	return !shows
}

// isStillInNoGroup asks again after hidesGroups, because the groups may have become readable just before that.
func (s *Service) isStillInNoGroup(ctx context.Context, p iam.Provider, found federation.Found) bool {
	again, err := s.Federation.Standings(ctx, p, []string{found.Subject})
	return err == nil && again[found.Subject].InNoGroup
}

// headCount is about the people of one directory who had not left before.
type headCount struct {
	people   int
	vanished []vanishedPerson
}

type vanishedPerson struct {
	link       iam.Link
	askedAfter uint64 // as in fsm.FollowDirectory
}

// countVanished adds an answer to a count, and tells whether the person has just vanished.
func (s *Service) countVanished(count *headCount, account access.AccountOwner, standing federation.Standing, askedAfter uint64) bool {
	// Deleting the entries of disabled accounts is tidying up, and takes nobody's access.
	if u, err := s.UserByID(account.Link.User); err != nil || !u.Active || u.LeftDirectory || account.Withdrawn() {
		return false
	}
	count.people++
	missing := s.isMissing(standing)
	if missing {
		count.vanished = append(count.vanished, vanishedPerson{account.Link, askedAfter})
	}
	return missing
}

// brake returns the brake that the count calls for, or the zero one.
func (c headCount) brake(current iam.LeaverBrake) iam.LeaverBrake {
	missing := len(c.vanished)
	if missing <= iam.MostVanished(c.people) || (current.Confirmed && missing <= current.Missing) {
		return iam.LeaverBrake{}
	}
	return iam.LeaverBrake{Missing: missing, People: max(missing, c.people)}
}

// followPassword records a new password of a vanished person whose entry can still be read. That is an explicit act, and passes the brake.
func (s *Service) followPassword(ctx context.Context, account access.AccountOwner, standing federation.Standing, askedAfter uint64) (isNew bool, err error) {
	if standing.Subject != "" {
		_, isNew, err = s.recordAnswer(ctx, &fsm.FollowDirectory{Link: account.Link, AskedAfter: askedAfter}, standing.Found, "")
	}
	return isNew, err
}

// settleRound suspends the people who have vanished, or stops at the brake. Only a round that has asked about everybody releases one.
func (s *Service) settleRound(ctx context.Context, round directoryRound, askedAll bool) {
	var providers []iam.Provider
	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		providers = r.Providers()
		for id, count := range round.counts {
			if !askedAll && len(count.vanished) > 0 {
				count.people = len(r.LinkedUsers(id, iam.ID{}, math.MaxInt32))
				round.counts[id] = count
			}
		}
		return nil
	})
	for _, p := range providers {
		err := s.settleVanished(ctx, p, round.counts[p.ID], askedAll && !round.silent[p.ID])
		round.failed[p.ID] = cmp.Or(round.failed[p.ID], err)
	}
}

func (s *Service) settleVanished(ctx context.Context, p iam.Provider, count headCount, complete bool) error {
	if !complete && p.Brake.AwaitsDecision() {
		return nil
	}
	count.vanished = slices.DeleteFunc(count.vanished, func(person vanishedPerson) bool { // another node may have been quicker
		u, _ := s.UserByID(person.link.User)
		return u.LeftDirectory
	})
	if brake := count.brake(p.Brake); brake.AwaitsDecision() {
		return s.setBrake(ctx, p, brake)
	}
	for _, person := range count.vanished {
		account := access.AccountOwner{Directory: p.Name, Provider: p, Link: person.link}
		if _, _, err := s.applyStanding(ctx, account, federation.Standing{}, person.askedAfter); err != nil {
			return err
		}
	}
	if !complete {
		return nil
	}
	return s.setBrake(ctx, p, iam.LeaverBrake{})
}

func (s *Service) setBrake(ctx context.Context, p iam.Provider, brake iam.LeaverBrake) error {
	if brake.Missing == p.Brake.Missing {
		return nil
	}
	if brake.AwaitsDecision() {
		s.Federation.Log.Error("unusually many people are missing from an LDAP directory, so none of them was suspended. Run keystone doctor",
			"provider", p.Name, "missing", brake.Missing, "people", brake.People)
	}
	_, err := s.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, &fsm.SetLeaverBrake{Provider: p.ID, Brake: brake})
	return err
}

// stopsAtBrake is for a request that finds one person missing between two rounds. It asks about a sample of the others, or everybody's
// next request would get them suspended one by one.
func (s *Service) stopsAtBrake(ctx context.Context, p iam.Provider) bool {
	if p.Brake.Missing > 0 {
		return p.Brake.AwaitsDecision()
	}
	brake := s.countSample(ctx, p).brake(p.Brake) // without an answer, the one person is suspended
	return brake.AwaitsDecision() && s.setBrake(ctx, p, brake) == nil
}

// countSample asks a directory about its first accounts, and counts those for which it answers.
func (s *Service) countSample(ctx context.Context, p iam.Provider) (count headCount) {
	sample, err := s.accountsOf(p, iam.ID{})
	if err != nil || len(sample) == 0 {
		return count
	}
	standings, _ := s.askStandings(ctx, sample...)
	for _, account := range sample {
		if standing, told := standings[account.Link.Subject]; told {
			s.countVanished(&count, account, standing, 0)
		}
	}
	return count
}

// accountsOf returns the next accounts of a directory, as many as it can be asked about at a time.
func (s *Service) accountsOf(p iam.Provider, after iam.ID) (accounts []access.AccountOwner, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		for _, user := range r.LinkedUsers(p.ID, after, federation.MaxSought) {
			link, _ := r.Link(user, p.ID)
			accounts = append(accounts, access.AccountOwner{Directory: p.Name, Provider: p, Link: link})
		}
		return nil
	})
	return accounts, err
}

// confirmationPatience bounds how long ConfirmLeavers suspends people. The next round takes care of the rest.
const confirmationPatience = 5 * time.Second

// ConfirmLeavers decides that the people at a directory's brake have really left, and tells whether all of them are suspended by now.
func (s *Service) ConfirmLeavers(ctx context.Context, o fsm.Origin, p iam.Provider) (done bool, err error) {
	p.Brake.Confirmed = true
	if _, err := s.State.Propose(ctx, o, &fsm.SetLeaverBrake{Provider: p.ID, Brake: p.Brake}); err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, confirmationPatience)
	defer cancel()
	_ = s.followDirectories(ctx) // the brake tells whether this has worked, and the next round reports any problem
	p, _, err = state.Get(s.State, func(r *store.Reader) (iam.Provider, bool) { return r.Provider(p.ID) })
	if err == nil && p.Brake.AwaitsDecision() {
		err = iam.Errorf(iam.Conflict, "Nobody was suspended, because even more people are missing now: %d of %d. If they have all left, confirm again.",
			p.Brake.Missing, p.Brake.People)
	}
	return p.Brake.Missing == 0, err
}
