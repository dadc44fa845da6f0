//go:build system

package tokens_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

const (
	behindProxy = "KEYSTONE_TRUSTED_PROXIES=127.0.0.1"

	proxiedCookie = "a proxy's request with a cookie"
	proxiedToken  = "a proxy's request with a token"
	plainCheck    = "a plain introspection"
)

// costRow returns a row for a ratio of processor times with an upper bound.
func costRow(target float64, name, request, against string) limits.Row {
	return limits.Row{Name: name, What: "Processor time for " + request, Against: against, Unit: "×", Target: target}
}

// BenchmarkCallers compares the requests that SDKs, gateways and proxies send with the cheapest introspection.
func BenchmarkCallers(b *testing.B) {
	people := *crowd / 5
	c := startCompany(testbench.Start(b, 1, behindProxy))
	url := c.addWebsite(b)
	tokens := c.signTokens(b, people)
	cookies := c.FillCookies(people, website)
	warm := c.warmChecks(b, tokens)
	compare := func(target float64, name, request string, load testbench.Load) {
		warmUp(b, warm, people) // a change of the website may have outdated the tokens
		testbench.CompareCosts(b, costRow(target, name, request, plainCheck), warmUp(b, load, people), warm)
	}

	// Cookies come first, because after five minutes each of them causes a write.
	visitors, bearers := c.proxied(b, url, "Cookie", cookies), c.proxiedTokens(b, url, tokens)
	compare(1.6, "caller-cookie", proxiedCookie, visitors)
	origin := [2]string{"Origin", "https://" + websiteHost}
	forwarding := strings.Replace(url, "mode=check", "mode=forward", 1)
	compare(1.6, "caller-origin", proxiedCookie+" and an Origin", c.proxied(b, forwarding, "Cookie", cookies, origin))

	c.patchWebsite(b, `{"open_paths":["/static/"]}`)
	compare(1.6, "caller-open-path", proxiedCookie+", for a website with an open path", visitors)

	c.patchWebsite(b, `{"open_paths":[],"claims":{"mail":{"from":"email"},"groups":{"from":"groups"}}}`)
	compare(1.6, "caller-claims-cookie", proxiedCookie+", for a website with claims", visitors)
	compare(1.6, "caller-claims-token", proxiedToken+", for a website with claims", bearers)

	c.patchWebsite(b, `{"claims":null}`)
	compare(1.6, "caller-proxy-token", proxiedToken, bearers)

	compare(1.5, "caller-sdk", "one token from the Go SDK", c.sdkChecks(b, tokens))
	inBody := "&client_id=" + c.service.ClientID + "&client_secret=" + c.service.ClientSecret
	compare(1.5, "caller-body", "an introspection with credentials in the body", c.checks(b, tokens, inBody))

	const hint = `,"token_type_hint":"access_token"`
	compare(1.6, "caller-json-hint", "an introspection in JSON with a hint", c.jsonChecks(b, tokens, hint))
	offer := [][2]string{{"Connection", "Upgrade, HTTP2-Settings"}, {"Upgrade", "h2c"}, {"HTTP2-Settings", "AAEAAEAA"}}
	compare(1.6, "caller-upgrade", "an introspection that offers HTTP/2", c.jsonChecks(b, tokens, "", offer...))
}

func (c *company) patchWebsite(b *testing.B, change string) {
	var request api.PatchClientRequest
	testbench.Check(b, json.Unmarshal([]byte(change), &request))
	_, err := c.Nodes[0].Operator.PatchClient(b.Context(), website, request)
	testbench.Check(b, err)
}

// BenchmarkUserinfo counts the time of all three nodes, although only one gets the requests.
func BenchmarkUserinfo(b *testing.B) {
	people := *crowd / 20
	c := startCompany(testbench.Start(b, 3))
	sessions := c.Fill(people, c.shop.ClientID)
	c.GrantOpenID()
	tokens, _ := c.refreshAll(b, sessions)

	userinfo := c.requests(b, people, c.Nodes[0].URL+"/oauth2/userinfo", `"email"`, func(r *fasthttp.Request, person int) {
		r.Header.Set(fasthttp.HeaderAuthorization, "Bearer "+tokens[person])
	})
	row := costRow(4, "caller-userinfo", "a request for userinfo, on three nodes", plainCheck)
	testbench.CompareCosts(b, row, warmUp(b, userinfo, people), c.warmChecks(b, tokens))
}

func BenchmarkCookiesBesideEarlierRelease(b *testing.B) {
	earlier := release.Named("0.7.0") // the targets are gains over this release
	people := *crowd / 5
	visitors := func(cluster *testbench.Cluster) testbench.Load {
		c := startCompany(cluster)
		url := c.addWebsite(b)
		c.FillSome(people, 0, website)
		return warmUp(b, c.proxied(b, url, "Cookie", c.FillCookies(people, website)), people)
	}

	ours := visitors(testbench.Start(b, 1, behindProxy))
	theirs := visitors(testbench.StartProgram(b, earlier.Program(b), 1, behindProxy))
	row := costRow(0.85, "caller-cookie-release", proxiedCookie, "release "+earlier.Version)
	testbench.CompareCosts(b, row, ours, theirs)
}

// BenchmarkAPI has twelve APIs with five claims each, and measures one whose values come last in each person's row.
func BenchmarkAPI(b *testing.B) {
	people := *crowd / 5
	c := startCompany(testbench.Start(b, 1))
	asAPI := *c

	var audiences []string
	for i := range 12 {
		name := fmt.Sprintf("api-%02d", i)
		request := api.CreateClientRequest{ClientID: name, Audiences: []string{"https://" + name + ".example"}}
		request.Protocol = api.To(iam.ProtocolAPI)
		request.Claims = api.To(map[string]api.Claim{
			"mail":  {From: "email"},
			"teams": {From: "groups"},
			"limit": {From: "attributes.limit_" + name, Value: "5000", Type: "number"},
			"tier":  {From: "attributes.tier_" + name, Value: "gold"},
			"desk":  {From: "attributes.desk_" + name},
		})

		asAPI.service = bench.Target{ClientID: name, ClientSecret: c.CreateApplication(request)}
		audiences = request.Audiences
	}

	for _, id := range []string{c.shop.ClientID, c.service.ClientID} {
		_, err := c.Nodes[0].Operator.PatchClient(b.Context(), id, api.PatchClientRequest{Audiences: api.To(audiences)})
		testbench.Check(b, err)
	}

	tokens := c.signTokens(b, people)
	row := costRow(1.2, "caller-api", "an API's introspection with five claims", plainCheck)
	testbench.CompareCosts(b, row, asAPI.warmChecks(b, tokens), c.warmChecks(b, tokens))
}
