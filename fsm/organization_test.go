package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The rows of withOrganizations.
var (
	acmeID, boltID = id('o', 1), id('o', 2)

	acmeProvider, boltProvider, ownProvider = id('I', 1), id('I', 2), id('I', 3)

	roleCustomer = id('r', 9)

	financeGroup, acmeSales, boltSales, acmeVault = id('g', 1), id('g', 2), id('g', 3), id('g', 4)

	acmeAdmin     = id('u', 10)
	acmeWorker    = id('u', 11)
	acmeProtected = id('u', 12) // is in the protected group acmeVault
	acmeInFinance = id('u', 13) // is in a group of the cluster
	acmeHeld      = id('u', 14) // was disabled by an administrator of the cluster
	boltAdmin     = id('u', 15)
	boltWorker    = id('u', 16)
)

// The agents of acme.
var (
	byAdministrator = Origin{Actor: acmeAdmin.String(), Agent: iam.Agent{Organization: acmeID, Kind: iam.AgentAdministrator}}
	byProvider      = Origin{Actor: iam.ActorSystem, Agent: iam.Agent{Organization: acmeID, Kind: iam.AgentProvider}}
	byDirectory     = Origin{Actor: iam.ClientActor("acme-scim")}
)

func member(n int, name string, organization iam.ID, groups ...iam.ID) iam.User {
	u := person(n, name, roleUser)
	u.Email, u.Organization, u.Groups = name+"@mail.example", organization, groups
	return u
}

func invitedMember(n int, organization iam.ID) iam.User {
	u := member(n, fmt.Sprint("invited", n), organization)
	u.PasswordHash = iam.UnusableHash
	return u
}

func withOrganizations(t *testing.T) *machine {
	t.Helper()
	m := start(t)
	m.foundOrganizations()
	return m
}

func (m *machine) foundOrganizations() {
	m.Helper()
	m.do(initialize())
	m.do(&CreateUser{User: person(1, "ann", roleAdmin)})
	m.do(&CreateUser{User: person(2, "bob", roleUser)})
	m.do(&PutRole{Role: iam.Role{ID: roleCustomer, Name: "customer"}})

	for n, name := range []string{"acme", "bolt", "own"} {
		p := provider(n+1, name)
		p.Domains = []string{name + ".example"}
		m.do(&PutProvider{Provider: p})
	}

	roles := []iam.ID{roleCustomer}
	m.do(&PutOrganization{Organization: iam.Organization{ID: acmeID, Name: "acme", Provider: acmeProvider}, Roles: roles})
	m.do(&PutOrganization{Organization: iam.Organization{ID: boltID, Name: "bolt", Provider: boltProvider}, Roles: roles})
	m.do(&PutGroup{Group: iam.Group{ID: financeGroup, Name: "Finance"}})
	m.do(&PutGroup{Group: iam.Group{ID: acmeSales, Name: "org/acme/Sales", Organization: acmeID}})
	m.do(&PutGroup{Group: iam.Group{ID: boltSales, Name: "org/bolt/Sales", Organization: boltID}})
	m.do(&PutGroup{Group: iam.Group{ID: acmeVault, Name: "org/acme/Vault", Organization: acmeID, Protected: true}})

	held := member(14, "held", acmeID)
	held.Active, held.Hold = false, iam.HoldDisabled
	for _, u := range []iam.User{
		member(10, "kim", acmeID), member(11, "lee", acmeID), member(12, "pat", acmeID, acmeVault),
		member(13, "fay", acmeID, financeGroup), held, member(15, "zoe", boltID), member(16, "max", boltID, boltSales),
	} {
		m.do(&CreateUser{User: u})
	}

	m.do(m.changedOrganization(acmeID, func(o *iam.Organization) { o.Admins = []iam.ID{acmeAdmin} }))
	m.do(m.changedOrganization(boltID, func(o *iam.Organization) { o.Admins = []iam.ID{boltAdmin} }))

	directory := program(2, "acme-scim")
	directory.Organization = acmeID
	m.write(func(tx *store.Tx, _ Meta) { tx.PutClient(directory) })
}

func (m *machine) organization(id iam.ID) (o iam.Organization) {
	m.view(func(r *store.Reader) { o, _ = r.Organization(id) })
	return o
}

func (m *machine) account(id iam.ID) (u iam.User) {
	m.view(func(r *store.Reader) { u, _ = r.User(id) })
	return u
}

