//go:build clusters

package admission_test

import (
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testradius"
)

func checkBareMSCHAPv2(r *radiusCase) {
	accepts := func(password string) bool {
		phone := testradius.Phone{
			Method:   "MSCHAPV2",
			Name:     r.name,
			Password: password,
			More:     `anonymous_identity="` + r.name + `"`,
		}
		accepted, _ := r.device.EAP(r.node().Protocols().RADIUS, phone)
		return accepted
	}
	if accepts(r.password) {
		r.t.Error("accepted without the option")
	}
	r.awaitCause("mschapv2_off")
	r.pap(r.node(), "", testradius.Attribute(3, make([]byte, 17)))
	r.awaitCause("radius_method")

	port, disconnects := r.device.ListenForDisconnects(false)
	r.setOptions(api.RADIUSOptions{MSCHAPv2: true, DisconnectPort: int64(port)})
	if accepts(testcluster.Password) || !accepts(r.password) {
		r.t.Fatal("the account password is accepted, or the device password is not")
	}
	r.setOptions(api.RADIUSOptions{DisconnectPort: int64(port)})
	select {
	case <-disconnects:
	case <-time.After(2 * time.Minute):
		r.t.Error("the connection outlasts the option")
	}
}

func checkClassGroups(r *radiusCase) {
	const class = 25
	deck, night := api.RADIUSAttribute{Attribute: "25", Text: "Deck"}, api.RADIUSAttribute{Attribute: "25", Text: "Night"}
	for form, want := range map[string]string{"ou": "OU=Deck;Night", "plain": "Deck;Night"} {
		r.setOptions(api.RADIUSOptions{
			NoDisconnect: true,
			ClassGroups:  form,
			Attributes:   []api.RADIUSAttribute{deck, night, deck},
		})

		if got := r.pap(r.node(), r.password).Value(class); string(got) != want {
			r.t.Errorf("%s: Class is %q", form, got)
		}
	}
}

// checkWiFiFingerprint plays a phone that has pinned the server's certificate, and must not mind the root behind it.
func checkWiFiFingerprint(r *radiusCase) {
	listeners, err := r.operator.Listeners(r.t.Context())
	r.must(nil, err)
	pin := `ca_cert="hash://server/sha256/` + strings.ReplaceAll(listeners.WiFiFingerprint, ":", "") + `"`
	accepted, output := r.device.EAP(r.node().Protocols().RADIUS, testradius.Phone{
		Method:   "PEAP",
		Name:     r.name,
		Password: r.password,
		More:     pin,
	})
	if !accepted || !strings.Contains(output, "PEER-CERT depth=1") {
		r.t.Error(output[max(0, len(output)-3000):])
	}
}
