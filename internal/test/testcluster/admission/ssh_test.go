//go:build clusters

package admission_test

import (
	"crypto/rsa"
	"errors"
	"maps"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testssh"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestSSH(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t)
	if _, err := e.Nodes[0].Client().SSHRevocationList(t.Context()); client.CodeOf(err) != "not_found" {
		t.Errorf("a cluster without Linux hosts answers %v", err)
	}

	run := func(name string, check func(*visitor)) {
		t.Run(name, func(t *testing.T) { check(e.newVisitor(t, wayIn{register: registerForLinux})) })
	}

	run("certificate", checkSSHCertificate)
	run("other codes and tokens", checkOnlySSHLoginsGiveCertificates)
	run("deadline", checkSSHDeadline)
	run("refusal in the history", checkSSHRefusal)
	run("account page", checkSSHPage)
	run("keys and second factors", checkSSHKeysNeedTheFactor)

	for _, name := range slices.Sorted(maps.Keys(sshWithdrawals)) {
		run(name, func(v *visitor) {
			v.limitToDepartment()
			issued := v.sshCertificate(v.loginPage().LogIn(v.name), v.name)
			if !v.opensHosts(issued) {
				v.t.Fatal("a new certificate is revoked")
			}
			if sshWithdrawals[name](v, issued); v.opensHosts(issued) {
				v.t.Error("the certificate is not revoked")
			}
		})
	}
}

// sshWithdrawals take away the hosts of one client, and give them back. TestTakingAccessAway has the ways that concern the account.
var sshWithdrawals = map[string]func(*visitor, api.SSHCertificate){
	"leave the group": func(v *visitor, _ api.SSHCertificate) {
		v.leaveTeam()
		v.must(v.operator.ChangeMembers(v.t.Context(), v.team(), api.MembersRequest{Add: []string{v.name}}))
	},
	"move the group out": func(v *visitor, _ api.SSHCertificate) {
		v.moveTeamOut()
		v.must(v.operator.PatchGroup(v.t.Context(), v.team(), api.GroupSpec{Parents: list(v.department())}))
	},
	"allow others": func(v *visitor, _ api.SSHCertificate) {
		v.setRules(api.ClientOptions{AllowedGroups: list(), AllowedRoles: list("admin")})
		v.setRules(api.ClientOptions{AllowedRoles: list()})
	},
	"hosts require a second factor": func(v *visitor, _ api.SSHCertificate) {
		v.setRules(api.ClientOptions{SecondFactor: api.To(true)})
		v.setRules(api.ClientOptions{SecondFactor: api.To(false)})
	},
	"role requires a second factor": func(v *visitor, _ api.SSHCertificate) {
		v.must(v.operator.SetRoles(v.t.Context(), v.name, []string{"user", "auditor", "guarded"}))
		v.must(v.operator.SetRoles(v.t.Context(), v.name, []string{"user", "auditor"}))
	},
	"disable the hosts": func(v *visitor, _ api.SSHCertificate) {
		v.changeClient(func(c *iam.Client) { c.Active = false })
		v.changeClient(func(c *iam.Client) { c.Active = true })
	},
	"lock down the hosts": func(v *visitor, _ api.SSHCertificate) {
		v.must(v.operator.LockDownClient(v.t.Context(), v.name))
		v.changeClient(func(c *iam.Client) { c.Active = true })
	},
	"delete the hosts": func(v *visitor, _ api.SSHCertificate) {
		v.must(nil, v.operator.DeleteClient(v.t.Context(), v.name))
		v.must(v.operator.CreateClient(v.t.Context(), api.CreateClientRequest{
			ClientID:      v.name,
			Name:          v.name,
			ClientOptions: api.ClientOptions{Linux: api.To(true)},
		}))
	},
	"change the POSIX name": func(v *visitor, _ api.SSHCertificate) {
		for _, name := range []string{"other-" + v.name, v.name} {
			v.must(v.operator.SetUserPosix(v.t.Context(), v.name, api.PosixRequest{PosixName: &name}))
		}
		v.catchUp()
	},
	"revoke it": func(v *visitor, issued api.SSHCertificate) {
		v.must(v.operator.RevokeSSHCertificate(v.t.Context(), v.name, issued.ID))
	},
	"revoke it on the page": func(v *visitor, issued api.SSHCertificate) {
		v.loginPage().LogIn(v.name).Open(testcluster.Issuer+"/account/ssh").Submit("revoke-certificate", issued.ID).Shows("The certificate is revoked.")
	},
	"replace the authority": func(v *visitor, old api.SSHCertificate) {
		replaced, err := v.operator.ReplaceSSHAuthority(v.t.Context())
		v.must(nil, err)
		issued := v.sshCertificate(v.loginPage().LogIn(v.name), v.name)
		signer := func(c api.SSHCertificate) string {
			return ssh.FingerprintSHA256(testssh.Certificate(v.t, c.Certificate).SignatureKey)
		}
		if signer(issued) != replaced.Fingerprint || signer(old) == replaced.Fingerprint || !v.opensHosts(issued) {
			v.t.Error("the new authority does not sign")
		}
	},
}

