package secret

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/phase"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

// queuePerWorker is how many callers may wait for each worker. On a slow machine, the time limit of wait.Queue comes first.
const queuePerWorker = 32

// maxHeavyWaiting is how many callers may wait for a hash that takes far more memory than the policy.
const maxHeavyWaiting = 4

// retryAfter is what a caller is told whose helper has failed.
const retryAfter = time.Second

const busyMessage = "This node is too busy to check the password in time. Try again in a moment."

// processKiB is what a process takes beside the memory of its hash.
const processKiB = 16 << 10

// DefaultNiceness is how far hash processes stand back behind others (0 to 19, see nice(1)): far enough that a storm of
// logins leaves room for introspection, and not so far that another busy program on the machine keeps everybody out.
const DefaultNiceness = 5

// HasherConfig sets up a [Hasher]. Zero values are replaced by the defaults.
type HasherConfig struct {
	Params  Params // of new hashes; DefaultParams
	Workers int    // hashes computed at once; GOMAXPROCS, or as many as fit into the memory
	Queue   int    // callers that may wait beyond those; 32 for each worker
	// MemoryKiB bounds what all hashes that are computed at once take, with their processes. 0: no bound.
	MemoryKiB uint64
	// Program makes the command of a process that does nothing but call ServeHashes. Each worker has one. Nil: hashes are
	// computed in this process.
	Program func() *exec.Cmd
	Peppers Peppers // of the systems whose hashes were imported
	// Niceness is how far those processes stand back behind others.
	Niceness int
	// Fallback is told, once, why hashes are computed in this process although there is a Program.
	Fallback func(error)
	// Log is told when hashes fail, are slow or are refused. It may be nil.
	Log *slog.Logger
}

// places is for how many hashes under the policy there is memory.
func (c HasherConfig) places() int {
	if c.MemoryKiB == 0 {
		return math.MaxInt32
	}
	return max(1, int(min(c.MemoryKiB/c.HelperKiB(), math.MaxInt32)))
}

// HelperKiB is the memory of one hash under the policy, with its process.
func (c HasherConfig) HelperKiB() uint64 { return uint64(c.Params.MemoryKiB) + processKiB }

// Hasher hashes and verifies passwords. Every call takes 64 MiB and a processor for a tenth of a
// second, so without a bound a burst of logins would end the process; beyond the queue a caller is
// refused at once.
type Hasher struct {
	params  Params
	workers wait.Queue
	heavy   wait.Queue // for hashes that take over twice the memory of the policy
	memory  memoryShare
	nobody  stored
	peppers Peppers
	refused atomic.Uint64
	health  health

	helpers  *helpers // nil: hashes are computed here
	fallback func(error)
}

// HasherStats is how busy a [Hasher] is.
type HasherStats struct {
	Running int64
	Waiting int64
}

// NewHasher makes a Hasher. Parameters that do not pass Params.Check are a bug of the caller, who had
// to check the configuration.
func NewHasher(c HasherConfig) *Hasher {
	if c.Params == (Params{}) {
		c.Params = DefaultParams()
	}
	if err := c.Params.Check(); err != nil {
		panic("BUG: NewHasher was called with invalid parameters: " + err.Error())
	}
	if c.Workers < 1 {
		c.Workers = runtime.GOMAXPROCS(0)
	}
	c.Workers = min(c.Workers, c.places())
	if c.Queue < 1 {
		c.Queue = queuePerWorker * c.Workers
	}
	h := &Hasher{
		params:  c.Params,
		peppers: c.Peppers,
		workers: wait.Queue{Places: c.Workers, MaxWaiting: c.Queue, Message: busyMessage},
		heavy:   wait.Queue{Places: 1, MaxWaiting: maxHeavyWaiting, Message: busyMessage},
		memory:  memoryShare{total: int64(c.MemoryKiB), usual: int64(c.HelperKiB()), free: semaphore.NewWeighted(int64(c.MemoryKiB))},
		health:  health{log: cmp.Or(c.Log, slog.New(slog.DiscardHandler))},
	}
	if c.Program != nil {
		h.helpers = &helpers{program: c.Program, niceness: c.Niceness, patience: helperTime, usualKiB: c.Params.MemoryKiB}
		once := new(sync.Once)
		h.fallback = func(err error) {
			once.Do(func() {
				if c.Fallback != nil {
					c.Fallback(err)
				}
			})
		}
	}
	nobody := h.fresh()
	_, _ = rand.Read(nobody.sum) // the hash of no password at all
	h.nobody = nobody.stored()
	return h
}

