package login_test

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/store"
)

func (m *miraAtAcme) account() iam.User {
	u, err := m.people.UserByID(m.id)
	m.must(err)
	return u
}

// create adds an account with oldAddress, unconfirmed and with a password unless change says otherwise.
func (m *miraAtAcme) create(holder iam.Holder, change func(*iam.User)) {
	u := iam.User{ID: iam.NewID(), Username: "somebody", Email: oldAddress, PasswordHash: "hash", Active: true}
	u.Holder = holder
	if change != nil {
		change(&u)
	}

	m.Must(m.t, &fsm.CreateUser{User: u})
	m.id = u.ID
}

func TestUnconfirmedAddressYieldsToItsProvider(t *testing.T) {
	typed := func(change func(*iam.User)) func(*miraAtAcme) {
		return func(m *miraAtAcme) { m.create(iam.HolderRegistrant, change) }
	}
	imported := func(m *miraAtAcme) {
		u := iam.User{ID: iam.NewID(), Username: "old", Email: oldAddress, PasswordHash: "hash", Active: true}
		row := fsm.ImportedUser{User: u, Hash: make([]byte, sha256.Size)}
		m.Must(m.t, &fsm.ImportBatch{Source: "old", Cursor: "end", OnConflict: iam.ConflictSkip, Users: []fsm.ImportedUser{row}})
		m.id = u.ID
	}
	enteredByRival := func(m *miraAtAcme) {
		rival := m.addOrganization("rival", iam.ID{})
		m.create(iam.HolderEntered, func(u *iam.User) { u.Organization = rival })
	}
	vouched := func(m *miraAtAcme) { m.create(iam.HolderVouched, nil) }
	inAYear := iam.Now().Add(365 * 24 * time.Hour)

	for name, c := range map[string]struct {
		ofOrganization bool // the provider
		create         func(*miraAtAcme)
		want           string
	}{
		"a visitor at a customer":    {true, typed(func(u *iam.User) { u.Outsider = true }), "yields"},
		"a registrant at a customer": {true, typed(nil), "yields"},
		"another customer's":         {true, enteredByRival, "yields"},
		"an outsider":                {false, typed(func(u *iam.User) { u.Outsider = true }), "yields"},
		"an account with an end":     {false, typed(func(u *iam.User) { u.ExpiresAt = inAYear }), "yields"},
		"a disabled registrant":      {false, typed(func(u *iam.User) { u.Active = false }), "yields"},
		"one who had to confirm":     {true, typed(func(u *iam.User) { u.MustConfirm = true }), "yields and is disabled"},

		"an early registrant":        {false, typed(nil), "is taken"},
		"an administrator's":         {false, vouched, "is taken"},
		"a confirmed one outside":    {true, typed(func(u *iam.User) { u.Verified = true }), "is left outside"},
		"an administrator's outside": {true, vouched, "is left outside"},
		"an imported one outside":    {true, imported, "is left outside"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMiraAtAcme(t)
			c.create(m)
			m.addDomain("example.org")
			if c.ofOrganization {
				m.addOrganization("acme", m.acme.ID)
			}

			was := m.account()
			i := federation.Identity{Subject: "7", Email: oldAddress}
			m.must(m.people.ReleaseAddressForIdentity(t.Context(), m.acme, i))
			m.must(m.people.CheckNotLeftOutside(fsm.Origin{}, m.acme, i))
			if m.account().Email != oldAddress {
				t.Fatal("an address that the provider has not confirmed is enough")
			}

			i.Verified = true
			m.must(m.people.ReleaseAddressForIdentity(t.Context(), m.acme, i))
			refusal := m.people.CheckNotLeftOutside(fsm.Origin{}, m.acme, i)

			got := "stays"
			switch opened, _ := m.arrives(i); {
			case opened == m.id:
				got = "is taken"
			case iam.CauseOf(refusal) == iam.CauseOutsideOrganization:
				got = "is left outside"
			case m.account().Email == "":
				got = "yields"
				if was.Active && !m.account().Active {
					got += " and is disabled"
				}
				m.signUp()
			}
			if got != c.want {
				t.Errorf("the account %s, want: %s", got, c.want)
			}
		})
	}
}

func TestUnconfirmedAddressYieldsToSCIM(t *testing.T) {
	for _, hasDomain := range []bool{true, false} {
		m := newMiraAtAcme(t)
		m.create(iam.HolderRegistrant, func(u *iam.User) { u.Outsider = true })
		if hasDomain {
			m.addDomain("example.org")
		}

		person := accounts.Provisioned{By: everything.Permissions, DirectoryName: "mira", Email: oldAddress, Active: true}
		_, _, err := accounts.New(m.people).Provision(t.Context(), fsm.Origin{}, person)
		if (err == nil) != hasDomain {
			t.Errorf("with a domain (%t): %v", hasDomain, err)
		}
	}
}

func TestWhoGetsAPasswordInAProvidersDomain(t *testing.T) {
	nothing := func(*miraAtAcme) {}
	for name, c := range map[string]struct {
		change func(*miraAtAcme)
		gets   bool
	}{
		"an invited person": {nothing, false},
		"with the provider disabled": {func(m *miraAtAcme) {
			m.acme.Disabled = true
			m.Must(m.t, &fsm.PutProvider{Provider: m.acme})
		}, false},

		"an administrator":         {func(m *miraAtAcme) { m.edit(func(u *iam.User) { u.Superuser = true }) }, true},
		"in a subdomain":           {func(m *miraAtAcme) { m.edit(func(u *iam.User) { u.Email = "a@b.example.org" }) }, true},
		"made local":               {func(m *miraAtAcme) { m.must(m.setOwner("local")) }, true},
		"outside the organization": {func(m *miraAtAcme) { m.addOrganization("acme", m.acme.ID) }, true},
		"who has a password":       {func(m *miraAtAcme) { m.id = m.createLocal("old", newAddress) }, true},
	} {
		m := newMiraAtAcme(t)
		m.addDomain("example.org")
		m.create(iam.HolderVouched, func(u *iam.User) { u.PasswordHash = iam.UnusableHash })
		c.change(m)

		m.read(func(r *store.Reader) {
			u, _ := r.User(m.id)
			if _, awaits := access.ProviderAwaiting(r, u); awaits == c.gets {
				t.Errorf("%s: the provider awaits the account: %t", name, awaits)
			}
		})

		target := accounts.Target{Ref: m.id.String(), By: everything}
		if _, _, err := accounts.New(m.people).SetPassword(t.Context(), target, "", false); (err == nil) != c.gets {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOwnerMustBeAbleToOpenTheAccount(t *testing.T) {
	for _, c := range []struct {
		domain, address string
		ofOrganization  bool
		isAccepted      bool
	}{
		{"", oldAddress, false, true},
		{"example.org", oldAddress, false, true},
		{"example.org", oldAddress, true, true},
		{"acme.example", oldAddress, false, false},
		{"", oldAddress, true, false},
		{"", "", false, false},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			m := newMiraAtAcme(t)
			if c.domain != "" {
				m.addDomain(c.domain)
			}

			m.id = m.createLocal("mira", c.address)
			if c.ofOrganization {
				acme := m.addOrganization("acme", m.acme.ID)
				m.edit(func(u *iam.User) { u.Organization = acme })
			}

			if err := m.setOwner("provider:acme"); (err == nil) != c.isAccepted {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestLinkedAccountIsHandedOverWithAnyAddress(t *testing.T) {
	m := newMiraAtAcme(t)
	m.connectByHand()
	m.addDomain("acme.example")
	m.must(m.setOwner("provider:acme"))
}
