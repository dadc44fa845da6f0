package federation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/saml"
)

// tenancy is what Microsoft says about a person's place in the tenant at which they have signed in.
type tenancy struct {
	issuer string
	tenant string // tid: where they have signed in, and not where they come from
	status string // acct, an optional claim: "0" for a member and "1" for a guest
	home   string // idp: who has authenticated them; if it is absent, the issuer has
}

// personalAccounts is the tenant of all personal Microsoft accounts, which idp may also call live.com.
const personalAccounts = iam.MicrosoftPersonalTenant

func (c claims) tenancy(issuer string) tenancy {
	text := func(claim any) string {
		if claim == nil {
			return ""
		}
		return fmt.Sprint(claim)
	}
	return tenancy{issuer: issuer, tenant: strings.ToLower(c.Tenant), status: text(c.Status), home: text(c.Home)}
}

func assertedTenancy(p iam.Provider, l saml.Login) tenancy {
	value := func(name string) string {
		return cmp.Or(l.Values("http://schemas.microsoft.com/identity/claims/" + name)...)
	}
	return tenancy{
		issuer: p.Issuer,
		tenant: iam.TenantOfIssuer(p.Issuer),
		status: value("acct"),
		home:   value("identityprovider"),
	}
}

// homeTenant returns the tenant that has authenticated the person, or the name of another service, such as google.com.
func (t tenancy) homeTenant() string {
	switch t.home {
	case "", t.issuer:
		return t.tenant
	case "live.com":
		return personalAccounts
	}
	return cmp.Or(iam.TenantOfIssuer(t.home), t.home)
}

// judge returns the own tenant of a guest if the provider lists it, and tells whether the person is any other guest.
func (t tenancy) judge(p iam.Provider) (listed string, isUnlisted bool) {
	home := t.homeTenant()
	isFromElsewhere := home != t.tenant
	isGuest := isFromElsewhere
	if t.status != "" { // a member may come from another tenant, and a guest may have a password in this one
		isGuest = t.status != "0"
	}

	switch {
	case !isGuest || !p.IsLimitedToTenants():
		return "", false
	case isFromElsewhere && slices.Contains(p.Organizations, home):
		return home, false
	}
	return "", true
}

// ErrGuest is the error for an Identity.Guest who has no account from SCIM.
var ErrGuest = fmt.Errorf("%w: they are a guest of the Microsoft tenant. "+
	"To admit them, add their own tenant to the provider's organizations, or provision them with SCIM", ErrOutsider)
