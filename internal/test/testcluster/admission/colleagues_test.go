//go:build clusters

package admission_test

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// twoCompanies is a cluster with two organizations. Kim administers Acme, and Gus administers Globex.
type twoCompanies struct {
	*testcluster.Cluster
	t      *testing.T
	tokens map[string]string
}

func newTwoCompanies(t *testing.T, change func(*node.Config)) *twoCompanies {
	t.Helper()
	c := &twoCompanies{t: t, tokens: map[string]string{}}
	c.Cluster = testcluster.StartWith(t, 1, func(c *node.Config) {
		c.NoLimits, c.Settings.URL = true, testcluster.Issuer
		change(c)
	})
	c.CreateUser("root", "admin")
	c.CreateUser("staff", "user")

	for organization, admin := range map[string]string{"acme": "kim", "globex": "gus"} {
		c.wants(201, "root", "POST /admin/organizations", `{"name":%q,"title":"%s Ltd"}`, organization, organization)
		c.hire(organization, admin)
		c.wants(200, "root", "PATCH /admin/organizations/"+organization, `{"admins":[%q]}`, admin)
	}

	c.hire("globex", "gina")
	c.wants(201, "gus", "POST /admin/groups", `{"name":"org/globex/Sales"}`)
	return c
}

// hire creates an account with a password, and returns its id.
func (c *twoCompanies) hire(organization, name string) string {
	c.t.Helper()
	const body = `{"username":%q,"email":"%s@%s.example","password":%q,"organization":%q}`
	answer := c.wants(201, "root", "POST /admin/users", body,
		name, name, organization, testcluster.Password, organization)
	return c.idIn(answer)
}

func (c *twoCompanies) idIn(answer string) string {
	c.t.Helper()
	var row struct {
		ID string `json:"id"`
	}
	if err := json.Unmarshal([]byte(answer), &row); err != nil {
		c.t.Fatal(err)
	}
	return row.ID
}

// ofRequest matches the fields of an error that only describe the request.
var ofRequest = regexp.MustCompile(`"(request_id|timestamp|path)":"[^"]*"`)

// ask calls the API as a user. request is a method and a path.
func (c *twoCompanies) ask(user, request, body string) (status int, answer string) {
	c.t.Helper()
	if c.tokens[user] == "" {
		c.tokens[user] = testcluster.Login(c.t, c.Leader(), user).AccessToken
	}

	method, path, _ := strings.Cut(request, " ")
	address := "http://" + c.Leader().Config().HTTP + "/api/v1" + path
	r, err := http.NewRequestWithContext(c.t.Context(), method, address, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+c.tokens[user])
	r.Header.Set("Content-Type", "application/json")

	response, err := http.DefaultClient.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return response.StatusCode, ofRequest.ReplaceAllString(string(text), `"$1":""`)
}

func (c *twoCompanies) wants(want int, user, request, body string, args ...any) string {
	c.t.Helper()
	status, answer := c.ask(user, request, fmt.Sprintf(body, args...))
	if status != want {
		c.t.Fatalf("%s as %s: %d %s, want %d", request, user, status, answer, want)
	}
	return answer
}

// hides checks that a request is refused for a foreign name exactly as for an unknown one. NAME stands for both.
func (c *twoCompanies) hides(user, request, body, foreign, unknown string) {
	c.t.Helper()
	answer := func(name string) string {
		inPath := strings.ReplaceAll(name, "/", "%2F")
		status, text := c.ask(user, strings.ReplaceAll(request, "NAME", inPath), strings.ReplaceAll(body, "NAME", name))
		return fmt.Sprint(status, " ", strings.ReplaceAll(text, name, "NAME"))
	}

	if got, want := answer(foreign), answer(unknown); got != want || got[0] != '4' {
		c.t.Errorf("%s %s as %s:\nfor %s: %s\nfor %s: %s", request, body, user, foreign, got, unknown, want)
	}
}

