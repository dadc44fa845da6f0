package scim

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// isVouched tells whether it is known whose account it is: a directory has provisioned it, or its e-mail address is verified. Anybody
// can register under any other name and address, to receive what the person of that name is given.
func isVouched(u iam.User) bool { return u.DirectoryName != "" || u.Verified }

// userName is the name by which directories know an account. One that no directory has provisioned yet is known by its e-mail
// address, so that a directory finds the accounts of before.
func userName(u iam.User) string { return cmp.Or(u.DirectoryName, u.Email) }

// userObject is an account as directories see it. They may look for people by any attribute, so an account that could be anybody's
// shows nothing that its owner has chosen.
func (s *Service) userObject(r *store.Reader, u iam.User) object {
	o := object{"schemas": []string{schemaUser}, "id": u.ID.String(), "userName": u.ID.String(), "active": u.ShownAsActive(), "meta": s.meta(&users, u.ID, u.CreatedAt, u.UpdatedAt)}
	if isVouched(u) {
		addPerson(o, u)
	}
	addStanding(o, r, u, s.Login.Now())
	var held []object
	for _, id := range slices.Concat(u.Roles, u.Groups) {
		if e, shown := entryOf(r, id); shown {
			held = append(held, object{"value": id.String(), "display": e.name, "$ref": s.address(&groups, id)})
		}
	}
	if len(held) > 0 {
		o["groups"] = held
	}
	return o
}

// addPerson adds who the account belongs to.
func addPerson(o object, u iam.User) {
	if o["userName"] = userName(u); u.Email != "" {
		o["emails"] = []object{{"value": u.Email, "type": "work", "primary": true}}
	}
	name := object{}
	for _, t := range []struct {
		into        object
		name, value string
	}{
		{o, "externalId", u.ExternalID},
		{o, "displayName", u.DisplayName},
		{o, "locale", u.Locale},
		{name, "givenName", u.FirstName},
		{name, "familyName", u.LastName},
	} {
		if t.value != "" {
			t.into[t.name] = t.value
		}
	}
	if len(name) > 0 {
		o["name"] = name
	}
	if u.Phone != "" {
		o["phoneNumbers"] = []object{{"value": u.Phone, "type": mobile}}
	}
}

const mobile = "mobile"

// person is what a directory says of an account.
type person struct {
	name, key, email string
	profile          iam.ProfileChange
	active           *bool // nil: it does not say
}

// personOf reads a user that is complete.
func personOf(o object) (p person, err error) {
	p.name, p.key = strings.TrimSpace(textOf(o, "userName")), textOf(o, "externalId")
	if p.name == "" {
		return p, refuse(invalidValue, "The attribute userName must not be empty.")
	}
	if active, said := o["active"].(bool); said {
		p.active = &active
	}
	if p.email = bestOf(listOf(o, "emails")); p.email == "" && iam.CheckEmail(p.name) == nil {
		p.email = p.name
	}
	name, _ := o["name"].(object)
	phone := ""
	for _, number := range listOf(o, "phoneNumbers") {
		if strings.EqualFold(textOf(number, "type"), mobile) {
			phone = typed.Phone(textOf(number, "value"))
		}
	}
	p.profile = iam.ProfileChange{
		FirstName: new(textOf(name, "givenName")), LastName: new(textOf(name, "familyName")), DisplayName: new(textOf(o, "displayName")),
		Phone: &phone, Locale: new(strings.ReplaceAll(textOf(o, "locale"), "_", "-")),
	}
	login.DropUnusable(&p.profile) // no phone number may keep a directory from disabling an account
	return p, nil
}

// bestOf is the e-mail address that an account has.
func bestOf(emails []object) string {
	rank := func(o object) int {
		switch {
		case textOf(o, "value") == "":
			return 0
		case o["primary"] == true:
			return 3
		case strings.EqualFold(textOf(o, "type"), "work"):
			return 2
		}
		return 1
	}
	best := object{}
	for _, o := range emails {
		if rank(o) > rank(best) {
			best = o
		}
	}
	return strings.TrimSpace(textOf(best, "value"))
}

