package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func (s Strength) multiFactor() bool { return s.ACR == iam.ACRSecondFactor || s.ACR == iam.ACRPasskey }

// Suffices tells whether a login is strong enough for what the settings and the user's roles require now.
func Suffices(r *store.Reader, u iam.User, s Strength) bool {
	return s.multiFactor() || !NeedsSecondFactor(r, u) || (s.KnownDevice && MayKnowDevices(r, u))
}

// HasSecondFactor tells whether the user has set up a second factor. Recovery codes alone don't count.
func HasSecondFactor(r *store.Reader, user iam.ID) bool {
	return slices.ContainsFunc(r.FactorsOf(user), func(f iam.Factor) bool { return isSecondFactor(f.Kind) })
}

// PeopleWithSecondFactor returns everybody for whom HasSecondFactor is true.
func PeopleWithSecondFactor(r *store.Reader) map[iam.ID]bool {
	people := map[iam.ID]bool{}
	r.EachFactorKind(func(user iam.ID, kind iam.FactorKind) {
		if isSecondFactor(kind) {
			people[user] = true
		}
	})
	return people
}

func isSecondFactor(kind iam.FactorKind) bool { return kind != iam.FactorRecovery }

// NeedsSecondFactor tells whether the settings, a role, the center or a reset require a second factor of the user.
func NeedsSecondFactor(r *store.Reader, u iam.User) bool {
	if u.Robot {
		return false
	}

	settings, _ := r.Settings()
	return u.FedFactor || u.AwaitsFactor || settings.RequiresSecondFactor(r.Now()) || rolesNeedSecondFactor(r, u)
}

// MayKnowDevices tells whether the user may skip the second factor in known devices. A role that requires one rules that out.
func MayKnowDevices(r *store.Reader, u iam.User) bool {
	settings, _ := r.Settings()
	return settings.DeviceDays > 0 && !u.FedAdmin && !rolesNeedSecondFactor(r, u)
}

func rolesNeedSecondFactor(r *store.Reader, u iam.User) bool {
	return HasRole(r, u, func(role iam.Role) bool { return role.SecondFactor })
}

// StrengthOfToken is how strongly the user of an access token has signed in. Its acr may be the weaker one that its client asked for.
func StrengthOfToken(acr string, amr []string) Strength {
	if slices.Contains(amr, iam.MethodMultiple) || slices.Contains(amr, iam.MethodUser) {
		return Strength{ACR: iam.ACRSecondFactor}
	}
	return Strength{ACR: acr}
}

// HasFactorToReset tells whether a user has a second factor here or at a site, or has yet to replace one.
func HasFactorToReset(r *store.Reader, u iam.User) bool {
	hasOneAtSite := slices.ContainsFunc(r.SitePerson(u.ID).Uses, func(use iam.SiteUse) bool { return use.FactorIndex != 0 })
	return u.AwaitsFactor || HasSecondFactor(r, u.ID) || hasOneAtSite
}

// ResetNeedsSetupCode tells whether the user needs a setup code, in addition to the password, to replace their second
// factors. That includes a user without access, who could not set up the next factor before a thief does. It may read
// all clients, so commands must not call it.
func ResetNeedsSetupCode(r *store.Reader, u iam.User) bool {
	thiefCouldBeFirst := u.PasswordLost || !HasAccess(r, u, r.Now())
	return u.AwaitsFactor || ReliesOnSecondFactor(r, u) || (HasFactorToReset(r, u) && thiefCouldBeFirst)
}

// ReliesOnSecondFactor tells whether the account requires a second factor, or the user has one and an application of theirs requires it.
// It may read all clients, so commands must not call it.
func ReliesOnSecondFactor(r *store.Reader, u iam.User) bool {
	hadFactor := HasFactorToReset(r, u)
	u.AwaitsFactor = false
	standing := StandingOf(Moment{State: r, Now: r.Now()}, u)
	if standing.NeedsSecondFactor(nil) {
		return true
	}

	const pageSize = 500
	for page := r.Clients(iam.ID{}, pageSize); hadFactor && len(page) > 0; page = r.Clients(page[len(page)-1].ID, pageSize) {
		if standing.NeedsSecondFactor(page) {
			return true
		}
	}
	return false
}

// AsksForSecondFactor tells whether a client requires a second factor, at the sign-in or as a code after the password.
func AsksForSecondFactor(c iam.Client) bool {
	return c.SecondFactor || c.Passwords == iam.PasswordsWithCode
}

// IsAskedForCodes tells whether the user has a password or a provider. Other users can't use a code, because Keystone
// never asks for one after a passkey.
func IsAskedForCodes(r *store.Reader, user iam.ID) bool {
	u, _ := r.User(user)
	return !iam.Unusable(u.PasswordHash) || u.OwningDirectory != "" || u.OwnedByProvider() || len(r.LinksOf(user)) > 0
}