func (c *twoCompanies) lacks(text string, names ...string) {
	c.t.Helper()
	for _, name := range names {
		if strings.Contains(text, name) {
			c.t.Errorf("%q is shown: %s", name, text)
		}
	}
}

func (c *twoCompanies) has(text, part string) {
	c.t.Helper()
	if !strings.Contains(text, part) {
		c.t.Errorf("%q is missing: %s", part, text)
	}
}

func (c *twoCompanies) signIn(user, path string) *testcluster.Browser {
	c.t.Helper()
	return testcluster.NewBrowser(c.t, c.Cluster).Open(testcluster.Issuer + path).LogIn(user)
}

// TestOrganizationAdministrators goes through what they do, and what stays hidden. The subtests share a cluster,
// which has no mail server.
func TestOrganizationAdministrators(t *testing.T) {
	testcluster.InParallel(t)
	c := newTwoCompanies(t, func(*node.Config) {})
	for name, check := range map[string]func(*twoCompanies){
		"people by the API":     checkColleagueAPI,
		"groups by the API":     checkOwnGroupAPI,
		"limits":                checkColleagueLimits,
		"foreign rows":          checkForeignRows,
		"shared group":          checkSharedGroup,
		"foreign requests":      checkForeignRequests,
		"invitation":            checkInvitePage,
		"corrections":           checkCorrections,
		"tasks on the pages":    checkPersonPage,
		"list on the pages":     checkPeoplePage,
		"groups on the pages":   checkOwnGroupPages,
		"appointing on a page":  checkAppointing,
		"the company's code":    checkCompanyCode,
		"sign-ins after a move": checkSignInsAfterMove,
	} {
		t.Run(name, func(t *testing.T) { check(&twoCompanies{c.Cluster, t, c.tokens}) })
	}
}

func TestOrganizationAdministratorMailsInvitation(t *testing.T) {
	testcluster.InParallel(t)
	mailbox := make(testcluster.Mailbox, 100)
	c := newTwoCompanies(t, func(c *node.Config) { c.Mail = mailbox })

	page := c.signIn("kim", "/account/people/invite")
	page.Submit("username", "ana", "display_name", "Ana", "send_email", "1").Shows(`id="email-fault"`)
	page.Submit("username", "ana", "display_name", "Ana", "send_email", "1", "email", "ana@acme.example")
	c.lacks(page.Shows("Invited").Shows(`id="person-state"`).Page, "slip-link", `id="fault"`)
	c.has(c.wants(200, "kim", "GET /admin/users/ana", ""), `"is_invited":true`)

	// The mistyped address gets no notice. The corrected one gets the invitation, which is queued after those.
	bob := c.idIn(c.wants(201, "kim", "POST /admin/users", `{"username":"bob","email":"bob@typo.example"}`))
	c.wants(200, "kim", "DELETE /admin/users/bob/factors", "")
	c.wants(200, "kim", "PATCH /admin/users/bob", `{"email":"bob@acme.example"}`)
	page.Open(testcluster.Issuer+"/account/people/person?task=link&colleague="+bob).Submit("send_email", "1")

	for isInvited := false; !isInvited; {
		select {
		case message := <-mailbox:
			c.lacks(message.To, "typo")
			isInvited = message.To == "bob@acme.example"
		case <-time.After(time.Minute):
			t.Fatal("the corrected address got no invitation")
		}
	}
}

