package login

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
)

// Password lets tests check a password without the other steps of Authenticate.
func (s *Service) Password(ctx context.Context, a Attempt) (iam.User, fsm.Proof, error) {
	return s.checkPassword(ctx, a)
}

// CheckCode does the same for the code of a second factor.
func (s *Service) CheckCode(ctx context.Context, o fsm.Origin, user iam.User, code string) (fsm.Proof, error) {
	return s.checkCode(ctx, o, user, code)
}

// FlushSignIns writes the sign-ins that wait for their batch.
func (s *Service) FlushSignIns(ctx context.Context) error { return s.flushSignIns(ctx) }

// ApplyStanding applies a directory's answer as a round does.
func (s *Service) ApplyStanding(ctx context.Context, asked access.AccountOwner, standing federation.Standing, askedAfter uint64) error {
	_, _, err := s.applyStanding(ctx, asked, standing, askedAfter)
	return err
}