func (m *machine) changedOrganization(id iam.ID, change func(*iam.Organization)) *PutOrganization {
	o := m.organization(id)
	cmd := &PutOrganization{IfVersion: o.Version}
	m.view(func(r *store.Reader) {
		group, _ := r.Group(id)
		cmd.Roles = group.Roles
	})

	change(&o)
	cmd.Organization = o
	return cmd
}

func (m *machine) switchedOrganization(id iam.ID, disabled bool) *PutOrganization {
	return m.changedOrganization(id, func(o *iam.Organization) { o.Disabled = disabled })
}

func (m *machine) changedAccount(id iam.ID, change func(*iam.User)) *UpdateUser {
	u := m.account(id)
	change(&u)
	return &UpdateUser{User: u}
}

func (m *machine) decisionFor(user iam.ID) (d access.Decision) {
	m.view(func(r *store.Reader) {
		u, _ := r.User(user)
		d = access.Usable(access.Moment{State: r, Now: m.now}, u)
	})
	return d
}

func (m *machine) sessionCountOf(user iam.ID) (n int) {
	m.view(func(r *store.Reader) { n = len(r.SessionsOf(user, 10)) })
	return n
}

func (m *machine) countAudit(auditType string) (n int) {
	m.view(func(r *store.Reader) {
		for _, e := range r.Audit(0, 1<<20) {
			n += count(e.Type == auditType)
		}
	})
	return n
}

func TestGroupFollowsTheAccountsOrganization(t *testing.T) {
	m := withOrganizations(t)
	follows := func(when string) {
		t.Helper()
		u := m.account(acmeInFinance)
		if terms, _ := u.RecordedTerms(acmeID); !u.IsMember(acmeID) || !u.Outsider || terms.Until != 0 {
			t.Errorf("%s: %+v", when, u)
		}
	}

	follows("at first")

	m.do(m.changedAccount(acmeInFinance, func(u *iam.User) { u.Groups, u.Outsider = nil, false }))
	follows("without groups")

	m.do(m.changedAccount(acmeInFinance, func(u *iam.User) { *u = u.WithTerms(iam.MembershipTerms{ID: acmeID, Until: m.now + 1}) }))
	follows("with an end")

	m.do(&OffboardUser{ID: acmeInFinance})
	follows("off-boarded")

	m.refuse(&ChangeMembers{Group: acmeID, Remove: []iam.ID{acmeWorker}}, iam.Conflict)
	m.refuse(&ChangeMembers{Group: acmeID, Add: []iam.ID{bob}}, iam.Conflict)
	m.refuse(&DeleteGroup{ID: acmeID}, iam.Conflict)
}

func TestNobodyMixesOrganizations(t *testing.T) {
	m := withOrganizations(t)
	group := func(name string, organization iam.ID, parents ...iam.ID) *PutGroup {
		return &PutGroup{Group: iam.Group{ID: id('g', 9), Name: name, Organization: organization, Parents: parents}}
	}
	link := func(user, provider iam.ID) *LinkIdentity {
		return &LinkIdentity{Link: iam.Link{User: user, Provider: provider, Subject: "subject"}}
	}

	for _, cmd := range []Command{
		&ChangeMembers{Group: acmeSales, Add: []iam.ID{boltWorker}},
		&ChangeMembers{Group: acmeSales, Add: []iam.ID{bob}},
		m.changedAccount(bob, func(u *iam.User) { u.Groups = []iam.ID{acmeID} }),
		link(bob, acmeProvider),
		link(boltWorker, acmeProvider),
		&UpdateUser{User: m.account(bob), Owner: &NewOwner{Provider: acmeProvider}},
		m.changedOrganization(boltID, func(o *iam.Organization) { o.Provider = iam.ID{} }),
		&PutOrganization{Organization: iam.Organization{ID: id('o', 3), Name: "third", Provider: acmeProvider}},
	} {
		m.refuse(cmd, iam.Conflict)
	}

	for _, cmd := range []Command{
		group("org/acme/Fake", iam.ID{}),
		group("ORG/later", iam.ID{}),
		group("org/bolt/Fake", acmeID),
		group("Plain", acmeID),
		group("Plain", iam.ID{}, acmeID),
		group("org/bolt/Inside", boltID, acmeSales),
		&CreateUser{User: member(20, "nowhere", id('o', 9))},
		m.changedOrganization(acmeID, func(o *iam.Organization) { o.Name = "other" }),
		m.changedOrganization(acmeID, func(o *iam.Organization) { o.Admins = []iam.ID{boltWorker} }),
	} {
		m.refuse(cmd, iam.ValidationError)
	}

	m.do(link(acmeWorker, ownProvider))
	m.do(group("org/acme/Sales/North", acmeID, acmeSales, financeGroup))
}

