//go:build !linux

package engine

import "net"

// linuxUserOf needs SO_PEERCRED.
func linuxUserOf(net.Conn) string { return "" }
