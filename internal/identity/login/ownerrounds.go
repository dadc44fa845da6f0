package login

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// The leader watches each directory and provider that owns accounts. A round asks a directory about all of its people,
// and asks a provider whether it works. Between rounds, it redeems the refresh tokens that are due.

// roundEvery is the time between two rounds.
const roundEvery = 5 * time.Minute

// WatchOwners keeps accounts in line with their directories and providers, until ctx ends. It runs on the leader. every
// is the time between two rounds, or 0 for the default.
func (s *Service) WatchOwners(ctx context.Context, every time.Duration) {
	every = cmp.Or(every, roundEvery)
	step := min(every, max(every/60, time.Second))

	var running sync.WaitGroup
	defer running.Wait()

	var watches sync.Map // provider id → *ownerWatch
	watchOf := func(provider iam.ID, phase float64) *ownerWatch {
		if known, isWatched := watches.Load(provider); isWatched {
			return known.(*ownerWatch)
		}

		w := s.newOwnerWatch(provider, every, step)
		watches.Store(provider, w)
		running.Go(func() { // so that an owner that gives no answer holds up no other
			defer watches.Delete(provider)
			w.run(ctx, phase)
		})
		return w
	}

	requests := make(chan confirmationRequest)
	s.confirmations.Store(&requests)
	defer s.confirmations.CompareAndSwap(&requests, nil)

	for {
		all := s.possibleOwners()
		for i, provider := range all {
			watchOf(provider, float64(i)/float64(max(len(all), iam.MaxListedProviders)))
		}

		select {
		case <-ctx.Done():
			return
		case request := <-requests:
			watchOf(request.provider, 0).enqueue(request)
		case <-time.After(step):
		}
	}
}

func (s *Service) possibleOwners() (all []iam.ID) {
	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		all = r.ProviderIDs("", 0, iam.MaxProviders)
		return nil
	})
	return all
}

// ownerWatch is the leader's work on one directory or provider. Only its own goroutine uses it, except for enqueue.
type ownerWatch struct {
	*Service
	provider    iam.Provider // as of this step
	every, step time.Duration
	requests    chan confirmationRequest

	lastRound   time.Time
	lastVersion uint64 // of the provider, at the last round
	wasSilent   bool
	silence     *silence // nil while the provider answers
	rechecks    rechecks
	warnings    keyWarnings
}

func (s *Service) newOwnerWatch(provider iam.ID, every, step time.Duration) *ownerWatch {
	w := &ownerWatch{
		Service:  s,
		provider: iam.Provider{ID: provider},
		every:    every,
		step:     step,
		requests: make(chan confirmationRequest, maxWaitingConfirmations),
	}

	w.beginRechecks()
	return w
}

// run returns when ctx ends or the provider is deleted. phase, from 0 to 1, delays its steps and rounds by that part of
// their interval, so that thousands of providers are not asked at the same moment.
func (w *ownerWatch) run(ctx context.Context, phase float64) {
	w.reload()
	w.lastRound = time.Now().Add(time.Duration(phase * float64(w.roundInterval())))

	for pause := time.Duration(phase * float64(w.step)); ; pause = w.step {
		select {
		case <-ctx.Done():
			return
		case request := <-w.requests:
			request.reply <- w.confirmAll(ctx)
		case <-time.After(pause):
		}

		if !w.reload() {
			return
		}
		if w.isRoundDue() {
			w.round(ctx)
		}
		w.recheckDue(ctx)
		w.warnOfLapsingKeys(ctx)
	}
}

func (w *ownerWatch) reload() (exists bool) {
	p, exists, _ := state.Get(w.State, func(r *store.Reader) (iam.Provider, bool) { return r.Provider(w.provider.ID) })
	if exists {
		w.provider = p
	}
	return exists
}

// isRoundDue is true at once after an election or a change of settings, if that can end somebody's access or a fault.
func (w *ownerWatch) isRoundDue() bool {
	p := w.provider
	isUrgent := p.Kind == iam.ProviderLDAP || p.Faults.IsOutage()
	if isUrgent && p.Version != w.lastVersion {
		return true
	}
	return time.Since(w.lastRound) >= w.roundInterval()
}

// roundInterval is shorter with short limits. It takes two rounds to notice an outage, and the limits must not run out
// before that.
func (w *ownerWatch) roundInterval() time.Duration {
	limits := w.provider.Limits.InForce()
	shortestLimit := time.Duration(min(limits.Sessions, limits.Keys, limits.Sites)) * time.Second
	return min(w.every, shortestLimit/4)
}

// ownerHealth is what a round has found out about a directory or provider.
type ownerHealth struct {
	faults  iam.DirectoryFaults
	silent  bool // it gave no answer
	problem error
}

func (w *ownerWatch) round(ctx context.Context) (health ownerHealth) {
	w.lastRound, w.lastVersion = time.Now(), w.provider.Version
	if w.provider.Kind == iam.ProviderLDAP {
		health = w.followDirectoryPeople(ctx, w.provider)
	} else {
		health = w.probe(ctx)
	}
	if ctx.Err() != nil {
		return health
	}

	w.noteHealth(ctx, w.provider.ID, health, w.wasSilent)
	w.wasSilent = health.silent

	if problem := cmp.Or(health.problem, w.rechecks.problem); problem != nil {
		w.Federation.Log.Warn("people who have left a directory may still be signed in",
			"provider", w.provider.Name, "error", problem,
			"detail", "The periodic check of a directory or identity provider failed, "+
				"so people who were removed or disabled there may still be signed in.")
	}

	w.rechecks.problem = nil
	return health
}

// probe asks an OpenID or SAML provider whether it could confirm anybody.
func (w *ownerWatch) probe(ctx context.Context) ownerHealth {
	p := w.provider
	if p.Disabled || !p.MayOwnAccounts() {
		return ownerHealth{}
	}

	fault, err := w.Federation.Probe(ctx, p, w.Callback(p))
	if fault == iam.DirectoryUnreachable {
		if w.worksForBrowsers() {
			return ownerHealth{}
		}
		return ownerHealth{silent: true, problem: err}
	}

	w.silence = nil
	if w.rechecks.foundSecretRefused(p) { // a provider may refuse the probe's code before it looks at the secret
		fault = iam.ProviderRefusesSecret
	}
	return ownerHealth{faults: fault, problem: err}
}

// noteHealth stores the faults that a round has found. An owner that misses a single round may only be restarting, and
// keeps the faults that it had.
func (s *Service) noteHealth(ctx context.Context, provider iam.ID, health ownerHealth, wasSilent bool) {
	p, exists, _ := state.Get(s.State, func(r *store.Reader) (iam.Provider, bool) { return r.Provider(provider) })
	kept := p.Faults & iam.ProviderRefusesMost

	switch {
	case !exists:
	case health.faults != 0 || !health.silent:
		s.noteFaults(ctx, p, kept|health.faults)
	case wasSilent && !iam.IsBusy(health.problem):
		s.noteFaults(ctx, p, kept|iam.DirectoryUnreachable)
	}
}

func (s *Service) noteFaults(ctx context.Context, p iam.Provider, faults iam.DirectoryFaults) {
	if faults != p.Faults {
		// If this fails, the next round tries again.
		_, _ = s.State.Propose(ctx, fsm.Origin{Actor: iam.ActorSystem}, &fsm.NoteDirectoryFaults{
			Provider: p.ID,
			Faults:   faults,
		})
	}
}
