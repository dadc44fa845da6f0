package httpapi_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/valyala/fasthttp"
	"github.com/valyala/fasthttp/fasthttputil"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
)

func TestRobotIsNotTakenForAPerson(t *testing.T) {
	s := newStack(t)
	admin := func(method, path, body string) call {
		return call{method: method, path: v1 + "/admin" + path, json: body, bearer: s.admin.AccessToken}
	}

	get[api.Group](s, admin("POST", "/groups", `{"name":"Callers"}`))
	robot := get[api.User](s, admin("POST", "/users", `{"username":"acme-prod","is_robot":true,"groups":["Callers"]}`))
	if !robot.IsRobot || !robot.IsOutsider || len(robot.Roles) > 0 || robot.Obstacle != nil {
		t.Errorf("the new robot: %+v", robot)
	}
	if slices.Contains(robot.AllowedActions, "set_password") || !slices.Contains(robot.AllowedActions, "create_user_key") {
		t.Errorf("the actions on a robot: %v", robot.AllowedActions)
	}

	for _, c := range []call{
		admin("POST", "/users", `{"username":"other","is_robot":true,"email":"other@example.org"}`),
		admin("POST", "/users", `{"username":"other","is_robot":true,"password":"Quite-Another-Phrase-71"}`),
		admin("PATCH", "/users/acme-prod", `{"email":"robot@example.org"}`),
		admin("PATCH", "/users/acme-prod", `{"is_outsider":false}`),
		admin("POST", "/users/acme-prod/api-keys", `{"name":"for no API"}`),
	} {
		if a := s.do(s.public, c); a.status/100 != 4 || !strings.Contains(a.body, "robot") {
			t.Errorf("%s: %d %s", c.json, a.status, a.body)
		}
	}

	for query, want := range map[string]bool{
		"": true, "is_robot=true": true, "is_robot=false": false, "has_password=false": false, "has_second_factor=false": false,
	} {
		users := get[api.Users](s, admin("GET", "/users?"+query, "")).Users
		if slices.ContainsFunc(users, func(u api.User) bool { return u.IsRobot }) != want {
			t.Errorf("the list %q: want the robot: %t", query, want)
		}
	}

	people := get[api.Users](s, admin("GET", "/users?is_robot=false", "")).Total
	group := "/Groups/" + get[api.Group](s, admin("GET", "/groups/Callers", "")).ID
	hidden, everybody := []string{robot.ID}, []string{fmt.Sprintf(`"totalResults":%d`, people)}

	newDirectory(s, "okta", "Basic", "admin:users read:users write:users admin:roles write:roles read:roles").run([]step{
		{"the list", "GET", "/Users", "", 200, everybody, hidden},
		{"a search", "GET", filtered("/Users", `active eq true`), "", 200, nil, hidden},
		{"by ID", "GET", "/Users/" + robot.ID, "", 404, nil, nil},
		{"a deletion", "DELETE", "/Users/" + robot.ID, "", 404, nil, nil},
		{"the members", "GET", group, "", 200, nil, hidden},
		{"no members", "PATCH", group, patchOp + `[{"op":"replace","path":"members","value":[]}]}`, 204, nil, nil},
	})

	if after := get[api.User](s, admin("GET", "/users/acme-prod", "")); !slices.Equal(after.Groups, []string{"Callers"}) {
		t.Errorf("after SCIM has replaced the members, the robot is in %v", after.Groups)
	}
}

// addMerchants adds organizations, each with a robot that has ten keys for the API payments. It returns the keys.
func (s *stack) addMerchants(count int, role iam.ID) (keys []string) {
	for n := range count {
		o := iam.Organization{ID: iam.NewID(), Name: fmt.Sprint("merchant-", n)}
		robot := iam.User{ID: iam.NewID(), Username: o.Name, PasswordHash: iam.UnusableHash, Active: true}
		robot.Robot, robot.Organization = true, o.ID
		s.propose(&fsm.PutOrganization{Organization: o, Roles: []iam.ID{role}})
		s.propose(&fsm.CreateUser{User: robot})

		for range 10 {
			plain := secret.NewAPIKey()
			digest := secret.DigestOf(plain)
			key := iam.APIKey{ID: iam.NewID(), Owner: robot.ID, ClientID: "payments", Name: "Production", Digest: digest[:]}
			s.propose(&fsm.CreateAPIKey{Key: key, Days: iam.APIKeyDays})
			keys = append(keys, plain)
		}
	}
	return keys
}

// BenchmarkRobotKeys reports what a check of one of 50,000 keys of 5,000 organizations costs, in plain introspections
// of a single token. It alternates between the two, so that other work on the machine slows both alike.
func BenchmarkRobotKeys(b *testing.B) {
	s := newStack(b, func(c *httpapi.Config) { c.Logger = slog.New(slog.DiscardHandler) })
	role := iam.Role{ID: iam.NewID(), Name: "customer"}
	s.propose(&fsm.PutRole{Role: role})
	payments := s.makeClient(`{"client_id":"payments","name":"Payments","protocol":"api",
		"audiences":["https://payments.example"],"admit":["customer"]}`)
	keys := s.addMerchants(5000, role.ID)

	l := fasthttputil.NewInmemoryListener()
	go s.server.Serve(l) // ends with the stack's Shutdown
	client := &fasthttp.HostClient{Addr: "keystone.test", Dial: func(string) (net.Conn, error) { return l.Dial() }}
	b.Cleanup(client.CloseIdleConnections)

	checker := func(credentials string, tokens ...string) func() time.Duration {
		req, resp := fasthttp.AcquireRequest(), fasthttp.AcquireResponse()
		req.Header.SetMethod("POST")
		req.SetRequestURI("http://keystone.test" + v1 + "/auth/introspect")
		req.Header.SetContentType("application/x-www-form-urlencoded")
		req.Header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(credentials)))

		next := 0
		return func() time.Duration {
			req.SetBodyString("token=" + url.QueryEscape(tokens[next%len(tokens)]))
			next++

			began := time.Now()
			err := client.Do(req, resp)
			took := time.Since(began)
			if err != nil || !bytes.HasPrefix(resp.Body(), []byte(`{"active":true`)) {
				b.Fatalf("%v: %s", err, resp.Body())
			}
			return took
		}
	}

	plain := checker("demo:"+s.client.ClientSecret, s.user.AccessToken)
	robot := checker("payments:"+payments.ClientSecret, keys...)
	for range keys { // each key is read from the store once
		robot()
	}

	var plainTimes, robotTimes []time.Duration
	for b.Loop() {
		plainTimes, robotTimes = append(plainTimes, plain()), append(robotTimes, robot())
	}

	median := func(all []time.Duration) float64 {
		slices.Sort(all)
		return float64(all[len(all)/2])
	}
	b.ReportMetric(median(robotTimes), "ns/key")
	b.ReportMetric(median(robotTimes)/median(plainTimes), "ratio")
}
