//go:build clusters

package history_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

func got[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func failure[T any](_ T, err error) error { return err }

// cachingClient creates a client with the option cache_lease, and waits until every node has it.
func cachingClient(t *testing.T, c *testcluster.Cluster, name string) (made api.Client) {
	t.Helper()
	testwait.Poll(t, "a client with a cache lease", func() (err error) { // which needs the newest command version
		made, err = c.Leader().Operator().CreateClient(t.Context(), api.CreateClientRequest{
			ClientID:      name,
			Name:          name,
			ClientOptions: api.ClientOptions{CacheLease: api.To(true)},
		})
		return err
	})

	c.WaitAgreed()
	return made
}

func urlOf(n *testcluster.Node) string { return "http://" + n.Config().HTTP }

func signIn(t *testing.T, c *testcluster.Cluster, user string) string {
	t.Helper()
	return got(c.Leader().Client().WithRetries().Login(t.Context(), api.TokenRequest{
		Username: user,
		Password: testcluster.Password,
	}))(t).AccessToken
}

// TestCachedAnswersFollowEveryChange: as soon as a change is confirmed, a caller on each node says what the node itself says.
func TestCachedAnswersFollowEveryChange(t *testing.T) {
	c, ctx := testcluster.StartWith(t, 3, testcluster.WithProductionTimings), t.Context()
	admin := c.Nodes[0].Operator().WithRetries()
	got(admin.CreateScope(ctx, api.CreateScopeRequest{Name: "read:orders"}))(t)
	ofUser := func(t *testing.T, name string) string { return signIn(t, c, name) }
	ofKey := func(t *testing.T, name string) string {
		return got(admin.CreateAPIKey(ctx, client.KeyOwner{User: name}, api.APIKeyRequest{
			Name:   "script",
			Scopes: []string{"read:orders"},
		}))(t).Key
	}

	ofService := func(t *testing.T, name string) string {
		made := got(admin.CreateClient(ctx, api.CreateClientRequest{
			ClientID: name + "-job",
			Name:     name,
			Scopes:   []string{"read:orders"},
		}))(t)

		return got(c.Nodes[0].Client().ServiceToken(ctx, api.ServiceTokenRequest{
			ClientID:     made.ClientID,
			ClientSecret: made.ClientSecret,
		}))(t).AccessToken
	}

	disable := func(name, _ string) error {
		return failure(admin.UpdateUser(ctx, name, api.UpdateUserRequest{IsActive: new(false)}))
	}
	for _, change := range []struct {
		name  string // also of a user, a role and the caller's client
		token func(*testing.T, string) string
		make  func(name, token string) error
	}{
		{"revoked", ofUser, func(_, token string) error { return admin.Revoke(ctx, token) }},
		{"signed-out", ofUser, func(name, _ string) error { return failure(admin.EndUserSessions(ctx, name)) }},
		{"disabled", ofUser, disable},
		{"deleted", ofUser, func(name, _ string) error { return admin.DeleteUser(ctx, name) }},
		{"role-lost", ofUser, func(name, _ string) error { return failure(admin.SetRoles(ctx, name, []string{"user"})) }},
		{"role-emptied", ofUser, func(name, _ string) error {
			return failure(admin.PatchRole(ctx, name, api.PatchRoleRequest{Scopes: api.To([]string{})}))
		}},
		{"reader-limited", ofUser, func(name, _ string) error {
			return failure(admin.PatchClient(ctx, name, api.PatchClientRequest{Audiences: api.To([]string{"elsewhere"})}))
		}},
		{"key-of-disabled", ofKey, disable},
		{"key-revoked", ofKey, func(name, _ string) error {
			owner := client.KeyOwner{User: name}
			return failure(admin.RevokeAPIKey(ctx, owner, got(admin.APIKeys(ctx, owner))(t).APIKeys[0].ID))
		}},
		{"service-deleted", ofService, func(name, _ string) error { return admin.DeleteClient(ctx, name+"-job") }},
		{"all-revoked", ofUser, func(string, string) error { return failure(admin.RevokeAll(ctx, "test")) }},
	} {
		t.Run(change.name, func(t *testing.T) {
			got(admin.CreateRole(ctx, api.RoleRequest{Name: change.name, Scopes: []string{"read:orders"}}))(t)
			c.CreateUser(change.name, "user", change.name)
			reader, token := cachingClient(t, c, change.name), change.token(t, change.name)
			var callers []*client.Introspector
			var before api.Introspection
			for _, n := range c.Nodes {
				caller := got(client.NewIntrospector(client.IntrospectorConfig{
					URLs:         []string{urlOf(n)},
					ClientID:     reader.ClientID,
					ClientSecret: reader.ClientSecret,
					Audience:     "shop",
					CacheLease:   true,
				}))(t)
				defer caller.Close()

				testwait.Poll(t, "an answer from the cache", func() (err error) {
					if before, err = caller.Introspect(ctx, token); err == nil && (!before.Active || caller.CacheStats().Hits == 0) {
						return fmt.Errorf("active: %t, %+v", before.Active, caller.CacheStats())
					}
					return err
				})

				callers = append(callers, caller)
			}

			if err := change.make(change.name, token); err != nil {
				t.Fatal(err)
			}

			for n, caller := range callers {
				if after := got(caller.Introspect(ctx, token))(t); reflect.DeepEqual(after, before) {
					t.Errorf("the caller of node %d still says %+v", n+1, after)
				}
			}
		})
	}
}

// rawCaller speaks the protocol by hand, so that it can stop at any point.
type rawCaller struct {
	t      *testing.T
	url    string
	client api.Client
	stream string
	index  uint64
}

func (r *rawCaller) post(path string, in, out any) (status int) {
	r.t.Helper()
	request := got(http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.url+"/api/v1/auth/"+path, bytes.NewReader(got(json.Marshal(in))(r.t))))(r.t)
	request.SetBasicAuth(r.client.ClientID, r.client.ClientSecret)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set(api.HeaderCacheStream, r.stream)
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		r.t.Fatal(err)
	}
	defer response.Body.Close()

	if err := json.NewDecoder(response.Body).Decode(out); err != nil {
		r.t.Fatal(err)
	}
	return response.StatusCode
}

