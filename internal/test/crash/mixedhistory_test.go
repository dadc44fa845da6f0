//go:build system

package crash_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/history"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestHistoriesOfMixedReleases looks for stale answers in both stages of a rolling upgrade. Each node leads in turn, and is then paused
// for longer than a lease, or killed.
func TestHistoriesOfMixedReleases(t *testing.T) {
	faults := 2
	if torture {
		faults = 30
	}
	last := release.Last().Program(t)
	nodes := startProcesses(t, last)
	programs := []string{last, last, last}
	service, err := nodes[0].operator().CreateClient(t.Context(), api.CreateClientRequest{Name: "service"})
	if err != nil {
		t.Fatal(err)
	}
	r := history.NewRecorder()
	traffic := &history.Traffic{Recorder: r, Password: password, ClientID: service.ClientID, Secret: service.ClientSecret}
	for _, p := range nodes {
		traffic.Targets = append(traffic.Targets, history.Target{Name: p.name, URL: "http://" + p.http, Client: p.client()})
	}
	people(t, nodes[0].operator(), traffic)
	today := made(t, watched)

	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() { traffic.Run(ctx, 1, 8) })
	for upgraded, p := range nodes[:2] {
		programs[upgraded] = today
		p.stop()
		p.start(today)
		p.ready()
		for fault := range faults {
			victim := (upgraded + fault) % len(nodes)
			nodes[victim].failAsLeader(r, programs[victim], fault%4 == 3)
		}
	}
	enough, cancel := r.Enough(ctx, 0)
	defer cancel()
	<-enough.Done()
	stop()
	running.Wait()
	explained(t, r)
}

// failAsLeader returns when the node is ready again.
func (p *process) failAsLeader(r *history.Recorder, program string, kill bool) {
	testwait.Poll(p.t, p.name+" does not lead", func() error {
		_, err := p.operator().TransferLeadership(p.t.Context(), p.name)
		return err
	})

	time.Sleep(300 * time.Millisecond) // so that it has granted leases

	if kill {
		r.Event("%s is killed", p.name)
		p.cmd.Kill()
		p.start(program)
	} else {
		r.Event("%s is stopped", p.name)
		err := p.cmd.Signal(syscall.SIGSTOP)
		time.Sleep(1500*time.Millisecond + rand.N(2*time.Second))
		if err := errors.Join(err, p.cmd.Signal(syscall.SIGCONT)); err != nil {
			p.t.Fatal(err)
		}
	}

	p.ready()
}