// fresh is a hash under the policy with a new salt, its sum still to be computed.
func (h *Hasher) fresh() phcHash {
	f := phcHash{variant: argon2id, params: h.params, salt: make([]byte, saltBytes), sum: make([]byte, hashBytes)}
	_, _ = rand.Read(f.salt)
	return f
}

// Hash makes the PHC string of a password under the policy, with a fresh salt.
func (h *Hasher) Hash(ctx context.Context, password string) (string, error) {
	made := h.fresh()
	sum, err := h.run(ctx, made.stored(), password)
	if err != nil {
		return "", err
	}
	made.sum = sum
	return made.String(), nil
}

// Outcome is what came of comparing a password with a stored hash. The zero value is that it does not fit.
type Outcome struct {
	Fits bool
	// Replace tells that a new hash should be made of this password: the stored one is weak, or was made with a pepper.
	// It is false where the hash speaks for a part of the password alone: what nobody has proven must not become part
	// of a new one.
	Replace bool
}

// Verify tells whether the password is the one that hash was made of, as [Hasher.Check] does.
func (h *Hasher) Verify(ctx context.Context, hash, password string) (bool, error) {
	o, err := h.Check(ctx, hash, password)
	return o.Fits, err
}

// Check compares a password with a hash in any of the forms that [Recognize] knows and with whatever parameters. A hash that
// cannot be used gives [ErrUnusableHash], after the work of an ordinary one, so that the time taken does not tell which
// accounts have such a hash.
func (h *Hasher) Check(ctx context.Context, hash, password string) (Outcome, error) {
	known, err := parseStored(hash)
	tries := h.peppers.tries(known, password)
	if err == nil && len(tries) == 0 {
		err = unusable{reason: "the hash was made with a key that is not configured on this node"}
	}
	if err != nil {
		if busy := h.VerifyNobody(ctx, password); busy != nil {
			return Outcome{}, busy
		}
		return Outcome{}, err
	}
	for _, t := range tries {
		sum, err := h.run(ctx, known, t.password)
		if err != nil {
			return Outcome{}, err
		}
		if known.fits(sum) {
			return Outcome{Fits: true, Replace: t.whole && (t.peppered || h.Weak(hash))}, nil
		}
	}
	return Outcome{}, nil
}

// VerifyNobody does the work of Verify for a name that does not exist, so that the time of an answer
// does not tell which names do.
func (h *Hasher) VerifyNobody(ctx context.Context, password string) error {
	for _, t := range h.peppers.tries(h.nobody, password) {
		sum, err := h.run(ctx, h.nobody, t.password)
		if err != nil {
			return err
		}
		_ = h.nobody.fits(sum)
	}
	return nil
}

// Weak tells whether a hash should be replaced at the next login: made with less work than the policy
// asks for, with anything but Argon2id, in the spelling of another system, or in a form that cannot be read.
func (h *Hasher) Weak(hash string) bool {
	own, err := parsePHC(hash)
	return err != nil || own.variant != argon2id ||
		own.params.MemoryKiB < h.params.MemoryKiB || own.params.Passes < h.params.Passes ||
		len(own.salt) < saltBytes || len(own.sum) < hashBytes
}

// Stats tells how many hashes are being computed and how many callers wait.
func (h *Hasher) Stats() HasherStats {
	running, waiting := h.workers.Len()
	_, heavy := h.heavy.Len()
	return HasherStats{Running: int64(running), Waiting: int64(waiting + heavy)}
}

// run computes one hash when its turn comes, and gives up on it when ctx ends. The hash itself cannot be interrupted: it
// keeps its place until it is done, or until its process is found stuck.
func (h *Hasher) run(ctx context.Context, job stored, password string) ([]byte, error) {
	ctx, cancel := leaveTime(ctx)
	defer cancel()
	release, err := h.awaitTurn(ctx, job)
	if needless := runRecheck(ctx); needless != nil {
		if err == nil {
			release()
		}
		return nil, needless
	}
	if err != nil {
		return nil, h.CountRefusal(err)
	}
	defer phase.Begin(ctx, phase.Hash).End()

	began := time.Now()
	done := make(chan derived, 1)
	go func() { // ends with the hash
		sum, err := h.derive(job, password)
		if err == nil {
			h.health.succeeded(time.Since(began))
		}
		release()
		done <- derived{sum, err}
	}()
	select {
	case d := <-done:
		return d.sum, d.err
	case <-ctx.Done():
		h.health.noteDuration(time.Since(began))
		return nil, h.CountRefusal(h.workers.Refuse(ctx))
	}
}

