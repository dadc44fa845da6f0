//go:build clusters

package node

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func TestSiteMetrics(t *testing.T) {
	const now = iam.Time(1_800_000_000e6)
	state, registry := teststate.New(t), prometheus.NewPedanticRegistry()
	registry.MustRegister(siteCollector{state.Store, func() iam.Time { return now }})

	// expect compares the metrics that are not 0.
	expect := func(want string, change func(*store.Tx)) {
		t.Helper()
		if _, err := state.Store.Update(func(tx *store.Tx) error { change(tx); return nil }); err != nil {
			t.Fatal(err)
		}

		families, err := registry.Gather()
		got := ""
		for _, f := range families {
			for _, m := range f.Metric {
				name := f.GetName()[len("keystone_"):]
				for _, label := range m.Label {
					name = label.GetValue()
				}

				if value := m.GetGauge().GetValue(); value != 0 {
					got += fmt.Sprintf("%s=%.0f ", name, value)
				}
			}
		}

		if err != nil || got != want {
			t.Errorf("%v: got %s\nwant %s", err, got, want)
		}
	}

	expect("", func(*store.Tx) {})
	const center = "ending=1 expired=1 new=1 retired=1 valid=1 sites_next_deadline_seconds=1800003600 "
	expect(center, func(tx *store.Tx) {
		for _, hours := range []time.Duration{1, 9, 11} {
			s, made := iam.Site{ID: iam.NewID(), MaxAgeSeconds: 10 * 3600}, now.Add(-hours*time.Hour)
			tx.PutSite(s)
			tx.PutSiteStatus(iam.SiteStatus{Site: s.ID, Issued: iam.FeedMark{AsOf: made}, Deadline: made.Add(s.MaxAge())})
		}

		tx.PutSite(iam.Site{ID: iam.NewID()})
		tx.PutSite(iam.Site{ID: iam.NewID(), RetiredAt: 1})
	})

	expect("site_blocks=1 site_feed_age_seconds=60 site_feed_left_seconds=-1 site_has_link=1 site_joined=1 site_link_up=1 "+center, func(tx *store.Tx) {
		tx.PutCenter(iam.Center{FeedKey: []byte("key"), Link: "https://auth.example"})
		tx.PutFeedTerm(iam.FeedTerm{AsOf: now.Add(-time.Minute), ValidUntil: now.Add(-time.Second)})
		tx.PutBlock(iam.Block{User: iam.NewID()})
	})
}
