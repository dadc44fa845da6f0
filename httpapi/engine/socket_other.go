//go:build !linux || !(amd64 || arm64) || race

package engine

import "net"

// direct changes nothing here: see socket_linux.go.
func direct(c net.Conn) net.Conn { return c }
