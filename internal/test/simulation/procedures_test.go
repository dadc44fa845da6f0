//go:build clusters

package simulation

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
)

// hearing is how long a rolled-back node may take to hear from the others, once they can reach it.
const hearing = 3 * time.Second

// startAndWait is "systemctl start keystone && keystone health --wait".
func (w *world) startAndWait(m *machine) {
	w.t.Helper()
	m.Start()
	w.within(2*failover, m.Name+" is healthy", func() error {
		var health api.Health
		if err := m.public.get("/health", &health); err != nil || !health.AwaitsVote {
			return err
		}
		return errors.New("it does not vote yet")
	})

	m.mayLackVote.Store(false)
}

// renumber gives every node the present addresses, for its next start.
func (w *world) renumber() {
	var addresses []string
	for _, m := range w.machines {
		addresses = append(addresses, m.host+clusterPort)
	}

	for i, m := range w.machines {
		m.Configure(func(c *node.Config) {
			c.Bind = addresses[i]
			c.Initial = nil
			c.Join = addresses
			c.Dial = w.network.Dialer(m.host)
		})
	}
}

// grow adds the spare machines to a single node.
func (w *world) grow() {
	w.note("PROCEDURE: grow")
	w.stopUsers()

	for _, m := range w.spares {
		m.mayLackVote.Store(true)
	}

	w.machines = slices.Concat(w.machines, w.spares)
	w.renumber()
	w.stopUsers = w.startUsers()
	for _, m := range w.spares {
		w.startAndWait(m)
	}
}

// move gives one machine after the other the address that was vacated last. The disks are slow enough for the leader to connect to a
// node before it has saved the new address.
func (w *world) move(machines ...*machine) {
	w.t.Log("machines move")
	w.inflict(fault{name: "cheap disk", begin: broken(hardware{writeTime: 150 * time.Millisecond})}, w.machines...)

	for _, m := range machines {
		w.note("PROCEDURE: move %s from %s to %s", m.Name, m.host, w.vacated)
		m.Stop()
		time.Sleep(time.Second)
		m.host, w.vacated = w.vacated, m.host
		w.renumber()
		w.startAndWait(m)
		w.within(failover, "the new address is saved", func() error {
			if listed := w.cluster.Leader().Running().Cluster().Addresses(); !slices.Contains(listed, m.host+clusterPort) {
				return fmt.Errorf("the leader lists %v", listed)
			}
			return nil
		})

		for range 3 { // each write is another chance to see a response counted for the wrong node
			w.within(failover, m.Name+" saves a change", func() error { return w.createUser(m, w.newUsername(m), nil) })
		}
	}
}

// replace gives each machine an empty disk as soon as the previous one is healthy.
func (w *world) replace(machines ...*machine) {
	for _, m := range machines {
		w.note("PROCEDURE: replace %s", m.Name)
		w.cutPower(m)
		m.loseDisk()
		w.startAndWait(m)
	}
}

// snapshot is a copy of the first machine's disk.
type snapshot struct {
	folder   string
	nodeID   string
	wasAlone bool
}

func (w *world) takeSnapshot() snapshot {
	m := w.machines[0]
	s := snapshot{w.t.TempDir(), m.Running().Cluster().ID(), len(w.machines) == 1}
	synctest.Wait()
	w.must(os.CopyFS(s.folder, os.DirFS(m.Dir)))
	return s
}

func (s snapshot) restoreOn(m *machine) {
	m.loseDisk()
	m.world.must(os.Mkdir(m.Dir, 0o700))
	m.world.must(os.CopyFS(m.Dir, os.DirFS(s.folder)))
}

// rollBack returns the first machine to the snapshot, and keeps it from the others for a while. It can't know until it hears from them,
// so clients stay away until then.
func (w *world) rollBack(s snapshot, apart time.Duration) {
	m := w.machines[0]
	revoked, err := w.signInAndRevoke(m)
	w.must(err)
	w.note("PROCEDURE: roll %s back, apart for %s", m.Name, apart)
	isFormerMember := !s.wasAlone && s.nodeID != m.Running().Cluster().ID()
	m.unplugged.Store(true)
	m.mayDiverge.Store(true)
	defer m.mayDiverge.Store(false)

	w.cutPower(m)
	w.within(failover, "the others serve", func() error { return w.serving(w.machines[1:], 0) })
	s.restoreOn(m)

	if s.wasAlone {
		m.Configure(func(c *node.Config) { c.Join = nil })
	}

	isolated.begin(m)
	m.Start()
	w.renumber()
	time.Sleep(apart)
	w.reconnect()
	time.Sleep(hearing)
	m.unplugged.Store(false)
	_ = w.checkRefuses(m, revoked) // it need not answer

	if s.wasAlone && m.ready() == nil {
		w.errorf("%s serves from its snapshot", m.Name)
	}
	if isFormerMember {
		w.replace(m)
	}

	w.repair()
}

func (w *world) randomProcedure(random *rand.Rand, s snapshot) {
	machines := slices.Clone(w.machines)
	random.Shuffle(len(machines), func(i, j int) { machines[i], machines[j] = machines[j], machines[i] })

	switch kind := random.IntN(4); {
	case s.wasAlone || kind == 0:
		w.rollBack(s, pick(random, []time.Duration{0, 5 * time.Second}))
	case kind == 1:
		w.replace(machines[:2]...)
	default:
		all := w.byRole()
		w.move(all[1], all[2], all[0]) // one leader sees an address change hands
	}
}

