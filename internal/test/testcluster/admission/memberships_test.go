//go:build clusters

package admission_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestProviderGroupsEndWithTheProvider(t *testing.T) {
	testcluster.InParallel(t)
	down, up := twoKeystones(t)
	v := &visitor{t: t}
	ctx, here, there := t.Context(), down.Leader().Operator(), up.Nodes[0].Operator()
	v.must(here.PatchProvider(ctx, "acme", api.ProviderSettings{SyncGroups: api.To(true)}))
	v.must(here.CreateRole(ctx, api.RoleRequest{Name: "payer"}))
	v.must(here.CreateGroup(ctx, api.GroupSpec{
		Name:       api.To("Finance"),
		Roles:      list("payer"),
		Provider:   api.To("acme"),
		ExternalID: api.To("Finance"),
	}))

	up.verified(t, "lena")
	v.must(there.CreateGroup(ctx, api.GroupSpec{Name: api.To("Finance")}))
	v.must(there.ChangeMembers(ctx, "Finance", api.MembersRequest{Add: []string{"lena"}}))
	up.between(t, down).Open(testcluster.Issuer + "/login").With("provider-acme").LogIn("lena").Shows(`id="nav-sign-out"`)
	v.must(here.UpdateUser(ctx, "lena", api.UpdateUserRequest{Owner: new("local")})) // or she could have no password
	const password = "her-own-Password-2030"
	v.must(here.SetPassword(ctx, "lena", password))
	want := func(roles, state string) {
		t.Helper()
		tokens, err := down.Leader().Client().Login(ctx, api.TokenRequest{Username: "lena", Password: password})
		v.must(nil, err)
		lena, err := here.User(ctx, "lena")
		v.must(nil, err)
		got := ""
		for _, m := range lena.Memberships {
			if m.Group == "Finance" {
				got = fmt.Sprint(m.Source, " ", m.Provider, " ", m.State)
			}
		}

		if inToken := fmt.Sprint(unverifiedClaims(t, tokens.AccessToken)["roles"]); inToken != roles || got != state {
			t.Errorf("her token has the roles %s, want %s; the membership is %q, want %q", inToken, roles, got, state)
		}
	}

	want("[payer user]", "provider acme active")
	v.must(here.PatchProvider(ctx, "acme", api.ProviderSettings{Enabled: api.To(false)}))
	want("[user]", "provider acme provider_disabled")
	v.must(here.PatchProvider(ctx, "acme", api.ProviderSettings{Enabled: api.To(true)}))
	want("[payer user]", "provider acme active")
	v.must(here.ResetUserFactors(ctx, "lena"))
	want("[user]", "")
}

func TestTimedMembership(t *testing.T) {
	testcluster.InParallel(t)
	e := &entrance{Cluster: testcluster.StartProvider(t, func(c *node.Config) { c.NoLimits = true })}
	if _, err := e.Leader().Operator().CreateRole(t.Context(), api.RoleRequest{Name: "auditor"}); err != nil {
		t.Fatal(err)
	}
	v, ctx := e.newVisitor(t, wayIn{}), t.Context()
	v.limitToDepartment()
	until := func(end time.Time) error {
		_, err := v.operator.ChangeMembers(ctx, v.team(), api.MembersRequest{Add: []string{v.name}, Until: &end})
		return err
	}
	for _, end := range []time.Time{time.Now().Add(-time.Minute), time.Unix(0, 0), time.Date(9999, 6, 1, 0, 0, 0, 0, time.UTC)} {
		if err := until(end); client.CodeOf(err) != "validation_error" {
			t.Errorf("until %s: %v", end, err)
		}
	}
	end := time.Now().Add(2 * time.Minute).Truncate(time.Second)
	v.must(nil, until(end))
	tokens := v.obtain(v.redeem(testcluster.NewBrowser(t, v.Cluster).Open(v.authorizeURL()).LogIn(v.name).Answered("code")))
	for name, raw := range map[string]string{"access token": tokens.AccessToken, "ID token": tokens.IDToken} {
		if exp := unverifiedClaims(t, raw)["exp"]; exp != float64(end.Unix()) {
			t.Errorf("the %s expires at %v, want %d", name, exp, end.Unix())
		}
	}

	v.must(nil, until(time.Now().Add(4*time.Second)))
	testwait.Poll(t, "the leader removes the membership", func() error {
		if part, err := v.operator.GroupMembers(ctx, v.team(), client.ListQuery{}); err != nil || len(part.Members) > 0 {
			return fmt.Errorf("%+v, %w", part, err)
		}
		return nil
	})
	v.must(v.operator.ChangeMembers(ctx, v.team(), api.MembersRequest{Add: []string{v.name}}))
	if v.grant("refresh_token", "refresh_token", tokens.RefreshToken)() {
		t.Error("the session came back with the membership")
	}
}

