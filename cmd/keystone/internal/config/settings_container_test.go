//go:build clusters

package config

import (
	"net"
	"testing"
)

func TestPublishedPorts(t *testing.T) {
	var c Config
	if err := publishedPorts().Set(&c, "127.0.0.1:8001:8000, 10636:636,0.0.0.0:10389:389"); err != nil {
		t.Fatal(err)
	}

	for inside, want := range map[string]string{"a:8000": "127.0.0.1:8001", "a:636": "a:10636", "a:389": "a:10389", "a:1812": "a:1812", "": ""} {
		if got := c.Node.Published.Outside(inside); got != want {
			t.Errorf("%q is shown as %q, want %q", inside, got, want)
		}
	}
}

func FuzzPublishedPorts(f *testing.F) {
	f.Add("[::1]:8001:8000,1:2")
	f.Fuzz(func(t *testing.T, text string) {
		var c Config
		if publishedPorts().Set(&c, text) != nil {
			return
		}
		if _, _, err := net.SplitHostPort(c.Node.Published.Outside("a:8000")); err != nil {
			t.Errorf("%q: %v", text, err)
		}
	})
}

func TestNodesShareOnlyTheMachine(t *testing.T) {
	root := machine(t, map[string]string{"proc/meminfo": "MemTotal: 6291456 kB\n"})
	for set, want := range map[uint64]uint64{0: 1 << 30, 512 << 20: 512 << 20} {
		if got := MemoryOf(set, root).SharedBy(3).bytes; got != want {
			t.Errorf("with the limit %d: %d bytes, want %d", set, got, want)
		}
	}
}
