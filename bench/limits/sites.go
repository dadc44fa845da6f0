package limits

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/bench/harness"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

// SiteSizes make the rows about sites smaller than their titles say, for a test. A zero keeps the full size.
type SiteSizes struct {
	Users    int           // of the large feed
	Idle     int           // sites at one center
	PollWait time.Duration // how long to wait for an idle poll to end
}

func (s SiteSizes) users() int { return cmp.Or(s.Users, 100_000) }

func (s SiteSizes) idle() int { return cmp.Or(s.Idle, 1000) }

// The rows about sites.
const (
	siteIntrospect = "site-introspect"
	siteRefresh    = "site-refresh"
	siteLogin      = "site-login"
	siteIdle       = "site-idle"
	siteFeed       = "site-first-feed"
	siteFeedMemory = "site-first-feed-memory"
	siteChange     = "site-change"
	siteDisable    = "site-disable"
	siteDisableTen = "site-disable-ten"
	siteCenter     = "site-center"
	siteProfile    = "site-profile"
)

func siteRows() []measurement {
	const ordinaryCluster = "a standalone cluster with the same users"

	ratio := func(name, what, against string, target float64, t *siteTrial) measurement {
		return t.row(Row{Name: name, What: what, Against: against, Unit: "×", Target: target, AtLeast: true})
	}

	most := func(name, what, unit string, target float64, t *siteTrial) measurement {
		return t.row(Row{Name: name, What: what, Unit: unit, Target: target})
	}

	cutOff, large := &siteTrial{measure: measureCutOffSite}, &siteTrial{measure: measureLargeFeed}
	return []measurement{
		ratio(siteIntrospect, "introspection rate at a site that is cut off from the main cluster",
			ordinaryCluster, 0.95, cutOff),
		ratio(siteRefresh, "rate of token refreshes at a site that is cut off from the main cluster",
			ordinaryCluster, 0.95, cutOff),
		ratio(siteLogin, "rate of password sign-ins at a site that is cut off from the main cluster",
			ordinaryCluster, 0.95, cutOff),
		most(siteIdle, "daily traffic between the main cluster and an idle site",
			"MB", 5, &siteTrial{measure: measureIdleLink}),
		most(siteFeed, "time needed to copy 100,000 users to a new site",
			"s", 60, large),
		large.row(Row{
			Name:    siteFeedMemory,
			What:    "extra memory needed to copy 100,000 users to a new site (main cluster or site, whichever needs more)",
			Unit:    "MB",
			AtLeast: true,
		}),
		most(siteChange, "traffic between the main cluster and a site when one of 100,000 users changes",
			"kB", 100, large),
		most(siteDisable, "time from disabling a user at the main cluster until a site refuses the user's token",
			"s", 3, large),
		most(siteDisableTen, "time from disabling one of 100,000 users until the last of ten sites refuses the user's token",
			"s", 3, &siteTrial{measure: measureTenSites}),
		ratio(siteCenter, "introspection rate of a main cluster with 1,000 idle sites connected",
			"the same test without sites", 0.9, &siteTrial{measure: measureBusyCenter}),
		most(siteProfile, "time that the main cluster needs to save a change to settings shared by 1,000 connected sites", "s", 2, &siteTrial{measure: measureProfileChange}),
	}
}

// siteTrial is one set-up, which is made and measured once for all of its rows.
type siteTrial struct {
	measure  func(ctx context.Context, f *fleet, rows map[string]outcome) error
	outcomes map[string]outcome
}

func (t *siteTrial) row(r Row) measurement {
	return measurement{r, func(ctx context.Context, l *testbed) (_ []float64, _ string, err error) {
		if t.outcomes == nil {
			t.outcomes = map[string]outcome{}
			err = t.run(ctx, l)
		}
		return t.outcomes[r.Name].figures, t.outcomes[r.Name].detail, err
	}}
}

func (t *siteTrial) run(ctx context.Context, l *testbed) (err error) {
	f := &fleet{options: l.options}
	if f.certificate, err = harness.NewCertificate(filepath.Join(l.folder, "sites.pem")); err != nil {
		return err
	}

	err = t.measure(ctx, f, t.outcomes)
	for _, c := range slices.Backward(f.clusters) {
		err = errors.Join(err, c.close())
	}
	return err
}

// fleet is a set of clusters with TLS that trust each other and have the same settings.
type fleet struct {
	options     Options
	certificate *harness.Certificate
	clusters    []*testbed
}

// start starts a cluster that can be a center or a site, and fills it if it has one node.
func (f *fleet) start(ctx context.Context, nodes int, filled fill.Amounts) (_ *testbed, err error) {
	o := f.options
	o.settings = append(slices.Clone(o.settings),
		"KEYSTONE_OUTBOUND_ALLOW=127.0.0.1", "KEYSTONE_OUTBOUND_CA="+f.certificate.File,
		"KEYSTONE_MAX_CONNECTIONS=10000", "KEYSTONE_MAX_CONNECTIONS_PER_ADDRESS=10000") // all sites have one address here

	l, err := startTestbed(ctx, o, layout{nodes: nodes, secure: true, certificate: f.certificate})
	if err != nil {
		return nil, err
	}
	f.clusters = append(f.clusters, l)

	_, err = l.admin.CreateUser(ctx, api.CreateUserRequest{
		Username: "keeper",
		Password: fill.Password,
		Roles:    []string{iam.RoleAdmin},
	})
	if err != nil || filled.Users == 0 {
		return l, err
	}

	_, err = l.fill(ctx, filled)
	return l, err
}

// siteName is that of a center's only site.
const siteName = "ship"

// join enrolls the cluster as an offline site of center, with all users, and returns the size of its first feed.
func (l *testbed) join(ctx context.Context, center *testbed, clients ...string) (feedBytes int, err error) {
	return l.joinAs(ctx, center, siteName, clients...)
}

func (l *testbed) joinAs(ctx context.Context, center *testbed, name string, clients ...string) (feedBytes int, err error) {
	request, err := l.admin.RequestEnrollment(ctx)
	if err != nil {
		return 0, err
	}

	spec := api.SiteSpec{
		Name:    api.To(name),
		Request: request.Request,
		Roles:   api.To([]string{iam.RoleUser}),
		Clients: api.To(append([]string{}, clients...)),
	}
	if _, err := center.admin.AddSite(ctx, spec); err != nil {
		return 0, err
	}

	file, err := center.admin.SiteFeed(ctx, name)
	if err != nil {
		return 0, err
	}

	_, err = l.admin.ImportFeed(ctx, api.FeedRequest{Content: file.Content, Fingerprint: file.Fingerprint, Offline: true})
	return len(file.Content), err
}

// waitUntil checks a condition every few milliseconds until it holds, for at most harness.StartTimeout.
func waitUntil(ctx context.Context, what string, holds func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, harness.StartTimeout)
	defer cancel()

	for {
		if done, err := holds(); done || err != nil {
			return err
		}

		if err := wait.Sleep(ctx, 10*time.Millisecond); errors.Is(err, context.DeadlineExceeded) {
			return fmt.Errorf("timed out after waiting %.0f seconds for %s", harness.StartTimeout.Seconds(), what)
		} else if err != nil {
			return err
		}
	}
}
