//go:build clusters

package proxies_test

import (
	"net/http"
	"strings"
	"testing"
)

// websiteStaysInItsPath uses the website at /shop, whose server also runs the API at /trades.
func websiteStaysInItsPath(t *testing.T, s *stage) {
	v := s.visitor(t, visitorIP).signIn(s.backend+"/shop/", "alice")
	for way, headers := range map[string][]string{
		"cookie": {"Cookie", v.request("GET", s.backend+"/shop/", "").Header.Get("Cookie")},
		"token":  {"Authorization", "Bearer " + s.token(t, "alice")},
	} {
		for _, path := range []string{"/shop/", "/shop/20%25cashback", "/shop/v1...v2?next=/../a"} {
			if a := v.get(s.backend+path, headers...); a.told == nil {
				t.Errorf("%s with a %s: %v", path, way, a)
			}
		}

		// Traefik resolves some of these paths before it asks, and then passes the result on.
		for _, path := range []string{
			"/trades/admin/../../shop/", "/trades/admin/%2e%2e/%2e%2e/shop/", "/shop/..;/trades/admin",
			"/shop/%252e%252e/trades/admin",
		} {
			a := v.get(s.backend+path, headers...)
			if strings.Contains(a.told["PATH_INFO"], "trades") || (a.told == nil && a.status/100 != 4) {
				t.Errorf("%s with a %s: %v", path, way, a)
			}
		}

		a := v.get(s.backend+"/shop/", append(headers, "X-Original-URL", "/trades/admin")...)
		if a.status != http.StatusForbidden {
			t.Errorf("another path in a header, with a %s: %v", way, a)
		}
	}
}
