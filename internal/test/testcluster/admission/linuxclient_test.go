//go:build clusters

package admission_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestLinuxClient(t *testing.T) {
	testcluster.InParallel(t)
	e := &entrance{Cluster: testcluster.StartWith(t, 3, func(c *node.Config) {
		testcluster.WithProtocols(c)
		c.Settings.URL = "https://auth.example.org" // for invitations
	})}
	if _, err := e.Leader().Operator().CreateRole(t.Context(), api.RoleRequest{Name: "auditor"}); err != nil {
		t.Fatal(err)
	}

	for name, check := range map[string]func(*visitor){
		"fields": checkLinuxFields, "sudo group": checkSudoGroup, "limited administrators": checkWhoMaySetSudoGroup,
		"apply": checkApplyOfLinuxClient, "every node": checkSettingsListEveryNode, "invitations": checkNoInvitationGivesSudo,
	} {
		t.Run(name, func(t *testing.T) { check(e.newVisitor(t, wayIn{})) })
	}
}

func (v *visitor) createLinuxHosts() string {
	return testldap.NewApp(v.t, v.operator, v.name+"-hosts", api.ClientOptions{Linux: api.To(true)}).Name
}

func sudoGroupChange(group string) api.PatchClientRequest {
	return api.PatchClientRequest{ClientOptions: api.ClientOptions{SudoGroup: api.To(group)}}
}

func (v *visitor) isRefusedWith(words string, err error) {
	v.t.Helper()
	if err == nil || !strings.Contains(fmt.Sprintf("%v %#v", err, err), words) {
		v.t.Errorf("want a refusal with %q, got %#v", words, err)
	}
}

func checkLinuxFields(v *visitor) {
	ctx, hosts := v.t.Context(), v.createLinuxHosts()
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(v.name)}))
	create := func(id string, o api.ClientOptions) error {
		return testcluster.ErrorOf(v.operator.CreateClient(ctx, api.CreateClientRequest{
			ClientID:      id,
			Name:          "Hosts",
			AllowedIPs:    []string{"192.0.2.0/24"},
			ClientOptions: o,
		}))
	}

	v.isRefusedWith(`needs the field "protocol" to be "ldap"`, create("switches", api.ClientOptions{
		Linux:    api.To(true),
		Protocol: api.To("radius"),
	}))

	v.isRefusedWith("cache_lease must be false", create("nas", api.ClientOptions{
		Protocol:   api.To("ldap"),
		CacheLease: api.To(true),
	}))

	v.isRefusedWith("only letters, digits", create("a:b", api.ClientOptions{Linux: api.To(true)}))
	v.isRefusedWith("only if the client is for Linux hosts", create("nas", api.ClientOptions{
		Protocol:  api.To("ldap"),
		SudoGroup: api.To(v.name),
	}))

	v.isRefusedWith("does not exist", testcluster.ErrorOf(v.operator.PatchClient(ctx, hosts, sudoGroupChange("nobody"))))
	v.isRefusedWith("linux", testcluster.ErrorOf(v.operator.PatchClient(ctx, hosts, api.PatchClientRequest{ClientOptions: api.ClientOptions{Linux: api.To(false)}})))
	v.isRefusedWith("is not for Linux hosts", testcluster.ErrorOf(v.operator.LinuxSettings(ctx, testldap.NewApp(v.t, v.operator, "nas", api.ClientOptions{}).Name)))
}

func checkSudoGroup(v *visitor) {
	ctx, hosts, admins := v.t.Context(), v.createLinuxHosts(), v.name+" Admins"
	testwait.Poll(v.t, "the help desk's role is missing", func() error { return testcluster.ErrorOf(v.operator.Role(ctx, iam.RoleSupport)) })
	_, desk := v.supported()
	explains := func(sudo bool) {
		v.t.Helper()
		testwait.Poll(v.t, "access explain", func() error { // POSIX names are assigned in the background
			e, err := v.operator.ExplainAccess(ctx, v.name, hosts, "")
			if got := e.Claims["linux"]; err != nil || got["sudo"] != sudo || got["posix_name"] == "" {
				return fmt.Errorf("got %v, %v, want sudo %v", got, err, sudo)
			}
			return nil
		})
	}
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(admins)}))
	v.must(v.operator.PatchGroup(ctx, v.name, api.GroupSpec{Parents: api.To([]string{admins})}))
	explains(false)
	v.must(v.operator.PatchClient(ctx, hosts, sudoGroupChange(admins)))
	explains(true)
	v.catchUp()
	v.isRefusedWith("protected group "+admins, testcluster.ErrorOf(desk.ResetUserFactors(ctx, v.name)))

	v.must(v.operator.PatchGroup(ctx, admins, api.GroupSpec{Name: api.To(admins + " 2")}))
	if c, err := v.operator.ClientByID(ctx, hosts); err != nil || c.SudoGroup.Value != admins+" 2" {
		v.t.Errorf("after a rename: %q, %v", c.SudoGroup.Value, err)
	}
	v.must(v.operator.UpdateUser(ctx, v.name, api.UpdateUserRequest{IsActive: new(false)}))
	explains(false)
	v.must(v.operator.PatchGroup(ctx, v.name, api.GroupSpec{Parents: api.To([]string{})}))
	v.isRefusedWith("sudo_group", v.operator.DeleteGroup(ctx, admins+" 2"))
	v.must(v.operator.PatchClient(ctx, hosts, sudoGroupChange("")))
	v.must(nil, v.operator.DeleteGroup(ctx, admins+" 2"))
}