func checkColleagueAPI(c *twoCompanies) {
	c.has(c.wants(201, "kim", "POST /admin/users", `{"username":"ana"}`), `"organization":"acme"`)
	for _, step := range []struct {
		status        int
		request, body string
	}{
		{201, "POST /admin/users/ana/setup-link", "{}"},
		{200, "DELETE /admin/users/ana/setup-link", ""},
		{200, "GET /admin/users/ana", ""},
		{200, "GET /admin/users/ana/sign-ins", ""},
		{200, "GET /admin/users/ana/sessions", ""},
		{200, "DELETE /admin/users/ana/sessions", ""},
		{200, "GET /admin/users/ana/factors", ""},
		{200, "DELETE /admin/users/ana/factors", ""},
		{200, "PATCH /admin/users/ana", `{"is_active":false}`},
		{200, "PATCH /admin/users/ana", `{"is_active":true}`},
		{200, "GET /admin/users/ana/offboarding", ""},
		{200, "POST /admin/users/ana/offboard", ""},
		{200, "PATCH /admin/users/ana", `{"is_active":true}`},
		{200, "GET /admin/organizations/acme", ""},
		{200, "PATCH /admin/organizations/acme", `{"admins":["kim","ana"]}`},
		{200, "PATCH /admin/organizations/acme", `{"admins":["kim"]}`},
	} {
		c.wants(step.status, "kim", step.request, "%s", step.body)
	}

	c.has(c.wants(200, "kim", "GET /admin/organizations/acme/users?search=ANA", ""), `"username":"ana"`)
	c.lacks(c.wants(200, "kim", "GET /admin/organizations/acme/users?per_page=100", ""), "gina", "gus", "root", "staff")
}

func checkOwnGroupAPI(c *twoCompanies) {
	c.hire("acme", "bea")
	group := "/admin/groups/" + c.idIn(c.wants(201, "kim", "POST /admin/groups", `{"name":"org/acme/Sales"}`))
	c.wants(200, "kim", "PATCH "+group, `{"name":"org/acme/Trade"}`)
	c.wants(200, "kim", "PATCH "+group+"/members", `{"add":["bea"]}`)
	c.has(c.wants(200, "kim", "GET "+group+"/members", ""), `"username":"bea"`)

	invitation := c.idIn(c.wants(201, "kim", "POST /admin/invitations", `{"groups":["org/acme/Trade"]}`))
	c.wants(201, "root", "POST /admin/invitations", `{"groups":["org/acme/Trade"]}`)
	for _, user := range []string{"kim", "root"} {
		c.wants(422, user, "POST /admin/invitations", `{"groups":["org/acme/Trade"],"is_outsider":false}`)
	}
	c.lacks(c.wants(200, "kim", "GET /admin/invitations", ""), "root")
	c.wants(404, "gus", "DELETE /admin/invitations/"+invitation, "")
	c.wants(200, "kim", "DELETE /admin/invitations/"+invitation, "")

	groups := c.wants(200, "kim", "GET /admin/organizations/acme/groups", "")
	c.has(groups, "org/acme/Trade")
	c.lacks(groups, "globex")

	c.wants(200, "kim", "DELETE "+group, "")
	c.wants(403, "kim", "DELETE /admin/groups/org%2Facme", "")
}

func checkColleagueLimits(c *twoCompanies) {
	for _, list := range []string{"users", "groups", "roles", "organizations", "sessions", "audit", "providers"} {
		c.wants(403, "kim", "GET /admin/"+list, "")
	}

	c.hire("acme", "cleo")
	c.wants(403, "cleo", "GET /admin/users/kim", "")
	c.wants(403, "cleo", "GET /admin/organizations/acme/users", "")
	c.wants(403, "kim", "PATCH /admin/users/cleo", `{"roles":["admin"]}`)
	c.wants(403, "kim", "PATCH /admin/users/cleo", `{"email":"kim2@acme.example"}`)
	c.wants(403, "kim", "POST /admin/users", `{"username":"cleo2","roles":["admin"]}`)
	c.wants(403, "kim", "POST /admin/users", `{"username":"cleo2","email":"a@b.example","is_verified":true}`)
	c.wants(403, "kim", "PATCH /admin/organizations/acme", `{"roles":["admin"]}`)
	c.lacks(c.wants(409, "kim", "POST /admin/users", `{"username":"cleo2","email":"gina@globex.example"}`), "gina")

	// Disabling an account again must not turn the cluster's hold into the organization's.
	c.wants(200, "root", "PATCH /admin/users/cleo", `{"is_active":false}`)
	c.wants(200, "kim", "PATCH /admin/users/cleo", `{"is_active":false}`)
	c.wants(200, "kim", "POST /admin/users/cleo/offboard", "")
	c.wants(403, "kim", "PATCH /admin/users/cleo", `{"is_active":true}`)

	protected := c.hire("acme", "dora")
	c.wants(200, "root", "PUT /admin/users/dora/roles", `{"roles":["user","admin"]}`)
	c.wants(403, "kim", "POST /admin/users/dora/setup-link", "{}")
	c.wants(403, "kim", "PATCH /admin/users/dora", `{"is_active":false}`)
	c.wants(403, "kim", "GET /admin/users/dora/sign-ins", "")
	c.wants(403, "kim", "PATCH /admin/organizations/acme", `{"admins":["kim","dora"]}`)

	page := c.signIn("kim", "/account/people/person?colleague="+protected).Shows("has sensitive access")
	c.lacks(page.Page, "task-link", "task-disable", "task-offboard", "task-appoint")
}

