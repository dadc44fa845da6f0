//go:build clusters

package sites_test

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testradius"
	"github.com/keystone-auth/keystone/internal/wire/radius"
)

// TestWiFiAtCutOffSite has a site whose only link to its center is carried files.
func TestWiFiAtCutOffSite(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "ada"), t.Context()
	s := f.startSite("ship", 1, func(c *node.Config) { c.Protocols.RADIUS = "127.0.0.1:0" })
	device := testradius.Device{T: t, Address: "127.0.0.1"}
	options := &api.RADIUSOptions{NoDisconnect: true, Attributes: []api.RADIUSAttribute{{Group: "crew", VLAN: 20}}}
	device.Secret = must(f.admin().CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "wifi",
		Name:          "Wi-Fi",
		AllowedIPs:    []string{"127.0.0.1/32"},
		ClientOptions: api.ClientOptions{Protocol: api.To("radius"), AllowedGroups: list("crew"), RADIUS: api.To(options)},
	}))(t).ClientSecret
	f.change(s, api.SiteSpec{Clients: list("log", "wifi")})
	f.carry(s)
	server := s.node().Protocols().RADIUS
	lacksSecret := func() bool { return s.node().Running().RADIUSStats().Dropped[radius.DropNoSecret] > 0 }
	if reply := device.Send(server, device.Packet(testradius.Status, ""), lacksSecret); reply != nil {
		t.Error("the center's secret works at the site")
	}

	device.Secret = must(s.admin().RotateSecret(ctx, "wifi", api.RotateSecretRequest{}))(t).ClientSecret
	port, requests := device.ListenForDisconnects(false)
	options.NoDisconnect, options.DisconnectPort = false, int64(port)
	must(f.admin().PatchClient(ctx, "wifi", api.PatchClientRequest{ClientOptions: api.ClientOptions{RADIUS: api.To(options)}}))(t)
	f.carry(s) // which keeps the site's secret
	password := must(s.admin().CreateDevicePassword(ctx, "ada", api.DevicePasswordRequest{
		Name:     "Phone",
		ClientID: "wifi",
	}))(t).Password
	for _, method := range []string{"PEAP", "TTLS"} {
		if accepted, output := device.EAP(server, testradius.Phone{Method: method, Name: "ada", Password: password, Authority: s.node().AuthorityPEM()}); !accepted {
			t.Errorf("%s:\n%s", method, output[max(0, len(output)-3000):])
		}
	}
	reply := device.PAP(server, "ada", password)
	if timeout := reply.Value(27); string(reply.Value(81)) != "20" || len(timeout) != 4 || binary.BigEndian.Uint32(timeout) > 100*86400 {
		t.Errorf("want VLAN 20 until the feed ends: %q", reply)
	}

	must(f.admin().LockDownUser(ctx, "ada"))(t)
	f.carry(s)
	if code := device.PAP(server, "ada", password).Code(); code != testradius.Reject {
		t.Errorf("code %d after the lock-down", code)
	}
	select {
	case <-requests:
	case <-time.After(time.Minute):
		t.Error("no Disconnect-Request")
	}
}
