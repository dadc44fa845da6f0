package login

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/store"
)

// WantsRefreshTokens tells whether a sign-in at the provider asks for a refresh token.
func (s *Service) WantsRefreshTokens(p iam.Provider) bool { return p.Rechecks() && p.MayOwnAccounts() }

// KeepRefreshToken stores the refresh token of a sign-in. The leader deletes it unless the provider owns the account.
func (s *Service) KeepRefreshToken(ctx context.Context, user iam.ID, p iam.Provider, i federation.Identity) error {
	if i.SealedToken == nil {
		return nil
	}
	return s.changeTokens(ctx, p.ID, fsm.TokenChange{User: user, Subject: i.Subject, Sealed: i.SealedToken})
}

// staleTokenAge is how long after a person's last confirmation their stored token may have expired from lack of use.
const staleTokenAge = 30 * 24 * time.Hour

// LacksRefreshToken tells whether the provider may own the account of this identity, and Keystone has no good token.
func (s *Service) LacksRefreshToken(ctx context.Context, p iam.Provider, i federation.Identity) bool {
	var token iam.ProviderToken
	var isNeeded, isGood bool
	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		link, linked := r.LinkBySubject(p.ID, i.Subject)
		u, _ := r.User(link.User)
		isNeeded = !linked || ownersConfirmation(r, u, p, i) != nil

		token, isGood = r.ProviderToken(u.ID, p.ID)
		isGood = isGood && !token.Refused && s.Now().Sub(u.Ownership.ConfirmedAt) < staleTokenAge
		return nil
	})
	return isNeeded && !(isGood && s.Federation.MayRelyOn(ctx, p, i.Subject, token))
}

func (s *Service) changeTokens(ctx context.Context, provider iam.ID, changes ...fsm.TokenChange) error {
	if len(changes) == 0 {
		return nil
	}

	command := &fsm.ChangeProviderTokens{Provider: provider, Changes: changes}
	_, err := s.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, command)
	return err
}
