package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// The timeouts are nested: a proposal may be forwarded several times, and each forward may wait for Raft's queue.
const (
	proposeTimeout = 5 * time.Second
	forwardTimeout = 3 * time.Second
	enqueueTimeout = 250 * time.Millisecond
	retryPause     = 40 * time.Millisecond
)

// The number of proposals at each stage is limited, so that a slow or missing leader cannot cause an endless queue.
const (
	maxForwards = 256
	maxApplies  = 1024
	maxPending  = 2048
)

// proposer submits commands to the Raft log. On a follower, it forwards them to the leader.
type proposer struct {
	members     *members
	client      *rpcClient
	fsm         *fsm.FSM
	fences      *fences
	versionGate *versionGate
	commits     *commitNotifier
	disk        *disk
	watchdog    *watchdog
	now         func() iam.Time
	clockAgreed func() bool // whether the voters have confirmed this leader's clock
	cutOff      func() bool // whether to fail at once because the leader is unreachable; see readers.cutOff
	closed      <-chan struct{}

	// Semaphores; see tryAcquire.
	pending  chan struct{} // callers of propose
	forwards chan struct{} // entries that are being forwarded to the leader
	applies  chan struct{} // entries that this node is applying as the leader
}

func newProposer(
	members *members, client *rpcClient, machine *fsm.FSM, fences *fences, gate *versionGate,
	commits *commitNotifier, disk *disk, now func() iam.Time, closed <-chan struct{},
) *proposer {
	return &proposer{
		members:     members,
		client:      client,
		fsm:         machine,
		fences:      fences,
		versionGate: gate,
		commits:     commits,
		disk:        disk,
		now:         now,
		closed:      closed,
		pending:     make(chan struct{}, maxPending),
		forwards:    make(chan struct{}, maxForwards),
		applies:     make(chan struct{}, maxApplies),
	}
}

// propose submits a command and waits until this node has applied it, or for a plain rotation, up to fsm.Result.After.
// The log entry is encoded only once, so every retry has the same request ID, and the state machine applies the
// command at most once.
func (p *proposer) propose(ctx context.Context, origin fsm.Origin, cmd fsm.Command) (fsm.Result, error) {
	if !tryAcquire(p.pending) {
		return fsm.Result{}, iam.Busy(time.Second,
			"This node is busy with too many changes. Nothing was changed: try again in a moment.")
	}
	defer func() { <-p.pending }()

	if _, hasDeadline := ctx.Deadline(); !hasDeadline {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, proposeTimeout)
		defer cancel()
	}

	// Expire is frequent and safe to repeat. It gets no request ID, so that its results are not stored.
	_, isExpire := cmd.(*fsm.Expire)
	if !isExpire && origin.RequestID.IsZero() {
		origin.RequestID = iam.NewID()
	}

	at, err := p.dateOf(ctx, origin, cmd)
	if err != nil {
		return fsm.Result{}, err
	}

	data, err := fsm.Encode(origin, at, cmd)
	if err != nil {
		return fsm.Result{}, err
	}

	result, err := p.submit(ctx, entry{
		data:            data,
		needs:           fsm.Needs(cmd),
		at:              at,
		finishesUpgrade: finishesUpgrade(origin, cmd),
	})
	if err != nil {
		return fsm.Result{}, err
	}

	// The caller must be able to read its own write on this node.
	if err := p.fsm.WaitApplied(ctx, cmp.Or(result.After, result.Index)); err != nil {
		return fsm.Result{}, iam.Unavailable(time.Second,
			"The change was made, but it is not visible on this node yet.")
	}

	origin.Receipts.Add(result.Receipt)
	return result, nil
}

// entry is an encoded command, with the facts that the leader checks before it appends the command to the log.
type entry struct {
	data  []byte
	needs uint64   // the lowest command version that can apply it
	at    iam.Time // the command's timestamp

	finishesUpgrade bool // see versionGate.pass
}

