package bench

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"
)

// answerTimeout is how long a request may take before it counts as an error.
const answerTimeout = 10 * time.Second

// longestIdle is how long an idle connection may be reused. A node closes it after two minutes, which must not count as an error.
const longestIdle = time.Minute

// request is one HTTP request, whichever node it goes to.
type request struct {
	method, path  string
	authorization string // the header's value; none if empty
	headers       string // further ones, each preceded by CRLF
	body          string // a form, or JSON if it begins with a brace; none if empty
	token         string // follows the body, or the authorization if there is no body
}

// appendTo appends the request in wire format. It is written by hand for speed, because the load generator usually competes with the server
// for the same processors.
func (r *request) appendTo(b []byte, to *node) []byte {
	b = append(append(append(b, r.method...), ' '), r.path...)
	b = append(append(append(b, " HTTP/1.1\r\nHost: "...), to.host...), to.headers...)
	b = append(b, r.headers...)
	if r.authorization != "" {
		b = append(append(b, "\r\nAuthorization: "...), r.authorization...)
	}
	if r.body == "" {
		return append(append(b, r.token...), "\r\n\r\n"...)
	}

	content := "application/x-www-form-urlencoded"
	if r.body[0] == '{' {
		content = "application/json"
	}

	b = append(append(b, "\r\nContent-Type: "...), content...)
	b = append(b, "\r\nContent-Length: "...)
	b = strconv.AppendInt(b, int64(len(r.body)+len(r.token)), 10)
	return append(append(append(b, "\r\n\r\n"...), r.body...), r.token...)
}

// node is where requests go.
type node struct {
	url     string
	address string // host:port
	inside  string // dialed instead of address, if set
	host    string // as in the Host header
	headers string // extra headers, each preceded by CRLF
	secure  *tls.Config
}

func parseNode(text string, roots *x509.CertPool) (node, error) {
	u, err := url.Parse(text)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return node{}, fmt.Errorf("%q is not a valid node address: use a URL such as http://127.0.0.1:8000", text)
	}

	n := node{url: u.Scheme + "://" + u.Host, host: u.Host, address: u.Host}
	port := "80"
	if u.Scheme == "https" {
		port = "443"
		n.secure = &tls.Config{ServerName: u.Hostname(), RootCAs: roots, MinVersion: tls.VersionTLS12}
	}
	if u.Port() == "" {
		n.address = net.JoinHostPort(u.Hostname(), port)
	}
	return n, nil
}

// conn is one connection to a node. After an error it goes to the next node, as a client behind a load
// balancer would.
type conn struct {
	nodes    []node
	at       int // in nodes
	net      net.Conn
	read     *bufio.Reader
	write    []byte
	response fasthttp.Response
	used     time.Time
	timeout  time.Duration // zero: answerTimeout
}

func newConn(nodes []node, at int) *conn {
	return &conn{nodes: nodes, at: at % len(nodes)}
}

// do sends a request and returns the response. The body is valid only until the next request.
func (c *conn) do(ctx context.Context, r *request) (status int, body []byte, err error) {
	now := time.Now()
	if now.Sub(c.used) > longestIdle {
		c.close()
	}

	c.used = now
	if c.net == nil {
		if err := c.dial(ctx); err != nil {
			c.leave()
			return 0, nil, err
		}
	}

	c.write = r.appendTo(c.write[:0], &c.nodes[c.at])
	if err = c.net.SetDeadline(now.Add(cmp.Or(c.timeout, answerTimeout))); err == nil {
		_, err = c.net.Write(c.write)
	}
	if err == nil {
		status, body, err = c.receive()
	}
	if err != nil {
		c.leave()
		return 0, nil, err
	}
	return status, body, nil
}

// readBuffer is large enough for a typical response, including its headers.
const readBuffer = 8 << 10

// maxBody limits the size of a response's body.
const maxBody = 1 << 20

