//go:build clusters

package admission_test

import (
	"errors"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestFirstWeek goes through what an administrator does with people. The subtests share a cluster.
func TestFirstWeek(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t)
	for name, check := range map[string]func(*visitor){
		"invitation": checkInvitation, "passkey": checkPasskeyInvitation, "mailed link": checkMailedLink, "reset keeps the factor": checkResetKeepsFactor,
		"rights for links": checkLinkRights, "no address": checkNoAddress, "names": checkNames, "temporary password": checkTemporaryPassword,
		"expiry": checkExpiry, "notice": checkNotice, "session limit": checkSessionLimit, "account pages": checkAccountPages,
		"sources without address": checkSourcesWithoutAddress,
	} {
		t.Run(name, func(t *testing.T) { check(e.newVisitor(t, wayIn{})) })
	}
}

func (v *visitor) refuses(code string, err error) {
	v.t.Helper()
	if err == nil || client.CodeOf(err) != code {
		v.t.Errorf("want %s, got %v", code, err)
	}
}

func (v *visitor) setupLink(name string) api.SetupLink {
	v.t.Helper()
	link, err := v.operator.CreateSetupLink(v.t.Context(), name, api.SetupLinkRequest{})
	v.must(nil, err)
	return link
}

func (v *visitor) opens(address string) *testcluster.Browser {
	return testcluster.NewBrowser(v.t, v.Cluster).Open(address)
}

// invited creates an account that has neither a password nor an address.
func (v *visitor) invited() (name string, link api.SetupLink) {
	name = v.name + "-new"
	v.must(v.operator.CreateUser(v.t.Context(), api.CreateUserRequest{Username: name, WithoutPassword: true}))
	return name, v.setupLink(name)
}

func checkInvitation(v *visitor) {
	name, replaced := v.invited()
	link := v.setupLink(name)
	u, err := v.operator.User(v.t.Context(), name)
	if err != nil || link.Purpose != api.SetupInvitation || !strings.HasPrefix(link.QRCode, "<svg") || !u.NoPassword || u.SetupLinkExpiresAt == nil ||
		time.Until(link.ExpiresAt).Round(time.Hour) != iam.InvitationLifetime {
		v.t.Errorf("%+v for %+v, %v", link, u, err)
	}
	v.catchUp()
	v.opens(replaced.URL).Shows("Ask your administrator for a new one")
	late := v.opens(link.URL)
	v.opens(link.URL).Shows(name).Submit("password", "short").Shows(`class="broken"`).Submit("password", testcluster.Password).
		Follow("done-login").LogIn(name).Shows(`id="nav-sign-out"`)
	late.Submit("password", nextPassword).Shows("has been used already").Shows("This link no longer works")

	link = v.setupLink(name)
	v.must(nil, v.operator.DeleteSetupLink(v.t.Context(), name))
	v.catchUp()
	v.opens(link.URL).Shows("has expired")
	v.refuses("validation_error", testcluster.ErrorOf(v.operator.CreateSetupLink(v.t.Context(), name, api.SetupLinkRequest{ExpiresIn: 1 << 62})))
	v.refuses("validation_error", testcluster.ErrorOf(v.operator.CreateSetupLink(v.t.Context(), name, api.SetupLinkRequest{SendEmail: true})))
}

