package login

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/store"
)

// This file decides what follows from the answers of a tokenBatch. Keystone believes no more than it was told: a refusal
// must be about the person, and a confirmation must cover all that the provider has given them.

// doubtRefusals drops the refusals that may be about Keystone's secret, unless the provider accepts that secret now.
func (w *ownerWatch) doubtRefusals(ctx context.Context, batch tokenBatch) {
	isAmbiguous := func(h tokenHolder) bool { return h.answer.MayMeanSecret }
	if !slices.ContainsFunc(batch.holders, isAmbiguous) {
		return
	}

	_, err := w.Federation.ProbeTokenEndpoint(ctx, batch.provider, w.Callback(batch.provider))
	for i, holder := range batch.holders {
		if err != nil && isAmbiguous(holder) {
			batch.holders[i].answer = federation.Recheck{Problem: err}
		}
	}
}

func (w *ownerWatch) storeRefusals(ctx context.Context, batch tokenBatch) error {
	command := &fsm.FollowProvider{Provider: batch.provider.ID, AskedAfter: batch.askedAfter}
	var marks []fsm.TokenChange
	for _, holder := range batch.holders {
		w.noteSecret(batch.provider, holder.answer)

		switch verdict := holder.answer.Verdict; {
		case verdict == fsm.SessionsRefused && holder.hasSessions:
			command.Answers = append(command.Answers, holder.verdict())
		case verdict == fsm.Refused && !holder.token.Refused:
			command.Answers = append(command.Answers, holder.verdict())

			mark := holder.change()
			mark.Refused = true
			marks = append(marks, mark)
		}
	}

	// The marks come after the verdicts, because a marked token is deleted if its holder is not suspended.
	if err := w.followProvider(ctx, command); err != nil {
		return err
	}
	return w.changeTokens(ctx, batch.provider.ID, marks...)
}

func (h tokenHolder) verdict() fsm.ProviderAnswer {
	return fsm.ProviderAnswer{User: h.token.User, Subject: h.subject, Verdict: h.answer.Verdict}
}

func (w *ownerWatch) noteSecret(p iam.Provider, answer federation.Recheck) {
	switch {
	case answer.RefusesSecret:
		w.rechecks.refusedVersion, w.rechecks.refusedUntil = p.Version, time.Now().Add(w.hour()+w.every)
	case answer.Verdict != 0:
		w.rechecks.refusedVersion = 0
	}
}

// storeConfirmations brings the groups up to date first, so that nobody is confirmed with a group that they have lost.
func (w *ownerWatch) storeConfirmations(ctx context.Context, batch tokenBatch) error {
	p := &batch.provider
	command := &fsm.FollowProvider{Provider: p.ID, AskedAfter: batch.askedAfter}

	listsGroups := func(h tokenHolder) bool { return h.answer.ListsGroups }
	if !p.RefreshListsGroups && slices.ContainsFunc(batch.holders, listsGroups) {
		p.RefreshListsGroups = true
		command.ListsGroups = true
	}

	for i := range batch.holders {
		holder := &batch.holders[i]
		if holder.answer.Verdict != fsm.Confirmed {
			continue
		}

		problem := w.followGroups(ctx, batch, *holder)
		holder.answer.Problem = problem
		holder.needsSignIn = problem != nil || !w.tokenVouches(*p, *holder)
		if !holder.needsSignIn {
			command.Answers = append(command.Answers, holder.verdict())
		}
	}
	return w.followProvider(ctx, command)
}

// tokenVouches tells whether a token that works still says that its holder may sign in.
func (s *Service) tokenVouches(p iam.Provider, holder tokenHolder) (vouches bool) {
	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		u, _ := r.User(holder.token.User)
		link, _ := r.Link(u.ID, p.ID)

		sinceSignIn := s.Now().Sub(max(link.LastUsed, link.LinkedAt))
		isRecent := sinceSignIn < time.Duration(p.Limits.InForce().Keys)*time.Second
		isUninvited := holder.answer.Guest && u.DirectoryName == "" // see AdmitGuest

		vouches = (isRecent || federation.AsksItsDirectory(p)) && !isUninvited
		return nil
	})
	return vouches
}

var errGroupsUnknown = errors.New("the provider has never listed groups in a refresh, " +
	"so only a sign-in confirms people who have its groups")

// followGroups gives a person the groups in the provider's answer. It fails if they may keep a lost one.
func (s *Service) followGroups(ctx context.Context, batch tokenBatch, holder tokenHolder) error {
	p, answer := batch.provider, holder.answer
	if !p.SyncGroups || s.organizationOf(p.ID).Disabled {
		return nil
	}

	// Many providers leave out an empty list, but others send groups only at a sign-in.
	if answer.ListsGroups || (answer.OmitsGroups && p.RefreshListsGroups) {
		memberships := &membershipAnswer{provider: p, askedAfter: batch.askedAfter, inferred: len(answer.Groups) == 0}
		return s.takeGroups(ctx, fsm.Origin{Actor: iam.ActorSystem}, holder.token.User, memberships, answer.Groups)
	}

	return s.State.Read(func(r *store.Reader) error {
		u, _ := r.User(holder.token.User)
		for _, id := range u.Groups {
			if g, _ := r.Group(id); g.Provider == p.ID {
				return cmp.Or(answer.Problem, errGroupsUnknown)
			}
		}
		return nil
	})
}

// followProvider repeats the command until all of its answers are handled.
func (s *Service) followProvider(ctx context.Context, command *fsm.FollowProvider) error {
	for len(command.Answers) > 0 || command.ListsGroups {
		result, err := s.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, command)
		if err != nil {
			return err
		}

		var handled int
		if err := result.Decode(&handled); err != nil {
			return err
		}
		command.Answers, command.ListsGroups = command.Answers[handled:], false
	}
	return nil
}
