package site

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func (v *voyage) found(name string) iam.ID {
	v.Helper()
	id := iam.NewID()
	v.ashore.do(&fsm.PutOrganization{Organization: iam.Organization{ID: id, Name: name}})
	return id
}

func (v *voyage) move(user, organization iam.ID) {
	v.Helper()
	var u iam.User
	v.ashore.view(func(r *store.Reader) { u, _ = r.User(user) })
	u.Organization = organization
	v.ashore.do(&fsm.UpdateUser{User: u})
}

func (v *voyage) setDisabled(organization iam.ID, disabled bool) {
	v.Helper()
	var o iam.Organization
	v.ashore.view(func(r *store.Reader) { o, _ = r.Organization(organization) })
	o.Disabled = disabled
	v.ashore.do(&fsm.PutOrganization{Organization: o, IfVersion: o.Version})
}

func (v *voyage) selectGroup(group iam.ID) {
	v.Helper()
	var site iam.Site
	v.ashore.view(func(r *store.Reader) { site, _ = r.SiteByName("ship7") })
	site.Groups = iam.SortedIDs(append(site.Groups, group))
	v.ashore.do(&fsm.PutSite{Site: site, IfVersion: site.Version})
}

func (v *voyage) wantClaimsAboard(user, organization iam.ID, name string) {
	v.Helper()
	v.ship.view(func(r *store.Reader) {
		u, _ := r.User(user)
		got := claims.For(claims.AccessToken, r, new(access.Resolve(r, u)), claims.Release{}).Organization
		if !u.Outsider || got != (iam.OrganizationClaims{ID: organization.String(), Name: name}) {
			v.Errorf("a token at the site names %+v, want %s. The outsider mark is %v", got, name, u.Outsider)
		}
	})
}

func TestOrganizationsTravelWithTheirPeople(t *testing.T) {
	v := beginVoyage(t, 1, 2)
	kim, sam := v.everybody[0], v.everybody[1]
	acme := v.found("acme")
	v.found("globex")
	v.move(kim, acme)

	wantAboard := func(organizations int) {
		t.Helper()
		v.ship.view(func(r *store.Reader) {
			if got := r.Organizations("", 10); len(got) != organizations {
				t.Errorf("the site has %+v, want %d organizations", got, organizations)
			}
		})
	}

	v.ship.do(&fsm.PutGroup{Group: iam.Group{ID: iam.NewID(), Name: "org/acme"}}) // the feed must rename it
	v.carryFeed()
	v.wantAboard(kim, "admitted [crew org/acme]")
	v.wantClaimsAboard(kim, acme, "acme")
	wantAboard(1)

	v.setDisabled(acme, true)
	v.ashore.view(func(r *store.Reader) {
		site, _ := r.SiteByName("ship7")
		if pending, _ := pendingRevocations(r, site, v.ashore.Now()); len(pending) == 0 {
			t.Error("the center does not know that the site still admits the organization")
		}
	})

	v.carryFeed()
	v.wantAboard(kim, "user_disabled [crew org/acme]")
	v.wantAboard(sam, "admitted [crew]")

	v.setDisabled(acme, false)
	v.carryFeed()
	v.wantAboard(kim, "admitted [crew org/acme]")

	v.move(kim, iam.ID{})
	v.ashore.do(&fsm.DeleteOrganization{ID: acme})
	successor := v.found("acme")
	v.move(sam, successor)
	v.carryFeed()
	v.wantAboard(kim, "admitted [crew]")
	v.wantAboard(sam, "admitted [crew org/acme]")
	v.wantClaimsAboard(sam, successor, "acme")
	wantAboard(1)

	v.move(sam, iam.ID{})
	v.carryFeed()
	wantAboard(0)

	if err := v.ship.Store.Check(); err != nil {
		t.Error(err)
	}
}

func TestSiteKeepsOrganizationsApart(t *testing.T) {
	v := beginVoyage(t, 1, 3)
	kim, lee, sam := v.everybody[0], v.everybody[1], v.everybody[2]
	acme, globex := v.found("acme"), v.found("globex")
	v.move(kim, acme)
	v.move(lee, globex)

	sales := iam.Group{ID: iam.NewID(), Name: "org/acme/Sales", Organization: acme}
	v.ashore.do(&fsm.PutGroup{Group: sales})
	v.selectGroup(sales.ID)
	v.carryFeed()

	var moved iam.User
	var renamed iam.Organization
	v.ship.view(func(r *store.Reader) {
		moved, _ = r.User(lee)
		renamed, _ = r.Organization(acme)
	})
	moved.Organization, renamed.Title = acme, "Acme at sea"

	tomorrow := v.ship.Now().Add(24 * time.Hour)
	local := iam.User{ID: iam.NewID(), Username: "pilot", PasswordHash: "!", Active: true, Organization: acme}
	for what, cmd := range map[string]fsm.Command{
		"another organization's person joins": &fsm.ChangeMembers{Group: sales.ID, Add: []iam.ID{lee}, Until: tomorrow},
		"the operator's person joins":         &fsm.ChangeMembers{Group: sales.ID, Add: []iam.ID{sam}, Until: tomorrow},
		"a person is moved":                   &fsm.UpdateUser{User: moved},
		"an account is created":               &fsm.CreateUser{User: local},
		"a group is created":                  &fsm.PutGroup{Group: iam.Group{ID: iam.NewID(), Name: "org/acme/Deck", Organization: acme}},
		"an organization is changed":          &fsm.PutOrganization{Organization: renamed, IfVersion: renamed.Version},
		"an organization is created":          &fsm.PutOrganization{Organization: iam.Organization{ID: iam.NewID(), Name: "initech"}},
	} {
		if _, err := v.ship.Propose(t.Context(), fsm.Origin{}, cmd); err == nil {
			t.Errorf("at the site, %s", what)
		}
	}

	v.ship.do(&fsm.ChangeMembers{Group: sales.ID, Add: []iam.ID{kim}, Until: tomorrow})
	v.wantAboard(kim, "admitted [crew org/acme org/acme/Sales]")

	v.move(kim, globex)
	v.carryFeed()
	v.wantAboard(kim, "admitted [crew org/globex]")
}

func TestSiteKeepsItsRuleForAnOrganizationThatIsAway(t *testing.T) {
	v := beginVoyage(t, 1, 2)
	kim, sam := v.everybody[0], v.everybody[1]
	acme := v.found("acme")
	v.move(kim, acme)
	v.carryFeed()

	galley := iam.Client{ID: iam.NewID(), ClientID: "galley", Name: "Galley", Type: iam.Public, Active: true}
	galley.AdmittedGroups = []iam.ID{acme}
	v.ship.do(&fsm.CreateClient{Client: galley})

	v.ashore.do(&fsm.ChangeMembers{Group: v.crew, Remove: []iam.ID{kim}})
	v.carryFeed()

	join := &fsm.ChangeMembers{Group: acme, Add: []iam.ID{sam}, Until: v.ship.Now().Add(time.Hour)}
	if _, err := v.ship.Propose(t.Context(), fsm.Origin{}, join); err == nil {
		t.Error("the operator's person has joined the group of an organization")
	}

	v.ashore.do(&fsm.ChangeMembers{Group: v.crew, Add: []iam.ID{kim}})
	v.carryFeed()
	v.wantClaimsAboard(kim, acme, "acme")
	v.ship.view(func(r *store.Reader) {
		u, _ := r.User(kim)
		if subject := access.Resolve(r, u); !subject.Opens(access.ClientNamed(r, "galley")) {
			t.Errorf("the site's own application no longer admits %+v", u)
		}
	})
}
