//go:build clusters

package admission_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testradius"
	"github.com/keystone-auth/keystone/internal/wire/radius"
)

var radiusDevices atomic.Int32

// registerForRADIUS gives each client an address of its own.
func registerForRADIUS(c *api.CreateClientRequest) {
	n := radiusDevices.Add(1)
	c.SignIn, c.Protocol, c.AllowedIPs = api.SignIn{}, api.To("radius"), []string{fmt.Sprintf("127.1.%d.%d/32", n/250, 1+n%250)}
	c.RADIUS = api.To(&api.RADIUSOptions{NoDisconnect: true})
}

// radiusSignIn returns a sign-in by PAP at the visitor's node. The server is the test's own, so that the cluster needs no certificates.
func (v *visitor) radiusSignIn(clientID, secret, password string) func() testradius.Packet {
	app, err := v.operator.ClientByID(v.t.Context(), clientID)
	v.must(nil, err)
	address, _, _ := net.ParseCIDR(app.AllowedIPs[0])
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IP{127, 0, 0, 1}})
	v.must(nil, err)
	server := radius.New(radius.Config{
		Backend: v.node().Running().RADIUSBackend(),
		EAP:     new(tls.Config),
		Log:     slog.Default(),
	})

	go server.ServePacket(conn)
	v.t.Cleanup(func() { server.Shutdown(context.Background()) })
	device := testradius.Device{T: v.t, Address: address.String(), Secret: secret}
	v.catchUp()
	return func() testradius.Packet {
		request := device.Packet(testradius.Request, password, testradius.Attribute(1, v.name))
		return device.Send(conn.LocalAddr().String(), request, func() bool { return server.Stats().Dropped[radius.DropClientDisabled] > 0 })
	}
}

func (v *visitor) radiusPassword(clientID string) string {
	made, err := v.operator.CreateDevicePassword(v.t.Context(), v.name, api.DevicePasswordRequest{
		Name:     "Phone",
		ClientID: clientID,
	})
	v.must(nil, err)
	return made.Password
}

func accepted(signIn func() testradius.Packet) func() bool {
	return func() bool { return signIn().Code() == testradius.Accept }
}

func (v *visitor) radiusWithAccountPassword() func() bool {
	signIn := accepted(v.radiusSignIn(v.name, v.secret, testcluster.Password))
	if !signIn() { // so that the password is remembered
		v.t.Fatal("the first sign-in is refused")
	}
	return signIn
}

func (v *visitor) radiusWithDevicePassword() func() bool {
	return accepted(v.radiusSignIn(v.name, v.secret, v.radiusPassword(v.name)))
}

// collectRADIUS gives the holder a device password, and connections that were accepted with it and with the account password.
func (h *holder) collectRADIUS() {
	request := api.CreateClientRequest{ClientID: h.name + "-radius", Name: "VPN"}
	registerForRADIUS(&request)
	request.Passwords = api.To("alone")
	app, err := h.operator.CreateClient(h.t.Context(), request)
	h.must(nil, err)
	byDevice := h.radiusSignIn(app.ClientID, app.ClientSecret, h.radiusPassword(app.ClientID))
	h.has("RADIUS sign-in by device password", radiusSignIn, accepted(byDevice))

	for kind, signIn := range map[string]func() testradius.Packet{"device": byDevice, "account": h.radiusSignIn(app.ClientID, app.ClientSecret, h.password)} {
		var ticket radius.Ticket
		class := signIn().Value(25)
		if len(class) == 0 {
			h.t.Fatalf("the %s password is refused", kind)
		}

		copy(ticket.Detail[:], class[3+copy(ticket.User[:], class[3:]):])
		h.has("RADIUS connection by "+kind+" password", radiusSignIn, func() bool {
			ended, err := h.node().Running().RADIUSBackend().Ended(app.ClientID, ticket)
			h.must(nil, err)
			return !ended
		})
	}
}
