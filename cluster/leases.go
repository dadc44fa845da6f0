package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/lease"
)

const (
	renewalPause = 20 * time.Millisecond // between two requests of a node that has no lease
	maxRenewals  = 3                     // in flight at once, so that a lost request does not delay the next
)

// leases requests this node's lease while it follows, and grants leases while it leads. Package lease has the rules. This type supplies
// the terms, the messages and the time.
type leases struct {
	config  lease.Config
	nodeID  string
	members *members
	client  *rpcClient
	fsm     *fsm.FSM
	clock   func() time.Duration
	glance  func() time.Duration // see Config.glance
	day     func() time.Duration // the machine's wall clock, as the time since 1970
	disk    *disk
	logger  *slog.Logger

	link    *leaderLink
	maxJump time.Duration // see Config.MaxClockJump

	own     lease.Lease
	grants  *lease.Grants
	fences  *fences
	commits *commitNotifier
	callers *Callers
	loyalty *loyalty

	known    atomic.Int64               // the last moment at which this node's state was known to be the latest; 0: never
	unsure   atomic.Int64               // how long this node has run without a lease since then
	slowed   atomic.Pointer[slowedTime] // nil unless the clock of a single node was set back
	waiting  atomic.Pointer[slowedTime] // nil unless the clock is behind the state; see keepTimeRunning
	wake     chan struct{}
	renewals chan struct{}
	jumped   chan struct{} // signaled when the wall clock jumps
	apart    difference
	counts   leaseCounts
	said     repetition
}

type leaseCounts struct {
	lost, jumps, asked, late, refused atomic.Uint64
}

func newLeases(c *Config, nodeID string, m *members, client *rpcClient, d *disk) *leases {
	l := &leases{
		config:   c.Timings.leases(),
		nodeID:   nodeID,
		members:  m,
		client:   client,
		fsm:      c.FSM,
		clock:    c.Clock,
		disk:     d,
		logger:   c.Logger,
		link:     &leaderLink{members: m, latencies: &client.mux.latencies, timings: c.Timings},
		maxJump:  c.MaxClockJump,
		day:      func() time.Duration { return c.Now().Sub(0) },
		grants:   lease.NewGrants(c.Timings.leases(), nodeID),
		wake:     make(chan struct{}, 1),
		renewals: make(chan struct{}, maxRenewals),
		jumped:   make(chan struct{}, 1),
	}
	if l.glance = c.glance; l.glance == nil {
		l.glance = c.Clock
	}

	l.loyalty = &loyalty{
		members:     m,
		nodeID:      nodeID,
		now:         l.now,
		currentTerm: l.term,
		lasts:       l.config.AtLeast(c.Timings.Heartbeat),
	}

	l.own.Agree(l.readBothClocks())
	return l
}

func (l *leases) now() lease.Stamp { return lease.Stamp(l.clock()) }

// readBothClocks reads the lease clock and the time of day at the same moment. If the thread is held up between the two, it tries again.
// Otherwise this node's time would be ahead by that delay, and a later sign-in on another node could get an earlier date.
func (l *leases) readBothClocks() (now lease.Stamp, day time.Duration) {
	const tries = 5
	for range tries {
		now, day = l.now(), l.day()
		if now.Until(l.now()) < clockTolerance {
			break
		}
	}
	return now, day
}

// term returns raft's current term, which never decreases.
func (l *leases) term() uint64 {
	if r := l.members.raft.Load(); r != nil {
		return r.CurrentTerm()
	}
	return 0
}

// valid tells whether this node may answer from its own state. The caller must read the state after this call.
func (l *leases) valid() (r lease.Reading, ok bool) {
	now := lease.Stamp(l.glance())
	r.Index = l.fsm.Applied()
	day, state := max(l.own.Day(now), l.slowed.Load().at(now)), l.fsm.Time().Sub(0)
	r.Day = max(day, state)
	return r, state-day <= maxLate && l.fsm.Migrated() && l.own.Valid(now, l.term(), r.Index)
}

// time returns the time of day that this node uses. That is the time on which the nodes agree, or the state's time if
// it is later. So anything that has expired by either of them counts as expired.
func (l *leases) time() time.Duration { return l.timeAt(l.now()) }

