package login

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/store"
)

// recheckResult is the outcome for a range of slots.
type recheckResult struct {
	tally
	problem    error // the first reason why there was no verdict
	isComplete bool  // false if the range must be repeated
}

// recheckSlots redeems the tokens in a range of slots, one batch after the other. It skips the people who were
// confirmed less than recently ago.
func (w *ownerWatch) recheckSlots(ctx context.Context, slots store.SlotRange, recently time.Duration) recheckResult {
	var all recheckResult
	for after := (iam.ID{}); ctx.Err() == nil; {
		batch, err := w.readBatch(ctx, slots, after, recently)
		if len(batch.holders) > 0 && w.isStillSilent(ctx) {
			return all
		}
		if err == nil {
			err = w.redeemBatch(ctx, batch)
		}

		found, problem := batch.count()
		all.add(found)
		all.problem = cmp.Or(all.problem, err, problem)
		w.rechecks.problem = cmp.Or(all.problem, w.rechecks.problem)

		// One token that always fails must not hold up the others, so only a round decides that there is an outage.
		hasLostMore := w.rechecks.pace.follow(batch)
		isUnanswered := problem != nil && found.answered() == 0
		if err != nil || ctx.Err() != nil || (isUnanswered && w.findsOutage(ctx)) {
			return all
		}
		if isUnanswered && hasLostMore {
			w.restUntilNextRound()
			return all
		}

		if after = batch.next; after.IsZero() {
			all.isComplete = true
			return all
		}
		if isUnanswered { // the provider may be limiting the rate
			select {
			case <-ctx.Done():
			case <-time.After(w.step):
			}
		}
	}
	return all
}

// isStillSilent keeps tokens from a provider that hangs. It might spend them later, when nobody waits for the answer.
func (w *ownerWatch) isStillSilent(ctx context.Context) bool {
	if !w.wasSilent && !w.rechecks.pace.wasLate {
		return false
	}

	fault, _ := w.Federation.ProbeTokenEndpoint(ctx, w.provider, w.Callback(w.provider))
	if fault == iam.DirectoryUnreachable {
		w.restUntilNextRound()
	}
	return fault == iam.DirectoryUnreachable
}

// findsOutage runs a round. If the provider does not work, the tokens rest until the next one.
func (w *ownerWatch) findsOutage(ctx context.Context) bool {
	if health := w.round(ctx); health.problem == nil {
		return false
	}

	w.restUntilNextRound()
	return true
}

func (w *ownerWatch) restUntilNextRound() { w.rechecks.resumeAt = time.Now().Add(w.every) }

// tokenBatch is the tokens that are redeemed together, and whose successors share one log entry.
type tokenBatch struct {
	provider   iam.Provider
	askedAfter uint64 // as in fsm.FollowProvider
	holders    []tokenHolder
	needless   []fsm.TokenChange // they delete tokens
	next       iam.ID            // where the next batch begins, or zero after the last
}

type tokenHolder struct {
	token       iam.ProviderToken
	subject     string
	hasSessions bool
	answer      federation.Recheck
	// needsSignIn says that the token works, but that this is not enough to confirm the person.
	needsSignIn bool
}

func (b tokenBatch) count() (found tally, problem error) {
	for _, holder := range b.holders {
		problem = cmp.Or(problem, holder.answer.Problem)

		switch verdict := holder.answer.Verdict; {
		case holder.needsSignIn || verdict == fsm.SessionsRefused:
			found.needSignIn++
		case verdict == fsm.Confirmed:
			found.confirmed++
		case verdict == fsm.Refused:
			found.refused++
			found.sample = append(found.sample, holder.token.User)
		}
	}
	return found, problem
}

func (w *ownerWatch) readBatch(
	ctx context.Context, slots store.SlotRange, after iam.ID, recently time.Duration,
) (batch tokenBatch, _ error) {
	read := func(r *store.Reader) error {
		batch = tokenBatch{askedAfter: r.Index()}
		batch.provider, _ = r.Provider(w.provider.ID)

		page := r.ProviderTokens(w.provider.ID, slots, after, fsm.MaxTokenChanges)
		for _, token := range page {
			w.sortIntoBatch(r, &batch, token, recently)
			if len(batch.holders) == w.rechecks.pace.batchSize() {
				batch.next = token.User
				return nil
			}
		}

		if len(page) == fsm.MaxTokenChanges {
			batch.next = page[len(page)-1].User
		}
		return nil
	}

	if err := w.State.Read(read); err != nil || len(batch.holders) == 0 {
		return batch, err
	}

	// A node that has lost the cluster may have outdated tokens, and could not store their successors.
	err := w.State.ReadLatest(ctx, read)
	return batch, err
}

