//go:build system

package crash_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/ops/backuptable"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// backedUp is a cluster with a continuous backup.
type backedUp struct {
	t        *testing.T
	nodes    []*process
	programs map[*process]string
	database *testpostgres.Server
	random   *rand.Rand
}

// startBackedUp returns once the first full backup can be extracted.
func startBackedUp(t *testing.T, program string, count int) *backedUp {
	seed := uint64(1)
	if torture {
		seed = uint64(time.Now().UnixNano())
	}
	t.Logf("seed %d", seed)

	c := &backedUp{t: t, programs: map[*process]string{}, random: rand.New(rand.NewPCG(seed, 0))}
	c.database = testpostgres.New(t)
	t.Setenv("KEYSTONE_CONTINUOUS_BACKUP", c.database.Database(t))

	c.nodes = startSomeProcesses(t, program, count)
	for _, p := range c.nodes {
		c.programs[p] = program
	}

	ada := api.CreateUserRequest{Username: "ada", Email: "ada@example.org", Password: upgradePassword}
	if _, err := c.nodes[0].operator().CreateUser(t.Context(), ada); err != nil {
		t.Fatal(err)
	}

	c.awaitExtract(program)
	return c
}

// underLoad signs in on all nodes while something happens to them, so failures are expected.
func (c *backedUp) underLoad(happen func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()

	for _, p := range c.nodes {
		public := p.client()
		running.Go(func() {
			for pace := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-pace {
				pair, _ := public.Login(ctx, api.TokenRequest{Username: "ada", Password: upgradePassword})
				_, _ = public.Refresh(ctx, api.RefreshRequest{RefreshToken: pair.RefreshToken})
			}
		})
	}
	happen()
}

func (c *backedUp) sleepUpTo(most time.Duration) {
	time.Sleep(time.Duration(c.random.Int64N(int64(most))))
}

func (c *backedUp) kill(p *process) {
	p.cmd.Kill()
	p.start(c.programs[p])
	p.ready()
}

func (c *backedUp) pause(p *process) {
	stopped := p.cmd.Signal(syscall.SIGSTOP)
	c.sleepUpTo(3 * time.Second) // often long enough for an election
	if err := errors.Join(stopped, p.cmd.Signal(syscall.SIGCONT)); err != nil {
		c.t.Fatal(err)
	}
	p.ready()
}

// disturb kills and pauses each node, and so also the leader. The long form goes on for many rounds.
func (c *backedUp) disturb() {
	rounds := 1
	if torture {
		rounds = 30
	}

	for range rounds {
		for _, i := range c.random.Perm(len(c.nodes)) {
			c.sleepUpTo(time.Second)
			c.kill(c.nodes[i])
		}
		c.pause(c.nodes[c.random.IntN(len(c.nodes))])
	}
}

func (c *backedUp) extract(program string, flags ...string) (out continuous.Extracted, err error) {
	file := filepath.Join(c.t.TempDir(), "extract.ksb")
	cmd := exec.Command(program, append([]string{"backup", "extract", file, "--json"}, flags...)...)
	cmd.Env = append(os.Environ(), "KEYSTONE_SECRET="+c.nodes[0].secret)

	var said strings.Builder
	cmd.Stderr = &said
	printed, err := cmd.Output()
	if err != nil {
		return out, fmt.Errorf("%w: %s", err, &said)
	}

	err = json.Unmarshal(printed, &out)
	return out, err
}

// awaitExtract waits until a program extracts the state that all nodes have.
func (c *backedUp) awaitExtract(program string) (out continuous.Extracted) {
	c.t.Helper()
	pace := time.Tick(time.Second)
	operator := c.nodes[0].operator()

	testwait.Poll(c.t, "no extract has the nodes' state", func() (err error) {
		<-pace
		if out, err = c.extract(program); err != nil {
			return err
		}

		status, err := operator.Cluster(c.t.Context())
		for _, n := range status.Nodes {
			if n.StateHashIndex != out.Index || n.StateHash == "" || !strings.HasPrefix(out.StateHash, n.StateHash) {
				return fmt.Errorf("got %+v, but %s has %s at entry %d", out, n.Name, n.StateHash, n.StateHashIndex)
			}
		}
		return err
	})
	return out
}

// wantNoGap also checks that an earlier state can still be extracted.
func (c *backedUp) wantNoGap(program string, earlier continuous.Extracted) {
	c.t.Helper()
	key, _, err := secret.ParseClusterSecrets(c.nodes[0].secret)
	if err != nil {
		c.t.Fatal(err)
	}

	table := backuptable.Open(os.Getenv("KEYSTONE_CONTINUOUS_BACKUP"))
	defer table.Close()

	listing, err := continuous.List(c.t.Context(), table, []secret.ClusterSecret{key})
	if err != nil || len(listing.Periods) != 1 || listing.Periods[0].Status != continuous.Covered {
		c.t.Errorf("got %+v (%v), want one covered period", listing, err)
	}

	out, err := c.extract(program, "--until", earlier.Created.Format(time.RFC3339Nano))
	if err != nil || out.StateHash != earlier.StateHash {
		c.t.Errorf("got %+v (%v), want %+v", out, err, earlier)
	}
}

func TestContinuousBackupThroughAnUpgrade(t *testing.T) {
	previous := release.LastBefore(t, fsm.Version())
	old, next := previous.Program(t), made(t, shipped)
	c := startBackedUp(t, old, 3)
	c.nodes[0].env = []string{fmt.Sprint("KEYSTONE_HOLD_COMMAND_VERSION=", previous.CommandVersion(t))}

	c.underLoad(func() {
		for i, p := range c.nodes {
			c.programs[p] = next
			p.stop()
			p.start(next)
			p.ready()

			if i == 1 {
				c.disturb()
			}
		}
	})

	before := c.awaitExtract(next)
	c.awaitExtract(old)

	c.underLoad(func() {
		testwait.Poll(t, "the upgrade can't be finished", func() error {
			_, err := c.nodes[0].operator().FinishUpgrade(t.Context())
			return err
		})
		c.disturb()
	})

	if after := c.awaitExtract(next); before.StateVersion == after.StateVersion {
		t.Errorf("both extracts have the command version %d", after.StateVersion)
	}
	c.wantNoGap(next, before)
}

func TestContinuousBackupOfAKilledSingleNode(t *testing.T) {
	program := made(t, shipped)
	c := startBackedUp(t, program, 1)
	before := c.awaitExtract(program)

	// Without the database, the node's own disk is all that has the changes.
	c.database.Kill()
	c.underLoad(func() {
		for range 3 {
			c.sleepUpTo(time.Second)
			c.kill(c.nodes[0])
		}
	})

	c.database.Start(t)
	c.awaitExtract(program)
	c.wantNoGap(program, before)
}
