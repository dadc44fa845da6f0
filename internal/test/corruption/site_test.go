//go:build system

package corruption

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	stateFile = "state.db"
	logFile   = "raft/log.db"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// member runs a node as keystone serve does: it heals when it finds damage.
type member struct {
	*client.Client // of the operator

	t       *testing.T
	config  node.Config
	running atomic.Pointer[node.Node]
	stop    func()
}

func (m *member) file(name string) string { return filepath.Join(m.config.DataDir, name) }

func (m *member) start() {
	m.t.Helper()
	n, err := node.Start(context.Background(), m.config)
	must(m.t, err)
	m.running.Store(n)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	m.stop = func() { cancel(); <-done }
	go func() {
		defer close(done)

		for {
			select {
			case <-ctx.Done():
				if err := n.Close(context.Background()); err != nil {
					m.t.Errorf("%s: %v", m.config.Name, err)
				}
				return
			case err = <-n.Failed():
			}

			if node.IsDamage(err) {
				n, err = n.Heal(context.Background())
			}
			if err != nil {
				m.t.Errorf("%s: %v", m.config.Name, err)
				return
			}

			m.running.Store(n)
		}
	}()
}

// site is a cluster, and what it has acknowledged.
type site struct {
	t       *testing.T
	members []*member
	users   []api.User // the first one is disabled
	onSend  atomic.Pointer[func(bytes int)]
}

// watchedConn lets a test act in the middle of a transfer between nodes.
type watchedConn struct {
	net.Conn
	site *site
}

func (c watchedConn) Write(p []byte) (int, error) {
	if fn := c.site.onSend.Load(); fn != nil {
		(*fn)(len(p))
	}
	return c.Conn.Write(p)
}

func newSite(t *testing.T, nodes int, change func(*node.Config)) *site {
	s := &site{t: t}
	configure := func(c *node.Config) {
		testcluster.WithProductionTimings(c) // damage ends leaders
		change(c)
	}
	for _, prepared := range testcluster.Prepare(t, nodes, configure).Nodes {
		m := &member{t: t, config: prepared.Config(), stop: func() {}}
		m.config.HTTP = testcluster.FreeAddress(t)
		m.config.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			if err != nil {
				return nil, err
			}
			return watchedConn{conn, s}, nil
		}

		t.Cleanup(func() { m.stop() })
		m.start()
		m.Client = prepared.Operator()
		s.members = append(s.members, m)
	}

	s.waitHealthy()
	s.addUsers(s.members[0], 20)
	s.disable(s.members[0], 0)
	s.waitHealthy()
	return s
}

func (s *site) addUsers(through *member, n int) {
	for range n {
		name := fmt.Sprintf("user%04d", len(s.users))
		testwait.Poll(s.t, "a user cannot be created", func() error {
			u, err := through.WithIdempotencyKey("create-the-"+name).CreateUser(s.t.Context(),
				api.CreateUserRequest{Username: name, Email: name + "@example.org", Password: testcluster.Password})
			if err == nil {
				s.users = append(s.users, u)
			}
			return err
		})
	}
}

func (s *site) disable(through *member, user int) {
	name := s.users[user].Username
	testwait.Poll(s.t, "a user cannot be disabled", func() (err error) {
		s.users[user], err = through.UpdateUser(s.t.Context(), name, api.UpdateUserRequest{IsActive: new(false)})
		return err
	})
}

// ask fails the test if the member gives a wrong answer, and returns an error if it gives none.
func (s *site) ask(m *member) error {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 30*time.Second)
	defer cancel()

	silent := func(err error) bool {
		return err != nil && (client.CodeOf(err) == "" || client.CodeOf(err) == "temporarily_unavailable")
	}
	for _, want := range s.users {
		got, err := m.User(ctx, want.Username)
		if silent(err) {
			return err
		}
		if err != nil || got.ID != want.ID || got.Username != want.Username || got.Email != want.Email || got.IsActive != want.IsActive || got.IsSuperuser {
			s.t.Fatalf("%s answers %+v, %v; want %+v", m.config.Name, got, err, want)
		}
	}

	if _, err := m.Login(ctx, api.TokenRequest{Username: s.users[0].Username, Password: testcluster.Password}); err == nil {
		s.t.Fatalf("%s signs a disabled user in", m.config.Name)
	}
	return nil
}

// healthy tells why not all members are ready voters with intact files and the same state.
func (s *site) healthy() error {
	ctx := s.t.Context()
	for _, m := range s.members {
		n := m.running.Load()
		if ready, err := m.Ready(ctx); !ready {
			return errors.Join(fmt.Errorf("%s is not ready", m.config.Name), err)
		}

		status := n.Cluster().Status(ctx)
		if len(status.Nodes) != len(s.members) {
			return fmt.Errorf("%s knows %d members", m.config.Name, len(status.Nodes))
		}

		for _, other := range status.Nodes {
			if other.Role != "leader" && other.Role != "follower" || other.Agrees == nil || !*other.Agrees || other.Lag > 0 {
				return fmt.Errorf("%s sees %+v", m.config.Name, other)
			}
		}

		if err := errors.Join(n.Store().Flush(), n.Store().Scrub(ctx), n.Cluster().ScrubLog(ctx)); err != nil {
			return err
		}
	}
	return nil
}

func (s *site) waitHealthy() {
	s.t.Helper()
	testwait.Poll(s.t, "the cluster is not healthy", func() error {
		err := s.healthy()
		if err != nil {
			time.Sleep(50 * time.Millisecond) // each look is expensive
		}
		return err
	})
}

// byRole returns the leader and the two others.
func (s *site) byRole() (leader, second, third *member) {
	testwait.Poll(s.t, "nobody leads", func() error {
		for i, m := range s.members {
			if m.running.Load().Cluster().Role() == "leader" {
				leader, second, third = m, s.members[(i+1)%3], s.members[(i+2)%3]
				return nil
			}
		}
		return errors.New("not yet")
	})
	return leader, second, third
}
