package gateway

import (
	"net/url"
	"slices"
	"strings"
	"testing"
)

func TestPathsOfWebsites(t *testing.T) {
	for _, c := range []struct {
		passesAlone, passesShared bool
		uris                      []string
	}{
		{true, true, []string{
			"", "/", "/wiki/page?next=/../x", "/wiki/a..b", "/wiki/v1...v2", "/wiki/...", "/wiki/%E2%80%A6", "/wiki/./a",
			"/wiki/..hidden", "/wiki//a", "/wiki/100%", "/wiki/20%25cashback", "/wiki/50%25used", "/wiki/caf%E9",
			"/wiki/C:%5CWindows", "/wiki/a%0Ab", "/wiki/a%2Fb;c",
		}},
		{true, false, []string{"//wiki/trades", `/\wiki/trades`}},
		{false, false, []string{
			"/trades/../wiki", "/wiki/..", "/wiki/..?a", "/wiki/%2e%2E/trades", "/wiki/.%2e/trades", "/wiki/..%2ftrades",
			"/wiki/%252e%252e/trades", "/wiki/..;x/trades", "/wiki/..%3B/trades", `/wiki/..\trades`, "/wiki/..%5ctrades",
			"/wiki/..%00/trades", "/wiki/..%20/trades", "/wiki/.%09./trades", "/wiki/%c0%ae%c0%ae/trades",
			"/wiki/%u002e%u002E/trades", "/wiki/%EF%BC%8E%EF%BC%8E/trades", "/wiki/‥/trades", "/wiki/%E9/../../trades",
		}},
	} {
		for _, uri := range c.uris {
			alone, shared := Visit{URI: []byte(uri)}.Check(), Visit{URI: []byte(uri), SharesServer: true}.Check()
			if (alone == nil) != c.passesAlone || (shared == nil) != c.passesShared {
				t.Errorf("%s: %v on its own server, and %v on a shared one", uri, alone, shared)
			}
		}
	}
}

// FuzzPathsOfWebsites: no path passes in which a server that decodes once finds the segment "..".
func FuzzPathsOfWebsites(f *testing.F) {
	for _, seed := range []string{"/wiki/a..b", "/wiki/%2e%2e/a", "/%25/..%2f"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, uri string) {
		passes := Visit{URI: []byte(uri)}.Check() == nil
		path, _, _ := strings.Cut(uri, "?")
		decoded, _ := url.PathUnescape(path)
		if passes && slices.Contains(strings.Split(path+"/"+decoded, "/"), "..") {
			t.Errorf("%q passes", uri)
		}
	})
}