// submit sends the entry until its outcome is known or time runs out. Retries are safe: either the earlier attempt
// had no effect, or the state machine recognizes the request ID.
func (p *proposer) submit(ctx context.Context, e entry) (fsm.Result, error) {
	mayBeApplied := false
	for {
		if p.cutOff() {
			return fsm.Result{}, errNoOutcome(mayBeApplied)
		}

		result, err := p.submitOnce(ctx, e)
		if err == nil {
			return result, nil
		}

		var refusal *iam.Error
		if errors.As(err, &refusal) {
			// A temporary refusal describes only this attempt. An earlier attempt may still have succeeded.
			inconclusive := mayBeApplied && refusal.Code == iam.TemporarilyUnavailable
			if !inconclusive {
				return result, err
			}
		} else if !hadNoEffect(err) {
			mayBeApplied = true
		}

		if !p.pause(ctx) {
			return fsm.Result{}, errNoOutcome(mayBeApplied)
		}
	}
}

// tryAcquire takes a slot of a semaphore without waiting, and reports whether one was free.
func tryAcquire(slots chan struct{}) bool {
	select {
	case slots <- struct{}{}:
		return true
	default:
		return false
	}
}

// pause waits briefly between two attempts, and reports whether the caller should try again.
func (p *proposer) pause(ctx context.Context) bool {
	if isClosed(p.closed) || p.cutOff() {
		return false
	}
	return waitFor(ctx, jitter(retryPause))
}

// errNoOutcome returns the error for a change that no leader has confirmed or refused.
func errNoOutcome(mayBeApplied bool) error {
	if mayBeApplied {
		refusal := iam.Unavailable(time.Second,
			"The change could not be confirmed in time, but it may still have been made.")
		refusal.Uncertain = true
		return refusal
	}

	return iam.Unavailable(time.Second,
		"The cluster has no leader at the moment. Nothing was changed: try again in a moment.")
}

// hadNoEffect reports whether err guarantees that the failed attempt changed nothing.
func hadNoEffect(err error) bool {
	return errors.Is(err, errNotLeader) ||
		errors.Is(err, errUnsent) ||
		errors.Is(err, raft.ErrNotLeader) ||
		errors.Is(err, raft.ErrLeadershipTransferInProgress) ||
		errors.Is(err, raft.ErrEnqueueTimeout)
}

// submitOnce applies the entry if this node is the leader, and forwards it to the leader otherwise.
func (p *proposer) submitOnce(ctx context.Context, e entry) (fsm.Result, error) {
	if !p.fsm.Migrated() {
		return fsm.Result{}, errNotLeader
	}

	if !p.members.leads() {
		leader, known := p.members.leader()
		if !known {
			return fsm.Result{}, errNotLeader
		}
		return p.forward(ctx, leader, e)
	}

	// Raft may elect a node whose clock is wrong. Its timestamps must not reach the log.
	if !p.clockAgreed() {
		return fsm.Result{}, errNotLeader
	}
	if e.at.Sub(p.now()) > maxAhead {
		return fsm.Result{}, iam.Unavailable(time.Second,
			"The clock of this node was set back while the change was waiting. Try again.")
	}

	return p.apply(ctx, e)
}

