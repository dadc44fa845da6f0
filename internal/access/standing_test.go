package access_test

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testorg"
)

func TestResetNeedsSetupCodeWhereACodeOpensAClient(t *testing.T) {
	for mode, want := range map[string]bool{iam.PasswordsWithCode: true, iam.PasswordsAlone: false} {
		org := testorg.New(t)
		u := org.User(iam.User{Username: "ada"})
		org.AddAuthenticatorApp(u)
		client := iam.Client{ClientID: "switch"}
		client.Protocol, client.Passwords = iam.ProtocolLDAP, mode
		org.Client(client)
		org.Read(func(m access.Moment) {
			if got := access.ResetNeedsSetupCode(m.State, u); got != want {
				t.Errorf("passwords %s: a reset needs a setup code: %t", mode, got)
			}
			client.Active = false
			if got := access.StandingOf(m, u).NeedsSecondFactor([]iam.Client{client}); got != want {
				t.Errorf("passwords %s: a disabled client counts: %t", mode, got)
			}
		})
	}
}
