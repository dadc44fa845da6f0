//go:build clusters

package config

import (
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/run/confined"
)

// machine writes files as a Linux machine has them.
func machine(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func TestMemoryLimit(t *testing.T) {
	const meminfo = "MemTotal:       16000000 kB\nMemFree:        1 kB\n"
	for name, c := range map[string]struct {
		set   uint64
		files map[string]string
		want  uint64
		firm  bool
	}{
		"version 2, in a container": {0, map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "1073741824\n", "proc/meminfo": meminfo}, 1 << 30, true},
		"version 2, of a service under a slice": {0, map[string]string{
			"proc/self/cgroup": "0::/system.slice/keystone.service\n", "sys/fs/cgroup/system.slice/keystone.service/memory.max": "max\n",
			"sys/fs/cgroup/system.slice/memory.max": "536870912\n", "proc/meminfo": meminfo,
		}, 512 << 20, true},
		"version 1": {0, map[string]string{
			"proc/self/cgroup": "5:cpu,cpuacct:/docker/x\n4:memory:/docker/x\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "268435456\n", "proc/meminfo": meminfo,
		}, 256 << 20, true},
		"version 1 without a limit": {0, map[string]string{
			"proc/self/cgroup": "4:memory:/\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n", "proc/meminfo": meminfo,
		}, 8_192_000_000, false},
		"the setting":   {300 << 20, map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "1073741824\n", "proc/meminfo": meminfo}, 300 << 20, true},
		"without /proc": {0, nil, machineMemory() / 2, false},
	} {
		t.Run(name, func(t *testing.T) {
			if m := MemoryOf(c.set, machine(t, c.files)); m.bytes != c.want || m.firm != c.firm {
				t.Errorf("%+v, not %d, %t", m, c.want, c.firm)
			}
		})
	}
}

// TestMemoryIsSharedOut: the parts of a node together leave an eighth of the memory to everything else.
func TestMemoryIsSharedOut(t *testing.T) {
	for _, mib := range []uint64{128, 256, 512, 1024, 4096, 1 << 20} {
		var c node.Config
		Budget{bytes: mib << 20}.ShareOut(&c)
		tokens := c.Memory.TokenCache()
		taken := c.Hasher.MemoryKiB<<10 + tokens + uint64(c.BodyMemory) + uint64(c.SearchMemory) + uint64(c.Connections.Most)*connectionBytes
		if taken > mib<<20*7/8 {
			t.Errorf("of %d MiB %d are given away", mib, taken>>20)
		}

		helpers, heap := c.Hasher.MemoryKiB<<10, c.Memory.Heap()
		if helpers+heap > mib<<20 || taken-helpers > heap || min(mib<<20/partReader, uint64(confined.Memory())) > helpers {
			t.Errorf("of %d MiB, helpers get %d, and the heap %d for shares of %d", mib, helpers>>20, heap>>20, (taken-helpers)>>20)
		}

		if c.Connections.PerPeer > c.Connections.Most/4 || c.Connections.PerPeer < 64 {
			t.Errorf("with %d MiB one address may have %d of %d connections", mib, c.Connections.PerPeer, c.Connections.Most)
		}
	}
}

func TestHelpersGetOnlyWhatTheyCanUse(t *testing.T) {
	type shares struct{ helpers, heap, tokenCache uint64 }
	for _, c := range []struct {
		mib     uint64
		workers int
		hashMiB uint32
		want    shares
	}{
		{128, 2, 64, shares{64, 56, 12}},
		{1024, 2, 64, shares{512, 448, 102}},
		{3424, 2, 64, shares{1712, 1498, 342}}, // the largest node whose helpers get half
		{4096, 2, 64, shares{1712, 2128, 577}},
		{8192, 2, 64, shares{1712, 5968, 2011}},
		{8192, 12, 64, shares{2512, 5168, 1611}},
		{8192, 64, 64, shares{4096, 3584, 819}},
		{8192, 2, 1024, shares{3632, 4048, 1051}},
	} {
		var config node.Config
		config.Hasher.Workers = c.workers
		config.Hasher.Params.MemoryKiB = c.hashMiB << 10

		Budget{bytes: c.mib << 20}.ShareOut(&config)

		got := shares{config.Hasher.MemoryKiB >> 10, config.Memory.Heap() >> 20, config.Memory.TokenCache() >> 20}
		if got != c.want {
			t.Errorf("%+v gives %+v", c, got)
		}
	}
}

func TestLargestHashFitsBesideAnUpload(t *testing.T) {
	var c node.Config
	c.Hasher.Workers = 2
	c.Hasher.Params = secret.DefaultParams()
	Budget{bytes: 1 << 40}.ShareOut(&c)

	left := c.Hasher.MemoryKiB - 2*c.Hasher.HelperKiB() - uint64(confined.Memory())>>10
	process := secret.HasherConfig{}.HelperKiB()
	tooLarge := secret.Params{MemoryKiB: uint32(left-process) + 1, Passes: 1, Lanes: 1}
	if tooLarge.Check() == nil {
		t.Errorf("a hash may need %d KiB, for which a large node has no room", tooLarge.MemoryKiB)
	}
}

// TestConnectionsLeaveFilesFree: neither the default nor a setting lets connections use up the limit of open files.
func TestConnectionsLeaveFilesFree(t *testing.T) {
	for _, c := range []struct {
		openFiles          uint64
		set, most, perPeer int
	}{
		{1024, 0, 512, 128},
		{1024, 5000, 512, 128},
		{1024, 100, 100, 25},
		{65_536, 0, 2730, 682},
		{65_536, 1_000_000, 61_440, 15_360},
		{math.MaxUint64, 1_000_000, 1_000_000, 250_000},
		{0, 0, 2730, 682},
	} {
		config := node.Config{Logger: slog.New(slog.DiscardHandler)}
		config.Connections.Most = c.set
		Budget{bytes: 1 << 30, openFiles: c.openFiles}.ShareOut(&config)
		if got := config.Connections; got.Most != c.most || got.PerPeer != c.perPeer {
			t.Errorf("%+v gives %+v", c, got)
		}
	}
}
