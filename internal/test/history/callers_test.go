//go:build system && unix

package history_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/history"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const asGoCaller = "as-go-caller"

// TestMain lets this program be the Go caller, which behaves as testdata/caller.py does.
func TestMain(m *testing.M) {
	if !slices.Contains(os.Args, asGoCaller) {
		os.Exit(m.Run())
	}

	tokens, err := client.NewIntrospector(client.IntrospectorConfig{
		URLs:         strings.Split(os.Getenv("KEYSTONE_URLS"), ","),
		ClientID:     os.Getenv("KEYSTONE_CLIENT_ID"),
		ClientSecret: os.Getenv("KEYSTONE_CLIENT_SECRET"),
		Audience:     os.Getenv("KEYSTONE_AUDIENCE"),
		CacheLease:   true,
	})
	if err != nil {
		panic(err)
	}

	fmt.Fprintln(os.Stdout, "ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		hits := tokens.CacheStats().Hits
		switch said, err := tokens.Introspect(context.Background(), lines.Text()); {
		case err != nil:
			fmt.Fprintln(os.Stdout, "error")
		case !said.Active:
			fmt.Fprintln(os.Stdout, "inactive")
		case tokens.CacheStats().Hits > hits:
			fmt.Fprintln(os.Stdout, "active cached")
		default:
			fmt.Fprintln(os.Stdout, "active")
		}
	}

	tokens.Close()
}

// TestCallerHistories: real processes cache answers under leases. They are paused, cut off and killed, while the nodes have elections,
// partitions and restarts. None of them accepts a token after its revocation was confirmed.
func TestCallerHistories(t *testing.T) {
	programs := map[string][]string{
		"go":      {got(os.Executable())(t), asGoCaller},
		"node.js": {need.Program(t, "node"), "testdata/caller.mjs"},
		"python":  {need.Python(t), "testdata/caller.py"},
	}

	const each = 15 * time.Second
	for _, seed := range seeds(t, firstSeed, each, torture(t, each)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s, pool := newStage(t, seed, func(*node.Config) {}), new(tokenPool)
			var callers []*callerProcess
			for name, program := range programs {
				callers = append(callers, newCallerProcess(s, pool, name, program))
			}

			ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
			defer cancel()

			var all sync.WaitGroup
			all.Go(func() { history.NewNemesis(s, s.board, s.recorder, seed).Run(ctx) })
			all.Go(func() { pool.revokeInTurn(ctx, s, seed) })

			for _, c := range callers {
				all.Go(func() { c.run(ctx, seed) })
				all.Go(func() { c.disturb(ctx, seed) })
			}

			for sleep(ctx, each); ctx.Err() == nil && slices.ContainsFunc(callers, (*callerProcess).showsTooLittle); {
				sleep(ctx, 100*time.Millisecond)
			}

			cancel()
			all.Wait()
			s.cluster.WaitReady()

			if err := s.recorder.Check(); err != nil {
				t.Errorf("KEYSTONE_SEED=%d shows: %v", seed, err)
			}

			for _, c := range callers {
				t.Logf("%s: %d answers from its cache, %d of those tokens asked again after their revocation, %d disturbances",
					c.name, c.hits.Load(), c.rechecks.Load(), c.strikes.Load())
				if c.showsTooLittle() {
					t.Errorf("too little has happened to %s to show anything", c.name)
				}
			}
		})
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// tokenPool is the tokens that callers are asked about.
type tokenPool struct {
	mu      sync.Mutex
	alive   []string
	revoked sync.Map // those whose revocation was confirmed
}

// revokeInTurn keeps a few tokens alive, and revokes the oldest on whichever node.
func (p *tokenPool) revokeInTurn(ctx context.Context, s *stage, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 11))
	for ; ctx.Err() == nil; sleep(ctx, 50*time.Millisecond) {
		target := s.traffic.Targets[rng.IntN(len(s.traffic.Targets))]
		patience, cancel := context.WithTimeout(ctx, 3*time.Second)
		if issued, err := target.Client.Login(patience, api.TokenRequest{Username: s.traffic.Users[0], Password: testcluster.Password}); err == nil {
			if oldest := p.add(issued.AccessToken); oldest != "" {
				call := s.recorder.Now()
				err := target.Client.WithToken(oldest).Revoke(patience, oldest)
				if s.recorder.Killed(0, oldest, target.Name, call, err == nil); err == nil {
					p.revoked.Store(oldest, true)
				}
			}
		}

		cancel()
	}
}

func (p *tokenPool) add(token string) (oldest string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.alive = append(p.alive, token); len(p.alive) > 3 {
		oldest, p.alive = p.alive[0], p.alive[1:]
	}
	return oldest
}

func (p *tokenPool) pick(rng *rand.Rand) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.alive) == 0 {
		return ""
	}
	return p.alive[rng.IntN(len(p.alive))]
}

func (p *tokenPool) isRevoked(token string) bool {
	_, revoked := p.revoked.Load(token)
	return revoked
}

// callerProcess is a program with a cache lease, which is started again whenever it was killed.
type callerProcess struct {
	stage   *stage
	pool    *tokenPool
	name    string
	program []string
	client  api.Client
	urls    []string
	ways    *history.Switchboard // between this caller and the nodes

	operator *client.Client

	process                 atomic.Pointer[os.Process]
	hits, rechecks, strikes atomic.Int64
}

