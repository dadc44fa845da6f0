//go:build clusters

package costs_test

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/bench/harness"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testbench"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
)

// company is one node. With 50,000 people it has 1,200 groups, 500 roles, 500 clients, 5,000 sessions and 57,000 audit
// events. Everybody is in the group Staff and in two teams. Each team has a role, and each client admits one team.
type company struct {
	*testbench.Cluster
	b      *testing.B
	people int

	node    *harness.Node
	public  *client.Client
	browser *http.Client

	facts  map[string]string // the variables that rows can use
	serial int               // counts the measurements, for unique names
	used   int               // counts the people whom a row has changed
}

func startCompany(b *testing.B, people int, siteRequest string) *company {
	settings := []string{"KEYSTONE_NO_RATE_LIMIT=true", "KEYSTONE_OUTBOUND_ALLOW=127.0.0.1"}
	cluster := testbench.Start(b, 1, append(settings, testprocess.CheapHashes...)...)
	c := &company{Cluster: cluster, b: b, people: people, node: cluster.Nodes[0]}

	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	b.Cleanup(receiver.Close)

	c.facts = map[string]string{
		"ada":      "ada",
		"team":     fill.Team(1),
		"password": fill.Password,
		"receiver": receiver.URL,
		"folder":   c.Folder,
		"request":  siteRequest,

		"authorization": authorization,
	}

	c.connect()
	c.addTeams()
	c.addApplications()
	c.FillSome(people, people/10, "shop")
	c.signIn()
	c.addOtherRows()
	c.writeFiles()
	return c
}

func (c *company) check(err error) {
	c.b.Helper()
	testbench.Check(c.b, err)
}

func (c *company) connect() {
	url := strings.Replace(c.node.URL, "127.0.0.1", "localhost", 1) // passkeys need a name
	c.facts["url"] = url

	_, err := c.node.Operator.ChangeSettings(c.b.Context(), map[string]*string{
		"KEYSTONE_PUBLIC_URL":        &url,
		"KEYSTONE_REGISTRATION":      new("open"),
		"KEYSTONE_PERSONAL_API_KEYS": new("true"),
	})
	c.check(err)

	c.public, err = client.NewTrusting(url, c.Roots)
	c.check(err)
	c.b.Cleanup(c.public.Close)

	c.browser = &http.Client{
		Transport:     &http.Transport{TLSClientConfig: &tls.Config{RootCAs: c.Roots}},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	c.b.Cleanup(c.browser.CloseIdleConnections)
}

// createMany calls create for 1 to count, several at once, so that they share their writes to the disk.
func (c *company) createMany(count int, create func(n int) error) {
	var creating errgroup.Group
	creating.SetLimit(16)
	for n := range count {
		creating.Go(func() error { return create(n + 1) })
	}
	c.check(creating.Wait())
}

func (c *company) addTeams() {
	ctx, operator := c.b.Context(), c.node.Operator
	roles := c.people / 100

	c.createMany(roles, func(n int) error {
		_, err := operator.CreateRole(ctx, api.RoleRequest{Name: fmt.Sprint("role-", n)})
		return err
	})

	c.createMany(c.people*24/1000, func(n int) error {
		role := fmt.Sprint("role-", 1+(n-1)%roles)
		team := api.GroupSpec{Name: api.To(fill.Team(n)), Roles: api.To([]string{role})}
		_, err := operator.CreateGroup(ctx, team)
		return err
	})
}

func (c *company) addApplications() {
	c.createMany(c.people/100, func(n int) error {
		app := api.CreateClientRequest{ClientID: fmt.Sprint("app-", n), Name: fmt.Sprint("App ", n)}
		if n%10 != 9 { // at most 500 clients can have access rules, and those below need some
			app.AllowedGroups = api.To([]string{fill.Team(n)})
		}
		_, err := c.node.Operator.CreateClient(c.b.Context(), app)
		return err
	})

	shop := api.CreateClientRequest{ClientID: "shop"}
	shop.RedirectURIs = []string{"https://shop.example/callback"}
	c.facts["shop_secret"] = c.CreateApplication(shop)

	directory := api.CreateClientRequest{ClientID: "nas"}
	directory.Protocol = api.To("ldap")
	c.facts["ldap_secret"] = c.CreateApplication(directory)

	directory.ClientID = "servers"
	directory.Linux = api.To(true)
	c.CreateApplication(directory)
}

func (c *company) signIn() {
	ctx := c.b.Context()
	admin := api.CreateUserRequest{Username: "keeper", Password: fill.Password, Roles: []string{iam.RoleAdmin}}
	_, err := c.node.Operator.CreateUser(ctx, admin)
	c.check(err)

	c.hire(c.facts["ada"], fill.Team(1), fill.Team(2))
	c.facts["admin_token"] = c.tokenOf(admin.Username, "")
	c.facts["ada_token"] = c.tokenOf(c.facts["ada"], "")
	c.facts["openid_token"] = c.tokenOf(c.facts["ada"], "openid profile groups")

	c.facts["cookies"], err = c.public.SignIn(ctx, c.facts["ada"], fill.Password)
	c.check(err)
}

// hire creates a person whose password is cheap to check, unlike those of the people that FillSome adds.
func (c *company) hire(username string, teams ...string) string {
	person := api.CreateUserRequest{Username: username, Password: fill.Password, Groups: append(teams, testbench.Group)}
	_, err := c.node.Operator.CreateUser(c.b.Context(), person)
	c.check(err)
	return username
}

func (c *company) tokenOf(username, scope string) string {
	request := api.TokenRequest{Username: username, Password: fill.Password, Scope: scope}
	tokens, err := c.public.Login(c.b.Context(), request)
	c.check(err)
	return tokens.AccessToken
}

// addOtherRows adds a site, and looks up the IDs that SCIM needs.
func (c *company) addOtherRows() {
	ctx, operator := c.b.Context(), c.node.Operator
	_, err := operator.AddSite(ctx, api.SiteSpec{
		Name:    api.To("ship"),
		Request: c.facts["request"],
		Groups:  api.To([]string{fill.Team(2)}),
		Clients: api.To([]string{"app-2"}),
	})
	c.check(err)

	c.facts["ada_id"] = c.idOf(c.facts["ada"])
	for fact, name := range map[string]string{"staff_id": testbench.Group, "team_id": fill.Team(1)} {
		group, err := operator.Group(ctx, name)
		c.check(err)
		c.facts[fact] = group.ID
	}
}

func (c *company) idOf(username string) string {
	user, err := c.node.Operator.User(c.b.Context(), username)
	c.check(err)
	return user.ID
}

// writeFiles writes what the commands read. The CSV file has 1,000 people at both sizes.
func (c *company) writeFiles() {
	var people strings.Builder
	people.WriteString("username,email\n")
	for n := range 1000 {
		fmt.Fprintf(&people, "guest-%d,guest-%[1]d@example.net\n", n)
	}

	c.check(os.WriteFile(filepath.Join(c.Folder, "people.csv"), []byte(people.String()), 0o600))
	c.check(os.WriteFile(filepath.Join(c.Folder, "passphrase"), []byte("a long passphrase for a short life"), 0o600))
	c.facts["csv"] = base64.StdEncoding.EncodeToString([]byte(people.String()))
}

// requestOfSite returns the enrollment request of another cluster.
func requestOfSite(b *testing.B) string {
	site := testbench.Start(b, 1, "KEYSTONE_PUBLIC_URL=https://ship.example")
	request, err := site.Nodes[0].Operator.RequestEnrollment(b.Context())
	testbench.Check(b, cmp.Or(err, site.Stop()))
	return request.Request
}