// awaitTurn waits for a worker, and for the memory that the hash needs.
func (h *Hasher) awaitTurn(ctx context.Context, job stored) (release func(), err error) {
	defer phase.Begin(ctx, phase.HashWait).End()

	kib := int64(job.memoryKiB) + processKiB
	leaveHeavy := func() {}
	if job.memoryKiB/2 > h.params.MemoryKiB {
		// Imported hashes may need up to 1 GiB each. They have a queue of their own, or one account could keep everybody else out.
		if h.memory.total > 0 && kib > h.memory.total {
			return nil, errTooLittleMemory(job)
		}
		if leaveHeavy, err = h.heavy.Enter(ctx); err != nil {
			return nil, err
		}
	}
	leaveWorker, err := h.workers.Enter(ctx)
	if err != nil {
		leaveHeavy()
		return nil, err
	}
	releaseMemory, err := h.takeMemory(ctx, kib, true)
	if err != nil {
		leaveWorker()
		leaveHeavy()
		return nil, h.workers.Refuse(ctx)
	}
	return func() {
		releaseMemory()
		leaveWorker()
		leaveHeavy()
	}, nil
}

// restTime is what a hash leaves of a request's time for what comes after it. A change that has no time left for the
// log may be made all the same, and its caller is told of a failure.
const restTime = 5 * time.Second

func leaveTime(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, limited := ctx.Deadline()
	if !limited {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, deadline.Add(-min(restTime, time.Until(deadline)/2)))
}

type derived struct {
	sum []byte
	err error
}

// derive computes a hash in a helper, and here where none can be started: logins that slow others down are
// better than none. A hash on which a helper died is not tried here: it may have taken too much memory.
func (h *Hasher) derive(job stored, password string) ([]byte, error) {
	if h.helpers == nil {
		return job.derive([]byte(password)), nil
	}
	sum, err := h.helpers.derive(job, password)
	if errors.Is(err, errNoHelper) {
		h.fallback(err)
		return job.derive([]byte(password)), nil
	}
	if err != nil {
		h.health.failed(err, h.probe)
		return nil, &iam.Error{
			Code: iam.TemporarilyUnavailable, RetryAfter: retryAfter, Message: "The password could not be checked on this node. Try again in a moment.", Cause: err,
		}
	}
	return sum, nil
}

// Trouble is why no password can be checked on this node: several processes in a row ended or did not answer. Nil: they can.
func (h *Hasher) Trouble() error { return h.health.trouble() }

// Condition returns what an operator should know about hashing on this node.
func (h *Hasher) Condition() Condition { return h.health.condition() }

// probe computes a hash that nobody waits for, to find out whether that works again.
func (h *Hasher) probe() bool {
	ctx, cancel := context.WithTimeout(context.Background(), helperTime)
	defer cancel()
	return h.VerifyNobody(ctx, "") == nil
}

// Close ends the processes that compute hashes. Hashes can still be computed after it.
func (h *Hasher) Close() {
	h.health.close()
	if h.helpers != nil {
		h.helpers.close()
	}
}

// RefuseIfBusy returns the refusal that a hash would get at once, or nil.
func (h *Hasher) RefuseIfBusy(ctx context.Context) error {
	return h.CountRefusal(h.workers.RefuseIfFull(ctx))
}

// Refused tells how many callers found the queue full, ran out of time, or were gone when their turn came.
func (h *Hasher) Refused() uint64 { return h.refused.Load() }

// CountRefusal counts err if it is the refusal of a queue that leads to this hasher. It returns err.
func (h *Hasher) CountRefusal(err error) error {
	if iam.IsBusy(err) {
		h.refused.Add(1)
		h.health.noteRefusal()
	}
	return err
}

// errTooLittleMemory tells an operator what to change; who logs in can do nothing about it.
func errTooLittleMemory(job stored) error {
	return &iam.Error{
		Code: iam.TemporarilyUnavailable, RetryAfter: time.Hour,
		Message: "This account's password is stored in a form that this node can't check. Ask an administrator to reset the password.",
		Cause:   fmt.Errorf("checking this account's imported password hash (%s) needs %d MiB of memory: give this node more memory, and see the setting KEYSTONE_MEMORY_MIB", job.form, job.memoryKiB>>10),
	}
}