func checkSSHCertificate(v *visitor) {
	t, anybody, key := v.t, v.node().Client(), testssh.NewKey(v.t)
	b := v.loginPage().LogIn(v.name)
	code := v.approveSSHLogin(b, v.name)
	issued, err := anybody.SSHCertificate(t.Context(), code, key)
	v.must(nil, err)
	published, err := v.Nodes[0].Client().SSHAuthorityKey(t.Context())
	v.must(nil, err)
	c, principal := testssh.Certificate(t, issued.Certificate), "keystone:"+v.name+":"+v.name
	v.must(nil, new(ssh.CertChecker).CheckCert(principal, c))

	if !slices.Equal(c.ValidPrincipals, []string{principal}) || c.CertType != ssh.UserCert || testssh.Line(c.Key) != key || c.Serial != issued.Serial ||
		string(published) != testssh.Line(c.SignatureKey)+" keystone\n" {
		t.Errorf("%+v, by %s", c, published)
	}
	if lifetime := issued.ExpiresAt.Sub(issued.CreatedAt); lifetime > 8*time.Hour || lifetime < 8*time.Hour-time.Second {
		t.Errorf("it lasts %v", lifetime)
	}
	if _, err := anybody.SSHCertificate(t.Context(), code, testssh.NewKey(t)); client.CodeOf(err) != "expired_token" {
		t.Errorf("the second use of the code: %v", err)
	}
	if strings.Contains(b.Open(testcluster.Issuer+"/account").Page, "own profile") {
		t.Error("the hosts are listed as an application with scopes")
	}

	for _, mode := range []string{iam.PasswordsWithCode, iam.PasswordsDefault} {
		v.setRules(api.ClientOptions{Passwords: api.To(mode)})
		if !v.opensHosts(issued) {
			t.Errorf("setting passwords to %s revokes the certificate", mode)
		}
	}

	b.Open(testcluster.Issuer + "/account/activity").Shows("SSH certificate issued")
	explained, err := v.operator.ExplainAccess(t.Context(), v.name, v.name, "")
	if err != nil || explained.Claims["ssh"]["certificate_principal"] != principal {
		t.Errorf("explain says %v, %v", explained.Claims, err)
	}
	if keys, err := v.operator.APIKeys(t.Context(), client.KeyOwner{User: v.name}); err != nil || len(keys.APIKeys) > 0 {
		t.Errorf("the API keys are %+v, %v", keys, err)
	}
}

func checkOnlySSHLoginsGiveCertificates(v *visitor) {
	t, anybody, b := v.t, v.node().Client(), v.loginPage().LogIn(v.name)
	app := v.newVisitor(t, wayIn{register: func(c *api.CreateClientRequest) { c.IsTrusted = true }})
	if _, err := anybody.StartSSHLogin(t.Context(), app.name); client.CodeOf(err) != "invalid_client" {
		t.Errorf("an application begins an SSH login: %v", err)
	}

	d, err := anybody.StartDevice(t.Context(), app.name)
	v.must(nil, err)
	b.Open(d.VerificationURI).Submit("user_code", d.UserCode).Submit("answer", "allow")
	token := testcluster.Login(t, v.node(), v.name).AccessToken
	for _, presented := range []string{d.DeviceCode, token} {
		if _, err := anybody.WithToken(token).SSHCertificate(t.Context(), presented, testssh.NewKey(t)); client.CodeOf(err) != "invalid_grant" {
			t.Errorf("a certificate for %.8s: %v", presented, err)
		}
	}

	if v.grant(iam.GrantDeviceCode, "device_code", v.approveSSHLogin(b, v.name))() {
		t.Error("the code of an SSH login gives tokens")
	}

	d, err = anybody.StartSSHLogin(t.Context(), v.name)
	v.must(nil, err)

	if _, err := anybody.SSHCertificate(t.Context(), d.DeviceCode, testssh.NewKey(t)); client.CodeOf(err) != "authorization_pending" {
		t.Errorf("before the approval: %v", err)
	}
}

func checkSSHDeadline(v *visitor) {
	end := time.Now().Add(time.Hour).Truncate(time.Second)
	v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{ExpiresAt: api.To(&end)}))
	b := v.loginPage().LogIn(v.name)
	issued := v.sshCertificate(b, v.name)
	if c := testssh.Certificate(v.t, issued.Certificate); !issued.ExpiresAt.Equal(end) || int64(c.ValidBefore) != end.Unix() {
		v.t.Errorf("the account ends at %v, and the certificate at %v", end, issued.ExpiresAt)
	}

	v.changeClient(func(c *iam.Client) { c.AccessLifetime = 300 })
	if issued = v.sshCertificate(b, v.name); issued.ExpiresAt.Sub(issued.CreatedAt) > 5*time.Minute {
		v.t.Errorf("the client's lifetime is ignored: %+v", issued)
	}
}

