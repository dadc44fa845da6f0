//go:build (amd64 || arm64) && !race

package engine

import (
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"unsafe"
)

// directSocket reads and writes with system calls that the Go scheduler is not told of. They never block, but on a busy machine they
// often take so long that the scheduler would move all other goroutines to another thread. Waiting, deadlines and closing remain with
// package net. The race detector learns the order of events from package syscall, so its builds do without this.
type directSocket struct {
	net.Conn
	raw     syscall.RawConn
	in, out transfer
}

// transfer is one direction of a socket. Its arguments and results are fields, because a closure would be allocated for each call.
type transfer struct {
	mu      sync.Mutex
	attempt func(fd uintptr) (done bool)
	data    []byte
	moved   int
	errno   syscall.Errno
}

// maxDirect bounds what one direct call copies, because the garbage collector waits for it.
const maxDirect = 64 << 10

// direct returns a TCP connection as a directSocket, and any other as it is.
func direct(c net.Conn) net.Conn {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return c
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return c
	}
	s := &directSocket{Conn: c, raw: raw}
	s.in.attempt = func(fd uintptr) bool { return s.in.call(syscall.SYS_RECVFROM, fd, 0) != syscall.EAGAIN }
	s.out.attempt = func(fd uintptr) bool {
		return s.out.call(syscall.SYS_SENDTO, fd, syscall.MSG_NOSIGNAL) != syscall.EAGAIN
	}
	return s
}

func (t *transfer) call(number, fd, flags uintptr) syscall.Errno {
	for {
		//nolint:gosec // the kernel is given the length of the slice, and keeps no pointer
		n, _, errno := syscall.RawSyscall6(number, fd, uintptr(unsafe.Pointer(&t.data[0])), uintptr(len(t.data)), flags, 0, 0)
		if errno != syscall.EINTR {
			t.moved, t.errno = int(n), errno
			return errno
		}
	}
}

// move transfers some of data, which is not empty. The caller holds t.mu.
func (s *directSocket) move(t *transfer, op string, await func(syscall.RawConn, func(uintptr) bool) error, data []byte) (int, error) {
	t.data = data[:min(len(data), maxDirect)]
	err := await(s.raw, t.attempt)
	t.data = nil
	switch {
	case err != nil:
		return 0, err
	case t.errno != 0:
		return 0, &net.OpError{Op: op, Net: "tcp", Source: s.LocalAddr(), Addr: s.RemoteAddr(), Err: os.NewSyscallError(op, t.errno)}
	}
	return t.moved, nil
}

// Read implements net.Conn.
func (s *directSocket) Read(buffer []byte) (int, error) {
	if len(buffer) == 0 {
		return 0, nil
	}
	s.in.mu.Lock()
	defer s.in.mu.Unlock()
	n, err := s.move(&s.in, "read", syscall.RawConn.Read, buffer)
	if n == 0 && err == nil {
		return 0, io.EOF
	}
	return n, err
}

// Write implements net.Conn.
func (s *directSocket) Write(data []byte) (written int, err error) {
	s.out.mu.Lock()
	defer s.out.mu.Unlock()
	for written < len(data) && err == nil {
		var n int
		n, err = s.move(&s.out, "write", syscall.RawConn.Write, data[written:])
		written += n
	}
	return written, err
}
