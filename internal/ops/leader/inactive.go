package leader

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// disableInactive disables the accounts that nobody uses. It looks for them once an hour, or in the next round if there
// were too many for one round. The account that was unused for longest goes first, so that the administrator who stays
// enabled is the most recently active one.
func (s *Jobs) disableInactive(ctx context.Context) error {
	now := s.trustedNow()
	settings, _, err := s.current()
	before := settings.InactiveBefore(now)
	if err != nil || before == 0 || now.Sub(s.lookedForUsers) < time.Hour {
		return err
	}

	inactive, err := s.inactiveUsers(before)
	if err != nil {
		return err
	}

	for _, id := range inactive {
		if err := s.propose(ctx, &fsm.DisableInactive{User: id}); err != nil {
			return err
		}
	}

	if len(inactive) < expireSteps {
		s.lookedForUsers = now
	}
	return nil
}

// inactiveUsers returns up to expireSteps enabled users whose last use was before that time.
func (s *Jobs) inactiveUsers(before iam.Time) (inactive []iam.ID, err error) {
	const atOnce = 5000
	var after []byte
	var state *store.Reader
	done := false

	// A site may report only a session's first refresh of each day, so its reports count until the end of their day.
	beforeAtSites := before.Truncate(24 * time.Hour)
	look := func(at store.UserAt) bool {
		u := at.User()
		mayBeDisabled := u.Active && !u.Fed && !u.Robot
		if mayBeDisabled && u.LastUse() < before && state.SitePerson(u.ID).LastSignIn() < beforeAtSites {
			inactive = append(inactive, u.ID)
		}
		done = u.LastLogin >= before || len(inactive) == expireSteps
		return !done
	}
	for more := true; more && !done && err == nil; {
		err = s.Store.View(func(r *store.Reader) error {
			state = r
			after, more = r.WalkUsers(store.UsersByLogin, after, false, atOnce, look)
			return nil
		})
	}
	return inactive, err
}