// lease opens a stream if there is none, polls until it gets a lease, and returns when that ends.
func (r *rawCaller) lease() (end time.Time) {
	r.t.Helper()
	testwait.Poll(r.t, "a lease", func() error {
		var reply api.CacheLease
		sent := time.Now()
		status := r.post("cache-lease", api.CacheLeaseRequest{Caller: "by-hand", Stream: r.stream, Ack: r.index}, &reply)
		if r.stream, r.index, end = reply.Stream, reply.Index, sent.Add(time.Duration(reply.LeaseMs)*time.Millisecond); reply.LeaseMs == 0 {
			return fmt.Errorf("status %d", status)
		}
		return nil
	})
	return end
}

// TestRevocationsWaitForSilentCallers: whatever happens to its node, no revocation is confirmed while a caller that has not heard of it
// holds a lease. The long lease leaves time for each disturbance.
func TestRevocationsWaitForSilentCallers(t *testing.T) {
	testcluster.InParallel(t)
	follower := func(s *stage) *testcluster.Node { return s.cluster.Followers()[0] }
	leader := func(s *stage) *testcluster.Node { return s.cluster.Leader() }
	for name, c := range map[string]struct {
		at      func(*stage) *testcluster.Node
		disturb func(*stage, *testcluster.Node)
	}{
		"at the leader":            {leader, func(*stage, *testcluster.Node) {}},
		"at a follower":            {follower, func(*stage, *testcluster.Node) {}},
		"at a follower that lags":  {follower, func(s *stage, n *testcluster.Node) { s.Stall(n.Name, time.Second) }},
		"at a leader that retires": {leader, func(s *stage, _ *testcluster.Node) { s.Transfer(s.t.Context()) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStage(t, 1, func(c *node.Config) { c.Clock, c.Timings.Lease = nil, 3*time.Second })
			reader, token, n := cachingClient(t, s.cluster, "shop"), signIn(t, s.cluster, s.traffic.Users[0]), c.at(s)
			end := (&rawCaller{t: t, url: urlOf(n), client: reader}).lease()
			c.disturb(s, n)
			testwait.Poll(t, "a revocation", func() error { return s.cluster.Leader().Operator().Revoke(t.Context(), token) })

			if early := time.Until(end); early > 0 {
				t.Errorf("confirmed %s before the caller's lease ends", early)
			}
		})
	}

	t.Run("at a node that restarts after the option was turned off", func(t *testing.T) {
		t.Parallel()
		c := testcluster.StartWith(t, 1, func(c *node.Config) { c.Timings.Lease = 3 * time.Second })
		c.CreateUser("ada")
		n, reader, token := c.Nodes[0], cachingClient(t, c, "shop"), signIn(t, c, "ada")
		end := (&rawCaller{t: t, url: urlOf(n), client: reader}).lease()
		admin, turnedOff := n.Operator(), make(chan error)
		go func() { // it waits for the caller too, until the node stops
			turnedOff <- failure(admin.PatchClient(t.Context(), "shop", api.PatchClientRequest{ClientOptions: api.ClientOptions{CacheLease: api.To(false)}}))
		}()

		testwait.Poll(t, "the option", func() error {
			if storedClient(t, n, "shop").CacheLease {
				return errors.New("it is still on")
			}
			return nil
		})

		n.Stop()
		<-turnedOff
		n.Start()
		testwait.Poll(t, "a revocation", func() error { return n.Operator().Revoke(t.Context(), token) })

		if early := time.Until(end); early > 0 {
			t.Errorf("confirmed %s before the caller's lease ends", early)
		}
	})
}

