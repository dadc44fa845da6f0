//go:build clusters

package admission_test

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/client/verify"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func list(names ...string) api.Patch[[]string] { return api.To(append([]string{}, names...)) }

func (v *visitor) team() string { return "/team/" + v.name }

func (v *visitor) department() string { return "営業部 " + v.name }

func (v *visitor) setRules(o api.ClientOptions) {
	v.t.Helper()
	v.must(v.operator.PatchClient(v.t.Context(), v.name, api.PatchClientRequest{ClientOptions: o}))
}

// joinTeam puts the visitor into a team inside a department that has these roles.
func (v *visitor) joinTeam(roles ...string) {
	v.t.Helper()
	v.must(v.operator.CreateGroup(v.t.Context(), api.GroupSpec{Name: api.To(v.department()), Roles: list(roles...)}))
	v.must(v.operator.CreateGroup(v.t.Context(), api.GroupSpec{Name: api.To(v.team()), Parents: list(v.department())}))
	v.must(v.operator.ChangeMembers(v.t.Context(), v.team(), api.MembersRequest{Add: []string{v.name}}))
}

// limitToDepartment lets only the visitor's department use the application.
func (v *visitor) limitToDepartment() {
	v.joinTeam()
	v.setRules(api.ClientOptions{AllowedGroups: list(v.department())})
}

func (v *visitor) leaveTeam() {
	v.must(v.operator.ChangeMembers(v.t.Context(), v.team(), api.MembersRequest{Remove: []string{v.name}}))
}

func (v *visitor) moveTeamOut() {
	v.must(v.operator.PatchGroup(v.t.Context(), v.team(), api.GroupSpec{Parents: list()}))
}

// forward asks as a proxy does.
func (v *visitor) forward(token, query string) (int, http.Header) {
	r, err := http.NewRequestWithContext(v.t.Context(), http.MethodGet, testcluster.Issuer+"/api/v1/auth/verify"+query, nil)
	v.must(nil, err)
	r.Header.Set("Authorization", "Bearer "+token)
	answer, err := testcluster.OnlyNode(v.node()).RoundTrip(r)
	v.must(nil, err)
	defer answer.Body.Close()
	return answer.StatusCode, answer.Header
}

func TestGroups(t *testing.T) {
	testcluster.InParallel(t)
	e := &entrance{Cluster: testcluster.StartProvider(t, func(c *node.Config) { c.NoLimits = true })}
	if _, err := e.Leader().Operator().CreateRole(t.Context(), api.RoleRequest{Name: "auditor"}); err != nil {
		t.Fatal(err)
	}

	for name, check := range map[string]func(*visitor){
		"refusal and explanation": checkRefusal, "second factor": checkSecondFactorOfApplication, "claims": checkMappedClaims,
		"no group passes for a role": checkGroupIsNoRole, "rights": checkRightsOverGroups, "offline verifiers": checkLeavingOffline,
		"address of a service's key": checkAddressOfServiceKey,
	} {
		t.Run(name, func(t *testing.T) { check(e.newVisitor(t, wayIn{})) })
	}
}

func checkRefusal(v *visitor) {
	ctx := v.t.Context()
	v.limitToDepartment()
	v.must(v.operator.UpdateUser(ctx, v.name, api.UpdateUserRequest{ProfileChange: api.ProfileChange{FirstName: new("=1+1;@x")}}))
	said, err := v.operator.ExplainAccess(ctx, v.name, v.name, "")
	path := v.team() + " > " + v.department()
	if err != nil || !said.Allowed || fmt.Sprint(said.Paths) != "["+path+"]" {
		v.t.Errorf("a member: %+v, %v", said, err)
	}
	var report bytes.Buffer
	v.must(nil, v.operator.ExportAccessReport(ctx, v.name, &report))
	if _, rows, _ := strings.Cut(report.String(), "\n"); rows != said.UserID+","+v.name+","+v.name+"@example.org,'=1+1;'@x,false,"+path+",0\n" {
		v.t.Errorf("the report is %q", report.String())
	}
	if found, err := v.operator.Users(ctx, client.UserQuery{Group: v.department()}); err != nil || found.Total != 1 {
		v.t.Errorf("the members of the department: %+v, %v", found, err)
	}

	v.leaveTeam()
	b := testcluster.NewBrowser(v.t, v.Cluster).Open(v.authorizeURL()).LogIn(v.name).Shows("You don’t have access to")
	if b.Back != nil {
		v.t.Errorf("the application got %v", b.Back)
	}
	if got := b.Open(v.authorizeURL() + "&prompt=none").Answered("error"); got != "access_denied" {
		v.t.Errorf("without a page: %q", got)
	}
	if said, err = v.operator.ExplainAccess(ctx, v.name, v.name, ""); err != nil || said.Allowed || said.Decision != "not_assigned" || len(said.Claims) > 0 {
		v.t.Errorf("no member: %+v, %v", said, err)
	}
	other := testcluster.Login(v.t, v.node(), v.name).AccessToken
	for query, want := range map[string]int{"": 200, "?application=" + v.name: 403, "?application=nobody": 403} {
		if status, _ := v.forward(other, query); status != want {
			v.t.Errorf("a token without a client at %q: %d", query, status)
		}
	}

	v.moveTeamOut()
	v.must(v.operator.CreateRole(ctx, api.RoleRequest{Name: v.name}))
	v.setRules(api.ClientOptions{AllowedRoles: list(v.name)})
	v.must(v.operator.ReplaceClient(ctx, v.name, api.ReplaceClientRequest{Name: "from a program that knows no rules"}))
	for _, err := range []error{v.operator.DeleteGroup(ctx, v.department()), v.operator.DeleteRole(ctx, v.name)} {
		if client.CodeOf(err) != "conflict" || !strings.Contains(err.Error(), v.name) {
			v.t.Errorf("deleting what a client allows: %v", err)
		}
	}
}

