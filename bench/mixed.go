package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// day gives each operation's share of 1,000 requests. It models a service with about ten API calls per login and token, so nearly all
// requests are token checks.
var day = []struct {
	operation string
	share     int
}{
	{"introspect", 850}, {"verify", 80}, {"service-token", 40}, {"refresh", 20}, {"login", 5}, {"revoke", 5},
}

// Indexes into dayOperations. A revocation issues, revokes and then introspects a token.
const (
	dayIntrospect = iota
	dayVerify
	dayServiceToken
	dayRefresh
	dayLogin
	dayRevoke
	dayRevoked
)

var dayOperations = []string{"introspect", "verify", "service-token", "refresh", "login", "revoke", "introspect revoked"}

func prepareMixed(ctx context.Context, s *fixtures) (*load, error) {
	a, err := s.asked(ctx)
	if err != nil {
		return nil, err
	}

	people, err := s.people(ctx, s.users())
	if err != nil {
		return nil, err
	}

	open, err := s.sessionEach(ctx)
	if err != nil {
		return nil, err
	}

	logins, sum, service := s.logins(people), s.plan.Mix.sum(), s.grant(a.by)
	profiles, chains := make([]request, len(open)), make([]chain, len(open))
	for i, t := range open {
		profiles[i] = s.profile(t.AccessToken)
		chains[i].refresh = t.RefreshToken
	}

	step := func(w *worker) {
		n := w.random.IntN(1000)
		what := 0
		for ; n >= day[what].share; what++ {
			n -= day[what].share
		}

		switch what {
		case dayVerify:
			w.call(dayVerify, &profiles[w.number], ok)
		case dayServiceToken:
			w.call(dayServiceToken, service, ok)
		case dayRefresh:
			if access := chains[w.number].next(s, w, dayRefresh); access != "" { // the first one expires in a long run
				profiles[w.number] = s.profile(access)
			}
		case dayLogin:
			w.call(dayLogin, &logins[w.random.IntN(len(logins))], ok)
		case dayRevoke:
			s.issueAndRevoke(w, a.by, dayServiceToken, dayRevoke, dayRevoked)
		default:
			a.askAbout(w, dayIntrospect, s.plan.Mix, sum)
		}
	}

	return &load{
		operations: dayOperations,
		step:       step,
		beside:     func(ctx context.Context) { s.revokeSlowly(ctx, a) },
	}, nil
}

// refreshShare is the percentage of requests that are refreshes, and so writes, in the failover scenario.
const refreshShare = 10

func prepareFailover(ctx context.Context, s *fixtures) (*load, error) {
	if len(s.nodes) < 2 {
		return nil, errors.New("the failover scenario needs at least two nodes, because one node is killed during the test: list the nodes in --url")
	}

	a, err := s.asked(ctx)
	if err != nil {
		return nil, err
	}

	chains, err := s.chains(ctx)
	if err != nil {
		return nil, err
	}

	if err := s.prepareAdmins(ctx); err != nil {
		return nil, err
	}

	sum := s.plan.Mix.sum()
	return &load{
		operations: []string{"introspect", "refresh"},
		step: func(w *worker) {
			if w.random.IntN(100) < refreshShare {
				chains[w.number].next(s, w, 1)
			} else {
				a.askAbout(w, 0, s.plan.Mix, sum)
			}
		},
		beside: func(ctx context.Context) {
			var killing sync.WaitGroup
			defer killing.Wait()
			killing.Go(func() {
				if s.options.StopNode == nil || !sleepUntil(ctx, time.Now().Add(s.plan.Warmup+s.plan.Duration/3)) {
					return
				}
				if problem := s.stopNode(ctx); problem != "" {
					s.options.Say(problem)
				}
			})
			s.revokeSlowly(ctx, a)
		},
	}, nil
}

// reportStopped names the nodes that went away during the failover scenario.
func (s *fixtures) reportStopped(ctx context.Context, r *Report) {
	if after := s.awaitStatus(ctx, hasMajority); len(after.Nodes) > 0 {
		r.Stopped = findStopped(s.cluster, after)
	}

	if len(r.Stopped) == 0 {
		r.Unusable = "no node was seen to fail during the test."
		return
	}
	r.Notes = append(r.Notes, fmt.Sprintf(noteStopped, describeStopped(r.Stopped)))
}
