package accounts

import (
	"context"
	"errors"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A recovery consists of several commands. Those that remove something come first, so a recovery that stops halfway
// lets nobody in.

// Recovery is the result of Recover and ReportLostDevice.
type Recovery struct {
	User                  iam.User
	Removed, StillWorking []access.Credential
	Link                  SetupLink   // without a URL if there is none
	Reset                 FactorReset // without a SetupCode if the person needs none
	ResetMailbox          string      // "" if no mailbox can reset the password
	NextSteps             []string
	Index                 uint64 // of the last command
}

// waysIn is how a person can sign in at one moment.
type waysIn struct {
	user          iam.User
	credentials   []access.Credential
	verdict       access.Verdict
	inDirectory   bool
	hasSites      bool // so that they may have a password there, even without one here
	isSentToSites bool
	mailResetHeld bool
}

func (w waysIn) has(types ...iam.CredentialType) bool { return hasType(w.credentials, types...) }

func (w waysIn) hasPassword() bool { return !iam.Unusable(w.user.PasswordHash) }

// passwordIsElsewhere tells whether the person signs in with a password that Keystone can't replace.
func (w waysIn) passwordIsElsewhere() bool {
	return w.inDirectory || w.user.OwnedByProvider() || (!w.hasPassword() && w.has(iam.TypeConnectedAccount))
}

func hasType(all []access.Credential, types ...iam.CredentialType) bool {
	return slices.ContainsFunc(all, func(c access.Credential) bool { return slices.Contains(types, c.Type) })
}

func (s *Service) readWaysIn(ctx context.Context, id iam.ID) (w waysIn, err error) {
	err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
		u, exists := r.User(id)
		if !exists {
			return iam.NoSuch("user")
		}

		now := s.Login.Now()
		w = waysIn{
			user:          u,
			credentials:   access.CredentialsOf(access.Moment{State: r, Now: now}, id),
			verdict:       access.ExplainSignIn(access.Moment{State: r, Now: now}, u),
			inDirectory:   access.OwnerOf(r, u).IsDirectory(),
			mailResetHeld: s.Login.Mailer.Configured() && u.Email != "" && access.MailResetIsHeld(r, u),
			hasSites:      r.HasSites(),
			isSentToSites: len(access.SitesSelecting(r, u, 1)) > 0 && !access.StaysAtCenter(r, u),
		}
		return nil
	})
	return w, err
}

// beginRecovery returns a target for several commands, and the account as it is before them.
func (s *Service) beginRecovery(ctx context.Context, t Target, action access.Action) (Target, waysIn, error) {
	user, err := s.Managed(ctx, t, action)
	if err != nil {
		return t, waysIn{}, err
	}
	t.Ref = user.ID.String()
	t.Origin.RequestID = iam.ID{} // or each command would get the outcome of the first
	before, err := s.readWaysIn(ctx, user.ID)
	return t, before, err
}

// Recover gives a locked-down account back to its owner. It removes the password and the second factors, puts the
// email address in doubt, and only then enables the account.
// changedAtProvider says that a password which another system checks has been changed there.
func (s *Service) Recover(ctx context.Context, t Target, changedAtProvider bool) (done Recovery, err error) {
	t, before, err := s.beginRecovery(ctx, t, access.SetPassword)
	if err != nil {
		return done, err
	}

	switch {
	case before.user.Fed:
		return done, iam.Errorf(iam.Conflict, "This account comes from your main cluster. Lock it down and recover it there, and lift the block here after the next update.")
	case s.holdOf(before.user) != iam.HoldLockedDown:
		return done, iam.Errorf(iam.Conflict, "This account is not locked down. If it may be stolen, lock it down first.")
	case before.passwordIsElsewhere() && !changedAtProvider:
		return done, iam.Invalid("changed_at_provider", "is required, because Keystone can't replace this person's password. Change it at their LDAP directory or identity provider first")
	}

	if err := s.mayActFor(t.By, access.EnableUser, access.OfUser(before.user)); err != nil {
		return done, err
	}

	// While the account still has its password, the reset disconnects every identity provider.
	if done.Reset, _, err = s.resetFactors(ctx, t, inWrongHands{account: true}); err != nil {
		return done, err
	}
	if err := s.removeLostPassword(ctx, t, before, &done); err != nil {
		return done, err
	}
	if _, done.Index, err = s.UpdateUser(ctx, t, UserChange{Active: new(true), EndsLockDown: true}); err != nil {
		return done, err
	}

	done.NextSteps = []string{"If the person had device passwords, API keys or SSH keys, they need new ones."}
	return s.finishRecovery(ctx, t, before, done)
}

