package secret

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestMain lets this program be a helper of its own tests.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "hash-worker" {
		if err := ServeHashes(os.Stdin, os.Stdout); err != nil {
			os.Exit(1)
		}
		os.Exit(0)
	}

	if len(os.Args) > 1 && os.Args[1] == "slow-hash-worker" {
		stop := startHeartbeat(os.Stdout)
		time.Sleep(slowHash + time.Second)
		stop()
		ServeHashes(os.Stdin, os.Stdout)
		os.Exit(0)
	}

	os.Exit(m.Run())
}

// helped is a hasher with helpers, which must not fall back.
func helped(t *testing.T, workers int) *Hasher {
	t.Helper()
	return helpedAtNiceness(t, workers, DefaultNiceness)
}

func helpedAtNiceness(t *testing.T, workers, niceness int) *Hasher {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	h := NewHasher(HasherConfig{
		Params:   cheap,
		Workers:  workers,
		Niceness: niceness,
		Program:  func() *exec.Cmd { return exec.Command(program, "hash-worker") },
		Fallback: func(err error) { t.Errorf("a hash was not computed in a helper: %v", err) },
	})

	t.Cleanup(h.Close)
	return h
}

func (p *helpers) waiting() []*helper {
	p.mu.Lock()
	defer p.mu.Unlock()
	return append([]*helper(nil), p.idle...)
}

// TestHelpersAgree: what a helper computes is what this process would.
func TestHelpersAgree(t *testing.T) {
	h, here := helped(t, 3), NewHasher(HasherConfig{Params: cheap})
	var all sync.WaitGroup
	for i := range 20 {
		all.Go(func() {
			password := fmt.Sprintf("pässword %d\n\x00", i)
			made, err := h.Hash(t.Context(), password)
			if err != nil {
				t.Error(err)
				return
			}

			for _, by := range []*Hasher{h, here} {
				if ok, err := by.Verify(t.Context(), made, password); !ok || err != nil {
					t.Errorf("the password that was hashed does not fit: %v", err)
				}
				if ok, err := by.Verify(t.Context(), made, password+" "); ok || err != nil {
					t.Errorf("another password fits, %v", err)
				}
			}
		})
	}

	all.Wait()
	if n := len(h.helpers.waiting()); n == 0 || n > 3 {
		t.Errorf("%d helpers wait for work, of 3 workers", n)
	}
}

// TestHelperDies: one that was killed while it waited is replaced, and one that dies over a hash is not
// followed by this process.
func TestHelperDies(t *testing.T) {
	h := helped(t, 1)
	made, err := h.Hash(t.Context(), "secret")
	if err != nil {
		t.Fatal(err)
	}
	if err := h.helpers.waiting()[0].cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if ok, err := h.Verify(t.Context(), made, "secret"); !ok || err != nil {
		t.Errorf("after the end of a helper the password does not fit, %v", err)
	}

	dying := NewHasher(HasherConfig{
		Params:   cheap,
		Program:  func() *exec.Cmd { return exec.Command("false") },
		Fallback: func(err error) { t.Errorf("it was computed here: %v", err) },
	})
	if _, err := dying.Hash(t.Context(), "secret"); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("a helper that dies gives %v", err)
	}
}

// TestHelperStops: one that is stopped keeps nobody waiting for longer than the request lasts, is replaced, and then
// passwords are checked again.
func TestHelperStops(t *testing.T) {
	need.FullRun(t, "waits for a timeout")

	h := helped(t, 1)
	h.helpers.patience = 3 * time.Second
	made, err := h.Hash(t.Context(), "secret")
	if err != nil {
		t.Fatal(err)
	}

	stopped := h.helpers.waiting()[0].cmd.Process
	if err := stopped.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()

	_, err = h.Verify(ctx, made, "secret")
	refused(t, err)
	testwait.Until(t, "the hasher reaches the expected state", func() bool {
		ok, err := h.Verify(t.Context(), made, "secret")
		return ok && err == nil
	})

	if h.Trouble() != nil {
		t.Error("one that was stopped is taken for a node that cannot check passwords")
	}

	testwait.Until(t, "the hasher reaches the expected state", func() bool { return stopped.Signal(syscall.Signal(0)) != nil })
}

// TestHelpersFail: a node on which every process fails says so, tries by itself, and notices when it works again.
func TestHelpersFail(t *testing.T) {
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	var works atomic.Bool
	h := NewHasher(HasherConfig{Params: cheap, Program: func() *exec.Cmd {
		if works.Load() {
			return exec.Command(program, "hash-worker")
		}
		return exec.Command("false")
	}})

	t.Cleanup(h.Close)

	for range maxFailures {
		if h.Trouble() != nil {
			t.Error("a node gives up too early")
		}
		refused(t, h.VerifyNobody(t.Context(), "secret"))
	}

	if h.Trouble() == nil {
		t.Error("a node that cannot check passwords says that it can")
	}

	works.Store(true)
	testwait.Until(t, "the hasher reaches the expected state", func() bool { return h.Trouble() == nil })
}

