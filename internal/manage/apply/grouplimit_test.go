//go:build clusters

package apply_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// limitEntrance limits the group Desk to an hour, or moves it into Traders, which has that limit.
type limitEntrance struct {
	name    string
	send    func(s site) error
	revokes func(s site) bool // tells whether the request has taken access away although it was refused
}

func limitEntrances() []limitEntrance {
	patch := func(spec api.GroupSpec) func(site) error {
		return func(s site) error { return testcluster.ErrorOf(s.caller.PatchGroup(s.t.Context(), "Desk", spec)) }
	}
	apply := func(field string) func(site) error {
		return func(s site) error { return testcluster.ErrorOf(s.try("groups: [{name: Desk, "+field+"}]", plain)) }
	}
	importRow := func(row api.ImportGroup) func(site) error { return func(s site) error { return s.importDesk(row) } }
	hasLostRole := func(s site) bool { return len(s.group("Desk").Roles) == 0 }

	inside := []string{"Traders"}
	return []limitEntrance{
		{"a limit by the API", patch(api.GroupSpec{MaxMembership: api.To[int64](3600)}), nil},
		{"a nesting by the API", patch(api.GroupSpec{Parents: api.To(inside)}), nil},
		{"a limit by apply", apply("max_membership: 1h"), nil},
		{"a nesting by apply", apply("parents: [Traders]"), nil},
		{"a limit by an import", importRow(api.ImportGroup{MaxMembership: 3600}), hasLostRole},
		{"a nesting by an import", importRow(api.ImportGroup{Parents: inside}), hasLostRole},
		{"a nesting by SCIM", site.nestDeskBySCIM, func(s site) bool {
			page, err := s.caller.GroupMembers(s.t.Context(), "Traders", client.ListQuery{})
			return err == nil && len(page.Members) == 0
		}},
	}
}

func (s site) group(name string) api.Group {
	g, err := s.caller.Group(s.t.Context(), name)
	must(s.t, err)
	return g
}

func (s site) importDesk(row api.ImportGroup) error {
	state, _ := s.caller.ImportState(s.t.Context(), "old") // the first batch has none
	row.ID, row.Name = iam.DerivedID("test", "Desk").String(), "Desk"
	done, err := s.caller.Import(s.t.Context(), api.ImportRequest{
		Source:     "old",
		After:      state.Cursor,
		Cursor:     state.Cursor + "x",
		OnConflict: "skip",
		Groups:     []api.ImportGroup{row},
	})
	if text := fmt.Sprintf("%+v", done); err == nil && strings.Contains(text, "Refused:1") {
		return errors.New(text)
	}
	return err
}

// nestDeskBySCIM also removes bob from Traders.
func (s site) nestDeskBySCIM() error {
	traders := s.group("Traders")
	bob, err := s.caller.User(s.t.Context(), "bob")
	must(s.t, err)

	body := `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` +
		`{"op":"add","path":"members","value":[{"value":"` + s.group("Desk").ID + `"}]},` +
		`{"op":"remove","path":"members","value":[{"value":"` + bob.ID + `"}]}]}`
	address := "http://" + s.Nodes[0].Config().HTTP + "/scim/v2/Groups/" + traders.ID
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodPatch, address, strings.NewReader(body))
	must(s.t, err)

	r.Header.Set("Content-Type", "application/scim+json")
	r.Header.Set("Authorization", "Bearer "+testcluster.Login(s.t, s.Nodes[0], "root").AccessToken)
	answer, err := http.DefaultClient.Do(r)
	must(s.t, err)
	defer answer.Body.Close()

	if text, _ := io.ReadAll(answer.Body); answer.StatusCode > 299 {
		return errors.New(string(text))
	}
	return nil
}

func TestNoEntranceLimitsAGroupWithEndlessMembers(t *testing.T) {
	t.Parallel()
	s, ctx := start(t), t.Context()
	s.CreateUser("root", "admin")
	s.CreateUser("ada")
	s.CreateUser("bob")
	s.apply("roles: [{name: trader}]\ngroups: [{name: Traders, max_membership: 1h}]")
	must(t, s.importDesk(api.ImportGroup{}))
	s.apply("groups: [{name: Team, parents: [Desk]}]")

	change := func(group string, r api.MembersRequest) {
		must(t, testcluster.ErrorOf(s.caller.ChangeMembers(ctx, group, r)))
	}

	for _, entrance := range limitEntrances() {
		s.apply("groups: [{name: Desk, max_membership: 0}]")
		must(t, s.importDesk(api.ImportGroup{}))
		must(t, s.importDesk(api.ImportGroup{Roles: []string{"trader"}}))
		change("Team", api.MembersRequest{Add: []string{"ada"}, Permanent: true})
		change("Traders", api.MembersRequest{Add: []string{"bob"}})

		err := entrance.send(s)
		if !strings.Contains(fmt.Sprint(err), "keystone group limit-members Desk --for 1h") {
			t.Errorf("%s: %v", entrance.name, err)
		}
		if desk := s.group("Desk"); desk.MaxMembership != 0 || len(desk.Parents) > 0 {
			t.Errorf("%s has changed the group: %+v", entrance.name, desk)
		}
		if entrance.revokes != nil && !entrance.revokes(s) {
			t.Errorf("%s has held back a revocation", entrance.name)
		}

		change("Team", api.MembersRequest{Add: []string{"ada"}, Until: new(time.Now().Add(time.Hour)), OnlyShorten: true})
		err = entrance.send(s)
		if desk := s.group("Desk"); err != nil || (desk.MaxMembership == 0 && len(desk.Parents) == 0) {
			t.Errorf("%s, after everybody has an end: %+v, %v", entrance.name, desk, err)
		}
	}
}
