//go:build clusters

package sites_test

import (
	"slices"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func keyOf(user string) client.KeyOwner { return client.KeyOwner{User: user} }

// setUpApp gives somebody who is signed in an authenticator app.
func setUpApp(p *place, tokens api.TokenResponse) {
	p.t.Helper()
	person := p.node().Client().WithToken(tokens.AccessToken)
	app := must(person.NewTOTP(p.t.Context()))(p.t)
	must(person.ConfirmTOTP(p.t.Context(), app.ID, api.ConfirmTOTPRequest{Code: must(totp.GenerateCode(app.Secret, time.Now()))(p.t)}))(p.t)
}

// addPasskey has a page make a passkey for somebody who is signed in.
func addPasskey(p *place, tokens api.TokenResponse, key *softkey.Key) error {
	p.t.Helper()
	person := p.node().Client().WithToken(tokens.AccessToken)
	options, err := person.PasskeyOptions(p.t.Context())
	if err != nil {
		return err
	}

	r := api.NewPasskeyRequest{Name: "Phone"}
	if err := json.Unmarshal(must(key.Create(must(json.Marshal(options.PublicKey))(p.t)))(p.t), &r.Credential); err != nil {
		p.t.Fatal(err)
	}
	return second(person.AddPasskey(p.t.Context(), r))
}

// TestRevocationsTravel: whatever the center takes away is pending until a report confirms it, and ends the tokens at the site with
// the next feed, even if it was given back before.
func TestRevocationsTravel(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t), t.Context()
	s := f.startSite("ship7", 1)
	on, off := api.UpdateUserRequest{IsActive: new(true)}, api.UpdateUserRequest{IsActive: new(false)}
	for name, take := range map[string]func(admin *client.Client, user string) error{
		"disabled": func(admin *client.Client, user string) error {
			must(admin.UpdateUser(ctx, user, off))(t)
			return second(f.admin().UpdateUser(ctx, user, on))
		},
		"locked-down": func(admin *client.Client, user string) error {
			must(admin.LockDownUser(ctx, user))(t)
			return second(f.admin().UpdateUser(ctx, user, api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))
		},
		"signed-out":    func(admin *client.Client, user string) error { return second(admin.EndUserSessions(ctx, user)) },
		"new-password":  func(admin *client.Client, user string) error { return second(admin.SetPassword(ctx, user, "")) },
		"factors-reset": func(admin *client.Client, user string) error { return second(admin.ResetUserFactors(ctx, user)) },
		"deleted":       func(admin *client.Client, user string) error { return admin.DeleteUser(ctx, user) },
		"deselected": func(admin *client.Client, user string) error {
			return second(admin.ChangeMembers(ctx, "crew", api.MembersRequest{Remove: []string{user}}))
		},
		"all-revoked": func(admin *client.Client, _ string) error { return second(admin.RevokeAll(ctx, "a leak")) },
	} {
		f.hire(name)
		f.carry(s)
		tokens := must(s.signIn(name))(t)
		var receipt api.Effective
		if err := take(f.admin().WithReceipt(&receipt), name); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if p := receipt.PendingSites; p == nil || p.First[0].Name != "ship7" || !p.Deadline.Equal(s.status().ValidUntil.Add(14*day)) {
			t.Errorf("%s: the receipt has %+v", name, p)
		}
		if !s.active(tokens.AccessToken) {
			t.Errorf("%s: the token has ended without a feed", name)
		}

		f.carry(s)
		if s.active(tokens.AccessToken) || s.refresh(tokens) == nil {
			t.Errorf("%s: the session goes on", name)
		}
		if before, after := f.site(s).PendingRevocations, f.carryBack(s).PendingRevocations; before == 0 || after != 0 {
			t.Errorf("%s: %d pending before the report, and %d after it", name, before, after)
		}
	}

	var receipt api.Effective
	if must(f.admin().WithReceipt(&receipt).LockDownUser(ctx, f.CreateUser("ashore").ID))(t); receipt.PendingSites != nil {
		t.Errorf("for somebody whom no site has: %+v", receipt.PendingSites)
	}
}

