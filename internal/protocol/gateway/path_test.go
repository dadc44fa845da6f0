package gateway

import (
	"net/url"
	"path"
	"strings"
	"testing"
)

var someOpenPaths = []string{"/api/", "/health"}

func TestOpenPathSpellings(t *testing.T) {
	for want, paths := range map[bool][]string{
		true: {"/health", "/api/", "/api/a/b.json", "/api/.well-known/a..b", "/api/group%2Fproject", "/api/100%25", "/api/caf%C3%A9", "/api/a;v=1", "/api//a", "/api/20%25cashback"},
		false: {
			"", "/", "/api", "/apis/", "/API/", "//api/", "/%61pi/", "/health/", "/healthz", "/health;a",
			"/api/..", "/api/./../a", "/api/%2e%2E/a", "/api/..%2Fa", "/api%2F../a", "/api/%252e%252e/a", "/api/%25252525252e/a", "/api/%%32%65%%32%65/a",
			"/api/..;a/b", "/api/..%3B/a", "/api/..%20/a", "/api/.../a", "/api/..%3F", "/api/..#", `/api/..\a`, "/api/%5C", "/api/.%09./a", "/api/%00",
			"/api/%c0%ae%c0%ae/a", "/api/%u002e%u002e/a", "/api/%EF%BC%8E%EF%BC%8E/a", "/api/‥/a", "/api/a%EF%BC%8F..%EF%BC%8F..",
		},
	} {
		for _, p := range paths {
			if IsOpenPath(someOpenPaths, []byte(p)) != want {
				t.Errorf("%q is open: %t", p, !want)
			}
		}
	}
}

// FuzzOpenPath: however often a server decodes an open path, it stays in its folder.
func FuzzOpenPath(f *testing.F) {
	for _, seed := range []string{"a/b", "%2e%2e/a", "a%2F..%2F..", "%25252e."} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, rest string) {
		read := "/api/" + rest
		if !IsOpenPath(someOpenPaths, []byte(read)) {
			return
		}

		for range 10 {
			if clean := path.Clean(strings.ReplaceAll(read, `\`, "/")); !strings.HasPrefix(clean+"/", "/api/") {
				t.Fatalf("%q is open, and can be read as %q", rest, clean)
			}
			if decoded, err := url.PathUnescape(read); err == nil {
				read = decoded
			}
		}
	})
}
