package accounts

import (
	"github.com/keystone-auth/keystone/internal/iam"
)

// applyHold puts a hold on a user whom an administrator disables, and returns the change without what a hold forbids.
func (s *Service) applyHold(t Target, u *iam.User, c UserChange) UserChange {
	// Under another name, the account would make room for a new one of the same person.
	if t.Provisioning && c.renames(*u) && s.holdOf(*u) == iam.HoldLockedDown {
		c.DirectoryName, c.ExternalID, c.Email, c.Verified = nil, nil, nil, nil
	}
	if c.Active == nil {
		return c
	}
	if !*c.Active {
		u.DisabledUntil = 0
	}
	if !t.Provisioning && !*c.Active {
		hold := iam.HoldDisabled
		if s.holdOf(*u) == iam.HoldLockedDown { // it may be recorded in the audit log alone
			hold = iam.HoldLockedDown
		}
		u.Hold = hold
	}
	if t.Provisioning && !*c.Active && u.Hold == iam.HoldHelpDesk { // the person has left meanwhile, which the help desk must not undo
		u.Hold = iam.HoldDisabled
	}
	if t.Provisioning && *c.Active {
		hold := s.holdOf(*u)
		u.Hold, c.Active = hold, new(hold.SourceMayEnable())
	}
	return c
}

// keepLockDown refuses to enable a locked-down user. fsm.UpdateUser does so too, but it doesn't see a lock-down that
// is recorded in the audit log alone.
func (s *Service) keepLockDown(was, u iam.User, c UserChange) error {
	isRecovered := c.EndsLockDown || u.Robot // the lock-down has ended all credentials of a robot
	if u.Active && !isRecovered && s.holdOf(was) == iam.HoldLockedDown {
		return iam.StillLockedDown()
	}
	return nil
}

// renames tells whether the change replaces something by which a directory finds the user.
func (c UserChange) renames(u iam.User) bool {
	differs := func(next *string, old string) bool { return next != nil && *next != old }
	return differs(c.DirectoryName, u.DirectoryName) || differs(c.ExternalID, u.ExternalID) || differs(c.Email, u.Email)
}