func (s *Service) sortIntoBatch(r *store.Reader, batch *tokenBatch, token iam.ProviderToken, recently time.Duration) {
	p := batch.provider
	u, _ := r.User(token.User)
	age := s.Now().Sub(u.Ownership.ConfirmedAt)

	// A refused token can still end its holder's suspension. If an administrator has done that, it must not undo it.
	keyLimit := time.Duration(p.Limits.InForce().Keys) * time.Second
	isSpent := token.Refused && (!u.SuspendedBy(iam.DoubtOfProvider) || age > keyLimit)

	switch {
	case isSpent || !p.Rechecks() || u.Ownership.Provider != p.ID:
		batch.needless = append(batch.needless, fsm.TokenChange{User: token.User, IfVersion: token.Version, Delete: true})
	case p.Disabled || age.Abs() < recently:
	case token.Refused || s.hasAccessToLose(r, u):
		batch.holders = append(batch.holders, tokenHolder{
			token:       token,
			subject:     access.OwnerOf(r, u).Link.Subject,
			hasSessions: len(r.SessionsOf(u.ID, 1))+len(r.BrowsersOf(u.ID, 1))+len(r.LegacySessionsOf(u.ID, 1)) > 0,
		})
	}
}

// hasAccessToLose tells whether a person has a session or a lasting credential, or a place at a site.
func (s *Service) hasAccessToLose(r *store.Reader, u iam.User) bool {
	isPasskey := func(f iam.Factor) bool { return f.Kind == iam.FactorPasskey }
	return s.isSignedIn(r, u) ||
		len(r.SSHKeysOf(u.ID)) > 0 ||
		slices.ContainsFunc(r.FactorsOf(u.ID), isPasskey) ||
		!iam.Unusable(u.PasswordHash) ||
		concernsSites(r, u)
}

// IsRedeeming tells whether this node waits for refresh tokens that it has not stored yet. Their holders would be
// suspended if it stopped now, or lost the cluster.
func (s *Service) IsRedeeming() bool { return s.redeeming.Load() > 0 }

// redeemBatch asks the provider, and stores its answers.
func (w *ownerWatch) redeemBatch(ctx context.Context, batch tokenBatch) error {
	unstored := w.exchangeTokens(ctx, batch)
	w.doubtRefusals(ctx, batch)

	storing, cancel := context.WithTimeout(context.WithoutCancel(ctx), handOver)
	defer cancel()

	if err := cmp.Or(w.storeRefusals(storing, batch), unstored); err != nil {
		return err
	}
	return w.storeConfirmations(storing, batch)
}

// exchangeTokens fills in the answers of a batch, and stores the successors of its tokens even if ctx ends.
func (w *ownerWatch) exchangeTokens(ctx context.Context, batch tokenBatch) error {
	w.redeeming.Add(1)
	defer w.redeeming.Add(-1)

	var asking sync.WaitGroup
	for i := range batch.holders {
		holder := &batch.holders[i]
		asking.Go(func() { holder.answer = w.Federation.Recheck(ctx, batch.provider, holder.subject, holder.token) })
	}
	asking.Wait()

	changes := batch.needless
	for _, holder := range batch.holders {
		change := holder.change()
		change.Sealed, change.Delete = holder.answer.Successor, holder.answer.Useless

		worksAgain := holder.token.Refused && holder.answer.Verdict == fsm.Confirmed
		if change.Sealed != nil || change.Delete || worksAgain {
			changes = append(changes, change)
		}
	}

	storing, cancel := context.WithTimeout(context.WithoutCancel(ctx), handOver)
	defer cancel()
	return w.changeTokens(storing, batch.provider.ID, changes...)
}

func (h tokenHolder) change() fsm.TokenChange {
	return fsm.TokenChange{User: h.token.User, Subject: h.subject, IfVersion: h.token.Version}
}
