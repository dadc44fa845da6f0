package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Node is a member of a cluster, or a node that is about to become one.
type Node struct {
	config       Config
	self         *self
	members      *members
	mux          *mux
	client       *rpcClient
	rpc          *rpcServer
	proposer     *proposer
	leases       *leases
	readers      *readers
	leadership   *leadership
	bootstrapper *bootstrapper
	admission    *admission
	versionGate  *versionGate
	commits      *commitNotifier
	clock        *clockCheck
	space        *spaceCheck
	checkup      *checkup
	watchdog     *watchdog
	replicas     *replicas
	lags         *lagCheck
	applying     applyTimer
	lender       *stateLender
	migration    *migration
	log          *raftLog
	recent       atomic.Pointer[recentLog] // nil before raft runs
	disk         *disk
	packets      net.PacketConn
	gossipKeys   *memberlist.Keyring
	started      iam.Time
	clockOffset  atomic.Int64  // see ClockOffset
	uncompared   atomic.Uint64 // the index that compareHistory has yet to ask about; 0: none
	// appliedEarlier is the last entry that was applied before this start.
	appliedEarlier atomic.Uint64

	closed     chan struct{} // closed as soon as Close begins
	closeOnce  sync.Once
	closeErr   error
	ctx        context.Context // of everything in the background except raft
	cancel     context.CancelFunc
	running    sync.WaitGroup // the background tasks
	serving    sync.WaitGroup // the RPC server
	raftEnded  chan struct{}  // closed when raft is down, or never ran
	leadEnded  chan struct{}  // closed when the last duty has ended
	failedOnce sync.Once
	failed     chan struct{} // closed after failure is set
	failure    error

	mu        sync.Mutex
	gossip    *gossip       // nil before this node is in a cluster
	transport raftTransport // set together with raft
}

// Start opens the data folder and the cluster port. It then forms, joins or resumes a cluster in the background. An
// error is worded for the operator, and leaves nothing running. Later failures go to Config.Fatal. The context does not
// limit the node's lifetime: call Close to stop the node.
func Start(_ context.Context, c Config) (*Node, error) {
	if err := c.check(); err != nil {
		return nil, err
	}

	c = c.withDefaults()
	dir, err := openDataDir(c.DataDir, c.Name)
	if err != nil {
		return nil, err
	}
	if err := dir.checkNotReplaced(); err != nil {
		return nil, err
	}

	log, err := openLog(dir.logFile())
	if err != nil {
		return nil, err
	}

	_ = removeNewLog(log.path) // left by a killed compaction; the next one tries again, and reports a failure
	n, err := newNode(c.joinOnly(dir.now().Healing), dir, log)
	if err != nil {
		return nil, errors.Join(err, log.Close())
	}

	log.file.OnDamage(func(err error) { n.fail(rejoinError{fmt.Errorf("the log %w", err)}) })
	n.running.Go(n.live)
	n.running.Go(func() { n.watchClockOffset(n.ctx) })
	n.running.Go(func() { n.disk.keepReserve(n.ctx) })
	n.running.Go(func() { n.keepMembersRecorded(n.ctx) })
	n.running.Go(func() { n.leases.run(n.ctx) })
	n.running.Go(func() { n.disk.speed.watchForPauses(n.ctx) })
	n.running.Go(func() { n.checkup.run(n.ctx) })
	n.running.Go(func() { n.watchdog.run(n.ctx) })
	n.running.Go(n.sweepCallers)
	n.running.Go(func() { n.migration.follow(n.ctx) })
	n.running.Go(func() { n.stopWhenReplaced(n.ctx) })
	n.running.Go(func() { n.notifyLeftBehind(n.ctx) })
	n.running.Go(func() { n.searchMissingMembers(n.ctx) })
	return n, nil
}

