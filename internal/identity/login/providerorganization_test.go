package login_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/store"
)

func (m *miraAtAcme) putOrganization(name string, provider iam.ID) (iam.ID, error) {
	o := iam.Organization{ID: iam.NewID(), Name: name, Title: name, Provider: provider}
	m.read(func(r *store.Reader) {
		if old, exists := r.OrganizationByName(name); exists {
			o.ID, o.Version = old.ID, old.Version
		}
	})

	_, err := m.people.State.Propose(m.t.Context(), fsm.Origin{}, &fsm.PutOrganization{Organization: o, IfVersion: o.Version})
	return o.ID, err
}

func (m *miraAtAcme) addOrganization(name string, provider iam.ID) iam.ID {
	id, err := m.putOrganization(name, provider)
	m.must(err)
	return id
}

func (m *miraAtAcme) read(look func(*store.Reader)) {
	m.must(m.Store.View(func(r *store.Reader) error {
		look(r)
		return nil
	}))
}

func (m *miraAtAcme) groupNames() (names []string) {
	m.read(func(r *store.Reader) {
		u, _ := r.User(m.id)
		for _, id := range u.Groups {
			g, _ := r.Group(id)
			names = append(names, g.Name)
		}
	})
	return slices.Sorted(slices.Values(names))
}

func (m *miraAtAcme) takeGroups(names ...string) {
	var named []federation.Group
	for _, name := range names {
		named = append(named, federation.Group{Key: name})
	}

	var p iam.Provider
	m.read(func(r *store.Reader) { p, _ = r.Provider(m.acme.ID) })
	p.SyncGroups = true
	m.Must(m.t, &fsm.PutProvider{Provider: p})
	m.must(m.people.TakeGroups(m.t.Context(), fsm.Origin{}, m.id, p, named))
}

func TestProvidersOpenOnlyAccountsOfTheirOrganization(t *testing.T) {
	i := federation.Identity{Subject: "7", Email: oldAddress, Verified: true}
	entrances := map[string]func(*miraAtAcme) bool{
		"SCIM": func(m *miraAtAcme) bool {
			_, linked, err := m.people.LinkProvisioned(m.t.Context(), fsm.Origin{}, m.acme, i)
			m.must(err)
			return linked
		},
		"the domain": func(m *miraAtAcme) bool {
			id, cause := m.arrives(i)
			return id == m.id || cause != ""
		},
		"a hand-over of all": func(m *miraAtAcme) bool {
			changed, _ := m.inParts(func(part accounts.Part) (accounts.PartDone, error) {
				return accounts.New(m.people).HandOverDomains(m.t.Context(), m.acme, part)
			})
			return changed > 0
		},
		"a hand-over of one": func(m *miraAtAcme) bool { return m.setOwner("provider:acme") == nil },
		"a link by hand": func(m *miraAtAcme) bool {
			link := &fsm.LinkIdentity{Link: iam.Link{User: m.id, Provider: m.acme.ID, Subject: "7"}}
			_, err := m.people.State.Propose(m.t.Context(), fsm.Origin{}, link)
			return err == nil
		},
	}

	for _, c := range []struct {
		provider, account string // their organizations
		opens             []string
	}{
		{"acme", "acme", []string{"SCIM", "the domain", "a hand-over of all", "a hand-over of one", "a link by hand"}},
		{"acme", "beta", nil},
		{"acme", "", nil},
		{"", "beta", []string{"a hand-over of one", "a link by hand"}},
	} {
		for name, enter := range entrances {
			m := newMiraAtAcme(t)
			m.addDomain("example.org")
			organizations := map[string]iam.ID{"beta": m.addOrganization("beta", iam.ID{})}
			if c.provider != "" {
				organizations[c.provider] = m.addOrganization(c.provider, m.acme.ID)
			}

			m.provision()
			m.edit(func(u *iam.User) { u.Organization = organizations[c.account] })
			if got := enter(m); got != slices.Contains(c.opens, name) {
				t.Errorf("a provider of %q opens an account of %q by %s: %t", c.provider, c.account, name, got)
			}
		}
	}
}

func TestOrganizationsProviderCreatesItsAccounts(t *testing.T) {
	m := newMiraAtAcme(t)
	m.addDomain("example.org")
	acme := m.addOrganization("acme", m.acme.ID)

	for subject, address := range map[string]string{"admin": "admin@example.org", "root": ""} {
		link := iam.Link{Provider: m.acme.ID, Subject: subject}
		u, err := m.people.SignUp(t.Context(), fsm.Origin{}, login.SignUp{Link: link, Email: address, Username: subject})
		m.must(err)
		if u.Organization != acme || !u.Outsider || !strings.HasPrefix(u.Username, subject+"-") {
			t.Errorf("the account is %+v", u)
		}
	}

	link := iam.Link{Provider: m.acme.ID, Subject: "8"}
	if _, err := m.people.SignUp(t.Context(), fsm.Origin{}, login.SignUp{Link: link, Email: "jo@beta.example"}); err == nil {
		t.Error("the provider has confirmed an address outside its domains")
	}
}

func TestOrganizationsProviderWithoutDomainsConfirmsNothing(t *testing.T) {
	m := newMiraAtAcme(t)
	m.addOrganization("acme", m.acme.ID)
	m.read(func(r *store.Reader) {
		if login.ConfirmsAddress(r, m.acme, federation.Identity{Email: oldAddress, Verified: true}) {
			t.Error("the address is confirmed")
		}
		if p, _ := r.Provider(m.acme.ID); !p.HideButton {
			t.Error("the sign-in page names the organization")
		}
	})
}