// CreateUser makes an account.
func (s *Service) CreateUser(ctx context.Context, c Caller, body []byte) (Resource, error) {
	o, err := users.read(body)
	if err != nil {
		return Resource{}, err
	}
	p, err := personOf(o)
	if err != nil {
		return Resource{}, err
	}
	if err := s.State.CatchUp(ctx); err != nil {
		return Resource{}, err
	}
	u, index, err := s.Accounts.Provision(ctx, c.Origin, accounts.Provisioned{
		DirectoryName: p.name, ExternalID: p.key, Email: p.email, ProfileChange: p.profile, Active: p.active == nil || *p.active,
		By: c.By.Permissions,
	})
	if err != nil {
		return Resource{}, err
	}
	return s.userResource(u, index)
}

func (s *Service) userResource(u iam.User, index uint64) (r Resource, err error) {
	r = Resource{ID: u.ID, Version: u.Version, Index: index}
	err = s.State.Read(func(in *store.Reader) error {
		r.Body = s.userObject(in, u)
		return nil
	})
	return r, err
}

// User returns an account.
func (s *Service) User(ctx context.Context, ref string, f Fields) (Resource, error) {
	u, err := s.user(ctx, ref)
	if err != nil {
		return Resource{}, err
	}
	r, err := s.userResource(u, 0)
	r.Body = f.of(&users, r.Body)
	return r, err
}

func (s *Service) user(ctx context.Context, ref string) (iam.User, error) {
	id, err := idOf(ref)
	if err != nil {
		return iam.User{}, err
	}
	return s.Accounts.Person(ctx, id.String())
}

// ReplaceUser changes an account to what the body says. What it says nothing of becomes empty, but an account stays as active as it
// was.
func (s *Service) ReplaceUser(ctx context.Context, c Caller, ref string, body []byte) (Resource, error) {
	var r Resource
	o, err := users.read(body)
	if err == nil {
		r, err = s.changeUser(ctx, c, ref, func(object) (object, error) { return o, nil })
	}
	if err != nil && replacementDisables(body) {
		return s.disableOnly(ctx, c, ref, err)
	}
	return r, err
}

// PatchUser changes parts of an account.
func (s *Service) PatchUser(ctx context.Context, c Caller, ref string, body []byte) (Resource, error) {
	r, err := s.patchWholeUser(ctx, c, ref, body)
	if err != nil && patchDisables(body) {
		return s.disableOnly(ctx, c, ref, err)
	}
	return r, err
}

func (s *Service) patchWholeUser(ctx context.Context, c Caller, ref string, body []byte) (Resource, error) {
	operations, err := readPatch(body)
	if err != nil {
		return Resource{}, err
	}
	changes, err := users.changes(operations)
	if err != nil {
		return Resource{}, err
	}
	return s.changeUser(ctx, c, ref, func(o object) (object, error) {
		for _, change := range changes {
			if err := change.apply(o); err != nil {
				return nil, err
			}
		}
		if _, said := o["active"].(bool); !said {
			return nil, refuse(invalidValue, "The attribute active must be true or false.")
		}
		return o, nil
	})
}

// changeUser makes an account what change makes of its resource. It proposes a change even if there is none: the answer to
// active=false must not arrive before the node that is the last to hear of it, whoever disabled the account.
func (s *Service) changeUser(ctx context.Context, c Caller, ref string, change func(object) (object, error)) (Resource, error) {
	id, err := idOf(ref)
	if err != nil {
		return Resource{}, err
	}
	return s.again(ctx, c, id, func() (Resource, error) {
		was, err := s.user(ctx, ref)
		if err != nil {
			return Resource{}, err
		}
		if was.Fed {
			return Resource{}, errFed("account", id)
		}
		if !isVouched(was) {
			return Resource{}, iam.Errorf(iam.Conflict, "SCIM can't change this account, because its email address is not verified. Anybody could have created an account with that address. "+
				"If the right person owns the account, run \"keystone user update NAME --verified\". If not, delete the account, so that SCIM can create a new one.")
		}
		now, err := s.userResource(was, 0)
		if err != nil {
			return Resource{}, err
		}
		next, err := change(now.Body)
		if err != nil {
			return Resource{}, err
		}
		p, err := personOf(next)
		if err != nil {
			return Resource{}, err
		}
		return s.updateUser(ctx, c, was, p)
	})
}

