//go:build clusters

package admission_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestHelpDesk goes through the work of the built-in roles. The subtests share a cluster.
func TestHelpDesk(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t)
	testwait.Poll(t, "the built-in roles are missing", func() error { return testcluster.ErrorOf(e.Leader().Operator().Role(t.Context(), iam.RoleAuditReader)) })

	for name, check := range map[string]func(*visitor){
		"reset link": checkHelpDeskLink, "protection": checkProtection, "disabling": checkHelpDeskDisabling, "locks": checkLocksWithoutEnd,
		"one-time code": checkOneTimeCode, "auditor": checkAuditor, "off-boarding": checkOffboarding, "maker rejoins": checkMakerRejoins,
		"lost device": checkLostDevice, "recovery": checkRecovery,
		"a recovery without factors": checkRecoveryWithoutFactors,
		"a recovered mailbox":        checkMailboxAfterRecovery,
		"a lost setup code":          checkLostSetupCode,
		"a leaver's stolen password": checkStolenPasswordOfALeaver, "sign-ins": checkVisibleSignIns,
		"group named support": checkGroupNamedSupport, "password grant with an audience": checkPasswordClientAudience,
	} {
		t.Run(name, func(t *testing.T) { check(e.newVisitor(t, wayIn{})) })
	}
}

// delegate creates somebody with a role, and signs them in.
func (v *visitor) delegate(role string) (name string, as *client.Client) {
	name = v.name + "-" + role
	v.CreateUser(name, "user", role)
	return name, v.Leader().Client().WithToken(testcluster.Login(v.t, v.Leader(), name).AccessToken)
}

// supported makes the visitor an ordinary person in a group of their own name, and returns a help desk.
func (v *visitor) supported() (name string, desk *client.Client) {
	v.must(v.operator.CreateGroup(v.t.Context(), api.GroupSpec{Name: api.To(v.name)}))
	v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{
		Roles:  &[]string{"user"},
		Groups: &[]string{v.name},
	}))
	return v.delegate(iam.RoleSupport)
}

func (v *visitor) protect(group string, protected bool) {
	v.must(v.operator.PatchGroup(v.t.Context(), group, api.GroupSpec{Protected: api.To(protected)}))
	v.catchUp()
}

func (v *visitor) awaitsMail(subject string) (text string) {
	v.t.Helper()
	for deadline := time.After(time.Minute); ; {
		select {
		case message := <-v.mail:
			if message.Subject == subject && message.To == v.name+"@example.org" {
				return message.Text
			}
		case <-deadline:
			v.t.Fatalf("no email with the subject %q", subject)
		}
	}
}

func checkHelpDeskLink(v *visitor) {
	ctx := v.t.Context()
	name, desk := v.supported()
	found, err := desk.User(ctx, v.name)
	want := strings.Fields("create_one_time_code create_setup_code create_setup_link disable_user enable_user end_sessions remove_factors revoke_setup_link unlock_user")
	if slices.Sort(found.AllowedActions); err != nil || !slices.Equal(found.AllowedActions, want) {
		v.t.Errorf("the help desk may %v, %v", found.AllowedActions, err)
	}

	link, err := desk.CreateSetupLink(ctx, v.name, api.SetupLinkRequest{})
	v.must(nil, err)

	if text := v.awaitsMail("A reset link was created for your account"); !strings.Contains(text, name) || strings.Contains(text, link.URL) {
		v.t.Errorf("the email must name the maker, and not have the link: %s", text)
	}
	if !v.linkWorks(link) {
		v.t.Error("the link does not work")
	}
	if v.protect(v.name, true); v.linkWorks(link) {
		v.t.Error("the link opens a protected account")
	}

	v.protect(v.name, false)
	for _, roles := range [][]string{{"user"}, {"user", iam.RoleSupport}} {
		if v.must(v.operator.SetRoles(ctx, name, roles)); v.linkWorks(link) {
			v.t.Errorf("the link works although its maker has left the help desk, and now has %v", roles)
		}
	}
}