// TestNoHelper: where no process can be started, logins go on, and the operator is told once.
func TestNoHelper(t *testing.T) {
	told := 0
	h := NewHasher(HasherConfig{
		Params:   cheap,
		Program:  func() *exec.Cmd { return exec.Command("/nowhere/keystone") },
		Fallback: func(error) { told++ },
	})
	for range 3 {
		if made, err := h.Hash(t.Context(), "secret"); err != nil || made == "" {
			t.Errorf("%q, %v", made, err)
		}
	}

	if told != 1 {
		t.Errorf("the operator was told %d times", told)
	}
}

// TestHelperEnds: a hasher that is closed leaves no process behind, and still works.
func TestHelperEnds(t *testing.T) {
	h := helped(t, 1)
	made, err := h.Hash(t.Context(), "secret")
	if err != nil {
		t.Fatal(err)
	}

	one := h.helpers.waiting()[0]
	h.Close()

	for deadline := time.Now().Add(time.Minute); one.cmd.Process.Signal(syscall.Signal(0)) == nil; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the helper goes on")
		}
	}

	if ok, err := h.Verify(t.Context(), made, "secret"); !ok || err != nil {
		t.Errorf("after the end %v, %v", ok, err)
	}
	if n := len(h.helpers.waiting()); n > 0 {
		t.Errorf("%d helpers wait for work that does not come", n)
	}
}

// TestHelperShowsNothing: neither the arguments nor the environment of a helper, which all may read, hold
// anything, and it stands back behind this process.
func TestHelperShowsNothing(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("looks into /proc")
	}

	t.Setenv("KEYSTONE_SECRET", "kss_of_the_cluster")

	// Only root can give a helper a higher priority than its own, so the test asks for a lower one.
	const highestNiceness = 19
	own := nicenessOf(t, os.Getpid())
	want := min(max(own, 0)+DefaultNiceness, highestNiceness)

	h := helpedAtNiceness(t, 1, want)
	if _, err := h.Hash(t.Context(), "Zx9!kestrel-Moor"); err != nil {
		t.Fatal(err)
	}

	pid := h.helpers.waiting()[0].cmd.Process.Pid
	for _, file := range []string{"cmdline", "environ"} {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
		if err != nil {
			t.Fatal(err)
		}

		for _, secret := range []string{"kestrel", "kss_"} {
			if strings.Contains(string(text), secret) {
				t.Errorf("%s holds %s", file, secret)
			}
		}
	}

	if got := nicenessOf(t, pid); got != want {
		t.Errorf("the helper has the niceness %d, want %d", got, want)
	}
	if got := nicenessOf(t, os.Getpid()); got != own {
		t.Errorf("starting a helper changed the niceness of this process from %d to %d", own, got)
	}
}

func nicenessOf(t *testing.T, pid int) int {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		t.Fatal(err)
	}

	_, afterName, _ := strings.Cut(string(text), ") ")
	niceness, err := strconv.Atoi(strings.Fields(afterName)[16])
	if err != nil {
		t.Fatal(err)
	}
	return niceness
}

// TestServeHashesIsBounded: what a helper is asked for is checked, though only its node can ask.
func TestServeHashesIsBounded(t *testing.T) {
	for _, job := range []string{
		"x", `{"hash":"$argon2id$v=19$m=4294967295,t=1,p=1$1fofwxjjvLdWCuG8t7b2vg$ayk6os9IUlZRs8vMvUNXD4iw6DgZ9bHgJCueDmU3xx4"}`,
		`{"hash":"$2b$31$nCmcHPAcxPuIF3FPXlGGkO/NHntYR.CpVbEdcrPUY8Fgbmgm7fTx."}`, `{"hash":""}`,
	} {
		if err := ServeHashes(strings.NewReader(job), new(strings.Builder)); err == nil {
			t.Errorf("%s is computed", job)
		}
	}
}

func TestSlowHelperFinishesAndIsReported(t *testing.T) {
	need.FullRun(t, "waits for a timeout")

	t.Parallel()
	h := helped(t, 1)
	program := h.helpers.program().Path
	h.helpers.program = func() *exec.Cmd { return exec.Command(program, "slow-hash-worker") }
	h.helpers.patience = slowHash
	if _, err := h.Hash(t.Context(), "secret"); err != nil {
		t.Fatal(err)
	}
	if c := h.Condition(); c.Failure != "" || c.Slow < slowHash {
		t.Errorf("%+v", c)
	}
}

func TestOtherHelpersTakeTheirMemoryFromHashing(t *testing.T) {
	const share = 40 << 20
	h := NewHasher(HasherConfig{Params: cheap, MemoryKiB: share >> 10, Program: helped(t, 1).helpers.program})
	t.Cleanup(h.Close)

	for _, c := range []struct {
		reserved int64
		idle     int
	}{{share / 2, 1}, {share, 0}, {2 * share, 0}} {
		if _, err := h.Hash(t.Context(), "leaves an idle helper"); err != nil {
			t.Fatal(err)
		}

		release, err := h.Reserve(t.Context(), c.reserved)
		if idle := len(h.helpers.waiting()); err != nil || idle != c.idle {
			t.Fatalf("beside %d bytes, %d helpers keep their memory: %v", c.reserved, idle, err)
		}

		if c.idle == 0 {
			ctx, cancel := context.WithTimeout(t.Context(), 400*time.Millisecond)
			refused(t, h.VerifyNobody(ctx, "has no memory"))
			cancel()
		}

		release()
	}
}