// The second time, the cluster has long replaced the node in the snapshot.
func TestFirstMachineIsRolledBackTwice(t *testing.T) {
	simulate(t, 1, func(w *world) {
		first := w.machines[0]
		token, err := first.signIn()
		w.must(err)
		s := w.takeSnapshot()
		w.grow()
		w.must(first.public.post(base+"/auth/revoke", token, api.RevokeRequest{Token: token}, nil))
		w.recordRevoked(bearer(token), "a token from the snapshot")
		w.rollBack(s, 5*time.Second)
		w.settle()
		w.rollBack(s, 0)
		w.expectLossReported(first)
	})
}

// One member is enough to tell the first machine of its rollback, but can't let it join again.
func TestRolledBackNodeReportsOnItself(t *testing.T) {
	simulate(t, 1, func(w *world) {
		s := w.takeSnapshot()
		w.grow()
		w.stopUsers()
		for _, m := range w.machines {
			m.Stop()
		}

		first := w.machines[0]
		s.restoreOn(first)
		first.mayDiverge.Store(true)
		first.Start()
		w.within(failover, "it leads alone", first.ready)
		w.machines[1].Start()

		var status api.Cluster
		w.within(2*failover, "its status names the folder", func() error {
			first.supervise()
			err := first.operator.get(base+"/admin/cluster", &status)
			if err == nil && (len(status.Nodes) != 1 || len(status.Nodes[0].LostChanges) != 1) {
				return fmt.Errorf("the nodes are %+v", status.Nodes)
			}
			return err
		})

		var checkup api.Checkup
		w.must(first.operator.get(base+"/admin/doctor", &checkup))
		said := fmt.Sprint(checkup.Findings)
		for text, want := range map[string]bool{
			"changes_lost":                 true,
			status.Nodes[0].LostChanges[0]: true,
			"keystone cluster recover":     true,
			"no_admin":                     false,
			"no_redundancy":                false,
		} {
			if strings.Contains(said, text) != want {
				w.errorf("want %q: %t, in %s", text, want, said)
			}
		}
		w.repair()
	})
}

// The node in the snapshot votes alone, and has a higher term when it reaches a member that has become a voter since.
func TestRolledBackLeaderSparesItsFormerReplica(t *testing.T) {
	simulate(t, 1, func(w *world) {
		w.stopUsers()
		w.machines = slices.Concat(w.machines, w.spares)
		w.renumber()
		first, replica, third := w.machines[0], w.machines[1], w.machines[2]
		replica.mayLackVote.Store(true)
		third.mayLackVote.Store(true)
		replica.Configure(func(c *node.Config) { c.NonVoter = true })
		replica.Start()
		w.within(failover, "the replica is ready", replica.ready)
		s := w.takeSnapshot()
		replica.Stop()
		replica.Configure(func(c *node.Config) { c.NonVoter = false })
		w.startAndWait(replica)
		w.startAndWait(third)
		_, err := w.signInAndRevoke(first)
		w.must(err)

		first.Stop()
		w.within(failover, "the others serve", func() error { return w.serving(w.machines[1:], 0) })
		s.restoreOn(first)
		first.mayDiverge.Store(true)
		isolated.begin(first)
		for range 4 {
			first.Stop()
			first.Start()
			w.within(failover, "it leads alone", first.ready)
		}
		w.cuts = nil
		noInbound.begin(first) // so that the others can't greet it first
		time.Sleep(2 * failover)
		w.repair()
		w.expectLossReported(first)
	})
}

// Raft can't prevent this loss: the only other disk with the revocation went back in time.
func TestLostRevocationIsReported(t *testing.T) {
	t.Run("after a stop", func(t *testing.T) { loseRevocation(t, func(m *machine) { m.Stop() }) })
	t.Run("after a crash", func(t *testing.T) { loseRevocation(t, func(m *machine) { m.world.cutPower(m) }) })
}

func loseRevocation(t *testing.T, stop func(*machine)) {
	simulate(t, 3, func(w *world) {
		w.stopUsers()
		rolled, witness, absent := w.machines[0], w.machines[1], w.machines[2]
		token, err := witness.signIn()
		w.must(err)
		w.within(failover, "the nodes agree", w.cluster.Agreed)
		s := w.takeSnapshot()
		absent.Stop()
		w.must(witness.public.post(base+"/auth/revoke", token, api.RevokeRequest{Token: token}, nil))
		stop(witness)
		rolled.Stop()
		s.restoreOn(rolled)
		rolled.Start()
		w.startAndWait(absent)
		w.within(failover, "the two serve", func() error { return w.serving([]*machine{rolled, absent}, 0) })
		witness.mayDiverge.Store(true)
		w.repair()
		w.expectLossReported(witness)
	})
}

func (w *world) expectLossReported(keeper *machine) {
	w.t.Helper()
	var checkup api.Checkup
	w.must(w.machines[2].operator.get(base+"/admin/doctor", &checkup))
	var found []string
	for _, f := range checkup.Findings {
		if f.Code == "changes_lost" || f.Code == "damaged_data" {
			found = append(found, fmt.Sprint(f.Code, f.Subjects))
		}
	}

	if !slices.Equal(found, []string{"changes_lost[" + keeper.Name + "]"}) {
		w.errorf("the doctor finds %q", found)
	}
}
