package engine

import (
	"errors"
	"log/slog"
	"net"
	"os"
	"syscall"
	"testing"
)

// failingListener reports some errors before it accepts, as a process without free descriptors does.
type failingListener struct {
	net.Listener
	failures []error
}

func (l *failingListener) Accept() (net.Conn, error) {
	if len(l.failures) == 0 {
		return l.Listener.Accept()
	}
	err := &net.OpError{Op: "accept", Err: os.NewSyscallError("accept4", l.failures[0])}
	l.failures = l.failures[1:]
	return nil, err
}

func TestListenersOutlastShortagesAndShareOneLimit(t *testing.T) {
	s := &Server{Config: Config{Logger: slog.New(slog.DiscardHandler), Connections: Connections{Most: 1}}}
	listen := func(failures ...error) net.Listener {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return s.Bound(&failingListener{l, failures})
	}
	l := listen(syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM)
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	accepted, err := l.Accept()
	if err != nil {
		t.Fatalf("a shortage ended the listener: %v", err)
	}
	defer accepted.Close()

	broken := listen(syscall.EINVAL)
	if _, err := broken.Accept(); !errors.Is(err, syscall.EINVAL) {
		t.Errorf("a broken listener says %v", err)
	}
	if reason := broken.(*gate).enter(&heldConn{peer: l.(*gate).peer(accepted)}); reason != refusedInAll {
		t.Errorf("a second listener has a limit of its own: %q", reason)
	}
}
