//go:build clusters

package admission_test

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/radius"
)

const fourteenMonths = 425 * 24 * time.Hour

// clockedCluster is a cluster whose clocks can be set, with the users alice and bob and an LDAP application.
type clockedCluster struct {
	*testcluster.Cluster
	t       *testing.T
	offsets map[string]*atomic.Int64
	app     testldap.App
	must    func(any, error)
}

func startClocked(t *testing.T, size int) *clockedCluster {
	t.Helper()
	c := &clockedCluster{t: t, offsets: map[string]*atomic.Int64{}, must: (&visitor{t: t}).must}
	c.Cluster = testcluster.StartWith(t, size, func(config *node.Config) {
		testcluster.WithProtocols(config)
		offset := new(atomic.Int64)
		c.offsets[config.Name], config.MaxClockJump = offset, -1
		config.Now = func() iam.Time { return iam.Now().Add(time.Duration(offset.Load())) }
	})

	c.CreateUser("alice")
	c.CreateUser("bob")
	c.app = testldap.NewApp(t, c.Leader().Operator(), "wiki", api.ClientOptions{})
	return c
}

func (c *clockedCluster) setClocks(offset time.Duration) {
	for _, o := range c.offsets {
		o.Store(int64(offset))
	}
}

func (c *clockedCluster) each(do func(*testcluster.Node)) {
	for _, n := range c.Nodes {
		do(n)
	}
}

func (c *clockedCluster) restartWithClocks(offset time.Duration) {
	c.each((*testcluster.Node).Stop)
	c.setClocks(offset)
	c.each((*testcluster.Node).Start)
}

func (c *clockedCluster) await(what string, done func() bool) {
	c.t.Helper()
	testwait.Poll(c.t, what, func() error {
		if !done() {
			return errors.New("not yet")
		}
		return nil
	})
}

func (c *clockedCluster) expectActive(what, token string, want bool) {
	c.t.Helper()
	if answer, err := c.Nodes[0].Operator().Introspect(c.t.Context(), token); err != nil || answer.Active != want {
		c.t.Errorf("%s is active: %t, %v", what, answer.Active, err)
	}
}

func (c *clockedCluster) send(n *testcluster.Node, method, path string) (status int, body string) {
	r, err := http.NewRequestWithContext(c.t.Context(), method, "http://"+n.Running().HTTP()+path, nil)
	c.must(nil, err)
	answer, err := http.DefaultClient.Do(r)
	c.must(nil, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	c.must(nil, err)
	return answer.StatusCode, string(text)
}

// expectClosed checks that a node lets nobody in over HTTP, SAML, SSH and RADIUS, and that its time goes on.
func (c *clockedCluster) expectClosed(n *testcluster.Node) {
	c.await("the node notices its clock", n.Running().Cluster().ClockIsWrong)
	c.await("the node has a leader", func() bool { return n.Running().Cluster().ReadIndex(c.t.Context()) == nil })

	for _, path := range []string{"/oauth2/token", "/login", "/saml/sso", "/ssh/certificate"} {
		if status, _ := c.send(n, http.MethodPost, path); status != http.StatusServiceUnavailable {
			c.t.Errorf("%s answers %d", path, status)
		}
	}

	if _, drop := n.Running().RADIUSBackend().Client(c.t.Context(), netip.MustParseAddr("127.0.0.1")); drop != radius.DropUnavailable {
		c.t.Errorf("RADIUS: %q", drop)
	}

	began := n.Running().Cluster().Now()
	c.await("the node's time goes on", func() bool { return n.Running().Cluster().Now() > began })
}

func TestClocksBehind(t *testing.T) {
	testcluster.InParallel(t)
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			c := startClocked(t, size)
			n := c.Nodes[0]
			password := c.app.DevicePassword(t, n.Operator(), "alice")
			alice, bob, kept := testcluster.Login(t, n, "alice"), testcluster.Login(t, n, "bob"), testcluster.Login(t, n, "bob")
			c.must(nil, testldap.Of(n).Dial(t).Bind(c.app.Person("alice"), password))
			c.restartWithClocks(-240 * time.Hour)
			c.each(c.expectClosed)

			if err := testldap.Of(n).Dial(t).Bind(c.app.Person("alice"), password); !ldap.IsErrorWithCode(err, ldap.LDAPResultUnavailable) {
				t.Errorf("LDAP: %v", err)
			}

			c.each(func(n *testcluster.Node) {
				_, err := n.Client().WithToken(kept.AccessToken).WithRetries().LockDownUser(t.Context(), "alice")
				if refusal, _ := errors.AsType[*client.Error](err); refusal == nil || refusal.Rule != api.RuleClockWrong || client.MayBeDone(err) {
					t.Errorf("a lock-down with a token: %v", err)
				}
				c.must(n.Operator().LockDownUser(t.Context(), "alice"))
			})

			c.must(c.Leader().Client().WithToken(bob.AccessToken).Logout(t.Context(), false))
			c.setClocks(0)
			c.WaitReady()
			c.expectActive("the locked-down user's token", alice.AccessToken, false)
			c.expectActive("the token that signed out", bob.AccessToken, false)
			c.expectActive("another token", kept.AccessToken, true)
		})
	}
}

