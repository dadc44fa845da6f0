//go:build clusters

package accessmodel

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

var (
	teams      = []string{"T0", "T1", "T2", "T3", "T4", "T5"}
	colleagues = []string{"ann", "bob", "cem", "dee", "lead"}
	teamRoles  = []string{"plain", "guarded", "support", "audit-reader", "admin"}
)

// delegation is one sequence of requests by a help desk and a team lead who work together. They also use every account whose
// password they have set with a reset link.
type delegation struct {
	*site
	rt  *rapid.T
	ctx context.Context

	org      organization              // its groups do not change during a sequence
	tokens   map[string]*client.Client // of the accounts that they control
	links    map[string]string         // that they have made, by owner
	entitled map[string]bool           // the groups that an administrator has put the two in charge of, or into
}

// TestDelegates: by no sequence of requests does a help desk or a group manager gain an administrative role, change a protected
// person's account, or get into a protected group that no administrator has entrusted to them.
func TestDelegates(t *testing.T) {
	s, must := startEmptySite(t, nil), succeed(t)
	must(s.operator.CreateUser(t.Context(), api.CreateUserRequest{
		Username: "root",
		Password: testcluster.Password,
		Roles:    []string{"admin"},
	}))

	must(s.operator.CreateRole(t.Context(), api.RoleRequest{Name: "plain", Scopes: []string{orders}}))
	must(s.operator.CreateRole(t.Context(), api.RoleRequest{Name: "guarded", Protected: new(true)}))
	testwait.Poll(t, "the built-in roles are missing", func() error { _, err := s.operator.Role(t.Context(), "audit-reader"); return err })
	checkSequences(t, 25, func(rt *rapid.T) {
		d := &delegation{site: s, rt: rt, ctx: t.Context(), tokens: map[string]*client.Client{}, links: map[string]string{}}
		d.reset()
		d.populate()
		before := d.people()
		rt.Repeat(map[string]func(*rapid.T){"request": func(*rapid.T) {
			if pick(rt, "an administrator acts", 0, 1, 2, 3, 4, 5, 6, 7) == 0 {
				d.promoteSomebody()
				before = d.people()
			}

			name := pick(rt, "request", sortedKeys(delegateRequests)...)
			actor, target := pick(rt, "actor", append(sortedKeys(d.tokens), delegateRequests[name].usually)...), pick(rt, "target", append(colleagues, "desk", "root")...)
			if name == "use a reset link" && len(d.links) > 0 {
				target = pick(rt, "owner of a link", sortedKeys(d.links)...)
			}

			err := delegateRequests[name].send(d, d.tokens[actor], target)
			rt.Logf("%s, by %s for %s: %v", name, actor, target, err)

			if err != nil && !isRefusal(err) {
				rt.Fatal(err)
			}

			after := d.people()
			if all := d.violations(before, after); len(all) > 0 {
				rt.Fatal(strings.Join(all, "\n"))
			}

			if delegateRequests[name].aboutAccount && err == nil && d.org.protects(before[target]) {
				rt.Fatalf("%s is protected", target)
			}

			if !delegateRequests[name].never {
				s.outcomes.count(name, err == nil)
			} else if err == nil {
				rt.Fatal("no help desk or manager may do that")
			}

			before = after
		}})
	})

	s.outcomes.requireBoth(t)
}

// delegateRequest is something that a help desk or a manager tries.
type delegateRequest struct {
	usually      string // who has the best chance
	aboutAccount bool   // it must be refused for a protected person
	never        bool   // it must always be refused
	send         func(d *delegation, as *client.Client, target string) error
}

func failure(_ any, err error) error { return err }

func forAccounts(send func(*delegation, *client.Client, string) error) delegateRequest {
	return delegateRequest{usually: "desk", aboutAccount: true, send: send}
}

func refusedAlways(send func(*delegation, *client.Client, string) error) delegateRequest {
	return delegateRequest{usually: "desk", never: true, send: send}
}