func checkForeignRows(c *twoCompanies) {
	const unknownID = "01890000-0000-7000-8000-000000000000"
	gina := c.idIn(c.wants(200, "root", "GET /admin/users/gina", ""))
	c.wants(201, "kim", "POST /admin/groups", `{"name":"org/acme/Probe"}`)

	for request, body := range map[string]string{
		"DELETE /admin/users/NAME":                       "",
		"GET /admin/users/NAME":                          "",
		"PATCH /admin/users/NAME":                        `{"is_active":false}`,
		"POST /admin/users/NAME/setup-link":              "{}",
		"DELETE /admin/users/NAME/setup-link":            "",
		"GET /admin/users/NAME/factors":                  "",
		"DELETE /admin/users/NAME/factors":               "",
		"DELETE /admin/users/NAME/factors/" + unknownID:  "",
		"GET /admin/users/NAME/sessions":                 "",
		"DELETE /admin/users/NAME/sessions":              "",
		"GET /admin/users/NAME/sign-ins":                 "",
		"GET /admin/users/NAME/offboarding":              "",
		"POST /admin/users/NAME/offboard":                "",
		"PATCH /admin/groups/org%2Facme%2FProbe/members": `{"add":["NAME"]}`,
		"PATCH /admin/organizations/acme":                `{"admins":["kim","NAME"]}`,
	} {
		c.hides("kim", request, body, "gina", "nemo")
		c.hides("kim", request, body, "staff", "nemo")
		c.hides("kim", request, body, gina, unknownID)
		c.hides("kim", request, body, "gina@globex.example", "nemo@globex.example")
	}

	for _, try := range [][2]string{
		{"GET /admin/groups/NAME", ""},
		{"PATCH /admin/groups/NAME", `{"description":"mine"}`},
		{"DELETE /admin/groups/NAME", ""},
		{"GET /admin/groups/NAME/members", ""},
		{"PATCH /admin/groups/NAME/members", `{"add":["kim"]}`},
		{"GET /admin/invitations?group=NAME", ""},
		{"POST /admin/invitations", `{"groups":["NAME"]}`},
		{"POST /admin/users", `{"username":"probe","groups":["NAME"]}`},
		{"POST /admin/groups", `{"name":"NAME"}`},
		{"POST /admin/groups", `{"name":"org/acme/Inner","parents":["NAME"]}`},
		{"PATCH /admin/groups/org%2Facme%2FProbe", `{"name":"NAME"}`},
	} {
		c.hides("kim", try[0], try[1], "org/globex/Sales", "org/initech/Sales")
	}

	for _, try := range [][2]string{
		{"GET /admin/organizations/NAME", ""},
		{"PATCH /admin/organizations/NAME", `{"admins":["kim"]}`},
		{"GET /admin/organizations/NAME/users", ""},
		{"GET /admin/organizations/NAME/groups", ""},
		{"POST /admin/users", `{"username":"probe","organization":"NAME"}`},
	} {
		c.hides("kim", try[0], try[1], "globex", "initech")
	}

	c.wants(201, "root", "POST /admin/roles", `{"name":"treasurer"}`)
	c.hides("kim", "PATCH /admin/organizations/acme", `{"roles":["NAME"]}`, "treasurer", "no-such-role")
	c.signIn("kim", "/account/people/person?colleague="+gina).Shows(">404<")
	c.signIn("staff", "/account/people").Shows(">404<")
}