func TestLockDownOnTheNodeWithTheWrongClock(t *testing.T) {
	testcluster.InParallel(t)
	c := startClocked(t, 3)
	odd := c.Nodes[2]
	for user, offset := range map[string]time.Duration{"alice": 240 * time.Hour, "bob": -240 * time.Hour} {
		odd.Stop()
		c.offsets[odd.Name].Store(int64(offset))
		token := testcluster.Login(t, c.Nodes[0], user).AccessToken
		odd.Start()
		c.expectClosed(odd)
		c.must(odd.Operator().LockDownUser(t.Context(), user))
		c.expectActive(user+"'s token", token, false)
	}
}

// TestFastClockRepaired: the clocks are 14 months ahead for a while, and are corrected while the nodes run.
func TestFastClockRepaired(t *testing.T) {
	testcluster.InParallel(t)
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			c := startClocked(t, size)
			n, ctx := c.Nodes[0], t.Context()
			newKey := func(user string) api.APIKey {
				key, err := n.Operator().CreateAPIKey(ctx, client.KeyOwner{User: user}, api.APIKeyRequest{Name: "script"})
				c.must(nil, err)
				return key
			}
			password, kept, revoked, bobs := c.app.DevicePassword(t, n.Operator(), "alice"), newKey("alice"), newKey("alice"), newKey("bob")
			c.restartWithClocks(fourteenMonths)
			c.WaitReady()
			c.expectActive("an expired key", kept.Key, false)
			later, token := newKey("alice"), testcluster.Login(t, n, "alice").AccessToken
			c.must(n.Operator().RevokeAPIKey(ctx, client.KeyOwner{User: "alice"}, revoked.ID))
			c.must(n.Operator().LockDownUser(ctx, "bob"))
			c.must(n.Operator().UpdateUser(ctx, "bob", api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))
			c.setClocks(0)
			c.each(c.expectClosed)
			c.each((*testcluster.Node).Stop)

			repair := node.Salvage{ClockOnly: true}
			if size > 1 {
				if _, _, err := node.RecoverWith(n.Config(), repair); !errors.Is(err, backup.ErrMayLackChanges) {
					t.Fatalf("with the data of one node: %v", err)
				}
				repair.Folders = []string{c.Nodes[1].Dir}
			}
			_, _, err := node.RecoverWith(n.Config(), repair)
			c.must(nil, err)
			if _, _, err := node.RecoverWith(n.Config(), node.Salvage{ClockOnly: true}); !errors.Is(err, backup.ErrClockNotAhead) {
				t.Fatalf("a second repair: %v", err)
			}
			for _, other := range c.Nodes[1:] {
				c.must(nil, os.RemoveAll(other.Dir))
			}
			c.Start()
			c.must(nil, testldap.Of(n).Dial(t).Bind(c.app.Person("alice"), password))
			c.expectActive("the key from before", kept.Key, true)
			c.expectActive("the key from the wrong date", later.Key, true)
			c.expectActive("the revoked key", revoked.Key, false)
			c.expectActive("the locked-down user's key", bobs.Key, false)
			c.expectActive("the token from the wrong date", token, false)
			c.expectActive("a new token", testcluster.Login(t, n, "alice").AccessToken, true)
			c.awaitUnconfirmed(0)
		})
	}
}

