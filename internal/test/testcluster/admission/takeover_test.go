//go:build clusters

package admission_test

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
		"elsewhere": {confirm: func(v *visitor, link, _ string) {
			testcluster.NewBrowser(v.t, v.Cluster).Open(link).With("verify-submit")
		}},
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
			testcluster.NewBrowser(v.t, v.Cluster).Open(link).Submit("current_password", "wrong").Submit("current_password", testcluster.Password)
		}},
		"signed in": {kept: true, confirm: func(v *visitor, link, _ string) { v.loginPage().LogIn(v.name).Open(link).With("verify-submit") }},
		"made by an administrator": {byAdmin: true, kept: true, confirm: func(v *visitor, link, _ string) {
			testcluster.NewBrowser(v.t, v.Cluster).Open(link).With("verify-submit")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			v := e.newVisitor(t, wayIn{upstream: true}) // without an account
			email := v.name + "@example.org"
			if c.byAdmin {
				v.must(v.operator.CreateUser(t.Context(), api.CreateUserRequest{
					Username: v.name,
					Email:    email,
					Password: testcluster.Password,
				}))
			} else {
				v.must(v.node().Client().Register(t.Context(), api.RegisterRequest{
					Username: v.name,
					Email:    email,
					Password: testcluster.Password,
				}))
			}

			access := v.session().AccessToken
			c.confirm(v, v.mail.LinkTo(t, email, "Confirm your email address"), access)

			if session, password := testcluster.IsActive(t, v.Cluster, access), v.passwordGrant()(); session != c.kept || password != c.kept || !v.isVerified() {
				t.Fatalf("session %t, password %t, verified %t", session, password, v.isVerified())
			}
			if !c.kept {
				testcluster.NewBrowser(t, v.Cluster).Open(v.mail.LinkTo(t, email, "Reset your password")).Submit("password", nextPassword)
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
		link := v.mail.LinkTo(t, email, "Confirm your email address")
		testcluster.NewBrowser(t, v.Cluster).Open(link).With("verify-submit").Shows(`id="current_password-fault"`)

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
		return v.obtain(v.redeem(testcluster.NewBrowser(v.t, v.Cluster).Open(address).LogIn(v.name).Answered("code"))).AccessToken
	}

	byPassword := func(v *visitor) string { return testcluster.Login(v.t, v.node(), v.name).AccessToken }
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
	testcluster.InParallel(t)
	mail := make(testcluster.Mailbox, 10)
	c := testcluster.StartWith(t, 1, func(c *node.Config) {
		c.Mail, c.Settings.URL, c.Settings.Registration = mail, testcluster.Issuer, iam.RegistrationVerified
	})

	register := func(name string) (*testcluster.Browser, string) {
		b := testcluster.NewBrowser(t, c).Open(testcluster.Issuer+"/register").Submit("username", name, "email", name+"@example.org", "password", testcluster.Password)
		return b, mail.LinkTo(t, name+"@example.org", "Confirm your email address")
	}

	b, own := register("dora")
	_, other := register("eve")
	b.Open(other).Shows(`name="current_password"`)
	b.Open(own).With("verify-submit").Open(testcluster.Issuer + "/login").LogIn("dora").Shows(`id="nav-sign-out"`)
}
