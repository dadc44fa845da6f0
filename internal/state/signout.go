package state

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// FinishSignOut returns when the sessions and memberships that a provider's change has withdrawn have ended on every
// node. Call it before confirming a change that is unfinished.
func (s *State) FinishSignOut(ctx context.Context, origin fsm.Origin, provider iam.ID) error {
	origin.RequestID = iam.ID{} // each step has its own outcome
	for {
		p, _, err := Get(s, func(r *store.Reader) (iam.Provider, bool) { return r.Provider(provider) })
		if err != nil {
			return err
		}

		// Propose even if nothing is left. The leader may have taken the last step, which other nodes may not know yet.
		if _, err := s.Propose(ctx, origin, &fsm.ContinueSignOut{Provider: provider}); err != nil || !p.HasUnfinishedChange() {
			return err
		}
	}
}

// FinishOrganizationSignOut is FinishSignOut for an organization that was disabled.
func (s *State) FinishOrganizationSignOut(ctx context.Context, origin fsm.Origin, organization iam.ID) error {
	origin.RequestID = iam.ID{}
	for {
		o, _, err := Get(s, func(r *store.Reader) (iam.Organization, bool) { return r.Organization(organization) })
		if err != nil {
			return err
		}

		_, err = s.Propose(ctx, origin, &fsm.ContinueOrganizationSignOut{ID: organization})
		if err != nil || o.SignOut == nil {
			return err
		}
	}
}
