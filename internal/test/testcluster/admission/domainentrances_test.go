//go:build clusters

package admission_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// entrances is a cluster whose provider acme gets the domain example.org, and later an organization. The subtests
// build on each other.
type entrances struct {
	withDomains
	operator *client.Client
	mailbox  testcluster.Mailbox
	joinURL  string
}

func TestEntrancesOfADomain(t *testing.T) {
	testcluster.InParallel(t)
	e := entrances{mailbox: make(testcluster.Mailbox, 100)}
	e.Cluster, e.up = twoKeystones(t, func(c *node.Config) { c.NoLimits, c.Mail = true, e.mailbox })
	e.app = testcluster.NewApplication(t, e.Cluster, nil)
	e.operator = e.Nodes[0].Operator()

	e.settle(t)(e.operator.CreateGroup(t.Context(), api.GroupSpec{Name: api.To("Guests")}))
	terms := api.GroupInvitationRequest{Groups: []string{"Guests"}, MaxUses: 9}
	invitation, err := e.operator.CreateGroupInvitation(t.Context(), terms)
	e.settle(t)(invitation, err)
	e.joinURL = invitation.URL

	e.CreateUser("older")
	e.join(t, "visitor", "boss@example.org").Shows("Your account is ready")

	t.Run("a button passes login_hint on", e.testButtonHint)
	e.settle(t)(e.operator.PatchProvider(t.Context(), "acme", domains("example.org")))
	t.Run("an invitation leads to the provider", e.testSetupLink)
	t.Run("a disabled provider keeps its domain", e.testDisabledProvider)
	t.Run("nobody chooses such an address", e.testChosenAddress)
	t.Run("an invitation to groups", e.testJoin)
}

func TestAccountsOutsideTheProvidersOrganization(t *testing.T) {
	testcluster.InParallel(t)
	var e entrances
	e.Cluster, e.up = twoKeystones(t, func(c *node.Config) { c.NoLimits = true })
	e.operator = e.Nodes[0].Operator()

	e.CreateUser("older")
	visitor := api.RegisterRequest{Username: "visitor", Email: "boss@example.org", Password: testcluster.Password}
	e.settle(t)(e.Nodes[0].Client().Register(t.Context(), visitor))
	e.settle(t)(e.operator.PatchProvider(t.Context(), "acme", domains("example.org")))
	e.settle(t)(e.operator.CreateOrganization(t.Context(), api.OrganizationSpec{Name: api.To("acme")}))

	planned := api.AccessPreviewRequest{Kind: "organization", Name: "acme", Change: map[string]any{"provider": "acme"}}
	preview, err := e.operator.PreviewAccess(t.Context(), planned)
	if !strings.Contains(fmt.Sprint(preview.Warnings), "can't open their accounts: older.") {
		t.Errorf("the preview says %q: %v", preview.Warnings, err)
	}
	e.settle(t)(e.operator.PatchOrganization(t.Context(), "acme", api.OrganizationSpec{Provider: api.To("acme")}))

	t.Run("an unconfirmed address yields", e.testUnconfirmed)
	t.Run("a failed connection is told", e.testFailedConnection)
	t.Run("an older account waits to be moved", e.testLeftOutside)
}

// settle checks the outcome of a change, and waits until all nodes have it.
func (e entrances) settle(t *testing.T) func(any, error) {
	return func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		e.WaitAgreed()
	}
}

func (e entrances) join(t *testing.T, name, address string) *testcluster.Browser {
	return e.browser(t).Open(e.joinURL).
		Submit("display_name", name, "username", name, "email", address, "password", testcluster.Password)
}

func (e entrances) signInThere(t *testing.T, name string) *testcluster.Browser {
	return e.browser(t).Open(testcluster.Issuer + "/login/with/acme").LogIn(name)
}

func (e entrances) wantOwner(t *testing.T, name, owner string) api.User {
	t.Helper()
	e.WaitAgreed()
	u, err := e.operator.User(t.Context(), name)
	if err != nil || u.Owner != owner {
		t.Errorf("the owner of %s is %q, want %q: %v", name, u.Owner, owner, err)
	}
	return u
}

func (e entrances) invite(t *testing.T, name string) api.SetupLink {
	t.Helper()
	account := api.CreateUserRequest{Username: name, Email: name + "@example.org", WithoutPassword: true}
	e.settle(t)(e.operator.CreateUser(t.Context(), account))

	link, err := e.operator.CreateSetupLink(t.Context(), name, api.SetupLinkRequest{})
	e.settle(t)(link, err)
	return link
}

func (e entrances) testButtonHint(t *testing.T) {
	b := opensAtKeystone(e.browser(t), e.app.Request()+"&login_hint=jo@example.org")
	b.Browser.Submit(acmeButton)
	isAt(b, e.up.url).Shows(`value="jo@example.org"`)
}

func (e entrances) testSetupLink(t *testing.T) {
	e.up.verified(t, "kim")
	link := e.invite(t, "kim")
	if !strings.Contains(link.Warning, `"acme"`) {
		t.Errorf("the link's maker is told %q", link.Warning)
	}

	isAt(e.browser(t).Open(link.URL), e.up.url).Shows(`value="kim@example.org"`)
	isAt(e.browser(t).Open(link.CodeURL).Submit("code", link.Code), e.up.url)

	e.settle(t)(nil, e.Nodes[0].Client().RequestPasswordReset(t.Context(), "kim@example.org"))
	if got := e.mailbox.LinkTo(t, "kim@example.org", "Change your password in Acme"); got != "" {
		t.Errorf("a forgotten password gets the link %s", got)
	}

	e.settle(t)(e.operator.CreateSetupLink(t.Context(), "kim", api.SetupLinkRequest{SendEmail: true}))
	e.browser(t).Open(e.mailbox.LinkTo(t, "kim@example.org", "Sign in to Keystone")).LogIn("kim")
	e.wantOwner(t, "kim", "provider:acme")

	reset, err := e.operator.CreateSetupLink(t.Context(), "older", api.SetupLinkRequest{})
	e.settle(t)(reset, err)
	e.browser(t).Open(reset.URL).Shows(`id="setup-submit"`)
}

