//go:build clusters

package admission_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testradius"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/radius"
)

// TestConnections checks what ends an open LDAP or RADIUS connection, and what administrators are told about it.
func TestConnections(t *testing.T) {
	t.Parallel()
	e := &entrance{Cluster: testcluster.StartWith(t, 1, func(c *node.Config) {
		testcluster.WithProtocols(c)
		c.Settings.URL = testcluster.Issuer // for passkeys
	})}
	if _, err := e.Leader().Operator().CreateRole(t.Context(), api.RoleRequest{Name: "auditor", Scopes: []string{"admin:audit"}}); err != nil {
		t.Fatal(err)
	}

	t.Run("account passwords", func(t *testing.T) { checkAccountPasswordConnections(t, e) })
	t.Run("unconfirmed devices", func(t *testing.T) { checkUnconfirmedDevices(t, e) })
	t.Run("history of a challenge", func(t *testing.T) { checkChallengeInHistory(e.newRADIUSCase(t, "with-code")) })
	t.Run("explain and preview", func(t *testing.T) { checkPasswordsExplained(e.newRADIUSCase(t, "")) })
	t.Run("restart", func(t *testing.T) { checkConnectionAfterRestart(e.newRADIUSCase(t, "")) })
}

// connect signs in, and returns a function that tells whether the connection may go on.
func (v *visitor) connect(protocol, password string) func() bool {
	if protocol == "ldap" {
		conn := testldap.Of(v.node()).Bound(v.t, testldap.App{Name: v.name}.Person(v.name), password)
		return func() bool {
			_, err := conn.WhoAmI(nil)
			return v.ldapGranted(err)
		}
	}

	var ticket radius.Ticket
	class := v.radiusSignIn(v.name, v.secret, password)().Value(25)
	if len(class) == 0 {
		v.t.Fatal("the sign-in is refused")
	}

	copy(ticket.Detail[:], class[3+copy(ticket.User[:], class[3:]):])
	return func() bool {
		ended, err := v.node().Running().RADIUSBackend().Ended(v.name, ticket)
		v.must(nil, err)
		return !ended
	}
}

func checkAccountPasswordConnections(t *testing.T, e *entrance) {
	mode := func(passwords string) func(*visitor) {
		return func(v *visitor) { v.setRules(api.ClientOptions{Passwords: api.To(passwords)}) }
	}
	for name, c := range map[string]struct {
		passwords string
		hasApp    bool
		end       func(*visitor)
	}{
		"only device passwords": {"default", false, mode("device")},
		"codes":                 {"default", false, mode("with-code")},
		"no longer alone":       {"alone", true, mode("default")},
		"client needs a factor": {"default", false, func(v *visitor) { v.setRules(api.ClientOptions{SecondFactor: api.To(true)}) }},
		"role needs a factor": {"default", false, func(v *visitor) {
			v.must(v.operator.CreateRole(v.t.Context(), api.RoleRequest{Name: v.name, SecondFactor: new(true)}))
			v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{Roles: &[]string{"user", "auditor", v.name}}))
		}},
		"app removed": {"with-code", true, func(v *visitor) {
			all, err := v.operator.UserFactors(v.t.Context(), v.name)
			v.must(nil, err)
			app := slices.IndexFunc(all.Factors, func(f api.Factor) bool { return f.Kind == "totp" })
			v.must(v.operator.RemoveUserFactor(v.t.Context(), v.name, all.Factors[app].ID))
		}},
	} {
		for protocol, register := range map[string]func(*api.CreateClientRequest){"ldap": registerForLDAP, "radius": registerForRADIUS} {
			t.Run(name+"/"+protocol, func(t *testing.T) {
				v, password := e.newVisitor(t, wayIn{register: register}), testcluster.Password
				if mode(c.passwords)(v); c.hasApp {
					account := v.account()
					if seed, _ := v.addAppWith(account); c.passwords == "with-code" {
						v.addPasskeyWith(account) // the last factor can't be removed
						password += testcluster.CodeAt(t, seed, 1)
					}
				}

				goesOn := v.connect(protocol, password)
				if !goesOn() {
					t.Fatal("the connection ends without a reason")
				}
				if c.end(v); goesOn() {
					t.Error("the connection goes on")
				}

				v.setRules(api.ClientOptions{SecondFactor: api.To(false)}) // or the people of later cases would have to keep their last factor
			})
		}
	}
}

// newSilentDevice has the person connected at a device that answers no Disconnect-Request.
func (e *entrance) newSilentDevice(t *testing.T) *radiusCase {
	r := e.newRADIUSCase(t, "")
	port, _ := r.device.ListenForDisconnects(true)
	r.setOptions(api.RADIUSOptions{DisconnectPort: int64(port)})
	if code := r.pap(r.node(), r.password, testradius.Attribute(31, "phone")).Code(); code != testradius.Accept {
		t.Fatalf("code %d", code)
	}
	return r
}