// removeLostPassword ends the passwords that Keystone itself checks. Whoever may create a reset link could replace them anyway.
func (s *Service) removeLostPassword(ctx context.Context, t Target, before waysIn, done *Recovery) error {
	if !before.hasPassword() && !before.hasSites {
		return nil
	}

	res, err := s.editUser(ctx, t, access.CreateSetupLink, func(u iam.User) (fsm.Command, error) {
		if iam.Unusable(u.PasswordHash) {
			return &fsm.EndSiteCredentials{User: u.ID}, nil
		}
		return s.removePassword(u), nil
	})

	done.Index = max(done.Index, res.Index)
	return err
}

// finishRecovery compares the account with what it was, and gives the person a way back in.
func (s *Service) finishRecovery(ctx context.Context, t Target, before waysIn, done Recovery) (Recovery, error) {
	after, err := s.readWaysIn(ctx, before.user.ID)
	if err != nil {
		return done, err
	}

	done.User = after.user
	if s.refuseMailbox(after.user, iam.ResetPassword) == nil {
		done.ResetMailbox = s.resetMailbox(after)
	}

	for _, old := range before.credentials {
		if old.IsAmong(after.credentials) {
			done.StillWorking = append(done.StillWorking, old)
		} else {
			done.Removed = append(done.Removed, old)
		}
	}

	hasOtherWayIn := after.passwordIsElsewhere() || after.has(iam.TypePasskey)
	if !after.hasPassword() && !after.user.OwnedByProvider() && (before.hasPassword() || !hasOtherWayIn || after.verdict.Decision == access.NoFirstFactor) {
		if err := s.addRecoveryLink(ctx, t, &done); err != nil {
			return done, err
		}
	}

	done.NextSteps = append(done.NextSteps, stepsAfterRecovery(before, after)...)
	return done, nil
}

// resetMailbox returns the address to which Keystone would send a reset link, or "".
func (s *Service) resetMailbox(w waysIn) string {
	_, awaitsProvider := s.providerAwaiting(w.user)
	if w.inDirectory || awaitsProvider || !s.Login.Mailer.Configured() || !s.mayResetByMail(w.user) {
		return ""
	}
	return w.user.Email
}

// addRecoveryLink never emails the link, because the thief may read the mailbox. A refusal must not hide what was removed already.
func (s *Service) addRecoveryLink(ctx context.Context, t Target, done *Recovery) error {
	link, err := s.CreateSetupLink(ctx, t, 0, false)
	if refusal, refused := errors.AsType[*iam.Error](err); refused {
		done.NextSteps = append(done.NextSteps, "The person needs a link to choose a password, but Keystone could not create one. "+refusal.Message)
		return nil
	}
	if err != nil {
		return err
	}

	done.Link, done.Index = link, link.Index
	if !done.User.FedFactor { // a link that is handed over proves as much as a setup code
		done.Reset = FactorReset{}
	}
	return nil
}

func stepsAfterRecovery(before, after waysIn) (steps []string) {
	isPartOfRecovery := after.verdict.Decision == access.NoFirstFactor || after.verdict.Decision == access.SecondFactorUnset
	if v := after.verdict; !v.CanSignIn() && !isPartOfRecovery {
		steps = append(steps, "The person can't sign in yet. "+v.Cause+" "+v.NextStep)
	}

	if before.has(secondFactorTypes...) && !after.has(secondFactorTypes...) && !after.user.AwaitsFactor {
		steps = append(steps, "The account has no passkey or other second factor now. Ask the person to set one up right away.")
		if after.inDirectory {
			steps = append(steps, "The directory password alone now opens the account. If somebody else may have it, change it now.")
		}
	}

	if access.AddressIsInDoubt(after.user) {
		steps = append(steps, "The address "+after.user.Email+" is unconfirmed now, and gets no reset links. "+
			"If it is the person's own and the thief can't read it, confirm it in the console "+
			"or with keystone user update "+after.user.Username+" --verified. Otherwise change it.")
	}
	if after.mailResetHeld && !after.passwordIsElsewhere() {
		steps = append(steps, "The person can't reset their password by email until they have a new password or second factor.")
	}
	if after.isSentToSites {
		steps = append(steps, "Sites remove the same kinds of credentials with their next feed, including those that were set up there. "+
			"A new password works at a site only after a further feed. The site's administrator can give the person a reset link or a setup code.")
	}
	if before.has(iam.TypeDevicePassword) {
		steps = append(steps, "The person needs new device passwords, such as the one for Wi-Fi, on their other devices too.")
	}
	return steps
}
