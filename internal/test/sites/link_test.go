//go:build clusters

package sites_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

// wire carries a site's connections to its center, as fast and as late as it is told.
type wire struct {
	net.Listener
	bytesPerSecond int // 0: any number
	delay          time.Duration
	cut            atomic.Bool
	cutAfter       atomic.Int64 // bytes after which every connection breaks; 0: never
	carried, cuts  atomic.Int64 // toward the site

	open sync.Map
}

func (f fleet) connect(s *place, w *wire) *wire {
	f.t.Helper()
	w.Listener = must(net.Listen("tcp", "127.0.0.1:0"))(f.t)
	f.t.Cleanup(func() { w.Close(); w.setCut(true) })
	center := f.Nodes[0].Config().HTTP
	go func() {
		for {
			near, err := w.Accept()
			if err != nil {
				return
			}

			far, err := net.Dial("tcp", center)
			if w.open.Store(near, true); err != nil || w.cut.Load() {
				near.Close()
			}
			if err == nil {
				go w.carry(far, near, false)
				go w.carry(near, far, true)
			}
		}
	}()

	must(s.admin().SetSiteLink(f.t.Context(), "http://"+w.Addr().String()))(f.t)
	return w
}

func (w *wire) setCut(cut bool) {
	w.cut.Store(cut)
	for conn := range w.open.Range {
		conn.(net.Conn).Close()
	}
}

func (w *wire) carry(to, from net.Conn, towardSite bool) {
	type packet struct {
		data []byte
		due  time.Time
	}

	flying := make(chan packet, 64)
	go func() {
		defer close(flying)

		for sent := time.Now(); ; {
			data := make([]byte, 1400)
			n, err := from.Read(data)

			if now := time.Now(); now.After(sent) {
				sent = now
			}
			if w.bytesPerSecond > 0 {
				sent = sent.Add(time.Duration(n) * time.Second / time.Duration(w.bytesPerSecond))
			}
			if flying <- (packet{data[:n], sent.Add(w.delay)}); err != nil {
				return
			}
		}
	}()

	carried, broken := int64(0), false
	for p := range flying {
		if broken {
			continue
		}

		<-time.After(time.Until(p.due))
		_, err := to.Write(p.data)

		if carried += int64(len(p.data)); towardSite {
			w.carried.Add(int64(len(p.data)))
		}

		if most := w.cutAfter.Load(); err != nil || towardSite && most > 0 && carried > most {
			w.cuts.Add(1)
			broken = true
			from.Close()
			to.Close()
		}
	}

	to.Close()
}

// hireMany imports people whose hashes compress no better than real ones.
func (f fleet) hireMany(n int) {
	f.t.Helper()
	r := api.ImportRequest{Source: "crew", OnConflict: api.ConflictFail, Cursor: "0"}
	for i := range n {
		random := strings.NewReplacer("-", "").Replace(iam.NewID().String() + iam.DerivedID("a", fmt.Sprint(i)).String() + iam.DerivedID("b", fmt.Sprint(i)).String())
		r.Users = append(r.Users, api.ImportUser{
			ID:           iam.NewID().String(),
			Username:     fmt.Sprint("sailor", i),
			Email:        fmt.Sprint("sailor", i, "@example.org"),
			Active:       true,
			Groups:       []string{"crew"},
			PasswordHash: "$argon2id$v=19$m=65536,t=3,p=1$" + random[32:53] + "A$" + random[54:96] + "A",
		})
		if len(r.Users) == 500 || i == n-1 {
			must(f.admin().Import(f.t.Context(), r))(f.t)
			r = api.ImportRequest{Source: "crew", OnConflict: api.ConflictFail, After: r.Cursor, Cursor: fmt.Sprint(i)}
		}
	}
}

