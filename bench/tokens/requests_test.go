//go:build system

package tokens_test

import (
	"bytes"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

const (
	website     = "wiki"
	websiteHost = "wiki.example"
)

// signTokens adds so many people, and returns an access token for each.
func (c *company) signTokens(b *testing.B, people int) []string {
	issued, _ := c.refreshAll(b, c.FillSome(people, 1, c.shop.ClientID))
	return c.SignTokensLike(issued[0], people)
}

// requests returns people who send what write puts into a request. An answer must have the status 200 and contain want.
func (c *company) requests(b *testing.B, people int, url, want string, write func(r *fasthttp.Request, person int)) testbench.Load {
	var senders []testbench.Sender
	for range connections {
		conn := &fasthttp.Client{TLSConfig: &tls.Config{RootCAs: c.Roots}, MaxIdleConnDuration: time.Minute}
		b.Cleanup(conn.CloseIdleConnections)
		request, answer := new(fasthttp.Request), new(fasthttp.Response)
		senders = append(senders, func(person int) error {
			request.Reset()
			request.SetRequestURI(url)
			write(request, person)
			err := conn.Do(request, answer)
			if err == nil && (answer.StatusCode() != fasthttp.StatusOK || !bytes.Contains(answer.Body(), []byte(want))) {
				return fmt.Errorf("status %d: %s", answer.StatusCode(), answer.Body())
			}
			return err
		})
	}
	return testbench.Load{Cluster: c.Cluster, Crowd: testbench.NewCrowd(people, senders)}
}

func (c *company) basicOfService() string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(c.service.ClientID+":"+c.service.ClientSecret))
}

// checks introspects with HTTP Basic and a form, to which moreForm is appended.
func (c *company) checks(b *testing.B, tokens []string, moreForm string) testbench.Load {
	basic := c.basicOfService()
	return c.requests(b, len(tokens), c.Nodes[0].URL+"/oauth2/introspect", `"active":true`, func(r *fasthttp.Request, person int) {
		r.Header.SetMethod(fasthttp.MethodPost)
		r.Header.SetContentType("application/x-www-form-urlencoded")
		r.Header.Set(fasthttp.HeaderAuthorization, basic)
		r.SetBodyString("token=")
		r.AppendBodyString(tokens[person])
		r.AppendBodyString(moreForm)
	})
}

// jsonChecks introspects with HTTP Basic and a JSON object, which has moreFields after the token.
func (c *company) jsonChecks(b *testing.B, tokens []string, moreFields string, headers ...[2]string) testbench.Load {
	basic, url := c.basicOfService(), c.Nodes[0].URL+"/api/v1/auth/introspect"
	return c.requests(b, len(tokens), url, `"active":true`, func(r *fasthttp.Request, person int) {
		r.Header.SetMethod(fasthttp.MethodPost)
		r.Header.SetContentType("application/json")
		r.Header.Set(fasthttp.HeaderAuthorization, basic)
		for _, h := range headers {
			r.Header.Set(h[0], h[1])
		}
		r.SetBodyString(`{"token":"` + tokens[person] + `"` + moreFields + `}`)
	})
}

// warmChecks is checks of tokens that the node has seen once. It sees them in batches, which is quicker.
func (c *company) warmChecks(b *testing.B, tokens []string) testbench.Load {
	batches := slices.Collect(slices.Chunk(tokens, api.MaxIntrospectBatch/4))
	first := c.requests(b, len(batches), c.Nodes[0].URL+"/api/v1/auth/introspect-batch", `"active":true`, func(r *fasthttp.Request, batch int) {
		r.Header.SetMethod(fasthttp.MethodPost)
		r.Header.SetContentType("application/json")
		r.Header.Set(fasthttp.HeaderAuthorization, c.basicOfService())
		r.SetBodyString(`{"tokens":["` + strings.Join(batches[batch], `","`) + `"]}`)
	})

	first.Crowd.Send(b, len(batches))
	return c.checks(b, tokens, "")
}

// sdkChecks sends the Go SDK's request for one token. The SDK itself would be a slower load generator than that of the
// other rows, and a node that is kept less busy spends more time on each request.
func (c *company) sdkChecks(b *testing.B, tokens []string) testbench.Load {
	model := c.recordSDKRequest(b, tokens[0])
	before, after, found := strings.Cut(model.body, tokens[0])
	if !found {
		b.Fatal("the SDK's request does not have the token in its body")
	}

	return c.requests(b, len(tokens), c.Nodes[0].URL+model.uri, `"active":true`, func(r *fasthttp.Request, person int) {
		r.Header.SetMethod(model.method)
		for name, values := range model.header {
			r.Header.Set(name, values[0])
		}
		r.SetBodyString(before)
		r.AppendBodyString(tokens[person])
		r.AppendBodyString(after)
	})
}

