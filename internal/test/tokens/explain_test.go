//go:build system

package tokens_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestExplanationsAgreeWithIntrospection takes a token through every reason for a refusal.
func TestExplanationsAgreeWithIntrospection(t *testing.T) {
	k, ctx, secrets := startKeystone(t), t.Context(), map[string]string{}
	must(k.admin.CreateGroup(ctx, api.GroupSpec{Name: api.To("Finance")}))(t)
	orders := []string{"https://orders.example"}
	for _, r := range []api.CreateClientRequest{
		{ClientID: "shop", Audiences: orders},
		{ClientID: "till", Audiences: orders},
		{ClientID: "orders", Audiences: orders},
		{ClientID: "billing", Audiences: []string{"https://billing.example"}},
		{ClientID: "ledger", Audiences: orders, ClientOptions: api.ClientOptions{AllowedGroups: api.To([]string{"Finance"})}},
		{ClientID: "vault", Audiences: orders, ClientOptions: api.ClientOptions{SecondFactor: api.To(true)}},
		{ClientID: "plain"},
	} {
		r.Name = r.ClientID
		secrets[r.ClientID] = must(k.admin.CreateClient(ctx, r))(t).ClientSecret
	}
	signIn := func(user string) grantAnswer {
		k.CreateUser(user)
		return k.grant(url.Values{
			"grant_type":    {"password"},
			"username":      {user},
			"password":      {testcluster.Password},
			"scope":         {"openid"},
			"client_id":     {"shop"},
			"client_secret": {secrets["shop"]},
		})
	}
	service := func(id string) string {
		return k.grant(url.Values{
			"grant_type":    {"client_credentials"},
			"client_id":     {id},
			"client_secret": {secrets[id]},
		}).AccessToken
	}
	expect := func(token, reader, reason, words string) {
		t.Helper()
		e := must(k.admin.ExplainToken(ctx, api.TokenQuestion{
			Token:    "Authorization: Bearer " + token + "\r\n",
			ClientID: reader,
		}))(t)
		told := must(k.Nodes[0].Client().WithCredentials(reader, secrets[reader]).Introspect(ctx, token))(t)
		if !told.Active {
			latest := must(k.admin.TokenRefusals(ctx, api.RefusalQuery{ClientID: reader}))(t).Checks[0]
			if latest.Reason != reason {
				t.Errorf("recorded as %s, want %s", latest.Reason, reason)
			}
		}
		if e.Reason != reason || e.Active != told.Active || e.Active != (e.Answer != nil) || !strings.Contains(e.Explanation+e.Remedy+strings.Join(e.Notes, " "), words) {
			t.Errorf("got %s: %s %s %v; want %s with %q; introspection says %v", e.Reason, e.Explanation, e.Remedy, e.Notes, reason, words, told.Active)
		}
	}
	ada, revoked, signedOut, disabled, deleted := signIn("ada"), signIn("revoked"), signIn("gone"), signIn("disabled"), signIn("deleted")
	ofTill := service("till")
	expect(ada.AccessToken, "orders", "active", "active until")
	expect(ofTill, "orders", "active", "no scopes")
	expect(ada.AccessToken, "billing", "wrong_audience", `Add "https://billing.example" to the audiences of the client "shop"`)
	expect(ada.AccessToken, "ledger", "not_assigned", "group Finance")
	expect(ada.AccessToken, "vault", "second_factor_unset", "second factor")
	expect(ofTill, "ledger", "service_not_allowed", "a service token, which has no user")
	expect(ada.RefreshToken, "orders", "refresh_token", "access_token")
	expect(ada.IDToken, "orders", "not_an_access_token", "ID token")
	expect("nonsense", "orders", "malformed", "whole token")
	expect(ada.AccessToken[:strings.LastIndex(ada.AccessToken, ".")]+ofTill[strings.LastIndex(ofTill, "."):], "orders", "wrong_signature", "changed")
	other := startKeystone(t)
	other.CreateUser("ada")
	expect(must(other.admin.Login(ctx, api.TokenRequest{
		Username: "ada",
		Password: testcluster.Password,
	}))(t).AccessToken, "orders", "unknown_key", "Another server")

	must(true, k.admin.Revoke(ctx, revoked.AccessToken))(t)
	must(k.admin.EndUserSessions(ctx, "gone"))(t)
	must(k.admin.UpdateUser(ctx, "disabled", api.UpdateUserRequest{IsActive: new(false)}))(t)
	must(true, k.admin.DeleteUser(ctx, "deleted"))(t)
	expect(revoked.AccessToken, "orders", "revoked", "revoked")
	expect(signedOut.AccessToken, "orders", "session_ended", "sign in again")
	expect(disabled.AccessToken, "orders", "user_disabled", "disabled")
	expect(deleted.AccessToken, "orders", "user_deleted", "no longer exists")
	must(k.admin.PatchClient(ctx, "till", api.PatchClientRequest{IsActive: api.To(new(false))}))(t)
	expect(ofTill, "orders", "client_disabled", "till")
	must(k.admin.PatchClient(ctx, "till", api.PatchClientRequest{IsActive: api.To(new(true))}))(t)
	expect(ofTill, "orders", "client_revoked", "till")

	key := must(k.admin.CreateAPIKey(ctx, client.KeyOwner{User: "ada"}, api.APIKeyRequest{Name: "Script"}))(t).Key
	expect(key, "plain", "active", "API key")
	expect(key, "billing", "wrong_audience", "billing")
	expect(key[:10]+secret.NewAPIKey()[10:20]+key[20:], "plain", "malformed", "checksum")
	expect(secret.NewAPIKey(), "plain", "unknown_api_key", "no such API key")

	fresh := service("shop")
	must(k.admin.RevokeAll(ctx, "test"))(t)
	expect(fresh, "orders", "revoked_all", "All tokens were revoked")
	fresh = service("shop")
	k.restartAt(25 * time.Hour)
	expect(fresh, "orders", "expired", "it is now")

	if _, err := k.admin.ExplainToken(ctx, api.TokenQuestion{Token: fresh, ClientID: "nobody"}); !strings.Contains(describe(err), "client_id") {
		t.Errorf("for an unknown client: %v", err)
	}
}
