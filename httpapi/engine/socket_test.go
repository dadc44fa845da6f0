package engine

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

// socketPair returns the two ends of a TCP connection, the first as the API has it.
func socketPair(t *testing.T) (ours net.Conn, theirs *net.TCPConn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	dialed, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dialed.Close(); accepted.Close() })
	return direct(accepted), dialed.(*net.TCPConn)
}

// TestDirectSocketCarriesEverything sends more than the kernel's buffers hold, in both directions at once.
func TestDirectSocketCarriesEverything(t *testing.T) {
	ours, theirs := socketPair(t)
	sent := make([]byte, 16<<20)
	rand.Read(sent)
	go func() {
		io.CopyN(theirs, theirs, int64(len(sent)))
		theirs.CloseWrite()
	}()
	wrote := make(chan error, 1)
	go func() { _, err := ours.Write(sent); wrote <- err }()
	if back, err := io.ReadAll(ours); err != nil || !bytes.Equal(back, sent) {
		t.Errorf("%d of %d bytes came back, or others: %v", len(back), len(sent), err)
	}
	if err := <-wrote; err != nil {
		t.Error(err)
	}
}

// TestDirectSocketFailsAsAnyOther: fasthttp and crypto/tls decide by these errors.
func TestDirectSocketFailsAsAnyOther(t *testing.T) {
	ours, theirs := socketPair(t)
	one := make([]byte, 1)
	timedOut := func(what string, err error) {
		t.Helper()
		if network, ok := err.(net.Error); !ok || !network.Timeout() || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s ends with %v", what, err)
		}
	}
	ours.SetReadDeadline(time.Now().Add(time.Millisecond))
	_, err := ours.Read(one)
	timedOut("reading from a silent peer", err)
	ours.SetWriteDeadline(time.Now().Add(20 * time.Millisecond))
	_, err = ours.Write(make([]byte, 64<<20))
	timedOut("writing to a peer that does not read", err)

	ours.SetDeadline(time.Time{})
	theirs.Write([]byte("x"))
	if n, err := ours.Read(one); n != 1 || err != nil || one[0] != 'x' {
		t.Errorf("after a deadline, reading gives %q, %v", one[:n], err)
	}
	theirs.SetLinger(0)
	theirs.Close()
	if n, err := ours.Read(one); n != 0 || err == nil || err == io.EOF {
		t.Errorf("after a reset, reading gives %d, %v", n, err)
	}
	if n, err := ours.Write(one); n != 0 || err == nil {
		t.Errorf("after a reset, writing gives %d, %v", n, err)
	}

	ours, _ = socketPair(t)
	time.AfterFunc(time.Millisecond, func() { ours.Close() })
	if _, err := ours.Read(one); !errors.Is(err, net.ErrClosed) {
		t.Errorf("closing ends a read with %v", err)
	}
}
