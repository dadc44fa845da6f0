//go:build clusters

package simulation

import (
	"cmp"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/run/logqueue"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/simnet"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const (
	failover = 15 * time.Second // within which a healthy majority must serve
	recovery = 90 * time.Second // within which all nodes must be healthy after a fault, including the probation of a slow disk
)

// world is one cluster with its users.
type world struct {
	t         *testing.T
	network   *simnet.Network
	cluster   *testcluster.Cluster
	machines  []*machine
	spares    []*machine // which a single node can grow by
	vacated   string     // a host address that no machine has
	disksLost atomic.Int64
	lastUser  atomic.Int64 // the number in the latest username
	cuts      []func(simnet.Path) bool
	ledger    ledger
	stopUsers func()
	restarts  int // that nodes have asked for
	// closedUntil is when the users return to a site that is switched off, in seconds since 1970.
	closedUntil atomic.Int64

	mu      sync.Mutex
	history strings.Builder
}

// simulate runs a scenario on a healthy cluster, with users at work on every node.
func simulate(t *testing.T, size int, scenario func(*world), changes ...func(*node.Config)) {
	t.Helper()
	need.FullRun(t, "starts a cluster")
	simnet.Run(t, func(t *testing.T, network *simnet.Network) {
		w := &world{t: t, network: network, vacated: "192.0.2.50"}
		w.build(size)

		for _, m := range slices.Concat(w.machines, w.spares) {
			for _, change := range changes {
				m.Configure(change)
			}
		}

		t.Cleanup(w.shutDown)
		w.repair()
		w.must(w.createUser(w.machines[0], username, nil))
		w.within(failover, "an LDAP client can be created", w.machines[0].createWiki)
		w.must(w.bindAndLockDown(w.machines[0], "grace"))
		w.stopUsers = w.startUsers()
		defer func() { w.stopUsers() }()

		scenario(w)
		w.repair()
		w.stopUsers()
		w.within(failover, "the nodes agree", w.cluster.Agreed)

		for _, m := range w.machines {
			w.checkLedger(m)
			w.must(m.Running().Store().Check())
		}
	})
}

func (w *world) build(size int) {
	var peers []cluster.Peer
	for i := range max(size, 3) {
		m := &machine{
			world:     w,
			host:      fmt.Sprint("192.0.2.", i+1),
			frontHost: fmt.Sprint("198.51.100.", i+1),
			changed:   make(chan struct{}),
			terms:     map[string]uint64{},
		}

		w.machines = append(w.machines, m)
		peers = append(peers, cluster.Peer{Name: fmt.Sprint("node-", i+1), Address: m.host + clusterPort})
	}

	ca, certs := testca.New(w.t), w.t.TempDir() // without a certificate, each cluster would generate RSA keys for LDAP
	ca.Issue(certs, 5000*day)
	w.cluster = testcluster.Prepare(w.t, len(peers), func(*node.Config) {})
	for i, m := range w.machines {
		m.Node = w.cluster.Nodes[i]
		m.log = &logqueue.Queue{To: m}
		m.Configure(func(c *node.Config) {
			c.Bind, c.Initial = peers[i].Address, peers[:size]
			if size == 1 {
				c.Initial = nil
			}

			c.Fatal = m.fatal
			c.HTTP, c.Timings, c.Consult = m.frontHost+":8000", cluster.Timings{}, 0
			c.TLS.CertFile, c.TLS.KeyFile = filepath.Join(certs, "tls.crt"), filepath.Join(certs, "tls.key")
			c.Protocols.LDAPS = m.frontHost + ldapsPort
			c.Listen, c.ListenPacket, c.Dial = w.network.Listen, w.network.ListenPacket, w.network.Dialer(m.host)
			c.Clock, c.Now, c.DiskFault = simnet.Uptime, m.now, m.diskFault
			c.Committed = m.delayApply
			c.Settings.AccessSeconds = int64(tokenLife.Seconds())
			c.Logger = slog.New(slog.NewTextHandler(m.log, &slog.HandlerOptions{Level: slog.LevelWarn}))
		})

		m.public, m.dialLDAP = newEndpoint(m.tlsDialer(ca), m.Config().HTTP), m.tlsDialer(ca)
		m.operator = newEndpoint(m.dialAsClient, node.Socket(m.Dir))
	}

	w.machines, w.spares = w.machines[:size], w.machines[size:]
}

// Write adds a line of the node's log to the history.
func (m *machine) Write(line []byte) (int, error) {
	if blocked := m.logBlocked.Load(); blocked != nil {
		<-*blocked
	}
	_, text, _ := strings.Cut(strings.TrimSpace(string(line)), "msg=")
	m.world.note("  %s logs %s", m.Name, text)
	return len(line), nil
}

func (w *world) note(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	fmt.Fprintf(&w.history, "%s %.400s\n", time.Now().UTC().Format("01-02 15:04:05.000"), fmt.Sprintf(format, args...))
}

func (w *world) errorf(format string, args ...any) {
	w.t.Helper()
	w.note("FAILURE: "+format, args...)
	w.t.Errorf(format, args...)
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.errorf("%v", err)
		w.t.FailNow()
	}
}

