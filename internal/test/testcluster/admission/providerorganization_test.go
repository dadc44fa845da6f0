//go:build clusters

package admission_test

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestProviderOfAnOrganization(t *testing.T) {
	testcluster.InParallel(t)
	c := startSAMLCompany(t, api.ProviderSettings{SignUp: api.To(true), Domains: api.To([]string{"example.org"})})
	p, err := c.operator.Provider(t.Context(), "company")
	c.must(p, err)

	o := iam.Organization{ID: iam.NewID(), Name: "acme", Title: "Acme"}
	o.Provider, err = iam.ParseID(p.ID)
	c.must(o, err)

	save := func() {
		put := &fsm.PutOrganization{Organization: o, IfVersion: o.Version}
		result, err := c.Nodes[0].Running().Cluster().Propose(t.Context(), fsm.Origin{}, put)
		c.must(result, err)
		c.must(nil, result.Decode(&o))
		c.WaitAgreed()
	}
	save()

	signIn := func(name string) *testcluster.Browser { return c.signIn(c.up.between(t, c.Cluster), name) }
	for _, name := range []string{"ada", "new", "staff"} {
		c.up.verified(t, name)
	}

	signIn("ada").Open(testcluster.Issuer + "/account").Shows("Company")
	ada, err := c.operator.User(t.Context(), "ada")
	if c.must(ada, err); ada.Owner != "provider:company" || !strings.Contains(strings.Join(ada.Groups, " "), "org/acme") {
		t.Errorf("the account is %+v", ada)
	}

	c.CreateUser("staff")
	if signIn("staff").ShowsAccount() {
		t.Error("the provider has opened an account outside its organization")
	}

	staff := testcluster.NewBrowser(t, c.Cluster).Open(testcluster.Issuer + "/login?local=1")
	staff.LogIn("staff")
	if staff.Open(testcluster.Issuer + "/account"); !staff.ShowsAccount() || strings.Contains(staff.Page, "ompany") {
		t.Errorf("the account page of somebody else:\n%s", staff.Text())
	}

	_, err = c.operator.PatchProvider(t.Context(), "company", api.ProviderSettings{Organizations: api.To([]string{"acme"})})
	if err == nil || !strings.Contains(err.Error(), "keystone organization update acme --provider company") {
		t.Errorf("an organization's name as a tenant: %v", err)
	}

	o.Disabled = true
	save()
	for _, name := range []string{"ada", "new"} {
		signIn(name).Shows("an organization that can sign in here")
	}
	if u, err := c.operator.User(t.Context(), "new"); err == nil {
		t.Errorf("a disabled organization has got the account %+v", u)
	}

	o.Disabled = false
	save()
	if !signIn("ada").Open(testcluster.Issuer + "/account").ShowsAccount() {
		t.Error("the provider lets nobody in after the organization is enabled")
	}
}
