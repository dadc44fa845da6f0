package access

import (
	"cmp"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Application is a client that people sign in to, with the paths by which a person has access to it.
type Application struct {
	Client iam.Client
	Paths  []Path // none if it allows everybody
	// ClosedToOutsiders says that it is open to the members of a group, except to the outsiders among them.
	ClosedToOutsiders bool
}

// ApplicationsOfUser returns the applications that a person can sign in to, by name. As in an access report, a lock after failed
// sign-ins does not count.
func ApplicationsOfUser(m Moment, u iam.User) []Application {
	if u.LockedUntil != iam.LockedByAdministrator {
		u.LockedUntil = 0
	}
	return applicationsOf(m.State, Resolve(m.State, u), func(c *iam.Client) bool {
		decision := AdmitWithStrongestLogin(m, u, c)
		return decision == Admitted || decision == ThirdPartyWebsite // that decision closes only the website
	})
}

// ApplicationsAssigned returns the applications whose rules allow a person, whatever the state of the account.
func ApplicationsAssigned(r *store.Reader, u iam.User) []Application {
	held := CurrentHeldIDs(r, u)
	return applicationsOf(r, Resolve(r, u), func(c *iam.Client) bool {
		return (!u.Robot || c.IsAPI()) && opens(c, u.Outsider, held)
	})
}

// ApplicationsOfGroup returns the applications that somebody can use who is only in this group and has no role of their own.
// For an application that is not limited, it says whether and how the group's outsiders enter.
func ApplicationsOfGroup(r *store.Reader, group iam.ID) []Application {
	all := ApplicationsAssigned(r, iam.User{Groups: []iam.ID{group}})
	visitor := Resolve(r, Newcomer(r, iam.Invitation{Groups: []iam.ID{group}}))
	for i := range all {
		if app := &all[i]; !app.Client.Restricted() {
			app.Paths = visitor.Paths(&app.Client)
			app.ClosedToOutsiders = !visitor.Opens(&app.Client)
		}
	}
	return all
}

func applicationsOf(r *store.Reader, s Subject, admits func(*iam.Client) bool) (all []Application) {
	for _, c := range r.Clients(iam.ID{}, math.MaxInt32) {
		if c.Active && signsPeopleIn(c) && admits(&c) {
			all = append(all, Application{Client: c, Paths: s.Paths(&c)})
		}
	}
	slices.SortStableFunc(all, func(a, b Application) int { return cmp.Compare(iam.Fold(a.Client.Name), iam.Fold(b.Client.Name)) })
	return all
}

// signsPeopleIn leaves out services, unless their access rules name people.
func signsPeopleIn(c iam.Client) bool {
	return c.SAML != nil || c.ChecksPasswords() || c.NamesPeople() || len(c.RedirectURIs) > 0 || c.AllowsGrant(iam.GrantDeviceCode) || c.AllowsGrant(iam.GrantPassword)
}

// OffersDevicePassword tells whether a client that accepts device passwords would admit a person after the strongest sign-in. As in
// ApplicationsOfUser, a lock after failed sign-ins does not count.
func OffersDevicePassword(m Moment, u iam.User, client *iam.Client) bool {
	if !iam.LockHasNoEnd(u.LockedUntil) {
		u.LockedUntil = 0
	}
	return AdmitWithStrongestLogin(m, u, client) == Admitted
}