func checkSSHRefusal(v *visitor) {
	v.setRules(api.ClientOptions{AllowedRoles: list("admin")})
	d, err := v.node().Client().StartSSHLogin(v.t.Context(), v.name)
	v.must(nil, err)
	v.catchUp()
	b := v.loginPage().LogIn(v.name).Open(d.VerificationURI).Submit("user_code", d.UserCode)
	if strings.Contains(b.Page, `id="consent-allow"`) {
		v.t.Error("somebody whom the hosts don't admit can approve")
	}

	testwait.Poll(v.t, "the history has no refusal", func() error {
		found, err := v.operator.AuditEvents(v.t.Context(), client.AuditQuery{Type: "login.failed"})
		if err == nil && !slices.ContainsFunc(found.Events, func(e api.AuditEvent) bool { return e.ClientID == v.name && e.Cause == "not_assigned" }) {
			err = errors.New("not yet")
		}
		return err
	})
}

func checkSSHPage(v *visitor) {
	t, key := v.t, testssh.NewKey(v.t)
	b := v.loginPage().LogIn(v.name).Open(testcluster.Issuer + "/account").Follow("ssh-open").Shows("keystone ssh login " + v.name)
	const privateBody = "b3BlbnNzaC1rZXktdjEAAAAABG5vbmU"
	if b.Submit("public_key", privateBody).Shows("This is a private key"); strings.Contains(b.Page, privateBody) {
		t.Error("the page repeats a private key")
	}

	b.Submit("public_key", "no-pty "+key).Shows("are not supported")
	b.Submit("public_key", key, "name", strings.Repeat("x", 101)).Shows("at most 100 characters")
	b.Submit("public_key", key+" ada@pc\r\n").Shows("The SSH key was added.").Shows("ada@pc")
	b.Submit("public_key", key).Shows("already added")
	all, err := v.operator.SSHCredentials(t.Context(), v.name)
	if err != nil || len(all.Keys) != 1 || all.Keys[0].PublicKey != key || all.Keys[0].SecondFactor {
		t.Fatalf("%+v, %v", all, err)
	}

	stranger := v.newVisitor(t, wayIn{})
	if _, err := stranger.account().RemoveSSHKey(t.Context(), "", all.Keys[0].ID); client.CodeOf(err) != "not_found" {
		t.Errorf("somebody else removes the key: %v", err)
	}

	if b.Submit("remove-key", all.Keys[0].ID).Shows("The SSH key was removed."); strings.Contains(b.Page, "ada@pc") {
		t.Error("the key is still listed")
	}

	b.Open(testcluster.Issuer + "/account/activity").Shows("SSH key added").Shows("SSH key removed")
}

func checkSSHKeysNeedTheFactor(v *visitor) {
	accepted := func(want float64) {
		v.t.Helper()
		explained, err := v.operator.ExplainAccess(v.t.Context(), v.name, v.name, "")
		if err != nil || explained.Claims["ssh"]["accepted_keys"] != want {
			v.t.Errorf("want %v keys: %v, %v", want, explained.Claims, err)
		}
	}

	v.must(v.account().AddSSHKey(v.t.Context(), api.SSHKeyRequest{PublicKey: testssh.NewKey(v.t)}))
	seed, _ := v.addApp()
	v.catchUp()
	v.loginPage().LogIn(v.name).Submit("code", testcluster.CodeAt(v.t, seed, 1)).Open(testcluster.Issuer+"/account/ssh").Submit("public_key", testssh.NewKey(v.t))
	accepted(2)
	v.setRules(api.ClientOptions{SecondFactor: api.To(true)})
	accepted(1)
	v.setRules(api.ClientOptions{SecondFactor: api.To(false)})
	v.must(v.operator.SetRoles(v.t.Context(), v.name, []string{"user", "guarded"}))
	accepted(1)
}

func TestSSHPageStatesTheKeySize(t *testing.T) {
	testcluster.InParallel(t)
	v := newEntrance(t).newVisitor(t, wayIn{})
	key, err := ssh.NewPublicKey(&rsa.PublicKey{N: new(big.Int).SetBit(big.NewInt(1), 2046, 1), E: 65537})
	v.must(nil, err)
	v.loginPage().LogIn(v.name).Open(testcluster.Issuer+"/account/ssh").Submit("public_key", string(ssh.MarshalAuthorizedKey(key))).Shows("2047 bits")
}