// apply runs on the leader. It appends the entry to the Raft log and returns the state machine's result. If the
// command was refused, the error is an *iam.Error.
func (p *proposer) apply(ctx context.Context, e entry) (fsm.Result, error) {
	if isClosed(p.closed) {
		return fsm.Result{}, errNotLeader // the sender will retry with the next leader
	}

	if !tryAcquire(p.applies) {
		return fsm.Result{}, iam.Busy(time.Second,
			"The cluster is busy with too many changes. Nothing was changed: try again in a moment.")
	}
	defer func() { <-p.applies }()

	if p.disk.readOnly.Load() {
		return fsm.Result{}, errNoRoom(false)
	}

	// A leader with a failing disk is about to step down, and must not queue entries that it cannot apply.
	r := p.members.raft.Load()
	if r == nil || p.disk.trouble() != nil {
		return fsm.Result{}, errNotLeader
	}

	if err := p.versionGate.pass(ctx, e); err != nil {
		return fsm.Result{}, err
	}

	future := r.Apply(e.data, enqueueTimeout)
	if err := p.awaitCommit(ctx, future); err != nil {
		return fsm.Result{}, err
	}

	response, ok := future.Response().(fsm.Response)
	if !ok {
		return fsm.Result{}, fmt.Errorf(
			"BUG: applying the change gave a result of the unexpected type %T. Report this bug", future.Response())
	}
	p.commits.announce(cmp.Or(response.Result.After, future.Index()))

	// A revocation must be in force on all nodes before the caller gets a response. A refused one waits too, because
	// "not found" may result from another revocation a moment ago. So does a retry, which confirms the first attempt.
	if response.Revokes {
		receipt, err := p.fences.confirm(ctx, future.Index())
		if err != nil {
			return fsm.Result{}, err
		}
		response.Result.Receipt = receipt
	}

	if response.Refusal != nil {
		return fsm.Result{}, response.Refusal
	}
	return response.Result, nil
}

// awaitCommit waits until Raft has committed and applied an entry. It gives up if the disks become full.
func (p *proposer) awaitCommit(ctx context.Context, future raft.ApplyFuture) error {
	untilFull, cancel := p.disk.whileRoom(ctx)
	err := p.watchdog.awaitEntry(untilFull, future)
	cancel()

	disksFilledUp := err != nil && ctx.Err() == nil && p.disk.readOnly.Load()
	if disksFilledUp {
		return errNoRoom(true)
	}
	if errors.Is(err, raft.ErrAbortedByRestore) {
		return iam.Errorf(iam.Conflict,
			"The change was not made, because a backup was being restored. Try again after the restore.")
	}
	return err
}

// confirmRequest asks the leader to confirm that the log up to Index is in force on all nodes.
type confirmRequest struct {
	Index uint64 `cbor:"1,keyasint"`
}

// AwaitRevocation waits until no node serves a state older than this node's. Call it when a credential turns out to
// be revoked already: the request that revoked it may still be waiting for the other nodes.
func (n *Node) AwaitRevocation(ctx context.Context) (*fsm.Receipt, error) {
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()

	// Use the index of the store, because the caller has read the store. It shows a change shortly before Applied does.
	meta, err := n.config.FSM.Store.Meta()
	if err != nil {
		return nil, err
	}

	request := confirmRequest{Index: meta.Index}
	for {
		receipt, err := n.proposer.confirmOnce(ctx, request)
		if err == nil {
			return receipt, nil
		}

		if !n.proposer.pause(ctx) {
			return nil, iam.Unavailable(time.Second, "The change was made, but some nodes have not confirmed it yet. "+
				"To wait for them, send the same request again.")
		}
	}
}

// confirmOnce sends the request to the leader, which may be this node.
func (p *proposer) confirmOnce(ctx context.Context, request confirmRequest) (*fsm.Receipt, error) {
	if p.members.leads() {
		return p.receiveConfirm(ctx, caller{}, request)
	}

	leader, known := p.members.leader()
	if !known {
		return nil, errNotLeader
	}

	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()

	receipt := new(fsm.Receipt)
	err := p.client.callLeader(ctx, leader, "/confirm", request, receipt)
	return receipt, err
}

// receiveConfirm handles a confirmRequest on the leader.
func (p *proposer) receiveConfirm(ctx context.Context, _ caller, request confirmRequest) (*fsm.Receipt, error) {
	if !p.members.leads() {
		return nil, errNotLeader
	}

	if err := p.fsm.WaitApplied(ctx, request.Index); err != nil {
		return nil, err
	}
	return p.fences.confirm(ctx, request.Index)
}
