package httpapi_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi"
)

// randomRequests builds checks from parts that are mostly right, so that many get as far as the last rule.
type randomRequests struct {
	*rand.Rand
	tokens, cookies, callers []string
}

// pick returns the first choice half of the time.
func (r randomRequests) pick(choices ...string) string {
	if r.IntN(2) == 0 {
		return choices[0]
	}
	return choices[r.IntN(len(choices))]
}

// rarely returns nothing most of the time.
func (r randomRequests) rarely(choices ...string) string {
	if r.IntN(8) > 0 {
		return ""
	}
	return choices[r.IntN(len(choices))]
}

// shuffled drops the empty parts. A part can have several lines.
func (r randomRequests) shuffled(parts ...string) []string {
	r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	return slices.DeleteFunc(parts, func(part string) bool { return part == "" })
}

func (r randomRequests) commonHeaders() []string {
	return []string{
		r.pick("", "Origin: https://wiki.example", "Origin: https://app.example", "Origin: https://blog.example", "Origin: null"),
		r.rarely("Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAEAAEAA", "Connection: keep-alive",
			"Connection: Upgrade\r\nUpgrade: websocket", "Upgrade: h2c"),
	}
}

func (r randomRequests) verify() string {
	query := r.shuffled(
		r.pick("application=wiki", "application=blog", "application=demo", "application=none", "application=", ""),
		r.pick("mode=forward", "mode=check", "mode=check", "", "mode=explain", "mode=", "mode=other"),
		r.rarely("scope=read:profile", "scope=admin:users", "scope=", "scope=+", "scope=read:profile&scope=none"),
		r.rarely("audience=wiki", "audience=keystone-auth", "audience=", "audience=keystone-auth&audience=none"),
		r.rarely("tokens=ignore", "tokens=ignore", "tokens=other"),
		r.pick("", "header_kib=16", "header_kib=16", "header_kib=3", "header_kib=17", "header_kib="),
		r.rarely("application=blog", "mode=check", "unknown=1"),
	)

	cookie := r.pick(r.cookies...)
	name, value, _ := strings.Cut(cookie, "=")
	bearer := "Authorization: Bearer " + r.pick(r.tokens...)
	headers := append(r.commonHeaders(),
		r.pick("", bearer, bearer, bearer, bearer, r.pick(r.callers...)),
		r.pick("Cookie: "+cookie, "", "Cookie: a=b;"+cookie+" ; c", "Cookie: "+name+"=old; "+cookie, "Cookie: "+cookie+"; "+name+"=old",
			"Cookie: "+name+`="`+value+`"`, "Cookie: "+name+`=a\b; `+cookie, "Cookie: a=b\r\nCookie: "+cookie),
		r.pick(wikiHost, wikiHost, "X-Forwarded-Host: WIKI.example:443", "X-Forwarded-Host: blog.example", ""),
		r.pick("X-Forwarded-Proto: https", "X-Forwarded-Proto: http", ""),
		r.pick("X-Forwarded-Uri: /page", "X-Forwarded-Uri: /team/news", "X-Forwarded-Uri: /open/a", "X-Forwarded-Uri: /open/a", "",
			"X-Forwarded-Uri: /open/../page", "X-Forwarded-Uri: /.keystone/logout", "X-Forwarded-Uri: /?tokens=ignore"),
		r.rarely("X-Original-URL: /page", "X-Rewrite-Url: /page", "Script-Name: /open", "PATH_INFO: /page", "X-Forwarded-Uri: /open/b"),
		r.rarely("X-Auth-Roles: admin", "X-Auth-Claim-Desk: 7", "X-Required-Scope: admin:users", "X-Required-Application: blog",
			"Keystone-Header-KiB: 16", "X-Forwarded-Method: POST"),
	)
	return wire(verifying+"?"+strings.Join(query, "&"), "", r.shuffled(headers...)...)
}

