package bench

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
)

// settleTime is how long a cluster may need to recover from a load or an election.
const settleTime = 10 * time.Second

// StoppedNode is a node that went away during a test.
type StoppedNode struct {
	Name     string `json:"name"`
	Role     string `json:"role"`     // before it went away
	Returned bool   `json:"returned"` // it has started again
}

func describeStopped(nodes []StoppedNode) string {
	var names []string
	for _, n := range nodes {
		names = append(names, n.Name+" ("+n.Role+")")
	}
	return strings.Join(names, " and ")
}

// findStopped returns the nodes that ran before, and are now down or have restarted.
func findStopped(before, after api.Cluster) (stopped []StoppedNode) {
	for _, was := range before.Nodes {
		var now api.Node // stays empty if the node was removed
		if i := slices.IndexFunc(after.Nodes, func(n api.Node) bool { return n.Name == was.Name }); i >= 0 {
			now = after.Nodes[i]
		}

		runs := now.State == "alive"
		restarted := runs && was.StartedAt != nil && now.StartedAt != nil && !now.StartedAt.Equal(*was.StartedAt)
		if was.State == "alive" && (!runs || restarted) {
			stopped = append(stopped, StoppedNode{Name: was.Name, Role: was.Role, Returned: restarted})
		}
	}
	return stopped
}

func hasMajority(c api.Cluster) bool { return c.Leader != "" && !c.Stale }

// prepareAdmins gives the test an administrator at every node, because its own may be the one that stops.
func (s *fixtures) prepareAdmins(ctx context.Context) (err error) {
	admin := s.site.Admin
	if s.site.AdminIsSocket {
		if admin, err = s.createDeputy(ctx); err != nil {
			return fmt.Errorf("can't create the client that removes the test data through another node: %w", err)
		}
	}

	s.admins = []*client.Client{s.site.Admin}
	for _, n := range s.nodes {
		scheme, _, _ := strings.Cut(n.url, "://")
		s.admins = append(s.admins, admin.Through(scheme+"://"+n.host, &http.Transport{
			TLSClientConfig:     n.secure,
			MaxIdleConnsPerHost: 2 * hands,
			IdleConnTimeout:     longestIdle,
			DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, network, cmp.Or(n.inside, n.address))
			},
		}))
	}
	return nil
}

// createDeputy returns an administrator with a token, because the operator's socket reaches only one node.
func (s *fixtures) createDeputy(ctx context.Context) (*client.Client, error) {
	p, err := s.createClient(ctx, api.CreateClientRequest{
		ClientID:            s.name("cleanup"),
		Name:                "Load test",
		Description:         "Created by keystone bench, to remove its test data if this node is stopped",
		Scopes:              []string{iam.ScopeAdminUsers, iam.ScopeAdminClients, iam.ScopeReadCluster},
		AccessTokenLifetime: tokenSeconds,
	})
	if err != nil {
		return nil, err
	}

	last := len(s.made) - 1
	s.made = slices.Concat(s.made[last:], s.made[:last]) // it deletes itself after everything else

	tokens, err := s.site.Admin.ServiceToken(ctx, api.ServiceTokenRequest{ClientID: p.id, ClientSecret: p.secret})
	return s.site.Admin.WithToken(tokens.AccessToken), err
}

// awaitStatus asks the nodes in turn until one reports a good status, and goes on with that node's administrator.
// After settleTime, it returns the last status that it got, which may be empty.
func (s *fixtures) awaitStatus(ctx context.Context, isGood func(api.Cluster) bool) (last api.Cluster) {
	for giveUp := time.Now().Add(settleTime); ; {
		for i, admin := range s.admins {
			status, err := admin.Cluster(client.WithCallTimeout(ctx, settleTime/2))
			if err != nil {
				continue
			}

			last = status
			if isGood(status) {
				s.site.Admin = admin
				s.admins[0], s.admins[i] = admin, s.admins[0]
				return status
			}
		}

		if time.Now().After(giveUp) || !sleepUntil(ctx, time.Now().Add(time.Second)) {
			return last
		}
	}
}

// readyNodes returns the targets that accept requests.
func (s *fixtures) readyNodes(ctx context.Context) []node {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n node) bool {
		c := newConn([]node{n}, 0)
		c.timeout = silenceTimeout
		defer c.close()

		status, _, _ := c.do(ctx, &request{method: "GET", path: "/health/ready"})
		return status != http.StatusOK
	})
}