func checkProtection(v *visitor) {
	ctx, outer, role := v.t.Context(), v.name+" Finance", v.name+"-role"
	name, desk := v.supported()
	refused := func(user, why string) {
		v.t.Helper()
		for _, err := range []error{
			testcluster.ErrorOf(desk.CreateSetupLink(ctx, user, api.SetupLinkRequest{})), testcluster.ErrorOf(desk.CreateOneTimeCode(ctx, user, api.OneTimeCodeRequest{})),
			testcluster.ErrorOf(desk.UnlockUser(ctx, user)), testcluster.ErrorOf(desk.EndUserSessions(ctx, user)), testcluster.ErrorOf(desk.ResetUserFactors(ctx, user)),
			testcluster.ErrorOf(desk.UpdateUser(ctx, user, api.UpdateUserRequest{IsActive: new(false)})), desk.DeleteSetupLink(ctx, user),
		} {
			if client.CodeOf(err) != "forbidden" || !strings.Contains(err.Error(), why) {
				v.t.Errorf("want a refusal with %q, got %v", why, err)
			}
		}
	}

	refused(name, "your own account through the help desk")
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{
		Name:      api.To(outer),
		Protected: api.To(true),
		ManagedBy: api.To([]string{v.name}),
	}))

	refused(v.name, "manages the protected group "+outer)
	v.must(v.operator.PatchGroup(ctx, outer, api.GroupSpec{ManagedBy: api.To([]string{})}))
	v.must(v.operator.PatchGroup(ctx, v.name, api.GroupSpec{Parents: api.To([]string{outer})}))
	refused(v.name, "is in the protected group "+outer)
	v.protect(outer, false)
	v.must(desk.UnlockUser(ctx, v.name))
	v.must(v.operator.CreateRole(ctx, api.RoleRequest{Name: role, Protected: new(true)}))

	for _, protected := range []string{role, iam.RoleSupport, iam.RoleAuditReader, "auditor"} {
		v.must(v.operator.SetRoles(ctx, v.name, []string{"user", protected}))
		refused(v.name, "has the protected role "+protected)
	}

	v.refuses("conflict", v.operator.DeleteRole(ctx, iam.RoleSupport))
}

func checkHelpDeskDisabling(v *visitor) {
	ctx := v.t.Context()
	_, desk := v.supported()
	set := func(as *client.Client, active bool) error {
		return testcluster.ErrorOf(as.UpdateUser(ctx, v.name, api.UpdateUserRequest{IsActive: &active}))
	}

	v.must(nil, errors.Join(set(desk, false), set(desk, true)))

	for name, shutOut := range map[string]func() error{
		"an administrator":                     func() error { return set(v.operator, false) },
		"the help desk, then an administrator": func() error { return errors.Join(set(desk, false), set(v.operator, false)) },
		"a lock-down": func() error {
			return errors.Join(set(desk, false), testcluster.ErrorOf(v.operator.LockDownUser(ctx, v.name)))
		},
	} {
		v.must(nil, errors.Join(shutOut(), set(desk, false)))
		if err := set(desk, true); client.CodeOf(err) != "forbidden" {
			v.t.Errorf("enabling after %s: %v", name, err)
		}
		falseAlarm := api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}
		v.refuses("insufficient_scope", testcluster.ErrorOf(desk.UpdateUser(ctx, v.name, falseAlarm)))
		v.must(v.operator.UpdateUser(ctx, v.name, falseAlarm))
	}

	v.must(v.operator.LockDownUser(ctx, v.name))
	v.refuses("forbidden", testcluster.ErrorOf(desk.UnlockUser(ctx, v.name)))
	v.refuses("forbidden", testcluster.ErrorOf(desk.ResetUserFactors(ctx, v.name)))
}

func checkLocksWithoutEnd(v *visitor) {
	ctx := v.t.Context()
	_, desk := v.supported()
	signIn := func(password string) error {
		return testcluster.ErrorOf(v.Leader().Client().Login(ctx, api.TokenRequest{Username: v.name, Password: password}))
	}
	defer v.setDuringTest("KEYSTONE_LOCKOUT_UNTIL_UNLOCKED", "true")()
	defer v.setDuringTest("MAX_LOGIN_ATTEMPTS", "1")()
	v.refuses("invalid_grant", signIn("wrong"))
	testwait.Poll(v.t, "the account is not locked", func() error {
		if u, err := v.operator.User(ctx, v.name); u.LockedBy != "failed_sign_ins" {
			return errors.Join(err, errors.New("locked by "+u.LockedBy))
		}
		return nil
	})
	link := v.setupLink(v.name)
	v.catchUp()
	v.opens(link.URL).Submit("password", nextPassword)
	v.catchUp()
	v.refuses("account_locked", signIn(nextPassword))
	v.loginPage().Submit("username", v.name, "password", nextPassword).Shows("Ask your help desk or an administrator to unlock it")
	v.must(desk.UnlockUser(ctx, v.name))
	v.must(nil, signIn(nextPassword))

	v.must(v.operator.LockUser(ctx, v.name))
	v.refuses("forbidden", testcluster.ErrorOf(desk.UnlockUser(ctx, v.name)))
	password, err := v.operator.SetPassword(ctx, v.name, "")
	v.must(nil, err)
	v.refuses("account_locked", signIn(password.TemporaryPassword))
	v.must(v.operator.UnlockUser(ctx, v.name))
	v.must(nil, signIn(password.TemporaryPassword))
}

