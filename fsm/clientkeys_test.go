package fsm

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestKeysOutlastAChangeOfSignIn(t *testing.T) {
	change := func(edit func(*iam.Client)) func(*machine) {
		return func(m *machine) {
			app := m.client()
			edit(&app)
			m.do(&UpdateClient{Client: app})
		}
	}

	removeURI := change(func(c *iam.Client) { c.RedirectURIs = c.RedirectURIs[1:] })
	removeGrant := change(func(c *iam.Client) { c.Grants = []string{iam.GrantAuthorizationCode} })
	disable := change(func(c *iam.Client) { c.Active, c.RedirectURIs = false, c.RedirectURIs[1:] })
	enable := change(func(c *iam.Client) { c.Active = true })
	shutOut := change(func(c *iam.Client) { c.AllowedRoles, c.RedirectURIs = []iam.ID{roleAdmin}, c.RedirectURIs[1:] })
	letIn := change(func(c *iam.Client) { c.AllowedRoles = nil })
	revoke := func(m *machine) { m.do(&RevokeIssued{Client: "app"}) }

	type steps []func(*machine)
	for name, c := range map[string]struct {
		steps steps
		works bool
	}{
		"a redirect URI":    {steps{removeURI}, true},
		"two of them":       {steps{removeURI, removeURI}, true},
		"a grant type":      {steps{removeGrant}, true},
		"third-party":       {steps{change(func(c *iam.Client) { c.ThirdParty = true })}, false},
		"also disabled":     {steps{disable, enable}, false},
		"also shut out":     {steps{shutOut, letIn}, false},
		"revoked before":    {steps{revoke, removeURI}, false},
		"revoked afterward": {steps{removeURI, revoke}, false},
	} {
		t.Run(name, func(t *testing.T) {
			m := peopled(t)
			listening(m, func(c *iam.Client) {
				for _, host := range []string{"a", "b"} {
					c.RedirectURIs = append(c.RedirectURIs, "https://"+host+".example"+iam.ProxyCallback)
				}
			})
			m.do(keyForApplication(bob, "app"))
			m.openApp(1)

			for _, step := range c.steps {
				step(m)
			}

			if works := m.lastingKeyWorks(bob); works != c.works {
				t.Errorf("the key works: %t", works)
			}
			m.view(func(r *store.Reader) {
				if len(r.SessionsOfClient("app", 1)) > 0 {
					t.Error("the session goes on")
				}
			})
		})
	}
}
