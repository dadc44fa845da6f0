package federation_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
)

func asUsual(*upstream)        {}
func withoutScope(u *upstream) { u.scopes = []string{"openid"} }
func withoutList(u *upstream)  { u.scopes = nil }
func asKeycloak(u *upstream)   { u.signInPath = "/realms/acme/protocol/openid-connect/auth" }

func TestRequestForARefreshToken(t *testing.T) {
	first := federation.Trip{Offline: true}
	second := federation.Trip{Offline: true, Second: true}
	freshFirst := federation.Trip{Offline: true, Fresh: true, Computer: federation.SharedComputer}
	freshSecond := federation.Trip{Offline: true, Fresh: true, Computer: federation.SharedComputer, Second: true}
	afterRefusal := federation.Trip{Fresh: true, Computer: federation.SharedComputer, Second: true}

	for i, c := range []struct {
		kind        iam.ProviderKind
		discovery   func(*upstream)
		trip        federation.Trip
		want        string // whether the scope is there, access_type, prompt and max_age
		secondHelps bool
	}{
		{iam.ProviderOIDC, asUsual, federation.Trip{}, "false|||", false},
		{iam.ProviderOIDC, asUsual, first, "true|||", true},
		{iam.ProviderOIDC, asUsual, freshSecond, "true||login consent|0", false},
		{iam.ProviderOIDC, withoutScope, first, "false|||", false},
		{iam.ProviderOIDC, withoutList, first, "false|||", false},
		{iam.ProviderOIDC, asKeycloak, first, "false|||", true},
		{iam.ProviderOIDC, asKeycloak, second, "true|||", false},
		{iam.ProviderOIDC, asKeycloak, freshFirst, "false||login|0", true},
		{iam.ProviderOIDC, asKeycloak, freshSecond, "true|||", false},
		{iam.ProviderOIDC, asKeycloak, afterRefusal, "false|||", false},
		{iam.ProviderMicrosoft, asUsual, first, "true|||", false},
		{iam.ProviderGitLab, withoutScope, first, "false|||", false},
		{iam.ProviderGoogle, withoutScope, first, "false|offline||", true},
		{iam.ProviderGoogle, withoutScope, second, "false|offline|consent|", false},
	} {
		u := newUpstream(t)
		c.discovery(u)
		p := u.provider(c.kind)

		trip := c.trip.Again()
		trip.Began = iam.Now()
		to, err := u.Depart(t.Context(), p, trip, callback, "state")
		at, _ := url.Parse(to.Address)
		q := at.Query()

		hasScope := strings.Contains(q.Get("scope"), "offline_access")
		got := fmt.Sprintf("%t|%s|%s|%s", hasScope, q.Get("access_type"), q.Get("prompt"), q.Get("max_age"))
		if err != nil || got != c.want {
			t.Errorf("row %d: %s, %v; want %s", i, got, err, c.want)
		}

		person, err := u.identifyAfter(t, p, trip, jwt.MapClaims{"auth_time": time.Now().Unix()})
		if err != nil || person.SecondTripHelps != c.secondHelps {
			t.Errorf("row %d: a second trip helps: %t, %v", i, person.SecondTripHelps, err)
		}

		_, err = u.Identify(t.Context(), p, trip, callback, federation.Answer{Issuer: u.URL, Error: "invalid_scope"})
		if errors.Is(err, federation.ErrOfflineRefused) != hasScope {
			t.Errorf("row %d: a refused scope gives %v", i, err)
		}
	}
}

func TestSecondTripAcceptsNoEarlierSession(t *testing.T) {
	u := newUpstream(t)
	asKeycloak(u)

	trip := u.NewTrip(true, federation.SharedComputer).Again()
	trip.Offline = true
	trip.Second = true

	earlier := jwt.MapClaims{"auth_time": time.Now().Add(-time.Hour).Unix()}
	_, err := u.identifyAfter(t, u.provider(iam.ProviderOIDC), trip, earlier)
	if !errors.Is(err, federation.ErrUnproven) {
		t.Errorf("the last person's session gives %v", err)
	}
}

func TestProviderWithoutTheOfflineScope(t *testing.T) {
	u := newUpstream(t)
	withoutScope(u)
	p := u.provider(iam.ProviderOIDC)
	p.Recheck = new(true)

	if u.signInOffline(t, p, "42", `"refresh_token": "ends with the session"`).SealedToken != nil {
		t.Error("a token without offline access is kept")
	}

	u.instead["/token"] = answerWith(http.StatusBadRequest, `{"error": "invalid_grant"}`)
	report := u.TestUnsaved(t.Context(), p, callback)
	saysSo := slices.ContainsFunc(report.Steps, func(s federation.Step) bool { return s.Name == "offline_access" })
	if !saysSo || report.Problem() != nil {
		t.Errorf("the test reports %+v", report.Steps)
	}
}

func TestWhichTokensSpareTheSecondTrip(t *testing.T) {
	for _, c := range []struct {
		name      string
		discovery func(*upstream)
		expiresIn int
		age       time.Duration
		clientID  string
		want      bool
	}{
		{"a token in use", asKeycloak, 0, time.Hour, "keystone", true},
		{"an idle token", asKeycloak, 0, 48 * time.Hour, "keystone", false},
		{"a token with a fixed end", asKeycloak, 86400, time.Hour, "keystone", false},
		{"a token for another client", asKeycloak, 0, time.Hour, "other", false},
		{"an old token elsewhere", asUsual, 86400, 48 * time.Hour, "keystone", true},
	} {
		u := newUpstream(t)
		c.discovery(u)
		p := u.provider(iam.ProviderOIDC)

		fields := fmt.Sprintf(`"refresh_token": "t", "scope": "offline_access", "refresh_expires_in": %d`, c.expiresIn)
		sealed := u.signInOffline(t, p, "42", fields).SealedToken
		token := iam.ProviderToken{Sealed: sealed, StoredAt: iam.Now().Add(-c.age)}

		p.ClientID = c.clientID
		if got := u.MayRelyOn(t.Context(), p, "42", token); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}
