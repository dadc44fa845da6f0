//go:build clusters

package history_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/history"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// binder binds again and again on one connection.
type binder struct {
	accepted atomic.Bool  // before the lock-down
	refusal  atomic.Int32 // the result of the last bind that began after it
}

func (b *binder) run(ctx context.Context, t *testing.T, bind func() error, confirmed *atomic.Bool) {
	for ctx.Err() == nil {
		isAfter := confirmed.Load()
		switch err := bind(); {
		case err == nil && isAfter:
			t.Error("a bind that began after a confirmed lock-down was accepted")
			return
		case err == nil:
			b.accepted.Store(true)
		case isAfter && ldap.IsErrorWithCode(err, ldap.LDAPResultUnavailable):
			b.refusal.Store(ldap.LDAPResultUnavailable)
		case isAfter && ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials):
			b.refusal.Store(ldap.LDAPResultInvalidCredentials)
		}

		time.Sleep(2 * time.Millisecond) // leaves the nodes some processor time
	}
}

// TestNoBindAfterLockDown binds on every node, with a device password and a remembered one, while a user is locked down. In some
// rounds a node is cut off just before, and so never hears of it.
func TestNoBindAfterLockDown(t *testing.T) {
	board := history.NewSwitchboard()
	c := testcluster.StartWith(t, 3, func(c *node.Config) {
		testcluster.WithProtocols(c)
		c.Dial, c.NoLimits, c.StaleReads = board.Dialer(c.Name, c.Bind), true, time.Minute
		c.Consult = 0 // the usual time, and not the minutes that tests wait for a silent node to count failures
	})

	app := testldap.NewApp(t, c.Leader().Operator(), "nas", api.ClientOptions{})
	rounds, devicePasswords := []string{"nobody", "follower", "leader"}, map[string]string{}
	for _, user := range rounds { // before any cut, because a node that returns can start an election
		c.CreateUser(user)
		devicePasswords[user] = app.DevicePassword(t, c.Leader().Operator(), user)
	}

	for _, round := range rounds {
		t.Run(round+" is cut off", func(t *testing.T) {
			c.WaitReady()
			passwords := []string{testcluster.Password, devicePasswords[round]}
			var confirmed atomic.Bool
			var running sync.WaitGroup
			ctx, stop := context.WithCancel(t.Context())
			defer func() {
				stop()
				board.Heal()
				running.Wait()
			}()

			binders, names := map[*binder]*testcluster.Node{}, []string{}
			for _, n := range c.Nodes {
				names = append(names, n.Name)
				for _, password := range passwords {
					b, conn := new(binder), testldap.Of(n).Dial(t)
					binders[b] = n
					running.Go(func() { b.run(ctx, t, func() error { return conn.Bind(app.Person(round), password) }, &confirmed) })
				}
			}

			for b, n := range binders {
				testwait.Poll(t, n.Name+" accepts no bind", func() error { return unless(b.accepted.Load(), "not yet") })
			}

			followers := c.Followers()
			cut := map[string]*testcluster.Node{"follower": followers[0], "leader": c.Leader()}[round]
			if cut != nil {
				board.Isolate(cut.Name, names)
			}

			testwait.Poll(t, "the lock-down", func() error { return failure(followers[1].Operator().LockDownUser(t.Context(), round)) })
			confirmed.Store(true)

			for b, n := range binders {
				want := map[bool]int32{true: ldap.LDAPResultUnavailable, false: ldap.LDAPResultInvalidCredentials}[n == cut]
				testwait.Poll(t, n.Name+" refuses", func() error { return unless(b.refusal.Load() == want, b.refusal.Load()) })
			}
		})
	}

	c.WaitReady()
}

func unless(done bool, state any) error {
	if done {
		return nil
	}
	return fmt.Errorf("%v", state)
}
