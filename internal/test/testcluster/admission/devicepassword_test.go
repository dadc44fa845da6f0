//go:build clusters

package admission_test

import (
	"encoding/json"
	"encoding/pem"
	"encoding/xml"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// newDeviceClient creates an LDAP or RADIUS application, which only these groups may use if there are any.
func (v *visitor) newDeviceClient(protocol string, groups ...string) string {
	v.t.Helper()
	app := api.CreateClientRequest{ClientID: v.name + "-" + protocol, Name: v.name + " " + protocol}
	app.Protocol, app.AllowedGroups = api.To(protocol), api.To(groups)
	if protocol == iam.ProtocolRADIUS {
		app.AllowedIPs = []string{fmt.Sprintf("192.0.2.%d/32", v.visitors)}
	}

	v.must(v.operator.CreateClient(v.t.Context(), app))
	v.catchUp()
	return app.ClientID
}

// signsInWith tells whether an LDAP or RADIUS application would accept the password.
func (v *visitor) signsInWith(name, application, password string) bool {
	attempt := passwordAttempt(name)
	attempt.Client, attempt.Password, attempt.Origin.IP = application, password, fmt.Sprintf("192.0.2.%d", v.visitors)
	_, err := v.node().Running().Login().Authenticate(v.t.Context(), attempt)
	if code := iam.CodeOf(err); err != nil && (code == iam.TemporarilyUnavailable || code == iam.InternalError) {
		v.t.Fatal(err)
	}
	return err == nil
}

// collectDevicePassword adds one that was created in the browser. It ends with the same events as an API key from there.
func (h *holder) collectDevicePassword() {
	nas := h.newDeviceClient(iam.ProtocolLDAP)
	password := h.browser.Open(testcluster.Issuer + "/account/device-passwords").CreateDevicePassword(nas)
	if !h.signsInWith(h.name, nas, password) {
		h.t.Fatal("a new device password is refused")
	}
	h.has("device password", ownKey, func() bool { return h.signsInWith(h.name, nas, password) })
}

// TestDevicePasswords goes through what people and administrators do. The subtests share a cluster, and limit their applications to groups.
func TestDevicePasswords(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t, testcluster.WithProtocols, func(c *node.Config) { c.AuditEvery = 50 * time.Millisecond })
	for name, check := range map[string]func(*managedTeam){
		"own page": checkDevicePasswordPage, "visitor": checkVisitorWiFi, "by an administrator": checkDevicePasswordByAdmin, "application ends": checkDeviceClientEnds,
		"reload": checkReloadCreatesNoSecret, "first app": checkFirstAppCounts, "first passkey": checkFirstPasskeyCounts,
	} {
		t.Run(name, func(t *testing.T) { check(e.newVisitor(t, wayIn{}).newManagedTeam()) })
	}
}