func (l *leases) timeAt(now lease.Stamp) time.Duration {
	return max(l.own.Day(now), l.slowed.Load().at(now), l.waiting.Load().at(now), l.fsm.Time().Sub(0))
}

// claim is the time of day that this node compares with that of others.
func (l *leases) claim(now lease.Stamp) time.Duration { return l.own.Claim(now, l.day()) }

// run renews this node's lease until ctx ends. The leader derives its own lease from the followers' requests.
func (l *leases) run(ctx context.Context) {
	held := false
	for ctx.Err() == nil {
		l.watch()
		if err := l.link.adaptTimeouts(l.disk.speed.electionAllowance()); err != nil {
			l.logger.Warn("cannot adapt the timeouts to the distance of the leader", "error", err,
				"detail", "The Raft timeouts could not be adjusted to the network latency between this node and the leader. The previous timeouts stay in use.")
		}
		if !l.lead() {
			l.renew(ctx)
		}

		_, holds := l.valid()
		if held && !holds {
			l.counts.lost.Add(1)
		}

		held = holds
		pause := renewalPause
		if holds {
			pause = l.config.Renewal()
		}

		began := l.now()
		l.sleep(ctx, pause)
		ran := int64(min(began.Until(l.now()), 2*pause)) // a process that was paused has not tried meanwhile
		l.link.silence.Add(ran)

		if !holds {
			l.unsure.Add(ran)
		}
	}
}

// watch compares the lease clock with the wall clock. They diverge when the time is set, or when a hypervisor freezes the machine. After
// a freeze, the node would otherwise treat an expired lease as valid.
func (l *leases) watch() {
	now, day := l.readBothClocks()
	l.keepTimeRunning(now, day)
	l.slowDown(now, day)

	if jump := l.own.Watch(now, day); jump != 0 {
		l.grants.Distrust(now)
		l.known.Store(0)
		l.callers.Publish(l.fsm.Applied(), lease.Notice{Clear: true}) // cached answers end by the time before the jump
		l.counts.jumps.Add(1)
		signal(l.jumped)
		l.logger.Warn("the clock of this machine has jumped: the node answers again when its clock agrees with the other nodes", "by", jump.Round(time.Millisecond),
			"detail", "Until then, this node does not answer requests. If that lasts, check the clocks of all nodes.")
	}

	if err := l.checkJump(now, day); err != nil {
		if !l.said.recently("jump") {
			l.logger.Error("this node does not follow its clock", "error", err,
				"detail", "This node ignores the machine's new time, because that time may be wrong.")
		}
		return
	}

	if _, leads := l.grants.Own(l.term(), now, l.voters()); leads {
		l.own.Agree(now, day)
	}
}

// sleep waits for pause, or until renewNow is called.
func (l *leases) sleep(ctx context.Context, pause time.Duration) {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-l.wake:
		waitFor(ctx, time.Millisecond) // many callers may be asking in a loop
	case <-ctx.Done():
	}
}

// renewNow wakes run, so that it renews the lease at once.
func (l *leases) renewNow() { signal(l.wake) }

// signal sends on c without blocking. One pending signal is enough.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// renew sends a lease request in the background, if a leader is known.
func (l *leases) renew(ctx context.Context) {
	leader, known := l.members.leader()
	if !known || leader.nodeID == l.nodeID || !tryAcquire(l.renewals) {
		return
	}

	now := l.now()
	request := l.own.Ask(now, l.claim(now), l.term, l.callers.confirmed())
	go func() {
		defer func() { <-l.renewals }()

		ctx, cancel := l.client.withTimeout(ctx, leader.address, l.config.Length)
		defer cancel()

		var reply lease.Reply
		err := l.client.callLeader(ctx, leader, "/lease", leaseRequest{request, l.config, l.disk.room(), l.callers.leased()}, &reply)
		if err == nil || errors.Is(err, errRemote) {
			l.link.heardLeader()
		}

		electing := errors.Is(err, errNotLeader) || errors.Is(err, errLeaderReplaced)
		if err != nil && !electing && ctx.Err() == nil && !l.said.recently("refused") {
			l.logger.Warn("got no lease from the leader", "error", plainReason(err),
				"detail", "A lease is the leader's confirmation that this node's data is up to date. Without a lease, this node may delay or refuse requests.")
		}

		if err != nil || reply.Sent != request.Sent {
			return
		}

		l.disk.readOnly.Store(reply.ReadOnly)
		l.compare(request.Sent, request.Day, reply.Day)
		l.awaitRequired(ctx, reply.Required)

		if !l.own.Take(l.term(), request.Day, reply) {
			if request.Echo == 0 {
				l.renewNow() // the reply has brought the leader's stamp, which the next request must echo
			}
			return
		}

		if l.fsm.WaitApplied(ctx, reply.Required) == nil {
			l.learn(reply.Sent)
		}
	}()
}

