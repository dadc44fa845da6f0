package fsm

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestAgentsStayWithinTheirLimits(t *testing.T) {
	founded := withOrganizations(t)
	change := founded.changedAccount

	bounded := member(21, "temp", acmeID)
	bounded.ExpiresAt = founded.now.Add(time.Hour)
	founded.do(&CreateUser{User: bounded})

	invite := func(n int, organization iam.ID, change func(*iam.User)) iam.ID {
		u := invitedMember(n, organization)
		change(&u)
		founded.do(&CreateUser{User: u})
		return u.ID
	}
	unused, foreignUnused := invite(22, acmeID, func(*iam.User) {}), invite(23, boltID, func(*iam.User) {})
	unusedInFinance := invite(24, acmeID, func(u *iam.User) { u.Groups = []iam.ID{financeGroup} })
	unusedBounded := invite(25, acmeID, func(u *iam.User) { u.ExpiresAt = bounded.ExpiresAt })
	provisioned := invite(26, acmeID, func(u *iam.User) { u.DirectoryName = "from-scim" })
	withPasskey := invite(27, acmeID, func(*iam.User) {})
	founded.do(&AddFactor{Factor: passkey(withPasskey, 1)})
	leaver := invite(28, acmeID, func(u *iam.User) { u.PasswordHash = "hash" })
	founded.ask(byAdministrator, &OffboardUser{ID: leaver})
	readdress := func(u *iam.User) { u.Email = "gone@acme.example" }

	create := func(name, email string, verified bool) Command {
		u := member(20, name, acmeID)
		u.Email, u.Verified = email, verified
		return &CreateUser{User: u}
	}
	link := func(user iam.ID) Command {
		return &IssueSetupLink{User: user, Digest: digest(1), Seconds: 60, Maker: acmeAdmin}
	}
	password := func(user iam.ID) Command {
		return &SetPassword{ID: user, New: NewPassword{Hash: "other", OldHash: "hash"}}
	}
	admins := func(organization iam.ID, admins ...iam.ID) Command {
		return founded.changedOrganization(organization, func(o *iam.Organization) { o.Admins = admins })
	}
	disable := func(u *iam.User) { u.Active = false }
	enable := func(u *iam.User) { u.Active = true }

	for _, c := range []struct {
		name    string
		cmd     Command
		allowed string // the initials of administrator, directory and provider
	}{
		{"create", create("new", "new@anywhere.example", false), "adp"},
		{"confirm in the own domain", create("new", "new@ACME.example", true), "adp"},
		{"confirm elsewhere", create("new", "new@anywhere.example", true), ""},
		{"another organization's domain", create("new", "ceo@bolt.example", false), ""},
		{"the cluster's domain", create("new", "ceo@own.example", false), ""},
		{"a domain in the username", create("ceo@own.example", "", false), ""},
		{"a foreign address as the username", create("cto@staff.example", "cto@staff.example", false), ""},
		{"an own address as the username", create("new@acme.example", "new@acme.example", false), "adp"},
		{"a system name", create("admin", "", false), ""},
		{"create outside", &CreateUser{User: member(20, "new", iam.ID{})}, ""},
		{"create in another", &CreateUser{User: member(20, "new", boltID)}, ""},

		{"disable", change(acmeWorker, disable), "adp"},
		{"disable with other access", change(acmeInFinance, disable), "adp"},
		{"disable the protected", change(acmeProtected, disable), "dp"},
		{"disable another's", change(boltWorker, disable), ""},
		{"disable staff", change(bob, disable), ""},
		{"lift a hold", change(acmeHeld, enable), ""},
		{"replace a hold", change(acmeHeld, func(u *iam.User) { u.Hold = iam.HoldOrganization }), ""},
		{"delete", &DeleteUser{ID: acmeWorker}, "d"},
		{"delete the held", &DeleteUser{ID: acmeHeld}, ""},
		{"delete with an end date", &DeleteUser{ID: bounded.ID}, ""},
		{"delete the unused", &DeleteUser{ID: unused}, "ad"},
		{"delete another's unused", &DeleteUser{ID: foreignUnused}, ""},
		{"delete the unused with other access", &DeleteUser{ID: unusedInFinance}, "d"},
		{"delete the unused with an end date", &DeleteUser{ID: unusedBounded}, ""},
		{"delete the provisioned", &DeleteUser{ID: provisioned}, "d"},
		{"delete a leaver", &DeleteUser{ID: leaver}, "d"},
		{"change an address", change(acmeWorker, readdress), "dp"},
		{"change the address of the unused", change(unused, readdress), "adp"},
		{"change the address of another's unused", change(foreignUnused, readdress), ""},
		{"change the address of the unused with other access", change(unusedInFinance, readdress), "p"},
		{"change the address of a passkey's holder", change(withPasskey, readdress), "dp"},
		{"free the held's address", change(acmeHeld, func(u *iam.User) { u.Email = "gone@acme.example" }), ""},
		{"remove the held's address", change(acmeHeld, func(u *iam.User) { u.Email = "" }), ""},
		{"adopt the held", change(acmeHeld, func(u *iam.User) { u.ExternalID = "17" }), "adp"},
		{"off-board", &OffboardUser{ID: acmeInFinance}, "adp"},
		{"off-board the held", &OffboardUser{ID: acmeHeld}, "adp"},
		{"end another's sessions", &EndSessions{User: boltWorker}, ""},

		{"set a password", password(acmeWorker), "adp"},
		{"set a password with other access", password(acmeInFinance), "p"},
		{"set another's password", password(boltWorker), ""},
		{"make a link", link(acmeWorker), "adp"},
		{"make a link for the protected", link(acmeProtected), "p"},

		{"give a role", change(acmeWorker, func(u *iam.User) { u.Roles = []iam.ID{roleUser, roleService} }), ""},
		{"make a superuser", change(acmeWorker, func(u *iam.User) { u.Superuser = true }), ""},
		{"take an account", change(bob, func(u *iam.User) { u.Organization = acmeID }), ""},
		{"release an account", change(acmeWorker, func(u *iam.User) { u.Organization = iam.ID{} }), ""},

		{"add a member", &ChangeMembers{Group: acmeSales, Add: []iam.ID{acmeWorker}}, "adp"},
		{"join a protected group", &ChangeMembers{Group: acmeVault, Add: []iam.ID{acmeWorker}}, ""},
		{"join the cluster's group", &ChangeMembers{Group: financeGroup, Add: []iam.ID{acmeWorker}}, ""},
		{"leave the cluster's group", &ChangeMembers{Group: financeGroup, Remove: []iam.ID{acmeInFinance}}, "p"},
		{"create a group", &PutGroup{Group: iam.Group{ID: id('g', 9), Name: "org/acme/New", Organization: acmeID}}, "adp"},
		{"create the cluster's group", &PutGroup{Group: iam.Group{ID: id('g', 9), Name: "New"}}, ""},
		{"give a group a role", changedGroup(founded, acmeSales, func(g *iam.Group) { g.Roles = []iam.ID{roleService} }), ""},
		{"nest a group outside", changedGroup(founded, acmeSales, func(g *iam.Group) { g.Parents = []iam.ID{financeGroup} }), ""},
		{"delete a group", &DeleteGroup{ID: acmeSales}, "adp"},
		{"delete another's group", &DeleteGroup{ID: boltSales}, ""},

		{"appoint", admins(acmeID, acmeAdmin, acmeWorker), "a"},
		{"dismiss another's", admins(boltID), ""},
		{"disable the organization", founded.switchedOrganization(acmeID, true), ""},
		{"create a role", &PutRole{Role: iam.Role{ID: id('r', 10), Name: "new"}}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			for initial, origin := range map[string]Origin{"a": byAdministrator, "d": byDirectory, "p": byProvider} {
				var err error
				_ = founded.store.DryRun(func(tx *store.Tx) error {
					m := Meta{Origin: origin, Index: founded.index + 1, At: founded.now, Version: version}
					m.Agent = agentOfCommand(tx, m)
					_, err = applyAndFollow(tx, m, c.cmd)
					return iam.NoSuch("reason to keep this")
				})

				if (err == nil) != strings.Contains(c.allowed, initial) {
					t.Errorf("by %s: %v", initial, err)
				}
			}
		})
	}
}
