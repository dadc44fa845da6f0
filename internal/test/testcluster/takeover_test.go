package testcluster_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testssh"
)

func (v *visitor) tokenOf(link string) string {
	address, err := url.Parse(link)
	v.must(nil, err)
	return address.Query().Get("token")
}

func (v *visitor) isVerified() bool {
	user, _ := v.stored()
	return user.Verified
}

// checkMailboxProofs: a registrant's credentials outlast the confirmation only if the registrant has made it.
func checkMailboxProofs(t *testing.T, e *entrance) {
	for name, c := range map[string]struct {
		byAdmin, kept bool
		confirm       func(v *visitor, link, access string)
	}{
		"elsewhere": {confirm: func(v *visitor, link, _ string) { newBrowser(v.t, v.Cluster).open(link).with("verify-submit") }},
		"by the API": {confirm: func(v *visitor, link, _ string) {
			v.must(nil, v.node().Client().ConfirmEmail(v.t.Context(), v.tokenOf(link)))
		}},
		"with another's token": {confirm: func(v *visitor, link, _ string) {
			v.must(nil, v.newVisitor(v.t, wayIn{}).account().ConfirmEmail(v.t.Context(), v.tokenOf(link)))
		}},
		"with the token": {kept: true, confirm: func(v *visitor, link, access string) {
			v.must(nil, v.node().Client().WithToken(access).ConfirmEmail(v.t.Context(), v.tokenOf(link)))
		}},
		"with the password": {kept: true, confirm: func(v *visitor, link, _ string) {
			newBrowser(v.t, v.Cluster).open(link).submit("current_password", "wrong").submit("current_password", testcluster.Password)
		}},
		"signed in": {kept: true, confirm: func(v *visitor, link, _ string) { v.loginPage().logIn(v.name).open(link).with("verify-submit") }},
		"made by an administrator": {byAdmin: true, kept: true, confirm: func(v *visitor, link, _ string) {
			newBrowser(v.t, v.Cluster).open(link).with("verify-submit")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			v := e.newVisitor(t, wayIn{upstream: true}) // without an account
			email := v.name + "@example.org"
			if c.byAdmin {
				v.must(v.operator.CreateUser(t.Context(), api.CreateUserRequest{Username: v.name, Email: email, Password: testcluster.Password}))
			} else {
				v.must(v.node().Client().Register(t.Context(), api.RegisterRequest{Username: v.name, Email: email, Password: testcluster.Password}))
			}
			access := v.session().AccessToken
			c.confirm(v, v.mail.linkTo(t, email, "Confirm your email address"), access)
			if session, password := active(t, v.Cluster, access), v.passwordGrant()(); session != c.kept || password != c.kept || !v.isVerified() {
				t.Fatalf("session %t, password %t, verified %t", session, password, v.isVerified())
			}
			if !c.kept {
				newBrowser(t, v.Cluster).open(v.mail.linkTo(t, email, "Reset your password")).submit("password", nextPassword)
				v.obtain(v.grant(iam.GrantPassword, "username", v.name, "password", nextPassword))
			}
		})
	}
}

// checkChangedAddresses: nobody gets another's address verified by having a link sent there.
func checkChangedAddresses(t *testing.T, e *entrance) {
	for _, byHolder := range []bool{false, true} {
		v := e.newVisitor(t, wayIn{})
		account, email := v.account(), "boss-of-"+v.name+"@example.org"
		v.must(account.UpdateProfile(t.Context(), api.UpdateProfileRequest{Email: &email}))
		link := v.mail.linkTo(t, email, "Confirm your email address")
		newBrowser(t, v.Cluster).open(link).with("verify-submit").shows(`id="current_password-fault"`)
		if !byHolder {
			account = v.node().Client()
		}
		v.must(nil, account.ConfirmEmail(t.Context(), v.tokenOf(link)))
		if user, _ := v.stored(); user.Email != email || user.Verified != byHolder {
			t.Errorf("confirmed by the holder: %t, address %s, verified: %t", byHolder, user.Email, user.Verified)
		}
	}
}

// checkNewCredentials: only a token that is worth as much as a credential makes one.
func checkNewCredentials(t *testing.T, e *entrance) {
	byCode := func(v *visitor) string {
		address := strings.Replace(v.authorizeURL(), "scope=openid", "scope=openid+read:profile+write:profile", 1)
		return v.obtain(v.redeem(newBrowser(v.t, v.Cluster).open(address).logIn(v.name).answered("code"))).AccessToken
	}
	byPassword := func(v *visitor) string { return login(v.t, v.node(), v.name).AccessToken }
	for name, c := range map[string]struct {
		refusal iam.Code
		token   func(*visitor) string
	}{
		"password login":        {"", byPassword},
		"trusted application":   {"", func(v *visitor) string { v.changeClient(func(c *iam.Client) { c.Trusted = true }); return byCode(v) }},
		"untrusted application": {iam.Forbidden, byCode},
		"untrusted application with every scope": {iam.Forbidden, func(v *visitor) string {
			v.must(v.operator.SetRoles(v.t.Context(), v.name, []string{"user"}))
			return byCode(v)
		}},
		"small scope": {iam.Forbidden, func(v *visitor) string {
			return v.obtain(v.grant(iam.GrantPassword, "username", v.name, "password", testcluster.Password, "scope", "write:profile")).AccessToken
		}},
		"exchanged": {iam.Forbidden, func(v *visitor) string {
			v.changeClient(func(c *iam.Client) { c.Trusted = true })
			return v.exchanged(byPassword(v))
		}},
		"older than the second factor": {iam.InsufficientLogin, func(v *visitor) string {
			token := byPassword(v)
			v.addApp()
			return token
		}},
	} {
		t.Run(name, func(t *testing.T) {
			v := e.newVisitor(t, wayIn{})
			account := v.node().Client().WithToken(c.token(v))
			check := func(_ any, err error) {
				t.Helper()
				if (err == nil) != (c.refusal == "") || err != nil && client.CodeOf(err) != string(c.refusal) {
					t.Errorf("got %v, want %q", err, c.refusal)
				}
			}
			check(account.PasskeyOptions(t.Context()))
			check(account.NewTOTP(t.Context()))
			check(account.AddSSHKey(t.Context(), api.SSHKeyRequest{PublicKey: testssh.NewKey(t)}))
			check(account.UpdateProfile(t.Context(), api.UpdateProfileRequest{Email: new("new-" + v.name + "@example.org")}))
			if c.refusal == "" {
				v.addPasskeyWith(account)
			} else {
				check(account.NewCodes(t.Context(), "+4915112345678"))
			}
			check(account.NewRecoveryCodes(t.Context()))
		})
	}
}

// TestConfirmInRegisteringBrowser: where nobody can sign in before confirming, the browser shows who has registered.
func TestConfirmInRegisteringBrowser(t *testing.T) {
	inParallel(t)
	mail := make(mailbox, 10)
	c := testcluster.StartWith(t, 1, func(c *node.Config) {
		c.Mail, c.Settings.URL, c.Settings.Registration = mail, issuer, iam.RegistrationVerified
	})
	register := func(name string) (*browser, string) {
		b := newBrowser(t, c).open(issuer+"/register").submit("username", name, "email", name+"@example.org", "password", testcluster.Password)
		return b, mail.linkTo(t, name+"@example.org", "Confirm your email address")
	}
	b, own := register("dora")
	_, other := register("eve")
	b.open(other).shows(`name="current_password"`)
	b.open(own).with("verify-submit").open(issuer + "/login").logIn("dora").shows(`id="nav-sign-out"`)
}