func TestSAMLSessionEndsWithAccountOrMembership(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	v, ctx, operator := &visitor{t: t}, t.Context(), c.Leader().Operator()
	c.CreateUser("alice")
	testcluster.RegisterSAML(t, c, api.SAML{}, true)
	v.must(operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Editors")}))
	b := testcluster.NewBrowser(t, c)
	b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, "")).LogIn("alice")
	wantEnd := func(end time.Time) {
		t.Helper()
		response := b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, "")).Asserted(c)
		for path, attribute := range map[string]string{"AuthnStatement": "SessionNotOnOrAfter", "Conditions": "NotOnOrAfter"} {
			at, err := time.Parse(time.RFC3339, response.FindElement("./Assertion/"+path).SelectAttrValue(attribute, ""))
			if err != nil || !at.Equal(end) {
				t.Errorf("%s is %s, want %s (%v)", attribute, at, end, err)
			}
		}
	}

	end := time.Now().Add(2 * time.Minute).Truncate(time.Second)
	v.must(operator.UpdateUser(ctx, "alice", api.UpdateUserRequest{ExpiresAt: api.To(&end)}))
	wantEnd(end)
	sooner := end.Add(-time.Minute)
	v.must(operator.ChangeMembers(ctx, "Editors", api.MembersRequest{Add: []string{"alice"}, Until: &sooner}))
	wantEnd(sooner)
}

func TestNobodyProlongsTheirOwnMembership(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.Start(t, 1)
	v, ctx, operator := &visitor{t: t}, t.Context(), c.Leader().Operator()
	c.CreateUser("root", "admin")
	c.CreateUser("ada", "admin")
	end := time.Now().Add(time.Hour)
	ends := func(at *time.Time) api.UpdateUserRequest {
		return api.UpdateUserRequest{RoleEnds: &map[string]*time.Time{"admin": at}}
	}

	v.must(operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("On-call")}))
	testwait.Poll(t, "the cluster can store an end", func() error { _, err := operator.UpdateUser(ctx, "ada", ends(&end)); return err })
	v.must(operator.ChangeMembers(ctx, "On-call", api.MembersRequest{Add: []string{"ada"}, Until: &end}))
	tokens, err := c.Leader().Client().Login(ctx, api.TokenRequest{Username: "ada", Password: testcluster.Password})
	v.must(nil, err)
	ada := c.Leader().Client().WithToken(tokens.AccessToken)
	_, role := ada.UpdateUser(ctx, "ada", ends(nil))
	_, group := ada.ChangeMembers(ctx, "On-call", api.MembersRequest{Add: []string{"ada"}, Permanent: true})
	for _, err := range []error{role, group} {
		if client.CodeOf(err) != "forbidden" || !strings.Contains(err.Error(), "your own account") {
			t.Errorf("she prolongs it: %v", err)
		}
	}

	v.must(ada.UpdateUser(ctx, "ada", ends(new(end.Add(-time.Minute)))))
}

func unverifiedClaims(t *testing.T, raw string) jwt.MapClaims {
	t.Helper()
	claims := jwt.MapClaims{}
	if _, _, err := jwt.NewParser().ParseUnverified(raw, claims); err != nil {
		t.Fatal(err)
	}
	return claims
}