func (r randomRequests) introspect() string {
	fields := r.shuffled(
		`"token":`+r.pick("", " ")+`"`+r.pick(r.tokens...)+`"`,
		r.pick(`"token_type_hint":"access_token"`, "", `"token_type_hint": null`, `"token_type_hint":"refresh_token"`, `"token_type_hint":1`),
		r.rarely(`"client_id":"blog"`, `"client_secret":"wrong"`, `"unknown":1`, `"token":"a.b.c"`, `"Token":"a.b.c"`),
	)

	body := "{" + strings.Join(fields, r.pick(",", ", ", ",\n")) + "}" + r.rarely("\n", "x", "}")
	headers := append(r.commonHeaders(), r.pick(r.callers...), r.pick(jsonHeader, jsonHeader+"; charset=utf-8", formHeader))
	return wire("POST "+v1+"/auth/introspect", body, r.shuffled(headers...)...)
}

// TestShortPathAgreesOnRandomRequests repeats the same requests after each change. The short path answers first, while
// the caches are still those from before the change.
func TestShortPathAgreesOnRandomRequests(t *testing.T) {
	for seed, origins := range [][]string{{}, {"https://app.example", "https://wiki.example"}} {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := newShortStack(t, false, func(c *httpapi.Config) { c.AllowedOrigins = origins })
			requests := s.makeRandomRequests(uint64(seed), 400)

			for _, change := range []call{
				patch("/admin/clients/wiki", `{"open_paths":["/open/"]}`),
				patch("/admin/users/alice", `{"attributes":{"floor":"2, left"}}`),
				post("/auth/revoke", `{"token":"`+s.service.AccessToken+`"}`),
				patch("/admin/clients/wiki", `{"claims":null}`),
				remove("/admin/users/alice/sessions"),
				patch("/admin/users/alice", `{"roles":["user"]}`),
				patch("/admin/clients/wiki", `{"is_active":false}`),
			} {
				s.operate(change)
				s.agreeOnAll(requests)
				if short := s.agreeOnAll(requests); short < len(requests)/20 {
					t.Errorf("after %s %s, the short path answers only %d requests", change.path, change.json, short)
				}
			}
		})
	}
}

func (s *shortStack) makeRandomRequests(seed uint64, count int) (requests []string) {
	browser := s.behindProxy().Open("https://blog.example/team/news")
	s.operate(patch("/admin/clients/wiki", `{"claims":{"desk":{"value":"7"},"floor":{"from":"attributes.floor"}}}`))
	portal := s.makeClient(`{"client_id":"portal","name":"Portal","audiences":["wiki"],"claims":{"mail":{"from":"email"}}}`)
	key := decoded[api.APIKey](s.t, s.do(s.operator, post("/admin/users/alice/api-keys", `{"name":"script"}`))).Key

	r := randomRequests{
		Rand: rand.New(rand.NewPCG(seed, 0)),
		tokens: []string{
			s.user.AccessToken, s.other.AccessToken, s.admin.AccessToken, s.service.AccessToken,
			s.aliceThrough(portal), s.serviceToken(portal).AccessToken, key, "a.b.c",
		},
		cookies: []string{siteCookie(browser, wikiPage).String(), siteCookie(browser, "https://blog.example/team/").String()},
		callers: []string{basicHeader(s.client), basicHeader(portal), bearerHeader(s.service), bearerHeader(s.user)},
	}

	for range count / 4 {
		requests = append(requests, r.verify(), r.verify(), r.verify(), r.introspect())
	}
	return requests
}

// agreeOnAll returns how many of the requests the short path has answered.
func (s *shortStack) agreeOnAll(requests []string) (short int) {
	l := s.open()
	for _, request := range requests {
		s.off.Store(false)
		before := s.general.Load()
		got := timeless(s.t, l.ask(request))
		if got.status != 200 || s.general.Load() != before {
			continue
		}

		short++
		s.off.Store(true)
		if want := timeless(s.t, l.ask(request)); !reflect.DeepEqual(got, want) {
			s.t.Fatalf("%s\nshort   %v\ngeneral %v", request, got, want)
		}
	}
	return short
}