func checkDevicePasswordPage(m *managedTeam) {
	nas := m.newDeviceClient(iam.ProtocolLDAP, m.group)
	b := m.opens(testcluster.Issuer + "/account/device-passwords").LogIn(m.name)
	if b.At.Path != "/account" || strings.Contains(b.Page, "device-passwords-open") {
		m.t.Errorf("somebody whom no application admits is at %s:\n%s", b.At, b.Text())
	}

	m.must(m.operator.ChangeMembers(m.t.Context(), m.group, adding(m.name)))
	m.catchUp()

	if b.Open(testcluster.Issuer + "/account/applications"); strings.Contains(b.Page, "nav-wifi") {
		m.t.Error("an LDAP application is offered as Wi-Fi")
	}
	if strings.Contains(b.Follow("nav-account").Page, "ssh-open") {
		m.t.Error("SSH is offered without Linux hosts")
	}

	b.Follow("device-passwords-open").Submit("name", "", "application", nas).Shows(`id="name-fault"`)
	b.Submit("name", strings.Repeat("x", 101), "application", nas).Shows("Enter a name of at most 100 characters")
	password := b.CreateDevicePassword(nas)
	if !m.signsInWith(m.name, nas, password) || strings.Contains(b.Open(testcluster.Issuer+"/account/api-keys").Page, `id="keys"`) {
		m.t.Error("the password is refused, or listed as an API key")
	}

	var data map[string]json.RawMessage
	m.must(nil, json.Unmarshal([]byte(b.Open(testcluster.Issuer+"/account/data").Submit("download", "1").Page), &data))

	if !strings.Contains(string(data["device_passwords"]), "Phone") || strings.Contains(string(data["api_keys"]), "Phone") {
		m.t.Errorf("the download has the device passwords %s, and the API keys %s", data["device_passwords"], data["api_keys"])
	}

	all, err := m.operator.DevicePasswords(m.t.Context(), m.name)
	m.must(nil, err)
	b.Open(testcluster.Issuer+"/account/device-passwords").Submit("revoke-password", all.DevicePasswords[0].ID).Shows("is revoked")

	if m.signsInWith(m.name, nas, password) {
		m.t.Error("a revoked password works")
	}

	testwait.Poll(m.t, "the activity does not say why the bind was refused", func() error {
		if !strings.Contains(b.Open(testcluster.Issuer+"/account/activity").Page, "not one of your current passwords for this application") {
			return errors.New(b.Text())
		}
		return nil
	})

	b.Shows("Device password created").Shows("Device password revoked").Shows(m.name + " ldap")
}

func checkVisitorWiFi(m *managedTeam) {
	wifi, guest := m.newDeviceClient(iam.ProtocolRADIUS, m.group), m.name+"-guest"
	slip := m.groupPage().Submit("people", "1", "for", "1d").Shows(`id="slip-wifi"`)
	b := m.opens(testcluster.Issuer+"/join").Submit("code", shortCodeOnPage.FindStringSubmatch(slip.Page)[1])
	b.Submit("username", guest, "display_name", "Dana", "password", testcluster.Password).Follow("welcome-wifi")
	password := b.CreateDevicePassword(wifi)
	b.Shows(`id="device-password-copy"`).Follow("nav-applications").Follow("nav-wifi").Shows("keystone.internal").Shows(m.endOf(guest).UTC().Format("2 January 2006, 15:04 UTC"))

	if block, _ := pem.Decode([]byte(m.Nodes[0].AuthorityPEM())); b.Follow("wifi-download").Page != string(block.Bytes) {
		m.t.Error("the download is not the authority's certificate in DER")
	}

	m.must(m.operator.PatchClient(m.t.Context(), wifi, api.PatchClientRequest{ClientOptions: api.ClientOptions{RADIUS: api.To(&api.RADIUSOptions{SSIDs: []string{"R&D <5>"}})}}))
	m.catchUp()
	var profile struct {
		Payloads []string `xml:"dict>array>dict>string"`
		EAP      []string `xml:"dict>array>dict>dict>string"`
	}

	file := b.Open(testcluster.Issuer + "/account/wifi").Shows(`id="wifi-server-fingerprint"`).Follow("wifi-apple-profile").Page
	if err := xml.Unmarshal([]byte(file), &profile); err != nil || !slices.Contains(profile.Payloads, "R&D <5>") || !slices.Contains(profile.EAP, guest) {
		m.t.Errorf("%v in the Apple profile %s", err, file)
	}

	if !m.signsInWith(guest, wifi, password) {
		m.t.Error("the visitor is refused")
	}

	m.must(m.asLead.ChangeMembers(m.t.Context(), m.group, api.MembersRequest{Remove: []string{guest}}))
	if m.signsInWith(guest, wifi, password) {
		m.t.Error("the password works after the visit")
	}
}

