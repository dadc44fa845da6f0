//go:build system

package failover_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

const (
	people    = 500 // so many that no session meets its limit on refreshes
	password  = "Zx9!kestrel-Moor"
	checkName = "token check"
)

// office is three nodes with default timings and limits, and people who use one application.
type office struct {
	*testbench.Cluster
	b        *testing.B
	secret   string
	sessions chan string // refresh tokens
}

func newOffice(b *testing.B, settings ...string) *office {
	o := &office{Cluster: testbench.Start(b, 3, settings...), b: b, sessions: make(chan string, people)}
	o.secret = o.CreateApplication(api.CreateClientRequest{ClientID: "shop"})
	for _, token := range o.Fill(people, "shop") {
		o.sessions <- token
	}

	_, err := o.Nodes[0].Operator.CreateUser(b.Context(), api.CreateUserRequest{
		Username: "ada",
		Email:    "ada@example.org",
		Password: password,
	})

	testbench.Check(b, err)
	return o
}

// request is sent again and again, with a pause after each answer.
type request struct {
	name  string
	pause time.Duration
	send  func(context.Context, *client.Client) error
}

func (o *office) refresh(ctx context.Context, c *client.Client) (accessToken string, err error) {
	token := <-o.sessions
	got, err := c.Refresh(ctx, api.RefreshRequest{RefreshToken: token, ClientID: "shop", ClientSecret: o.secret})
	if err == nil {
		token = got.RefreshToken
	}
	o.sessions <- token
	return got.AccessToken, err
}

func (o *office) tokenCheck() request {
	token, err := o.refresh(o.b.Context(), o.Nodes[0].Operator)
	testbench.Check(o.b, err)
	return request{checkName, 10 * time.Millisecond, func(ctx context.Context, c *client.Client) error {
		answer, err := c.WithCredentials("shop", o.secret).Introspect(ctx, token)
		if err == nil && !answer.Active {
			return errors.New("a valid token is reported as inactive")
		}
		return err
	}}
}

func (o *office) everyRequest() []request {
	return []request{
		o.tokenCheck(),
		{"health check", 50 * time.Millisecond, func(ctx context.Context, c *client.Client) error {
			_, err := c.Health(ctx)
			return err
		}},
		{"refresh", 100 * time.Millisecond, func(ctx context.Context, c *client.Client) error {
			_, err := o.refresh(ctx, c)
			return err
		}},
		{"sign-in", 1500 * time.Millisecond, func(ctx context.Context, c *client.Client) error {
			_, err := c.Login(ctx, api.TokenRequest{Username: "ada", Password: password})
			return err
		}},
	}
}

// startTraffic sends each request to each URL. The returned function ends that, and waits for the last answers.
func (o *office) startTraffic(seen *tally, requests []request, urls ...string) (stop func()) {
	running, end := context.WithCancel(o.b.Context())
	var all sync.WaitGroup
	for _, url := range urls {
		for _, r := range requests {
			c, err := client.NewTrusting(url, o.Roots)
			testbench.Check(o.b, err)
			all.Go(func() {
				defer c.Close()

				for ; running.Err() == nil; time.Sleep(r.pause) {
					ctx, cancel := context.WithTimeout(o.b.Context(), 20*time.Second)
					began := time.Now()
					err := r.send(ctx, c)
					seen.add(r.name, time.Since(began), err)
					cancel()
				}
			})
		}
	}

	return func() {
		end()
		all.Wait()
	}
}

// tally is what the callers have seen.
type tally struct {
	mu       sync.Mutex
	sent     int
	failures []error
	longest  map[string]time.Duration
}

func (t *tally) add(name string, took time.Duration, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.longest == nil {
		t.longest = map[string]time.Duration{}
	}

	t.sent++
	t.longest[name] = max(t.longest[name], took)
	if err != nil {
		t.failures = append(t.failures, fmt.Errorf("%s after %s: %w", name, took, err))
	}
}

func (t *tally) report(b *testing.B, name, when string) {
	detail := testbench.Sprintf("%d requests", t.sent)
	for _, kind := range slices.Sorted(maps.Keys(t.longest)) {
		detail += fmt.Sprintf(", longest %s %.1f s", kind, t.longest[kind].Seconds())
	}

	for _, err := range t.failures[:min(len(t.failures), 5)] {
		b.Log(err)
	}

	testbench.Run(b, limits.Row{
		Name: name,
		What: "Failed requests when " + when,
		Unit: "requests",
	}, []float64{float64(len(t.failures))}, detail)

	wait := testbench.WithoutTarget(name+"-wait", "Longest wait of a token check when "+when, "ms")
	testbench.Run(b, wait, []float64{float64(t.longest[checkName].Milliseconds())}, "")
}