func newNode(c Config, dir *dataDir, log *raftLog) (*Node, error) {
	if err := dir.reconcile(log.used(), c.FSM.Applied() > 0); err != nil {
		return nil, err
	}

	p := dir.now()
	if err := checkStateFitsLog(&c, p, log); err != nil {
		return nil, err
	}

	if err := c.checkSecretAtStart(dir); err != nil {
		return nil, err
	}

	m := &members{resuming: p.Joined}
	m.replaying.Store(dir.now().Replaying)
	id, err := newIdentity(p.NodeID, p.ClusterID, p.Replaces, c.Secret, c.Previous, m)
	if err != nil {
		return nil, err
	}

	id.inherit(p)
	gossipKeys := new(memberlist.Keyring)
	if err := setGossipKeys(gossipKeys, id.heldSecrets()); err != nil {
		return nil, err
	}

	listener, packets, err := c.listen()
	if err != nil {
		return nil, err
	}

	advertise, err := c.advertised(listener.Addr())
	if err != nil {
		_, _ = listener.Close(), packets.Close()
		return nil, err
	}

	n := &Node{
		config:     c,
		members:    m,
		log:        log,
		packets:    packets,
		gossipKeys: gossipKeys,
		started:    c.Now(),
		closed:     make(chan struct{}),
		failed:     make(chan struct{}),
		raftEnded:  make(chan struct{}),
		leadEnded:  make(chan struct{}),
	}

	n.disk = &disk{
		folder: dir.path,
		nodeID: p.NodeID,
		least:  c.MinFree,
		logger: c.Logger,
		closed: n.closed,
		stuck:  c.FSM.Stuck,
		halted: c.FSM.Store.Blocked,
		fault:  c.DiskFault,
	}

	n.disk.reserve.path = filepath.Join(filepath.Dir(dir.logFile()), "reserve")
	n.disk.sweep()
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.self = &self{config: &n.config, advertise: advertise, nodeID: p.NodeID, dir: dir, identity: id, members: m}
	n.mux = newMux(listener, id, c.Dial, c.Logger)
	n.wire()
	return n, nil
}

// wire creates the node's components and starts the RPC server.
func (n *Node) wire() {
	c, id := &n.config, n.self.nodeID
	n.client = newRPCClient(n.mux)
	n.checkup = newCheckup(n)
	n.watchdog = &watchdog{node: n}
	n.replicas = &replicas{members: n.members}
	n.lags = &lagCheck{node: n}
	n.lender = &stateLender{fsm: c.FSM, snapshots: c.Snapshots}
	n.migration = &migration{node: n}
	n.leases = newLeases(c, id, n.members, n.client, n.disk)
	c.Callers.resume(n.leases, n.self.dir, c.CacheLeases)
	fences := newFences(n.ctx, n.leases, c.FenceWaited)
	n.readers = newReaders(n.ctx, n.leases, c.StaleReads)
	survey := statusPoller{n}
	votes := &promotion{
		members:       n.members,
		survey:        survey.ask,
		compareLists:  n.compareListsBeforeLeading,
		applied:       c.FSM.Applied,
		closed:        n.closed,
		stabilisation: c.Timings.Stabilisation,
		pause:         c.Timings.Retry,
		logger:        c.Logger,
	}
	n.admission = &admission{
		members:  n.members,
		client:   n.client,
		closed:   n.closed,
		alive:    n.gossips,
		leases:   n.leases,
		yield:    n.yield,
		vote:     votes,
		takeVote: n.self.takeVote,
		logger:   c.Logger,
	}
	n.versionGate = &versionGate{
		members: n.members,
		fsm:     c.FSM,
		survey:  survey.ask,
		config:  &n.config,
		joining: &n.admission.mu,
		last:    map[raft.ServerID]memberVersion{},
	}
	n.admission.versionGate = n.versionGate
	n.admission.dateJoin = n.dateJoin
	n.commits = newCommitNotifier(n.members, c.NoCommitNotices)
	n.leases.commits = n.commits
	n.proposer = newProposer(n.members, n.client, c.FSM, fences, n.versionGate, n.commits, n.disk, n.Now, n.closed)
	n.proposer.watchdog = n.watchdog
	n.proposer.cutOff = n.readers.cutOff
	n.proposer.clockAgreed = func() bool { return n.leadership.ready.Load() || n.HasLease() }
	n.bootstrapper = &bootstrapper{self: n.self, client: n.client, logger: c.Logger, open: n.open}
	n.leadership = &leadership{notify: make(chan bool, 16), setup: n.takeOver, yield: n.yield, logger: c.Logger}
	n.clock = &clockCheck{
		nodeID:  id,
		members: n.members,
		survey:  survey.ask,
		now:     c.Now,
		state:   c.FSM.Time,
		jumped:  n.leases.jumped,
		yield:   n.yield,
		logger:  c.Logger,
	}
	n.space = &spaceCheck{disk: n.disk, successors: n.askSuccessors, transfer: n.transferTo, logger: c.Logger}
	for _, duty := range []func(context.Context){n.clock.run, n.space.run, votes.run, n.commits.run, n.lags.run, n.greetSilentMembers} {
		n.leadership.add(duty)
	}

	hello, join := handle(n.receiveGreeting), handle(n.admission.admit)
	hello.open, join.open = true, true
	n.rpc = &rpcServer{identity: n.self.identity, ctx: n.ctx, logger: c.Logger, routes: map[string]route{
		"/hello":    hello,
		"/join":     join,
		"/remove":   handle(n.admission.remove),
		"/suffrage": handle(n.admission.suffrage),
		"/vote":     handle(n.self.takeVote),
		"/transfer": handle(n.receiveTransfer),
		"/apply":    handle(n.proposer.receive),
		"/confirm":  handle(n.proposer.receiveConfirm),
		"/lease":    handle(n.leases.receive),
		"/fence":    handle(fences.receive),
		"/read":     handle(n.readers.receive),
		"/status":   handle(survey.receive),
		"/state":    handle(n.lender.lend),
		"/entry":    handle(n.describeEntry),
		"/checkup":  handle(n.checkup.receive),
		"/ping":     handle(answerPing),
	}}
	n.serving.Go(func() {
		if err := n.rpc.serve(n.mux.queues[protocolRPC]); err != nil && !errors.Is(err, net.ErrClosed) {
			n.fail(fmt.Errorf("this node can no longer answer the other nodes: %w", err))
		}
	})
	go func() {
		defer close(n.leadEnded)
		n.leadership.run(n.raftEnded)
	}()
}

