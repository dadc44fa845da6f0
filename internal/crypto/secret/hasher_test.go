package secret

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// cheap is for tests that are not about the cost.
var cheap = Params{MemoryKiB: 64, Passes: 1, Lanes: 1}

func TestHashAndVerify(t *testing.T) {
	h := NewHasher(HasherConfig{Params: cheap})
	phc, err := h.Hash(t.Context(), "Pässwörd1!")
	if err != nil {
		t.Fatal(err)
	}
	again, err := h.Hash(t.Context(), "Pässwörd1!")
	if err != nil || again == phc {
		t.Errorf("two hashes of one password: %s and %s, %v", phc, again, err)
	}
	if !strings.HasPrefix(phc, "$argon2id$v=19$m=64,t=1,p=1$") || h.Weak(phc) {
		t.Errorf("hash is not under the policy: %s", phc)
	}
	if ok, err := h.Verify(t.Context(), phc, "Pässwörd1!"); err != nil || !ok {
		t.Errorf("Verify = %v, %v", ok, err)
	}
	for _, wrong := range []string{"", "Pässwörd1", "Password1!", "Pässwörd1!\x00"} {
		if ok, err := h.Verify(t.Context(), phc, wrong); err != nil || ok {
			t.Errorf("Verify(%q) = %v, %v", wrong, ok, err)
		}
	}
	if err := h.VerifyNobody(t.Context(), "Pässwörd1!"); err != nil {
		t.Errorf("VerifyNobody: %v", err)
	}
	if s := h.Stats(); s != (HasherStats{}) {
		t.Errorf("an idle hasher says %+v", s)
	}
}

func TestHasherDefaults(t *testing.T) {
	h := NewHasher(HasherConfig{Workers: 3})
	if h.params != DefaultParams() || h.workers.Places != 3 || h.workers.MaxWaiting != 3*queuePerWorker {
		t.Errorf("params %+v, workers %d, queue %d", h.params, h.workers.Places, h.workers.MaxWaiting)
	}
	defer func() {
		if recover() == nil {
			t.Error("parameters that Argon2 refuses are taken")
		}
	}()
	NewHasher(HasherConfig{Params: Params{Lanes: 1}})
}

// A full queue refuses at once; a free worker lets the waiting ones in.
func TestHasherRefusesBeyondQueue(t *testing.T) {
	h := NewHasher(HasherConfig{Params: cheap, Workers: 1, Queue: 2})
	release := occupy(t, &h.workers)
	results := make(chan error, 2)
	for range 2 {
		go func() {
			_, err := h.Hash(context.Background(), "waits")
			results <- err
		}()
	}
	testwait.Until(t, "the hasher reaches the expected state", func() bool { return h.Stats() == HasherStats{Running: 1, Waiting: 2} })

	_, err := h.Hash(t.Context(), "one too many")
	refused(t, err)
	ok, err := h.Verify(t.Context(), "garbage", "one too many")
	refused(t, err)
	if ok {
		t.Error("a password was accepted without a look at it")
	}
	refused(t, h.VerifyNobody(t.Context(), "one too many"))

	release()
	for range 2 {
		if err := <-results; err != nil {
			t.Errorf("a caller in the queue: %v", err)
		}
	}
}

func TestHasherWaitEndsWithContext(t *testing.T) {
	h := NewHasher(HasherConfig{Params: cheap, Workers: 1, Queue: 1})
	release := occupy(t, &h.workers)
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan error, 1)
	go func() { result <- h.VerifyNobody(ctx, "waits") }()
	testwait.Until(t, "the hasher reaches the expected state", func() bool { return h.Stats().Waiting == 1 })
	cancel()
	refused(t, <-result)
	release()
	if s := h.Stats(); s != (HasherStats{}) {
		t.Errorf("a caller who gave up left %+v behind", s)
	}
	refused(t, h.VerifyNobody(ctx, "comes with a context that has ended"))
}

// Imported hashes may ask for sixteen times the memory of the policy, so they run one at a time.
func TestHasherRunsOneHeavyHashAtATime(t *testing.T) {
	h := NewHasher(HasherConfig{Params: cheap, Workers: 4, Queue: 4})
	release := occupy(t, &h.heavy)
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan error, 1)
	go func() {
		_, err := h.Verify(ctx, "$argon2id$v=19$m=130,t=1,p=1$"+someSalt+"$"+someHash, "waits")
		result <- err
	}()
	testwait.Until(t, "the hasher reaches the expected state", func() bool { return h.Stats() == HasherStats{Waiting: 1} })
	if _, err := h.Hash(t.Context(), "passes by"); err != nil {
		t.Errorf("an ordinary hash beside a heavy one: %v", err)
	}
	cancel()
	refused(t, <-result)
	release()
	if _, err := h.Verify(t.Context(), "$argon2id$v=19$m=130,t=1,p=1$"+someSalt+"$"+someHash, "runs"); err != nil {
		t.Errorf("a heavy hash on its own: %v", err)
	}
}

