//go:build system

package tokens_test

import (
	"fmt"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

// BenchmarkGateway sends the requests of a gateway for an API with five claims and 50 routes, half with placeholders.
func BenchmarkGateway(b *testing.B) {
	const audience = "https://pages.example"
	people := *crowd / 5
	c := startCompany(testbench.Start(b, 1, behindProxy))
	node := c.Nodes[0]

	routes := []string{"GET /pages=read:profile", "GET /pages/{page}=read:profile"}
	for i := range 24 {
		routes = append(routes,
			fmt.Sprintf("GET /pages/folder%d=read:profile", i),
			fmt.Sprintf("GET /pages/{page}/part%d=read:profile", i))
	}

	request := api.CreateClientRequest{ClientID: "pages", Name: "Pages", Audiences: []string{audience}}
	request.Protocol = api.To(iam.ProtocolAPI)
	request.Routes = api.To(routes)
	request.Claims = api.To(map[string]api.Claim{
		"mail":  {From: "email"},
		"teams": {From: "groups"},
		"jobs":  {From: "roles"},
		"limit": {From: "attributes.limit"},
		"desk":  {From: "attributes.desk"},
	})
	_, err := node.Operator.CreateClient(b.Context(), request)
	testbench.Check(b, err)

	_, err = node.Operator.ChangeSettings(b.Context(), map[string]*string{"KEYSTONE_PUBLIC_URL": &node.URL})
	testbench.Check(b, err)
	callsAPI := api.PatchClientRequest{Audiences: api.To([]string{audience, node.URL})}
	_, err = node.Operator.PatchClient(b.Context(), c.shop.ClientID, callsAPI)
	testbench.Check(b, err)

	tokens := c.signTokens(b, people)
	checks := c.proxiedTokens(b, node.URL+"/api/v1/auth/verify?application=pages&mode=check&header_kib=16", tokens)
	const what = "a gateway's check with five claims and 50 routes, half with placeholders"
	row := costRow(1.6, "caller-gateway", what, plainCheck)
	testbench.CompareCosts(b, row, warmUp(b, checks, people), c.warmChecks(b, tokens))
}