func TestApplicationsAtASite(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor"), t.Context()
	must(f.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("officers")}))(t)
	must(f.admin().ChangeMembers(ctx, "officers", api.MembersRequest{Add: []string{"mira"}}))(t)
	rules := api.ClientOptions{
		AllowedGroups: list("officers"),
		AllowedRoles:  list("admin"),
		Claims:        api.To(map[string]api.Claim{"teams": {From: "groups"}}),
	}
	must(f.admin().PatchClient(ctx, "log", api.PatchClientRequest{ClientOptions: rules}))(t)
	atCenter := must(f.admin().RotateSecret(ctx, "log", api.RotateSecretRequest{}))(t).ClientSecret
	s := f.startSite("ship7", 1)
	through := func(p *place, secret, name string) (api.TokenResponse, error) {
		return p.node().Client().Login(ctx, api.TokenRequest{
			Username:     name,
			Password:     testcluster.Password,
			ClientID:     "log",
			ClientSecret: secret,
		})
	}
	refused(t, second(through(s, atCenter, "mira")), "invalid_client")
	atSite := must(s.admin().RotateSecret(ctx, "log", api.RotateSecretRequest{}))(t).ClientSecret
	refused(t, second(through(f.place, atSite, "mira")), "invalid_client")
	refused(t, second(through(s, atSite, "noor")), "may not use")
	refused(t, second(through(s, atSite, "ship7-admin")), "may not use")
	tokens := must(through(s, atSite, "mira"))(t)
	var claims struct {
		Teams []string `json:"teams"`
	}
	if readClaims(t, tokens.AccessToken, &claims); !slices.Equal(claims.Teams, []string{"crew", "officers"}) {
		t.Errorf("the claim is %v", claims.Teams)
	}

	must(f.admin().LockDownClient(ctx, "log"))(t)
	must(f.admin().PatchClient(ctx, "log", api.PatchClientRequest{IsActive: api.To(new(true))}))(t)
	f.carry(s)
	if s.active(tokens.AccessToken) {
		t.Error("a token outlives the lock-down of its client")
	}
	refused(t, second(through(s, atSite, "mira")), "invalid_client")
	atSite = must(s.admin().RotateSecret(ctx, "log", api.RotateSecretRequest{}))(t).ClientSecret
	must(f.admin().PatchClient(ctx, "log", api.PatchClientRequest{Name: api.To("Ship's log")}))(t)
	f.carry(s)
	tokens = must(through(s, atSite, "mira"))(t) // the site's secret outlasts feeds

	must(s.admin().LockDownClient(ctx, "log"))(t)
	f.carry(s)
	refused(t, second(through(s, atSite, "mira")), "invalid_client")
	if s.active(tokens.AccessToken) {
		t.Error("a token outlives the lock-down of its client at the site")
	}
	must(through(s, must(s.admin().RotateSecret(ctx, "log", api.RotateSecretRequest{}))(t).ClientSecret, "mira"))(t)
}

func TestLocalDecisions(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor"), t.Context()
	s := f.startSite("ship7", 1)

	const own, next = "Only-at-sea-41!", "Back-ashore-77!"
	must(s.node().Client().WithToken(must(s.signIn("mira"))(t).AccessToken).ChangePassword(ctx, testcluster.Password, own))(t)
	must(f.admin().UpdateUser(ctx, "mira", api.UpdateUserRequest{Email: new("mira@sea.example")}))(t)
	f.carry(s)
	f.carryBack(s)
	must(s.signInWith("mira", own))(t)
	refused(t, second(s.signIn("mira")), "invalid_grant")
	refused(t, second(f.signInWith("mira", own)), "invalid_grant")
	must(f.admin().SetPassword(ctx, "mira", next))(t)
	f.carry(s)
	must(s.signInWith("mira", next))(t)
	refused(t, second(s.signInWith("mira", own)), "invalid_grant")

	tokens := must(s.signIn("noor"))(t)
	refused(t, second(s.admin().UpdateUser(ctx, "noor", api.UpdateUserRequest{IsActive: new(false)})), "block them")
	must(s.admin().BlockUser(ctx, "noor", "lost phone"))(t)
	for _, change := range []api.MembersRequest{{Remove: []string{"noor"}}, {Add: []string{"noor"}}} {
		must(f.admin().ChangeMembers(ctx, "crew", change))(t)
		f.carry(s)
	}
	refused(t, second(s.signIn("noor")), "blocked at this site")
	if blocks := f.carryBack(s).Blocks; s.active(tokens.AccessToken) || len(blocks) != 1 || blocks[0].Username != "noor" || blocks[0].Reason != "lost phone" || !f.user("noor").IsActive {
		t.Errorf("the center sees %+v", blocks)
	}
	must(s.admin().UnblockUser(ctx, "noor"))(t)
	must(s.signIn("noor"))(t)
	refused(t, second(s.admin().BlockUser(ctx, "ship7-admin", "")), "last active administrator")
}

