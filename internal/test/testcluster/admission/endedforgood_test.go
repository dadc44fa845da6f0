//go:build clusters

package admission_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestWhatEndedStaysEnded(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t)
	for _, c := range []struct {
		name  string
		check func(*visitor)
	}{
		{"lock-down of a maker", checkLockDownOfMaker},
		{"link of a disabled maker", checkLinkOfDisabledMaker},
		{"second factor by role", func(v *visitor) {
			checkWeakLoginsStayEnded(v, func() {
				v.must(v.operator.SetRoles(v.t.Context(), v.name, []string{"user", "auditor", "guarded"}))
				v.must(v.operator.SetRoles(v.t.Context(), v.name, []string{"user", "auditor"}))
			})
		}},
		{"second factor by setting", func(v *visitor) {
			checkWeakLoginsStayEnded(v, func() { v.setDuringTest("KEYSTONE_SECOND_FACTOR", "required")() })
		}},
		{"binding", checkUnboundSessionsStayEnded},
		{"leaked client secret", checkLeakedSecretStaysOut},
		{"introspection by a restricted application", checkRestrictedIntrospection},
		{"suspended keys", checkSuspendedKeys}, // last, because it ends all sessions
	} {
		t.Run(c.name, func(t *testing.T) { c.check(e.newVisitor(t, wayIn{})) })
	}
}

// helpDesk creates somebody who manages users, and signs them in.
func (v *visitor) helpDesk() (name string, as *client.Client) {
	name = v.name + "-desk"
	v.must(v.operator.CreateRole(v.t.Context(), api.RoleRequest{Name: name, Scopes: []string{"admin:users"}}))
	v.CreateUser(name, "user", "auditor", name)
	return name, v.Leader().Client().WithToken(testcluster.Login(v.t, v.Leader(), name).AccessToken)
}

func (v *visitor) linkWorks(link api.SetupLink) bool {
	v.catchUp()
	return strings.Contains(v.opens(link.URL).Page, "setup-submit")
}

func checkLockDownOfMaker(v *visitor) {
	ctx, owner := v.t.Context(), client.KeyOwner{User: v.name}
	desk, thief := v.helpDesk()
	link, err := thief.CreateSetupLink(ctx, v.name, api.SetupLinkRequest{})
	v.must(nil, err)
	stolen, err := thief.CreateAPIKey(ctx, owner, api.APIKeyRequest{Name: "Backdoor"})
	v.must(nil, err)

	for timeout, told := time.After(20*time.Second), false; !told; {
		select {
		case message := <-v.mail:
			told = message.To == v.name+"@example.org" && message.Subject == "An API key was created for your account"
		case <-timeout:
			v.t.Fatal("the owner of the key is not told")
		}
	}

	honest, err := v.operator.CreateAPIKey(ctx, owner, api.APIKeyRequest{Name: "Export"})
	v.must(nil, err)

	if !testcluster.IsActive(v.t, v.Cluster, stolen.Key) || !v.linkWorks(link) {
		v.t.Fatal("the key or the link never worked")
	}

	listed, err := v.operator.UserCredentials(ctx, v.name)
	if err != nil || !slices.ContainsFunc(listed.Credentials, func(c api.Credential) bool {
		return c.ID == stolen.ID && c.MadeBy != nil && c.MadeBy.Name == desk && c.EndsWithMaker
	}) {
		v.t.Errorf("the maker of the key is not shown in %+v: %v", listed, err)
	}

	done, err := v.operator.LockDownUser(ctx, desk)
	if err != nil || done.MadeForOthers == nil || len(done.MadeForOthers.Credentials) != 2 {
		v.t.Fatalf("the lock-down reports %+v: %v", done, err)
	}

	v.must(v.operator.ResetUserFactors(ctx, desk))
	v.must(v.operator.SetPassword(ctx, desk, nextPassword))
	v.must(v.operator.UpdateUser(ctx, desk, api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))

	if testcluster.IsActive(v.t, v.Cluster, stolen.Key) || v.linkWorks(link) || !testcluster.IsActive(v.t, v.Cluster, honest.Key) {
		v.t.Error("not exactly the thief's key and link have ended")
	}
}