func TestOrganizationsProviderFillsItsOwnGroups(t *testing.T) {
	m := newMiraAtAcme(t)
	m.addDomain("example.org")
	m.Must(t, &fsm.PutGroup{Group: iam.Group{ID: iam.NewID(), Name: "Staff", Provider: m.acme.ID, ExternalID: "Staff"}})
	acme := m.addOrganization("acme", m.acme.ID)
	m.addOrganization("beta", iam.ID{})

	finance := iam.Group{ID: iam.NewID(), Name: "org/acme/Finance", Organization: acme, Protected: true}
	finance.Provider, finance.ExternalID = m.acme.ID, "Finance"
	m.Must(t, &fsm.PutGroup{Group: finance})

	m.signUp()
	m.takeGroups("Sales", "Staff", "Finance", "org/beta")
	if got := m.groupNames(); !slices.Equal(got, []string{"org/acme", "org/acme/Sales", "org/acme/org/beta"}) {
		t.Errorf("the groups are %q", got)
	}

	m.takeGroups()
	if got := m.groupNames(); !slices.Equal(got, []string{"org/acme"}) {
		t.Errorf("after an answer without groups, they are %q", got)
	}
}

func TestProviderWithAccountsJoinsAnOrganization(t *testing.T) {
	m := newMiraAtAcme(t)
	m.addDomain("example.org")
	acme := m.addOrganization("acme", iam.ID{})
	m.signUp()
	m.takeGroups("org/acme/Sales")
	if got := m.groupNames(); !slices.Equal(got, []string{"acme/org/acme/Sales"}) {
		t.Errorf("a provider of no organization fills %q", got)
	}

	mira := m.id
	wantRefusal := func(naming string) {
		t.Helper()
		if _, err := m.putOrganization("acme", m.acme.ID); err == nil || !strings.Contains(err.Error(), naming) {
			t.Fatalf("the refusal should name %s: %v", naming, err)
		}
	}
	join := func(u *iam.User) { u.Organization = acme }

	wantRefusal("berg")
	m.edit(join)
	wantRefusal("acme/org/acme/Sales")
	m.takeGroups()

	m.id = m.createLocal("unlinked", newAddress)
	m.must(m.setOwner("provider:acme"))
	wantRefusal("unlinked")
	m.edit(join)

	m.addOrganization("acme", m.acme.ID)
	m.must(m.people.ConfirmSignIn(t.Context(), fsm.Origin{}, mira, m.acme, federation.Identity{Subject: "7"}))
}

// TestFormerAddressOfABoundedAccountStopsNoSignIn: the colleague loses their old address, as if the new one were in use.
func TestFormerAddressOfABoundedAccountStopsNoSignIn(t *testing.T) {
	m := newMiraAtAcme(t)
	m.addDomain("example.org")
	m.addOrganization("acme", m.acme.ID)

	signUp := func(subject, address string) iam.User {
		link := iam.Link{Provider: m.acme.ID, Subject: subject, Account: address}
		u, err := m.people.SignUp(t.Context(), fsm.Origin{}, login.SignUp{Link: link, Email: address})
		m.must(err)
		return u
	}
	addressAfterSignIn := func(id iam.ID, subject, address string) string {
		i := federation.Identity{Subject: subject, Email: address, Verified: true}
		m.must(m.people.TakeProviderAddress(t.Context(), fsm.Origin{}, id, m.acme, i))

		u, err := m.people.UserByID(id)
		m.must(err)
		return u.Email
	}

	bounded := signUp("7", oldAddress)
	bounded.ExpiresAt = bounded.CreatedAt.Add(time.Hour)
	m.Must(t, &fsm.UpdateUser{User: bounded})
	colleague := signUp("8", "colleague@example.org")

	if got := addressAfterSignIn(bounded.ID, "7", newAddress); got != newAddress {
		t.Errorf("the account with an end date has the address %q", got)
	}
	if got := addressAfterSignIn(colleague.ID, "8", oldAddress); got != "" {
		t.Errorf("the colleague has the address %q", got)
	}
}

// TestNewAddressOfAShutOutAccountIsNoError: the sign-in goes on, and then tells the person that the account is disabled.
func TestNewAddressOfAShutOutAccountIsNoError(t *testing.T) {
	m := newMiraAtAcme(t)
	m.addDomain("example.org")
	m.addOrganization("acme", m.acme.ID)

	link := iam.Link{Provider: m.acme.ID, Subject: "7", Account: oldAddress}
	u, err := m.people.SignUp(t.Context(), fsm.Origin{}, login.SignUp{Link: link, Email: oldAddress})
	m.must(err)

	u.Active = false
	u.Hold = iam.HoldDisabled
	m.Must(t, &fsm.UpdateUser{User: u})

	renamed := federation.Identity{Subject: "7", Email: newAddress, Verified: true}
	m.must(m.people.TakeProviderAddress(t.Context(), fsm.Origin{}, u.ID, m.acme, renamed))

	successor := federation.Identity{Subject: "8", Email: oldAddress, Verified: true}
	m.must(m.people.ReleaseReassignedAddress(t.Context(), m.acme, successor))

	if u, err = m.people.UserByID(u.ID); err != nil || u.Email != oldAddress {
		t.Errorf("the account has the address %q: %v", u.Email, err)
	}
}
