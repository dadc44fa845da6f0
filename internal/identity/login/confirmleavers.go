package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ConfirmationPatience bounds how long ConfirmLeavers waits for an owner's answers.
const ConfirmationPatience = 5 * time.Second

// maxWaitingConfirmations bounds the calls of ConfirmLeavers that wait behind the one under way, for one provider.
const maxWaitingConfirmations = 2

// confirmationRequest asks the leader to check all people of a provider now.
type confirmationRequest struct {
	provider iam.ID
	reply    chan string // has room for the one reply
}

const stillChecking = "Keystone is still asking the provider, and suspends each person whom it refuses."

// ConfirmLeavers asks a directory or provider about its people now. It returns the result as a text for people.
func (s *Service) ConfirmLeavers(ctx context.Context, p iam.Provider) (string, error) {
	if p.Kind == iam.ProviderLDAP {
		return s.confirmInDirectory(ctx, p), nil
	}
	if p.Disabled || !p.MayOwnAccounts() {
		return "", iam.Errorf(iam.Conflict,
			"There is nothing to check, because this provider is disabled or doesn't own any accounts.")
	}

	// A refresh token must not be redeemed by two nodes.
	results := s.AskLeaderToConfirm(ctx, p.ID)
	if len(results) == 0 {
		return "", iam.Unavailable(time.Second, "The cluster's leader did not answer. Try again in a moment.")
	}
	return results[0], s.State.CatchUp(ctx)
}

func (s *Service) confirmInDirectory(ctx context.Context, p iam.Provider) string {
	asking, cancel := context.WithTimeout(ctx, ConfirmationPatience)
	defer cancel()

	health := s.followDirectoryPeople(asking, p)
	if asking.Err() == nil {
		s.noteHealth(ctx, p.ID, health, false)
	}

	if cmp.Or(health.problem, asking.Err()) != nil {
		return "Confirmed. Keystone will suspend the missing people at its next check of the directory."
	}
	return "Confirmed. Everybody who is missing from the directory is suspended."
}

// ConfirmIfLeader does the work of ConfirmLeavers for an OpenID or SAML provider. It returns one result if this node
// is the leader, and none otherwise. The work goes on after ConfirmationPatience.
func (s *Service) ConfirmIfLeader(ctx context.Context, provider iam.ID) (results []string, err error) {
	requests := s.confirmations.Load()
	if requests == nil {
		return nil, nil
	}

	ctx, cancel := context.WithTimeout(ctx, ConfirmationPatience)
	defer cancel()

	request := confirmationRequest{provider: provider, reply: make(chan string, 1)}
	select {
	case *requests <- request:
	case <-ctx.Done():
		return nil, nil
	}

	select {
	case result := <-request.reply:
		return []string{result}, nil
	case <-ctx.Done():
		return []string{stillChecking}, nil
	}
}

func (w *ownerWatch) enqueue(request confirmationRequest) {
	select {
	case w.requests <- request:
	default:
		request.reply <- stillChecking
	}
}

// confirmAll runs a round, and redeems all refresh tokens without pauses.
func (w *ownerWatch) confirmAll(ctx context.Context) (result string) {
	w.reload()
	w.wasSilent = true // whoever asks wants to know the present state
	health := w.round(ctx)

	found := w.recheckSlots(ctx, store.SlotRange{Until: store.TokenSlots}, 0)
	w.rechecks.thisHour, w.rechecks.lastHour = tally{}, found.tally
	w.rechecks.hasFullHour = true
	w.noteMassRefusal(ctx)

	if w.provider.Faults.IsOutage() && found.answered() > 0 { // the answers may have shown that the secret works again
		health = w.round(ctx)
	}

	switch {
	case w.provider.Rechecks():
	case health.problem != nil:
		return fmt.Sprintf("The provider can't confirm anybody, so its limits are paused: %v.", health.problem)
	default:
		return "The provider works, but Keystone has no refresh tokens with which to ask it who has left. " +
			"Their access ends with the provider's limits."
	}

	result = fmt.Sprintf("People whom the provider has confirmed: %d. Refused: %d.", found.confirmed, found.refused)
	if found.needSignIn > 0 {
		result += fmt.Sprintf(" Neither confirmed nor refused: %d. A sign-in there confirms them.", found.needSignIn)
	}
	if count := w.countWithoutToken(); count > 0 {
		result += fmt.Sprintf(" Not checked, because Keystone has no refresh token for them: %d. "+
			"Their access ends with the provider's limits.", count)
	}

	problem := cmp.Or(found.problem, health.problem)
	if problem == nil && !found.isComplete {
		problem = errors.New("the check was interrupted")
	}
	if problem != nil {
		result += fmt.Sprintf(" Keystone could not check everybody, and tries again by itself: %v.", problem)
	}
	return result
}

// countWithoutToken counts the provider's people who have access, and about whom it can't be asked. That is everybody
// after an upgrade or a restore, until their next sign-in.
func (w *ownerWatch) countWithoutToken() (count int) {
	provider := w.provider.ID
	_ = w.State.Read(func(r *store.Reader) error { // the round has reported a store that can't be read
		access.PeopleOf(r, provider, func(u iam.User, _ iam.Link) {
			_, hasToken := r.ProviderToken(u.ID, provider)
			if u.Ownership.Provider == provider && !hasToken && access.HasAccess(r, u, w.Now()) {
				count++
			}
		})
		return nil
	})
	return count
}
