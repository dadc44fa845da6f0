//go:build clusters

package importer_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/test/testimport"
)

func TestFileCreatesNothingForRefusedRows(t *testing.T) {
	t.Parallel()
	a := newApplication(t, "")
	a.importAll()
	operator := a.node.Operator()

	a.importText("username,roles,groups\nann,stray,Strays\nbob,stray,")
	a.importText("username,roles,groups\nann,stray,Strays\ncem,clerk,Deck\ndan,twin,\ndan,clerk,")

	for role, want := range map[string]bool{"stray": false, "twin": false, "clerk": true} {
		if _, err := operator.Role(t.Context(), role); (err == nil) != want {
			t.Errorf("the role %s: %v", role, err)
		}
	}
	if _, err := operator.Group(t.Context(), "Strays"); err == nil {
		t.Error("the group of a refused row was created")
	}
	if diff := cmp.Diff([]string{"Deck"}, a.user("cem").Groups); diff != "" {
		t.Error(diff)
	}
}

func TestJSONListFindsPeopleWithTheIDsOfAuth0(t *testing.T) {
	t.Parallel()
	const uuid = "03020100-0504-0706-0809-0a0b0c0d0e0f"

	a := newApplication(t, "")
	a.importText(`[{"user_id": "7", "username": "ada"}, {"user_id": "` + uuid + `", "username": "ben"}]`)
	a.importText(`[{"user_id": "7", "username": "ada", "active": false},
		{"user_id": "` + uuid + `", "username": "ben", "active": false}]`)

	if a.user("ada").IsActive || a.user("ben").IsActive {
		t.Error("the second file has not reached the users of the first")
	}
}

// setExternalID changes a user as a directory does with SCIM.
func (a *application) setExternalID(username string) {
	a.Helper()

	answer := a.patchAsDirectory(username, `{"op":"Replace","path":"externalId","value":"from-entra"}`)
	if got := a.user(username).ExternalID; got != "from-entra" {
		a.Fatalf("the external ID is %q after the answer %s", got, answer)
	}
}

