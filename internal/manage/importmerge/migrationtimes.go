package importmerge

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// keepExpiredDisabled is for the users whom an import before command version 12 has disabled, because they had expired
// in a database. They stay disabled until their expiry changes, so that the same import changes nobody.
func (s Service) keepExpiredDisabled(ctx context.Context, r *api.ImportRequest) error {
	now := s.Accounts.Login.Now().Std()
	hasExpired := func(u api.ImportUser) bool { return u.Active && !u.ExpiresAt.IsZero() && u.ExpiresAt.Before(now) }
	if r.Partial != nil || !slices.ContainsFunc(r.Users, hasExpired) {
		return nil
	}

	return s.State.ReadLatest(ctx, func(state *store.Reader) error {
		for i := range r.Users {
			if u := &r.Users[i]; hasExpired(*u) {
				record := recordOf(state, r.Source, u.ID)
				stored, _ := state.User(record.ID)
				u.Active = stored.ExpiresAt != iam.ExpiryOf(&u.ExpiresAt) || !fsm.WasDisabledAtSource(record)
			}
		}
		return nil
	})
}
