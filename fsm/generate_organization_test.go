package fsm

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// organizationKinds are drawn by TestOrganizationsStayApart, and not by the general properties.
var organizationKinds = []Kind{kindPutOrganization, kindDeleteOrganization, kindContinueOrganizationSignOut}

func genPutOrganization(t *rapid.T, _ *hints) Command {
	return &PutOrganization{Organization: iam.Organization{
		ID:       id('o', 3),
		Name:     one(t, "name", []string{"third", "third", "acme"}),
		Disabled: rapid.Bool().Draw(t, "disabled"),
	}}
}

// crowdOrganizations puts the crowd into acme, and gives bolt as many groups as it can have.
func crowdOrganizations(tx *store.Tx, kind Kind) {
	for id, name := range map[iam.ID]string{acmeID: "acme", boltID: "bolt"} {
		o := iam.Organization{ID: id, Name: name, Version: 1}
		if kind == kindContinueOrganizationSignOut {
			o.Disabled, o.SignOut = true, new(iam.OrganizationSignOut)
		}

		tx.PutOrganization(o)
		tx.PutGroup(iam.Group{ID: id, Organization: id, Name: o.GroupName()})
	}

	for n := range crowd {
		u, _ := tx.User(nth('U', n))
		tx.PutUser(u.InOrganization(acmeID))
	}
	for n := range iam.MaxGroupsOfOrganization {
		tx.PutGroup(iam.Group{ID: nth('H', n), Organization: boltID, Name: fmt.Sprint("org/bolt/", n)})
	}
}

var (
	drawnAccounts = []iam.ID{
		ann, bob, acmeAdmin, acmeWorker, acmeWorker, acmeProtected, acmeInFinance, acmeHeld, boltAdmin, boltWorker, id('u', 20),
	}
	drawnGroups        = []iam.ID{acmeID, boltID, financeGroup, acmeSales, acmeSales, boltSales, acmeVault, id('g', 9)}
	drawnOrganizations = []iam.ID{acmeID, acmeID, acmeID, boltID, {}}
	drawnProviders     = []iam.ID{acmeProvider, acmeProvider, boltProvider, ownProvider}
)

func drawAccountChange(t *rapid.T, u iam.User) iam.User {
	switch between(t, "field", 0, 8) {
	case 0:
		u.Active, u.Hold = !u.Active, one(t, "hold", []iam.Hold{"", iam.HoldOrganization})
	case 1:
		u.Email = u.Username + "@" + one(t, "domain", []string{"acme.example", "bolt.example", "own.example", "x.example"})
		u.Verified = rapid.Bool().Draw(t, "verified")
	case 2:
		u.Roles = append(slices.Clone(u.Roles), one(t, "role", []iam.ID{roleAdmin, roleService, roleCustomer}))
	case 3:
		u.Groups = append(slices.Clone(u.Groups), one(t, "group", drawnGroups))
	case 4:
		u.Groups, u.Memberships = nil, nil
	case 5:
		u.Organization = one(t, "organization", drawnOrganizations)
	case 6:
		u.Superuser = true
	case 7:
		u.Outsider = false
	default:
		u.DisplayName = "Changed"
	}
	return u
}

func drawGroupChange(t *rapid.T, m *machine, id iam.ID) Command {
	var g iam.Group
	m.view(func(r *store.Reader) { g, _ = r.Group(id) })
	if g.ID.IsZero() {
		g = iam.Group{ID: id, Organization: one(t, "organization", drawnOrganizations)}
		g.Name = one(t, "name", []string{"org/acme/New", "org/acme/New", "org/bolt/New", "New"})
	}

	switch between(t, "field", 0, 4) {
	case 0:
		g.Roles = []iam.ID{one(t, "role", []iam.ID{roleAdmin, roleService})}
	case 1:
		g.Parents = []iam.ID{one(t, "parent", drawnGroups)}
	case 2:
		g.Protected = false
	case 3:
		g.ManagedBy = []iam.ID{acmeSales}
	default:
		g.Description = "Changed"
	}
	return &PutGroup{Group: g, IfVersion: g.Version}
}

// drawAgentsCommand aims at rows of both organizations and of the cluster. Now and then it draws any command at all.
func drawAgentsCommand(t *rapid.T, m *machine, h *hints) Command {
	user, group := one(t, "user", drawnAccounts), one(t, "group", drawnGroups)
	u := m.account(user)
	if u.ID.IsZero() {
		u = member(int(user[15]), fmt.Sprint("new", user[15]), one(t, "organization", drawnOrganizations))
		return &CreateUser{User: drawAccountChange(t, u)}
	}

	switch between(t, "command", 0, 13) {
	case 0, 1, 2:
		return &UpdateUser{User: drawAccountChange(t, u), EndsLockDown: true}
	case 3:
		return &ChangeMembers{Group: group, Add: []iam.ID{user}}
	case 4:
		return one(t, "removal", []Command{&ChangeMembers{Group: group, Remove: []iam.ID{user}}, &DeleteGroup{ID: group}})
	case 5:
		return drawGroupChange(t, m, group)
	case 6:
		return one(t, "end", []Command{
			&EndSessions{User: user}, &OffboardUser{ID: user}, &DeleteUser{ID: user}, &LockDownUser{ID: user},
			&RevokeIssued{User: user}, &LockUser{ID: user}, &ResetFactors{User: user},
		})
	case 7:
		return &SetPassword{ID: user, New: NewPassword{Hash: u.PasswordHash + "x", OldHash: u.PasswordHash}}
	case 8:
		return &IssueSetupLink{User: user, Digest: digest(int(user[15])), Seconds: 60, Maker: acmeAdmin}
	case 9:
		return &LinkIdentity{Link: iam.Link{User: user, Provider: one(t, "provider", drawnProviders), Subject: u.Username}}
	case 10:
		return &UpdateUser{User: u, Owner: &NewOwner{Provider: one(t, "provider", drawnProviders)}}
	case 11:
		return m.changedOrganization(one(t, "organization", []iam.ID{acmeID, boltID}), func(o *iam.Organization) {
			o.Admins, o.Disabled = append(o.Admins, user), !mostly(t, "enabled")
		})
	}

	changesRules := func(kind Kind) bool { return registry[kind].skips&followUps == 0 }
	kind := one(t, "kind", slices.Concat(kinds, organizationKinds, invitationKinds))
	if !changesRules(kind) || kind == kindActivate {
		kind = kindPutRole
	}
	return generators[kind](t, h)
}

