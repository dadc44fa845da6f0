package limits

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/fill"
)

// measureTenSites links ten sites that all have every user, and disables a user at their center. All share this machine.
func measureTenSites(ctx context.Context, f *fleet, rows map[string]outcome) error {
	center, err := f.start(ctx, 1, fill.Amounts{Users: f.options.Sites.users(), OwnHashes: true})
	if err != nil {
		return err
	}

	sites := make([]*testbed, 10)
	for i := range sites {
		f.options.Say(fmt.Sprintf("copying the users to site %d of %d", i+1, len(sites)))
		if sites[i], err = f.startLinkedSite(ctx, center, fmt.Sprint(siteName, i)); err != nil {
			return err
		}
	}

	f.options.Say("disabling a user")
	user := fill.Username(1) // the only one with a password
	var seconds, used []float64
	for round := range 1 + f.options.Rounds {
		before, err := center.processorTimeAtRest(ctx)
		if err != nil {
			return err
		}

		took, err := disableAtAll(ctx, center, sites, user)
		if err != nil {
			return err
		}

		after, err := center.processorTimeAtRest(ctx)
		if err == nil {
			err = enableAtAll(ctx, center, sites, user)
		}
		if err != nil {
			return err
		}

		if round > 0 { // the first round ends when all links work
			seconds = append(seconds, took.Seconds())
			used = append(used, (after - before).Seconds())
		}
	}

	rows[siteDisableTen] = outcome{seconds, fmt.Sprintf("the main cluster uses %.2f s of processor time for all sites",
		bench.SpreadOf(used).Median)}
	return nil
}

func (f *fleet) startLinkedSite(ctx context.Context, center *testbed, name string) (*testbed, error) {
	site, err := f.start(ctx, 1, fill.Amounts{})
	if err == nil {
		_, err = site.joinAs(ctx, center, name)
	}
	if err == nil {
		_, err = site.admin.SetSiteLink(ctx, center.nodes[0].URL)
	}
	return site, err
}

// disableAtAll signs a user in at each site, and disables the user at the center. It returns the time until the last site
// refuses its token.
func disableAtAll(ctx context.Context, center *testbed, sites []*testbed, user string) (time.Duration, error) {
	var refusals []func() (bool, error)
	for _, site := range sites {
		refused, err := site.watchToken(ctx, user)
		if err != nil {
			return 0, err
		}
		refusals = append(refusals, refused)
	}

	begin := time.Now()
	_, err := center.admin.UpdateUser(ctx, user, api.UpdateUserRequest{IsActive: new(false)})
	for _, refused := range refusals {
		if err == nil {
			err = waitUntil(ctx, "a site to refuse the token of a disabled test user", refused)
		}
	}
	return time.Since(begin), err
}

// enableAtAll enables a user at the center, and waits until all sites have that change.
func enableAtAll(ctx context.Context, center *testbed, sites []*testbed, user string) error {
	_, err := center.admin.UpdateUser(ctx, user, api.UpdateUserRequest{IsActive: new(true)})
	for _, site := range sites {
		if err == nil {
			err = waitUntil(ctx, "a site to enable a test user", func() (bool, error) {
				u, err := site.admin.User(ctx, user)
				return u.IsActive, err
			})
		}
	}
	return err
}

// watchToken signs a user in at a site. The returned function tells whether the site refuses that token.
func (l *testbed) watchToken(ctx context.Context, user string) (refused func() (bool, error), err error) {
	tokens, err := l.admin.Login(ctx, api.TokenRequest{Username: user, Password: fill.Password})
	if err != nil {
		return nil, err
	}

	refused = func() (bool, error) {
		answer, err := l.admin.Introspect(ctx, tokens.AccessToken)
		return !answer.Active, err
	}

	if early, err := refused(); early || err != nil {
		return nil, errors.Join(errors.New("a test user signed in at the site, but the site did not accept the user's new token"), err)
	}
	return refused, nil
}
