package bench

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

// MaxPeople is the highest number of active people in a Plan.
const MaxPeople = 100_000_000

const (
	// longestPreparation is the time for signing everybody in. If that is not enough, the test prepares a sample for sampleTime.
	longestPreparation = 5 * time.Minute
	sampleTime         = time.Minute

	// The first people show how long the others will take.
	firstPeople     = 256
	firstPeopleTime = 3 * time.Second

	// deletionTime is a cautious estimate for one person.
	deletionTime = 5 * time.Millisecond
)

// activePerson is a test user with a session.
type activePerson struct {
	access  atomic.Pointer[string] // the newest access token
	refresh string                 // only for the worker that has taken the person from the queue
}

// population is the active people of a test. Each has signed in with a password, at the cluster's own cost of hashing.
type population struct {
	application program // to which the people sign in
	service     program // which checks their tokens
	password    string

	mu        sync.Mutex // while people are added
	usernames []string   // of all accounts that may exist
	signedIn  []*activePerson
}

// preparePeople signs in the plan's people, or a sample of them.
func (s *fixtures) preparePeople(ctx context.Context) (_ *People, err error) {
	s.options.Say(noticeOfPeople)
	p := &population{password: newPassword()}
	if p.application, err = s.program(ctx, tokenSeconds); err != nil {
		return nil, err
	}
	s.population = p

	began := time.Now()
	if err := s.addPeople(ctx, min(s.plan.People, firstPeople), firstPeopleTime, func(Work) {}); err != nil {
		return nil, err
	}
	each := time.Since(began) / time.Duration(len(p.signedIn))
	target := max(len(p.signedIn), peopleToPrepare(s.plan, each))
	s.options.Say(describePreparation(s.plan.People, target, each))
	if err := s.checkAdminLasts(time.Duration(target)*(each+deletionTime) + s.plan.longest()); err != nil {
		return nil, err
	}
	if err := s.addPeople(ctx, target, longestPreparation-time.Since(began), s.options.Working); err != nil {
		return nil, err
	}
	// A node that knows this client also knows the people, who were written before.
	p.service, err = s.program(ctx, tokenSeconds)
	return &People{Active: s.plan.People, SignedIn: len(p.signedIn)}, err
}

// peopleToPrepare returns all people of the plan if there is time for them, and otherwise the size of a sample.
func peopleToPrepare(plan Plan, each time.Duration) int {
	if plan.People <= int(longestPreparation/each) {
		return plan.People
	}
	return min(int(sampleTime/each), plan.Tokens)
}

func describePreparation(active, target int, each time.Duration) string {
	timeFor := func(people int) string { return roughTime(float64(people) * each.Seconds()) }
	if target == active {
		return fmt.Sprintf("Signing in %s takes about %s.", countPeople(active), timeFor(active))
	}
	return fmt.Sprintf("Signing in %s would take about %s. The test uses a sample of %s, which takes about %s.",
		countPeople(active), timeFor(active), count(target), timeFor(target))
}

// checkAdminLasts ends a test early if it could not delete its people afterward.
func (s *fixtures) checkAdminLasts(needed time.Duration) error {
	if s.site.AdminUntil.IsZero() || time.Until(s.site.AdminUntil) > needed {
		return nil
	}
	return fmt.Errorf("the test may need %s, but your token expires in %s, and could then not delete the test's users. "+
		"Sign in with KEYSTONE_TOKEN_CLIENT and KEYSTONE_TOKEN_SECRET_FILE, or run the test on a node",
		roughTime(needed.Seconds()), roughTime(time.Until(s.site.AdminUntil).Seconds()))
}

// addPeople adds people until there are total of them, or the time is up.
func (s *fixtures) addPeople(ctx context.Context, total int, within time.Duration, progress func(Work)) error {
	missing := total - len(s.population.signedIn)
	end := time.Now().Add(within)
	advance := trackWork("signing people in", total-missing, total, progress)
	err := s.each(ctx, missing, 2*fewHands, func(ctx context.Context, i int, _ *conn) error {
		if i > 0 && time.Now().After(end) {
			return nil
		}
		defer advance()
		return s.addPerson(ctx)
	})
	if err != nil {
		return fmt.Errorf("can't sign the test's people in: %w", blameHashing(err))
	}
	return nil
}

func (s *fixtures) addPerson(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	p := s.population
	account := person{s.name("user"), p.password}

	// A request that is broken off could create the user after the deletion.
	err := retryWhileBusy(ctx, func() error { return s.createUser(context.WithoutCancel(ctx), account) })
	if client.CodeOf(err) == "forbidden" {
		return err
	}

	p.mu.Lock()
	p.usernames = append(p.usernames, account.username)
	p.mu.Unlock()

	if err != nil && client.CodeOf(err) != "conflict" { // a conflict means that an attempt succeeded, but its answer was lost
		return err
	}
	return retryWhileBusy(ctx, func() error { return s.signInPerson(ctx, account) })
}

// signInPerson waits for the answer despite an interruption, because the sign-in of a deleted user would count as a failed one.
func (s *fixtures) signInPerson(ctx context.Context, account person) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeTimeout)
	defer cancel()

	p := s.population
	tokens, err := s.site.Admin.Login(ctx, api.TokenRequest{
		Username:     account.username,
		Password:     account.password,
		ClientID:     p.application.id,
		ClientSecret: p.application.secret,
	})
	if err != nil {
		return err
	}

	active := &activePerson{refresh: tokens.RefreshToken}
	active.access.Store(&tokens.AccessToken)
	p.mu.Lock()
	defer p.mu.Unlock()

	p.signedIn = append(p.signedIn, active)
	return nil
}

// deletePeople limits the time of each deletion, because no limit for all of them fits every number of people.
func (s *fixtures) deletePeople(ctx context.Context) error {
	names := s.population.usernames
	admin := s.site.Admin.WithRetries()
	advance := trackWork("deleting people", 0, len(names), s.options.Working)
	return s.each(ctx, len(names), 2*hands, func(ctx context.Context, i int, _ *conn) error {
		defer advance()

		ctx, cancel := context.WithTimeout(ctx, removeTimeout)
		defer cancel()

		err := retryWhileBusy(ctx, func() error { return admin.DeleteUser(ctx, names[i]) })
		if client.CodeOf(err) == "not_found" {
			return nil
		}
		return err
	})
}

// retryWhileBusy keeps an election, a full queue or a rate limit from ending minutes of work.
func retryWhileBusy(ctx context.Context, attempt func() error) error {
	giveUp := time.Now().Add(90 * time.Second)
	for {
		err := attempt()
		refused, ok := errors.AsType[*client.Error](err)
		if !ok || (refused.Status != http.StatusServiceUnavailable && refused.Status != http.StatusTooManyRequests) {
			return err
		}

		next := time.Now().Add(max(refused.RetryAfter, time.Second))
		if next.After(giveUp) || !sleepUntil(ctx, next) {
			return err
		}
	}
}
