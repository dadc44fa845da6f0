package accounts

import (
	"context"
	"errors"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
)

// PasswordChange is a user's request to change their own password.
type PasswordChange struct {
	User         iam.ID
	Session      iam.ID // the session to keep; all others end
	Browser      iam.ID // or the browser session to keep, with its applications
	Current, New string
	Origin       fsm.Origin
}

// HasOwnPassword tells whether the user has a password that Keystone can confirm and change.
func (s *Service) HasOwnPassword(u iam.User) bool {
	return !iam.Unusable(u.PasswordHash) && !u.OwnedByProvider() && s.Login.PasswordAt(u) == ""
}

// ChangePassword changes a user's password, and returns how many other sessions ended and the log index of the change.
// A wrong current password counts as a failed login. Otherwise, whoever finds a token could use it to guess the
// password.
func (s *Service) ChangePassword(ctx context.Context, c PasswordChange) (ended int, index uint64, err error) {
	if c.Current == "" { // no guess, and not to be counted as one
		return 0, 0, iam.Invalid("current_password", "must not be empty")
	}

	for range state.MaxTries {
		user, err := s.Login.ConfirmPassword(ctx, c.Origin, c.User, c.Current)
		if err == nil {
			err = s.checkUsable(user)
		}
		if err != nil {
			return 0, 0, err
		}

		made, err := s.newPassword(ctx, "new_password", user, c.New)
		if err != nil {
			return 0, 0, err
		}

		res, err := s.State.Propose(ctx, c.Origin, &fsm.ChangePassword{
			ID:          user.ID,
			New:         made,
			KeepSession: c.Session,
			KeepBrowser: c.Browser,
		})
		if iam.CodeOf(err) == iam.PreconditionFailed {
			continue // a login may have replaced a weak hash, so the current password must be checked again
		}
		if err == nil {
			err = res.Decode(&ended)
		}
		return ended, res.Index, err
	}
	return 0, 0, state.Contended()
}

// newPassword hashes what a user wants as the new password, if the policy allows it.
func (s *Service) newPassword(ctx context.Context, field string, user iam.User, password string) (fsm.NewPassword, error) {
	if directory := s.Login.PasswordAt(user); directory != "" {
		return fsm.NewPassword{}, iam.Errorf(iam.Conflict, "The password of this account is managed by %s. Change it there. If Keystone should manage the password instead, ask an administrator to set the account's owner to \"local\".", directory)
	}

	if err := s.checkNoProviderAwaits(user); err != nil {
		return fsm.NewPassword{}, err
	}

	password = secret.Normal(password)
	if err := s.policy().Check(field, password, user.Username, user.Email); err != nil {
		return fsm.NewPassword{}, err
	}

	used, err := s.usedBefore(ctx, user, password)
	if err != nil {
		return fsm.NewPassword{}, err
	}
	if used {
		return fsm.NewPassword{}, iam.Invalid(field, "must not be one of the last %d passwords", s.reuseDepth(user)).Breaks(iam.RuleReused)
	}

	hash, err := s.Login.Hasher.Hash(ctx, password)
	return fsm.NewPassword{Hash: hash, OldHash: user.PasswordHash, Remember: s.policy().remember()}, err
}

// reuseDepth returns how many of the last passwords the user may not choose. A password that must be replaced is always
// among them.
func (s *Service) reuseDepth(user iam.User) int {
	if user.PasswordHash == iam.UnusableHash && len(user.PreviousHashes) > 0 { // the password before it was removed, so a thief may know it
		return max(2, s.policy().PreventReuse)
	}
	if user.MustReplacePassword(s.Login.Settings().Passwords, s.Login.Now()) {
		return max(1, s.policy().PreventReuse)
	}
	return s.policy().PreventReuse
}

// ReplacePassword does iam.StepPassword for a browser session, and returns the session as it is then.
func (s *Service) ReplacePassword(ctx context.Context, o fsm.Origin, b iam.Browser, password string) (done iam.Browser, err error) {
	user, err := s.Login.UserByID(b.UserID)
	if err != nil {
		return done, err
	}

	made, err := s.newPassword(ctx, "new_password", user, password)
	if err != nil {
		return done, err
	}

	res, err := s.State.Propose(ctx, o, &fsm.FinishSignInStep{
		User:     b.UserID,
		Browser:  b.ID,
		Password: &made,
		Client:   o.Diagnosis.Application(),
	})
	if err == nil {
		err = res.Decode(&done)
	}
	return done, err
}

// usedBefore reports whether a password is one of the user's last ones. It checks them one after another, because each
// costs a hash, and one user must not occupy all workers.
func (s *Service) usedBefore(ctx context.Context, user iam.User, password string) (bool, error) {
	last := append([]string{user.PasswordHash}, user.PreviousHashes...)
	for _, hash := range last[:min(s.reuseDepth(user), len(last))] {
		same, err := s.Login.Hasher.Verify(ctx, hash, password)
		if errors.Is(err, secret.ErrUnusableHash) {
			continue
		}
		if err != nil || same {
			return same, err
		}
	}
	return false, nil
}