func checkOneTimeCode(v *visitor) {
	ctx := v.t.Context()
	name, desk := v.supported()
	v.refuses("conflict", testcluster.ErrorOf(desk.CreateOneTimeCode(ctx, v.name, api.OneTimeCodeRequest{})))
	v.addApp()
	v.refuses("validation_error", testcluster.ErrorOf(desk.CreateOneTimeCode(ctx, v.name, api.OneTimeCodeRequest{ExpiresIn: 86_401})))
	create := func() string {
		made, err := desk.CreateOneTimeCode(ctx, v.name, api.OneTimeCodeRequest{})
		v.must(nil, err)
		v.catchUp()
		return made.Code
	}

	signIn := func(password, code string) error {
		return testcluster.ErrorOf(v.Leader().Client().Login(ctx, api.TokenRequest{
			Username: v.name,
			Password: password,
			OTP:      code,
		}))
	}

	replaced, code := create(), create()
	if text := v.awaitsMail("A one-time code was created for your account"); !strings.Contains(text, name) || strings.Contains(text, code) {
		v.t.Errorf("the email must name the maker, and not have the code: %s", text)
	}

	v.refuses("invalid_grant", signIn(testcluster.Password, replaced))
	v.refuses("invalid_grant", signIn("wrong", code))
	v.loginPage().LogIn(v.name).Follow("factor-one-time-code").Submit("code", strings.ToUpper(code)).Shows(`id="nav-account"`)
	v.refuses("invalid_grant", signIn(testcluster.Password, code))
	v.must(nil, signIn(testcluster.Password, create()))

	if factors, _ := v.operator.UserFactors(ctx, v.name); len(factors.Factors) != 2 {
		v.t.Errorf("the factors have changed: %+v", factors)
	}

	code = create()
	v.protect(v.name, true)
	v.refuses("invalid_grant", signIn(testcluster.Password, code))
}

func checkAuditor(v *visitor) {
	ctx := v.t.Context()
	v.supported()
	_, auditor := v.delegate(iam.RoleAuditReader)
	v.must(auditor.AccessReport(ctx, v.name, client.ListQuery{}))
	v.must(auditor.GroupApplications(ctx, v.name))
	user, err := auditor.User(ctx, v.name)
	v.must(nil, err)
	group, err := auditor.Group(ctx, v.name)
	v.must(nil, err)

	if allowed := slices.Concat(user.AllowedActions, group.AllowedActions); len(allowed) > 0 {
		v.t.Errorf("the auditor may %v", allowed)
	}

	v.refuses("insufficient_scope", testcluster.ErrorOf(auditor.UnlockUser(ctx, v.name)))
}

func checkOffboarding(v *visitor) {
	ctx := v.t.Context()
	_, desk := v.supported()
	v.setRules(api.ClientOptions{AllowedGroups: api.To([]string{v.name})})
	v.must(v.operator.SetRoles(ctx, v.name, []string{"user", "service"}))
	v.addApp()
	hasApplication := func(all []api.UsableApplication) bool {
		return slices.ContainsFunc(all, func(app api.UsableApplication) bool { return app.ClientID == v.name && app.Paths[0].String() == v.name })
	}

	ofUser, _ := v.operator.UserApplications(ctx, v.name)
	ofGroup, _ := v.operator.GroupApplications(ctx, v.name)
	if !hasApplication(ofUser.Applications) || !hasApplication(ofGroup.Applications) {
		v.t.Errorf("the user has %+v, and the group %+v", ofUser, ofGroup)
	}

	v.refuses("insufficient_scope", testcluster.ErrorOf(desk.OffboardUser(ctx, v.name)))
	for i, step := range []func() (api.Offboarding, error){
		func() (api.Offboarding, error) { return v.operator.PreviewOffboarding(ctx, v.name) },
		func() (api.Offboarding, error) { return v.operator.OffboardUser(ctx, v.name) },
	} {
		o, err := step()
		if err != nil || o.Done != (i == 1) || !hasApplication(o.Applications) || !slices.Equal(o.Groups, []string{v.name}) || !slices.Equal(o.Roles, []string{"service"}) ||
			o.Sessions != 1 || len(o.Credentials) != 3 {
			v.t.Errorf("step %d: %+v, %v", i, o, err)
		}
	}

	again, err := v.operator.OffboardUser(ctx, v.name)
	if err != nil || again.WasActive || len(again.Groups)+len(again.Roles)+len(again.Credentials)+again.Sessions > 0 {
		v.t.Errorf("something was left: %+v, %v", again, err)
	}
	if left, err := v.operator.UserApplications(ctx, v.name); err != nil || len(left.Applications) > 0 {
		v.t.Errorf("the leaver can use %+v, %v", left, err)
	}

	v.refuses("forbidden", testcluster.ErrorOf(desk.UpdateUser(ctx, v.name, api.UpdateUserRequest{IsActive: new(true)})))
}