func checkPasskeyInvitation(v *visitor) {
	name, link := v.invited()
	key := &softkey.Key{Origin: testcluster.Issuer, Verified: true}
	b := v.opens(link.URL).MakeSetupPasskey(&softkey.Key{Origin: testcluster.Issuer}).Shows(`id="fault"`).MakeSetupPasskey(key).Follow("done-login")
	b.UsePasskey(key)
	factors, err := v.operator.UserFactors(v.t.Context(), name)
	v.must(nil, err)
	b.Shows(`id="nav-sign-out"`).Follow("nav-account").Submit("remove-passkey", factors.Factors[0].ID).Shows(`id="fault"`)

	passkey := factors.Factors[0].ID
	b.Submit("rename-passkey", passkey, "passkey-name", strings.Repeat("x", 101)).Shows("at most 100 characters")
	b.Submit("rename-passkey", passkey, "passkey-name", "Blue key").Shows("was renamed").Shows(">Blue key<")

	for _, path := range []string{"/account", "/account/password", "/account/profile"} {
		for _, useless := range []string{"current_password", "password-change", "new-codes", "factor-add"} {
			if strings.Contains(b.Open(testcluster.Issuer+path).Page, useless) {
				v.t.Errorf("%s offers %s", path, useless)
			}
		}
	}

	b.Submit("email", name+"@example.org")
	other := v.opens(v.mail.LinkTo(v.t, name+"@example.org", "Confirm your email address"))
	other.UsePasskey(key)
	other.Shows(`id="verify-submit"`).Submit().Shows(`id="done-login"`)

	if u, err := v.operator.User(v.t.Context(), name); err != nil || !u.IsVerified {
		v.t.Errorf("the address is not confirmed: %v", err)
	}
}

func checkMailedLink(v *visitor) {
	v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{IsVerified: new(false)}))
	link, err := v.operator.CreateSetupLink(v.t.Context(), v.name, api.SetupLinkRequest{SendEmail: true})
	if err != nil || link.URL != "" || link.QRCode != "" || link.Purpose != api.SetupReset {
		v.t.Fatalf("%+v, %v", link, err)
	}

	v.opens(v.mail.LinkTo(v.t, link.SentTo, "Choose a new password at Keystone")).Submit("password", nextPassword).Shows(`id="done-login"`)
	if u, _ := v.stored(); !u.Verified {
		v.t.Error("the link has not verified the address")
	}
}

func checkResetKeepsFactor(v *visitor) {
	early := v.opens(v.setupLink(v.name).URL)
	_, codes := v.addApp()
	v.catchUp()
	early.MakeSetupPasskey(&softkey.Key{Origin: testcluster.Issuer, Verified: true})

	if factors, _ := v.operator.UserFactors(v.t.Context(), v.name); len(factors.Factors) != 2 {
		v.t.Errorf("the link has added a passkey beside the second factor: %+v", factors)
	}

	b := v.opens(v.setupLink(v.name).URL)
	if strings.Contains(b.Page, "setup-passkey") {
		v.t.Error("a passkey is offered")
	}

	b.Submit("password", nextPassword).Follow("done-login").Submit("username", v.name, "password", nextPassword).
		Shows(`id="factor-submit"`).Submit("code", codes[0]).Shows(`id="nav-sign-out"`)
}

func checkLinkRights(v *visitor) {
	ctx, desk := v.t.Context(), v.name+"-desk"
	v.must(v.operator.CreateRole(ctx, api.RoleRequest{Name: desk, Scopes: []string{"admin:users"}}))
	v.CreateUser(desk, "user", desk)
	name, _ := v.invited()
	helper := v.Leader().Client().WithToken(testcluster.Login(v.t, v.Leader(), desk).AccessToken)
	v.refuses("unauthorized", testcluster.ErrorOf(v.node().Client().CreateSetupLink(ctx, name, api.SetupLinkRequest{})))
	v.refuses("insufficient_scope", testcluster.ErrorOf(v.account().CreateSetupLink(ctx, name, api.SetupLinkRequest{})))

	for _, stronger := range []string{v.name, desk} {
		v.refuses(client.CodeOf(testcluster.ErrorOf(helper.SetPassword(ctx, stronger, nextPassword))), testcluster.ErrorOf(helper.CreateSetupLink(ctx, stronger, api.SetupLinkRequest{})))
	}

	link, err := helper.CreateSetupLink(ctx, name, api.SetupLinkRequest{})
	v.must(nil, err)
	v.opens(link.URL).Shows(`id="setup-submit"`)
	v.must(v.operator.CreateRole(ctx, api.RoleRequest{Name: desk + "-backup", Scopes: []string{"admin:backup"}}))
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(desk + " payroll")}))

	for _, c := range []struct {
		user         string
		change, undo api.UpdateUserRequest
	}{
		{name, api.UpdateUserRequest{Roles: &[]string{"user", desk + "-backup"}}, api.UpdateUserRequest{Roles: &[]string{"user"}}},
		{name, api.UpdateUserRequest{Groups: &[]string{desk + " payroll"}}, api.UpdateUserRequest{Groups: &[]string{}}},
	} {
		v.must(v.operator.UpdateUser(ctx, c.user, c.change))
		v.WaitAgreed()
		v.opens(link.URL).Shows("has expired")
		v.must(v.operator.UpdateUser(ctx, c.user, c.undo))
		v.WaitAgreed()
		v.opens(link.URL).Shows(`id="setup-submit"`)
	}

	for _, roles := range [][]string{{"user"}, {"user", desk}} { // giving its maker the permission back does not revive a link
		v.must(v.operator.UpdateUser(ctx, desk, api.UpdateUserRequest{Roles: &roles}))
		v.WaitAgreed()
		v.opens(link.URL).Shows("has expired")
	}

	link, err = v.Leader().Client().WithToken(testcluster.Login(v.t, v.Leader(), desk).AccessToken).CreateSetupLink(ctx, name, api.SetupLinkRequest{})
	v.must(nil, err)
	v.WaitAgreed()
	v.opens(link.URL).Shows(`id="setup-submit"`)
	v.must(v.operator.LockDownUser(ctx, desk))
	v.opens(link.URL).Shows("has expired")
	v.refuses("conflict", testcluster.ErrorOf(v.operator.CreateSetupLink(ctx, desk, api.SetupLinkRequest{})))
}

