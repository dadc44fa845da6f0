//go:build system

package services_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// securityEvent is what a token says (RFC 8417 §2.2).
type securityEvent struct {
	Audience string `json:"aud"`
	Subject  struct {
		Sub string `json:"sub"`
	} `json:"sub_id"`
	Events map[string]map[string]any `json:"events"`
}

// signalReceiver is a service that wants signals. Each of its requests goes to the next node.
type signalReceiver struct {
	*testing.T
	ctx  context.Context
	web  *http.Client
	keys *oidc.RemoteKeySet
	got  chan string
}

func newSignalReceiver(t *testing.T, c *testcluster.Cluster, name string) *signalReceiver {
	t.Helper()
	made, err := c.Nodes[0].Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: name,
		Name:     name,
		Scopes:   []string{"read:events"},
	})
	if err != nil {
		t.Fatal(err)
	}

	r := &signalReceiver{
		T:   t,
		ctx: oidc.ClientContext(t.Context(), &http.Client{Transport: testcluster.RoundRobin(c)}),
		got: make(chan string, 100),
	}

	credentials := clientcredentials.Config{
		ClientID:     made.ClientID,
		ClientSecret: made.ClientSecret,
		TokenURL:     testcluster.Issuer + "/oauth2/token",
		Scopes:       []string{"read:events"},
	}

	r.web, r.keys = credentials.Client(r.ctx), oidc.NewRemoteKeySet(r.ctx, testcluster.Issuer+"/.well-known/jwks.json")
	return r
}

// ask sends a request and reads the answer into out.
func (r *signalReceiver) ask(method, path, body string, status int, out any) {
	r.Helper()
	request, err := http.NewRequestWithContext(r.ctx, method, testcluster.Issuer+path, strings.NewReader(body))
	if err != nil {
		r.Fatal(err)
	}

	request.Header.Set("Content-Type", "application/json")
	answer, err := r.web.Do(request)
	if err != nil {
		r.Fatal(err)
	}
	defer answer.Body.Close()

	text, err := io.ReadAll(answer.Body)
	if err == nil && out != nil {
		err = json.Unmarshal(text, out)
	}
	if err != nil || answer.StatusCode != status {
		r.Fatalf("%s %s: %d %s, %v", method, path, answer.StatusCode, text, err)
	}
}

// read verifies a token and returns the name of its one event.
func (r *signalReceiver) read(signed string) (kind string, e securityEvent) {
	r.Helper()
	payload, err := r.keys.VerifySignature(r.ctx, signed)
	if err == nil {
		err = json.Unmarshal(payload, &e)
	}
	if err != nil || len(e.Events) != 1 {
		r.Fatalf("%s: %v", payload, err)
	}

	for uri := range e.Events {
		kind = uri[strings.LastIndex(uri, "/")+1:]
	}
	return kind, e
}