func checkUnconfirmedDevices(t *testing.T, e *entrance) {
	disabled, leaver, leaked := e.newSilentDevice(t), e.newSilentDevice(t), e.newSilentDevice(t)
	operator := disabled.operator
	disabled.must(operator.UpdateUser(t.Context(), disabled.name, api.UpdateUserRequest{IsActive: new(false)}))
	offboarded, err := operator.OffboardUser(t.Context(), leaver.name)
	leaver.must(nil, err)
	lockedDown, err := operator.LockDownClient(t.Context(), leaked.name)
	leaked.must(nil, err)

	for r, left := range map[*radiusCase]*[]api.UnconfirmedDevice{leaver: offboarded.UnconfirmedDevices, leaked: lockedDown.UnconfirmedDevices} {
		if left == nil || len(*left) != 1 || (*left)[0].Address != r.device.Address {
			t.Errorf("%s: %+v", r.name, left)
		}
	}

	testwait.Poll(t, "the doctor doesn't name the device", func() error {
		checkup, err := operator.Doctor(t.Context())
		if !slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool {
			return f.Code == "radius_disconnect_unconfirmed" && slices.Contains(f.Subjects, disabled.device.Address+" phone")
		}) {
			return fmt.Errorf("%+v, %v", checkup.Findings, err)
		}
		return nil
	})
}

func checkChallengeInHistory(r *radiusCase) {
	seed, _ := r.addApp()
	wantHistory := func(want string) {
		log, err := r.operator.AuditEvents(r.t.Context(), client.AuditQuery{View: "sign_ins", ClientID: r.name, PerPage: 100})
		if err != nil || len(log.Events) != 1 || log.Events[0].Cause != want {
			r.t.Errorf("want one sign-in with the cause %q: %+v, %v", want, log.Events, err)
		}
	}

	challenge := r.pap(r.node(), testcluster.Password)
	wantHistory("second_factor_required") // somebody knows the password

	if code := r.pap(r.node(), testcluster.CodeAt(r.t, seed, 1), testradius.Attribute(24, challenge.Value(24))).Code(); code != testradius.Accept {
		r.t.Fatalf("code %d", code)
	}

	wantHistory("")
}

func checkPasswordsExplained(r *radiusCase) {
	ctx := r.t.Context()
	r.must(r.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(r.name)}))
	r.must(r.operator.ChangeMembers(ctx, r.name, adding(r.name)))
	r.setRules(api.ClientOptions{AllowedGroups: list(r.name)})

	for _, c := range []struct {
		passwords, reason       string
		people, devicePasswords int // who lose the application by this change
	}{
		{"", "For Wi-Fi and other EAP sign-ins, this person must use a device password", 0, 0},
		{"default", "with their account password, or with a device password", 0, 0},
		{"device", "To sign in, this person must use a device password", 0, 0},
		{"with-code", "an authenticator app, and this person has not set up such an app", 1, 1},
		{"default", "with their account password, or with a device password", 0, 0},
		{"device", "To sign in, this person must use a device password", 1, 0},
	} {
		loss, err := r.operator.PreviewAccess(ctx, api.AccessPreviewRequest{
			Kind:   "client",
			Name:   r.name,
			Change: map[string]any{"passwords": c.passwords},
		})
		if err != nil || loss.Applications[r.name] != c.people || loss.DevicePasswords != c.devicePasswords {
			r.t.Errorf("preview of %q: %+v, %v", c.passwords, loss, err)
		}

		r.setRules(api.ClientOptions{Passwords: api.To(c.passwords)})
		explained, err := r.operator.ExplainAccess(ctx, r.name, r.name, "")
		if err != nil || !strings.Contains(explained.Reason, c.reason) || explained.SecondFactorRequired != (c.passwords == "with-code") {
			r.t.Errorf("%q: %+v, %v", c.passwords, explained, err)
		}
	}
}

func checkConnectionAfterRestart(r *radiusCase) {
	port, requests := r.device.ListenForDisconnects(false)
	r.setOptions(api.RADIUSOptions{DisconnectPort: int64(port)})
	n := r.node()
	r.pap(n, r.password, testradius.Attribute(31, "phone"))
	n.Stop()
	n.Start()
	r.WaitReady()
	r.must(n.Operator().LockDownUser(r.t.Context(), r.name))

	select {
	case p := <-requests:
		if string(p.Value(31)) != "phone" {
			r.t.Errorf("request %q", p)
		}
	case <-time.After(time.Minute):
		r.t.Error("no Disconnect-Request")
	}
}

// TestDirectoryLeaverIsDisconnected has somebody whose connection is all that they have: no session, role or group.
func TestDirectoryLeaverIsDisconnected(t *testing.T) {
	t.Parallel()
	d := startDirectory(t)
	e := &entrance{Cluster: withDirectory(t, d.secure, d.roots)}
	if _, err := e.Leader().Operator().CreateRole(t.Context(), api.RoleRequest{Name: "auditor"}); err != nil {
		t.Fatal(err)
	}

	v := e.newVisitor(t, wayIn{register: registerForRADIUS})
	d.join(v)
	d.changeMembership(v, (*ldap.ModifyRequest).Delete)
	goesOn := v.connect("radius", testcluster.Password)
	d.change(t, func(conn *ldap.Conn) error { return conn.Del(ldap.NewDelRequest(v.dn(), nil)) })
	testwait.Poll(t, "the round doesn't end the connection", func() error {
		if goesOn() {
			return errors.New("it goes on")
		}
		return nil
	})
}