// TestLinkOfNewSuperuser has a cluster of its own, because TestFirstWeek counts administrators.
func TestLinkOfNewSuperuser(t *testing.T) {
	testcluster.InParallel(t)
	v := newEntrance(t).newVisitor(t, wayIn{})
	v.CreateUser("chief", "user", "admin")
	name, _ := v.invited()
	link, err := v.Leader().Client().WithToken(testcluster.Login(t, v.Leader(), "chief").AccessToken).CreateSetupLink(t.Context(), name, api.SetupLinkRequest{})
	v.must(nil, err)
	v.WaitAgreed()
	v.opens(link.URL).Shows(`id="setup-submit"`)
	v.must(v.operator.UpdateUser(t.Context(), name, api.UpdateUserRequest{IsSuperuser: new(true)}))
	v.WaitAgreed()
	v.opens(link.URL).Shows("has expired")
}

func checkNoAddress(v *visitor) {
	ctx := v.t.Context()
	v.must(v.operator.UpdateUser(ctx, v.name, api.UpdateUserRequest{Email: new("")}))
	v.must(v.node().Client().Register(ctx, api.RegisterRequest{Username: v.name + "-api", Password: testcluster.Password}))
	v.opens(testcluster.Issuer+"/register").Submit("username", v.name+"-page", "password", testcluster.Password).Shows(`id="nav-sign-out"`)
	v.must(v.operator.Import(ctx, api.ImportRequest{
		Source:     v.name,
		Cursor:     "1",
		OnConflict: api.ConflictFail,
		Users: []api.ImportUser{
			{ID: iam.NewID().String(), Username: v.name + "-import", Active: true, Verified: true},
		},
	}))

	v.catchUp()

	for _, search := range []string{"", v.name} {
		list, err := v.operator.Users(ctx, client.UserQuery{Sort: "email,desc", Search: search, PerPage: 100})
		if err != nil || len(list.Users) != list.Total || list.Total < 4 {
			v.t.Fatalf("%d of %d users, %v", len(list.Users), list.Total, err)
		}

		for _, u := range list.Users[:4] { // those without one come last
			if u.Email != "" || u.IsVerified {
				v.t.Errorf("%s has the address %q, verified: %t", u.Username, u.Email, u.IsVerified)
			}
		}
	}

	var info map[string]any
	tokens := v.obtain(v.grant(iam.GrantPassword, "username", v.name, "password", testcluster.Password, "scope", "openid email"))
	if !v.send("/oauth2/userinfo", tokens.AccessToken, url.Values{}, &info) || info["email"] != nil || info["email_verified"] != nil {
		v.t.Errorf("userinfo: %v %s", info, v.refusal)
	}
}

