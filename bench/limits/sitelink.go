package limits

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/bench/harness"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

// linkedPair is a center and its site, of one node each, with a relay for the link between them.
type linkedPair struct {
	center, site *testbed
	*relay
	changes int64 // that renew has made
}

// startPair starts a center with the given number of users, and a cluster for its site. The caller must close the
// relay.
func (f *fleet) startPair(ctx context.Context, users int) (p *linkedPair, err error) {
	p = new(linkedPair)
	if p.center, err = f.start(ctx, 1, fill.Amounts{Users: users, OwnHashes: true}); err != nil {
		return nil, err
	}
	if p.site, err = f.start(ctx, 1, fill.Amounts{}); err != nil {
		return nil, err
	}

	p.relay, err = openRelay(freePorts(f.options.Port, 1), strings.TrimPrefix(p.center.nodes[0].URL, "https://"))
	return p, err
}

// connect returns when the site has sent its first reports, has had a feed over the link, and waits for the next.
func (p *linkedPair) connect(ctx context.Context) error {
	if _, err := p.site.admin.SetSiteLink(ctx, "https://"+p.Addr().String()); err != nil {
		return err
	}
	_, err := p.renew(ctx)
	return err
}

// trafficOf changes something at the center, and returns the traffic until the site has confirmed the feed and its next poll is held.
func (p *linkedPair) trafficOf(ctx context.Context, change func() error) (t traffic, err error) {
	p.reset()
	begin := time.Now().Truncate(time.Millisecond)

	if err := change(); err != nil {
		return t, err
	}

	err = waitUntil(ctx, "the site to confirm an update from the main cluster", func() (bool, error) {
		if t = p.traffic(); !t.isHeld() {
			return false, nil
		}
		known, err := p.center.admin.Site(ctx, siteName)
		return known.FeedAsOf != nil && !known.FeedAsOf.Before(begin) && p.traffic().isHeld(), err
	})
	return p.traffic(), err
}

// renew forces an early renewal by changing the feed's lifetime, which changes its header but no rows.
func (p *linkedPair) renew(ctx context.Context) (traffic, error) {
	return p.trafficOf(ctx, func() error {
		p.changes++
		_, err := p.center.admin.UpdateSite(ctx, siteName, api.SiteSpec{MaxAge: api.To(86400 + p.changes)})
		return err
	})
}

// measureIdleLink estimates the daily traffic from the size and frequency of each kind of exchange. A handshake counts toward the exchange
// that caused it.
func measureIdleLink(ctx context.Context, f *fleet, rows map[string]outcome) error {
	p, err := f.startPair(ctx, 100)
	if err != nil {
		return err
	}
	defer p.Close()

	if _, err := p.site.join(ctx, p.center); err != nil {
		return err
	}
	if err := p.connect(ctx); err != nil {
		return err
	}

	renewal, err := p.renew(ctx) // the feed, the report that confirms it and its answer, and the next poll
	if err != nil {
		return err
	}

	f.options.Say("measuring an idle site's traffic: waiting for the main cluster to answer the site's long-polling request")
	p.reset()
	var poll traffic // the empty answer and the next poll
	wait := cmp.Or(f.options.Sites.PollWait, harness.StartTimeout)
	if err := waitUntil(ctx, "the main cluster to answer the site's check for changes", func() (bool, error) {
		poll = p.traffic()
		return poll.isHeld() || time.Since(renewal.last().ended) > wait, nil
	}); err != nil {
		return err
	}

	const day = 24 * time.Hour
	reportBytes := renewal.bytes() - renewal.bursts[0].bytes - renewal.last().bytes
	renewals, reports := int(day/site.RenewAfter), int(day/site.ReportEvery)
	all := renewals*renewal.bytes() + reports*reportBytes
	detail := fmt.Sprintf("%d updates from the main cluster (%d bytes each), %d status reports (%d bytes each)",
		renewals, renewal.bytes(), reports, reportBytes)
	if !poll.isHeld() {
		rows[siteIdle] = outcome{[]float64{float64(all) / 1e6}, detail + "; checks for changes were not measured"}
		return errTooShort
	}

	polls := int(day / poll.last().ended.Sub(renewal.last().ended))
	rows[siteIdle] = outcome{
		[]float64{float64(all+polls*poll.bytes()) / 1e6},
		fmt.Sprintf("%s, %d checks for changes (%d bytes each); %d new connections",
			detail, polls, poll.bytes(), renewal.connections+poll.connections),
	}
	return nil
}