func TestSharedSignals(t *testing.T) {
	testcluster.InParallel(t)
	local, err := outbound.ParseRule("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}

	c := testcluster.StartProvider(t, func(c *node.Config) { c.Outbound.Allow = []outbound.Rule{local} })
	pushed, polling := newSignalReceiver(t, c, "pushed"), newSignalReceiver(t, c, "polling")
	var hasRefused atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		body, err := io.ReadAll(q.Body)
		if err != nil || q.Header.Get("Authorization") != "Bearer mine" || q.Header.Get("Content-Type") != "application/secevent+jwt" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}

		if !hasRefused.Swap(true) {
			http.Error(w, `{"err":"authentication_failed"}`, http.StatusBadRequest)
			return
		}

		pushed.got <- string(body)
		w.WriteHeader(http.StatusAccepted)
	}))

	t.Cleanup(server.Close)
	pushed.ask("POST", "/ssf/streams", `{"delivery":{"method":"urn:ietf:rfc:8935","endpoint_url":"`+server.URL+`","authorization_header":"Bearer mine"},"extension":1}`, 201, nil)
	polling.ask("POST", "/ssf/streams", `{}`, 201, nil)
	polling.ask("POST", "/ssf/streams", `{}`, 409, nil)

	for _, r := range []*signalReceiver{pushed, polling} {
		r.ask("POST", "/ssf/verify", `{"state":"hello"}`, 204, nil)
	}

	if kind, e := pushed.read(<-pushed.got); kind != "verification" || e.Audience != "pushed" || !strings.Contains(fmt.Sprint(e.Events), "hello") {
		t.Errorf("the verification says %+v", e)
	}

	bob, quiet := c.CreateUser("bob"), c.CreateUser("quiet")
	pushed.ask("POST", "/ssf/subjects/remove", `{"subject":{"format":"email","email":"quiet@example.org"}}`, 204, nil)
	polling.ask("POST", "/ssf/subjects/remove", `{"subject":{"format":"iss_sub","iss":"`+testcluster.Issuer+`","sub":"`+quiet.ID+`"}}`, 204, nil)
	saved := func() int {
		all, err := c.Leader().Operator().AuditEvents(t.Context(), client.AuditQuery{Type: "stream.saved"})
		if err != nil {
			t.Fatal(err)
		}
		return all.Total
	}

	before := saved()
	pushed.ask("POST", "/ssf/subjects/remove", `{"subject":{"format":"email","email":"nobody@example.org"}}`, 204, nil)

	if saved() != before+1 {
		t.Error("it shows that an address belongs to nobody: the request changes nothing")
	}

	for _, id := range []string{quiet.ID, bob.ID} {
		if err := c.Followers()[0].Operator().DeleteUser(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}

	if kind, e := pushed.read(<-pushed.got); kind != "account-purged" || e.Subject.Sub != bob.ID {
		t.Errorf("%s: %+v", kind, e)
	}

	var kinds, got []string
	testwait.Poll(t, "the polling receiver misses events", func() error {
		ack, _ := json.Marshal(got)
		var answer struct{ Sets map[string]string }
		polling.ask("POST", "/ssf/poll", `{"returnImmediately":true,"ack":`+strings.Replace(string(ack), "null", "[]", 1)+`}`, 200, &answer)

		for jti, signed := range answer.Sets {
			if !slices.Contains(got, jti) {
				kind, _ := polling.read(signed)
				got, kinds = append(got, jti), append(kinds, kind)
			}
		}

		if slices.Sort(kinds); !slices.Equal(kinds, []string{"account-purged", "verification"}) {
			return fmt.Errorf("got %v", kinds)
		}
		if len(answer.Sets) > 0 {
			return errors.New("what was acknowledged comes again")
		}
		return nil
	})

	checkPolledRefusals(c, polling)
	polling.ask("DELETE", "/ssf/streams", "", 204, nil)
	polling.ask("DELETE", "/ssf/streams", "", 404, nil)
}

// checkPolledRefusals refuses an event of a stream that has no others waiting.
func checkPolledRefusals(c *testcluster.Cluster, r *signalReceiver) {
	r.Helper()
	if err := c.Leader().Operator().DeleteUser(r.ctx, c.CreateUser("carol").ID); err != nil {
		r.Fatal(err)
	}
	c.WaitAgreed()

	poll := func(refusals string) []string {
		var answer struct{ Sets map[string]string }
		r.ask("POST", "/ssf/poll", `{"returnImmediately":true,"setErrs":{`+refusals+`}}`, 200, &answer)
		return slices.Collect(maps.Keys(answer.Sets))
	}
	waiting := poll("")
	if len(waiting) != 1 {
		r.Fatalf("the waiting events are %v", waiting)
	}

	if again := poll(`"` + waiting[0] + `":{"err":"invalid_key","description":"Unknown kid."}`); !slices.Equal(again, waiting) {
		r.Errorf("after invalid_key, the events are %v", again)
	}
	if again := poll(`"` + waiting[0] + `":{"err":"invalid_request"}`); len(again) > 0 {
		r.Errorf("after invalid_request, the events are %v", again)
	}
}