// listen opens the cluster port for TCP and UDP, with the same port number.
func (c *Config) listen() (net.Listener, net.PacketConn, error) {
	var last error
	for range 20 {
		listener, err := c.Listen("tcp", c.Bind)
		if err != nil {
			return nil, nil, fmt.Errorf("the cluster port cannot be opened (choose another address, or stop the program that uses the port): %w", err)
		}

		packets, err := c.ListenPacket("udp", listener.Addr().String())
		if err == nil {
			return listener, packets, nil
		}

		_ = listener.Close()
		last = err

		// A retry helps only if the system chooses the port.
		if _, port, _ := net.SplitHostPort(c.Bind); port != "0" {
			break
		}
	}
	return nil, nil, fmt.Errorf("the cluster port cannot be opened for UDP (choose another address, or stop the program that uses the port): %w", last)
}

// open starts raft, which requires that this node has a cluster ID. With founders, it first writes the initial
// configuration to the log. A joining node's log stays empty until the leader sends entries.
func (n *Node) open(founders []server) error {
	c := &n.config
	logger := raftLogger(c.Logger, n.closed)
	config := raftConfig(n.self.nodeID, c.Timings, n.leadership.notify)
	config.Logger = logger
	transport := newRaftTransport(n, logger)
	r, err := startRaft(config, c.FSM, historyGuard{carefulLog{n.log, n.disk, n.fail}, n}, c.Snapshots, transport, founders)
	if err != nil {
		return errors.Join(err, transport.Close())
	}
	if len(founders) > 0 {
		err = n.self.dir.joined()
	}

	n.mu.Lock()
	n.transport = transport
	n.mu.Unlock()
	n.members.raft.Store(r)
	return err
}

// ensureGossip starts gossip unless it is running, and returns nil if it cannot start yet. This node's own name must resolve
// first, which may take a while in a container. The cluster also works without gossip, but knows less about its nodes.
func (n *Node) ensureGossip(ctx context.Context) *gossip {
	n.mu.Lock()
	g := n.gossip
	n.mu.Unlock()

	if g != nil {
		return g
	}

	c := &n.config
	_, err := resolve(ctx, n.self.advertise)
	if err == nil {
		g, err = startGossip(gossipConfig{
			mux:       n.mux,
			packets:   n.packets,
			advertise: n.self.advertise,
			nodeID:    n.self.nodeID,
			clusterID: n.self.identity.cluster(),
			self: hint{
				Name:     c.Name,
				HTTP:     c.HTTPAddress,
				Version:  c.Version,
				NonVoter: !n.self.wantsVote(),
				Address:  n.self.advertise,
			},
			keys:   n.gossipKeys,
			probe:  c.Timings.GossipProbe,
			closed: n.closed,
			logger: c.Logger,
		})
	}

	if err != nil {
		if !n.bootstrapper.said.recently("gossip") {
			c.Logger.Warn("cannot start gossip yet", "advertise", n.self.advertise, "error", err)
		}
		return nil
	}

	n.mu.Lock()
	defer n.mu.Unlock()

	n.gossip = g
	return g
}

// takeOver prepares a newly elected node to lead. The node applies everything that was committed before, after which it
// may grant leases. It then checks its clock, activates a version that it may serve, and corrects its own address.
func (n *Node) takeOver(ctx context.Context) error {
	r := n.members.raft.Load()
	if r == nil {
		return errNotLeader
	}

	if err := n.leases.takeOver(ctx, n.migration.catchUp); err != nil {
		return err
	}
	if err := n.clock.checkNewLeader(ctx, n.leases.confirmedDay); err != nil {
		return err
	}
	if err := n.migration.activate(ctx); err != nil {
		return err
	}
	return n.settleOwnAddress(ctx)
}

// barrier returns when this node has applied everything that any leader has acknowledged, or its migration has
// stopped it.
func (n *Node) barrier(ctx context.Context) error {
	r := n.members.raft.Load()
	if r == nil {
		return errNotLeader
	}
	defer n.commits.committed()

	if err := n.watchdog.awaitEntry(ctx, r.Barrier(0)); err != nil || n.migration.stopped.Load() {
		return err
	}
	return n.requireSecret()
}

