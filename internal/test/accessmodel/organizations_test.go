//go:build clusters

package accessmodel

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// hidden is in the names and descriptions of everything outside the organization acme.
const hidden = "hidden"

// customerRequests have placeholders for a user, a group and an organization. Those below /scim are the directory's.
var customerRequests = []string{
	`GET /api/v1/admin/users`,
	`GET /api/v1/admin/groups`,
	`GET /api/v1/admin/organizations`,
	`GET /api/v1/admin/audit`,
	`GET /api/v1/admin/invitations`,
	`GET /api/v1/admin/organizations/$ORG`,
	`GET /api/v1/admin/organizations/$ORG/users`,
	`GET /api/v1/admin/organizations/$ORG/groups`,
	`PATCH /api/v1/admin/organizations/$ORG {"admins":["kim","$USER"]}`,
	`PATCH /api/v1/admin/organizations/$ORG {"disabled":true}`,
	`PATCH /api/v1/admin/organizations/$ORG {"roles":["admin"]}`,
	`GET /api/v1/admin/users/$USER`,
	`GET /api/v1/admin/users/$USER/factors`,
	`GET /api/v1/admin/users/$USER/sessions`,
	`GET /api/v1/admin/users/$USER/offboarding`,
	`POST /api/v1/admin/users/$USER/offboarding`,
	`POST /api/v1/admin/users/$USER/setup-link {}`,
	`PATCH /api/v1/admin/users/$USER {"is_active":false}`,
	`PATCH /api/v1/admin/users/$USER {"is_active":true}`,
	`PATCH /api/v1/admin/users/$USER {"groups":["$GROUP"]}`,
	`PATCH /api/v1/admin/users/$USER {"organization":"$ORG"}`,
	`PATCH /api/v1/admin/users/$USER {"roles":["admin"]}`,
	`PATCH /api/v1/admin/users/$USER {"last_name":"$NEW"}`,
	`PATCH /api/v1/admin/users/$USER {"email":"$NEW@mail.example"}`,
	`DELETE /api/v1/admin/users/$USER`,
	`DELETE /api/v1/admin/users/$USER/sessions`,
	`DELETE /api/v1/admin/users/$USER/factors`,
	`POST /api/v1/admin/users {"username":"$NEW","without_password":true,"organization":"$ORG"}`,
	`POST /api/v1/admin/users {"username":"$NEW","without_password":true,"groups":["$GROUP"]}`,
	`GET /api/v1/admin/groups/$GROUP`,
	`GET /api/v1/admin/groups/$GROUP/members`,
	`PATCH /api/v1/admin/groups/$GROUP {"description":"$NEW"}`,
	`PATCH /api/v1/admin/groups/$GROUP/members {"add":["$USER"]}`,
	`PATCH /api/v1/admin/groups/$GROUP/members {"remove":["$USER"]}`,
	`POST /api/v1/admin/groups {"name":"org/$ORG/$NEW"}`,
	`POST /api/v1/admin/groups {"name":"org/acme/$NEW","parents":["$GROUP"]}`,
	`POST /api/v1/admin/invitations {"groups":["$GROUP"]}`,

	`GET /scim/v2/Users`,
	`GET /scim/v2/Groups`,
	`GET /scim/v2/Users/$USER`,
	`GET /scim/v2/Groups/$GROUP`,
	`POST /scim/v2/Users {"userName":"$NEW"}`,
	`PATCH /scim/v2/Users/$USER {"Operations":[{"op":"replace","path":"active","value":false}]}`,
	`PATCH /scim/v2/Users/$USER {"Operations":[{"op":"replace","path":"displayName","value":"$NEW"}]}`,
	`POST /scim/v2/Groups {"displayName":"$NEW","members":[{"value":"$USER"}]}`,
	`PATCH /scim/v2/Groups/$GROUP {"Operations":[{"op":"add","path":"members","value":[{"value":"$USER"}]}]}`,
}

// customers is a cluster with the organizations acme and bolt, and staff of its own.
type customers struct {
	*site
	adminToken, directorySecret string

	// The values of each placeholder: those of acme, and the others.
	own, foreign map[string][]string
	// missing stands for each foreign value, and names nothing that exists.
	missing map[string]string
}

// TestOrganizations: by no sequence of requests do an organization's administrator and directory change anything outside
// it, read anything of it, or tell it from something that does not exist. fsm.TestOrganizationsStayApart checks the same
// for commands, and adds the provider.
func TestOrganizations(t *testing.T) {
	c := startCustomers(t)
	outside := c.outside(t)
	granted := map[bool]int{}

	checkSequences(t, 10, func(rt *rapid.T) {
		rt.Repeat(map[string]func(*rapid.T){"request": func(*rapid.T) {
			template := pick(rt, "request", customerRequests...)
			request, twin := c.fillIn(rt, template)

			status, answer := c.send(rt, request)
			rt.Logf("%s: %d %s", request, status, answer)
			granted[status < 300]++

			switch {
			case status >= 500:
				rt.Fatal("the request failed")
			case c.revealedBy(request, answer) != "":
				rt.Fatalf("the answer has %q", c.revealedBy(request, answer))
			case c.outside(sequenceTB{t, rt.Fatalf}) != outside:
				rt.Fatal("something outside the organization has changed")
			}

			if twin == "" {
				return
			}
			if twinStatus, twinAnswer := c.send(rt, twin); twinStatus != status {
				rt.Fatalf("for what does not exist, the answer is %d %s", twinStatus, twinAnswer)
			}
		}})
	})

	if granted[true] < granted[false]/10 {
		t.Errorf("only %d requests were granted, and %d refused", granted[true], granted[false])
	}
}

