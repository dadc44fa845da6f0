package access

import (
	"errors"

	"github.com/keystone-auth/keystone/internal/iam"
)

// ErrUnconfirmed is the cause of the refusal for AddressUnconfirmed.
var ErrUnconfirmed = errors.New("the e-mail address is not confirmed")

// Refusal returns the error for a user who has authenticated, or nil if they are admitted. A caller who presents a code
// or a token learns only that it is not valid.
func (d Decision) Refusal(u iam.User) error {
	switch d {
	case Admitted:
		return nil
	case UserDisabled:
		return iam.Errorf(iam.AccountDisabled, "The account is disabled.")
	case LeftDirectory:
		return iam.Errorf(iam.AccountDisabled, "The account is disabled.").Because(iam.CauseLeftDirectory)
	case UserSuspended:
		if u.Suspension.By == iam.DoubtOfProvider { // which an expired refresh token also causes
			return lapseRefusal(u, iam.CauseUserSuspended, "The account is suspended until it is confirmed again.")
		}
		return iam.Errorf(iam.AccountDisabled, "The account is suspended: ask an administrator.").Because(iam.CauseUserSuspended)
	case OrganizationDisabled:
		return iam.Errorf(iam.AccountDisabled, "The organization of this account is disabled.").
			Because(iam.CauseOrganizationDisabled)
	case UserExpired:
		return expiredRefusal(u)
	case UserBlocked, FeedExpired, ClockBehindFeed:
		return d.SiteRefusal(iam.AccountDisabled)
	case OwnerWithdrawn:
		return iam.Errorf(iam.AccountDisabled, "The directory that checks this account's password is disabled or deleted: ask an administrator.")
	case OwnerUnconfirmed:
		return lapseRefusal(u, iam.CauseOwnerUnconfirmed, "The account has not been confirmed for too long.")
	case ProviderWithdrawn:
		if u.OwnedByProvider() {
			return iam.Errorf(iam.AccountDisabled, "The identity provider that owns this account is disabled or deleted: ask an administrator.")
		}
		return iam.Errorf(iam.InvalidGrant, "The credentials are not valid.")
	case UserLocked:
		return LockRefusal(u.LockedUntil)
	case AddressUnconfirmed:
		refusal := iam.Errorf(iam.AccountDisabled, "The e-mail address of this account is not confirmed yet: follow the link in the confirmation e-mail, or ask for a new link.")
		refusal.Cause = ErrUnconfirmed
		return refusal
	case SecondFactorRequired:
		return iam.Errorf(iam.SecondFactorRequired, "A second factor is needed to log in to this account.")
	case SecondFactorUnset:
		return iam.Errorf(iam.SecondFactorUnset, "This account needs a second factor and has none yet: log in on the sign-in page to set up a second factor.")
	case NotAssigned:
		return iam.Errorf(iam.AccessDenied, "The user may not use this application: ask an administrator for access.")
	case ClientDisabled:
		return iam.Errorf(iam.InvalidClient, "The application that this login is for is disabled or no longer exists: ask an administrator.")
	default:
		return iam.Errorf(iam.InvalidGrant, "The credentials are not valid.")
	}
}

// Reason explains a decision about a client to administrators and developers.
func (d Decision) Reason(client *iam.Client) string {
	switch d {
	case Admitted:
		if client.Restricted() {
			return "The application allows one of the user's roles or groups."
		}
		return "The application allows everybody."
	case NotAssigned:
		if !client.Restricted() {
			return "The user is an outsider, and the application admits none of their roles or groups."
		}
		return "The application allows only certain roles and groups, and the user has none of them."
	case SecondFactorUnset:
		return "The user needs a second factor and has none yet."
	case ClientDisabled:
		return "The application is disabled."
	case ReservedName:
		return "The application could mistake the username for a system account."
	case ThirdPartyWebsite:
		return "Nobody can open this website, because its application is third-party. Forward authentication works only for first-party applications."
	case LeftDirectory:
		return "The person was deleted or disabled in their LDAP directory, or no longer matches its user filter."
	case UserSuspended:
		return "The account is suspended, because its entry in the system that it comes from is missing or unreadable, " +
			"or because a restore has undone its loss of access."
	case ProviderWithdrawn:
		return "The identity provider with which the person signs in is disabled, or no longer connected to the account."
	case OwnerUnconfirmed:
		return "The identity provider that owns the account has not confirmed the person for too long."
	case UserBlocked:
		return "The person is blocked at this site."
	case FeedExpired:
		return "Users from the main cluster can't sign in, because this remote site's copy of their accounts (the feed) has expired."
	case ClockBehindFeed:
		return "Users from the main cluster can't sign in, because this site's clock is behind. The last update from the main cluster is dated in the future."
	}

	var refusal *iam.Error
	if errors.As(d.Refusal(iam.User{}), &refusal) {
		return refusal.Message
	}
	return string(d)
}

// LockRefusal is the refusal of a sign-in to an account that is locked until that time.
func LockRefusal(until iam.Time) error {
	refusal := iam.Errorf(iam.AccountLocked, "The account is locked after too many failed logins.")
	if iam.LockHasNoEnd(until) {
		refusal.Message = "The account is locked until an administrator unlocks it."
	}
	refusal.LockedUntil = until
	return refusal
}
