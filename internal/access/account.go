package access

import (
	"errors"
	"fmt"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// CheckSetupLink returns an error if an invitation or a reset link must not open the account. It is called when the
// link is created, and again when it is used.
func CheckSetupLink(m Moment, u iam.User) error {
	switch {
	case !u.Active && u.Hold == iam.HoldLockedDown:
		return iam.Errorf(iam.Conflict, "The account is locked down. To give it back with new credentials, recover it in the console or with keystone user recover.")
	case !u.Active:
		return iam.Errorf(iam.Conflict, "The account is disabled: enable it first.")
	case u.ExpiredAt(m.Now):
		return iam.Errorf(iam.Conflict, "The account has expired. First give it a later expiry date, in the console or with keystone user update --expires.")
	case OrganizationIsDisabled(m.State, u.Organization):
		return iam.Errorf(iam.Conflict, "The organization of this account is disabled: enable it first.")
	case u.Blocked:
		return iam.Errorf(iam.Conflict, "This user is blocked at this remote site, so they could not use the link. First unblock them with keystone site unblock.")
	case u.OwnedByProvider():
		return CheckMayHavePassword(m.State, u)
	case OwnerOf(m.State, u).IsDirectory():
		return iam.Errorf(iam.Conflict, "An LDAP directory checks the password of this account. Reset the password in the directory. "+
			"To have Keystone check the password instead, run keystone user update with --owner local.")
	case u.SuspendedBy(iam.DoubtOfRestore):
		return iam.Errorf(iam.Conflict, "The account is suspended after a restore. First see keystone restore list.")
	case u.Suspended():
		return iam.Errorf(iam.Conflict, "%s Correct that entry first.", UserSuspended.Reason(nil))
	case secondFactorIsAtProvider(m.State, u.ID) && (iam.Unusable(u.PasswordHash) || NeedsSecondFactor(m.State, u)):
		return iam.Errorf(iam.Conflict, "This user's only second factor is at an identity provider. Anybody who got hold of a reset link could sign in without that factor. "+
			"Instead, set a temporary password and give it to the user yourself.")
	}
	return nil
}

// SetupLinkWorks tells whether a user's link can be used now. Its maker must still have the permission to create it.
// Otherwise a former administrator could keep a way into all accounts, and a link would gain any access that its
// account is given later.
func SetupLinkWorks(m Moment, link iam.EmailToken, u iam.User) bool {
	if link.Purpose != iam.SetupLink || link.User != u.ID || TicketEnded(m, link) || CheckSetupLink(m, u) != nil {
		return false
	}
	if link.Maker.IsZero() { // the operator
		return true
	}

	by := permissionsOfMaker(m, link.Maker)
	if m.State.EntryVersion().Predates(iam.LinksFollowStaffRules) {
		return couldCreateFirstLinks(m, link.Maker, by, u)
	}
	return MayActFor(NewActor(m, by), CreateSetupLink, OfUser(u)) == nil
}

// SetupLinkAddsPasskey tells whether a link may be exchanged for a passkey. A passkey signs in alone, so it would get around a second
// factor that the account has.
func SetupLinkAddsPasskey(m Moment, u iam.User) bool {
	if link, _ := m.State.EmailToken(iam.SetupLink, u.ID); u.AwaitsFactor && link.Email != "" { // the lost phone may get the mail
		return false
	}
	return !HasSecondFactor(m.State, u.ID) && !secondFactorIsAtProvider(m.State, u.ID) && !u.FedFactor && MayAddPasskey(m.State, u) == nil
}

// AfterSteps is like InBrowser, but ignores unfinished sign-in steps. It is for the page on which the person completes
// them.
func AfterSteps(r *store.Reader, b iam.Browser) Entry {
	b.Steps = 0
	return InBrowser(r, b)
}

// ErrExpired is the cause of the refusal for UserExpired.
var ErrExpired = errors.New("the account has expired")

// ErrVisitExpired is ErrExpired for a visitor, who knows no administrator.
var ErrVisitExpired = fmt.Errorf("%w, and is a visitor's", ErrExpired)

func expiredRefusal(u iam.User) error {
	refusal := iam.Errorf(iam.AccountDisabled, "The account has expired: ask an administrator to extend it.")
	refusal.Cause = ErrExpired

	if isVisitor(u) {
		refusal = iam.Errorf(iam.AccountDisabled, "The account has expired: ask the person who invited you. "+
			"They can have an administrator extend it.")
		refusal.Cause = ErrVisitExpired
	}
	return refusal
}
