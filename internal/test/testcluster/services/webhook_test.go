//go:build system

package services_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// collector is the receiver of a webhook.
type collector struct {
	*httptest.Server
	mu      sync.Mutex
	secrets []string
	events  []api.AuditEvent // each once, in the order in which they arrived
	again   int              // those that it had
	forged  int
	answer  func(http.ResponseWriter) // nil: accepts what it gets
}

func collect(t *testing.T) *collector {
	t.Helper()
	c := new(collector)
	c.Server = httptest.NewServer(c)
	t.Cleanup(c.Close)
	return c
}

// ServeHTTP implements http.Handler.
func (c *collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	answer := c.answer
	c.mu.Unlock()

	if answer != nil {
		answer(w)
		return
	}

	body, err := io.ReadAll(r.Body)
	var message api.WebhookMessage
	c.mu.Lock()
	defer c.mu.Unlock()

	if err != nil || !c.signed(r.Header, body) || json.Unmarshal(body, &message) != nil {
		c.forged++
		return
	}

	for _, e := range message.Events {
		if slices.ContainsFunc(c.events, func(known api.AuditEvent) bool { return known.Sequence == e.Sequence }) {
			c.again++
			continue
		}
		c.events = append(c.events, e)
	}
}

// signed tells whether each of the secrets has signed the request.
func (c *collector) signed(h http.Header, body []byte) bool {
	found := strings.Fields(h.Get("Webhook-Signature"))
	for _, text := range c.secrets {
		key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(text, "whsec_"))
		if err != nil {
			return false
		}

		mac := hmac.New(sha256.New, key)
		fmt.Fprintf(mac, "%s.%s.%s", h.Get("Webhook-Id"), h.Get("Webhook-Timestamp"), body)

		if !slices.Contains(found, "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil))) {
			return false
		}
	}
	return len(found) == len(c.secrets)
}

