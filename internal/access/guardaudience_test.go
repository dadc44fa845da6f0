package access_test

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testorg"
)

func TestWhoMayGiveAClientAnAudience(t *testing.T) {
	const orders = "https://orders.example"
	service := func(id string, audiences ...string) iam.Client {
		c := iam.Client{ClientID: id, Type: iam.Confidential, Active: true, Audiences: audiences}
		c.Grants = []string{iam.GrantClientCredentials}
		return c
	}
	thirdParty := func(id string, audiences ...string) iam.Client {
		c := service(id, audiences...)
		c.ThirdParty, c.RedirectURIs = true, []string{"https://partner.example/back"}
		c.Grants = []string{iam.GrantAuthorizationCode}
		return c
	}
	withGrant := func(c iam.Client, grant string) iam.Client {
		c.Grants = append([]string{grant}, c.Grants...)
		return c
	}

	org := testorg.New(t)
	org.Client(service("billing", orders, "kafka", "stock"))
	stock := org.Client(service("stock", "depot"))
	partner := org.Client(thirdParty("partner", orders))
	notes := org.Client(thirdParty("notes", "notes"))

	renamed, selfAddressed := stock, stock
	renamed.Name = "Stock"
	selfAddressed.Audiences = []string{"depot", "stock"}

	for name, c := range map[string]struct {
		old, next iam.Client
		isTaken   bool
	}{
		"the ID and the audience":   {next: service("kafka", "kafka"), isTaken: true},
		"a URL":                     {next: service(orders, orders), isTaken: true},
		"another spelling":          {next: service("https://Orders.example/"), isTaken: true},
		"the ID, to introspect":     {next: service("kafka"), isTaken: true},
		"the ID, for ID tokens":     {next: thirdParty("kafka"), isTaken: true},
		"people's tokens":           {next: thirdParty("kafka", "kafka"), isTaken: true},
		"the own ID, added later":   {stock, selfAddressed, true},
		"service tokens, later":     {partner, withGrant(partner, iam.GrantClientCredentials), true},
		"a new name":                {next: service("wiki", "wiki")},
		"the default audience":      {next: service("wiki")},
		"a third party":             {next: thirdParty("wiki")},
		"a service's description":   {old: stock, next: renamed},
		"refresh tokens":            {old: partner, next: withGrant(partner, iam.GrantRefreshToken)},
		"service tokens for itself": {old: notes, next: withGrant(notes, iam.GrantClientCredentials)},
	} {
		action := access.UpdateClient
		if c.old.ID.IsZero() {
			action = access.CreateClient
		}

		org.Read(func(m access.Moment) {
			ask := func(scope string) error {
				actor := access.NewActor(m, iam.Permissions{Scopes: []string{scope}})
				return access.MayActFor(actor, action, access.OfClientChange(c.old, c.next, nil))
			}

			if err := ask(iam.ScopeWriteClients); (err != nil) != c.isTaken {
				t.Errorf("%s, with write:clients: %v", name, err)
			}
			if err := ask(iam.ScopeAdminClients); err != nil {
				t.Errorf("%s, with admin:clients: %v", name, err)
			}
		})
	}
}