func checkNames(v *visitor) {
	create := func(name string) error {
		return testcluster.ErrorOf(v.operator.CreateUser(v.t.Context(), api.CreateUserRequest{
			Username: name,
			Password: testcluster.Password,
		}))
	}
	for name, typed := range map[string]string{"Jose\u0301": "JOSÉ", "o'brien": "O’Brien", "李明": "李明", "coco": "ｃｏｃｏ"} {
		v.must(nil, create(name))
		v.loginPage().LogIn(typed).Shows(`id="nav-sign-out"`)
	}

	v.refuses("conflict", create("josé"))
	v.refuses("conflict", create("сосо"))
	v.refuses("conflict", testcluster.ErrorOf(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{Username: new("сосо")})))
	v.refuses("validation_error", create("cосo"))
}

func checkTemporaryPassword(v *visitor) {
	_, codes := v.addApp()
	v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{MustChangePassword: new(true)}))
	if v.passwordGrant()() || !strings.Contains(v.refusal, "invalid_grant") || !strings.Contains(v.refusal, "temporary") {
		v.t.Errorf("the token endpoint: %s", v.refusal)
	}
	v.refuses("password_expired", testcluster.ErrorOf(v.node().Client().Login(v.t.Context(), api.TokenRequest{
		Username: v.name,
		Password: testcluster.Password,
	})))

	b := v.opens(v.authorizeURL()).LogIn(v.name).Shows(`id="factor-submit"`)
	factor := b.At.String()
	b.Open(testcluster.Issuer + "/login/step").Shows(`id="login-submit"`) // not before the second factor
	step := b.Open(factor).Submit("code", codes[0]).Shows("Your password is temporary").At.String()
	for _, elsewhere := range []string{testcluster.Issuer + "/account", v.authorizeURL()} {
		b.Open(elsewhere).Shows(`id="login-submit"`)
	}
	v.obtain(v.redeem(b.Open(step).Submit("password", testcluster.Password).Shows(`class="broken"`).Submit("password", nextPassword).Answered("code")))
	if u, _ := v.stored(); u.MustChangePassword {
		v.t.Error("the new password is temporary too")
	}

	v.must(v.operator.SetTemporaryPassword(v.t.Context(), v.name, testcluster.Password+"!"))
	v.loginPage().Submit("username", v.name, "password", testcluster.Password+"!").Submit("code", codes[1]).Submit("answer", "cancel").Shows(`id="login-submit"`)
}

func checkExpiry(v *visitor) {
	expire := func(at *time.Time) {
		v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{ExpiresAt: api.To(at)}))
	}
	before := v.session()
	expire(new(time.Now().Add(5 * time.Minute)))
	if capped := v.session(); capped.ExpiresIn > 300 {
		v.t.Errorf("a token outlasts the account: %d seconds", capped.ExpiresIn)
	}
	expire(new(time.Now().Add(time.Second)))
	for _, n := range v.Nodes { // nothing is written when the time comes, so each node must drop what it has cached
		testwait.Poll(v.t, "a token in use outlasts its account", func() error {
			said, err := n.Operator().Introspect(v.t.Context(), before.AccessToken)
			if said.Active {
				return errors.New("it is active")
			}
			return err
		})
	}
	expire(new(time.Unix(0, 0)))
	v.loginPage().LogIn(v.name).Shows("This account has expired")
	expire(nil)
	v.catchUp()
	if v.session(); v.grant(iam.GrantRefreshToken, "refresh_token", before.RefreshToken)() {
		v.t.Error("extending the account has revived a session")
	}

	v.CreateUser(v.name+"-admin", "admin")
	v.refuses("conflict", testcluster.ErrorOf(v.operator.UpdateUser(v.t.Context(), v.name+"-admin", api.UpdateUserRequest{ExpiresAt: api.To(new(time.Now().Add(time.Hour)))})))
}

// setDuringTest changes a setting until the subtest ends.
func (v *visitor) setDuringTest(name, value string) (undo func()) {
	set := func(to *string) {
		v.must(v.operator.ChangeSettings(v.t.Context(), map[string]*string{name: to}))
		v.catchUp()
	}
	set(&value)
	return func() { set(nil) }
}

