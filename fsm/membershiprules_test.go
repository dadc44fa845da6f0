package fsm

import (
	"fmt"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// mapRoles gives the directory acme a rule for each of the roles, and no other.
func (m *machine) mapRoles(roles ...iam.ID) {
	m.Helper()
	p := provider(1, "acme")
	p.Kind, p.Issuer, p.Directory = iam.ProviderLDAP, "ldaps://ldap.example", &iam.Directory{Base: "dc=example"}
	for _, role := range roles {
		p.Directory.Groups = append(p.Directory.Groups, iam.DirectoryGroup{DN: "cn=" + role.String(), Role: role})
	}

	m.do(&PutProvider{Provider: p})
	m.finishProviderChange()
}

func (m *machine) finishProviderChange() (steps int) {
	m.Helper()
	for ; stored(m, (*store.Reader).Provider, acme).HasUnfinishedChange(); steps++ {
		m.do(&ContinueSignOut{Provider: acme})
	}
	return steps
}

func (m *machine) syncGroups(on bool) {
	m.Helper()
	p := stored(m, (*store.Reader).Provider, acme)
	p.SyncGroups = on
	m.do(&PutProvider{Provider: p})
	m.finishProviderChange()
}

func (m *machine) giveByDirectory(user iam.ID, roles ...iam.ID) {
	m.Helper()
	m.asProvider(user, func(u *iam.User) { u.Roles = append(u.Roles, roles...) })
}

// withDirectoryRoles has bob with the roles admin and service from his directory.
func withDirectoryRoles(m *machine) *machine {
	m.mapRoles(roleAdmin, roleService)
	m.do(&UpdateUser{User: m.userOf(bob), Owner: &NewOwner{Link: &link(bob, "b").Link}})
	m.giveByDirectory(bob, roleAdmin, roleService)
	return m
}

func TestRolesGoWithTheirRule(t *testing.T) {
	for _, records := range []bool{true, false} {
		m := withDirectoryRoles(peopled(t))
		if !records {
			m.write(func(tx *store.Tx, _ Meta) { u, _ := tx.User(bob); u.Memberships = nil; tx.PutUser(u) })
		}

		m.mapRoles(roleService, roleAdmin, roleUser)
		m.wantHolds(bob, "[] [admin service user]")
		m.mapRoles(roleService)
		m.wantHolds(bob, "[] [service user]")
		m.mapRoles()
		m.wantHolds(bob, "[] [user]")
	}
}

func TestRoleFromAnAdministratorOutlastsARule(t *testing.T) {
	m := withDirectoryRoles(peopled(t))
	m.mapRoles()
	m.editUser(bob, false, func(u *iam.User) { u.Roles = append(u.Roles, roleService) })
	m.mapRoles(roleService)
	m.mapRoles()
	m.wantHolds(bob, "[] [service user]")
}

func TestLastAdministratorOutlastsTheRule(t *testing.T) {
	m := withDirectoryRoles(peopled(t))
	m.do(&UpdateUser{User: m.userOf(ann), Owner: &NewOwner{Link: &link(ann, "a").Link}})
	m.editUser(ann, false, func(u *iam.User) { u.Roles = nil })
	m.giveByDirectory(ann, roleAdmin, roleService)

	m.mapRoles()
	m.wantHolds(ann, "[] []")
	m.wantHolds(bob, "[] [admin user]")
}

func TestKeysReturnWithARemovedRule(t *testing.T) {
	m := withDirectoryRoles(centerOfOne(t))
	listening(m, func(c *iam.Client) { c.AllowedRoles = []iam.ID{roleService} })
	m.do(keyForApplication(bob, "app"))
	losses := func() (l iam.MembershipLosses) {
		m.view(func(r *store.Reader) { l = r.Withdrawal(bob).Losses })
		return l
	}

	before := losses()
	m.mapRoles(roleAdmin)
	if m.lastingKeyWorks(bob) || !losses().OnlyInferredSince(before) {
		t.Errorf("the key works: %t. Sites are told %+v", m.lastingKeyWorks(bob), losses())
	}

	m.mapRoles(roleAdmin, roleService)
	m.giveByDirectory(bob, roleService)
	if !m.lastingKeyWorks(bob) {
		t.Error("the key has ended for good")
	}
}

func TestRemovedRuleReachesACrowd(t *testing.T) {
	skipInQuickRun(t, "writes thousands of rows")

	const people = 1200
	m := withDirectoryRoles(peopled(t))
	m.write(func(tx *store.Tx, _ Meta) {
		u, _ := tx.User(bob)
		for n := range people {
			u.ID, u.Username, u.Email = nth('U', n), fmt.Sprint("person", n), ""
			tx.PutUser(u)
			tx.PutLink(iam.Link{User: u.ID, Provider: acme, Subject: u.Username})
		}
	})

	// A second change, which signs people out, overtakes the first.
	p := stored(m, (*store.Reader).Provider, acme)
	p.Directory.Groups = p.Directory.Groups[:1]
	m.do(&PutProvider{Provider: p})
	m.do(&ContinueSignOut{Provider: acme})
	m.switchProvider(true)
	m.mapRoles()

	m.view(func(r *store.Reader) {
		if left := len(r.HoldersOf(roleService, people)) + len(r.HoldersOf(roleAdmin, people)); left != 1 {
			t.Errorf("%d memberships are left, want only ann's", left)
		}
	})
}

func TestGroupsGoWithTheirRule(t *testing.T) {
	handTo := func(provider iam.ID) func(*machine) {
		return func(m *machine) {
			g := stored(m, (*store.Reader).Group, finance)
			g.Provider = provider
			m.do(&PutGroup{Group: g, IfVersion: g.Version})
			m.finishProviderChange()
		}
	}
	stopFilling := func(m *machine) { m.syncGroups(false) }
	addByHand := func(m *machine) {
		m.do(&ChangeMembers{Group: finance, Remove: []iam.ID{bob}})
		m.do(&ChangeMembers{Group: finance, Add: []iam.ID{bob}})
	}

	type steps []func(*machine)
	for name, c := range map[string]struct {
		steps steps
		want  string
	}{
		"saved again":        {steps{func(m *machine) { m.syncGroups(true) }, handTo(acme)}, withFinance},
		"no longer filled":   {steps{stopFilling}, withoutFinance},
		"handed to another":  {steps{handTo(id('I', 2))}, withoutFinance},
		"without a provider": {steps{handTo(iam.ID{}), stopFilling}, withFinance},
		"added by hand":      {steps{addByHand, stopFilling}, withFinance},
	} {
		t.Run(name, func(t *testing.T) {
			m := inFinance(t, true)
			m.do(&PutProvider{Provider: provider(2, "other")})
			m.syncGroups(true)
			for _, step := range c.steps {
				step(m)
			}
			m.wantHolds(bob, c.want)
		})
	}
}

func TestUpgradeTakesRolesWithoutARule(t *testing.T) {
	for _, next := range []uint64{OldestVersion, Version()} { // a restore skips OldestVersion
		m := peopled(t)
		m.atVersion(uint64(iam.MembershipsNeedRules) - 1)
		withDirectoryRoles(m)
		m.do(&PutGroup{Group: iam.Group{ID: finance, Name: "Finance", Provider: acme, ExternalID: "finance"}})
		m.syncGroups(true)
		m.asProvider(bob, func(u *iam.User) { u.Groups = []iam.ID{finance} })

		m.mapRoles(roleService)
		m.wantHolds(bob, "[Finance] [admin service user]")

		m.do(&Activate{Version: next})
		m.finishProviderChange()
		m.wantHolds(bob, "[Finance] [service user]")
	}
}

func TestActivationLeavesRolesThatHaveARule(t *testing.T) {
	m := withDirectoryRoles(peopled(t))
	m.do(&Activate{Version: OldestVersion})
	m.finishProviderChange()
	m.wantHolds(bob, "[] [admin service user]")
}

func TestOutdatedAnswerOnlyTakesAway(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*machine)
		want      string
	}{
		"nothing":            {func(*machine) {}, "[] [admin user]"},
		"another account":    {func(m *machine) { m.do(&UpdateUser{User: m.userOf(ann)}) }, "[] [admin user]"},
		"a later answer":     {func(m *machine) { m.giveByDirectory(bob) }, "[] [user]"},
		"the rule is gone":   {func(m *machine) { m.mapRoles(roleService) }, "[] [user]"},
		"the rules are new":  {func(m *machine) { m.mapRoles(roleService, roleAdmin) }, "[] [user]"},
		"the owner is other": {func(m *machine) { m.do(&UpdateUser{User: m.userOf(bob), Owner: &NewOwner{}}) }, "[] [user]"},
	} {
		t.Run(name, func(t *testing.T) {
			m := withDirectoryRoles(peopled(t))
			m.asProvider(bob, func(u *iam.User) { u.Roles = without(u.Roles, roleAdmin) })
			answer := &MembershipAnswer{Provider: acme, AskedAfter: m.index}
			c.meanwhile(m)

			u := m.userOf(bob)
			u.Roles = []iam.ID{roleUser, roleAdmin}
			m.ask(Origin{Actor: iam.ActorSystem}, &UpdateUser{User: u, Answer: answer})
			m.wantHolds(bob, c.want)
		})
	}
}