func TestGroupNamesAreFreeUntilTheFirstOrganization(t *testing.T) {
	m := peopled(t)
	create := &PutOrganization{Organization: iam.Organization{ID: acmeID, Name: "acme"}}

	m.do(&PutGroup{Group: iam.Group{ID: id('g', 1), Name: "Org/Acme/Old"}})
	m.do(&PutGroup{Group: iam.Group{ID: id('g', 2), Name: "org/team"}})
	m.refuse(create, iam.Conflict)

	m.do(&DeleteGroup{ID: id('g', 1)})
	m.do(create)
	m.do(changedGroup(m, id('g', 2), func(g *iam.Group) { g.Description = "keeps its name" }))
}

func TestEachOrganizationHasItsOwnDirectoryNames(t *testing.T) {
	m := withOrganizations(t)
	name := func(user iam.ID) *UpdateUser {
		return m.changedAccount(user, func(u *iam.User) { u.DirectoryName, u.ExternalID = "jsmith", "17" })
	}

	for _, user := range []iam.ID{bob, acmeWorker, boltWorker} {
		m.do(name(user))
	}
	m.refuse(name(acmeAdmin), iam.Conflict)

	m.view(func(r *store.Reader) {
		for organization, want := range map[iam.ID]iam.ID{{}: bob, acmeID: acmeWorker, boltID: boltWorker} {
			byName, _ := r.UserByDirectoryNameIn(organization, "JSmith")
			byKey := r.UsersByExternalIDIn(organization, "17", 1)
			if byName.ID != want || len(byKey) != 1 || byKey[0].ID != want {
				t.Errorf("in %v: %s and %v", organization, byName.Username, byKey)
			}
		}
	})
}

func TestMovingAnAccountEndsItsTies(t *testing.T) {
	m := withOrganizations(t)
	m.do(&ChangeMembers{Group: acmeSales, Add: []iam.ID{acmeAdmin}})
	m.do(login(m, acmeAdmin, 1))
	m.do(&LinkIdentity{Link: iam.Link{User: acmeAdmin, Provider: acmeProvider, Subject: "kim"}})
	m.do(&UpdateUser{User: m.account(acmeAdmin), Owner: &NewOwner{Provider: acmeProvider}})

	m.do(m.changedAccount(acmeAdmin, func(u *iam.User) { u.Organization = boltID }))

	u := m.account(acmeAdmin)
	if !slices.Equal(u.Groups, []iam.ID{boltID}) || u.OwnedByProvider() || m.sessionCountOf(acmeAdmin) > 0 {
		t.Errorf("after the move: %+v", u)
	}
	if admins := m.organization(acmeID).Admins; len(admins) > 0 {
		t.Errorf("acme is still administered by %v", admins)
	}
	m.view(func(r *store.Reader) {
		if links := r.LinksOf(acmeAdmin); len(links) > 0 {
			t.Errorf("acme's provider still opens the account: %v", links)
		}
	})
}

func TestDisablingAnOrganizationSignsEverybodyOut(t *testing.T) {
	m := withOrganizations(t)
	const more = 400
	m.write(func(tx *store.Tx, _ Meta) {
		for n := range more {
			tx.PutUser(iam.User{ID: nth('U', n), Username: fmt.Sprint("u", n), Active: true}.InOrganization(acmeID))
		}
	})
	m.do(login(m, acmeWorker, 1))
	m.do(login(m, boltWorker, 2))

	finish := func() {
		for m.organization(acmeID).SignOut != nil {
			m.do(&ContinueOrganizationSignOut{ID: acmeID})
		}
	}

	m.do(m.switchedOrganization(acmeID, true))
	if m.sessionCountOf(acmeWorker) == 0 || m.decisionFor(acmeWorker) != access.OrganizationDisabled {
		t.Fatalf("before their turn, the person is %s", m.decisionFor(acmeWorker))
	}
	m.refuse(m.switchedOrganization(acmeID, false), iam.Conflict)
	if r := m.ask(byDirectory, &CreateUser{User: member(20, "new", acmeID)}); r.Refusal == nil {
		t.Error("the directory still creates accounts")
	}

	finish()
	m.do(m.switchedOrganization(acmeID, false))
	finish()

	if m.sessionCountOf(acmeWorker) > 0 || m.sessionCountOf(boltWorker) != 1 || m.decisionFor(acmeWorker) != access.Admitted {
		t.Errorf("afterwards the person is %s, with %d sessions", m.decisionFor(acmeWorker), m.sessionCountOf(acmeWorker))
	}

	const withAccess = more + 4
	ended, restored := m.countAudit(iam.AuditAccessEnded), m.countAudit(iam.AuditAccessRestored)
	if ended != withAccess || restored != withAccess {
		t.Errorf("services are told of %d who left and %d who returned; want %d", ended, restored, withAccess)
	}
}

