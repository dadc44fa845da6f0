package loss

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/plural"
	"github.com/keystone-auth/keystone/store"
)

// maxOutsiders bounds the names in one warning. Once these people are disabled, the warning names the next ones.
const maxOutsiders = 100

// DescribeProviderChanges warns of the surprising effects of limiting, disabling or deleting providers.
func DescribeProviderChanges(before, after *store.Reader, written []iam.ID, by iam.Permissions) (warnings []string) {
	for _, id := range written {
		warnings = append(warnings, warnOfNewStrangers(before, after, id)...)

		old, existed := before.Provider(id)
		if !existed {
			continue
		}

		next, exists := after.Provider(old.ID)
		if !exists {
			next = old
			next.Disabled = true
			warnings = append(warnings, warnOfOwnedAccounts(before, old)...)
		}

		isLimited := !next.Disabled && access.AdmitsFewerOrganizations(old.WithOwnTenant(), next.WithOwnTenant())
		warnings = append(warnings, DescribeKeptAdministrators(after, id, by)...)

		isWithdrawn := !exists || (next.Disabled && !old.Disabled)
		if isLimited || isWithdrawn {
			warnings = append(warnings, warnOfOutsiders(next, remainingOutsiders(before, after, next), by)...)
		}
	}
	return warnings
}

func warnOfOwnedAccounts(r *store.Reader, deleted iam.Provider) []string {
	count := len(r.OwnedUsers(deleted.ID, iam.ID{}, math.MaxInt))
	if count == 0 {
		return nil
	}

	return []string{fmt.Sprintf("The provider %s owns the accounts of %s. They stay, but have no access until you give "+
		`them another owner, with "keystone user update USER --owner OWNER" or "keystone provider hand-over". `+
		"A new provider with the same name does not get them.", deleted.Name, plural.People(count))}
}

// DescribeOutsiders warns of the people who can sign in although the provider no longer admits them, and of the
// strangers who can sign up.
func DescribeOutsiders(r *store.Reader, p iam.Provider, by iam.Permissions) []string {
	return append(warnOfStrangers(r, p), warnOfOutsiders(p, remainingOutsiders(r, r, p), by)...)
}

// remainingOutsiders returns the users who can still sign in although the provider no longer admits them, because it
// doesn't own their accounts. It reads the links from before the change, because deleting a provider removes them.
func remainingOutsiders(before, after *store.Reader, p iam.Provider) (usernames []string) {
	if !p.Disabled && len(p.Organizations) == 0 {
		return nil
	}

	access.PeopleOf(before, p.ID, func(was iam.User, link iam.Link) {
		u, _ := after.User(was.ID)
		isOutsider := p.Disabled || !access.AdmitsOrganizationOf(p, link, u)
		isElsewhere := u.Ownership.Provider != p.ID && access.HasAccess(after, u, before.Now())
		if isOutsider && isElsewhere && !access.ShutOutWithProvider(after, u) {
			usernames = append(usernames, u.Username)
		}
	})

	slices.Sort(usernames)
	return usernames
}

func warnOfOutsiders(p iam.Provider, usernames []string, by iam.Permissions) []string {
	if len(usernames) == 0 {
		return nil
	}

	names := strings.Join(usernames[:min(len(usernames), maxOutsiders)], ", ")
	switch {
	case !by.Grants(iam.ScopeReadUsers):
		names = "you need the scope " + iam.ScopeReadUsers + " to see who"
	case len(usernames) > maxOutsiders:
		names += fmt.Sprintf(" and %d more", len(usernames)-maxOutsiders)
	}

	return []string{fmt.Sprintf("%s whom the provider %s no longer admits can still sign in, "+
		"with a passkey, a password or another provider: %s. "+
		`To end their access, disable them in the console, or run "keystone user disable NAME".`,
		plural.People(len(usernames)), p.Name, names)}
}