func newCallerProcess(s *stage, pool *tokenPool, name string, program []string) *callerProcess {
	c := &callerProcess{
		stage:   s,
		pool:    pool,
		name:    name,
		program: program,
		client:  cachingClient(s.t, s.cluster, name),
		ways:    history.NewSwitchboard(),
	}

	c.operator = s.cluster.Nodes[0].Operator()
	for _, n := range s.cluster.Nodes {
		c.ways.Dialer(n.Name, n.Config().HTTP)
		c.urls = append(c.urls, "http://"+relay(s.t, c.ways.Dialer(name, name), n.Config().HTTP))
	}
	return c
}

// relay returns an address whose connections lead to another one.
func relay(t *testing.T, dial func(context.Context, string) (net.Conn, error), address string) string {
	listener := got(net.Listen("tcp", "127.0.0.1:0"))(t)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			in, err := listener.Accept()
			if err != nil {
				return
			}

			go func() {
				defer in.Close()

				out, err := dial(t.Context(), address)
				if err != nil {
					return
				}

				go func() {
					_, _ = io.Copy(out, in)
					_ = out.Close()
				}()

				_, _ = io.Copy(in, out)
			}()
		}
	}()
	return listener.Addr().String()
}

func (c *callerProcess) showsTooLittle() bool { return c.rechecks.Load() < 3 || c.strikes.Load() < 3 }

func (c *callerProcess) run(ctx context.Context, seed uint64) {
	for rng := rand.New(rand.NewPCG(seed, uint64(len(c.name)))); ctx.Err() == nil; {
		if err := c.runOnce(ctx, rng); err != nil && ctx.Err() == nil {
			c.stage.t.Errorf("%s: %v", c.name, err)
			return
		}
	}
}

// runOnce starts the program and asks it about tokens until it is killed. It prefers tokens that the program has answered from its cache
// and that were revoked since.
func (c *callerProcess) runOnce(ctx context.Context, rng *rand.Rand) error {
	first := rng.IntN(len(c.urls))
	cmd := exec.CommandContext(ctx, c.program[0], c.program[1:]...)
	cmd.Env = append(os.Environ(), "KEYSTONE_URLS="+strings.Join(slices.Concat(c.urls[first:], c.urls[:first]), ","),
		"KEYSTONE_CLIENT_ID="+c.client.ClientID, "KEYSTONE_CLIENT_SECRET="+c.client.ClientSecret, "KEYSTONE_AUDIENCE=shop")

	var complaints strings.Builder
	cmd.Stderr = &complaints
	in, _ := cmd.StdinPipe() // these fail only after Start
	out, _ := cmd.StdoutPipe()

	if err := cmd.Start(); err != nil {
		return err
	}

	lines, cached := bufio.NewScanner(out), []string(nil)
	if lines.Scan() {
		c.process.Store(cmd.Process)
	}

	for ; ctx.Err() == nil; sleep(ctx, 5*time.Millisecond) {
		token, again := c.pool.pick(rng), slices.IndexFunc(cached, c.pool.isRevoked)
		if again >= 0 {
			token = cached[again]
			cached = slices.Delete(cached, again, again+1)
		} else if token == "" {
			continue
		}

		call := c.stage.recorder.Now()
		if _, err := fmt.Fprintln(in, token); err != nil || !lines.Scan() {
			break
		}
		if again >= 0 {
			c.rechecks.Add(1)
		}
		if said := lines.Text(); said != "error" {
			c.stage.recorder.Asked(len(c.name), token, c.name, call, strings.HasPrefix(said, "active"))
		}

		if lines.Text() == "active cached" {
			if c.hits.Add(1); !slices.Contains(cached, token) {
				cached = append(cached, token)
			}
		}
	}

	c.process.Store(nil)
	if err := cmd.Wait(); cmd.ProcessState.Exited() { // and was not killed
		return fmt.Errorf("it ended by itself (%w): %s", err, &complaints)
	}
	return nil
}

// disturb pauses, cuts off and kills the process in turn, each time when it has just answered from its cache.
func (c *callerProcess) disturb(ctx context.Context, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, uint64(len(c.name))+100))
	for ; ctx.Err() == nil; sleep(ctx, time.Second) {
		for hits, begun := c.hits.Load(), time.Now(); c.hits.Load() == hits && ctx.Err() == nil; sleep(ctx, 5*time.Millisecond) {
			if process := c.process.Load(); process != nil && time.Since(begun) > 10*time.Second { // it was late too often, and a new process is not
				_ = process.Kill()
				begun = time.Now()
			}
		}

		process, lasts := c.process.Load(), 500*time.Millisecond+time.Duration(rng.Int64N(int64(time.Second)))
		if process == nil || ctx.Err() != nil {
			continue
		}

		switch c.strikes.Load() % 3 {
		case 0:
			c.stage.recorder.Event("%s is paused for %s", c.name, lasts)
			_ = process.Signal(syscall.SIGSTOP)
		case 1:
			c.stage.recorder.Event("%s is cut off for %s", c.name, lasts)
			c.ways.Isolate(c.name, c.stage.Names())
		case 2:
			c.stage.recorder.Event("%s is killed", c.name)
			_ = process.Kill()
		}

		if rng.IntN(3) == 0 {
			c.stage.recorder.Event("the leadership is handed on")
			_, _ = c.operator.TransferLeadership(ctx, "")
		}

		sleep(ctx, lasts)
		_ = process.Signal(syscall.SIGCONT)
		c.ways.Heal()
		c.strikes.Add(1)
	}
}