func TestSecondFactorsAtASite(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor", "pia"), t.Context()
	s := f.startSite("ship7", 1)
	atCenter := must(f.signIn("mira"))(t)
	refused(t, addPasskey(f.place, atCenter, &softkey.Key{Origin: "https://ship7.auth.example.com"}), "passkey")
	refused(t, addPasskey(s, must(s.signIn("mira"))(t), &softkey.Key{Origin: "https://ship7.auth.example.com"}), "on your organization's central account page")
	if err := addPasskey(f.place, atCenter, &softkey.Key{Origin: "https://www.auth.example.com"}); err != nil {
		t.Fatal(err)
	}
	weak := must(s.signIn("noor"))(t)
	setUpApp(f.place, must(f.signIn("noor"))(t))
	setUpApp(s, must(s.signIn("pia"))(t))
	f.carry(s)
	refused(t, second(s.signIn("mira")), "second_factor_required")
	refused(t, second(s.signIn("noor")), "second_factor_unset")
	refused(t, second(s.signIn("pia")), "second_factor_required")

	person := s.node().Client().WithToken(weak.AccessToken)
	app := must(person.NewTOTP(ctx))(t)
	refused(t, second(person.ConfirmTOTP(ctx, app.ID, api.ConfirmTOTPRequest{Code: must(totp.GenerateCode(app.Secret, time.Now()))(t)})), "setup_code")

	for _, name := range []string{"mira", "pia"} {
		must(f.admin().ResetUserFactors(ctx, name))(t)
		f.carry(s)
		must(s.signIn(name))(t)
	}
}

func TestRestores(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor", "pia"), t.Context()
	s := f.startSite("ship7", 1)
	ofCenter, ofSite := f.backup(), s.backup()
	f.setActive("mira", false)
	if err := f.admin().DeleteUser(ctx, "noor"); err != nil {
		t.Fatal(err)
	}
	must(f.admin().RotateFeedKey(ctx))(t)
	f.carry(s)
	tokens := must(s.signIn("pia"))(t)

	restoredAt := func() time.Time { return must(f.admin().ExposedPeople(t.Context(), "ship7", ""))(t).RestoredAt }
	before := restoredAt()
	f.restore(ofCenter)
	if !before.IsZero() || restoredAt().IsZero() {
		t.Error("the list of exposed people does not tell whether a restore may have shortened it")
	}
	refused(t, second(f.admin().SiteFeed(ctx, "ship7")), "keystone site resume ship7")
	must(f.admin().ResumeSite(ctx, "ship7"))(t)
	f.hire("newcomer")
	file := f.feed(s)
	refused(t, second(s.take(file.Content)), "was not signed with the key that this site trusts. It comes from another cluster, or from before the main cluster changed its key")
	must(s.admin().ImportFeed(ctx, api.FeedRequest{
		Content:     file.Content,
		Fingerprint: file.Fingerprint,
		Offline:     true,
	}))(t)
	refused(t, second(s.signIn("mira")), "blocked")
	refused(t, second(s.signIn("noor")), "blocked")
	must(s.signIn("pia"))(t)
	must(s.signIn("newcomer"))(t)
	if seen := f.carryBack(s); s.active(tokens.AccessToken) || len(seen.Blocks) != 2 || !seen.Blocks[0].Review || seen.AuditForks+seen.AuditGaps != 0 {
		t.Errorf("a token outlives the epoch, or the center sees %+v", seen)
	}

	s.restore(ofSite)
	if status := s.status(); !status.Restored || !status.ValidUntil.Before(file.ValidUntil) {
		t.Errorf("after its restore the site is %+v", status)
	}
	f.carry(s)
	seen, events := f.carryBack(s), must(f.admin().SiteEvents(ctx, "ship7", ""))(t).Events
	fork := slices.IndexFunc(events, func(e api.SiteEvent) bool { return e.Break == "fork" })
	if s.status().Restored || seen.AuditForks != 1 || seen.AuditGaps != 0 || fork < 0 || events[fork].Type != "audit.sequence_skipped" {
		t.Errorf("the center sees %+v, with a fork at %d", seen, fork)
	}
}