func checkSecondFactorOfApplication(v *visitor) {
	v.setRules(api.ClientOptions{SecondFactor: api.To(true)})
	b := testcluster.NewBrowser(v.t, v.Cluster).Open(v.authorizeURL()).LogIn(v.name).Shows(`id="denied-set-up"`)
	seed, _ := v.addApp()
	code := b.Open(v.authorizeURL()).Submit("code", testcluster.CodeAt(v.t, seed, 1)).Answered("code")
	v.exchanged(v.obtain(v.redeem(code)).AccessToken)
}

func checkMappedClaims(v *visitor) {
	ctx := v.t.Context()
	v.joinTeam()
	setPolicy := func(policy string) {
		v.must(v.operator.UpdateUser(ctx, v.name, api.UpdateUserRequest{ProfileChange: api.ProfileChange{Attributes: &map[string]string{"policy": policy}}}))
	}
	setPolicy("read,ü")
	rules := api.ClientOptions{Claims: api.To(map[string]api.Claim{
		"policy": {From: "attributes.policy"},
		"absent": {From: "attributes.none"},
		"teams":  {From: "groups"},
		"quota":  {Value: "7", Type: "number"},
		"level": {
			When:  []api.ClaimCase{{Role: "admin", Value: "high"}, {Group: v.department(), Value: "middle"}},
			Value: "low",
		},
	})}
	v.setRules(rules)
	tokens := v.session()
	said, err := v.operator.ExplainAccess(ctx, v.name, v.name, "")
	v.must(nil, err)
	decoded := func(token string) map[string]any {
		claims := jwt.MapClaims{}
		_, _, err := jwt.NewParser().ParseUnverified(token, claims)
		v.must(nil, err)
		return claims
	}
	introspect := func() (claims map[string]any) {
		v.send("/oauth2/introspect", "", url.Values{
			"token":         {tokens.AccessToken},
			"client_id":     {v.name},
			"client_secret": {v.secret},
		}, &claims)
		return claims
	}
	var userinfo map[string]any
	v.send("/oauth2/userinfo", tokens.AccessToken, nil, &userinfo)
	one, err := v.operator.Introspect(ctx, tokens.AccessToken)
	v.must(nil, err)
	batch, err := v.operator.IntrospectBatch(ctx, []string{tokens.AccessToken})
	if v.must(nil, err); !one.Active || len(one.Claims) != 4 {
		v.t.Errorf("the Go client reads %+v", one)
	}
	want := fmt.Sprintf("read,ü <nil> [%s %s] 7 middle", v.team(), v.department())
	for name, c := range map[string]map[string]any{
		"access token": decoded(tokens.AccessToken), "ID token": decoded(tokens.IDToken), "userinfo": userinfo, "introspection": introspect(), "explanation": said.Claims["id_token"],
		"Go client": one.Claims, "Go client, batch": batch[0].Claims,
	} {
		if got := strings.TrimSpace(fmt.Sprintln(c["policy"], c["absent"], c["teams"], c["quota"], c["level"])); got != want {
			v.t.Errorf("%s: %s", name, got)
		}
	}
	if _, header := v.forward(tokens.AccessToken, ""); header.Get("X-Auth-Claim-Policy") != "read%2C%C3%BC" || len(header.Values("X-Auth-Claim-Absent")) != 1 {
		v.t.Errorf("a proxy gets %v", header)
	}
	if setPolicy("none"); introspect()["policy"] != "none" {
		v.t.Errorf("after a change: %v", introspect())
	}

	v.must(v.operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "saml-" + v.name,
		Name:          "SAML",
		ClientType:    "public",
		SignIn:        api.SignIn{RedirectURIs: []string{testcluster.Callback}, FirstParty: new(true)},
		SAML:          new(api.SAML),
		ClientOptions: rules,
	}))
	page := v.loginPage().LogIn(v.name).Open(testcluster.AuthnRequest(v.t, "saml-"+v.name, "")).Shows("SAMLResponse").Page
	assertion, err := base64.StdEncoding.DecodeString(html.UnescapeString(testcluster.SAMLResponse.FindStringSubmatch(page)[1]))
	if err != nil || !bytes.Contains(assertion, []byte(`Name="level"`)) || !bytes.Contains(assertion, []byte(">middle<")) {
		v.t.Errorf("the assertion: %s, %v", assertion, err)
	}

	for name, claim := range map[string]api.Claim{
		"sub": {Value: "x"}, "Roles": {From: "groups"}, "a b": {Value: "x"}, "empty": {}, "hash": {From: "password"}, "n": {Value: "x", Type: "number"},
		"case": {When: []api.ClaimCase{{Group: "nobody", Value: "x"}}},
	} {
		_, err := v.operator.PatchClient(ctx, v.name, api.PatchClientRequest{ClientOptions: api.ClientOptions{Claims: api.To(map[string]api.Claim{name: claim})}})
		if client.CodeOf(err) != "validation_error" {
			v.t.Errorf("the claim %s: %v", name, err)
		}
	}
}

