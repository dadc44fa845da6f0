package leader

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// inheritAccounts makes providers the owners of the accounts that came from them before they could own any.
func (s *Jobs) inheritAccounts(ctx context.Context) error {
	var due []iam.Provider
	if err := s.Store.View(func(r *store.Reader) error {
		due = r.ProvidersThat(store.AwaitsInheritance)
		return nil
	}); err != nil {
		return err
	}

	for _, p := range due {
		if err := s.inheritAccountsOf(ctx, p.ID); err != nil {
			return err
		}
	}
	return nil
}

func (s *Jobs) inheritAccountsOf(ctx context.Context, provider iam.ID) error {
	var after iam.ID
	for {
		next := &fsm.InheritAccounts{Provider: provider, After: after}
		res, err := s.Proposer.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, next)
		if err == nil {
			err = res.Decode(&after)
		}
		if err != nil || after.IsZero() {
			return err
		}
	}
}