func (e entrances) testDisabledProvider(t *testing.T) {
	link := e.invite(t, "lou")
	e.settle(t)(e.operator.PatchProvider(t.Context(), "acme", api.ProviderSettings{Enabled: api.To(false)}))
	e.browser(t).Open(link.URL).Shows("This link no longer works")

	_, err := e.operator.CreateSetupLink(t.Context(), "lou", api.SetupLinkRequest{})
	if !strings.Contains(fmt.Sprint(err), "Enable that provider") {
		t.Errorf("a new link: %v", err)
	}

	e.settle(t)(e.operator.UpdateUser(t.Context(), "lou", api.UpdateUserRequest{Owner: new("local")}))
	e.browser(t).Open(link.URL).Submit("password", testcluster.Password).Shows("Your account is ready")

	e.join(t, "late", "late@example.org").Shows("has its own sign-in")
	e.settle(t)(e.operator.PatchProvider(t.Context(), "acme", api.ProviderSettings{Enabled: api.To(true)}))
}

func (e entrances) testChosenAddress(t *testing.T) {
	register := func(address string) error {
		request := api.RegisterRequest{Username: "stranger", Email: address, Password: testcluster.Password}
		return testcluster.ErrorOf(e.Nodes[0].Client().Register(t.Context(), request))
	}
	if err := register("ceo@EXAMPLE.org"); !strings.Contains(fmt.Sprint(err), "identity provider") {
		t.Errorf("a registration gets %v", err)
	}
	e.settle(t)(nil, register("stranger@example.net"))

	change := func(name string) *testcluster.Browser {
		b := e.browser(t).Open(testcluster.Issuer + "/login?local=1").LogIn(name)
		return b.Open(testcluster.Issuer+"/account/profile").Submit("email", "ceo@example.org")
	}
	change("stranger").Shows("has its own sign-in")
	if b := change("older"); strings.Contains(b.Page, `id="fault"`) {
		t.Errorf("a change within the domain:\n%s", b.Text())
	}
}

func (e entrances) testJoin(t *testing.T) {
	e.up.verified(t, "boss")
	b := isAt(e.join(t, "chief", "boss@example.org"), e.up.url).LogIn("boss")
	b.Browser.Submit(`id="join-confirm"`)

	if boss := e.wantOwner(t, "boss", "provider:acme"); !slices.Contains(boss.Groups, "Guests") {
		t.Errorf("the employee is in %q", boss.Groups)
	}
	if visitor := e.wantOwner(t, "visitor", "local"); visitor.Email != "" {
		t.Errorf("the visitor has the address %q", visitor.Email)
	}
}

func (e entrances) testUnconfirmed(t *testing.T) {
	e.up.verified(t, "boss")
	e.signInThere(t, "boss")
	e.wantOwner(t, "boss", "provider:acme")

	if !e.browser(t).Open(testcluster.Issuer + "/account").LogIn("visitor").ShowsAccount() {
		t.Error("the visitor has lost more than the address")
	}
}

func (e entrances) testFailedConnection(t *testing.T) {
	e.up.CreateUser("unconfirmed")
	b := e.signInThere(t, "unconfirmed").Shows(`id="found"`)
	if strings.Contains(b.Page, `id="login-register"`) {
		t.Error("the page offers an account that the provider can't open")
	}

	b.LogIn("older").Shows(`id="not-connected"`).Follow("not-connected-continue")
	if !b.Open(testcluster.Issuer + "/account").ShowsAccount() {
		t.Errorf("the sign-in does not go on:\n%s", b.Text())
	}
}

func (e entrances) testLeftOutside(t *testing.T) {
	leftOutside := func() (names []string) {
		report, err := e.operator.Doctor(t.Context())
		e.settle(t)(report, err)
		for _, f := range report.Findings {
			if f.Code == "accounts_outside_organization" {
				names = f.Subjects
			}
		}
		return names
	}
	if got := leftOutside(); !slices.Equal(got, []string{"older"}) {
		t.Errorf("the doctor names %q", got)
	}

	e.up.verified(t, "older")
	b := e.signInThere(t, "older").Shows("to move it")
	if strings.Contains(b.Page, `id="found"`) {
		t.Error("the page offers to connect the accounts")
	}
	if !b.LogIn("older@example.org").Open(testcluster.Issuer + "/account").ShowsAccount() {
		t.Errorf("the password does not work meanwhile:\n%s", b.Text())
	}

	testwait.Until(t, "the refusal says how to go on", func() bool {
		found, err := e.operator.UserSignIns(t.Context(), "older")
		return err == nil && strings.Contains(fmt.Sprint(found.Events), "--organization NAME")
	})

	e.settle(t)(e.operator.UpdateUser(t.Context(), "older", api.UpdateUserRequest{Organization: new("acme")}))
	e.signInThere(t, "older")
	if e.wantOwner(t, "older", "provider:acme"); leftOutside() != nil {
		t.Error("the doctor still names the account")
	}
}