func (s *Service) updateUser(ctx context.Context, c Caller, was iam.User, p person) (Resource, error) {
	version, err := c.Match(was.ID)
	if err != nil {
		return Resource{}, err
	}
	update := accounts.UserChange{DirectoryName: &p.name, ExternalID: &p.key, Email: &p.email, ProfileChange: p.profile, Active: p.active}
	if !strings.EqualFold(p.email, was.Email) {
		update.Verified = new(true) // as of an account that a directory makes
	}
	u, index, err := s.Accounts.UpdateUser(ctx, accounts.Target{Ref: was.ID.String(), Version: cmp.Or(version, was.Version), By: c.By, Origin: c.Origin, Provisioning: true}, update)
	if err != nil {
		return Resource{}, err
	}
	return s.userResource(u, index)
}

// DeleteUser removes an account. It returns the log index at which it is gone.
func (s *Service) DeleteUser(ctx context.Context, c Caller, ref string) (uint64, error) {
	id, err := idOf(ref)
	if err != nil {
		return 0, err
	}
	version, err := c.Match(id)
	if err := cmp.Or(err, s.checkLocalUser(id)); err != nil {
		return 0, err
	}
	return s.Accounts.DeleteUser(ctx, accounts.Target{Ref: id.String(), Version: version, By: c.By, Origin: c.Origin, Provisioning: true})
}

// Users returns a part of the accounts that fit a filter, the oldest first.
func (s *Service) Users(ctx context.Context, q Query) (Page, error) {
	q = q.bounded()
	t, err := users.parseFilter(q.Filter)
	if err != nil {
		return Page{}, err
	}
	found := collector{query: q, of: &users}
	if name, value, ok := t.equals("id", "userName", "externalId", "emails"); ok {
		err = s.candidates(ctx, &found, t, name, value)
	} else {
		err = s.scanUsers(ctx, &found, t)
	}
	return found.page(), err
}

// candidates looks at the accounts to which an index leads.
func (s *Service) candidates(ctx context.Context, found *collector, t *test, name, value string) error {
	// A directory that does not find an account makes another one.
	return s.State.ReadLatest(ctx, func(r *store.Reader) error {
		var some []iam.User
		add := func(u iam.User, ok bool) {
			if ok && !slices.ContainsFunc(some, func(o iam.User) bool { return o.ID == u.ID }) {
				some = append(some, u)
			}
		}
		switch name {
		case "id":
			if id, err := iam.ParseID(value); err == nil {
				add(r.User(id))
			}
		case "externalId":
			some = r.UsersByExternalID(value, MaxPage)
		case "userName":
			add(r.UserByDirectoryName(value))
			fallthrough
		case "emails":
			add(r.UserByEmail(value))
		}
		for _, u := range some {
			if o := s.userObject(r, u); t.fits(o) {
				found.add(Resource{ID: u.ID, Version: u.Version, Body: o})
			}
		}
		return nil
	})
}

// atOnce is how many accounts are looked at in one view of the state, so that no view grows old.
const atOnce = 1000

func (s *Service) scanUsers(ctx context.Context, found *collector, t *test) error {
	var after iam.ID
	for more := true; more; {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := s.State.Read(func(r *store.Reader) error {
			if t == nil && found.full() { // nothing is left but to count
				found.total, more = r.UserCount(), false
				return nil
			}
			some := r.Users(after, atOnce)
			for _, u := range some {
				after = u.ID
				if t == nil && !found.next() {
					found.total++
					continue
				}
				if o := s.userObject(r, u); t.fits(o) {
					found.add(Resource{ID: u.ID, Version: u.Version, Body: o})
				}
			}
			more = len(some) == atOnce
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// collector takes the page out of what fits.
type collector struct {
	query Query
	of    *resourceType
	total int
	all   []Resource
}

// next tells whether the next resource belongs on the page.
func (c *collector) next() bool { return c.total+1 >= c.query.Start && !c.full() }

func (c *collector) full() bool { return len(c.all) >= c.query.Count }

func (c *collector) add(r Resource) {
	if c.next() {
		r.Body = c.query.Fields.of(c.of, r.Body)
		c.all = append(c.all, r)
	}
	c.total++
}

func (c *collector) page() Page { return Page{Total: c.total, Start: c.query.Start, Resources: c.all} }