// awaitRequired keeps the present lease in use for a moment, until the node has applied what the next one requires. The leader
// announces recent rotations only along with its reply, so taking that at once would pause the reads at most renewals. The
// wait is safe, because the network could have delayed the reply as well.
func (l *leases) awaitRequired(ctx context.Context, index uint64) {
	if _, holds := l.valid(); holds && l.fsm.Applied() < index {
		grace, cancel := context.WithTimeout(ctx, min(fenceGrace, l.config.Renewal()/4))
		defer cancel()
		_ = l.fsm.WaitApplied(grace, index) // after a timeout, the reads pause
	}
}

// compare tells whether this node's wall clock agreed with the leader's at the time of a request, and records the
// difference.
func (l *leases) compare(asked lease.Stamp, ours, leaders time.Duration) (same bool) {
	if !lease.Apart(ours, leaders) {
		l.apart.learn(asked, 0)
		return true
	}
	if delayExplains(leaders-ours, time.Duration(l.now()-asked)) {
		return false
	}
	if l.apart.learn(asked, ours-leaders) && !l.said.recently("clock") {
		l.logger.Error("this node does not answer requests, because its clock is wrong", "error", l.clockTrouble())
	}
	return false
}

// delayExplains tells whether this node's clock may only seem to be behind, because a slow or paused leader has read its own clock late.
func delayExplains(behind, roundTrip time.Duration) bool {
	return roundTrip > lease.MaxApart && behind > 0 && behind-roundTrip <= lease.MaxApart
}

// difference is how far this node's wall clock is ahead of the leader's, or 0 if within tolerance. Replies can arrive out of order, so
// the most recently sent request wins.
type difference struct {
	mu    sync.Mutex
	asked lease.Stamp
	by    time.Duration
}

// learn records the difference. It returns false if the reply to a later request has already arrived.
func (d *difference) learn(asked lease.Stamp, by time.Duration) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if asked < d.asked {
		return false
	}
	d.asked, d.by = asked, by
	return true
}

func (d *difference) load() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.by
}

// clockTrouble returns a problem with this machine's wall clock as an error for the operator, or nil.
func (l *leases) clockTrouble() error {
	if by := l.fsm.Time().Sub(0) - l.own.Day(l.now()); l.behindState() {
		return errBehindState(by)
	}
	if err := l.checkJump(l.readBothClocks()); err != nil {
		return err
	}

	switch by := l.apart.load(); {
	case by > 0:
		return fmt.Errorf("the clock of this machine is %s ahead of the leader's clock: correct the clocks, preferably with NTP", by.Round(time.Second))
	case by < 0:
		return fmt.Errorf("the clock of this machine is %s behind the leader's clock: correct the clocks, preferably with NTP", -by.Round(time.Second))
	}
	return nil
}

// learn records that this node's state was up to date at the given moment. That also counts during a migration, because
// a lease from that time becomes valid when the migration ends.
func (l *leases) learn(at lease.Stamp) {
	if l.fsm.Migrated() {
		l.unsure.Store(0)
	}

	for {
		old := l.known.Load()
		if int64(at) <= old || l.known.CompareAndSwap(old, int64(at)) {
			return
		}
	}
}

// lead renews the leader's own lease. It returns false if this node does not lead, or gets no lease.
func (l *leases) lead() bool {
	term := l.term()
	now := l.now()
	until, ok := l.grants.Own(term, now, l.voters())
	if !ok || !l.own.Hold(term, until) {
		return false
	}

	l.apart.learn(now, 0)
	l.link.heardLeader()
	l.disk.readOnly.Store(l.disk.blocked(l.voters()))
	l.learn(now)
	return true
}