func checkLinkOfDisabledMaker(v *visitor) {
	ctx := v.t.Context()
	desk, as := v.helpDesk()
	for _, c := range []struct {
		name string
		set  func(able bool)
	}{
		{"scope of the role", func(able bool) {
			scopes := map[bool][]string{true: {"admin:users"}, false: {}}[able]
			v.must(v.operator.Apply(ctx, api.ApplyRequest{Configuration: api.Configuration{Roles: []api.RoleSpec{roleWithScopes(desk, scopes)}}}))
		}},
		{"role", func(able bool) {
			v.must(v.operator.SetRoles(ctx, desk, map[bool][]string{true: {"user", "auditor", desk}, false: {"user", "auditor"}}[able]))
		}},
		{"account", func(able bool) { v.must(v.operator.UpdateUser(ctx, desk, api.UpdateUserRequest{IsActive: &able})) }},
	} {
		link, err := as.CreateSetupLink(ctx, v.name, api.SetupLinkRequest{})
		v.must(nil, err)
		worked := v.linkWorks(link)
		c.set(false)
		c.set(true)

		if returns := v.linkWorks(link); !worked || returns {
			v.t.Errorf("the link worked: %t, and returns with its maker's %s: %t", worked, c.name, returns)
		}
	}
}

func roleWithScopes(name string, scopes []string) (spec api.RoleSpec) {
	spec.Name, spec.Scopes = api.To(name), api.To(scopes)
	return spec
}

// weakLogins returns one of everything that a password alone has opened, each with a test of whether it works.
func (v *visitor) weakLogins() map[string]func() bool {
	h := &holder{visitor: v, browser: v.loginPage().LogIn(v.name)}
	key := h.browser.KeyFromPage()
	return map[string]func() bool{
		"refresh token":   v.grant(iam.GrantRefreshToken, "refresh_token", v.session().RefreshToken),
		"code":            v.redeem(h.browser.Open(v.authorizeURL()).Answered("code")),
		"device approval": h.approveDevice(),
		"browser session": func() bool { return h.browser.Open(testcluster.Issuer + "/account").ShowsAccount() },
		"API key":         func() bool { return testcluster.IsActive(v.t, v.Cluster, key) },
	}
}

func checkWeakLoginsStayEnded(v *visitor, requireAndRelax func()) {
	before := v.weakLogins()
	requireAndRelax()
	v.catchUp()
	for name, worksIfNew := range v.weakLogins() {
		if old, renewed := before[name](), worksIfNew(); old || !renewed {
			v.t.Errorf("the %s from before works: %t; a new one: %t", name, old, renewed)
		}
	}
}

func checkUnboundSessionsStayEnded(v *visitor) {
	for _, require := range []func(*iam.Client, bool){
		func(c *iam.Client, on bool) { c.BoundTokens = on }, func(c *iam.Client, on bool) { c.CertBound = on },
	} {
		before := v.weakLogins()
		v.changeClient(func(c *iam.Client) { require(c, true) })
		v.changeClient(func(c *iam.Client) { require(c, false) })
		v.catchUp()

		for name, worksIfNew := range v.weakLogins() {
			ofClient := name != "browser session" && name != "API key"
			if old, renewed := before[name](), worksIfNew(); old == ofClient || !renewed {
				v.t.Errorf("the %s from before works: %t; a new one: %t", name, old, renewed)
			}
		}
	}
}

func checkLeakedSecretStaysOut(v *visitor) {
	ctx, name := v.t.Context(), v.name+"-service"
	spec := api.ClientSpec{ClientID: name, ClientSecret: secret.NewClientSecret()}
	spec.Name = api.To("Service")
	file := api.ApplyRequest{Configuration: api.Configuration{Clients: []api.ClientSpec{spec}}}
	v.must(v.operator.Apply(ctx, file))
	v.must(v.operator.LockDownClient(ctx, name))
	rotated, err := v.operator.RotateSecret(ctx, name, api.RotateSecretRequest{})
	v.must(nil, err)
	v.must(v.operator.PatchClient(ctx, name, api.PatchClientRequest{IsActive: api.To(new(true))}))

	for _, file.DryRun = range []bool{true, false} {
		if _, err := v.operator.Apply(ctx, file); err == nil || !strings.Contains(err.Error(), "had this secret when an administrator locked that client down") {
			v.t.Errorf("the old file, dry run %t: %v", file.DryRun, err)
		}
	}

	for presented, want := range map[string]bool{spec.ClientSecret: false, rotated.ClientSecret: true} {
		if _, err := v.Leader().Client().WithCredentials(name, presented).Introspect(ctx, "token"); (err == nil) != want {
			v.t.Errorf("a secret should work: %t; got %v", want, err)
		}
	}
}

