package dev

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
)

// parseListen reads --listen. The result is not valid if the addresses of localhost are enough.
func parseListen(text string) (netip.Addr, error) {
	if text == "localhost" || text == "127.0.0.1" || text == "::1" {
		return netip.Addr{}, nil
	}
	address, err := netip.ParseAddr(text)
	if err != nil || !portIsFree(netip.AddrPortFrom(address, 0).String()) {
		return address, cli.BadValue("listen", "must be an IP address of this machine without a port, or 0.0.0.0 for all addresses")
	}
	return address, nil
}

// listen takes a port at the address of --listen, and at localhost, where the demo application and the site look for the cluster.
func (d *Cluster) listen(port int) ([]net.Listener, error) {
	if !d.address.IsValid() {
		return listenLocal(port)
	}
	wanted, err := net.Listen("tcp", net.JoinHostPort(d.address.String(), strconv.Itoa(port)))
	if err != nil {
		return nil, err
	}
	if d.address.IsUnspecified() {
		return []net.Listener{wanted}, nil
	}
	local, err := listenLocal(port)
	if err != nil {
		wanted.Close()
		return nil, err
	}
	return append(local, wanted), nil
}

func (d *Cluster) warnIfExposed(progress io.Writer) {
	if d.address.IsValid() && !d.address.IsLoopback() {
		fmt.Fprintf(progress, "warning: other machines can reach this test cluster on port %d. It has no TLS, and treats every request "+
			"as coming from this machine. Use it only on a network that you trust, and never with real accounts.\n", d.Port)
	}
}

// pickPortRow returns the first of enough free ports for the load balancer, the nodes, a site and its link.
func (d *Cluster) pickPortRow() int {
	for {
		first := d.pickPort()
		free := true
		for port := first + 1; free && port <= first+len(d.Nodes)+2; port++ {
			free = !d.isClusterPort(port) && portIsFree(localAddress(port))
		}
		if free {
			return first
		}
	}
}
