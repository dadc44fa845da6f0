package fsm

import (
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

var acmeRobot = id('u', 30)

func robot(n int, name string, organization iam.ID) iam.User {
	u := person(n, name)
	u.Email, u.PasswordHash, u.Organization, u.Robot = "", iam.UnusableHash, organization, true
	return u
}

func paymentsAPI() iam.Client {
	api := program(9, "payments")
	api.Protocol, api.Audiences = iam.ProtocolAPI, []string{"https://payments.example"}
	api.AdmittedRoles = []iam.ID{roleCustomer}
	return api
}

// withRobot gives acmeRobot a key that acmeAdmin has made.
func withRobot(t *testing.T) *machine {
	m := withOrganizations(t)
	m.do(&CreateClient{Client: paymentsAPI()})
	m.do(&CreateUser{User: robot(30, "acme-prod", acmeID)})
	m.doAs(acmeAdmin.String(), keyForApplication(acmeRobot, "payments"))
	return m
}

func TestWhatEndsAndWhatPausesARobotsKey(t *testing.T) {
	type step func(*machine)
	do := func(cmd Command) step { return func(m *machine) { m.do(cmd) } }
	user := func(change func(*iam.User)) step {
		return func(m *machine) { m.do(m.changedAccount(acmeRobot, change)) }
	}
	api := func(change func(*iam.Client)) step {
		return func(m *machine) {
			c := stored(m, (*store.Reader).Client, paymentsAPI().ID)
			change(&c)
			m.do(&UpdateClient{Client: c})
		}
	}
	organization := func(disabled bool) step { return func(m *machine) { m.do(m.switchedOrganization(acmeID, disabled)) } }
	enable, enableAPI := user(func(u *iam.User) { u.Active = true }), api(func(c *iam.Client) { c.Active = true })
	expire := func(m *machine) {
		user(func(u *iam.User) { u.ExpiresAt = m.now.Add(time.Hour) })(m)
		m.wait(2 * time.Hour)
		m.do(&SignOutExpired{})
	}

	const stays, pauses, ends = "stays", "pauses", "ends"
	for name, c := range map[string]struct {
		event, undo step
		want        string
	}{
		"signed out":            {do(&EndSessions{User: acmeRobot}), enable, stays},
		"gets a group":          {user(func(u *iam.User) { u.Groups = append(u.Groups, acmeVault) }), enable, stays},
		"API needs a factor":    {api(func(c *iam.Client) { c.SecondFactor = true }), enable, stays},
		"maker leaves":          {do(&OffboardUser{ID: acmeAdmin}), enable, stays},
		"disabled":              {user(func(u *iam.User) { u.Active = false }), enable, pauses},
		"expired":               {expire, user(func(u *iam.User) { u.ExpiresAt = 0 }), pauses},
		"organization disabled": {organization(true), organization(false), pauses},
		"API disabled":          {api(func(c *iam.Client) { c.Active = false }), enableAPI, pauses},
		"locked": {
			do(&LockUser{ID: acmeRobot, Until: iam.LockedByAdministrator}), do(&LockUser{ID: acmeRobot}), pauses,
		},
		"not admitted": {
			api(func(c *iam.Client) { c.AdmittedRoles = nil }),
			api(func(c *iam.Client) { c.AdmittedRoles = []iam.ID{roleCustomer} }), pauses,
		},
		"moved": {
			user(func(u *iam.User) { u.Organization = boltID }), user(func(u *iam.User) { u.Organization = acmeID }), ends,
		},
		"locked down":       {do(&LockDownUser{ID: acmeRobot}), enable, ends},
		"off-boarded":       {do(&OffboardUser{ID: acmeRobot}), enable, ends},
		"maker locked down": {do(&LockDownUser{ID: acmeAdmin}), enable, ends},
		"API locked down":   {do(&LockDownClient{ID: paymentsAPI().ID}), enableAPI, ends},
		"API deleted":       {do(&DeleteClient{ID: paymentsAPI().ID}), do(&CreateClient{Client: paymentsAPI()}), ends},
		"deleted":           {do(&DeleteUser{ID: acmeRobot}), do(&CreateUser{User: robot(30, "acme-prod", acmeID)}), ends},
	} {
		m := withRobot(t)
		c.event(m)
		during := m.lastingKeyWorks(acmeRobot)
		c.undo(m)

		if after := m.lastingKeyWorks(acmeRobot); during != (c.want == stays) || after != (c.want != ends) {
			t.Errorf("%s: want that the key %s, but it works: %t, and afterward: %t", name, c.want, during, after)
		}
	}
}

func TestRobotHasOnlyKeys(t *testing.T) {
	m := withRobot(t)
	changed := func(change func(*iam.User)) Command { return m.changedAccount(acmeRobot, change) }
	written := func(write func(*store.Tx)) error {
		var refusal error
		m.copy(t).write(func(tx *store.Tx, _ Meta) {
			begun := tx.Changed()
			write(tx)
			refusal = checkRobots(tx, new(UpdateUser), tx.ChangesSince(begun))
		})
		return refusal
	}

	for name, change := range map[string]func(*iam.User){
		"address":        func(u *iam.User) { u.Email = "robot@acme.example" },
		"directory name": func(u *iam.User) { u.DirectoryName = "robot" },
		"superuser":      func(u *iam.User) { u.Superuser = true },
	} {
		disguised := changed(func(u *iam.User) { change(u); u.Robot = false }) // which passes Validate
		if m.ask(Origin{Actor: iam.ActorOperator}, disguised).Refusal == nil {
			t.Errorf("a robot got: %s", name)
		}
	}

	for name, write := range map[string]func(*store.Tx){
		"password": func(tx *store.Tx) { u, _ := tx.User(acmeRobot); u.PasswordHash = "hash"; tx.PutUser(u) },
		"factor":   func(tx *store.Tx) { tx.PutFactor(iam.Factor{User: acmeRobot, ID: id('f', 1), Kind: iam.FactorTOTP}) },
		"link":     func(tx *store.Tx) { tx.PutLink(iam.Link{User: acmeRobot, Provider: acmeProvider, Subject: "s"}) },
		"SSH key":  func(tx *store.Tx) { tx.PutSSHKey(sshKey(acmeRobot, 1)) },
		"ticket": func(tx *store.Tx) {
			tx.PutEmailToken(iam.EmailToken{Purpose: iam.SetupLink, User: acmeRobot, Digest: digest(9)})
		},
	} {
		if written(write) == nil {
			t.Errorf("a robot got: %s", name)
		}
	}

	m.refuse(m.changedOrganization(acmeID, func(o *iam.Organization) { o.Admins = []iam.ID{acmeRobot} }), iam.Conflict)
	m.refuse(&CreateAPIKey{Key: iam.APIKey{ID: id('k', 2), Owner: acmeRobot, Name: "any", Digest: digest(2)}, Days: 1},
		iam.ValidationError)

	m.do(changed(func(u *iam.User) { u.Robot, u.Roles = false, []iam.ID{roleAdmin} }))
	m.do(m.changedAccount(bob, func(u *iam.User) { u.Robot, u.Email, u.PasswordHash = true, "", iam.UnusableHash }))
	m.refuse(&DeleteUser{ID: id('u', 1)}, iam.Conflict) // the last administrator

	m.view(func(r *store.Reader) {
		u, _ := r.User(acmeRobot)
		subject := access.Resolve(r, u)
		if !slices.Equal(r.Robots(), []iam.ID{acmeRobot}) || r.PeopleCount() != r.UserCount()-1 {
			t.Errorf("the mark has changed: the robots are %v", r.Robots())
		}
		if subject.Administers(r) {
			t.Errorf("a robot has the scopes %v", subject.Scopes())
		}

		entry := access.Entry{Occasion: access.NewLogin, User: u, Strength: access.Strength{ACR: iam.ACRPasskey}}
		if access.Admit(m.latest(r), entry) == access.Admitted {
			t.Error("a robot can sign in")
		}
	})
}

func TestImportKeepsRobotsAndPeopleApart(t *testing.T) {
	cat, dog := theirs(3, "cat", "h"), theirs(4, "dog", iam.UnusableHash)
	dog.User.Email, dog.User.Robot = "", true
	s := importInto(peopled(t))
	s.bring(people(cat, dog))

	if u := s.userOf(dog.User.ID); !u.Robot || !u.Outsider || len(u.Roles) > 0 {
		t.Fatalf("the imported robot: %+v", u)
	}

	asRobot, asPerson := theirs(3, "cat", iam.UnusableHash), theirs(4, "dog", "h")
	asRobot.User.Email, asRobot.User.Robot = "", true
	s.bring(people(asRobot, asPerson))

	if u := s.userOf(dog.User.ID); s.userOf(cat.User.ID).Robot || !u.Robot || u.CheckRobot() != nil {
		t.Errorf("an import has changed what an account is: %+v", u)
	}
}
