package login

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// connectionLifetime is how long a node remembers a RADIUS connection.
const connectionLifetime = 7 * 24 * time.Hour

func (s *Service) isSignedIn(r *store.Reader, u iam.User) bool {
	return len(r.SessionsOf(u.ID, 1))+len(r.BrowsersOf(u.ID, 1))+len(r.LegacySessionsOf(u.ID, 1))+len(r.APIKeysOf(u.ID)) > 0 || s.mayBeConnected(r, u)
}

// mayBeConnected tells whether the user may have opened a RADIUS connection with the account password since they were last signed out
// everywhere. The state has no row for a connection, and only one sign-in in recordEvery.
func (s *Service) mayBeConnected(r *store.Reader, u iam.User) bool {
	if s.HasRADIUSClients == nil || s.Now().Sub(u.LastLogin) > connectionLifetime {
		return false
	}
	signedOut, _ := r.Revocation(iam.RevokedUser, u.ID.String())
	return u.LastLogin.Add(recordEvery) > signedOut.Before && s.HasRADIUSClients()
}

// askStandings asks one directory about accounts that it owns. A disabled one is not asked, and vouches for nobody.
func (s *Service) askStandings(ctx context.Context, accounts ...access.AccountOwner) (map[string]federation.Standing, error) {
	absent := map[string]federation.Standing{}
	for _, account := range accounts {
		absent[account.Link.Subject] = federation.Standing{}
	}

	if accounts[0].Withdrawn() {
		return absent, nil
	}

	standings, err := s.Federation.Standings(ctx, accounts[0].Provider, slices.Sorted(maps.Keys(absent)))
	hidesGroups := sync.OnceValue(func() bool { return s.hidesGroups(ctx, accounts[0].Provider) })
	for _, account := range accounts {
		found := standings[account.Link.Subject].Found
		if s.losesAllGroups(account.Link, found) && (hidesGroups() || !s.isStillInNoGroup(ctx, account.Provider, found)) {
			standings[account.Link.Subject] = federation.Standing{Unknown: true, Found: found}
			if hidesGroups() {
				err = cmp.Or(err, errHidesGroups)
			}
		}
	}
	return standings, err
}

// applyStanding gives an account its names and the roles of its groups, and signs it out if the person is not admitted or has a new
// password. askedAfter is as in fsm.FollowDirectory.
func (s *Service) applyStanding(ctx context.Context, asked access.AccountOwner, standing federation.Standing, askedAfter uint64) (admitted, newPassword bool, err error) {
	var signedIn bool
	user, sameOwner, err := state.Get(s.State, func(r *store.Reader) (iam.User, bool) {
		u, _ := r.User(asked.Link.User)
		signedIn = s.isSignedIn(r, u)
		return u, access.OwnerOf(r, u).Link.Subject == asked.Link.Subject
	})
	if err != nil || !sameOwner {
		return false, false, err
	}

	switch {
	case user.LeftDirectory && (standing.Unknown || standing.HidesDisabled): // neither shows that the person is back
		return false, false, nil
	case standing.Unknown && standing.Subject == "":
		return true, false, nil
	case standing.Unknown: // the entry can still be read, and may have a new password
		_, newPassword, err = s.recordAnswer(ctx, &fsm.FollowDirectory{
			Link:       asked.Link,
			AskedAfter: askedAfter,
		}, standing.Found, "")
		return true, newPassword, err
	}

	system := fsm.Origin{Actor: iam.ActorSystem}
	if !asked.Withdrawn() { // a withdrawn directory says nothing about the person or their groups
		// This comes first, while the roles and groups still show that a site selects the person.
		answer := fsm.NoteDirectoryAnswer{
			Link:       asked.Link,
			AskedAfter: askedAfter,
			Left:       !standing.Present,
			Stamp:      standing.Stamp,
		}
		if problem := s.noteForSites(ctx, answer, ""); problem != nil { // the next round tries again
			s.Federation.Log.Warn("Keystone read a user's status from the LDAP directory, but cannot record it. "+
				"Remote sites may use the old status until a later attempt succeeds", "provider", asked.Directory, "error", problem)
		}

		news := fsm.FollowDirectory{Link: asked.Link, AskedAfter: askedAfter, Left: !standing.Present}
		news.Missing = s.isMissing(standing)
		if user, newPassword, err = s.recordAnswer(ctx, &news, standing.Found, ""); err != nil {
			return false, false, err
		}

		if user.SuspendedBy(iam.DoubtOfDirectory) { // losing a role or a group would end credentials for good
			return false, newPassword, nil
		}
		if news.Missing && !user.LeftDirectory { // a later answer has found the person
			return true, newPassword, nil
		}

		signedIn = signedIn && !user.LeftDirectory
		memberships := &membershipAnswer{provider: asked.Provider, askedAfter: news.AskedAfter}
		memberships.inferred = standing.Present && s.lossIsInferred(ctx, asked.Provider, user, standing.Found)
		err = s.takeRoles(ctx, system, user.ID, memberships, standing.Roles)
		err = cmp.Or(err, s.takeGroups(ctx, system, user.ID, memberships, standing.Groups))
	}

	if iam.CodeOf(err) == iam.Conflict { // the last administrator cannot lose the role, and must not use it
		standing.Present, err = false, nil
	}
	if standing.Present && err == nil {
		_, err = s.takeNames(ctx, system, user, asked.Provider, standing.Found)
		err = cmp.Or(err, s.noteSubgroups(ctx, user.ID, asked.Provider.ID, standing.Found))
	}
	if !standing.Present && signedIn {
		_, problem := s.State.Propose(ctx, system, &fsm.EndSessions{User: user.ID})
		err = cmp.Or(err, problem)
	}
	return standing.Present, newPassword, err
}