// heard returns the gossip hints of the live nodes, by node ID.
func (n *Node) heard() map[string]hint {
	n.mu.Lock()
	g := n.gossip
	n.mu.Unlock()
	if g == nil {
		return nil
	}
	return g.heard()
}

func (n *Node) gossips(nodeID string) bool {
	_, ok := n.heard()[nodeID]
	return ok
}

// fail reports to Config.Fatal why this node cannot continue. Only the first call has an effect.
func (n *Node) fail(err error) {
	n.failedOnce.Do(func() {
		n.rememberIfReplaced(err)
		n.failure = err
		close(n.failed)
		go n.config.Fatal(err)
	})
}

// Lead runs duty whenever this node becomes the leader, after it has applied everything that was committed before. The
// context ends with the leadership, and the duty must return soon after.
func (n *Node) Lead(duty func(ctx context.Context)) { n.leadership.add(duty) }

// Propose implements fsm.Proposer. It works on followers as well as on the leader.
func (n *Node) Propose(ctx context.Context, origin fsm.Origin, cmd fsm.Command) (fsm.Result, error) {
	if isClosed(n.closed) || n.damage() != nil { // the command may rest on a read that failed
		return fsm.Result{}, iam.Unavailable(time.Second, "This node is stopping.")
	}
	return n.proposer.propose(ctx, origin, cmd)
}

// Status collects the status of every member.
func (n *Node) Status(ctx context.Context) Status { return statusPoller{n}.status(ctx) }

// Role is "leader", "follower", "candidate" or "nonvoter", and "forming" before this node is a
// member.
func (n *Node) Role() string {
	r := n.members.raft.Load()
	own, member := n.members.byID(n.self.nodeID)
	switch {
	case r == nil || !member:
		return "forming"
	case n.members.leads():
		return "leader"
	case own.Suffrage != raft.Voter:
		return "nonvoter"
	case r.State() == raft.Candidate:
		return "candidate"
	}
	return "follower"
}

// Leader is the name of the node that leads as far as this one knows, or "".
func (n *Node) Leader() string {
	leader, ok := n.members.leader()
	if !ok {
		return ""
	}
	return nameOf(leader.nodeID)
}

// Applied is the index of the last log entry that this node has applied.
func (n *Node) Applied() uint64 { return n.config.FSM.Applied() }

// Trouble returns why this node cannot work, in one sentence for the operator, or nil: damaged data, a full or slow disk, a blocked
// cluster port, a stall as the leader, a wrong clock or a member of an older release.
func (n *Node) Trouble() error {
	return cmp.Or(
		n.dataTrouble(), n.disk.trouble(), n.checkup.aside(), n.watchdog.aside(), n.leases.clockTrouble(),
		n.migration.trouble(),
	)
}

// ReadOnly tells whether nothing can be changed in the whole cluster, because most disks are full.
func (n *Node) ReadOnly() bool { return n.disk.readOnly.Load() }

// Now returns the time that this node uses. It follows the machine's clock while that agrees with the other nodes, never jumps when the
// clock is set, and is never earlier than the last change to the state.
func (n *Node) Now() iam.Time { return timeAt(n.leases.time()) }

// timeAt converts a duration since 1970 to a time.
func timeAt(day time.Duration) iam.Time { return iam.Time(0).Add(day) }

// Address is the host:port under which the other nodes reach this one.
func (n *Node) Address() string { return n.self.advertise }

// Stats returns this node's metrics, without contacting other nodes.
func (n *Node) Stats() Stats {
	s := Stats{
		Applied:  n.Applied(),
		Peers:    len(n.members.servers()),
		Leader:   n.members.leads(),
		Forwards: len(n.proposer.forwards),
		Applies:  len(n.proposer.applies),
	}

	s.DiskFree, _ = freeBytes(n.disk.folder)
	s.DiskFull = n.disk.trouble() != nil
	s.DiskSlow, s.PortBlocked = n.disk.speed.slow(), n.checkup.latest.Load().network != nil
	s.Stalled = n.watchdog.fault() != nil
	s.Laggards = len(n.lags.laggards())
	c := &n.leases.counts
	s.HasLease, s.LeasesLost, s.ClockJumps = n.HasLease(), c.lost.Load(), c.jumps.Load()
	s.ReadsAsked, s.ReadsRefused, s.ReadsStale = c.asked.Load(), c.refused.Load(), c.late.Load()
	if r := n.members.raft.Load(); r != nil {
		s.Term, s.LastIndex, s.CommitIndex = r.CurrentTerm(), r.LastIndex(), r.CommitIndex()
	}
	return s
}