// checkSharedGroup: a member of Acme manages a group that has people of both companies.
func checkSharedGroup(c *twoCompanies) {
	c.hire("acme", "lead")
	c.hire("acme", "eve")
	c.hire("globex", "gwen")
	c.wants(201, "root", "POST /admin/groups", `{"name":"Leads"}`)
	c.wants(200, "root", "PATCH /admin/groups/Leads/members", `{"add":["lead","staff"]}`)
	const shared = `{"name":"Wiki","managed_by":["Leads"],"allow_requests":true}`
	wiki := c.idIn(c.wants(201, "root", "POST /admin/groups", shared))
	c.wants(200, "root", "PATCH /admin/groups/Wiki/members", `{"add":["gina"]}`)
	c.wants(201, "staff", "POST /admin/invitations", `{"groups":["Wiki"],"note":"for gina"}`)

	foreign := c.idIn(c.wants(201, "gwen", "POST /access-requests", `{"group":"Wiki"}`))
	own := c.idIn(c.wants(201, "eve", "POST /access-requests", `{"group":"Wiki"}`))
	page := c.signIn("lead", "/account/groups").Shows("eve").Shows("My groups (1)")
	c.lacks(page.Page, "gwen")
	c.lacks(c.wants(200, "lead", "GET /admin/access-requests", ""), "gwen")
	c.hides("lead", "POST /admin/access-requests/NAME/approve", "{}", foreign, wiki)
	c.hides("lead", "POST /admin/access-requests/NAME/decline", "", foreign, wiki)
	c.wants(200, "lead", "POST /admin/access-requests/"+own+"/approve", "{}")

	c.hides("lead", "PATCH /admin/groups/Wiki/members", `{"add":["NAME"]}`, "gwen", "nemo")
	c.hides("lead", "PATCH /admin/groups/Wiki/members", `{"remove":["NAME"]}`, "gina", "nemo")
	c.wants(403, "lead", "POST /admin/invitations", `{"groups":["Wiki"]}`)
	c.lacks(c.wants(200, "lead", "GET /admin/invitations", ""), "gina")

	members := c.wants(200, "lead", "GET /admin/groups/Wiki/members", "")
	c.has(members, `"username":"eve"`)
	c.lacks(members, "gina")
	c.lacks(page.Open(testcluster.Issuer+"/account/groups?group="+wiki).Shows("eve").Page, "gina")
	page.Submit("person", "gwen", "for", "never").Shows("Nobody has this username")

	// A manager who belongs to no organization serves all of them.
	c.has(c.wants(200, "staff", "GET /admin/groups/Wiki/members", ""), "gina")
	c.wants(200, "staff", "POST /admin/access-requests/"+foreign+"/approve", "{}")
}

