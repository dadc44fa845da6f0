package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"

	"github.com/keystone-auth/keystone/api"
)

// aboutPerson introspects a person's newest token.
func (s *fixtures) aboutPerson(authorization string, p *activePerson) request {
	return request{
		method:        "POST",
		path:          s.paths.introspect,
		authorization: authorization,
		body:          "token=",
		token:         *p.access.Load(),
	}
}

// refreshesOfPeople always refreshes the oldest token. Later checks use the new one.
func (s *fixtures) refreshesOfPeople() *load {
	queue := make(chan *activePerson, len(s.population.signedIn))
	for _, p := range s.population.signedIn {
		queue <- p
	}

	authorization := s.population.application.basic()
	unanswered := make([]*activePerson, s.plan.Connections) // by worker; a late retry would end the session
	return &load{operations: []string{opRefresh}, step: func(w *worker) {
		p := unanswered[w.number]
		if p == nil {
			p = <-queue
		}

		r := request{
			method:        "POST",
			path:          s.paths.refresh,
			authorization: authorization,
			body:          "refresh_token=" + url.QueryEscape(p.refresh),
		}

		var tokens api.TokenResponse
		if body, good := w.call(0, &r, ok); good && json.Unmarshal(body, &tokens) == nil {
			p.refresh = tokens.RefreshToken
			p.access.Store(&tokens.AccessToken)
		}

		if w.failed {
			unanswered[w.number] = p
			return
		}

		unanswered[w.number] = nil
		queue <- p
	}}
}

// refreshRateOfPeople returns the refreshes per second if each active person refreshes when the access token expires.
func (s *fixtures) refreshRateOfPeople(ctx context.Context) (float64, error) {
	all, err := s.site.Admin.Settings(ctx)
	if err != nil {
		return 0, fmt.Errorf("can't read the lifetime of access tokens: %w", err)
	}

	for _, setting := range all.Settings {
		if setting.Name != "ACCESS_TOKEN_EXPIRE_MINUTES" {
			continue
		}
		if minutes, err := strconv.ParseFloat(setting.Value, 64); err == nil && minutes > 0 {
			return float64(s.plan.People) / (60 * minutes), nil
		}
	}
	return 0, errors.New("the cluster does not report the lifetime of its access tokens")
}

// joinPeople prepares the plan's people for Size, if it has any, and adds their refreshes to the demand.
func (s *fixtures) joinPeople(ctx context.Context, r *Report, d *Demand) error {
	if s.plan.People == 0 {
		return nil
	}

	refreshes, err := s.refreshRateOfPeople(ctx)
	if err != nil {
		return err
	}

	d.Refreshes += refreshes
	r.Notes = append(r.Notes, fmt.Sprintf(noteRefreshes, FormatRate(refreshes)))
	if d.hasChecks() {
		r.People, err = s.preparePeopleForChecks(ctx)
	} else {
		r.People, err = s.preparePeople(ctx)
	}
	return err
}
