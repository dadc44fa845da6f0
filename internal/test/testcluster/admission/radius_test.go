//go:build clusters

package admission_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testradius"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/radius"
)

// radiusCase is a person, and a RADIUS client of the same name with one device.
type radiusCase struct {
	*visitor
	device   testradius.Device
	password string // of the person's phone
}

func (e *entrance) newRADIUSCase(t *testing.T, passwords string) *radiusCase {
	var network string
	r := &radiusCase{visitor: e.newVisitor(t, wayIn{register: func(c *api.CreateClientRequest) {
		registerForRADIUS(c)
		c.Passwords, network = api.To(passwords), c.AllowedIPs[0]
	}})}

	r.device = testradius.Device{T: t, Address: strings.TrimSuffix(network, "/32"), Secret: r.secret}
	if passwords != "with-code" {
		r.password = r.radiusPassword(r.name)
	}

	r.catchUp()
	return r
}

func (r *radiusCase) setOptions(o api.RADIUSOptions) {
	r.setRules(api.ClientOptions{RADIUS: api.To(&o)})
	r.catchUp()
}

func (r *radiusCase) pap(n *testcluster.Node, password string, attributes ...[]byte) testradius.Packet {
	return r.device.PAP(n.Protocols().RADIUS, r.name, password, attributes...)
}

func (r *radiusCase) wantDrop(n *testcluster.Node, device testradius.Device, reason radius.Drop) {
	r.t.Helper()
	before := n.Running().RADIUSStats().Dropped[reason]
	request := device.Packet(testradius.Request, r.password, testradius.Attribute(1, r.name))
	if reply := device.Send(n.Protocols().RADIUS, request, func() bool { return n.Running().RADIUSStats().Dropped[reason] > before }); reply != nil {
		r.t.Errorf("want %s, got code %d", reason, reply.Code())
	}
}

func (r *radiusCase) awaitCause(cause string) {
	testwait.Poll(r.t, "the history lacks "+cause, func() error {
		log, err := r.operator.AuditEvents(r.t.Context(), client.AuditQuery{View: "sign_ins", ClientID: r.name, PerPage: 100})
		if !slices.ContainsFunc(log.Events, func(e api.AuditEvent) bool { return e.Cause == cause && e.Username == r.name }) {
			return fmt.Errorf("%+v, %v", log.Events, err)
		}
		return nil
	})
}

func TestRADIUS(t *testing.T) {
	testcluster.InParallel(t)
	e := &entrance{Cluster: testcluster.StartWith(t, 3, func(c *node.Config) {
		testcluster.WithSteadyLeader(c)
		c.Protocols.RADIUS, c.Protocols.RadSec = "127.0.0.1:0", "127.0.0.1:0"
	})}
	for _, n := range e.Nodes {
		n.AuthorityPEM() // any case may run first, and must not meet nodes that still generate their keys
	}

	if _, err := e.Leader().Operator().CreateRole(t.Context(), api.RoleRequest{Name: "auditor", Scopes: []string{"admin:audit"}}); err != nil {
		t.Fatal(err)
	}

	for name, check := range map[string]func(*radiusCase){
		"Wi-Fi": checkWiFi, "old password": checkOldDevicePassword, "attributes": checkRADIUSAttributes, "lock-down": checkRADIUSLockDown,
		"revoked device password": checkDisconnectByItself, "secret": checkSharedSecret, "addresses": checkRADIUSAddresses,
		"RadSec": checkRadSec, "applied secret": checkAppliedSharedSecret, "MS-CHAPv2": checkBareMSCHAPv2, "groups in Class": checkClassGroups,
		"fingerprint": checkWiFiFingerprint,
	} {
		t.Run(name, func(t *testing.T) { check(e.newRADIUSCase(t, "")) })
	}

	t.Run("challenge", func(t *testing.T) { checkRADIUSChallenge(e.newRADIUSCase(t, "with-code")) })
	t.Run("no lease", func(t *testing.T) {
		r, alone := e.newRADIUSCase(t, ""), e.Nodes[2]
		e.Nodes[0].Stop()
		e.Nodes[1].Stop()
		testwait.Poll(t, "the node keeps its lease", func() error {
			if alone.Running().Cluster().HasLease() {
				return fs.ErrExist
			}
			return nil
		})

		r.wantDrop(alone, r.device, radius.DropUnavailable)
	})
}