func startCustomers(t *testing.T) *customers {
	t.Helper()
	s, ctx, must := startEmptySite(t, nil), t.Context(), succeed(t)
	c := &customers{
		site:    s,
		own:     map[string][]string{"$ORG": {"acme"}},
		foreign: map[string][]string{"$ORG": {hidden + "-bolt"}},
		missing: map[string]string{"$ORG": "nowhere", "$USER": iam.NewID().String(), "$GROUP": iam.NewID().String()},
	}

	populate := func(into map[string][]string, organization, group string, users ...string) {
		g, err := s.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(group)})
		must(nil, err)
		into["$GROUP"] = append(into["$GROUP"], g.ID)

		unused, err := s.operator.CreateUser(ctx, api.CreateUserRequest{
			Username: users[0] + "-invited", WithoutPassword: true, Organization: organization,
		})
		must(nil, err)
		into["$USER"] = append(into["$USER"], unused.ID)

		for _, name := range users {
			u, err := s.operator.CreateUser(ctx, api.CreateUserRequest{
				Username: name, Password: testcluster.Password, Organization: organization, Groups: []string{group},
			})
			must(nil, err)

			if name != "kim" { // the sequences must not shut the administrator out
				into["$USER"] = append(into["$USER"], u.ID)
			}
		}
	}

	must(s.operator.CreateOrganization(ctx, api.OrganizationSpec{Name: api.To("acme")}))
	bolt, err := s.operator.CreateOrganization(ctx, api.OrganizationSpec{Name: api.To(hidden + "-bolt")})
	must(nil, err)
	c.foreign["$GROUP"] = []string{bolt.ID}

	populate(c.own, "acme", "org/acme/Sales", "kim", "lee", "pat")
	populate(c.foreign, bolt.Name, bolt.Group+"/Sales", hidden+"-max")
	populate(c.foreign, "", hidden+"-staff", hidden+"-ann")
	must(s.operator.PatchOrganization(ctx, "acme", api.OrganizationSpec{Admins: api.To([]string{"kim"})}))

	tokens, err := s.public.Login(ctx, api.TokenRequest{Username: "kim", Password: testcluster.Password})
	must(nil, err)

	directory, err := s.operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "acme-scim",
		Name:          "Acme's directory",
		ClientOptions: api.ClientOptions{Protocol: api.To("scim"), Organization: api.To("acme")},
	})
	must(nil, err)

	c.adminToken, c.directorySecret = tokens.AccessToken, directory.ClientSecret
	return c
}

// fillIn returns a request, and its twin that names nothing in place of each foreign value. Without those, there is none.
func (c *customers) fillIn(rt *rapid.T, template string) (request, twin string) {
	request, twin = template, template
	for _, placeholder := range sortedKeys(c.own) {
		if !strings.Contains(template, placeholder) {
			continue
		}

		value := pick(rt, placeholder, c.own[placeholder]...)
		other := value
		if flip(rt, "foreign") {
			value, other = pick(rt, placeholder, c.foreign[placeholder]...), c.missing[placeholder]
		}

		request = strings.ReplaceAll(request, placeholder, value)
		twin = strings.ReplaceAll(twin, placeholder, other)
	}

	if twin == request {
		twin = ""
	}

	c.serial++
	return strings.ReplaceAll(request, "$NEW", fmt.Sprint("new", c.serial)),
		strings.ReplaceAll(twin, "$NEW", fmt.Sprint("twin", c.serial))
}

func (c *customers) send(rt *rapid.T, request string) (status int, answer string) {
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	target, _ := url.JoinPath(issuer, path)

	r, err := http.NewRequestWithContext(c.t.Context(), method, target, strings.NewReader(body))
	if err != nil {
		rt.Fatal(err)
	}

	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Authorization", "Bearer "+c.adminToken)
	if strings.HasPrefix(path, "/scim") {
		r.Header.Set("Authorization", "Bearer "+c.directorySecret)
	}

	response, err := c.transport.RoundTrip(r)
	if err != nil {
		rt.Fatal(err)
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err != nil {
		rt.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// revealedBy returns a foreign name or ID that an answer has, and its request did not.
func (c *customers) revealedBy(request, answer string) string {
	for _, values := range [][]string{{hidden}, c.foreign["$USER"], c.foreign["$GROUP"]} {
		for _, value := range values {
			if strings.Contains(answer, value) && !strings.Contains(request, value) {
				return value
			}
		}
	}
	return ""
}

// outside describes all that is not acme's, as the operator sees it.
func (c *customers) outside(t testing.TB) string {
	ctx, must := c.t.Context(), succeed(t)
	var all []any

	users, err := c.operator.Users(ctx, client.UserQuery{PerPage: 100})
	must(nil, err)
	for _, u := range users.Users {
		if u.Organization != "acme" || u.IsSuperuser || len(iam.Without(u.EffectiveRoles, []string{"user"})) > 0 {
			all = append(all, u)
		}
	}

	groups, err := c.operator.Groups(ctx, client.ListQuery{PerPage: 100})
	must(nil, err)
	for _, g := range groups.Groups {
		if g.Organization != "acme" {
			all = append(all, g)
		}
	}

	bolt, err := c.operator.Organization(ctx, c.foreign["$ORG"][0])
	must(nil, err)
	if users.NextCursor != nil || groups.NextCursor != nil {
		t.Fatal("the sequences have made more users or groups than this comparison reads")
	}

	text, err := json.Marshal(append(all, bolt))
	must(nil, err)
	return string(text)
}