func TestOrganizationOfTheLastAdministratorStaysEnabled(t *testing.T) {
	m := withOrganizations(t)
	m.do(m.changedAccount(ann, func(u *iam.User) { u.Organization = acmeID }))
	m.refuse(m.switchedOrganization(acmeID, true), iam.Conflict)
	m.do(m.switchedOrganization(boltID, true))
}

func TestOnlyAnEmptyOrganizationIsDeleted(t *testing.T) {
	m := withOrganizations(t)
	remove := &DeleteOrganization{ID: boltID}

	for _, next := range []Command{&DeleteUser{ID: boltAdmin}, &DeleteUser{ID: boltWorker}, &DeleteProvider{ID: boltProvider}} {
		m.refuse(remove, iam.Conflict)
		m.do(next)
	}

	m.do(remove)
	m.view(func(r *store.Reader) {
		if left := r.GroupsBeginningWith("org/bolt", 1); len(left) > 0 {
			t.Errorf("a group is left: %v", left)
		}
	})
}

func TestInvitationLeadsIntoTheOrganizationOfItsGroups(t *testing.T) {
	m := withOrganizations(t)
	for _, groups := range [][]iam.ID{{boltSales}, {financeGroup}, {acmeSales, financeGroup}, {acmeVault}} {
		if r := m.ask(byAdministrator, invite(1, acmeAdmin, 5, groups...)); r.Refusal == nil {
			t.Fatalf("an invitation to %v is accepted", groups)
		}
	}
	if r := m.ask(byAdministrator, invite(1, acmeAdmin, 5, acmeSales)); r.Refusal != nil {
		t.Fatal(r.Refusal)
	}

	m.refuse(&AcceptInvitation{Digest: invitationLink(1), User: boltWorker}, iam.Conflict)

	accept := acceptAsNewcomer(1, 20)
	accept.Newcomer.Email = "ceo@bolt.example"
	m.refuse(accept, iam.Conflict)

	if u := decoded[iam.User](t, m.do(acceptAsNewcomer(1, 20))); u.Organization != acmeID || !u.IsMember(acmeID) {
		t.Errorf("the newcomer is %+v", u)
	}

	m.do(m.changedOrganization(acmeID, func(o *iam.Organization) { o.Admins = nil }))
	m.refuse(acceptAsNewcomer(1, 21), BadTicket().Code)
}

// TestAgentsStayWithinTheirLimits has each limit beside the routine work that it must not stop.
func TestRestoreKeepsAnOrganizationsLosses(t *testing.T) {
	founded := withOrganizations(t)
	founded.do(&ListUndoneChanges{Changes: []iam.UndoneChange{
		{Kind: iam.UndoneDisabling, SubjectType: iam.SubjectOrganization, Subject: boltID},
		{Kind: iam.UndoneCredential, Slot: iam.SlotAppointment, Subject: acmeAdmin, Item: acmeID},
		{Kind: iam.UndoneMove, SubjectType: iam.SubjectUser, Subject: acmeWorker},
	}})

	check := func(m *machine, want string) {
		t.Helper()
		got := fmt.Sprintln(m.decisionFor(boltWorker), len(m.organization(acmeID).Admins),
			m.decisionFor(acmeWorker), m.account(acmeWorker).IsMember(acmeID))
		if strings.TrimSpace(got) != want {
			t.Errorf("got %q; want %q", got, want)
		}
	}

	check(founded, "organization_disabled 0 user_suspended true")

	resumed := founded.copy(t)
	resumed.settleUndone(false, 1, 2, 3)
	check(resumed, "admitted 1 admitted true")

	founded.settleUndone(true, 1, 2, 3)
	check(founded, "organization_disabled 0 admitted false")
}