// outsideOfAcme describes all that acme's agents must leave as it is.
func outsideOfAcme(r *store.Reader) (all []string) {
	add := func(rows ...any) { all = append(all, fmt.Sprintf("%x", store.Encode(rows))) }

	for _, u := range r.Users(iam.ID{}, 100) {
		if link, _ := r.EmailToken(iam.SetupLink, u.ID); u.Organization != acmeID {
			revocation, _ := r.Revocation(iam.RevokedUser, u.ID.String())
			add(u, link, revocation, r.SessionsOf(u.ID, 10), r.LinksOf(u.ID), r.FactorsOf(u.ID))
		}
	}

	for _, g := range r.Groups(iam.ID{}, 100) {
		if g.Organization != acmeID || g.ID == acmeID || g.Protected {
			add(g)
		}
	}

	for _, o := range r.Organizations("", 100) {
		if o.ID == acmeID {
			o.Admins, o.UpdatedAt, o.Version = nil, 0, 0
		}
		add(o)
	}

	settings, _ := r.Settings()
	add(settings, r.Roles(iam.ID{}, 100), r.Scopes(iam.ID{}, 100), r.Clients(iam.ID{}, 100), r.Providers())
	return all
}

// beyondLimits says how an account of acme has got more than its agents may give, or returns "".
func beyondLimits(r *store.Reader, was, u iam.User) string {
	isOwnGroup := func(id iam.ID) bool {
		g, exists := r.Group(id)
		return !exists || (g.Organization == acmeID && id != acmeVault && len(g.Roles) == count(id == acmeID))
	}
	confirms := u.Verified && (!was.Verified || u.Email != was.Email)

	switch {
	case u.Superuser || len(iam.Without(u.Roles, []iam.ID{roleUser})) > 0:
		return "has a role"
	case len(slices.DeleteFunc(iam.Without(u.Groups, was.Groups), isOwnGroup)) > 0:
		return "has joined a group"
	case !u.Outsider || !u.IsMember(acmeID):
		return "is not marked"
	case u.ID == acmeHeld && (u.Active || u.Hold == iam.HoldOrganization):
		return "is no longer held"
	case confirms && !strings.HasSuffix(u.Email, "@acme.example"):
		return "has a confirmed address outside the domain"
	case strings.HasSuffix(u.Email, "@bolt.example") || strings.HasSuffix(u.Email, "@own.example"):
		return "has an address of another provider"
	case u.OwnedByProvider() && u.Ownership.Provider != acmeProvider:
		return "is owned by another provider"
	}
	return ""
}

// TestOrganizationsStayApart: no sequence of commands by one organization's administrator, directory and provider
// changes anything outside it, or gives its accounts more than it may give.
func TestOrganizationsStayApart(t *testing.T) {
	skipInQuickRun(t, "applies thousands of random commands")

	founded := withOrganizations(t)
	for n, user := range []iam.ID{ann, bob, boltAdmin, boltWorker, acmeWorker} {
		founded.do(login(founded, user, n+1))
	}

	var outside []string
	founded.view(func(r *store.Reader) { outside = outsideOfAcme(r) })

	accepted, dir, run := map[Kind]bool{}, t.TempDir(), 0
	rapid.Check(t, func(rt *rapid.T) {
		run++
		folder := filepath.Join(dir, fmt.Sprint(run))
		if err := os.Mkdir(folder, 0o700); err != nil {
			rt.Fatal(err)
		}

		m := founded.copyTo(rt, folder)
		h := &hints{
			tokens:  map[iam.ID][]int{},
			users:   map[iam.ID]string{ann: "hash", bob: "hash"},
			people:  []iam.ID{ann, bob},
			cursors: map[string]string{},
			now:     m.now,
			live:    m,
		}

		for range 25 {
			was := map[iam.ID]iam.User{}
			for _, id := range drawnAccounts {
				was[id] = m.account(id)
			}

			cmd := drawAgentsCommand(rt, m, h)
			origin := one(rt, "agent", []Origin{byAdministrator, byDirectory, byProvider})
			refusal := m.ask(origin, cmd).Refusal
			rt.Logf("%T %+v by %+v: %v", cmd, cmd, origin, refusal)
			accepted[KindOf(cmd)] = accepted[KindOf(cmd)] || refusal == nil

			m.view(func(r *store.Reader) {
				if !slices.Equal(outside, outsideOfAcme(r)) {
					rt.Fatalf("%T has changed something outside the organization", cmd)
				}

				for _, id := range r.MembersOf(acmeID, iam.ID{}, 100) {
					u, _ := r.User(id)
					if how := beyondLimits(r, was[id], u); how != "" {
						rt.Fatalf("after %T, %s %s", cmd, u.Username, how)
					}
				}
			})
		}
	})

	for _, kind := range []Kind{kindCreateUser, kindUpdateUser, kindChangeMembers, kindPutGroup, kindPutOrganization} {
		if !accepted[kind] && run >= 100 {
			t.Errorf("the generators do not reach %T", registry[kind].build())
		}
	}
}