// recordAnswer stores a directory's answer if it is news, and returns the user as they are then. If that changes the
// account, AskedAfter moves past the change, so that the answer does not outdate itself.
// accepted is the password that the directory has just accepted, or "".
func (s *Service) recordAnswer(ctx context.Context, answer *fsm.FollowDirectory, found federation.Found, accepted string) (user iam.User, newPassword bool, err error) {
	answer.Stamp = found.Stamp
	if answer.Checksum, err = s.Federation.PasswordChecksum(ctx, found, accepted); err != nil {
		return user, false, err
	}

	var changes bool
	err = s.State.Read(func(r *store.Reader) error {
		user, _ = r.User(answer.Link.User)
		changes, newPassword = answer.Effects(r)
		return nil
	})
	if err != nil || !changes {
		return user, false, err
	}

	wasCurrent := user.Version <= answer.AskedAfter
	res, err := s.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, answer)
	if err == nil {
		user, err = s.UserByID(user.ID)
	}
	if wasCurrent && user.Version == res.Index {
		answer.AskedAfter = max(answer.AskedAfter, res.Index)
	}
	return user, newPassword, err
}

// FollowDirectory is state.State.AskOwner. If a directory owns the account, it updates the roles, and refuses a user who
// has left or has a new password. Sessions continue while the directory is unreachable.
func (s *Service) FollowDirectory(ctx context.Context, id iam.ID) error {
	user, linked, err := state.Get(s.State, func(r *store.Reader) (iam.User, bool) {
		if len(r.LinksOf(id)) == 0 {
			return iam.User{}, false
		}
		return r.User(id)
	})
	if err != nil || !linked {
		return err
	}
	return s.followDirectory(ctx, fsm.Origin{}, user, access.ContinuedSession)
}

// If a request to a directory fails after slowFailure or longer, existing sessions don't wait for that directory during
// the next slowPause.
const (
	slowFailure = time.Second
	slowPause   = 30 * time.Second
)

func (s *Service) followDirectory(ctx context.Context, o fsm.Origin, user iam.User, occasion access.Occasion) error {
	owner, err := s.AccountOwner(user)
	if err != nil || !owner.IsDirectory() {
		return err
	}

	began, continued := s.Now(), occasion == access.ContinuedSession
	if until, slow := s.slowDirectories.Load(owner.Provider.ID); slow && continued && began < until.(iam.Time) {
		return nil
	}

	meta, err := s.State.Store.Meta()
	if err != nil {
		return err
	}

	standings, err := s.askStandings(ctx, owner)
	if iam.IsBusy(err) { // the directory works, so nobody goes on unchecked
		return err
	}

	s.noteFaults(ctx, owner.Provider, owner.Provider.Faults|faultsShownBy(standings, err))
	standing, told := standings[owner.Link.Subject]
	if !told {
		s.Federation.Log.Warn("a directory could not be asked whether somebody is still in it", "provider", owner.Directory, "error", err,
			"detail", "Keystone could not check whether a user still exists in the LDAP directory.")

		if s.Now().Sub(began) >= slowFailure {
			s.slowDirectories.Store(owner.Provider.ID, s.Now().Add(slowPause))
		}
		if continued {
			return nil
		}
		return errDirectoryUnavailable()
	}

	s.slowDirectories.Delete(owner.Provider.ID)
	admitted, newPassword, err := s.applyStanding(ctx, owner, standing, meta.Index)
	if admitted && standing.Unknown && !continued {
		return errDirectoryUnavailable()
	}
	if err == nil && newPassword && continued {
		return iam.Errorf(iam.InvalidGrant, "The account's password was changed. Sign in again.").Because(iam.Cause(access.AccessLapsed))
	}
	if err != nil || admitted {
		return err
	}

	s.refused(o, user.ID, iam.AccountDisabled, iam.CauseLeftDirectory)
	return access.LeftDirectory.Refusal(user)
}

func errDirectoryUnavailable() error {
	return iam.Unavailable(time.Second, "Keystone can't check your account with your organization's directory right now. Try again in a moment.").Because(iam.CauseDirectoryUnreachable)
}
