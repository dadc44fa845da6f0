//go:build clusters

package apply_test

import (
	"fmt"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const proxiedWiki = "{client_id: wiki, client_type: public, redirect_uris: ['https://wiki.example/.keystone/callback']"

func TestProxiedWebsiteIsFirstPartyByDefault(t *testing.T) {
	t.Parallel()
	s, ctx := start(t), t.Context()
	signIn := api.SignIn{RedirectURIs: []string{"https://wiki.example/.keystone/callback"}}
	for name, entrance := range map[string]func() error{
		"POST": func() error {
			_, err := s.caller.CreateClient(ctx, api.CreateClientRequest{ClientID: "wiki", Name: "wiki", ClientType: "public", SignIn: signIn})
			return err
		},
		"apply": func() error { _, err := s.try("clients: ["+proxiedWiki+"}]", plain); return err },
		"apply over a third-party client": func() error {
			s.apply("clients: [{client_id: wiki, client_type: public, redirect_uris: ['https://wiki.example/cb']}]")
			_, err := s.try("clients: ["+proxiedWiki+"}]", plain)
			return err
		},
	} {
		must(t, entrance())
		if c, err := s.caller.ClientByID(ctx, "wiki"); err != nil || !c.FirstParty {
			t.Errorf("%s: first_party is %t, %v", name, c.FirstParty, err)
		}
		must(t, s.caller.DeleteClient(ctx, "wiki"))
	}
}

func TestDryRunAgreesWithExplainAboutAWebsite(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.CreateUser("ada")
	s.apply("clients: [" + proxiedWiki + ", first_party: true}]")
	const thirdParty = proxiedWiki + ", first_party: false}"
	for entry, want := range map[string]int{
		proxiedWiki + "}": 0,
		thirdParty:        1,
		"{client_id: wiki, client_type: public, first_party: true, redirect_uris: ['https://wiki.example/callback']}": 1,
	} {
		done, err := s.try("clients: ["+entry+"]", dry)
		if err != nil || done.Loss.Applications["wiki"] != want {
			t.Errorf("%s: %+v, %v", entry, done.Loss, err)
		}
	}

	s.apply("clients: [" + thirdParty + "]")
	if said, err := s.caller.ExplainAccess(t.Context(), "ada", "wiki", ""); err != nil || said.Allowed || said.Decision != "third_party_website" || said.Remedy == "" {
		t.Errorf("%+v, %v", said, err)
	}
}

func TestPreviewOfOneChange(t *testing.T) {
	t.Parallel()
	s, ctx := start(t), t.Context()
	s.apply("roles: [{name: staff}]\ngroups: [{name: Team, roles: [staff]}]\nclients: [" + proxiedWiki + ", allowed_roles: [staff]}]")
	s.CreateUser("ada")
	s.CreateUser("bob")
	_, err := s.caller.ChangeMembers(ctx, "Team", api.MembersRequest{Add: []string{"ada"}})
	must(t, err)
	setting := func(name, value string) api.AccessPreviewRequest {
		return api.AccessPreviewRequest{Kind: "settings", Change: object{"settings": object{name: value}}}
	}
	for _, c := range []struct {
		request api.AccessPreviewRequest
		want    string // people, applications, rights and second factor; or the error code
	}{
		{api.AccessPreviewRequest{Kind: "group", Name: "Team", Delete: true}, "1 map[wiki:1] 1 0"},
		{api.AccessPreviewRequest{Kind: "group", Name: "Team", Change: object{"description": "x"}}, "0 map[] 0 0"},
		{api.AccessPreviewRequest{Kind: "role", Name: "staff", Change: object{"second_factor": true}}, "0 map[] 0 1"},
		{api.AccessPreviewRequest{Kind: "client", Name: "wiki", Change: object{"is_active": false}}, "1 map[wiki:1] 0 0"},
		{api.AccessPreviewRequest{Kind: "client", Name: "wiki", Delete: true}, "1 map[wiki:1] 0 0"},
		{setting("KEYSTONE_SECOND_FACTOR", "required"), "0 map[] 0 2"},
		{setting("KEYSTONE_SECOND_FACTOR", "sometimes"), "validation_error"},
		{api.AccessPreviewRequest{Kind: "role", Name: "staff", Delete: true}, "conflict"},
		{api.AccessPreviewRequest{Kind: "group", Name: "Nobody", Delete: true}, "not_found"},
		{api.AccessPreviewRequest{Kind: "group", Name: "Team", Change: object{"colour": "red"}}, "validation_error"},
		{api.AccessPreviewRequest{Kind: "group", Name: "Team"}, "validation_error"},
		{api.AccessPreviewRequest{Kind: "settings", Delete: true}, "validation_error"},
		{api.AccessPreviewRequest{Kind: "webhook", Name: "ada", Delete: true}, "validation_error"},
	} {
		s.unchanged(func() {
			loss, err := s.caller.PreviewAccess(ctx, c.request)
			got := fmt.Sprint(loss.People, loss.Applications, loss.Rights, loss.SecondFactor)
			if err != nil {
				got = client.CodeOf(err)
			}
			if got != c.want {
				t.Errorf("%+v: %s, want %s (%v)", c.request, got, c.want, err)
			}
		})
	}

	if _, err := s.as("reader", "read:users").caller.PreviewAccess(ctx, api.AccessPreviewRequest{Kind: "group", Name: "Team", Delete: true}); client.CodeOf(err) != "forbidden" {
		t.Errorf("somebody who may not delete the group: %v", err)
	}
}

// A change can end sessions without taking anybody's access away.
func TestPreviewCountsEndedSessions(t *testing.T) {
	t.Parallel()
	s, ctx := start(t), t.Context()
	s.apply("clients: [{client_id: app, client_type: public, first_party: true, grant_types: [password, refresh_token, authorization_code], " +
		"redirect_uris: ['https://a.example/back', 'https://b.example/back']}]")

	s.CreateUser("ada")
	s.CreateUser("bob")
	_, err := s.Nodes[0].Client().Login(ctx, api.TokenRequest{
		Username: "ada",
		Password: testcluster.Password,
		ClientID: "app",
	})

	must(t, err)

	for _, c := range []struct {
		change map[string]any
		want   string // people who lose access, people who are signed out, and their names
	}{
		{map[string]any{"redirect_uris": []string{"https://a.example/back"}}, "0 1 [ada]"},
		{map[string]any{"grant_types": []string{"refresh_token", "authorization_code"}}, "0 1 [ada]"},
		{map[string]any{"name": "App"}, "0 0 []"},
	} {
		loss, err := s.caller.PreviewAccess(ctx, api.AccessPreviewRequest{Kind: "client", Name: "app", Change: c.change})
		if got := fmt.Sprint(loss.People, loss.SignedOut, loss.Usernames); err != nil || got != c.want {
			t.Errorf("%v: %s, want %s (%v)", c.change, got, c.want, err)
		}
	}
}