func checkWiFi(r *radiusCase) {
	authority := r.Leader().AuthorityPEM()
	for _, method := range []string{"PEAP", "TTLS"} {
		phone := testradius.Phone{
			Method:    method,
			Name:      r.name,
			Password:  r.password,
			Authority: authority,
			More:      `domain_match="keystone.internal"`,
		}
		for _, n := range r.Nodes {
			if accepted, output := r.device.EAP(n.Protocols().RADIUS, phone); !accepted {
				r.t.Fatalf("%s at %s:\n%s", method, n.Name, output[max(0, len(output)-3000):])
			}
		}

		phone.Password = testcluster.Password
		if accepted, _ := r.device.EAP(r.node().Protocols().RADIUS, phone); accepted {
			r.t.Errorf("%s accepts the account password", method)
		}
	}

	r.awaitCause("device_password_required")
}

func checkOldDevicePassword(r *radiusCase) {
	all, err := r.operator.DevicePasswords(r.t.Context(), r.name)
	r.must(nil, err)
	r.must(r.operator.RevokeDevicePassword(r.t.Context(), r.name, all.DevicePasswords[0].ID))

	for i := range 100 {
		n := r.Nodes[i%len(r.Nodes)]
		accepted := false
		if i%10 == 0 {
			accepted, _ = r.device.EAP(n.Protocols().RADIUS, testradius.Phone{
				Method:   "PEAP",
				Name:     r.name,
				Password: r.password,
			})
		} else {
			accepted = r.pap(n, r.password).Code() != testradius.Reject
		}

		if accepted {
			r.t.Fatal("the old password is accepted")
		}
	}

	testcluster.Login(r.t, r.node(), r.name)
	if code := r.pap(r.node(), r.radiusPassword(r.name)).Code(); code != testradius.Accept {
		r.t.Errorf("a new password: code %d", code)
	}

	r.awaitCause("wrong_device_password")
}