func checkWhoMaySetSudoGroup(v *visitor) {
	ctx, hosts := v.t.Context(), v.createLinuxHosts()
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(v.name)}))

	for i, scopes := range [][]string{{"write:clients"}, {"admin:clients"}, {"admin:users", "write:clients"}, {"admin:clients", "admin:users"}} {
		role := fmt.Sprint(v.name, "-", i)
		v.must(v.operator.CreateRole(ctx, api.RoleRequest{Name: role, Scopes: scopes}))
		_, limited := v.delegate(role)
		for _, change := range [][2]string{{"", v.name}, {v.name, ""}} {
			v.must(v.operator.PatchClient(ctx, hosts, sudoGroupChange(change[0])))
			v.catchUp()
			if _, err := limited.PatchClient(ctx, hosts, sudoGroupChange(change[1])); (err == nil) != (i == 3) {
				v.t.Errorf("with %v, from %q to %q: %v", scopes, change[0], change[1], err)
			}
		}
	}
}

func checkNoInvitationGivesSudo(v *visitor) {
	ctx, hosts := v.t.Context(), v.createLinuxHosts()
	sudoers, inner, leads, other := v.name+"-sudoers", v.name+"-inner", v.name+"-leads", v.name+"-other"
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(leads)}))
	v.must(v.operator.PatchGroup(ctx, leads, api.GroupSpec{ManagedBy: list(leads)}))
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(sudoers), ManagedBy: list(leads)}))
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(inner), ManagedBy: list(leads), Parents: list(sudoers)}))
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(other), ManagedBy: list(leads)}))
	name, manager := v.delegate("auditor")
	v.must(v.operator.ChangeMembers(ctx, leads, api.MembersRequest{Add: []string{name}}))
	v.catchUp()
	invite := func(by *client.Client, group string) error {
		return testcluster.ErrorOf(by.CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{group}}))
	}
	for _, group := range []string{sudoers, inner, leads, other} {
		v.must(nil, invite(manager, group))
	}

	v.must(v.operator.PatchClient(ctx, hosts, sudoGroupChange(sudoers)))
	v.catchUp()

	for _, group := range []string{sudoers, inner, leads} {
		v.isRefusedWith("can use sudo", invite(manager, group))
		v.isRefusedWith("can use sudo", invite(v.operator, group))
	}

	v.must(v.operator.PatchClient(ctx, hosts, sudoGroupChange("")))
	v.catchUp()
	left, err := v.operator.GroupInvitations(ctx, client.ListQuery{})
	if err != nil || len(left.Invitations) != 1 || left.Invitations[0].Groups[0] != other {
		v.t.Errorf("want only the invitation to %s, got %+v, %v", other, left, err)
	}
}

func TestCutOffNodeServesHostsNoOldFiles(t *testing.T) {
	t.Parallel()
	c := testcluster.StartWith(t, 3, func(c *node.Config) { c.StaleReads = time.Hour })
	testldap.NewApp(t, c.Leader().Operator(), "hosts", api.ClientOptions{Linux: api.To(true)})
	left := c.Nodes[2].Client()
	testwait.Poll(t, "there is no revocation list", func() error { return testcluster.ErrorOf(left.SSHRevocationList(t.Context())) })
	c.Nodes[0].Stop()
	c.Nodes[1].Stop()
	testwait.Poll(t, "the node still answers", func() error {
		if _, err := left.SSHRevocationList(t.Context()); client.CodeOf(err) != "temporarily_unavailable" {
			return errors.Join(errors.New("no refusal"), err)
		}
		return nil
	})

	c.Nodes[0].Start()
	c.Nodes[1].Start()
	c.WaitReady()
}

func checkApplyOfLinuxClient(v *visitor) {
	v.createLinuxHosts() // which waits for the command version
	spec := api.ClientSpec{ClientID: "applied"}
	spec.Name, spec.Linux, spec.SudoGroup = api.To("Applied"), api.To(true), api.To(v.name)
	request := api.ApplyRequest{Configuration: api.Configuration{
		Groups:  []api.GroupSpec{{Name: api.To(v.name)}},
		Clients: []api.ClientSpec{spec},
	}}
	for _, changes := range []int{2, 0} {
		if applied, err := v.operator.Apply(v.t.Context(), request); err != nil || len(applied.Changes) != changes {
			v.t.Errorf("want %d changes, got %+v, %v", changes, applied.Changes, err)
		}
	}

	if c, err := v.operator.ClientByID(v.t.Context(), "applied"); err != nil || !c.Linux.Value || c.Protocol.Value != "ldap" || c.SudoGroup.Value != v.name {
		v.t.Errorf("got %+v, %v", c.ClientOptions, err)
	}
}

func checkSettingsListEveryNode(v *visitor) {
	hosts := v.createLinuxHosts()
	var want []string
	for _, n := range v.Nodes {
		want = append(want, "ldaps://"+n.Protocols().LDAPS)
	}

	testwait.Poll(v.t, "the settings lack a node", func() error { // a busy node may miss one survey
		s, err := v.operator.LinuxSettings(v.t.Context(), hosts)
		if err != nil {
			return err
		}
		if !slices.Equal(s.LDAPURLs, want) || len(s.Warnings) > 0 || !strings.Contains(s.Files[0].Content, "ldap_uri = "+strings.Join(want, ", ")+"\n") {
			return fmt.Errorf("got %v and %v, want %v", s.LDAPURLs, s.Warnings, want)
		}
		return nil
	})
}