func (c *collector) set(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

// awaitNames waits until the names of new users have arrived, and fails if they are in another order or something is missing.
func (c *collector) awaitNames(t *testing.T, names ...string) {
	t.Helper()
	testwait.Poll(t, "events are missing", func() error {
		c.mu.Lock()
		defer c.mu.Unlock()

		var got []string
		for _, e := range c.events {
			got = append(got, e.TargetName)
		}

		if c.forged > 0 || !slices.IsSortedFunc(c.events, func(a, b api.AuditEvent) int { return int(a.Sequence) - int(b.Sequence) }) {
			t.Fatalf("%d requests were not signed as they must be, and the events are %v", c.forged, got)
		}
		if !slices.Equal(got, names) {
			return fmt.Errorf("got %v, want %v", got, names)
		}
		return nil
	})
}

// startLocal starts nodes that may send requests to this machine.
func startLocal(t *testing.T, n int) *testcluster.Cluster {
	t.Helper()
	local, err := outbound.ParseRule("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	return testcluster.StartWith(t, n, func(c *node.Config) { c.Outbound.Allow = []outbound.Rule{local} })
}

// TestWebhooksOutliveTheirLeader: a receiver that fails in every way while the leader stops has all events in order in the end, and
// holds up nobody else.
func TestWebhooksOutliveTheirLeader(t *testing.T) {
	testcluster.InParallel(t)
	c := startLocal(t, 3)
	broken, healthy := collect(t), collect(t)
	for _, receiver := range []*collector{broken, healthy} {
		made, err := c.Nodes[1].Operator().CreateWebhook(t.Context(), api.WebhookSettings{
			URL:    api.To(receiver.URL),
			Events: api.To([]string{"user.created"}),
		})
		if err != nil || made.State != "active" {
			t.Fatalf("%+v, %v", made, err)
		}

		receiver.set(func() { receiver.secrets = []string{made.Secret} })
	}

	var names []string
	create := func() {
		name := fmt.Sprint("user", len(names))
		user, err := c.Followers()[0].Operator().CreateUser(t.Context(), api.CreateUserRequest{
			Username: name,
			Email:    name + "@example.org",
			Password: testcluster.Password,
		})
		if err != nil {
			t.Fatal(err)
		}

		names = append(names, user.Username)
	}

	create()
	broken.awaitNames(t, names...)
	release := make(chan struct{})
	free := sync.OnceFunc(func() { close(release) })
	defer free() // or the server cannot be closed

	for _, answer := range []func(http.ResponseWriter){
		func(w http.ResponseWriter) { w.WriteHeader(http.StatusInternalServerError) },
		func(http.ResponseWriter) { panic(http.ErrAbortHandler) },            // the connection breaks off
		func(http.ResponseWriter) { <-release; panic(http.ErrAbortHandler) }, // nothing comes at all
	} {
		broken.set(func() { broken.answer = answer })
		create()
		healthy.awaitNames(t, names...)
	}

	leader := c.Leader()
	leader.Stop()
	create()
	healthy.awaitNames(t, names...)
	testwait.Poll(t, "nobody is told that the receiver fails", func() error {
		all, err := c.Followers()[0].Operator().Webhooks(t.Context())
		if err == nil && (all.Webhooks[0].FailingSince.IsZero() || !all.Webhooks[1].FailingSince.IsZero()) {
			err = fmt.Errorf("the webhooks are %+v", all.Webhooks)
		}
		return err
	})

	broken.set(func() { broken.answer = nil })
	free()
	broken.awaitNames(t, names...)
	leader.Start()
}

func TestWebhookKeysAndReplay(t *testing.T) {
	testcluster.InParallel(t)
	c := startLocal(t, 1)
	operator, receiver := c.Nodes[0].Operator(), collect(t)
	c.CreateUser("before")
	made, err := operator.CreateWebhook(t.Context(), api.WebhookSettings{
		URL:    api.To(receiver.URL),
		Events: api.To([]string{"user.created"}),
	})
	if err != nil {
		t.Fatal(err)
	}
	receiver.set(func() { receiver.secrets = []string{made.Secret} })
	c.CreateUser("one")
	receiver.awaitNames(t, "one")

	changed, err := operator.RotateWebhookKey(t.Context(), made.ID)
	if err != nil || changed.Secret == made.Secret {
		t.Fatalf("%+v, %v", changed, err)
	}
	receiver.set(func() { receiver.secrets = []string{changed.Secret, made.Secret} })
	c.CreateUser("two")
	receiver.awaitNames(t, "one", "two")

	receiver.set(func() { receiver.events = nil })
	if _, err := operator.ReplayWebhook(t.Context(), made.ID, api.WebhookReplay{From: time.Now().Add(-time.Hour)}); err != nil {
		t.Fatal(err)
	}
	receiver.awaitNames(t, "before", "one", "two")

	if _, err := operator.PatchWebhook(t.Context(), made.ID, api.WebhookSettings{Enabled: api.To(false)}); err != nil {
		t.Fatal(err)
	}
	c.CreateUser("three")
	receiver.set(func() { receiver.answer = func(w http.ResponseWriter) { w.WriteHeader(http.StatusTeapot) } })
	if result, err := operator.TestWebhook(t.Context(), made.ID); err != nil || result.Works || !strings.Contains(result.Problem, "418") {
		t.Errorf("a test with a broken receiver: %+v, %v", result, err)
	}
	receiver.set(func() { receiver.answer = nil })
	if result, err := operator.TestWebhook(t.Context(), made.ID); err != nil || !result.Works {
		t.Errorf("a test: %+v, %v", result, err)
	}
	receiver.set(func() { receiver.events = nil })
	if _, err := operator.PatchWebhook(t.Context(), made.ID, api.WebhookSettings{Enabled: api.To(true)}); err != nil {
		t.Fatal(err)
	}
	receiver.awaitNames(t, "three")
	if err := operator.DeleteWebhook(t.Context(), made.ID); err != nil {
		t.Error(err)
	}
}
