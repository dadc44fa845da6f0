//go:build clusters

package admission_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestIncidentResponseSticksAgainstSCIM(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.Start(t, 1)
	n, ctx := c.Nodes[0], t.Context()
	operator, must := n.Operator(), (&visitor{t: t}).must
	made, err := operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID: "entra",
		Name:     "Entra",
		Scopes:   []string{"admin:users"},
	})

	must(nil, err)
	service, err := n.Client().ServiceToken(ctx, api.ServiceTokenRequest{
		ClientID:     "entra",
		ClientSecret: made.ClientSecret,
	})

	must(nil, err)
	const whole = `{"userName":"lena","emails":[{"value":"lena@example.org"}],"active":true}`
	id := provision(t, n, service.AccessToken, "POST", "/Users", whole)
	c.CreateUser("bob")
	address := "lena@example.org"
	send := func(method, body string, active bool, hold string) {
		t.Helper()
		provision(t, n, service.AccessToken, method, "/Users/"+id, body)
		if u, err := operator.User(ctx, id); err != nil || u.IsActive != active || u.Hold != hold || u.Email != address {
			t.Errorf("after %s: %+v, %v", body, u, err)
		}
	}

	const disable = `{"Operations":[{"op":"Replace","path":"active","value":"False"}`
	for hold, impose := range map[string]func(){
		"locked_down": func() { must(operator.LockDownUser(ctx, id)) },
		"disabled":    func() { must(operator.UpdateUser(ctx, id, api.UpdateUserRequest{IsActive: new(false)})) },
	} {
		impose()
		send("PUT", whole, false, hold)
		send("PATCH", disable+`]}`, false, hold)
		send("PATCH", `{"Operations":[{"op":"add","value":{"active":"True"}}]}`, false, hold)
		must(operator.UpdateUser(ctx, id, api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))
		send("PUT", whole, true, "")
	}

	must(operator.LockDownUser(ctx, id))
	send("PUT", `{"userName":"lena-old","emails":[{"value":"lena-old@example.org"}],"active":true}`, false, "locked_down")
	must(operator.UpdateUser(ctx, id, api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))

	for _, request := range [][2]string{
		{"PATCH", disable + `,{"op":"remove","path":"emails"}]}`},
		{"PATCH", disable + `,{"op":"remove","path":"userName"}]}`},
		{"PATCH", disable + `,{"op":"replace","path":"displayName"}]}`},
		{"PATCH", `{"Operations":[{"op":"replace","value":{"urn:ietf:params:scim:schemas:core:2.0:User:active":false,"unknown":1}}]}`},
		{"PUT", `{"active":false}`},
		{"PUT", `{"userName":"lena","name":7,"active":false}`},
	} {
		send(request[0], request[1], false, "")
		send("PUT", whole, true, "")
	}

	// If the account can't have the new address, it loses the old one.
	for _, request := range [][2]string{
		{"PATCH", disable + `,{"op":"replace","path":"emails","value":[{"value":"bob@example.org"}]}]}`},
		{"PUT", `{"userName":"lena","emails":[{"value":"deleted"}],"Active":"false"}`},
	} {
		address = ""
		send(request[0], request[1], false, "")
		address = "lena@example.org"
		send("PUT", whole, true, "")
	}
}