func checkRADIUSAttributes(r *radiusCase) {
	ctx := r.t.Context()
	r.must(r.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Engineers")}))
	r.setOptions(api.RADIUSOptions{NoDisconnect: true, Attributes: []api.RADIUSAttribute{
		{Group: "Engineers", VLAN: 20},
		{VLAN: 99},
		{Group: "Engineers", Attribute: "9.1", Text: "shell:priv-lvl=15"},
		{Attribute: "9.1", Text: "shell:priv-lvl=1"},
	}})

	want := func(vlan, privilege string) testradius.Packet {
		reply := r.pap(r.node(), r.password)
		if vendor := reply.Value(26); string(reply.Value(81)) != vlan || len(vendor) < 6 || string(vendor[6:]) != privilege {
			r.t.Errorf("want VLAN %s and %s: %q", vlan, privilege, reply)
		}

		explained, err := r.operator.ExplainAccess(ctx, r.name, r.name, "")
		if got := fmt.Sprint(explained.Claims["radius"]); err != nil || got != "map[9.1:["+privilege+"] vlan:"+vlan+"]" {
			r.t.Errorf("explained: %s, %v", got, err)
		}
		return reply
	}
	if timeout := want("99", "shell:priv-lvl=1").Value(27); timeout != nil {
		r.t.Errorf("Session-Timeout %x without a deadline", timeout)
	}

	r.must(r.operator.ChangeMembers(ctx, "Engineers", api.MembersRequest{Add: []string{r.name}}))
	r.must(r.operator.UpdateUser(ctx, r.name, api.UpdateUserRequest{ExpiresAt: api.To(new(time.Now().Add(time.Hour)))}))
	r.catchUp()

	if timeout := want("20", "shell:priv-lvl=15").Value(27); len(timeout) != 4 || binary.BigEndian.Uint32(timeout) > 3600 || binary.BigEndian.Uint32(timeout) < 3000 {
		r.t.Errorf("Session-Timeout %x", timeout)
	}

	for _, wrong := range []api.RADIUSAttribute{
		{},
		{VLAN: 4095},
		{Group: "Nobody", VLAN: 1},
		{Attribute: "27", Integer: new(int64(1))},
		{Attribute: "311.17", Text: "x"},
		{Attribute: "9.256", Text: "x"},
		{Attribute: "11"},
		{Attribute: "11", Text: "x", VLAN: 1},
		{Attribute: "11", Text: strings.Repeat("x", 248)},
	} {
		options := api.ClientOptions{RADIUS: api.To(&api.RADIUSOptions{
			NoDisconnect: true,
			Attributes:   []api.RADIUSAttribute{wrong},
		})}
		if _, err := r.operator.PatchClient(ctx, r.name, api.PatchClientRequest{ClientOptions: options}); err == nil {
			r.t.Errorf("%+v is accepted", wrong)
		}
	}
}

func checkRADIUSLockDown(r *radiusCase) {
	for _, silent := range []bool{false, true} {
		port, requests := r.device.ListenForDisconnects(silent)
		r.setOptions(api.RADIUSOptions{DisconnectPort: int64(port)})
		var stations []string
		for _, n := range r.Nodes {
			if stations = append(stations, n.Name); r.pap(n, r.password, testradius.Attribute(31, n.Name)).Code() != testradius.Accept {
				r.t.Fatal("refused before the lock-down")
			}
		}

		done, err := r.Followers()[0].Operator().LockDownUser(r.t.Context(), r.name)
		r.must(nil, err)

		for _, n := range r.Nodes {
			if code := r.pap(n, r.password).Code(); code != testradius.Reject {
				r.t.Errorf("%s: code %d after the lock-down", n.Name, code)
			}
		}

		for len(stations) > 0 {
			select {
			case p := <-requests:
				stations = slices.DeleteFunc(stations, func(s string) bool { return s == string(p.Value(31)) })
			case <-time.After(time.Minute):
				r.t.Fatalf("no Disconnect-Request for %v", stations)
			}
		}

		if left := done.UnconfirmedDevices; (left != nil) != silent || (silent && (*left)[0].Address != r.device.Address && (*left)[0].Address != "") {
			r.t.Errorf("silent: %t, unconfirmed: %+v", silent, left)
		}

		r.must(r.operator.UpdateUser(r.t.Context(), r.name, api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))
		r.password = r.radiusPassword(r.name)
	}

	r.setOptions(api.RADIUSOptions{NoDisconnect: true})
}

func checkDisconnectByItself(r *radiusCase) {
	port, requests := r.device.ListenForDisconnects(false)
	r.setOptions(api.RADIUSOptions{DisconnectPort: int64(port)})
	all, err := r.operator.DevicePasswords(r.t.Context(), r.name)
	r.must(nil, err)
	r.pap(r.node(), r.radiusPassword(r.name), testradius.Attribute(31, "laptop"))
	r.pap(r.node(), r.password, testradius.Attribute(31, "phone"))
	r.must(r.operator.RevokeDevicePassword(r.t.Context(), r.name, all.DevicePasswords[0].ID))

	select {
	case p := <-requests:
		if string(p.Value(31)) != "phone" || string(p.Value(1)) != r.name {
			r.t.Errorf("request %q", p)
		}
	case <-time.After(time.Minute):
		r.t.Error("no Disconnect-Request")
	}

	r.setOptions(api.RADIUSOptions{NoDisconnect: true})
}

func checkSharedSecret(r *radiusCase) {
	first := r.device
	rotate := func(grace int64) {
		rotated, err := r.operator.RotateSecret(r.t.Context(), r.name, api.RotateSecretRequest{GraceSeconds: grace})
		r.must(nil, err)
		r.device.Secret = rotated.ClientSecret
	}

	rotate(3600)
	between := r.device
	rotate(3600)
	r.setRules(api.ClientOptions{Passwords: api.To("device")}) // a change keeps all secrets

	for _, device := range []testradius.Device{first, between, r.device} {
		if code := device.PAP(r.node().Protocols().RADIUS, r.name, r.password).Code(); code != testradius.Accept {
			r.t.Errorf("code %d during the grace", code)
		}
	}

	second := r.device
	rotate(0)
	r.wantDrop(r.node(), first, radius.DropWrongSecret)
	r.wantDrop(r.node(), second, radius.DropWrongSecret)
	shown, err := r.operator.ClientByID(r.t.Context(), r.name)
	r.must(nil, err)
	stored, _ := json.Marshal(shown)
	r.must(nil, filepath.WalkDir(r.Leader().Dir, func(path string, d fs.DirEntry, _ error) error {
		if d != nil && d.Type().IsRegular() {
			content, _ := os.ReadFile(path)
			stored = append(stored, content...)
		}
		return nil
	}))

	if !bytes.Contains(stored, []byte(r.name+"@example.org")) || bytes.Contains(stored, []byte(first.Secret)) || bytes.Contains(stored, []byte(r.device.Secret)) {
		r.t.Error("the data folder was not read, or has a shared secret in plain text")
	}
}

func checkRADIUSAddresses(r *radiusCase) {
	create := func(name string, networks ...string) error {
		request := api.CreateClientRequest{ClientID: name, Name: name}
		registerForRADIUS(&request)
		request.AllowedIPs = networks
		_, err := r.operator.CreateClient(r.t.Context(), request)
		return err
	}
	if create("anywhere") == nil || create("same", r.device.Address+"/32") == nil {
		r.t.Error("a client without a network of its own is accepted")
	}

	r.must(nil, create("wider", "127.1.0.0/16"))
	r.catchUp()

	if code := r.pap(r.node(), r.password).Code(); code != testradius.Accept {
		r.t.Errorf("the narrower network: code %d", code)
	}

	stranger, ofWider := r.device, r.device
	stranger.Address, ofWider.Address = "127.2.0.1", "127.1.255.1"
	r.wantDrop(r.Followers()[0], stranger, radius.DropUnknownAddress)
	r.wantDrop(r.Followers()[1], ofWider, radius.DropWrongSecret)

	for code, address := range map[string]string{"radius_unknown_device": stranger.Address, "radius_wrong_secret": ofWider.Address} {
		testwait.Poll(r.t, "the doctor lacks "+code, func() error {
			checkup, err := r.operator.Doctor(r.t.Context())
			if !slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool { return f.Code == code && slices.Contains(f.Subjects, address) }) {
				return fmt.Errorf("%+v, %v", checkup.Findings, err)
			}
			return nil
		})
	}
}

func checkRADIUSChallenge(r *radiusCase) {
	seed, _ := r.addApp()
	r.catchUp()
	n := r.node()
	for code, want := range map[string]byte{"000000x": testradius.Reject, testcluster.CodeAt(r.t, seed, 1): testradius.Accept} {
		challenge := r.pap(n, testcluster.Password)
		if got := r.pap(n, code, testradius.Attribute(24, challenge.Value(24))).Code(); challenge.Code() != testradius.Challenge || got != want {
			r.t.Errorf("%s: codes %d and %d", code, challenge.Code(), got)
		}
	}

	r.setRules(api.ClientOptions{Passwords: api.To("default")})
	if code := r.pap(n, testcluster.Password).Code(); code != testradius.Reject {
		r.t.Errorf("code %d for a right password that is not enough", code)
	}
}