func checkForeignRequests(c *twoCompanies) {
	c.hire("acme", "fay")
	c.wants(201, "root", "POST /admin/groups", `{"name":"org/globex/Open","allow_requests":true}`)
	c.hides("fay", "POST /access-requests", `{"group":"NAME"}`, "org/globex/Open", "org/initech/Open")

	request := c.idIn(c.wants(201, "gina", "POST /access-requests", `{"group":"org/globex/Open"}`))
	c.wants(404, "kim", "POST /admin/access-requests/"+request+"/approve", "{}")
	c.wants(200, "gus", "POST /admin/access-requests/"+request+"/approve", "{}")

	var invitation api.GroupInvitation
	answer := c.wants(201, "gus", "POST /admin/invitations", `{"groups":["org/globex/Open"]}`)
	if err := json.Unmarshal([]byte(answer), &invitation); err != nil {
		c.t.Fatal(err)
	}

	page := c.signIn("fay", "/account").Shows("Your account belongs to <bdi>acme Ltd</bdi>").Open(invitation.URL)
	page.Shows("Join <bdi>globex Ltd (Open)</bdi>")
	page.Submit("username", "fay-at-globex", "first_name", "Fay", "last_name", "Wu", "password", testcluster.Password)
	c.has(c.wants(200, "gus", "GET /admin/users/fay-at-globex", ""), `"last_name":"Wu"`)
	c.has(c.wants(200, "gus", "GET /admin/users/fay-at-globex", ""), `"organization":"globex"`)
}

var shownLink = regexp.MustCompile(`id="slip-link" translate="no">([^<]+)<`)

func checkInvitePage(c *twoCompanies) {
	page := c.signIn("kim", "/account").Follow("nav-people").Follow("people-invite")
	page.Submit("username", "gina", "display_name", "Hal").Shows(`id="username-fault"`).Shows("taken already")
	page.Submit("username", "postgres", "display_name", "Hal").Shows("taken already")
	page.Submit("username", "hal", "display_name", "Hal", "email", "gina@globex.example").Shows(`id="email-fault"`)
	page.Submit("username", "hal", "display_name", "Hal").Shows("slip-link")
	link := shownLink.FindStringSubmatch(page.Page)[1]

	page.Reload().Shows("You have already sent this form").Shows("Invited").Shows("task-link")
	testcluster.NewBrowser(c.t, c.Cluster).Open(link).Submit("password", testcluster.Password)
	c.signIn("hal", "/account").Shows("Your account belongs to")
}

func checkCorrections(c *twoCompanies) {
	page := c.signIn("kim", "/account/people/invite")
	page.Submit("username", "noa").Shows(`id="first_name-fault"`)
	page.Submit("username", "noa", "first_name", "Noa", "last_name", "Lvy", "display_name", "Noa Lvy", "email", "noa@typo.example")
	link := shownLink.FindStringSubmatch(page.Shows("slip-link").Page)[1]

	noa := c.idIn(c.wants(200, "root", "PATCH /admin/users/noa", `{"last_name":"Levi"}`))
	form := testcluster.Issuer + "/account/people/person?task=correct&colleague=" + noa
	c.lacks(page.Open(form).Shows("Noa Levi").Page, "Lvy")
	page.Submit("last_name", "Levy", "email", "gina@globex.example").Shows(`id="email-fault"`).Shows(`value="Levy"`)
	page.Submit("last_name", strings.Repeat("x", 101), "email", "noa@typo.example").Shows(`id="last_name-fault"`)
	c.lacks(c.wants(409, "kim", "PATCH /admin/users/noa", `{"email":"gina@globex.example"}`), "gina")
	c.wants(403, "kim", "PATCH /admin/users/noa", `{"email":"noa@acme.example","is_verified":true}`)

	page.Submit("last_name", "Levy", "email", "noa@typo.example").Shows("Noa Levy")
	guest := testcluster.NewBrowser(c.t, c.Cluster).Open(link).Shows(`id="setup-submit"`)
	page.Open(form).Submit("email", "noa@acme.example").Shows("noa@acme.example").Shows("Create a password link, so")
	guest.Open(link).Shows("no longer works").Shows(`<details class="details">`)
	page.Open(testcluster.Issuer + "/account/people?search=noa").Shows("Needs a password link")

	// The invitation is used while the form is open.
	link = shownLink.FindStringSubmatch(task(page, noa, "link").Page)[1]
	page.Open(form)
	guest.Open(link).Submit("password", testcluster.Password)
	page.Submit("email", "kim2@acme.example").Shows("Nothing was changed")
	c.lacks(page.Open(form).Page, `name="email"`)
	c.wants(403, "kim", "PATCH /admin/users/noa", `{"email":"NOA@acme.example"}`)
	c.wants(403, "kim", "DELETE /admin/users/noa", "")
	c.wants(200, "kim", "PATCH /admin/users/noa", `{"first_name":"Noah"}`)

	c.wants(201, "kim", "POST /admin/users", `{"username":"ola"}`)
	c.wants(200, "kim", "DELETE /admin/users/ola", "")
	ola := c.idIn(c.wants(201, "kim", "POST /admin/users", `{"username":"ola"}`))
	task(page, ola, "delete").Shows("The account was deleted.")
	c.wants(404, "root", "GET /admin/users/ola", "")
}