func (w *world) shutDown() {
	for _, m := range w.machines {
		m.unblockLog()
		m.log.Drain(time.Minute)
	}

	if w.t.Failed() {
		w.mu.Lock()
		w.t.Log("history:\n" + w.history.String())
		w.mu.Unlock()
	}

	for _, m := range w.machines {
		m.set(hardware{})
		m.Stop()
	}
}

// within fails the test unless check succeeds before the limit.
func (w *world) within(limit time.Duration, what string, check func() error) {
	w.t.Helper()
	var last error
	for deadline := time.Now().Add(limit); ; time.Sleep(250 * time.Millisecond) {
		err := check()
		if last = cmp.Or(err, last); time.Now().After(deadline) {
			w.must(fmt.Errorf("not within %s: %s: %w", limit, what, last))
		}
		if err == nil {
			return
		}
	}
}

// cut blocks more paths between the nodes.
func (w *world) cut(rule func(simnet.Path) bool) {
	w.cuts = append(w.cuts, rule)
	w.setPowerless(nil)
}

// setPowerless applies the cuts, and also blocks everything that these machines send.
func (w *world) setPowerless(machines []*machine) {
	cuts := w.cuts
	var silent []string
	for _, m := range machines {
		silent = append(silent, m.host, m.frontHost, node.Socket(m.Dir))
	}

	w.network.Block(func(p simnet.Path) bool {
		isCut := p.Dialer != clientHost && slices.ContainsFunc(cuts, func(rule func(simnet.Path) bool) bool { return rule(p) })
		return isCut || slices.Contains(silent, p.From)
	})
}

func (w *world) reconnect() {
	w.cuts = nil
	w.network.Block(nil)
}

// settle repairs everything, and gives every node its vote back.
func (w *world) settle() {
	w.t.Helper()
	w.repair()
	w.within(recovery, "all nodes vote", w.promoteAll)
	w.within(failover, "all nodes serve", func() error { return w.serving(w.machines, 0) })
}

// repair ends all faults, and waits until every node is healthy.
func (w *world) repair() {
	w.t.Helper()
	w.note("REPAIR")
	w.reconnect()

	for _, m := range w.machines {
		m.unblockLog()
		if m.set(hardware{}); m.Running() == nil {
			m.Start()
		}
	}

	w.within(recovery, "all nodes are healthy", func() error {
		for _, m := range w.machines {
			m.supervise()
		}

		for _, m := range w.machines {
			if err := cmp.Or(m.Running().Cluster().Impairment(), m.ready()); err != nil {
				return fmt.Errorf("%s: %w", m.Name, err)
			}
		}
		return nil
	})
}

// byRole returns the machines, the leader first.
func (w *world) byRole() []*machine {
	i := slices.Index(w.cluster.Nodes, w.cluster.Leader())
	return slices.Concat(w.machines[i:], w.machines[:i])
}

// term is the highest Raft term of any running node. Each election raises it.
func (w *world) term() (highest uint64) {
	for _, m := range w.machines {
		if n := m.Running(); n != nil {
			highest = max(highest, n.Cluster().Stats().Term)
		}
	}
	return highest
}
