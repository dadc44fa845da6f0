package loss

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/plural"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// maxNamesInDomain bounds the usernames in the warning about one domain.
const maxNamesInDomain = 20

// movedDomain is a domain that has gained, lost or changed its provider, with the accounts in it.
type movedDomain struct {
	from, to    iam.Provider // zero for none
	taken, kept someAccounts // by whether the new provider will become their owner
	outside     someAccounts // see access.IsLeftOutside
	yielding    someAccounts // see access.YieldsAddress
}

// someAccounts are a number of accounts, and the first of their usernames.
type someAccounts struct {
	count     int
	usernames []string
}

// DescribeDomainChanges says whom it affects that providers gain or lose domains.
func DescribeDomainChanges(before, after *store.Reader, written []iam.ID, by iam.Permissions) (warnings []string) {
	moved := movedDomains(before, after, written)
	if len(moved) == 0 {
		return nil
	}

	countAccounts(after, moved)
	for _, domain := range slices.Sorted(maps.Keys(moved)) {
		warnings = append(warnings, moved[domain].describe(domain, by)...)
	}
	return warnings
}

func movedDomains(before, after *store.Reader, written []iam.ID) map[string]*movedDomain {
	moved := map[string]*movedDomain{}
	for _, id := range written {
		old, _ := before.Provider(id)
		next, _ := after.Provider(id)
		for _, domain := range slices.Concat(old.Domains, next.Domains) {
			from, _ := before.ProviderByDomain(domain)
			to, _ := after.ProviderByDomain(domain)
			was, _ := before.OrganizationOfProvider(to.ID)
			is, _ := after.OrganizationOfProvider(to.ID)
			if from.ID != to.ID || was.ID != is.ID {
				moved[domain] = &movedDomain{from: from, to: to}
			}
		}
	}
	return moved
}

func countAccounts(r *store.Reader, moved map[string]*movedDomain) {
	for page := r.Users(iam.ID{}, usersPerRead); len(page) > 0; page = r.Users(page[len(page)-1].ID, usersPerRead) {
		for _, u := range page {
			switch d, isAffected := moved[typed.DomainOf(u.Email)]; {
			case !isAffected, u.OwnedByProvider() && u.Ownership.Provider == d.to.ID:
			case !d.to.ID.IsZero() && access.YieldsAddress(r, d.to, u):
				d.yielding.add(u)
			case access.IsLeftOutside(r, d.to, u):
				d.outside.add(u)
			case access.MayTakeAccount(r, d.to, u):
				d.taken.add(u)
			default:
				d.kept.add(u)
			}
		}
	}
}

func (d *movedDomain) describe(domain string, by iam.Permissions) (warnings []string) {
	warn := func(of someAccounts, format string, provider iam.Provider) {
		if of.count > 0 {
			warnings = append(warnings, fmt.Sprintf(format, plural.People(of.count), domain, provider.Name, of.names(by)))
		}
	}

	if d.to.ID.IsZero() {
		warn(d.kept, "The sign-in page no longer sends %s at %s to the provider %s: %s. "+
			"Their accounts keep their owner.", d.from)
		return warnings
	}

	warn(d.taken, "The sign-in page sends %s at %s to the provider %s: %s. "+
		"At their first sign-in there, the provider becomes the owner of their account, and their password ends.", d.to)
	warn(d.kept, "The sign-in page sends %s at %s to the provider %s, whose accounts keep their owner: %s. "+
		`Those with a password follow the link "Use a password or passkey".`, d.to)
	warn(d.outside, "The sign-in page sends %s at %s to the provider %s, which can't open their accounts: %s. "+
		"Move them into its organization: keystone user update USER --organization NAME", d.to)
	warn(d.yielding, "Nobody has confirmed the addresses of %s at %s, and the provider %s won't take their accounts: %s. "+
		"Such an account loses its address when somebody signs in with that address at the provider.", d.to)
	return warnings
}

func (a *someAccounts) add(u iam.User) {
	a.count++
	if len(a.usernames) < maxNamesInDomain {
		a.usernames = append(a.usernames, u.Username)
	}
}

func (a *someAccounts) names(by iam.Permissions) string {
	names := strings.Join(slices.Sorted(slices.Values(a.usernames)), ", ")
	switch {
	case !by.Grants(iam.ScopeReadUsers):
		return "you need the scope " + iam.ScopeReadUsers + " to see who"
	case a.count > len(a.usernames):
		return fmt.Sprintf("%s and %d more", names, a.count-len(a.usernames))
	}
	return names
}
