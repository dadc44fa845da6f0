//go:build system

package shift_test

import (
	"flag"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

var (
	crowd       = flag.Int("crowd", 300, "people who arrive at once")
	sessions    = flag.Int("sessions", 20_000, "users, each with a session: enough to keep their refreshes below the rate limit")
	window      = flag.Duration("window", 10*time.Second, "for which each rate of sign-ins is measured")
	connections = flag.Int("connections", 768, "for the overload with refreshes and token checks; the capacity is measured with an eighth")
	patience    = flag.Duration("patience", 5*time.Second, "after which a client gives up and closes its connection")
	settings    = flag.String("settings", "", "more settings of the nodes, such as KEYSTONE_HASH_NICENESS=0 on a busy machine")
)

// plant is three nodes with 512 MiB each, default hashing and default limits.
type plant struct {
	*testbench.Cluster
	shop bench.Target
}

func BenchmarkShiftChange(b *testing.B) {
	p := startPlant(b)
	for _, from := range []struct {
		name, words string
		address     func(int) net.IP
	}{{"one", "from one address", oneAddress}, {"many", "from many addresses", ownAddress}} {
		b.Run(from.name, func(b *testing.B) {
			stopChecks := p.newDevice(b, 0, from.address(0)).watchTokenChecks(b)
			capacity := p.signInCapacity(b)
			delivered, refused := p.signInsAt(b, 10*capacity, from.address)
			ideal := time.Duration(float64(*crowd) / capacity * float64(time.Second))
			took := p.timeUntilAllAreIn(b, 3*ideal+time.Minute, from.address)
			failed, checks := stopChecks()

			row := testbench.AtLeast(0.85, "shift-sign-ins-"+from.name, "Delivered sign-ins at ten times the capacity, "+from.words, "the capacity")
			testbench.Run(b, row, []float64{delivered / capacity}, fmt.Sprintf("%.1f per second (capacity: %.1f); %d were told to try again", delivered, capacity, refused))
			row = limits.Row{
				Name:    "shift-time-" + from.name,
				What:    fmt.Sprintf("Time until %d people have signed in, %s", *crowd, from.words),
				Against: "the time at full capacity",
				Unit:    "×",
				Target:  1.3,
			}
			testbench.Run(b, row, []float64{took.Seconds() / ideal.Seconds()}, fmt.Sprintf("%.0f s (at full capacity: %.0f s)", took.Seconds(), ideal.Seconds()))
			row = limits.Row{
				Name: "shift-failed-checks-" + from.name,
				What: "Failed token checks during the sign-ins " + from.words,
			}
			testbench.Run(b, row, []float64{float64(failed)}, fmt.Sprintf("of %d, with 512 MiB for each node", checks))
		})
	}
	b.Run("shift-introspect", func(b *testing.B) { p.overload(b, "introspect", "token checks") })
	b.Run("shift-refresh", func(b *testing.B) { p.overload(b, "refresh", "refreshes") })
}

func startPlant(b *testing.B) *plant {
	p := &plant{Cluster: testbench.Start(b, 3, strings.Fields("KEYSTONE_MEMORY_MIB=512 "+*settings)...)}
	p.shop = bench.Target{
		Roots:        p.Roots,
		ClientID:     "shop",
		ClientSecret: p.CreateApplication(api.CreateClientRequest{ClientID: "shop"}),
		Usernames:    []string{fill.Username(1)},
		Password:     fill.Password,
		Turn:         new(bench.Turn),
	}
	for _, n := range p.Nodes {
		p.shop.Nodes = append(p.shop.Nodes, n.URL)
	}

	p.shop.Sessions = p.Fill(*sessions, "shop")
	node, err := client.NewTrusting(p.Nodes[0].URL, p.Roots)
	testbench.Check(b, err)
	defer node.Close()

	for i := range min(*sessions, 100) {
		got, err := node.Refresh(b.Context(), api.RefreshRequest{
			RefreshToken: p.shop.Sessions[i],
			ClientID:     "shop",
			ClientSecret: p.shop.ClientSecret,
		})

		testbench.Check(b, err)
		p.shop.Sessions[i] = got.RefreshToken
		p.shop.Tokens = append(p.shop.Tokens, got.AccessToken)
	}
	return p
}

// deliveries counts the sign-ins whose answer has reached a client.
type deliveries struct {
	began                time.Time
	count, last, refused atomic.Int64
}

func (d *deliveries) add(a answer) {
	switch a.status {
	case http.StatusOK:
		d.count.Add(1)
		d.last.Store(int64(time.Since(d.began)))
	case http.StatusServiceUnavailable:
		d.refused.Add(1)
	}
}

// rate includes the work that was under way at the end of the window, and the time that it took.
func (d *deliveries) rate() float64 {
	return float64(d.count.Load()) / max(*window, time.Duration(d.last.Load())).Seconds()
}

// signInCapacity keeps the processes for hashing busy without a queue to speak of. With 512 MiB, a node has up to three.
func (p *plant) signInCapacity(b *testing.B) float64 {
	var devices []*device
	var all sync.WaitGroup
	for i := range len(p.Nodes) * min(runtime.NumCPU(), 4) {
		d := p.newDevice(b, i, oneAddress(i))
		devices = append(devices, d)
		all.Go(func() { d.signIn(b, i) }) // starts those processes
	}

	all.Wait()
	seen := &deliveries{began: time.Now()}
	for _, d := range devices {
		all.Go(func() {
			for person := d.number; time.Since(seen.began) < *window; person += len(devices) {
				seen.add(d.signIn(b, person))
			}
		})
	}

	all.Wait()
	if seen.rate() == 0 {
		b.Fatal("nobody could sign in, even without a crowd")
	}
	return seen.rate()
}

// signInsAt sends sign-ins from the crowd's devices on a fixed schedule, whatever the answers are.
func (p *plant) signInsAt(b *testing.B, rate float64, address func(int) net.IP) (delivered float64, refused int64) {
	devices := make([]*device, *crowd)
	for i := range devices {
		devices[i] = p.newDevice(b, i, address(i))
	}

	seen := &deliveries{began: time.Now()}
	var all sync.WaitGroup
	for i := range int(rate * window.Seconds()) {
		time.Sleep(time.Until(seen.began.Add(time.Duration(float64(i) / rate * float64(time.Second)))))
		all.Go(func() { seen.add(devices[i%len(devices)].signIn(b, i)) })
	}

	all.Wait()
	return seen.rate(), seen.refused.Load()
}

// timeUntilAllAreIn lets the crowd arrive at once. Each client tries again when it is told to, or right after it has given up.
func (p *plant) timeUntilAllAreIn(b *testing.B, limit time.Duration, address func(int) net.IP) time.Duration {
	seen := &deliveries{began: time.Now()}
	var all sync.WaitGroup
	for i := range *crowd {
		d := p.newDevice(b, i, address(i))
		all.Go(func() {
			for time.Since(seen.began) < limit && !b.Failed() {
				a := d.signIn(b, i)
				seen.add(a)
				if a.status == http.StatusOK {
					return
				}
				time.Sleep(max(a.retryAfter, 100*time.Millisecond))
			}
		})
	}

	all.Wait()
	if in := seen.count.Load(); in < int64(*crowd) {
		b.Errorf("only %d of %d people have signed in", in, *crowd)
	}
	return time.Since(seen.began)
}

// overload schedules three times the capacity. A request waits in the client until one of the connections is free. The round is no
// longer than a client's patience, so each answer that counts has come in time.
func (p *plant) overload(b *testing.B, scenario, words string) {
	measure := func(connections int, rate float64) bench.Operation {
		plan := bench.Plan{
			Connections: connections,
			Rate:        rate,
			Warmup:      *window / 20,
			Duration:    min(*window*2/5, *patience),
			Rounds:      1,
		}

		report, err := bench.Run(b.Context(), p.shop, scenario, plan, bench.Options{})
		testbench.Check(b, err)
		o := report.Rounds[0].Operations[0]
		if o.PerSecond == 0 || o.Wrong+o.Refused > 0 {
			b.Fatalf("%.0f good answers per second, failures: %v", o.PerSecond, o.Kinds)
		}
		return o
	}

	capacity := measure(max(*connections/8, len(p.Nodes)), 0).PerSecond
	o := measure(*connections, 3*capacity)
	row := testbench.AtLeast(0.85, "shift-"+scenario, "Delivered "+words+" at three times the capacity", "the capacity")
	testbench.Record(b, row, []float64{o.PerSecond / capacity},
		testbench.Sprintf("%.0f per second (capacity: %.0f), over %d connections; %d errors", o.PerSecond, capacity, *connections, o.Errors))
}