func checkGroupIsNoRole(v *visitor) {
	names := []string{"admin", "ſervice", "Sales Team"}
	for _, name := range names {
		v.must(v.operator.CreateGroup(v.t.Context(), api.GroupSpec{Name: api.To(name)}))
	}

	v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{Groups: &names}))
	var userinfo struct{ Groups []string }
	v.send("/oauth2/userinfo", v.obtain(v.grant(iam.GrantPassword, "username", v.name, "password", testcluster.Password, "scope", "openid groups")).AccessToken, nil, &userinfo)

	if want := []string{"auditor", "user", "Sales Team", "group/admin", "group/ſervice"}; !slices.Equal(userinfo.Groups, want) {
		v.t.Errorf("the claim groups is %q", userinfo.Groups)
	}
}

// checkRightsOverGroups gives the visitor scopes through a group, and tries to get more with them.
func checkRightsOverGroups(v *visitor) {
	ctx := v.t.Context()
	v.must(v.operator.CreateRole(ctx, api.RoleRequest{Name: "helpdesk", Scopes: []string{"admin:users", "write:roles"}}))
	v.joinTeam("helpdesk")
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Root"), Roles: list("admin")}))
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Below root"), Parents: list("Root")}))
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Finance")}))

	for name, group := range map[string]string{"boss": "Below root", "clerk": "Finance"} {
		v.must(v.operator.CreateUser(ctx, api.CreateUserRequest{
			Username: name,
			Email:    name + "@example.org",
			Password: testcluster.Password,
			Groups:   []string{group},
		}))
	}

	if found, err := v.operator.Users(ctx, client.UserQuery{Role: "admin", Search: "boss"}); err != nil || found.Total != 1 {
		v.t.Errorf("the holders of admin: %+v, %v", found, err)
	}

	me := v.account()
	failure := func(_ any, err error) error { return err }
	refused := func(attempts map[string]error) {
		for name, err := range attempts {
			if code := client.CodeOf(err); code != "forbidden" && code != "insufficient_scope" {
				v.t.Errorf("%s: %v", name, err)
			}
		}
	}

	v.must(me.ChangeMembers(ctx, v.team(), api.MembersRequest{Add: []string{"clerk"}}))
	refused(map[string]error{
		"joining a foreign group":         failure(me.ChangeMembers(ctx, "Finance", api.MembersRequest{Add: []string{v.name}})),
		"taking over one of its accounts": failure(me.SetPassword(ctx, "clerk", nextPassword)),
		"renaming the own group":          failure(me.PatchGroup(ctx, v.team(), api.GroupSpec{Name: api.To("gitea-admins")})),
		"naming a role like a group":      failure(me.CreateRole(ctx, api.RoleRequest{Name: "finance"})),
	})

	v.must(v.operator.PatchRole(ctx, "helpdesk", api.PatchRoleRequest{Scopes: list("admin:users", "admin:roles")}))
	me = v.account()
	v.must(me.ChangeMembers(ctx, "Finance", api.MembersRequest{Add: []string{v.name}}))
	refused(map[string]error{
		"joining":           failure(me.ChangeMembers(ctx, "Below root", api.MembersRequest{Add: []string{v.name}})),
		"joining as a user": failure(me.UpdateUser(ctx, v.name, api.UpdateUserRequest{Groups: &[]string{"Below root"}})),
		"creating a member": failure(me.CreateUser(ctx, api.CreateUserRequest{
			Username: "puppet",
			Email:    "p@example.org",
			Password: testcluster.Password,
			Groups:   []string{"Root"},
		})),
		"nesting":                failure(me.PatchGroup(ctx, v.team(), api.GroupSpec{Parents: list("Below root")})),
		"adding a role":          failure(me.PatchGroup(ctx, v.team(), api.GroupSpec{Roles: list("admin")})),
		"taking over a member":   failure(me.SetPassword(ctx, "boss", nextPassword)),
		"removing a member":      failure(me.ChangeMembers(ctx, "Below root", api.MembersRequest{Remove: []string{"boss"}})),
		"taking the group apart": failure(me.PatchGroup(ctx, "Below root", api.GroupSpec{Parents: list()})),
		"deleting the group":     me.DeleteGroup(ctx, "Below root"),
	})
}