// patchAsDirectory registers a directory, and sends one operation of SCIM.
func (a *application) patchAsDirectory(username, operation string) (answer []byte) {
	a.Helper()

	directory := api.CreateClientRequest{ClientID: "entra", Name: "Entra", Scopes: []string{"admin:users", "admin:roles"}}
	made, err := a.node.Operator().CreateClient(a.Context(), directory)
	a.check(err)

	login := api.ServiceTokenRequest{ClientID: "entra", ClientSecret: made.ClientSecret}
	token, err := a.node.Client().ServiceToken(a.Context(), login)
	a.check(err)

	patch := `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + operation + `]}`
	url := a.node.URL() + "/scim/v2/Users/" + a.user(username).ID
	request, err := http.NewRequestWithContext(a.Context(), http.MethodPatch, url, strings.NewReader(patch))
	a.check(err)

	request.Header.Set("Content-Type", "application/scim+json")
	request.Header.Set("Authorization", "Bearer "+token.AccessToken)
	response, err := http.DefaultClient.Do(request)
	a.check(err)
	defer response.Body.Close()

	answer, err = io.ReadAll(response.Body)
	a.check(err)
	return answer
}

func TestVerifyNamesUsersWithMoreAccess(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `ALTER TABLE users ADD is_active bool DEFAULT false`)
	a.mapping, _ = readMapping(t, "{version: 2, profile: {confirmed: true}}")
	a.importAll()

	_, err := a.node.Operator().UpdateUser(t.Context(), "ann", api.UpdateUserRequest{IsActive: new(true)})
	a.check(err)

	v, err := verify.Run(t.Context(), a.open(), testimport.SnapshotOf(a.node), verify.Options{Name: "old", Most: 20})
	a.check(err)

	if diff := cmp.Diff([]string{"ann (is_active)"}, v.MoreAccess); diff != "" || !v.Same {
		t.Errorf("same: %t, %s", v.Same, diff)
	}
}

func TestVerifyAcceptsChangesInKeystone(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `ALTER TABLE users ADD first_name text, ADD is_active bool DEFAULT true;
		ALTER TABLE users ADD email text, ADD is_verified bool DEFAULT true;
		UPDATE users SET email = username || '@example.org';
		INSERT INTO users (id, username) VALUES (3, 'cem');
		CREATE TABLE roles (id int PRIMARY KEY, name text); INSERT INTO roles VALUES (1, 'clerk'), (2, 'cook'), (3, 'gone');
		CREATE TABLE user_roles (user_id int, role_id int); INSERT INTO user_roles VALUES (1, 1), (2, 2);
		CREATE TABLE groups (id int PRIMARY KEY, name text); INSERT INTO groups VALUES (1, 'Deck'), (2, 'Galley');
		CREATE TABLE user_groups (user_id int, group_id int); INSERT INTO user_groups VALUES (1, 1);
		CREATE TABLE service_clients (id int PRIMARY KEY, client_id text, name text, client_secret_hash text);
		INSERT INTO service_clients VALUES (1, 'shop', 'Shop', `+testimport.QuotedHash(t)+`)`)
	a.mapping, _ = readMapping(t, "{version: 2, profile: {confirmed: true}, tables: {groups: {table: groups}, "+
		"user_groups: {table: user_groups}}}")
	a.importAll()
	a.expectSame(true, "after the import")

	ctx, operator := t.Context(), a.node.Operator()
	must := func(_ any, err error) { t.Helper(); a.check(err) }
	a.setExternalID("ann")
	must(operator.SetRoles(ctx, "ann", []string{"clerk", "cook"}))
	must(operator.ChangeMembers(ctx, "Galley", api.MembersRequest{Add: []string{"ann"}}))
	must(operator.PatchGroup(ctx, "Galley", api.GroupSpec{Name: api.To("Kitchen")}))
	must(operator.SetPassword(ctx, "ann", "Another-plover-73"))
	must(operator.UpdateUser(ctx, "ann", api.UpdateUserRequest{ProfileChange: api.ProfileChange{FirstName: new("Ann")}}))
	must(operator.LockUser(ctx, "bob"))
	must(operator.RotateSecret(ctx, "shop", api.RotateSecretRequest{}))
	must(operator.PatchRole(ctx, "clerk", api.PatchRoleRequest{Description: api.To("Sells")}))
	a.check(operator.DeleteUser(ctx, "cem"))
	a.check(operator.DeleteRole(ctx, "gone"))
	a.expectSame(true, "after changes in Keystone")

	o := verify.Options{Name: "old", Most: 20}
	v, err := verify.Run(ctx, a.open(), testimport.SnapshotOf(a.node), o)
	a.check(err)

	want := map[string]int{
		"user.roles": 1, "user.first_name": 1, "user.locked_until": 1, "user.groups": 1, "group.name": 1,
		"client.client_secret_hash": 1, "role.description": 1, "user.external_id": 1,
	}
	if diff := cmp.Diff(want, v.OwnChanges); diff != "" {
		t.Error(diff)
	}

	o.Strict = true
	if v, err = verify.Run(ctx, a.open(), testimport.SnapshotOf(a.node), o); err != nil || v.Same || v.OwnChanges != nil {
		t.Errorf("strictly: %+v, %v", v, err)
	}

	for _, sql := range []string{
		"DELETE FROM user_roles WHERE user_id = 1",
		"DELETE FROM user_groups",
		"UPDATE users SET first_name = 'Anna' WHERE id = 1",
		"UPDATE users SET is_active = false WHERE id = 1",
		"UPDATE roles SET name = 'chef' WHERE id = 2",
		"UPDATE service_clients SET name = 'Store'",
		"INSERT INTO users (id, username) VALUES (4, 'dan')",
	} {
		testimport.Execute(t, a.url, sql)
		a.expectSame(false, "after "+sql)
		a.importAll()
		a.expectSame(true, "after the import of "+sql)
	}
}
