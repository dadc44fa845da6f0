package engine

import (
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Body size limits. Routes that need no credentials accept only as much as real clients send.
const (
	maxForm        = 32 << 10  // token requests: the longest token that fits into a header, twice
	maxDefaultBody = 128 << 10 // accounts: a biography of 10,000 characters, all of them escaped
	MaxChecksBody  = 512 << 10 // a thousand questions about permissions, or a hundred tokens
	MaxAdminBody   = 1 << 20   // administration
	MaxImportBody  = 32 << 20  // a batch of an import
)

// maxBody returns the size limit for the route's request body.
func (rt *Route) maxBody() int {
	if rt.BodyLimit == 0 && (rt.Body == BodyOAuth || rt.Body == BodyForm || rt.Body == BodyOpenJSON) {
		return maxForm
	}
	return cmp.Or(rt.BodyLimit, maxDefaultBody)
}

const (
	// initialBodyBuffer is the initial size of a body buffer.
	initialBodyBuffer = 4 << 10
	// maxReusedBuffer is the largest buffer that is reused for the next request.
	maxReusedBuffer = 32 << 10
	// largeBodyWithin is the read timeout for large bodies, which need more than ten seconds on a slow link.
	largeBodyWithin = time.Minute
	// defaultBodyMemory is the default for Config.BodyMemory.
	defaultBodyMemory = 64 << 20
)

// readLater makes fasthttp call the handler after the headers and the first byte of a large body. By default it waits for 8 KiB, which a
// client that should be refused may never send.
func readLater(h *fasthttp.RequestHeader) fasthttp.RequestConfig {
	if h.ContentLength() > initialBodyBuffer {
		return fasthttp.RequestConfig{MaxRequestBodySize: 1}
	}
	return fasthttp.RequestConfig{}
}

// bodyRoom tracks the memory allocated for request bodies. Reused buffers don't count.
type bodyRoom struct {
	most int64
	used atomic.Int64
}

// take reserves memory for a growing body. It always succeeds if no other body holds any.
func (r *bodyRoom) take(from, to int) bool {
	more := int64(to - from)
	if used := r.used.Add(more); used > r.most && used > int64(to) {
		r.used.Add(-more)
		return false
	}
	return true
}

// Body reads the request body on first use, which for most routes is after authentication. The buffer grows as data arrives, so a request
// that only announces a large body costs nothing.
func (x *Exchange) Body() ([]byte, error) {
	stream := x.HTTP.RequestBodyStream()
	if stream == nil {
		return x.HTTP.PostBody(), nil // there is no body, or it has been read already
	}

	most, length := x.maxBody, x.HTTP.Request.Header.ContentLength() // negative if the body is chunked
	if length > most {
		return nil, x.tooLarge(stream)
	}
	if most > MaxAdminBody {
		_ = x.HTTP.Conn().SetReadDeadline(time.Now().Add(largeBodyWithin)) // if this fails, so does the next read
	}

	text := x.sent[:0]
	for {
		if len(text) == cap(text) {
			grown := min(max(initialBodyBuffer, 2*cap(text)), most+1)
			if grown > maxReusedBuffer && grown < largeBuffer && most >= largeBuffer {
				grown = largeBuffer
			}
			if !x.room.take(x.counted, grown) {
				return nil, iam.Unavailable(time.Second, "This node is receiving too many large requests at once. Try again in a moment.")
			}

			x.counted = grown
			text = x.grow(text, grown)
		}

		n, err := stream.Read(text[len(text):cap(text)])
		text = text[:len(text)+n]
		switch {
		case len(text) > most:
			return nil, x.tooLarge(stream)
		case errors.Is(err, io.EOF):
			if length >= 0 && len(text) != length {
				return nil, iam.Errorf(iam.InvalidRequest, "The body is shorter than its Content-Length says.")
			}
			if cap(text) <= maxReusedBuffer {
				x.sent = text
			}
			if x.Route.Held && x.counted <= initialBodyBuffer { // thousands of long polls may wait, and the connection limit bounds them
				x.room.used.Add(-int64(x.counted))
				x.counted = 0
			}
			x.HTTP.Request.SetBodyRaw(text)
			return text, nil
		case err != nil:
			return nil, unreadableBody(err)
		}
	}
}

// ArrivedBody returns the body if that needs no waiting: if it has been read, or was small enough to come with the head.
func (x *Exchange) ArrivedBody() (body []byte, arrived bool) {
	length := x.HTTP.Request.Header.ContentLength()
	if x.HTTP.RequestBodyStream() != nil && (length < 0 || length > initialBodyBuffer) {
		return nil, false
	}

	body, err := x.Body()
	return body, err == nil
}

// grow copies the received part of a body into a larger buffer.
func (x *Exchange) grow(text []byte, size int) []byte {
	if size != largeBuffer {
		return append(make([]byte, 0, size), text...)
	}
	x.sent, x.large = text, largeBuffers.Get().(*[largeBuffer]byte)
	return append(x.large[:0], text...)
}

// tooLarge drains the body before refusing it. Otherwise a client that is still sending would get a connection reset, not the error.
func (x *Exchange) tooLarge(rest io.Reader) error {
	x.drain(rest)
	unit, most := "KiB", x.maxBody>>10
	if most >= 1<<10 {
		unit, most = "MiB", most>>10
	}
	return iam.Errorf(iam.PayloadTooLarge, "The body is larger than the %d %s that this path accepts.", most, unit)
}

func unreadableBody(err error) error {
	var network net.Error
	if errors.Is(err, os.ErrDeadlineExceeded) || errors.As(err, &network) && network.Timeout() {
		return iam.Errorf(iam.InvalidRequest, "The body did not arrive in time.")
	}
	return iam.Errorf(iam.InvalidRequest, "The body could not be read.")
}

// drain reads and discards the rest of a body that the client is still sending.
func (x *Exchange) drain(rest io.Reader) {
	const most, pause, within = 32 << 20, 200 * time.Millisecond, 5 * time.Second
	conn, buffer := x.HTTP.Conn(), make([]byte, 8<<10)
	deadline := time.Now().Add(within)
	for read := 0; read < most && time.Now().Before(deadline); {
		if conn.SetReadDeadline(time.Now().Add(pause)) != nil {
			return
		}

		n, err := rest.Read(buffer)
		if err != nil {
			return
		}

		read += n
	}
}

// maxAutoDrain is how much of an unread body fasthttp itself reads before it closes the connection.
const maxAutoDrain = 256 << 10

// drainUnreadBody reads the rest of a large body that was refused unread, for the reason that tooLarge gives.
func (x *Exchange) drainUnreadBody() {
	if rest := x.HTTP.RequestBodyStream(); rest != nil && x.HTTP.Request.Header.ContentLength() > maxAutoDrain {
		x.drain(rest)
	}
}

// releaseBody frees the memory of the request body. It returns the buffer that the next request may reuse, or nil.
func (x *Exchange) releaseBody() []byte {
	if x.counted > 0 {
		x.room.used.Add(-int64(x.counted))
	}
	if x.large != nil {
		largeBuffers.Put(x.large)
	}
	if cap(x.sent) > maxReusedBuffer {
		return nil
	}
	return x.sent[:0]
}