// task opens the question about a task, and answers it.
func task(page *testcluster.Browser, person, name string) *testcluster.Browser {
	page.Helper()
	page.Open(testcluster.Issuer + "/account/people/person?colleague=" + person + "&task=" + name)
	return page.With("task-submit")
}

func checkPersonPage(c *twoCompanies) {
	ida := c.hire("acme", "ida")
	own := c.signIn("ida", "/account")
	own.Open(testcluster.Issuer + "/account/authenticator-app").SetUp()

	page := c.signIn("kim", "/account/people/person?colleague="+ida).Shows("<strong>Signed in</strong>")
	task(page, ida, "end_sessions").Shows("signed out everywhere")
	own.Open(testcluster.Issuer + "/account").Shows(`id="login-submit"`)

	c.wants(201, "root", "POST /admin/roles", `{"name":"careful","second_factor":true}`)
	c.wants(201, "root", "POST /admin/groups", `{"name":"org/acme/Careful","roles":["careful"]}`)
	c.wants(200, "kim", "PATCH /admin/groups/org%2Facme%2FCareful/members", `{"add":["ida"]}`)
	task(page, ida, "remove_factors").Shows("Setup code for").Reload().Shows("You have already sent this form")
	c.lacks(c.wants(200, "kim", "GET /admin/users/ida/factors", ""), "totp")

	question := testcluster.Issuer + "/account/people/person?colleague=" + ida + "&task=disable"
	page.Open(question).Shows("You can enable the account again")
	c.wants(201, "root", "POST /admin/roles", `{"name":"of-the-operator"}`)
	c.wants(200, "root", "PUT /admin/users/ida/roles", `{"roles":["user","of-the-operator"]}`)
	page.Open(question).Shows("Only the operator of this service can enable")
	c.wants(200, "root", "PUT /admin/users/ida/roles", `{"roles":["user"]}`)

	task(page, ida, "disable").Shows("The account is disabled.").Reload().Shows("task-enable")
	page.Open(testcluster.Issuer + "/account/people/person?colleague=" + ida + "&task=disable").Shows("task-enable")
	task(page, ida, "enable").Shows("The account is enabled.")

	link := shownLink.FindStringSubmatch(task(page, ida, "link").Shows("slip-link").Page)[1]
	page.Reload().Shows("You have already sent this form")
	own.Open(link).Shows(`id="setup-submit"`)

	task(page, ida, "offboard").Shows("The person is off-boarded.")
	c.has(c.wants(200, "root", "GET /admin/users/ida", ""), `"is_active":false`)
}

func checkPeoplePage(c *twoCompanies) {
	for i := range 51 {
		c.wants(201, "kim", "POST /admin/users", `{"username":"worker%02d"}`, i)
	}

	page := c.signIn("kim", "/account/people?search=Worker").Shows("Accounts: 51").Shows("worker49")
	c.lacks(page.Page, "worker50", "people-previous")
	c.lacks(page.Follow("people-next").Shows("worker50").Page, "worker49", "people-next")
	page.Follow("people-previous").Shows("worker00")
	page.Open(testcluster.Issuer + "/account/people?search=gina&page=99999999999999999999").Shows("Accounts: 0")
}

