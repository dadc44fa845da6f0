package login_test

import (
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/test/testlogin"
)

// signUpAt returns the account that a provider creates for the owner of ada@example.org. A user named ada has been
// deleted.
func signUpAt(t *testing.T, p iam.Provider, registration iam.Registration) iam.User {
	s, people := testlogin.New(t)
	people.Settings = func() iam.Settings {
		settings := testlogin.Settings()
		settings.Registration = registration
		return settings
	}

	former := iam.User{ID: iam.NewID(), Username: "ada", PasswordHash: iam.UnusableHash}
	s.Must(t, &fsm.CreateUser{User: former})
	s.Must(t, &fsm.DeleteUser{ID: former.ID})

	p.ID, p.Name, p.Title, p.ClientID, p.SignUp = iam.NewID(), "idp", "IdP", "x", true
	s.Must(t, &fsm.PutProvider{Provider: p})

	link := iam.Link{Provider: p.ID, Subject: "7"}
	u, err := people.SignUp(t.Context(), fsm.Origin{}, login.SignUp{Link: link, Email: "ada@example.org"})
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func TestOpenProvidersCreateOutsiders(t *testing.T) {
	const google, ours = "https://accounts.google.com", "72f988bf-86f1-41af-91ab-2d7cd011db47"
	at := func(kind iam.ProviderKind, issuer string, organizations ...string) iam.Provider {
		return iam.Provider{Kind: kind, Issuer: issuer, Organizations: organizations}
	}
	microsoft := func(tenant string, listed ...string) iam.Provider {
		return at(iam.ProviderMicrosoft, iam.MicrosoftIssuer(tenant), listed...)
	}

	for name, c := range map[string]struct {
		provider iam.Provider
		isOpen   bool
	}{
		"Google":                     {at(iam.ProviderGoogle, google), true},
		"Google as OpenID Connect":   {at(iam.ProviderOIDC, google), true},
		"GitHub":                     {at(iam.ProviderGitHub, "https://github.com"), true},
		"gitlab.com":                 {at(iam.ProviderGitLab, "https://gitlab.com"), true},
		"all tenants":                {microsoft("common"), true},
		"the personal tenant":        {microsoft(iam.MicrosoftPersonalTenant), true},
		"the personal tenant listed": {microsoft("common", ours, iam.MicrosoftPersonalTenant), true},
		"our Workspace":              {at(iam.ProviderGoogle, google, "example.org"), false},
		"our tenant":                 {microsoft(ours), false},
		"our tenant and its guests":  {microsoft(ours, ours, iam.MicrosoftPersonalTenant), false},
		"our GitLab":                 {at(iam.ProviderGitLab, "https://git.example.org"), false},
		"our own provider":           {at(iam.ProviderOIDC, "https://login.example.org"), false},
	} {
		t.Run(name, func(t *testing.T) {
			for _, registration := range iam.Registrations {
				want := c.isOpen && registration == iam.RegistrationOff
				u := signUpAt(t, c.provider, registration)
				if getsFormerName := u.Username == "ada"; u.Outsider != want || getsFormerName == want {
					t.Errorf("registration %s: %s is an outsider: %t", registration, u.Username, u.Outsider)
				}
			}
		})
	}
}
