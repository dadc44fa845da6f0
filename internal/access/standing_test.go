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

func TestResetNeedsSetupCodeAfterLeavingAGroup(t *testing.T) {
	org := testorg.New(t)
	engineers := org.Group(iam.Group{Name: "Engineers"})
	client := iam.Client{ClientID: "switch"}
	client.Protocol = iam.ProtocolLDAP
	client.Passwords = iam.PasswordsWithCode
	client.AllowedGroups = []iam.ID{engineers.ID}
	org.Client(client)
	for _, c := range []struct {
		group iam.Group
		want  bool
	}{
		{engineers, true},
		{org.Group(iam.Group{Name: "Network", Parents: []iam.ID{engineers.ID}}), true},
		{org.Group(iam.Group{Name: "Sales"}), false},
	} {
		u := org.User(iam.User{Username: "of-" + c.group.Name, Groups: []iam.ID{c.group.ID}})
		org.AddAuthenticatorApp(u)
		u.Groups = nil
		u = org.User(u)
		org.Read(func(m access.Moment) {
			if got := access.ResetNeedsSetupCode(m.State, u); got != c.want {
				t.Errorf("a former member of %s needs a setup code: %t", c.group.Name, got)
			}
		})
	}
}
