//go:build system

package services_test

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	mailing "github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// withOutsideParty starts a node whose mail server, and whatever else the test configures, is the listener.
func withOutsideParty(t *testing.T) (*testcluster.Cluster, *net.TCPListener) {
	t.Helper()
	party, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	local, ruleErr := outbound.ParseRule("127.0.0.1")
	if err := errors.Join(err, ruleErr); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { party.Close() })
	return testcluster.StartWith(t, 1, func(c *node.Config) {
		c.Outbound.Allow = []outbound.Rule{local}
		c.Mail = mailing.SMTP{
			Host: "127.0.0.1",
			Port: party.Addr().(*net.TCPAddr).Port,
			From: "keystone@example.com",
			TLS:  mailing.TLSNone,
		}
	}), party
}

func triggerWebhook(ctx context.Context, c *testcluster.Cluster, address string) error {
	_, err := c.Nodes[0].Operator().CreateWebhook(ctx, api.WebhookSettings{URL: api.To("http://" + address)})
	c.CreateUser("alice")
	return err
}

// TestStopWithSilentParty: a server that accepts a connection and says nothing does not hold up a node that stops.
func TestStopWithSilentParty(t *testing.T) {
	testcluster.InParallel(t)
	for name, call := range map[string]func(context.Context, *testcluster.Cluster, string) error{
		"webhook": triggerWebhook,
		"mail": func(ctx context.Context, c *testcluster.Cluster, _ string) error {
			return c.Nodes[0].Client().RequestPasswordReset(ctx, c.CreateUser("alice").Email)
		},
		"directory": func(ctx context.Context, c *testcluster.Cluster, address string) error {
			operator := c.Nodes[0].Operator()
			p, err := operator.CreateProvider(ctx, api.ProviderRequest{Kind: "ldap", Issuer: "ldap://" + address, ProviderSettings: api.ProviderSettings{
				ClientID: api.To("cn=keystone"), ClientSecret: api.To("search-Account-9"), BaseDN: api.To("dc=example"),
			}})
			go operator.TestProvider(ctx, p.Name)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, party := withOutsideParty(t)
			if err := call(t.Context(), c, party.Addr().String()); err != nil {
				t.Fatal(err)
			}

			party.SetDeadline(time.Now().Add(time.Minute))
			conn, err := party.Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()

			began := time.Now()
			c.Nodes[0].Stop()
			t.Log("stopped in", time.Since(began))

			if time.Since(began) > 4*time.Second { // below every timeout of a party, with room for a busy machine
				t.Error("the node waited for the silent server")
			}
		})
	}
}

func TestFailingWebhookMetric(t *testing.T) {
	testcluster.InParallel(t)
	c, party := withOutsideParty(t)
	go func() {
		for conn, err := party.Accept(); err == nil; conn, err = party.Accept() {
			conn.Close()
		}
	}()

	if err := triggerWebhook(t.Context(), c, party.Addr().String()); err != nil {
		t.Fatal(err)
	}

	testwait.Poll(t, "the metric shows the webhook", func() error {
		if metric(t, c.Nodes[0], "keystone_webhooks_failing") != 1 {
			return errors.New("not yet")
		}
		return nil
	})
}