// measureLargeFeed enrolls a site for all users by file, and then changes one of them over the link.
func measureLargeFeed(ctx context.Context, f *fleet, rows map[string]outcome) error {
	p, err := f.startPair(ctx, f.options.Sites.users())
	if err != nil {
		return err
	}
	defer p.Close()

	f.options.Say("copying the users to the new site")

	if rows[siteFeed], rows[siteFeedMemory], err = p.firstFeed(ctx, f.options.Sites.users()); err != nil {
		return err
	}
	if err := p.connect(ctx); err != nil {
		return err
	}

	f.options.Say("changing and disabling a user")
	var kilobytes, seconds, used []float64
	for range f.options.Rounds {
		before, err := p.center.processorTime()
		if err != nil {
			return err
		}

		took, t, err := p.disable(ctx, fill.Username(1))
		if err != nil {
			return err
		}

		after, err := p.center.processorTime()
		if err != nil {
			return err
		}

		kilobytes = append(kilobytes, float64(t.bytes())/1e3)
		seconds = append(seconds, took.Seconds())
		used = append(used, (after-before).Seconds()/2)
	}

	rows[siteChange] = outcome{kilobytes, "sum of both directions, including the site's confirmation of the change"}
	rows[siteDisable] = outcome{seconds, fmt.Sprintf("the main cluster uses %.2f s of processor time per change",
		bench.SpreadOf(used).Median)}
	return nil
}

// firstFeed measures time and memory from the site's enrollment request until it has applied the feed file.
func (p *linkedPair) firstFeed(ctx context.Context, users int) (took, memory outcome, err error) {
	both := &testbed{nodes: slices.Concat(p.center.nodes, p.site.nodes)}
	before, during := both.newPeaks(), both.newPeaks()
	before.look()
	watching, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for during.look(); wait.Sleep(watching, 20*time.Millisecond) == nil; {
			during.look()
		}
	})

	begin := time.Now()
	size, err := p.site.join(ctx, p.center)
	took = outcome{[]float64{time.Since(begin).Seconds()}, fmt.Sprintf("the users are copied in a file of %.1f MB",
		float64(size)/1e6)}
	stop()

	watcher.Wait()
	if err != nil {
		return took, memory, err
	}
	if status, err := p.site.admin.SiteStatus(ctx); err != nil || status.People != users {
		return took, memory, errors.Join(fmt.Errorf("after the users were copied, the site reports %d users instead of %d", status.People, users), err)
	}

	more, err := during.above(before)
	return took, outcome{[]float64{slices.Max(more.figures)}, fmt.Sprintf("%.0f MB at the main cluster, %.0f MB at the site",
		more.figures[0], more.figures[1])}, err
}

// disable returns how long the site goes on accepting the token of a user whom the center disables, and the traffic of that change. Then
// it enables the user again.
func (p *linkedPair) disable(ctx context.Context, user string) (took time.Duration, t traffic, err error) {
	refused, err := p.site.watchToken(ctx, user)
	if err != nil {
		return 0, t, err
	}

	setActive := func(active bool) error {
		_, err := p.center.admin.UpdateUser(ctx, user, api.UpdateUserRequest{IsActive: &active})
		return err
	}

	t, err = p.trafficOf(ctx, func() error {
		begin := time.Now()
		err := setActive(false)
		if err == nil {
			err = waitUntil(ctx, "the site to refuse the token of a disabled test user", refused)
		}

		took = time.Since(begin)
		return err
	})
	if err == nil {
		_, err = p.trafficOf(ctx, func() error { return setActive(true) })
	}
	return took, t, err
}