type recordedRequest struct {
	method, uri, body string
	header            http.Header
}

// recordSDKRequest lets the SDK introspect a token at a server that only records the request.
func (c *company) recordSDKRequest(b *testing.B, token string) recordedRequest {
	var recorded atomic.Pointer[recordedRequest]
	recorder := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the caller looks for the token
		recorded.Store(&recordedRequest{r.Method, r.RequestURI, string(body), r.Header})
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"results":[{"active":false}]}`)
	}))
	defer recorder.Close()

	sdk, err := client.NewIntrospector(client.IntrospectorConfig{
		URLs:         []string{recorder.URL},
		ClientID:     c.service.ClientID,
		ClientSecret: c.service.ClientSecret,
		Audience:     c.service.ClientID,
	})
	testbench.Check(b, err)
	defer sdk.Close()

	_, err = sdk.Introspect(b.Context(), token)
	testbench.Check(b, err)
	return *recorded.Load()
}

// addWebsite creates a website behind a proxy, which accepts the shop's tokens. It returns the URL at which the
// generated nginx file asks about its visitors.
func (c *company) addWebsite(b *testing.B) (url string) {
	node := c.Nodes[0]
	public := strings.Replace(node.URL, "127.0.0.1", "localhost", 1) // nginx finds no IP address in a certificate
	_, err := node.Operator.ChangeSettings(b.Context(), map[string]*string{"KEYSTONE_PUBLIC_URL": &public})
	testbench.Check(b, err)
	request := api.CreateClientRequest{ClientID: website}
	request.RedirectURIs = []string{"https://" + websiteHost + "/.keystone/callback"}
	request.FirstParty = new(true)
	c.CreateApplication(request)

	callsWebsite := api.PatchClientRequest{Audiences: api.To([]string{website, public})}
	_, err = node.Operator.PatchClient(b.Context(), c.shop.ClientID, callsWebsite)
	testbench.Check(b, err)

	file, err := node.Operator.ProxyConfig(b.Context(), api.ProxyOptions{
		Proxy:   "nginx",
		Clients: []string{website},
		Nodes:   c.shop.Nodes,
	})

	testbench.Check(b, err)
	found := regexp.MustCompile(`proxy_pass \S+(/api/v1/auth/verify\S+);`).FindStringSubmatch(file.Text)
	if found == nil {
		b.Fatal("the generated file does not ask /api/v1/auth/verify")
	}
	return node.URL + found[1]
}

// proxiedHeaders are those that the generated nginx file sets, and those that it passes on from a browser.
var proxiedHeaders = append([][2]string{
	{"X-Forwarded-For", "192.0.2.1"},
	{"X-Forwarded-Proto", "https"},
	{"X-Forwarded-Host", websiteHost},
	{"X-Forwarded-Uri", "/pages/welcome"},
	{"X-Forwarded-Method", "GET"},
}, browserHeaders...)

var browserHeaders = [][2]string{
	{"User-Agent", fill.BrowserAgent},
	{"Accept", "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"},
	{"Accept-Encoding", "gzip, deflate, br, zstd"},
	{"Accept-Language", "en-US,en;q=0.9"},
	{"Sec-Fetch-Mode", "navigate"},
}

// proxied sends the request of a proxy without running one, with each person's value in a header.
func (c *company) proxied(b *testing.B, url, header string, values []string, more ...[2]string) testbench.Load {
	headers := slices.Concat(proxiedHeaders, more)
	return c.requests(b, len(values), url, "", func(r *fasthttp.Request, person int) {
		for _, h := range headers {
			r.Header.Set(h[0], h[1])
		}
		r.Header.Set(header, values[person])
	})
}

func (c *company) proxiedTokens(b *testing.B, url string, tokens []string) testbench.Load {
	bearers := make([]string, len(tokens))
	for i, token := range tokens {
		bearers[i] = "Bearer " + token
	}
	return c.proxied(b, url, "Authorization", bearers)
}

// warmUp sends each person's request once, so that the node has cached the answers.
func warmUp(b *testing.B, load testbench.Load, people int) testbench.Load {
	load.Crowd.Send(b, people)
	return load
}