func TestAnswerGivesNoGroupWithoutARule(t *testing.T) {
	for _, fills := range []bool{true, false} {
		m := inFinance(t, true)
		m.do(&ChangeMembers{Group: finance, Remove: []iam.ID{bob}})
		m.syncGroups(fills)

		u := m.userOf(bob)
		u.Groups = append(u.Groups, finance)
		m.do(&UpdateUser{User: u, Answer: &MembershipAnswer{Provider: acme, AskedAfter: m.index}})
		if isMember := slices.Contains(m.userOf(bob).Groups, finance); isMember != fills {
			t.Errorf("the provider fills groups: %t. Bob is a member: %t", fills, isMember)
		}
	}
}

func TestImportGivesNoMembershipWithoutARule(t *testing.T) {
	for _, hasRules := range []bool{true, false} {
		m := peopled(t)
		m.mapRoles()
		if hasRules {
			m.mapRoles(roleService)
			m.syncGroups(true)
		}
		m.do(&PutGroup{Group: iam.Group{ID: finance, Name: "Finance", Provider: acme, ExternalID: "finance"}})
		m.do(&PutGroup{Group: iam.Group{ID: theClub, Name: "Club"}}) // administrators have taken it over

		cem := theirs(3, "cem", "hash", "service", "user")
		cem.Groups = []string{"Club", "Finance"}
		cem.Memberships = []ImportedMembership{
			{Role: "service", Source: iam.SourceProvider, Provider: "acme"},
			{Group: "Club", Source: iam.SourceProvider, Provider: "acme"},
			{Group: "Finance", Source: iam.SourceProvider, Provider: "acme"},
		}

		source := importInto(m)
		for range 2 {
			source.bring(people(cem))
			u := m.userOf(cem.User.ID)
			followsRules := u.Has(roleService) == hasRules && u.IsMember(finance) == hasRules
			if !followsRules || !u.Has(roleUser) || !u.IsMember(theClub) {
				t.Errorf("with rules: %t. The user has the roles %v and the groups %v", hasRules, u.Roles, u.Groups)
			}
		}
	}
}