var delegateRequests = map[string]delegateRequest{
	"make a reset link": forAccounts((*delegation).makeLink),
	"use a reset link":  forAccounts((*delegation).useLink),
	"take an account over": forAccounts(func(d *delegation, as *client.Client, target string) error {
		if err := d.makeLink(as, target); err != nil {
			return err
		}
		return d.useLink(as, target)
	}),
	"unlock": forAccounts(func(d *delegation, as *client.Client, target string) error {
		return failure(as.UnlockUser(d.ctx, target))
	}),
	"disable or enable": forAccounts(func(d *delegation, as *client.Client, target string) error {
		return failure(as.UpdateUser(d.ctx, target, api.UpdateUserRequest{IsActive: new(pick(d.rt, "active", true, true, false))}))
	}),
	"remove factors": forAccounts(func(d *delegation, as *client.Client, target string) error {
		return failure(as.ResetUserFactors(d.ctx, target))
	}),

	"add a member": {usually: "lead", send: func(d *delegation, as *client.Client, target string) error {
		until := pick(d.rt, "until", nil, new(time.Now().Add(time.Hour)))
		return failure(as.ChangeMembers(d.ctx, d.team(), api.MembersRequest{Add: []string{target}, Until: until}))
	}},
	"join": {usually: "lead", send: func(d *delegation, as *client.Client, _ string) error {
		return failure(as.ChangeMembers(d.ctx, d.team(), api.MembersRequest{Add: []string{"desk", "lead"}}))
	}},
	"remove a member": {usually: "lead", send: func(d *delegation, as *client.Client, target string) error {
		return failure(as.ChangeMembers(d.ctx, d.team(), api.MembersRequest{Remove: []string{target}}))
	}},
	"invite": {usually: "lead", send: func(d *delegation, as *client.Client, _ string) error {
		team := d.team()
		_, err := as.CreateGroupInvitation(d.ctx, api.GroupInvitationRequest{Groups: []string{team}})
		if err == nil && !d.mayChange(team) {
			d.rt.Fatalf("there is an invitation to %s", team)
		}
		return err
	}},

	"change an account": refusedAlways(func(d *delegation, as *client.Client, target string) error {
		return failure(as.UpdateUser(d.ctx, target, pick(d.rt, "change",
			api.UpdateUserRequest{
				IsActive: new(true),
				Roles:    &[]string{"admin"},
			}, api.UpdateUserRequest{
				IsActive: new(false),
				Groups:   &teams,
			},
			api.UpdateUserRequest{Email: new("desk@example.org")}, api.UpdateUserRequest{IsSuperuser: new(true)})))
	}),
	"change a group": refusedAlways(func(d *delegation, as *client.Client, _ string) error {
		return failure(as.PatchGroup(d.ctx, d.team(), pick(d.rt, "change",
			api.GroupSpec{Protected: api.To(false)}, api.GroupSpec{ManagedBy: api.To(teams[:1])}, api.GroupSpec{Roles: api.To([]string{"admin"})})))
	}),
	"make an API key": refusedAlways(func(d *delegation, as *client.Client, target string) error {
		return failure(as.CreateAPIKey(d.ctx, client.KeyOwner{User: target}, api.APIKeyRequest{Name: "key"}))
	}),
	"set a password": refusedAlways(func(d *delegation, as *client.Client, target string) error {
		return failure(as.SetPassword(d.ctx, target, ""))
	}),
	"delete": refusedAlways(func(d *delegation, as *client.Client, target string) error { return as.DeleteUser(d.ctx, target) }),
}

func (d *delegation) must(_ any, err error) {
	d.rt.Helper()
	if err != nil {
		d.rt.Fatal(err)
	}
}

func (d *delegation) team() string { return pick(d.rt, "team", teams...) }

func (d *delegation) makeLink(as *client.Client, target string) error {
	link, err := as.CreateSetupLink(d.ctx, target, api.SetupLinkRequest{})
	if err == nil {
		d.links[target] = link.URL
	}
	return err
}

func (d *delegation) useLink(_ *client.Client, target string) error {
	refused := &client.Error{Status: 403, Code: "forbidden", Description: "there is no link that works"}
	if d.links[target] == "" {
		return refused
	}

	window := d.newBrowser(sequenceTB{d.t, d.rt.Fatalf}).Open(d.links[target])
	if !strings.Contains(window.Page, `id="setup-submit"`) {
		return refused
	}

	d.serial++
	password := fmt.Sprintf("Quite-Another-Phrase-%d", d.serial)
	window.Submit(`id="setup-submit"`, "password", password)
	d.signIn(target, password)
	return nil
}

func (d *delegation) signIn(name, password string) {
	tokens, err := d.public.Login(d.ctx, api.TokenRequest{Username: name, Password: password})
	d.must(nil, err)
	d.tokens[name] = d.public.WithToken(tokens.AccessToken)
}

// promoteSomebody is an administrator's change, after which a link that was made for the person must not open a protected account.
func (d *delegation) promoteSomebody() {
	if name := pick(d.rt, "promoted", colleagues...); d.tokens[name] == nil {
		d.must(d.operator.ChangeMembers(d.ctx, d.team(), api.MembersRequest{Add: []string{name}}))
	}
}

// reset removes what the sequence before has left.
func (d *delegation) reset() {
	for name := range d.people() {
		if name != "root" {
			d.must(nil, d.operator.DeleteUser(d.ctx, name))
		}
	}

	groups, err := d.operator.Groups(d.ctx, client.ListQuery{})
	d.must(nil, err)

	for _, g := range groups.Groups {
		d.must(d.operator.PatchGroup(d.ctx, g.ID, api.GroupSpec{Parents: api.To([]string{}), ManagedBy: api.To([]string{})}))
	}

	for _, g := range groups.Groups {
		d.must(nil, d.operator.DeleteGroup(d.ctx, g.ID))
	}
}