func checkLeavingOffline(v *visitor) {
	v.limitToDepartment()
	direct := v.session().AccessToken
	exchanged := v.exchanged(testcluster.Login(v.t, v.node(), v.name).AccessToken)
	var receipt api.Effective
	v.must(v.operator.WithReceipt(&receipt).ChangeMembers(v.t.Context(), v.team(), api.MembersRequest{Remove: []string{v.name}}))

	if receipt.Nodes != "3/3" {
		v.t.Errorf("the receipt is %+v", receipt)
	}

	v.must(v.operator.ChangeMembers(v.t.Context(), v.team(), api.MembersRequest{Add: []string{v.name}}))
	later := v.session().AccessToken
	v.moveTeamOut()
	v.must(v.operator.PatchGroup(v.t.Context(), v.team(), api.GroupSpec{Parents: list(v.department())}))
	good := v.session().AccessToken
	claims := jwt.MapClaims{}
	_, _, err := jwt.NewParser().ParseUnverified(good, claims)
	v.must(nil, err)
	tokens, err := verify.Start(v.t.Context(), verify.Config{
		URL:      "http://" + v.node().Config().HTTP,
		Issuer:   fmt.Sprint(claims["iss"]),
		Audience: fmt.Sprint(claims["aud"]),
	})

	v.must(nil, err)
	testwait.Poll(v.t, "a member's token is refused", func() error { _, err := tokens.Verify(good); return err })

	for name, token := range map[string]string{"direct": direct, "exchanged": exchanged, "of a moved group": later} {
		if _, err := tokens.Verify(token); !errors.Is(err, verify.ErrInvalid) {
			v.t.Errorf("%s: %v", name, err)
		}
	}
}

func TestProvidersFillGroups(t *testing.T) {
	testcluster.InParallel(t)
	down, up := twoKeystones(t)
	v := &visitor{t: t}
	ctx, here, there := t.Context(), down.Leader().Operator(), up.Nodes[0].Operator()
	v.must(here.PatchProvider(ctx, "acme", api.ProviderSettings{SyncGroups: api.To(true)}))
	v.must(here.CreateGroup(ctx, api.GroupSpec{Name: api.To("Root"), Roles: list("admin")}))
	up.verified(t, "lena")
	names := []string{"Root", "IT отдел", "IT поддержка"}
	for _, name := range names {
		v.must(there.CreateGroup(ctx, api.GroupSpec{Name: api.To(name)}))
	}

	for want, groups := range map[string][]string{"[IT отдел IT поддержка acme/Root user] [user]": names, "[IT отдел user] [user]": names[1:2]} {
		v.must(there.UpdateUser(ctx, "lena", api.UpdateUserRequest{Groups: &groups}))
		up.between(t, down).Open(testcluster.Issuer + "/login").With("provider-acme").LogIn("lena").Shows(`id="nav-sign-out"`)
		if lena, err := here.User(ctx, "lena"); err != nil || fmt.Sprint(lena.Groups, lena.EffectiveRoles) != want {
			t.Errorf("%v %v, %v: want %s", lena.Groups, lena.EffectiveRoles, err, want)
		}
	}
}

func TestDirectoryFillsGroups(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	n, v := withDirectory(t, d.secure, d.roots).Nodes[0], &visitor{t: t}
	v.must(n.Operator().PatchProvider(t.Context(), "ldap", api.ProviderSettings{SyncGroups: api.To(true)}))
	v.must(n.Client().Login(t.Context(), api.TokenRequest{Username: "lena", Password: "directory-Password-1"}))

	if g, err := n.Operator().Group(t.Context(), "Editors"); err != nil || g.MemberCount != 1 || g.Provider != "ldap" {
		t.Fatalf("%+v, %v", g, err)
	}

	d.leaveGroup(t)
	testwait.Poll(t, "she stays in the group", func() error {
		if lena, err := n.Operator().User(t.Context(), "lena"); err != nil || len(lena.Groups) > 0 {
			return fmt.Errorf("%v, %w", lena.Groups, err)
		}
		return nil
	})
}