// leaseRequest includes the node's lease settings. A node with different settings gets no lease, and does not count toward the leader's
// lease: a leader with shorter leases would not wait for longer ones to expire.
type leaseRequest struct {
	Lease lease.Request `cbor:"1,keyasint"`
	Rules lease.Config  `cbor:"2,keyasint"`
	Room  room          `cbor:"3,keyasint,omitempty"` // on the node's disk

	Callers int `cbor:"460,keyasint,omitempty"` // that hold a lease from the node
}

// receive handles a lease request on the leader.
func (l *leases) receive(_ context.Context, from caller, asked leaseRequest) (lease.Reply, error) {
	if asked.Rules != l.config {
		return lease.Reply{}, fmt.Errorf("this node (%q) has KEYSTONE_LEASE=%s and KEYSTONE_LEASE_MARGIN=%.6g%%, but the leader has %s and %.6g%%. "+
			"Give all nodes the same values",
			nameOf(from.nodeID), asked.Rules.Length, 100*asked.Rules.Margin, l.config.Length, 100*l.config.Margin)
	}

	request, term := asked.Lease, l.term()
	if request.Term != term || !l.members.leads() || !l.admitted(from.nodeID) {
		return lease.Reply{}, errNotLeader
	}

	l.disk.hear(from.nodeID, asked.Room)
	l.fences.countCallers(from.nodeID, asked.Callers)
	now := l.now()
	reply, ok := l.grants.Renew(now, l.leaderDay(now), from.nodeID, request, l.indexToReach(), l.voters())
	if !ok {
		return lease.Reply{}, errNotLeader
	}

	l.lead()
	reply.ReadOnly = l.disk.readOnly.Load()
	l.fences.heard()
	return reply, nil
}

// indexToReach runs on the leader. It returns the index that a follower must apply to be up to date, and announces it.
func (l *leases) indexToReach() uint64 {
	index := l.fsm.Applied()
	l.commits.announce(index)
	return index
}

// voters returns the members of the latest configuration, committed or not, from which raft counts its majorities.
// Non-voters are included, and marked as such.
func (l *leases) voters() []lease.Member {
	return leaseMembers(l.members.servers())
}

// everybody returns the members that a confirmation waits for: those of the committed configuration and of the latest one.
func (l *leases) everybody() []lease.Member {
	latest := l.voters()
	for _, m := range leaseMembers(l.members.committedServers()) {
		if !hasMember(latest, m.ID) {
			latest = append(latest, m)
		}
	}
	return latest
}

// admitted tells whether the node is in both the committed and the latest configuration. A membership that an election
// could undo must not earn a lease, because the next leader would not know of that lease.
func (l *leases) admitted(nodeID string) bool {
	return hasMember(leaseMembers(l.members.committedServers()), nodeID) && l.members.has(nodeID)
}

func leaseMembers(servers []raft.Server) (all []lease.Member) {
	for _, s := range servers {
		all = append(all, lease.Member{ID: string(s.ID), Voter: s.Suffrage == raft.Voter})
	}
	return all
}

func hasMember(all []lease.Member, id string) bool {
	for _, m := range all {
		if m.ID == id {
			return true
		}
	}
	return false
}

// takeOver prepares this node to grant leases and confirm revocations. It first calls barrier, which waits until the
// node has applied everything that was committed before its term.
func (l *leases) takeOver(ctx context.Context, barrier func(context.Context) error) error {
	term := l.term()
	l.grants.Lead(term, l.now())

	if err := barrier(ctx); err != nil {
		return err
	}
	if l.term() != term {
		return errNotLeader
	}

	l.grants.Ready(term)
	l.lead()
	l.renewNow()
	return nil
}

// resign ends this leader's lease at once, and also stops stale reads.
func (l *leases) resign() {
	l.grants.Lead(0, l.now())
	l.own.Drop(l.now())
	l.known.Store(0)
}

// drain stops granting leases to a node that is being removed, and waits for its lease to expire. Revocations do not wait for
// non-members.
func (l *leases) drain(ctx context.Context, nodeID string) error {
	until, ok := l.grants.Bar(l.term(), nodeID)
	if !ok || !waitFor(ctx, l.now().Until(until)) {
		return errNotLeader
	}
	return nil
}
