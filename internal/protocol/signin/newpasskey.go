package signin

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// LogInByNewPasskey is LogInByPasskey for somebody who has just created the passkey with an invitation, which is the proof.
func (s *Service) LogInByNewPasskey(ctx context.Context, o fsm.Origin, user iam.ID, proof fsm.Proof, shared bool) (*iam.Browser, string, error) {
	if err := s.Login.MayLogIn(ctx, o, user); err != nil {
		return nil, "", err
	}
	return s.startBrowser(ctx, o, user, stay{shared: shared}, nil, proof)
}