func checkMakerRejoins(v *visitor) {
	ctx := v.t.Context()
	v.supported()
	name, maker := v.helpDesk()
	join := api.MembersRequest{Add: []string{name}}
	v.must(v.operator.ChangeMembers(ctx, v.name, join))
	link, err := maker.CreateSetupLink(ctx, v.name, api.SetupLinkRequest{})
	v.must(nil, err)
	other, _ := v.invited()
	unaffected, err := maker.CreateSetupLink(ctx, other, api.SetupLinkRequest{})
	v.must(nil, err)
	v.must(v.operator.ChangeMembers(ctx, v.name, api.MembersRequest{Remove: join.Add}))
	v.must(v.operator.ChangeMembers(ctx, v.name, join))

	if revived, kept := v.linkWorks(link), v.linkWorks(unaffected); revived || !kept {
		v.t.Errorf("the link for a member works: %t; the link for somebody else: %t", revived, kept)
	}
}

func checkGroupNamedSupport(v *visitor) {
	ctx := v.t.Context()
	name, _ := v.supported()
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("support")}))
	v.must(v.operator.ChangeMembers(ctx, "support", api.MembersRequest{Add: []string{v.name}}))

	for user, want := range map[string]bool{v.name: true, name: false} {
		explained, err := v.operator.ExplainAccess(ctx, user, v.name, "openid groups")
		v.must(nil, err)
		if groups, _ := explained.Claims["userinfo"]["groups"].([]any); slices.Contains(groups, any("support")) != want {
			v.t.Errorf("%s has the claims %v", user, explained.Claims)
		}
	}
}

func checkPasswordClientAudience(v *visitor) {
	ctx := v.t.Context()
	v.must(v.operator.CreateRole(ctx, api.RoleRequest{Name: v.name, Scopes: []string{"admin:clients"}}))
	name, admin := v.delegate(v.name)
	r := api.CreateClientRequest{
		ClientID:  name,
		Name:      name,
		Audiences: []string{"https://payroll.example"},
		SignIn:    api.SignIn{GrantTypes: []string{iam.GrantPassword}},
	}

	v.refuses("forbidden", testcluster.ErrorOf(admin.CreateClient(ctx, r)))
	r.GrantTypes = nil
	if made, err := admin.CreateClient(ctx, r); err != nil || !slices.Equal(made.GrantTypes, []string{iam.GrantClientCredentials}) {
		v.t.Errorf("without grant_types, the client gets %v, %v", made.GrantTypes, err)
	}
}

// TestImportedRoleNamedSupport has a cluster of its own, because it renames the built-in role.
func TestImportedRoleNamedSupport(t *testing.T) {
	testcluster.InParallel(t)
	ctx, operator := t.Context(), testcluster.Start(t, 1).Leader().Operator()
	testwait.Poll(t, "the built-in roles are missing", func() error { return testcluster.ErrorOf(operator.Role(ctx, iam.RoleAuditReader)) })

	if _, err := operator.Import(ctx, api.ImportRequest{
		Source: "shop", Cursor: "1", OnConflict: "fail",
		Roles:  []api.ImportRole{{ID: iam.NewID().String(), Name: iam.RoleSupport, RoleDetails: api.RoleDetails{Protected: true}}},
		Groups: []api.ImportGroup{{ID: iam.NewID().String(), Name: "Agents", Roles: []string{iam.RoleSupport}, Protected: true}},
	}); err != nil {
		t.Fatal(err)
	}

	own, _ := operator.Role(ctx, iam.RoleSupport)
	builtIn, _ := operator.Role(ctx, "keystone-support")
	group, _ := operator.Group(ctx, "Agents")
	if len(own.Scopes) > 0 || !own.Protected || !slices.Equal(builtIn.Scopes, []string{iam.ScopeSupportUsers}) || !group.Protected || !slices.Equal(group.Roles, []string{iam.RoleSupport}) {
		t.Errorf("the imported role is %+v, the built-in one %+v, and the group %+v", own, builtIn, group)
	}
}
