package engine

import (
	"bufio"
	"bytes"
	"testing"

	"github.com/valyala/fasthttp"
)

// FuzzPlainHead: what the short path takes for a request, fasthttp takes for the same request, which ends at the same byte. No
// beginning of it is a request.
func FuzzPlainHead(f *testing.F) {
	const post, get = "POST /i HTTP/1.1\r\nHost: a.test\r\n", "GET /v?scope=a+b&audience=https://x/ HTTP/1.1\r\nhost:[::1]:80\r\n"
	for _, more := range []string{
		"\r\n", "Content-Length: 0\r\n\r\n", "Content-Length: 003\r\n\r\nabcPOST", "Content-Length: +3\r\n\r\nabc",
		"Authorization:  Basic YTpi\r\nContent-Type: a/b; c\r\nAccept: */*\r\nX-Request-ID: 1\r\nConnection: keep-alive\r\nContent-Length: 1\r\n\r\nx",
		"Content-Length: 1\r\ncontent-length: 2\r\n\r\nab", "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "Content-Length : 1\r\n\r\na",
		"A: b\r\n c\r\n\r\n", "A: b\nContent-Length: 1\r\n\r\na", "A: b\rc\r\n\r\n", "A: 12345678\x7f12345678\r\n\r\n", "A:\r\n\r\n",
		"Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\n\r\n", "Origin: a\r\nX-Forwarded-Host:  b\r\nX-Forwarded-Uri: /c\r\n\r\n",
		"Connection: close\r\n\r\n", "traceparent: 1\r\n\r\n", "Expect: 100-continue\r\n\r\n", "Host: b.test\r\n\r\n", "Content_Length: 1\r\n\r\na",
	} {
		f.Add([]byte(post + more))
		f.Add([]byte(get + more))
	}

	routes := []shortRoute{{target: "POST /i", maxBody: maxForm}, {target: "GET /v"}}
	f.Fuzz(func(t *testing.T, text []byte) {
		var head plainHead
		if head.read(text, routes) != plainWhole || !validHost(head.values[fieldHost]) {
			return
		}

		size := head.size + head.length
		for _, n := range []int{head.size - 1, size - 1} {
			if new(plainHead).read(text[:n], routes) != plainSoFar {
				t.Errorf("the first %d bytes are not the beginning of a request", n)
			}
		}

		var req fasthttp.Request
		source := bytes.NewReader(text)
		reader := bufio.NewReaderSize(source, maxHeader)
		if err := req.Header.Read(reader); err != nil {
			t.Fatalf("fasthttp refuses the head: %v", err)
		}
		if err := req.ContinueReadBody(reader, maxForm, false); err != nil {
			t.Fatalf("fasthttp refuses the body: %v", err)
		}

		h := &req.Header
		if read := len(text) - source.Len() - reader.Buffered(); read != size || h.ConnectionClose() || req.MayContinue() || hasBlankInName(h.RawHeaders()) {
			t.Errorf("fasthttp reads %d bytes and not %d, or sees more in them", read, size)
		}

		h.SetNoDefaultContentType(true)
		for name, pair := range map[string][2][]byte{
			"target":        {[]byte(head.route.target), []byte(string(h.Method()) + " " + string(req.URI().PathOriginal()))},
			"query":         {head.query, req.URI().QueryString()},
			"body":          {text[head.size:size], req.Body()},
			"host":          {bytes.ToLower(head.values[fieldHost]), req.Host()},
			"content type":  {head.values[fieldContentType], h.ContentType()},
			"accept":        {head.values[fieldAccept], h.Peek("Accept")},
			"request id":    {head.values[fieldRequestID], h.Peek(headerRequestID)},
			"traceparent":   {head.values[fieldTraceparent], h.Peek("Traceparent")},
			"origin":        {head.values[fieldOrigin], h.Peek("Origin")},
			"site":          {head.values[fieldForwardedHost], h.Peek("X-Forwarded-Host")},
			"site's path":   {head.values[fieldForwardedURI], h.Peek("X-Forwarded-Uri")},
			"authorization": {head.values[fieldAuthorization], bytes.Join(h.PeekAll("Authorization"), []byte("\n"))},
		} {
			if !bytes.Equal(pair[0], pair[1]) {
				t.Errorf("the %s is %q, and for fasthttp %q", name, pair[0], pair[1])
			}
		}
	})
}

func TestPrintable(t *testing.T) {
	for at := range 84 {
		for c := range 256 {
			text, want := bytes.Repeat([]byte(" ~"), 42), 84
			if text[at] = byte(c); c < ' ' || c > '~' {
				want = at
			}
			if got := Printable(text); got != want {
				t.Fatalf("with %#x at %d, %d bytes are printable", c, at, got)
			}
		}
	}
}