// TestOrganizationsAreNoWayUp: whoever can't give a role can't get it by becoming an agent of an organization whose
// group has it.
func TestOrganizationsAreNoWayUp(t *testing.T) {
	m := withOrganizations(t)
	m.do(&PutRole{Role: iam.Role{ID: id('r', 10), Name: "buyer", Scopes: []iam.ID{scopeWrite}}})
	m.do(changedGroup(m, acmeSales, func(g *iam.Group) { g.Roles = []iam.ID{id('r', 10)} }))

	limited := []string{iam.ScopeAdminUsers, iam.ScopeAdminRoles, iam.ScopeAdminClients}
	change := func(change func(*iam.Organization)) func(*access.Actor) error {
		cmd := m.changedOrganization(acmeID, change)
		old := m.organization(acmeID)
		return func(a *access.Actor) error {
			return access.MayChangeOrganization(a, old, cmd.Organization, cmd.Roles, cmd.Roles)
		}
	}
	act := func(action access.Action, target access.Target) func(*access.Actor) error {
		return func(a *access.Actor) error { return access.MayActFor(a, action, target) }
	}

	directory := program(2, "acme-scim")
	directory.Organization = acmeID
	move := access.OfUserChange(m.account(bob), m.account(bob).InOrganization(acmeID))

	for name, c := range map[string]struct {
		try             func(*access.Actor) error
		needsRole, more bool
	}{
		"reset a member":         {try: act(access.SetPassword, access.OfUser(m.account(acmeWorker)))},
		"rename":                 {try: change(func(o *iam.Organization) { o.Title = "Acme" })},
		"disable":                {try: change(func(o *iam.Organization) { o.Disabled = true })},
		"dismiss":                {try: change(func(o *iam.Organization) { o.Admins = nil })},
		"appoint":                {try: change(func(o *iam.Organization) { o.Admins = []iam.ID{acmeWorker} }), needsRole: true},
		"reset an administrator": {try: act(access.SetPassword, access.OfUser(m.account(acmeAdmin))), needsRole: true},
		"get a directory secret": {try: act(access.RotateSecret, access.OfClient(directory)), needsRole: true},
		"move an account":        {try: act(access.UpdateUser, move), needsRole: true},
		"change the provider":    {try: change(func(o *iam.Organization) { o.Provider = ownProvider }), more: true},
	} {
		m.view(func(r *store.Reader) {
			isAllowed := func(scopes ...string) bool {
				return c.try(access.NewActor(access.Moment{State: r, Now: m.now}, iam.Permissions{Scopes: scopes})) == nil
			}

			without, with := isAllowed(limited...), isAllowed(append(limited, "write:demo")...)
			if without != (!c.needsRole && !c.more) || with == c.more || isAllowed(iam.ScopeAdminUsers) {
				t.Errorf("%s: allowed without the role's scope: %t, with it: %t", name, without, with)
			}
		})
	}
}

func TestFormerAdministratorsLinksStayEnded(t *testing.T) {
	m := withOrganizations(t)
	works := func() (works bool) {
		m.view(func(r *store.Reader) {
			link, _ := r.EmailToken(iam.SetupLink, acmeWorker)
			u, _ := r.User(acmeWorker)
			works = access.SetupLinkWorks(access.Moment{State: r, Now: m.now}, link, u)
		})
		return works
	}

	m.ask(byAdministrator, &IssueSetupLink{User: acmeWorker, Digest: digest(1), Seconds: 60, Maker: acmeAdmin})
	if !works() {
		t.Fatal("the administrator's link does not work")
	}

	m.do(m.changedOrganization(acmeID, func(o *iam.Organization) { o.Admins = nil }))
	m.do(m.changedOrganization(acmeID, func(o *iam.Organization) { o.Admins = []iam.ID{acmeAdmin} }))
	if works() {
		t.Error("the link works again")
	}
}

// TestDirectoryCannotUnprotect: it could otherwise set a password, and wait until the person is protected again.
func TestDirectoryCannotUnprotect(t *testing.T) {
	m := withOrganizations(t)
	if r := m.ask(byDirectory, &ChangeMembers{Group: acmeVault, Remove: []iam.ID{acmeProtected}}); r.Refusal != nil {
		t.Fatal(r.Refusal)
	}

	reset := &SetPassword{ID: acmeProtected, New: NewPassword{Hash: "other", OldHash: "hash"}}
	if m.ask(byDirectory, reset).Refusal == nil {
		t.Error("the directory has set the password")
	}
}