func (m *managedTeam) devicePasswordFromAdmin() (application, password string) {
	application = m.newDeviceClient(iam.ProtocolLDAP, m.group)
	m.must(m.operator.ChangeMembers(m.t.Context(), m.group, adding(m.name)))
	made, err := m.operator.CreateDevicePassword(m.t.Context(), m.name, api.DevicePasswordRequest{
		Name:     "Scanner",
		ClientID: application,
	})
	m.must(nil, err)
	return application, made.Password
}

func checkDevicePasswordByAdmin(m *managedTeam) {
	nas, _ := m.devicePasswordFromAdmin()
	if _, err := m.operator.RevokeDevicePassword(m.t.Context(), m.name, iam.NewID().String()); err == nil || !strings.Contains(err.Error(), "no device password") {
		m.t.Errorf("an unknown ID: %v", err)
	}

	for deadline := time.After(time.Minute); ; {
		select {
		case letter := <-m.mail:
			if letter.To != m.name+"@example.org" || !strings.Contains(letter.Subject, "created for your account") {
				continue
			}
			if !strings.Contains(letter.Subject, "device password") || !strings.Contains(letter.Text, nas) || strings.Contains(letter.Text, "API key") {
				m.t.Errorf("the owner is told: %s\n%s", letter.Subject, letter.Text)
			}
			return
		case <-deadline:
			m.t.Fatal("the owner is not told")
		}
	}
}

// checkDeviceClientEnds: a password stays ended when its application or the membership comes back.
func checkDeviceClientEnds(m *managedTeam) {
	ctx := m.t.Context()
	nas, password := m.devicePasswordFromAdmin()
	enable := func(active bool) {
		m.must(m.operator.PatchClient(ctx, nas, api.PatchClientRequest{IsActive: api.To(&active)}))
	}
	for name, withdraw := range map[string]func(){
		"disable":   func() { enable(false); enable(true) },
		"lock down": func() { m.must(m.operator.LockDownClient(ctx, nas)); enable(true) },
		"leave the group": func() {
			m.must(m.operator.ChangeMembers(ctx, m.group, api.MembersRequest{Remove: []string{m.name}}))
			m.must(m.operator.ChangeMembers(ctx, m.group, adding(m.name)))
		},
	} {
		if !m.signsInWith(m.name, nas, password) {
			m.t.Fatalf("%s: a new password is refused", name)
		}
		if withdraw(); m.signsInWith(m.name, nas, password) {
			m.t.Errorf("%s: the password still works", name)
		}

		made, err := m.operator.CreateDevicePassword(ctx, m.name, api.DevicePasswordRequest{Name: "Scanner", ClientID: nas})
		m.must(nil, err)
		password = made.Password
	}
}

// TestAuthorityLasts: devices keep their certificate when the cluster secret changes, and after a restore.
func TestAuthorityLasts(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 1, testcluster.WithProtocols)
	n := c.Nodes[0]
	first := n.AuthorityPEM()
	old, fresh := n.Config().Secret, secret.NewClusterSecret()
	for _, held := range [][]secret.ClusterSecret{{fresh, old}, {fresh}} {
		n.Stop()
		n.Configure(func(c *node.Config) { c.Secret, c.Previous = held[0], held[1:] })
		n.Start()
		c.WaitReady()
		testwait.Poll(t, "something still needs the other secret", func() error {
			status, err := n.Operator().Cluster(t.Context())
			if err == nil && !status.SecretSettled {
				err = errors.New("not yet")
			}
			return err
		})
	}

	file, _ := testcluster.TakeBackup(t, n)
	restored, _ := testcluster.RestoreBackup(t, 1, file, false, testcluster.RestoreAs(n))
	if n.AuthorityPEM() != first || restored.Nodes[0].AuthorityPEM() != first {
		t.Error("the authority has changed")
	}

	if replaced, err := n.Operator().ReplaceAuthority(t.Context()); err != nil || replaced.CACertificate == first || replaced.CACertificate == "" {
		t.Errorf("the authority was not replaced: %v", err)
	}
}
