//go:build clusters

package admission_test

import (
	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testssh"
	"github.com/keystone-auth/keystone/store"
)

func registerForLinux(c *api.CreateClientRequest) { c.SignIn, c.Linux = api.SignIn{}, api.To(true) }

// approveSSHLogin begins a sign-in to the hosts, approves it in a browser that is signed in, and returns the device code.
func (v *visitor) approveSSHLogin(b *testcluster.Browser, hosts string) string {
	v.t.Helper()
	d, err := v.node().Client().StartSSHLogin(v.t.Context(), hosts)
	v.must(nil, err)
	b.Open(d.VerificationURI).Submit("user_code", d.UserCode).Shows(`id="consent-ssh"`).Submit("answer", "allow").Shows(`id="device-done"`)
	v.catchUp()
	return d.DeviceCode
}

func (v *visitor) sshCertificate(b *testcluster.Browser, hosts string) api.SSHCertificate {
	v.t.Helper()
	issued, err := v.node().Client().SSHCertificate(v.t.Context(), v.approveSSHLogin(b, hosts), testssh.NewKey(v.t))
	v.must(nil, err)
	return issued
}

func (v *visitor) getSSHCertificate() func() bool {
	code := v.approveSSHLogin(v.loginPage().LogIn(v.name), v.name)
	return func() bool {
		_, err := v.node().Client().SSHCertificate(v.t.Context(), code, testssh.NewKey(v.t))
		if refusal := client.CodeOf(err); refusal != "access_denied" && refusal != "invalid_grant" { // the second is for a person whom their directory has dropped
			v.must(nil, err)
		}
		return err == nil
	}
}

// opensHosts tells whether a certificate is missing from the revocation list of any node.
func (v *visitor) opensHosts(issued api.SSHCertificate) bool {
	v.t.Helper()
	for _, n := range v.Nodes {
		list, err := n.Client().SSHRevocationList(v.t.Context())
		if v.must(nil, err); !testssh.Revoked(v.t, list, issued.Certificate) {
			return true
		}
	}
	return false
}

// collectSSH gives the holder a key, and a certificate that was approved in the browser.
func (h *holder) collectSSH() {
	hosts := api.CreateClientRequest{ClientID: h.name + "-linux", Name: "Servers"}
	registerForLinux(&hosts)
	h.must(h.operator.CreateClient(h.t.Context(), hosts))
	issued := h.sshCertificate(h.browser, hosts.ClientID)
	h.has("SSH certificate", ownKey, func() bool { return h.opensHosts(issued) })
	h.must(h.owner.AddSSHKey(h.t.Context(), api.SSHKeyRequest{PublicKey: testssh.NewKey(h.t)}))
	h.has("SSH key", sshKey, func() (stored bool) {
		h.read(func(r *store.Reader) { stored = len(r.SSHKeysOf(h.user.ID)) > 0 })
		return stored
	})
}
