//go:build system

package operation_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestSettingsAreThoseOfTheCluster: one node is configured otherwise. It must not be felt when it leads, it says so, and a
// change is in force on every node without a restart.
func TestSettingsAreThoseOfTheCluster(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 3, func(c *node.Config) {
		c.Stated = []string{"JWT_ISSUER", "ACCESS_TOKEN_EXPIRE_MINUTES"}
		if c.Name == "node-1" {
			c.Settings.Issuer, c.Settings.AccessSeconds = "another", 60
		}
	})

	c.CreateUser("alice")
	ctx := t.Context()
	value := func(n *testcluster.Node, name string) string {
		all, err := n.Operator().Settings(ctx)
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(all.Settings, func(s api.ClusterSetting) bool { return s.Name == name })
		return all.Settings[i].Value
	}

	issuer := value(c.Nodes[0], "JWT_ISSUER")
	issued := testcluster.Login(t, c.Nodes[0], "alice")
	for _, leader := range c.Nodes {
		testwait.Poll(t, leader.Name+" does not lead", func() error {
			if c.Leader() == leader {
				return nil
			}

			_, err := c.Nodes[0].Operator().TransferLeadership(ctx, leader.Name)
			if err == nil && c.Leader() != leader {
				err = fmt.Errorf("%s leads", c.Leader().Name)
			}
			return err
		})

		// What the new leader does unasked comes before the next change through it.
		days := fmt.Sprint(100 + slices.Index(c.Nodes, leader))
		if _, err := leader.Operator().ChangeSettings(ctx, map[string]*string{"KEYSTONE_AUDIT_KEEP_DAYS": &days}); err != nil {
			t.Fatal(err)
		}

		c.WaitAgreed()
		for _, n := range c.Nodes {
			if value(n, "JWT_ISSUER") != issuer || value(n, "KEYSTONE_AUDIT_KEEP_DAYS") != days {
				t.Errorf("%s leads, and %s has another issuer or change", leader.Name, n.Name)
			}
			if profile, err := n.Client().WithToken(issued.AccessToken).Profile(ctx); err != nil || profile.Username != "alice" {
				t.Errorf("%s leads, and %s refuses a token: %v", leader.Name, n.Name, err)
			}
		}
	}

	status, err := c.Nodes[1].Operator().Cluster(ctx)
	if err != nil {
		t.Fatal(err)
	}

	for _, n := range status.Nodes {
		if (len(n.OtherSettings) > 0) != ((n.Name == "node-1") != (issuer == "another")) {
			t.Errorf("the issuer is %s, and %s says that it has other %v", issuer, n.Name, n.OtherSettings)
		}
	}
}