func TestHasherUnderLoad(t *testing.T) {
	h := NewHasher(HasherConfig{Params: cheap, Workers: 2, Queue: 4})
	var wg sync.WaitGroup
	for range 64 {
		wg.Go(func() {
			phc, err := h.Hash(context.Background(), "load")
			if err != nil {
				refused(t, err)
				return
			}
			if ok, err := h.Verify(context.Background(), phc, "load"); err == nil && !ok {
				t.Error("a right password was refused under load")
			}
		})
	}
	wg.Wait()
	if s := h.Stats(); s != (HasherStats{}) {
		t.Errorf("after the load: %+v", s)
	}
}

// occupy takes a worker, as a hash that goes on for as long as the test wants.
func occupy(t *testing.T, q *wait.Queue) (release func()) {
	t.Helper()
	release, err := q.Enter(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return release
}

func refused(t *testing.T, err error) {
	t.Helper()
	var e *iam.Error
	if !errors.As(err, &e) || e.Code != iam.TemporarilyUnavailable || e.RetryAfter <= 0 {
		t.Errorf("want temporarily_unavailable with a time to retry, got %v", err)
	}
}

// One account with such a hash must not keep everybody else out.
func TestHasherHeavyHashesLeaveTheQueueToOthers(t *testing.T) {
	h := NewHasher(HasherConfig{Params: cheap, Workers: 1, Queue: 1})
	h.heavy.MaxWaiting = 1
	occupy(t, &h.heavy)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	result := make(chan error, 1)
	heavy := "$argon2id$v=19$m=130,t=1,p=1$" + someSalt + "$" + someHash
	go func() {
		_, err := h.Verify(ctx, heavy, "waits")
		result <- err
	}()
	testwait.Until(t, "the hasher reaches the expected state", func() bool { return h.Stats().Waiting == 1 })
	if _, err := h.Verify(t.Context(), heavy, "finds the line full"); err == nil {
		t.Error("any number of callers may wait for a heavy hash")
	} else {
		refused(t, err)
	}
	if _, err := h.Hash(t.Context(), "passes by"); err != nil {
		t.Errorf("an ordinary hash beside waiting heavy ones: %v", err)
	}
	cancel()
	refused(t, <-result)
}

// TestHasherKeepsToMemory: what fits into the memory is computed at once, however many processors there are, and an
// imported hash counts as what it needs.
func TestHasherKeepsToMemory(t *testing.T) {
	for mib, workers := range map[uint64]int{0: 16, 64: 1, 128: 1, 512: 6, 1024: 12, 4096: 16} {
		if h := NewHasher(HasherConfig{Workers: 16, MemoryKiB: mib << 10}); h.workers.Places != workers {
			t.Errorf("in %d MiB %d hashes are computed at once, and not %d", mib, h.workers.Places, workers)
		}
	}
	h := NewHasher(HasherConfig{Workers: 16, MemoryKiB: 512 << 10})
	for _, mib := range []uint32{64, 128, 256, 400} {
		release, err := h.awaitTurn(t.Context(), stored{memoryKiB: mib << 10})
		if got := h.memory.taken.Load(); err != nil || got != int64(mib<<10+processKiB) {
			t.Fatalf("a hash of %d MiB takes %d KiB: %v", mib, got, err)
		}
		release()
	}
	_, err := h.Verify(t.Context(), "$argon2id$v=19$m=1048576,t=1,p=1$"+someSalt+"$"+someHash, "needs a gibibyte")
	refused(t, err)
	if _, err := NewHasher(HasherConfig{Workers: 2}).awaitTurn(t.Context(), stored{memoryKiB: 1 << 20}); err != nil {
		t.Errorf("without a bound, a large hash is refused: %v", err)
	}
}

// TestHasherLeavesTimeForTheLog: a request whose whole time goes into hashing could still make its change, and its caller
// would be told that nobody knows.
func TestHasherLeavesTimeForTheLog(t *testing.T) {
	h := NewHasher(HasherConfig{Params: cheap, Workers: 1, Queue: 1})
	release := occupy(t, &h.workers)
	defer release()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := h.Hash(ctx, "waits")
	refused(t, err)
	if ctx.Err() != nil {
		t.Error("nothing is left of the request's time")
	}
}