func TestClockRepairMovesOnlyEndsFromTheWrongClock(t *testing.T) {
	testcluster.InParallel(t)
	c := startClocked(t, 1)
	n, ctx, nextMonth := c.Nodes[0], t.Context(), time.Now().AddDate(0, 1, 0)
	importCarol := func(expires time.Time) {
		rows := "username,email,expires_at\ncarol,carol@example.org," + expires.Format(time.DateOnly)
		c.must(n.Operator().ImportFile(ctx, api.ImportFileRequest{FileName: "people.csv", Content: []byte(rows)}))
	}

	setEnds := func(user string, membership time.Time) {
		c.must(n.Operator().ChangeMembers(ctx, "On call", api.MembersRequest{Add: []string{user}, Until: &membership}))
		c.must(n.Operator().UpdateUser(ctx, user, api.UpdateUserRequest{ExpiresAt: api.To(&nextMonth)}))
	}

	c.must(n.Operator().CreateGroup(ctx, api.GroupSpec{Name: api.To("On call")}))
	setEnds("alice", nextMonth)
	importCarol(nextMonth.AddDate(5, 0, 0))
	c.restartWithClocks(fourteenMonths)
	c.WaitReady()
	c.must(n.Operator().UpdateUser(ctx, "alice", api.UpdateUserRequest{Email: new("alice@example.net")}))
	setEnds("bob", time.Now().Add(fourteenMonths+4*time.Hour))
	importCarol(nextMonth)
	n.Stop()
	c.setClocks(0)
	out, _, err := node.RecoverWith(n.Config(), node.Salvage{ClockOnly: true})
	c.must(nil, err)
	left := map[string]time.Duration{}
	for _, end := range out.MovedEnds {
		left[end.Username+"/"+end.Membership] = time.Until(end.Ends).Round(time.Hour)
	}

	if !maps.Equal(left, map[string]time.Duration{"bob/": 0, "bob/On call": 4 * time.Hour, "carol/": 0}) {
		t.Errorf("moved %v", left)
	}

	c.Start()
	testcluster.Login(t, n, "alice")

	if members, err := n.Operator().ChangeMembers(ctx, "On call", api.MembersRequest{Remove: []string{"alice"}}); err != nil || members.Removed != 1 {
		t.Errorf("alice has lost her membership: %+v, %v", members, err)
	}
}

func (c *clockedCluster) awaitUnconfirmed(want int) {
	c.t.Helper()
	c.await("status and metric show whether the date is confirmed", func() bool {
		status, err := c.Nodes[0].Operator().Cluster(c.t.Context())
		_, metrics := c.send(c.Nodes[0], http.MethodGet, "/metrics")
		return err == nil && (status.UnconfirmedDate != nil) == (want == 1) && strings.Contains(metrics, fmt.Sprint("\nkeystone_date_unconfirmed ", want))
	})
}

func TestConfirmDateAfterAJump(t *testing.T) {
	testcluster.InParallel(t)
	c := startClocked(t, 1)
	operator := c.Nodes[0].Operator()
	c.setClocks(fourteenMonths)
	c.awaitUnconfirmed(1)

	for date, want := range map[string]iam.Code{"tomorrow": iam.CodeOf(iam.Invalid("date", "")), time.Now().Format(time.DateOnly): iam.Conflict} {
		if _, err := operator.ConfirmDate(t.Context(), date); client.CodeOf(err) != string(want) {
			t.Errorf("%s: %v", date, err)
		}
	}

	c.awaitUnconfirmed(1)
	c.must(operator.ConfirmDate(t.Context(), time.Now().Add(fourteenMonths).Format(time.DateOnly)))
	c.awaitUnconfirmed(0)
	entries := 0
	c.must(nil, operator.ExportAudit(t.Context(), client.AuditQuery{Type: "cluster.date_confirmed"}, func([]byte) error { entries++; return nil }))

	if entries != 2 {
		t.Errorf("%d audit entries for one refusal and one confirmation", entries)
	}
}
