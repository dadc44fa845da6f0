//go:build system

package operation_test

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testradius"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestListenersFollowTheClusterSetting(t *testing.T) {
	testcluster.InParallel(t)
	c, ctx := testcluster.Prepare(t, 3, func(*node.Config) {}), t.Context()
	follows, own, off := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	own.Configure(testcluster.WithProtocols)
	off.Configure(func(c *node.Config) { c.Protocols.LDAPS, c.Protocols.RADIUS = node.ListenerOff, node.ListenerOff })
	c.Start()
	ownBefore, port := own.Protocols(), testport.Row(t, 2)
	address := fmt.Sprint("127.0.0.1:", port)
	set := func(value string) api.ClusterListeners {
		t.Helper()
		if _, err := own.Operator().ChangeSettings(ctx, map[string]*string{"KEYSTONE_LISTENERS": &value}); err != nil {
			t.Fatal(err)
		}
		all, err := own.Operator().ClusterListeners(ctx)
		if err != nil {
			t.Fatal(err)
		}
		return all
	}

	taken, err := net.Listen("tcp", fmt.Sprint(":", port))
	if err != nil {
		t.Fatal(err)
	}
	all := set(fmt.Sprintf("ldaps:%d,radius:%[1]d", port))
	for _, l := range all.Listeners {
		isTaken := l.Node == follows.Name && l.Protocol == "ldaps"
		if (l.Problem != "") != isTaken || (l.Address == "") != (isTaken || l.Node == off.Name) || l.NodeSetting != (l.Node != follows.Name) {
			t.Errorf("got %+v", l)
		}
	}
	if len(all.Listeners) != 3+4+2 || !doctorFinds(t, off, "listener_failed") {
		t.Errorf("the doctor is silent, or listeners are missing: %+v", all)
	}
	_ = taken.Close()
	trust := trustOnly(own.AuthorityPEM(), "localhost")
	testwait.Poll(t, "the free port is not opened", func() error { return handshake(address, trust) })

	follows.Stop()
	follows.Start()
	c.WaitReady()
	wifi, err := follows.Operator().CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "wifi",
		Name:          "Wi-Fi",
		AllowedIPs:    []string{"127.0.0.1/32"},
		ClientOptions: api.ClientOptions{Protocol: api.To(iam.ProtocolRADIUS)},
	})
	if err != nil {
		t.Fatal(err)
	}
	c.CreateUser("alice")
	device := testradius.Device{T: t, Address: "127.0.0.1", Secret: wifi.ClientSecret}
	for _, at := range []string{address, fmt.Sprint("127.0.0.1:", port+1)} {
		if code := device.PAP(at, "alice", testcluster.Password).Code(); code != testradius.Accept {
			t.Errorf("%s answers %d", at, code)
		}
	}

	nas, server := testldap.NewApp(t, follows.Operator(), "nas", api.ClientOptions{}), testldap.Of(follows)
	server.Address = address
	conn := server.Bound(t, nas.Service(), nas.Secret)
	off.Stop()
	c.WaitReady()
	if all := set(""); follows.Protocols().Any() || own.Protocols() != ownBefore || !slices.Equal(all.SilentNodes, []string{off.Name}) {
		t.Errorf("after turning everything off: %+v", all)
	}
	testwait.Poll(t, "an LDAP connection outlives its listener", func() error {
		if !conn.IsClosing() {
			return errors.New("it is open")
		}
		return nil
	})
}