func checkNotice(v *visitor) {
	defer v.setDuringTest("KEYSTONE_SIGN_IN_NOTICE", "For <b>authorized</b> use only.")()

	b := v.loginPage().LogIn(v.name).Shows("&lt;b&gt;authorized").Submit("answer", "cancel").Shows(`id="login-submit"`)
	b.LogIn(v.name).Open(testcluster.Issuer + "/account").Shows(`id="login-submit"`)
	v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{MustChangePassword: new(true)}))
	v.obtain(v.redeem(b.Open(v.authorizeURL()).LogIn(v.name).Submit("password", nextPassword).Shows(`id="notice"`).Submit("answer", "confirm").Answered("code")))

	for _, again := range []string{"&prompt=login", "&max_age=0"} {
		b.Open(v.authorizeURL()+again).Submit("username", v.name, "password", nextPassword).Shows(`id="notice"`)
		v.obtain(v.redeem(b.Submit("answer", "confirm").Answered("code")))
	}
}

func checkSessionLimit(v *visitor) {
	defer v.setDuringTest("KEYSTONE_SESSION_LIMIT", "2")()

	first := v.loginPage().LogIn(v.name)
	app := v.obtain(v.redeem(first.Open(v.authorizeURL()).Answered("code")))
	second := v.session()
	first.Open(testcluster.Issuer + "/account").Shows(`id="sign-out-everywhere"`) // its applications do not count
	v.loginPage().LogIn(v.name)
	v.catchUp()

	if first.Open(testcluster.Issuer+"/account").ShowsAccount() || testcluster.IsActive(v.t, v.Cluster, app.AccessToken) || !testcluster.IsActive(v.t, v.Cluster, second.AccessToken) {
		v.t.Error("the third sign-in has not ended exactly the first")
	}
}

func checkAccountPages(v *visitor) {
	v.changeClient(func(c *iam.Client) { c.WebsiteURL = "https://" + v.name + ".example/start" })
	v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{IsVerified: new(false)}))
	b := v.loginPage().LogIn(v.name).Follow("nav-account").Shows(`id="unverified"`).Submit("verify", "1").Shows(`id="changed"`)
	b.Open(v.mail.LinkTo(v.t, v.name+"@example.org", "Confirm your email address")).Submit()

	if strings.Contains(b.Open(testcluster.Issuer+"/account").Page, `id="unverified"`) {
		v.t.Error("the address is still not verified")
	}

	b.Follow("nav-applications").Shows(v.name + ".example/start")
	v.changeClient(func(c *iam.Client) { c.Active = false })

	if strings.Contains(b.Follow("nav-applications").Page, v.name+".example") {
		v.t.Error("a disabled application is listed")
	}
}

// accountWithdrawals are the rows of TestTakingAccessAway for links, sign-in steps and expiry.
var accountWithdrawals = []withdrawal{
	{name: "use setup link", command: "RedeemSetupLink", provider: true, ends: everything, do: func(h *holder) {
		h.password = nextPassword
		h.opens(h.links[setupLink]).Submit("password", h.password)
	}},
	{name: "withdraw setup link", command: "RevokeSetupLink", ends: setupLink, do: func(h *holder) {
		h.must(nil, h.operator.DeleteSetupLink(h.t.Context(), h.name))
		h.catchUp()
	}},
	{name: "replace temporary password", command: "FinishSignInStep", ends: everything, do: func(h *holder) {
		h.must(h.operator.UpdateUser(h.t.Context(), h.name, api.UpdateUserRequest{MustChangePassword: new(true)}))
		h.firstStep().Submit("code", h.recoveryCode()).Submit("password", nextPassword)
		h.password = nextPassword
	}},
	{name: "expire user", command: "UpdateUser", ends: everything, do: func(h *holder) {
		for _, at := range []iam.Time{1, 0} {
			u, _ := h.stored()
			u.ExpiresAt = at
			h.propose(&fsm.UpdateUser{User: u})
			h.catchUp()
		}
	}},
}
