//go:build clusters

package dev

import (
	"net"
	"net/netip"
	"strings"
	"testing"
)

func TestListenWarns(t *testing.T) {
	for text, wantsWarning := range map[string]bool{"localhost": false, "127.0.0.1": false, "::1": false, "0.0.0.0": true} {
		address, err := parseListen(text)
		if err != nil {
			t.Fatal(err)
		}

		var said strings.Builder
		(&Cluster{address: address}).warnIfExposed(&said)

		if strings.HasPrefix(said.String(), "warning: ") != wantsWarning {
			t.Errorf("--listen %s says %q", text, &said)
		}
	}

	for _, text := range []string{"", "0.0.0.0:8000", ":8000", "keystone"} {
		if _, err := parseListen(text); err == nil {
			t.Errorf("--listen %q is accepted", text)
		}
	}
}

func TestListenKeepsTheSiteLocal(t *testing.T) {
	d := &Cluster{address: netip.IPv4Unspecified(), site: new(devSite)}
	if err := d.claimDemoPorts(devOptions{demoPort: d.pickPort()}); err != nil {
		t.Fatal(err)
	}
	defer d.Demo.listeners[0].Close()

	for _, l := range d.site.Demo.listeners {
		if !l.Addr().(*net.TCPAddr).IP.IsLoopback() {
			t.Errorf("the site's demo application listens on %s", l.Addr())
		}
		l.Close()
	}

	var said strings.Builder
	d.warnIfExposed(&said)

	if !strings.Contains(said.String(), d.Demo.listeners[0].Addr().String()) {
		t.Errorf("the warning leaves out the demo application: %s", &said)
	}
}

// TestPortRowsNeverOverlap starts no nodes, so their ports look free to the next cluster.
func TestPortRowsNeverOverlap(t *testing.T) {
	taken := map[int]bool{}
	for range 80 {
		d := &Cluster{Nodes: make([]devNode, 9)}
		if err := d.claimFront(); err != nil {
			t.Fatal(err)
		}

		t.Cleanup(d.close)
		for port := d.Port; port <= d.Port+len(d.Nodes)+2; port++ {
			if taken[port] {
				t.Fatalf("two clusters got port %d", port)
			}
			taken[port] = true
		}
	}
}