func storedClient(t *testing.T, n *testcluster.Node, clientID string) (c iam.Client) {
	t.Helper()
	if err := n.Running().Store().View(func(r *store.Reader) error {
		c, _ = r.ClientByClientID(clientID)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestCacheLeaseRefusals(t *testing.T) {
	testcluster.InParallel(t)
	c, ctx := testcluster.Start(t, 1), t.Context()
	n, admin := c.Nodes[0], c.Nodes[0].Operator()
	shop := &rawCaller{t: t, url: urlOf(n), client: cachingClient(t, c, "shop")}
	other := &rawCaller{t: t, url: urlOf(n), client: cachingClient(t, c, "other")}
	plain := &rawCaller{
		t:      t,
		url:    urlOf(n),
		client: got(admin.CreateClient(ctx, api.CreateClientRequest{Name: "plain"}))(t),
	}
	shop.lease()
	expect := func(what string, caller *rawCaller, r api.CacheLeaseRequest, want int) {
		t.Helper()
		var answer map[string]any
		if status := caller.post("cache-lease", r, &answer); status != want {
			t.Errorf("%s: %d %v", what, status, answer)
		}
	}
	open := api.CacheLeaseRequest{Caller: "web-1"}
	expect("without the option", plain, open, 403)
	expect("without a name", shop, api.CacheLeaseRequest{}, 422)
	expect("a name with a line break", shop, api.CacheLeaseRequest{Caller: "a\nb"}, 422)
	expect("an unknown stream", shop, api.CacheLeaseRequest{Stream: "gone"}, 409)
	expect("another client's stream", other, api.CacheLeaseRequest{Stream: shop.stream}, 409)
	expect("an acknowledgment in advance", shop, api.CacheLeaseRequest{Stream: shop.stream, Ack: 1000}, 422)
	expect("a release", shop, api.CacheLeaseRequest{Stream: shop.stream, Release: true}, 200)
	expect("a released stream", shop, api.CacheLeaseRequest{Stream: shop.stream}, 409)
}

func TestCacheTermsAndReports(t *testing.T) {
	testcluster.InParallel(t)
	c, ctx := testcluster.Start(t, 1), t.Context()
	n, admin := c.Nodes[0], c.Nodes[0].Operator()
	shop := &rawCaller{t: t, url: urlOf(n), client: cachingClient(t, c, "shop")}
	other := &rawCaller{t: t, url: urlOf(n), client: cachingClient(t, c, "other")}
	c.CreateUser("ada")
	c.CreateUser("visitor")
	got(admin.CreateGroup(ctx, api.GroupSpec{Name: api.To("Guests")}))(t)
	got(admin.ChangeMembers(ctx, "Guests", api.MembersRequest{
		Add:   []string{"visitor"},
		Until: new(time.Now().Add(3 * time.Minute)),
	}))(t)
	key := got(admin.CreateAPIKey(ctx, client.KeyOwner{Client: "other"}, api.APIKeyRequest{Name: "script"}))(t).Key
	batch := api.IntrospectBatchRequest{Tokens: []string{signIn(t, c, "ada"), signIn(t, c, "visitor"), key, "garbage"}}
	shop.lease()
	var answer, foreign api.IntrospectBatchResponse
	if shop.post("introspect-batch", batch, &answer); answer.Cache == nil {
		t.Fatal("nothing may be cached")
	}
	for i, most := range []int64{300_000, 180_000, 30_000, 0} {
		if ttl := answer.Cache.Entries[i].TTLMs; ttl > most || ttl < most/3 {
			t.Errorf("answer %d may be cached for %d ms, want nearly %d", i, ttl, most)
		}
	}
	other.stream = shop.stream
	if other.post("introspect-batch", batch, &foreign); foreign.Cache != nil {
		t.Error("another client may cache under the stream")
	}

	// The caller stays silent during a revocation.
	testwait.Poll(t, "a slow caller in the status", func() error {
		if slow := got(admin.Cluster(ctx))(t).Nodes[0].SlowCallers; len(slow) == 1 && slow[0].ClientID == "shop" && slow[0].Caller == "by-hand" {
			return nil
		}
		token := signIn(t, c, "ada")
		shop.lease()
		return errors.Join(admin.Revoke(ctx, token), errors.New("none is named"))
	})
	response, err := http.DefaultClient.Do(got(http.NewRequestWithContext(ctx, http.MethodGet, urlOf(n)+"/metrics", nil))(t))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if metrics := string(got(io.ReadAll(response.Body))(t)); !strings.Contains(metrics, `keystone_slow_caller_late_acks{caller="by-hand",client_id="shop"}`) {
		t.Error("the metrics do not name the slow caller")
	}
}

func TestReceiptsCountCallers(t *testing.T) {
	c, ctx := testcluster.StartWith(t, 3, testcluster.WithProductionTimings), t.Context()
	c.CreateUser("ada")
	reader := cachingClient(t, c, "shop")
	testwait.Poll(t, "a receipt with three callers", func() error {
		token := signIn(t, c, "ada")
		for _, n := range c.Nodes {
			caller := got(client.NewIntrospector(client.IntrospectorConfig{
				URLs:         []string{urlOf(n)},
				ClientID:     reader.ClientID,
				ClientSecret: reader.ClientSecret,
				Audience:     "shop",
				CacheLease:   true,
			}))(t)
			defer caller.Close()

			testwait.Poll(t, "a lease", func() error {
				if !caller.CacheStats().Leased {
					return errors.New("there is none")
				}
				return nil
			})
		}

		var receipt api.Effective
		if err := c.Nodes[0].Operator().WithReceipt(&receipt).Revoke(ctx, token); err != nil || receipt.Callers != 3 {
			return errors.Join(err, fmt.Errorf("%+v", receipt))
		}
		return nil
	})
}