func checkRestrictedIntrospection(v *visitor) {
	ctx := v.t.Context()
	v.limitToDepartment()
	other := v.newVisitor(v.t, wayIn{register: func(app *api.CreateClientRequest) {
		app.Audiences = []string{v.name, testcluster.Issuer}
	}})
	v.changeClient(func(c *iam.Client) { c.Audiences = []string{other.name, testcluster.Issuer} })
	member := other.obtain(other.grant(iam.GrantPassword, "username", v.name, "password", testcluster.Password)).AccessToken
	outsider, service, own := other.session().AccessToken, other.obtain(other.grant(iam.GrantClientCredentials)).AccessToken, v.session().AccessToken
	keys := map[string]string{}
	for _, name := range []string{v.name, other.name} {
		k, err := v.operator.CreateAPIKey(ctx, client.KeyOwner{User: name}, api.APIKeyRequest{Name: "Script"})
		v.must(nil, err)
		keys[name] = k.Key
	}

	expect := func(reader *visitor, what, token string, want bool) {
		v.t.Helper()
		v.catchUp()

		for range 3 { // the later answers come from what the node remembers
			got, err := v.node().Client().WithCredentials(reader.name, reader.secret).Introspect(ctx, token)
			if err != nil || got.Active != want {
				v.t.Errorf("%s: active is %t, %v", what, got.Active, err)
			}
		}

		if status, _ := v.forward(token, "?application="+reader.name); (status == 200) != want {
			v.t.Errorf("%s: forward authentication answers %d", what, status)
		}
	}

	expect(v, "its own token", own, true)
	expect(v, "a member's token", member, true)
	expect(v, "a member's key", keys[v.name], true)
	expect(v, "an outsider's token", outsider, false)
	expect(v, "an outsider's key", keys[other.name], false)
	expect(v, "another service", service, false)
	expect(other, "at an open application", own, true)
	v.leaveTeam()
	expect(v, "a former member's token", member, false)
	expect(v, "a former member's key", keys[v.name], false)
	other.changeClient(func(c *iam.Client) { c.SecondFactor = true })
	expect(other, "a key without a second factor", keys[v.name], false)
}

func checkSuspendedKeys(v *visitor) {
	ctx := v.t.Context()
	create := func(owner client.KeyOwner) api.APIKey {
		k, err := v.operator.CreateAPIKey(ctx, owner, api.APIKeyRequest{Name: "Script"})
		v.must(nil, err)
		return k
	}

	needed, unwanted, service := create(client.KeyOwner{User: v.name}), create(client.KeyOwner{User: v.name}), create(client.KeyOwner{Client: v.name})
	testcluster.Propose(v.t, v.Leader(), &fsm.RevokeAll{Reason: "restored", MinNumber: 1000})
	reported := func() bool {
		checkup, err := v.operator.Doctor(ctx)
		v.must(nil, err)
		return slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool { return f.Code == "api_keys_suspended" && len(f.Subjects) > 0 })
	}

	preview, err := v.operator.SuspendedAPIKeys(ctx)
	if err != nil || len(preview.APIKeys) < 3 || !strings.Contains(preview.Warning, "may include keys that somebody had revoked") || !reported() || testcluster.IsActive(v.t, v.Cluster, needed.Key) {
		v.t.Fatalf("after a restore: %+v, %v", preview, err)
	}

	for _, bad := range []api.SuspendedAPIKeysRequest{{}, {All: true, IDs: []string{needed.ID}}, {IDs: []string{needed.ID, needed.Key}}} {
		if _, err := v.operator.ResumeAPIKeys(ctx, bad); client.CodeOf(err) != string(iam.ValidationError) || strings.Contains(err.Error(), needed.Key) {
			v.t.Errorf("a bad choice: %v", err)
		}
	}

	v.must(v.operator.CreateRole(ctx, api.RoleRequest{Name: "machines", Scopes: []string{"admin:cluster"}}))
	v.CreateUser("mechanic", "machines")
	limited := v.Leader().Client().WithToken(testcluster.Login(v.t, v.Leader(), "mechanic").AccessToken)
	if _, err := limited.ResumeAPIKeys(ctx, api.SuspendedAPIKeysRequest{All: true}); client.CodeOf(err) != string(iam.Forbidden) {
		v.t.Errorf("a limited administrator resumes keys: %v", err)
	}

	v.must(v.operator.ResumeAPIKeys(ctx, api.SuspendedAPIKeysRequest{IDs: []string{needed.ID}}))
	if !testcluster.IsActive(v.t, v.Cluster, needed.Key) || testcluster.IsActive(v.t, v.Cluster, service.Key) {
		v.t.Error("not exactly the chosen key works")
	}

	v.must(v.operator.DiscardAPIKeys(ctx, api.SuspendedAPIKeysRequest{IDs: []string{unwanted.ID}}))
	v.must(v.operator.ResumeAPIKeys(ctx, api.SuspendedAPIKeysRequest{All: true}))

	if !testcluster.IsActive(v.t, v.Cluster, service.Key) || testcluster.IsActive(v.t, v.Cluster, unwanted.Key) || reported() {
		v.t.Error("resuming all keys has not left exactly the discarded one out")
	}
}