func TestLink(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor"), t.Context()
	s := f.startSite("ship7", 3)
	w := f.connect(s, new(wire))
	testwait.Until(t, "the center has not heard of the site", func() bool { return f.site(s).LastContact != nil })

	tokens := must(s.signIn("mira"))(t)
	f.setActive("mira", false)
	testwait.Until(t, "the disabled account works", func() bool { return !s.active(tokens.AccessToken) })
	testwait.Until(t, "the revocation is pending", func() bool { return f.site(s).PendingRevocations == 0 })
	must(s.admin().BlockUser(ctx, "noor", ""))(t)
	testwait.Until(t, "the block is not reported", func() bool { return f.site(s).BlockCount == 1 })
	if events := must(f.admin().SiteEvents(ctx, "ship7", ""))(t).Events; !slices.ContainsFunc(events, func(e api.SiteEvent) bool { return e.Type == "user.blocked" && e.TargetName == "noor" }) {
		t.Errorf("the center has %+v", events)
	}

	w.setCut(true)
	testwait.Until(t, "the site has not noticed the cut", func() bool { return s.status().LinkProblem != "" })
	f.setActive("mira", true)
	key := must(f.admin().RotateFeedKey(ctx))(t)
	s.Leader().Stop()
	w.setCut(false)
	s.WaitReady()
	testwait.Until(t, "the site has not caught up", func() bool {
		status, err := s.admin().SiteStatus(ctx)
		return err == nil && status.LinkProblem == "" && status.CenterFingerprint == key.Fingerprint && s.user("mira").IsActive
	})

	must(f.admin().RetireSite(ctx, "ship7"))(t)
	testwait.Until(t, "the site goes on", func() bool { return s.status().State == api.FeedRetired })
	refused(t, second(s.admin().User(ctx, "mira")), "not_found")
	must(s.signIn("ship7-admin"))(t)
}

// TestSlowLink: 256 kbit/s with a round trip of 800 ms, where no connection lasts for the whole feed.
func TestSlowLink(t *testing.T) {
	t.Parallel()
	const people = 3000
	f := startFleet(t)
	s := f.startSite("ship7", 1)
	f.hireMany(people)
	whole := int64(len(f.feed(s).Content))
	w := &wire{bytesPerSecond: 256_000 / 8, delay: 400 * time.Millisecond}
	w.cutAfter.Store(whole / 2)
	f.connect(s, w)
	testwait.Until(t, "the site has not caught up", func() bool { return s.status().People == people })
	if w.cuts.Load() == 0 || w.carried.Load() > 2*whole {
		t.Errorf("%d bytes for a feed of %d, with %d interruptions", w.carried.Load(), whole, w.cuts.Load())
	}

	w.cutAfter.Store(0)
	before := w.carried.Load()
	f.setActive("sailor7", false)
	testwait.Until(t, "the disabled account works", func() bool { return !s.user("sailor7").IsActive })
	if one := w.carried.Load() - before; one > whole/8 {
		t.Errorf("one change took %d bytes of %d", one, whole)
	}
}

// TestLeaderStopsBetweenBatches: the other nodes finish a feed whose file they have never seen.
func TestLeaderStopsBetweenBatches(t *testing.T) {
	t.Parallel()
	const people = 1500
	f := startFleet(t)
	var slow atomic.Bool
	s := f.startSite("ship7", 3, func(c *node.Config) {
		c.Committed = func() {
			if slow.Load() {
				<-time.After(400 * time.Millisecond)
			}
		}
	})

	f.hireMany(people)
	file, leader := f.feed(s), s.Leader()
	applying := func() (is bool) {
		view(t, s, func(r *store.Reader) { center, _ := r.Center(); is = center.Intake.Applying })
		return is
	}

	slow.Store(true)
	var upload sync.WaitGroup
	admin := leader.Operator()
	upload.Go(func() { _, _ = admin.ImportFeed(t.Context(), api.FeedRequest{Content: file.Content}) })
	testwait.Until(t, "the feed was not accepted", applying)
	leader.Stop()
	upload.Wait()
	slow.Store(false)
	testwait.Until(t, "the feed was not finished", func() bool { return !applying() })
	s.WaitReady()

	if status := s.status(); status.People != people || status.LocalPeople != 1 || !status.ValidUntil.Equal(file.ValidUntil) {
		t.Errorf("the site is %+v", status)
	}
}