func checkOwnGroupPages(c *twoCompanies) {
	c.hire("acme", "joe")
	page := c.signIn("kim", "/account").Follow("nav-groups")
	page.Submit("name", " ").Shows("Please fill this in")
	page.Submit("name", "Crew").Shows("The group was created.").Shows("acme Ltd (Crew)")
	page.Shows(`<option value="never" selected>`) // invited colleagues get no end by default
	page.Submit("person", "gina", "for", "never").Shows("Nobody has this username")
	page.Submit("person", "joe", "for", "never").Shows("The person is now a member.")
	page.Submit("name", "Deck").Shows("The group was renamed.").Shows("acme Ltd (Deck)")

	group := page.At.String()
	c.lacks(page.Follow("nav-groups").Submit("name", "deck").Shows("taken already").Page, "globex")

	question := page.Open(group).Follow("group-delete").Shows("You can’t undo this").At.String()
	c.lacks(page.With("task-submit").Shows("The group was deleted.").Page, "Deck")
	page.Open(question).Shows(`id="create-title"`)
}

var shownInvitation = regexp.MustCompile(`name="withdraw" value="([^"]+)"`)

func checkCompanyCode(c *twoCompanies) {
	acme := c.idIn(c.wants(200, "root", "GET /admin/groups/org%2Facme", ""))
	group := testcluster.Issuer + "/account/groups?group=" + acme
	page := c.signIn("kim", "/account/groups").Shows("acme Ltd")
	c.lacks(page.Open(group).Shows(">acme Ltd</h1>").Page, "member-add", `name="remove"`, "name-submit", "group-delete")

	link := shownLink.FindStringSubmatch(page.Submit("people", "5", "for", "never").Shows("slip-link").Page)[1]
	guest := testcluster.NewBrowser(c.t, c.Cluster).Open(link).Shows(`name="username"`)

	id := shownInvitation.FindStringSubmatch(page.Open(group).Page)[1]
	page.Submit("withdraw", id).Shows(`id="changed"`)
	c.lacks(guest.Open(link).Page, `name="username"`)

	for _, maker := range []string{"kim", "root"} {
		id = c.idIn(c.wants(201, maker, "POST /admin/invitations", `{"groups":["org/acme"]}`))
		c.wants(404, "gus", "DELETE /admin/invitations/"+id, "")
		c.wants(200, "kim", "DELETE /admin/invitations/"+id, "")
		c.lacks(c.wants(200, "root", "GET /admin/invitations", ""), id)
	}
}

func checkSignInsAfterMove(c *twoCompanies) {
	const signIns, signedIn = "GET /admin/users/yan/sign-ins", "<strong>Signed in</strong>"
	yan := c.hire("globex", "yan")
	c.signIn("yan", "/account")
	c.signIn("gus", "/account/people/person?colleague="+yan).Shows(signedIn)

	c.wants(200, "root", "PATCH /admin/users/yan", `{"organization":"acme"}`)
	page := c.signIn("kim", "/account/people/person?colleague="+yan).Shows("sign-ins-none")
	c.lacks(c.wants(200, "kim", signIns, ""), "127.0.0.1")
	c.has(c.wants(200, "root", signIns, ""), "127.0.0.1")

	link := shownLink.FindStringSubmatch(task(page, yan, "link").Shows("slip-link").Page)[1]
	testcluster.NewBrowser(c.t, c.Cluster).Open(link).Submit("password", testcluster.Password)
	c.signIn("yan", "/account").Shows("Your account belongs to")
	page.Open(testcluster.Issuer + "/account/people/person?colleague=" + yan).Shows(signedIn)
}

func checkAppointing(c *twoCompanies) {
	lou := c.hire("acme", "lou")
	task(c.signIn("kim", "/account"), lou, "appoint").Shows("is now an administrator")

	page := c.signIn("lou", "/account").Follow("nav-people").Shows("kim")
	c.lacks(task(page, lou, "dismiss").Shows(`id="nav-account"`).Page, "nav-people")
	page.Open(testcluster.Issuer + "/account/people").Shows(">404<")
}
