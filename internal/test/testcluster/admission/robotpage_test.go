//go:build clusters

package admission_test

import (
	"regexp"
	"testing"

	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

var (
	keyOnPage   = regexp.MustCompile(`id="key-secret">(ksk_[\w-]+)<`)
	keyToRotate = regexp.MustCompile(`name="rotate-key"[^>]*>\s*<option value="([\w-]+)"`)
)

func TestOrganizationManagesTheKeysOfItsRobots(t *testing.T) {
	testcluster.InParallel(t)
	c := newTwoCompanies(t, func(*node.Config) {})
	c.wants(201, "root", "POST /admin/roles", `{"name":"merchant"}`)

	const api = `{"client_id":%[1]q,"name":"%[1]s API","protocol":"api","audiences":["urn:%[1]s"],"admit":["merchant"],
		"self_service_keys":[%q]}`
	c.wants(201, "root", "POST /admin/clients", api, "payments", "organizations")
	c.wants(201, "root", "POST /admin/clients", api, "ledger", "people")

	const robot = `{"username":"%[1]s-prod","is_robot":true,"organization":%[1]q,"roles":["merchant"]}`
	own := c.idIn(c.wants(201, "root", "POST /admin/users", robot, "acme"))
	foreign := c.idIn(c.wants(201, "root", "POST /admin/users", robot, "globex"))
	foreignKey := c.idIn(c.wants(201, "gus", "POST /admin/users/globex-prod/api-keys", `{"name":"Secret","application":"payments"}`))

	b := c.signIn("kim", "/account/people").Shows("acme-prod").Shows("No keys")
	c.lacks(b.Page, "globex", "person?colleague="+own)

	open := func(id string) *testcluster.Browser {
		return b.Open(testcluster.Issuer + "/account/people/robot?colleague=" + id)
	}
	shown := func(pattern *regexp.Regexp) string {
		t.Helper()
		found := pattern.FindStringSubmatch(b.Page)
		if found == nil {
			t.Fatalf("the page lacks %s: %s", pattern, b.Text())
		}
		return found[1]
	}

	c.lacks(open(own).Shows("payments API").Page, "ledger")
	b.Submit("name", "Inner", "days", "30", "application", "ledger").Shows("was not created")
	open(own).Submit("name", "Production", "days", "30", "application", "payments").Shows("Expires")
	first, firstID := shown(keyOnPage), shown(keyToRotate)

	b.Submit("rotate-key", firstID, "grace", "86400").Shows("Rotated, stops working").Shows(first[len(first)-4:])
	second := shown(keyOnPage)
	if !testcluster.IsActive(t, c.Cluster, first) || !testcluster.IsActive(t, c.Cluster, second) {
		t.Error("both keys must work during the grace period")
	}

	open(own).Submit("revoke-key", firstID).Shows("The key is revoked.")
	if testcluster.IsActive(t, c.Cluster, first) {
		t.Error("the revoked key works")
	}

	c.wants(200, "root", "PATCH /admin/clients/payments", `{"admit":[]}`)
	c.lacks(open(own).Shows("Paused").Page, "rotate-key")
	c.has(c.wants(200, "kim", "GET /admin/users/acme-prod/api-keys", ""), `"paused":true`)
	c.has(c.wants(200, "root", "GET /admin/api-keys", ""), `"paused":true`)
	c.wants(200, "root", "PATCH /admin/clients/payments", `{"admit":["merchant"]}`)
	c.lacks(c.wants(200, "root", "GET /admin/api-keys", ""), "paused")

	open(own).Submit("rotate-key", foreignKey, "grace", "0").Shows("was not rotated")
	open(own).Submit("revoke-key", foreignKey)
	c.lacks(open(foreign).Page, "globex", "Secret")
	c.has(c.wants(200, "gus", "GET /admin/users/globex-prod/api-keys", ""), foreignKey)

	for request, body := range map[string]string{
		"GET /admin/users/NAME/api-keys":                            "",
		"POST /admin/users/NAME/api-keys":                           `{"name":"a","application":"payments"}`,
		"POST /admin/users/NAME/api-keys/" + foreignKey + "/rotate": "{}",
		"DELETE /admin/users/NAME/api-keys/" + foreignKey:           "",
	} {
		c.hides("kim", request, body, "globex-prod", "nobody")
	}

	c.wants(422, "gus", "POST /admin/users/globex-prod/api-keys", `{"name":"a","application":"ledger"}`)
	c.wants(403, "gus", "POST /admin/users/gina/api-keys", `{"name":"a"}`)
	c.wants(403, "gus", "GET /admin/users/gina/api-keys", "")
	c.wants(403, "gina", "GET /admin/users/globex-prod/api-keys", "")
}

func TestOrganizationOnlyRevokesTheKeysOfAProtectedRobot(t *testing.T) {
	testcluster.InParallel(t)
	c := newTwoCompanies(t, func(*node.Config) {})
	c.wants(201, "root", "POST /admin/roles", `{"name":"payouts","protected":true}`)
	c.wants(201, "root", "POST /admin/clients", `{"client_id":"payments","name":"Payments","protocol":"api",
		"audiences":["urn:payments"],"admit":["payouts"],"self_service_keys":["organizations"]}`)

	const keys, request = "/admin/users/acme-prod/api-keys", `{"name":"Production","application":"payments"}`
	robot := c.idIn(c.wants(201, "root", "POST /admin/users",
		`{"username":"acme-prod","is_robot":true,"organization":"acme","roles":["payouts"]}`))
	first := c.idIn(c.wants(201, "root", "POST "+keys, request))
	second := c.idIn(c.wants(201, "root", "POST "+keys, request))

	c.wants(403, "kim", "POST "+keys, request)
	c.wants(403, "kim", "POST "+keys+"/"+first+"/rotate", "{}")
	c.wants(404, "gus", "DELETE "+keys+"/"+first, "")

	c.wants(200, "kim", "DELETE "+keys+"/"+first, "")
	c.signIn("kim", "/account/people").Open(testcluster.Issuer+"/account/people/robot?colleague="+robot).
		Submit("revoke-key", second).Shows("The key is revoked.")
	c.lacks(c.wants(200, "root", "GET "+keys, ""), first, second)
}
