package engine

import (
	"crypto/tls"
	"net"
	"time"

	"github.com/valyala/fasthttp"
)

// shortListener puts the short path under fasthttp.
type shortListener struct {
	net.Listener
	server *Server
}

// Accept implements net.Listener.
func (l shortListener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}

	c := &shortConn{Conn: accepted, server: l.server}
	if secure, ok := accepted.(handshaker); ok {
		c.secure = true
		return shortTLSConn{c, secure}, nil
	}
	return c, nil
}

// handshaker is the interface by which fasthttp recognizes a TLS connection.
type handshaker interface {
	Handshake() error
	ConnectionState() tls.ConnectionState
}

type shortTLSConn struct {
	*shortConn
	handshaker
}

// shortConn serves requests inside Read while fasthttp waits for the next one. Read returns the bytes of the first request that it can't
// serve. fasthttp still owns the connection: it does the handshake, reads the first request and closes the connection. Only the reading
// goroutine may use the fields.
type shortConn struct {
	net.Conn
	server *Server
	secure bool

	idle     bool      // fasthttp waits for the first byte of a request, and has none in its buffer
	armed    time.Time // when send last set the deadlines; zero if they have been replaced since
	host     string    // the last Host header that was accepted
	allowed  []string  // the allowed hosts at that time
	clientID string    // the last client ID presented, so that the next request need not allocate a string

	checks *checkCounts // nil before the first token check
}

// NetConn returns the underlying connection.
func (c *shortConn) NetConn() net.Conn { return c.Conn }

// shortConnOf returns nil for a connection without a short path.
func shortConnOf(c net.Conn) *shortConn {
	if secure, ok := c.(shortTLSConn); ok {
		return secure.shortConn
	}
	short, _ := c.(*shortConn)
	return short
}

// followState is a ConnState hook that tells a shortConn whether fasthttp is waiting for a new request.
func followState(c net.Conn, state fasthttp.ConnState) {
	if short := shortConnOf(c); short != nil && (state == fasthttp.StateIdle || state == fasthttp.StateActive) {
		short.idle, short.armed = state == fasthttp.StateIdle, time.Time{}
	}
}

const (
	// restWithin is how long the short path waits for the rest of a request, which many clients send in two pieces. Slower ones are left
	// to fasthttp and its deadline.
	restWithin = 20 * time.Millisecond
	// rearmAfter is how long the deadlines are reused, so that they need not be set for each request. They may
	// therefore expire that much early.
	rearmAfter = time.Second
)

// Read implements net.Conn.
func (c *shortConn) Read(buffer []byte) (int, error) {
	if !c.idle {
		return c.Conn.Read(buffer)
	}

	var head plainHead
	for have := 0; ; {
		if have == 0 {
			var err error
			if have, err = c.Conn.Read(buffer); have == 0 || err != nil {
				return have, err
			}
		}

		found := head.read(buffer[:have], c.server.short)
		if found == plainSoFar {
			have, found = c.readRest(&head, buffer, have)
		}
		if found != plainWhole {
			return have, nil
		}

		size := head.size + head.length
		answered, err := c.answer(&head, buffer[head.size:size])
		switch {
		case err != nil:
			return 0, err
		case !answered:
			return have, nil
		}

		c.countCheck(head.route.Route, c.clientID)
		have = copy(buffer, buffer[size:have])
	}
}

// readRest reads the rest of a partial request. It drops errors, because fasthttp's next read hits them again, except for the timeout.
func (c *shortConn) readRest(head *plainHead, buffer []byte, have int) (int, plainness) {
	c.armed = time.Time{}
	err := c.SetReadDeadline(time.Now().Add(restWithin))
	found := plainSoFar
	for found == plainSoFar && err == nil && have < len(buffer) {
		var n int
		n, err = c.Conn.Read(buffer[have:])
		have += n
		found = head.read(buffer[:have], c.server.short)
	}
	return have, found
}

// send writes an answer under the deadlines that fasthttp would set.
func (c *shortConn) send(answer []byte, now time.Time) error {
	if c.armed.IsZero() || now.Sub(c.armed) > rearmAfter {
		c.armed = now
		if err := c.SetWriteDeadline(now.Add(writeTimeout)); err != nil {
			return err
		}
		if err := c.SetReadDeadline(now.Add(idleTimeout)); err != nil {
			return err
		}
	}

	_, err := c.Write(answer)
	return err
}
