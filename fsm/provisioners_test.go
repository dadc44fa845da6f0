package fsm

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// scopeOfSCIM returns the ID of admin:users.
func (c *company) scopeOfSCIM() iam.ID {
	var scope iam.Scope
	c.view(func(r *store.Reader) { scope, _ = r.ScopeByName(iam.ScopeAdminUsers) })
	if scope.ID.IsZero() {
		scope = iam.Scope{ID: id('p', 5), Name: iam.ScopeAdminUsers}
		c.do(&PutScope{Scope: scope})
	}
	return scope.ID
}

func (c *company) addDirectory(n int, name string) iam.Client {
	client := program(n, name)
	client.SecretDigest, client.Scopes = digest(n), []iam.ID{c.scopeOfSCIM()}
	c.do(&CreateClient{Client: client})
	return client
}

func (c *company) provision(actor string, l iam.Link) {
	u := c.userOf(l.User)
	u.DirectoryName = u.Username
	c.doAs(actor, &UpdateUser{User: u, Source: iam.SourceSCIM})
}

// wantLimitsFromNow checks that nothing ends at once, and that all three limits run.
func (c *company) wantLimitsFromNow(l iam.Link) {
	c.t.Helper()
	began := c.now
	c.want(l, allWork)

	c.now = began.Add(12 * time.Hour)
	c.want(l, "key site")

	c.now = began.Add(30 * oneDay)
	c.want(l, "site")

	c.now = began.Add(180 * oneDay)
	c.want(l, "")
}

func TestLimitsBeginWhenTheDirectoryStops(t *testing.T) {
	changed := func(edit func(*iam.Client)) func(iam.Client) Command {
		return func(client iam.Client) Command {
			edit(&client)
			return &UpdateClient{Client: client}
		}
	}

	for name, stop := range map[string]func(iam.Client) Command{
		"deleted":           func(client iam.Client) Command { return &DeleteClient{ID: client.ID} },
		"locked down":       func(client iam.Client) Command { return &LockDownClient{ID: client.ID} },
		"disabled":          changed(func(client *iam.Client) { client.Active = false }),
		"without its scope": changed(func(client *iam.Client) { client.Scopes = nil }),
		"without its grant": changed(func(client *iam.Client) { client.Grants = []string{iam.GrantPassword} }),
	} {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t, Version())
			entra, okta := c.addDirectory(2, "entra"), c.addDirectory(3, "okta")
			fromEntra, fromOkta := c.hire(3, ourTenant), c.hire(4, ourTenant)
			c.provision(entra.ClientID, fromEntra)
			c.provision(okta.ClientID, fromOkta)

			c.now = c.now.Add(40 * oneDay)
			c.do(stop(entra))
			c.wantLimitsFromNow(fromEntra)
			c.want(fromOkta, allWork)
		})
	}
}

func TestADirectoryGoesOn(t *testing.T) {
	for name, routine := range map[string]func(*company, iam.Client, iam.Link){
		"disabled for a while": func(c *company, entra iam.Client, _ iam.Link) {
			paused := entra
			paused.Active = false
			c.do(&UpdateClient{Client: paused})
			c.do(&UpdateClient{Client: entra})
		},
		"created again under its name": func(c *company, entra iam.Client, _ iam.Link) {
			c.do(&DeleteClient{ID: entra.ID})
			c.addDirectory(3, "entra")
		},
		"replaced": func(c *company, entra iam.Client, l iam.Link) {
			c.provision(c.addDirectory(3, "successor").ClientID, l)
			c.do(&DeleteClient{ID: entra.ID})
		},
		"after a change by hand": func(c *company, _ iam.Client, l iam.Link) {
			c.provision(bob.String(), l)
			c.do(&DeleteUser{ID: bob})
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t, Version())
			entra, l := c.addDirectory(2, "entra"), c.hire(3, ourTenant)
			c.provision(entra.ClientID, l)

			routine(c, entra, l)
			c.now = c.now.Add(200 * oneDay)
			c.want(l, allWork)
		})
	}
}

func TestAPersonProvisionsWhileTheyMay(t *testing.T) {
	c := newCompany(t, Version())
	role := iam.Role{ID: id('r', 9), Name: "provisioners", Scopes: []iam.ID{c.scopeOfSCIM()}}
	c.do(&PutRole{Role: role})
	kim := person(7, "kim", role.ID)
	c.do(&CreateUser{User: kim})

	l := c.hire(3, ourTenant)
	c.provision(kim.ID.String(), l)
	c.now = c.now.Add(40 * oneDay)
	c.want(l, allWork)

	role.Scopes = nil
	c.do(&PutRole{Role: role})
	c.wantLimitsFromNow(l)
}

func TestAccountsFromBeforeTheRecord(t *testing.T) {
	t.Run("upgrade", func(t *testing.T) { testAccountsFromBeforeTheRecord(t, OldestVersion) })
	t.Run("restore", func(t *testing.T) { testAccountsFromBeforeTheRecord(t, Version()) })
}

func testAccountsFromBeforeTheRecord(t *testing.T, next uint64) {
	upgraded := func(t *testing.T) (c *company, entra, script iam.Client, quiet, changed iam.Link) {
		c = newCompany(t, uint64(iam.ProvisionersAreRecorded)-1)
		entra, script = c.addDirectory(2, "entra"), c.addDirectory(3, "script")
		quiet, changed = c.hire(3, ourTenant), c.hire(4, ourTenant)
		c.provision(entra.ClientID, quiet)
		c.provision(entra.ClientID, changed)

		c.do(&Activate{Version: next})
		c.do(&InheritAccounts{Provider: c.p.ID})
		c.do(&ConfirmSignIn{Link: quiet})
		c.now = c.now.Add(40 * oneDay)
		c.want(quiet, allWork)
		return c, entra, script, quiet, changed
	}

	t.Run("another client does not stand in for the directory", func(t *testing.T) {
		c, entra, _, quiet, _ := upgraded(t)
		c.do(&DeleteClient{ID: entra.ID})
		c.want(quiet, allWork)

		c.now = c.now.Add(30 * oneDay)
		c.want(quiet, "site")
	})

	t.Run("one change shows which client is the directory", func(t *testing.T) {
		c, entra, script, quiet, changed := upgraded(t)
		c.do(&DeleteClient{ID: script.ID})
		c.provision(entra.ClientID, changed)

		c.now = c.now.Add(200 * oneDay)
		c.want(quiet, allWork)
	})
}