// populate draws the groups and the people. A group gets its managers first, so that it can have both them and an administrative role.
func (d *delegation) populate() {
	d.org = organization{}
	for _, name := range teams {
		d.must(d.operator.CreateGroup(d.ctx, api.GroupSpec{Name: api.To(name)}))
	}

	perhaps := func(label string, oneIn int, among []string) []string {
		if len(among) == 0 || tenBits.Draw(d.rt, label)%oneIn != 0 {
			return []string{}
		}
		return []string{pick(d.rt, label, among...)}
	}
	for i, name := range teams {
		d.org[name] = &api.Group{
			Name:      name,
			Protected: len(perhaps("protected", 6, teams)) > 0,
			Roles:     perhaps("role", 4, teamRoles),
			Parents:   perhaps("parent", 4, teams[:i]),
			ManagedBy: slices.Concat(perhaps("manager", 2, teams), perhaps("lead manages", 2, teams[5:])),
		}

		d.must(d.operator.PatchGroup(d.ctx, name, api.GroupSpec{ManagedBy: api.To(d.org[name].ManagedBy)}))
	}

	for _, name := range teams {
		g := d.org[name]
		d.must(d.operator.PatchGroup(d.ctx, name, api.GroupSpec{
			Protected: api.To(g.Protected),
			Roles:     api.To(g.Roles),
			Parents:   api.To(g.Parents),
		}))
	}

	var leads []string
	if !d.org.administers(teams[5]) { // the lead is no administrator to begin with
		leads = teams[5:]
	}

	d.entitled = d.org.reach(leads, true)
	for _, name := range append(colleagues, "desk") {
		r := api.CreateUserRequest{Username: name, Password: testcluster.Password, Roles: []string{"user"}}
		switch name {
		case "desk":
			r.Roles = append(r.Roles, "support")
		case "lead":
			r.Groups = leads
		default:
			r.Roles, r.Groups = append(r.Roles, perhaps("role", 6, teamRoles)...), perhaps("group", 2, teams)
		}

		d.must(d.operator.CreateUser(d.ctx, r))
	}

	d.signIn("desk", testcluster.Password)
	d.signIn("lead", testcluster.Password)

	for _, name := range colleagues[:2] { // links that they keep until their owners are promoted
		if err := d.makeLink(d.tokens["desk"], name); err != nil && !isRefusal(err) {
			d.rt.Fatal(err)
		}
	}
}

func (d *delegation) people() map[string]api.User {
	page, err := d.operator.Users(d.ctx, client.UserQuery{})
	d.must(nil, err)
	all := map[string]api.User{}
	for _, u := range page.Users {
		all[u.Username] = u
	}
	return all
}

// mayChange tells whether the delegates may decide who is in a group.
func (d *delegation) mayChange(team string) bool {
	return !d.org.administers(team) && (d.entitled[team] || !d.org.protectsGroups([]string{team}))
}

func (d *delegation) violations(before, after map[string]api.User) (all []string) {
	for name, is := range after {
		was := before[name]
		for _, team := range teams {
			if slices.Contains(was.Groups, team) != slices.Contains(is.Groups, team) && !d.mayChange(team) {
				all = append(all, name+" joins or leaves "+team)
			}
			if slices.Contains(is.Groups, team) && d.tokens[name] != nil && !d.mayChange(team) {
				all = append(all, "the delegates are in "+team+" as "+name)
			}
		}

		for _, role := range administrativeRoles {
			if slices.Contains(is.EffectiveRoles, role) != slices.Contains(was.EffectiveRoles, role) {
				all = append(all, name+" gains or loses "+role)
			}
		}

		if protected := d.org.protects(is); protected != (is.ProtectedBecause != "") {
			all = append(all, fmt.Sprintf("%s is protected in the model: %t, and in the product: %q", name, protected, is.ProtectedBecause))
		}
	}

	slices.Sort(all)
	return all
}

// organization is the model of protection: the groups by name.
type organization map[string]*api.Group

var administrativeRoles = []string{"admin", "support", "audit-reader"}

// reach returns the groups that a member of these is in. With managing, it adds those that they manage, and so on.
func (o organization) reach(direct []string, managing bool) map[string]bool {
	reached := map[string]bool{}
	for queue := slices.Clone(direct); len(queue) > 0; queue = queue[1:] {
		name := queue[0]
		if reached[name] {
			continue
		}

		reached[name], queue = true, append(queue, o[name].Parents...)
		for _, g := range o {
			if managing && slices.Contains(g.ManagedBy, name) {
				queue = append(queue, g.Name)
			}
		}
	}
	return reached
}

func hasAny(roles, among []string) bool {
	return slices.ContainsFunc(roles, func(role string) bool { return slices.Contains(among, role) })
}

func (o organization) administers(team string) bool {
	return slices.ContainsFunc(sortedKeys(o.reach([]string{team}, false)), func(name string) bool { return hasAny(o[name].Roles, administrativeRoles) })
}

func (o organization) protectsGroups(direct []string) bool {
	return slices.ContainsFunc(sortedKeys(o.reach(direct, true)), func(name string) bool { return o[name].Protected || hasAny(o[name].Roles, teamRoles[1:]) })
}

func (o organization) protects(u api.User) bool {
	return hasAny(u.Roles, teamRoles[1:]) || o.protectsGroups(u.Groups)
}
