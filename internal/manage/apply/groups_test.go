//go:build clusters

package apply_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestGroupsInAnyOrder(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.expect("groups: [{name: C, parents: [b]}, {name: B, parents: [A]}, {name: A}]", plain, "create group A; create group B; create group C")
	s.expect("groups: [{name: a, parents: [B]}, {name: B, parents: [C]}, {name: C}]", plain, "update group C parents; update group B parents; update group a name parents")
	s.refused("groups:\n  - {name: X, parents: [Y]}\n  - {name: Y, parents: [X]}", plain, "file:2: groups[X].parents contains a group that does not exist: Y")
	s.refused("groups:\n  - {name: C, parents: [a]}", plain, "file:2: groups[C].parents ")
	s.refused("groups:\n  - {name: Sales}\n  - {name: ' SALES'}", plain, "file:3: groups[1].name has the same value as")
	s.apply("providers: [{kind: github, client_id: x}]\ngroups: [{name: upstream, provider: github, external_id: team}]")
	done := s.expect("groups: []", prune, "delete group a; delete group B; delete group C")
	if fmt.Sprint(done.Notes) != "[Not pruned: groups that are managed by an identity provider (1).]" {
		t.Errorf("the notes are %q", done.Notes)
	}

	s.expect("groups: [{name: upstream}]", plain, "")
}

func TestDryRunCountsThroughGroups(t *testing.T) {
	t.Parallel()
	const file = `
roles: [{name: sales}]
groups: [{name: Company}, {name: Sales, parents: [Company], roles: [sales]}, {name: Support, parents: [Company]}]
clients: [{client_id: wiki, allowed_groups: [Company]}, {client_id: crm, allowed_roles: [sales]}, {client_id: chat}]
`

	s := start(t)
	s.apply(file)

	for name, groups := range map[string][]string{"ada": {"Sales"}, "bob": {"Sales", "Support"}, "cyd": {"Support"}, "dan": nil} {
		s.CreateUser(name)
		for _, group := range groups {
			_, err := s.caller.ChangeMembers(t.Context(), group, api.MembersRequest{Add: []string{name}})
			must(t, err)
		}
	}

	for _, c := range []struct{ from, to, want string }{
		{"client_id: chat", "client_id: chat, allowed_groups: [Sales]", "2 map[chat:2] 0"},
		{"allowed_groups: [Company]", "allowed_groups: [Support]", "1 map[wiki:1] 0"},
		{"allowed_groups: [Company]", "allowed_groups: []", "0 map[] 0"},
		{", roles: [sales]", "", "2 map[crm:2] 2"},
		{"Sales, parents: [Company]", "Sales", "1 map[wiki:1] 1"},
		{", {name: Support, parents: [Company]}", "", "2 map[wiki:1] 2"},
	} {
		s.unchanged(func() {
			done, err := s.try(strings.Replace(file, c.from, c.to, 1), dryCut)
			must(t, err)
			if got := fmt.Sprint(done.Loss.People, done.Loss.Applications, done.Loss.Rights); got != c.want {
				t.Errorf("with %q for %q: people, applications and rights are %s, want %s", c.to, c.from, got, c.want)
			}
		})
	}
}

// The users of a provider choose the names of its groups, and may have taken one before the file did.
func TestNameOfGroupIsNoIdentity(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply(`
providers: [{kind: github, client_id: x}]
groups: [{name: Admins, provider: github, external_id: squatted}, {name: Staff}]
roles: [{name: ops, directory_name: ops, external_id: key}]`)
	const group, role = "file:1: groups[Admins].name is already used by a group from the identity provider \"github\"", "file:1: roles[ops].name already belongs to a role from a SCIM directory"
	for _, entry := range []string{
		"roles: [admin]", "parents: [Staff]", "roles: [admin], provider: github", "roles: [admin], external_id: squatted",
		"roles: [admin], provider: github, external_id: real", "roles: [admin], provider: '', external_id: ''",
	} {
		s.refused("groups: [{name: Admins, "+entry+"}]", plain, group)
	}
	s.refused("groups: [{name: Admins}]\nclients: [{client_id: wiki, allowed_groups: [admins]}]", plain, group)
	s.refused("groups: [{name: Admins}]\nclients: [{client_id: wiki, claims: {level: {when: [{group: Admins, value: root}]}}}]", plain, group)
	s.refused("roles: [{name: ops, scopes: [admin:users]}]", plain, role)
	s.refused("roles: [{name: ops}]\nclients: [{client_id: wiki, allowed_roles: [ops]}]", plain, role)

	for field, value := range map[string]string{
		"allowed_groups": "[admins]",
		"admit":          "[Admins]",
		"sudo_group":     "Admins, protocol: ldap, linux: true",
		"claims":         "{level: {when: [{group: Admins, value: root}]}}",
	} {
		want := "file:1: clients[wiki]." + field + " names the group"
		s.refused("clients: [{client_id: wiki, "+field+": "+value+"}]", plain, want)
	}

	s.refused("clients: [{client_id: wiki, allowed_roles: [ops]}]", plain, "file:1: clients[wiki].allowed_roles names")
	s.refused("groups: [{name: Staff, managed_by: [Admins]}]", plain, "file:1: groups[Staff].managed_by names")
	s.expect("clients: [{client_id: chat, allowed_groups: [Staff]}]", plain, "create client chat")

	const wiki = "\nclients: [{client_id: wiki, allowed_groups: [Admins]}]"
	s.expect("groups: [{name: Admins, provider: github, external_id: squatted, roles: [admin]}]"+wiki, plain, "update group Admins roles; create client wiki")
	s.expect("groups: [{name: Admins, roles: [admin]}]"+wiki, plain, "") // it gives nothing new
	s.expect(wiki, plain, "")
	s.expect("roles: [{name: ops, external_id: key, scopes: [admin:users]}]", plain, "update role ops scopes")
}
