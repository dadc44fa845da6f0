//go:build clusters

package sites_test

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

// TestManagersAtASite: the center names the managers, and they add people at the site without it.
func TestManagersAtASite(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor", "pia"), t.Context()
	adding := func(name string) api.MembersRequest { return api.MembersRequest{Add: []string{name}} }
	must(f.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("mates")}))(t)
	must(f.admin().CreateGroup(ctx, api.GroupSpec{
		Name:          api.To("bridge"),
		ManagedBy:     list("mates"),
		AllowRequests: api.To(true),
	}))(t)
	must(f.admin().ChangeMembers(ctx, "mates", adding("mira")))(t)
	must(f.admin().PatchClient(ctx, "log", api.PatchClientRequest{ClientOptions: api.ClientOptions{AllowedGroups: list("bridge")}}))(t)
	s := f.startSite("ship7", 1)
	mira := s.as("mira")

	must(mira.ChangeMembers(ctx, "bridge", adding("noor")))(t)
	request := must(s.as("pia").RequestAccess(ctx, api.NewAccessRequest{Application: "log"}))(t)
	must(0, mira.ApproveAccessRequest(ctx, request.ID, api.AccessApproval{}))(t)
	invitation := must(mira.CreateGroupInvitation(ctx, api.GroupInvitationRequest{
		Groups:  []string{"bridge"},
		MaxUses: 2,
	}))(t)
	s.open("/join").Submit(`name="code"`, "code", invitation.Code).
		Submit(`id="join-submit"`, "display_name", "Pilot", "username", "pilot", "password", "Harbor-lights-42").Shows(`id="welcome"`)

	must(f.admin().PatchGroup(ctx, "bridge", api.GroupSpec{Description: api.To("Keeps watch")}))(t)
	f.carry(s)
	for _, name := range []string{"noor", "pia", "pilot"} {
		if !must(s.admin().ExplainAccess(ctx, name, "log", ""))(t).Allowed {
			t.Errorf("%s can't use the application after the next feed", name)
		}
	}
	must(mira.ChangeMembers(ctx, "bridge", api.MembersRequest{Remove: []string{"noor"}}))(t)
	if slices.Contains(s.user("noor").Groups, "bridge") {
		t.Error("the manager has not removed the local addition")
	}

	// The site enforces the center's rules for grants.
	must(f.admin().PatchGroup(ctx, "bridge", api.GroupSpec{RequireSecondPerson: api.To(true), MaxMembership: api.To[int64](3600)}))(t)
	f.carry(s)
	refused(t, second(mira.ChangeMembers(ctx, "bridge", adding("mira"))), "requires a second person")
	if must(mira.ChangeMembers(ctx, "bridge", adding("noor")))(t).Until == nil {
		t.Error("a membership at the site has no end")
	}
	must(f.admin().PatchGroup(ctx, "bridge", api.GroupSpec{RequireSecondPerson: api.To(false), MaxMembership: api.To[int64](0)}))(t)
	f.carry(s)
	must(mira.CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{"bridge"}}))(t)

	// Once the group administers a site, it has no managers there or at the center.
	f.change(s, api.SiteSpec{AdminGroups: list("bridge")})
	f.carry(s)
	refused(t, second(f.as("mira").ChangeMembers(ctx, "bridge", adding("mira"))), "gives administrative or help desk permissions")
	refused(t, second(mira.ChangeMembers(ctx, "bridge", adding("mira"))), "does not have the scope")
	if left := must(s.admin().GroupInvitations(ctx, client.ListQuery{}))(t).Invitations; len(left) > 0 {
		t.Errorf("the invitation outlasts its maker's permission: %+v", left)
	}
}
