package accounts

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// FactorReset is the result of ResetFactors.
type FactorReset struct {
	User      iam.User
	Ended     int    // sessions
	SetupCode string // "" if the person needs none
	ExpiresAt iam.Time
}

// ResetFactors takes all second factors from somebody who has lost them, and ends their sessions. The lost phone may hold the password,
// so somebody who must have a second factor needs a setup code for the next one. Whoever may set the person's password may do it.
func (s *Service) ResetFactors(ctx context.Context, t Target) (FactorReset, uint64, error) {
	return s.resetFactors(ctx, t, inWrongHands{})
}

// inWrongHands is what a finder or a thief may have. It must not open the account once the second factors are gone.
type inWrongHands struct {
	password bool // one that Keystone can't remove
	mailbox  bool
	account  bool // with which they may have changed its address
}

func (s *Service) resetFactors(ctx context.Context, t Target, lost inWrongHands) (done FactorReset, index uint64, err error) {
	t.Origin.RequestID = t.Once // never an idempotency key: a stored outcome would belong to another code
	hadFactors := false
	res, err := s.editUser(ctx, t, access.RemoveFactors, func(u iam.User) (fsm.Command, error) {
		cmd := &fsm.ResetFactors{
			User:          u.ID,
			HoldMailReset: lost.mailbox,
			DoubtAddress:  lost.account,
		}
		done = FactorReset{User: u}
		err := s.Login.State.Read(func(r *store.Reader) error {
			hadFactors = len(r.FactorsOf(u.ID)) > 0
			if lost.password || access.ResetNeedsSetupCode(r, u) {
				done.SetupCode, done.ExpiresAt = secret.NewFactorCode(), s.Login.Now().Add(iam.FactorCodeLifetime)
				copy(cmd.SetupCode[:], secret.FactorCodeDigest(done.SetupCode))
			}
			return nil
		})
		return cmd, err
	})
	if err == nil && done.SetupCode != "" {
		err = s.checkIssued(t, iam.FactorCode, done.User.ID, secret.FactorCodeDigest(done.SetupCode))
	}
	if err != nil {
		return FactorReset{}, 0, err
	}

	if hadFactors || !lost.account { // a recovery resets the factors of every account
		w := s.Login.Letters().FromStaff(done.User)
		w.Tell(w.Mail.FactorsReset)
	}

	err = res.Decode(&done.Ended)
	return done, res.Index, err
}

// replaceSetupCode ends a pending setup code by creating another.
func (s *Service) replaceSetupCode(ctx context.Context, t Target, recovery *Recovery) error {
	var done FactorReset
	done.SetupCode = secret.NewFactorCode()
	res, err := s.editUser(ctx, t, access.CreateSetupCode, func(u iam.User) (fsm.Command, error) {
		done.User = u
		return &fsm.IssueFactorCode{User: u.ID, Digest: secret.FactorCodeDigest(done.SetupCode)}, nil
	})
	if iam.CodeOf(err) == iam.Conflict { // the person can't sign in now, which must not hide what was removed already
		return nil
	}
	if err != nil {
		return err
	}

	recovery.Reset = done
	recovery.Index = res.Index
	return res.Decode(&recovery.Reset.ExpiresAt)
}

// keepRequiredFactor refuses to remove the last factor of somebody whose application requires one, because the password alone could
// then replace it. The command refuses that where the account requires one.
func keepRequiredFactor(r *store.Reader, u iam.User, factor iam.ID) error {
	all := slices.DeleteFunc(r.FactorsOf(u.ID), func(f iam.Factor) bool { return f.Kind == iam.FactorRecovery })
	if isLast := len(all) == 1 && all[0].ID == factor; isLast && !access.NeedsSecondFactor(r, u) && access.ReliesOnSecondFactor(r, u) {
		return iam.Errorf(iam.Conflict, "This is the user's last second factor, and one of their applications requires one. "+
			"Remove all second factors instead (keystone user reset-factors), which gives you a setup code for the user.")
	}
	return nil
}

// RemoveFactorOf removes one factor of another user, and returns the log index. It needs the same permission as
// ResetFactors.
func (s *Service) RemoveFactorOf(ctx context.Context, t Target, factor iam.ID) (uint64, error) {
	var owner iam.User
	res, err := s.editUser(ctx, t, access.RemoveFactors, func(u iam.User) (fsm.Command, error) {
		owner = u
		cmd := &fsm.RemoveFactor{User: u.ID, ID: factor}
		return cmd, s.Login.State.Read(func(r *store.Reader) error {
			cmd.NeedsSetupCode = access.ResetNeedsSetupCode(r, u)
			return keepRequiredFactor(r, u, factor)
		})
	})
	if err == nil {
		w := s.Login.Letters().FromStaff(owner)
		w.Alert(w.Mail.FactorRemovedByAdmin)
	}
	return res.Index, err
}
