//go:build linux

package hosts

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"

	"golang.org/x/sys/unix"
)

// Dial connects as a program on that host would. The address must be numbers.
func (s *Set) Dial(ctx context.Context, i int, network, address string) (net.Conn, error) {
	return onHost(s, i, func() (net.Conn, error) { return new(net.Dialer).DialContext(ctx, network, address) })
}

// Listen accepts TCP connections as a program on that host would.
func (s *Set) Listen(i int, address string) (net.Listener, error) {
	return onHost(s, i, func() (net.Listener, error) { return net.Listen("tcp", address) })
}

func onHost[Socket any](s *Set, i int, open func() (Socket, error)) (Socket, error) {
	type outcome struct {
		socket Socket
		err    error
	}

	done := make(chan outcome, 1)
	go func() {
		runtime.LockOSThread() // and never unlocked: the thread ends with the goroutine, since it is elsewhere now
		ns, err := os.Open(filepath.Join("/run/netns", s.Name(i)))
		if err != nil {
			done <- outcome{err: err}
			return
		}
		defer ns.Close()

		if err := unix.Setns(int(ns.Fd()), unix.CLONE_NEWNET); err != nil {
			done <- outcome{err: fmt.Errorf("the namespace cannot be entered: %w", err)}
			return
		}

		socket, err := open()
		done <- outcome{socket, err}
	}()

	o := <-done
	return o.socket, o.err
}
