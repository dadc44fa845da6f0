package httpapi_test

import (
	"encoding/base64"
	"fmt"
	"maps"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/valyala/fasthttp"
	"golang.org/x/crypto/scrypt"

	"github.com/keystone-auth/keystone/httpapi"
)

// TestAnonymousRequestsAreCheap: whatever somebody without credentials sends, reading and refusing it costs less of a
// processor than one password hash, which is the unit in which limits and queues are thought out. It is the time of the
// thread that counts, so other work on the machine does not.
func TestAnonymousRequestsAreCheap(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("asks Linux for the time of a thread")
	}

	s := newStack(t)
	budget := threadTime(func() { // scrypt, for it runs on the caller's thread
		_, err := scrypt.Key([]byte("password"), []byte("some salt"), 1<<15, 8, 1, 32)
		must(t, err)
	})
	forAll := worstRequests()
	for _, r := range httpapi.Routes() {
		requests := worstPasswords(r)
		maps.Copy(requests, forAll)
		for name, c := range requests {
			took := threadTime(func() { s.server.Handle(c.to(r)) })
			for range 2 { // an answer that is made once and kept costs nothing later, and noise is not there each time
				if took > budget {
					took = min(took, threadTime(func() { s.server.Handle(c.to(r)) }))
				}
			}

			if took > budget {
				t.Errorf("%s %s, %s: %v of a processor, and may take %v", r.Method, r.Path, name, took, budget)
			}
		}
	}
}

// threadTime is how much of a processor f takes on this thread.
func threadTime(f func()) time.Duration {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	const rusageThread = 1
	used := func() time.Duration {
		var u syscall.Rusage
		_ = syscall.Getrusage(rusageThread, &u)
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}

	before := used()
	f()
	return used() - before
}

const jsonType, formType = "application/json", "application/x-www-form-urlencoded"

type worstRequest struct{ contentType, authorization, body string }

// to is the request as it reaches a route.
func (c worstRequest) to(r httpapi.RouteInfo) *fasthttp.RequestCtx {
	var req fasthttp.Request
	req.Header.SetMethod(r.Method)
	req.SetRequestURI(strings.NewReplacer("{id}", strings.Repeat("%C3%A9", 300), "{file}", strings.Repeat("../", 300)).Replace(r.Path) + "?search=" + strings.Repeat("%25", 500))
	req.Header.SetHost("keystone.test")
	req.Header.SetContentType(c.contentType)

	if c.authorization != "" {
		req.Header.Set("Authorization", c.authorization)
	}

	req.Header.Set("X-Forwarded-For", strings.Repeat("10.0.0.1, ", 500))
	req.Header.Set("Forwarded", strings.Repeat(`for="[::1]", `, 500))
	req.SetBodyString(c.body)
	ctx := new(fasthttp.RequestCtx)
	ctx.Init(&req, nil, nil)
	return ctx
}

// worstRequests are the most laborious ones that a route reads to the end.
func worstRequests() map[string]worstRequest {
	part := func(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }
	jwt := part(`{"alg":"ES256","kid":"`+strings.Repeat("k", 2000)+`"}`) + "." + part(`{"scope":"`+strings.Repeat("read:x ", 1000)+`"}`) + "." + part(strings.Repeat("s", 64))
	return map[string]worstRequest{
		"a long JWT":               {"", "Bearer " + jwt, ""},
		"a long Basic header":      {formType, "Basic " + base64.StdEncoding.EncodeToString([]byte(strings.Repeat("%C3%A9", 1500)+":"+strings.Repeat("%25", 500))), "token=x"},
		"many parameters":          {formType, "", manyParameters(30_000)},
		"many escaped parameters":  {formType, "", "%41=%42&" + manyParameters(30_000)},
		"deep JSON":                {jsonType, "", `{"x":` + strings.Repeat("[", 15_000) + strings.Repeat("]", 15_000) + "}"},
		"many members":             {jsonType, "", manyMembers(30_000)},
		"many numbers with digits": {jsonType, "", `{"x":[` + strings.Repeat("1e-300,", 4000) + "1]}"},
	}
}

// worstPasswords are the further ones for a route that judges a password.
func worstPasswords(r httpapi.RouteInfo) map[string]worstRequest {
	all := map[string]worstRequest{}
	if !strings.HasSuffix(r.Path, "/register") && !strings.HasSuffix(r.Path, "/confirm") {
		return all
	}

	for name, password := range map[string]string{
		"look-alikes": strings.Repeat("4@8({[<3", 16), "substitutions": strings.Repeat("P@$$w0rd1!", 13)[:128], "accents": strings.Repeat("aÜ1!e\u0301\u0323\u0307", 15), "keys": strings.Repeat("qWe1!", 25),
		"i and l": strings.Repeat("1!lI|", 25),
	} {
		all["a password of "+name] = worstRequest{jsonType, "", fmt.Sprintf(
			`{"username":"%s","email":"%s@%s.example","password":%q,"new_password":%q,"token":"kst_%s","bio":%q}`,
			strings.Repeat("a.", 24)+"a", strings.Repeat("a.", 30)+"a", strings.Repeat("b-", 30)+"b", password, password, strings.Repeat("t", 49), strings.Repeat("e\u0301\u0323\u0307", 2500))}
	}
	return all
}

func manyParameters(bytes int) string {
	var b strings.Builder
	for i := 0; b.Len() < bytes; i++ {
		fmt.Fprintf(&b, "%x=&", i)
	}
	return b.String()
}

func manyMembers(bytes int) string {
	var b strings.Builder
	b.WriteString(`{"a":1`)
	for i := 0; b.Len() < bytes; i++ {
		fmt.Fprintf(&b, `,"%x":1`, i)
	}
	return b.String() + "}"
}