// receive reads a response. It parses only the headers that it needs, because fasthttp's parsing of all headers costs a fifth of the load
// generator's time. Unusual responses are left to fasthttp.
func (c *conn) receive() (status int, body []byte, err error) {
	head, err := c.head()
	if err != nil {
		return 0, nil, err
	}

	status, length, plain := readHead(head)
	if !plain || len(head)+length > readBuffer {
		if err := c.response.ReadLimitBody(c.read, maxBody); err != nil {
			return 0, nil, err
		}
		if c.response.ConnectionClose() {
			c.close()
		}
		return c.response.StatusCode(), c.response.Body(), nil
	}

	all, err := c.read.Peek(len(head) + length)
	if err != nil {
		return 0, nil, err
	}

	_, err = c.read.Discard(len(all)) // the bytes stay valid until the next read
	return status, all[len(head):], err
}

// head returns the status line and the headers without consuming them.
func (c *conn) head() ([]byte, error) {
	for n := 1; ; n = c.read.Buffered() + 1 {
		if _, err := c.read.Peek(n); err != nil {
			return nil, err
		}

		have, _ := c.read.Peek(c.read.Buffered())
		if end := bytes.Index(have, []byte("\r\n\r\n")); end >= 0 {
			return have[:end+4], nil
		}
	}
}

// readHead parses the status and body length of an HTTP/1.1 response. plain is false if the response needs the full parser, for example
// because it has no Content-Length or may close the connection.
func readHead(head []byte) (status, length int, plain bool) {
	if len(head) < len("HTTP/1.1 200") || !bytes.HasPrefix(head, []byte("HTTP/1.1 ")) {
		return 0, 0, false
	}

	status, err := strconv.Atoi(string(head[9:12]))
	if err != nil || status < 200 || status == 204 || status == 304 {
		return 0, 0, false
	}

	length = -1
	for rest := head; len(rest) > 2; {
		var line []byte
		line, rest, _ = bytes.Cut(rest, []byte("\r\n"))
		if len(line) == 0 || (line[0]|0x20 != 'c' && line[0]|0x20 != 't') {
			continue
		}

		name, value, _ := bytes.Cut(line, []byte(":"))
		switch {
		case bytes.EqualFold(name, []byte("Content-Length")):
			if length, err = strconv.Atoi(string(bytes.TrimSpace(value))); err != nil || length < 0 {
				return 0, 0, false
			}
		case bytes.EqualFold(name, []byte("Connection")), bytes.EqualFold(name, []byte("Transfer-Encoding")):
			return 0, 0, false
		}
	}
	return status, length, length >= 0
}

func (c *conn) dial(ctx context.Context) (err error) {
	n := &c.nodes[c.at]
	address := cmp.Or(n.inside, n.address)
	d := net.Dialer{Timeout: cmp.Or(c.timeout, answerTimeout)}
	if n.secure != nil {
		c.net, err = (&tls.Dialer{NetDialer: &d, Config: n.secure}).DialContext(ctx, "tcp", address)
	} else {
		c.net, err = d.DialContext(ctx, "tcp", address)
	}

	if err != nil {
		c.net = nil
		return err
	}

	c.read = bufio.NewReaderSize(c.net, readBuffer)
	return nil
}

// leave closes the connection and switches to the next node.
func (c *conn) leave() {
	c.close()
	c.at = (c.at + 1) % len(c.nodes)
}

func (c *conn) close() {
	if c.net != nil {
		_ = c.net.Close()
		c.net = nil
	}
}

// kindOf classifies a network error. It omits addresses, so that similar errors are counted together.
func kindOf(err error) string {
	var timeout net.Error
	var op *net.OpError
	switch {
	case errors.As(err, &timeout) && timeout.Timeout():
		return kindTimedOut
	case errors.As(err, &op) && op.Op == "dial":
		return "connection refused"
	}
	return "connection broken"
}
