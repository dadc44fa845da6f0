package access

import (
	"cmp"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// wording is how a Verdict describes one state. Without a cause, it uses Decision.Reason.
type wording struct {
	kind                   ObstacleKind
	label, cause, nextStep string
}

const takeOver = "Or have Keystone manage the account: run keystone user update with --owner local."

var wordings = map[Decision]wording{
	UserDisabled:         {Stopped, "disabled", "", "Enable the account."},
	UserExpired:          {Stopped, "expired", "The account has expired.", "Extend it, or remove its expiry."},
	OrganizationDisabled: {Stopped, "organization disabled", "", "Enable the organization."},
	UserBlocked:          {Stopped, "blocked", "", "Unblock the person at this site with keystone site unblock."},
	ProviderWithdrawn: {
		Stopped, "no enabled provider", "The identity provider with which the person signs in is " +
			"disabled, is no longer connected to the account, or no longer admits their organization.",
		"Enable the provider, or give the person another way to sign in.",
	},
	OwnerWithdrawn: {
		Stopped, "no enabled provider", "The LDAP directory that owns the account is disabled or deleted.",
		"Enable the directory. " + takeOver,
	},
	ClientDisabled: {Stopped, "application disabled", "", "Enable the application."},
	ThirdPartyWebsite: {
		Stopped, "third-party website", "",
		"If the application is your own, mark it as first-party: run keystone client update with --first-party.",
	},

	LeftDirectory: {Paused, "left the directory", "", "Enable the person in the LDAP directory. " + takeOver},
	UserSuspended: {
		Paused, "suspended", "The person's row in an import or a sync is missing or unreadable.",
		"Correct the row and repeat the import, or enable the account.",
	},
	OwnerUnconfirmed: {
		Paused, "not confirmed", "",
		"Have the person sign in with their identity provider. If they can't reach it, run keystone user enable.",
	},
	FeedExpired: {Paused, "feed expired", "", "Import a new feed, or repair the network link to the main cluster. " +
		"To postpone the expiry of the current feed instead, run keystone site extend."},
	ClockBehindFeed: {Paused, "clock behind", "", "Check both clocks, and correct the one that is wrong."},

	UserLocked: {MustProve, "locked", "", "Unlock the account, or wait until the lock ends."},
	AddressUnconfirmed: {
		MustProve, "email address not confirmed", "The person has not confirmed their email address.",
		"Have them follow the link in the email, or mark the address as confirmed.",
	},
	NoFirstFactor: {
		MustProve, "no usable password", "The account has no password, passkey or identity provider.",
		"Create a link with which the person chooses a password.",
	},
	PasswordOutdated: {
		MustProve, "password expired", "The password is temporary or too old.",
		"The person chooses a new one on the sign-in page.",
	},
	SecondFactorUnset: {MustProve, "needs a second factor", "", "The person sets one up on the sign-in page."},

	NotAssigned: {NotAllowed, "not allowed here", "", ""}, // Remedy names the roles and groups
	ReservedName: {
		NotAllowed, "reserved username", "",
		"Rename the user, or set the user's attribute " + AllowedLoginName + " to the username.",
	},
}

// Label names a refusal in a few words.
func (d Decision) Label() string {
	return cmp.Or(wordings[d].label, strings.ReplaceAll(string(d), "_", " "))
}

func (d Decision) word(m Moment, u iam.User, client *iam.Client) Verdict {
	client = cmp.Or(client, new(iam.Client))
	w := d.wordingFor(m, u)

	isUpToCenter := (u.Fed && (d == UserDisabled || d == UserExpired)) ||
		(client.Fed && (d == ClientDisabled || d == ThirdPartyWebsite))
	if isUpToCenter {
		w.nextStep = "At the main cluster: " + w.nextStep
	}

	return Verdict{Decision: d, Kind: w.kind, Label: w.label, Cause: cmp.Or(w.cause, d.Reason(client)), NextStep: w.nextStep}
}

// wordingFor tells apart the states that share a decision.
func (d Decision) wordingFor(m Moment, u iam.User) wording {
	w := wordings[d]
	switch {
	case d == UserDisabled && u.Robot && (u.Hold == iam.HoldLockedDown || IsOffboarded(m.State, u)):
		return wording{
			Stopped, "keys revoked", "The robot was locked down or off-boarded, which has revoked its API keys.",
			"Enable it, and create new keys.",
		}
	case d == UserDisabled && u.Hold == iam.HoldLockedDown:
		return wording{
			Stopped, "locked down", "The account is locked down, because it may be stolen.",
			"Recover it, which replaces its password and second factors.",
		}
	case d == UserDisabled && u.DisabledUntil != 0:
		until := u.DisabledUntil.Std().UTC().Format("2006-01-02 15:04 UTC")
		return wording{
			Paused, w.label, "An import has disabled the account until " + until + ", because of a ban or a first day.",
			"Keystone enables it then. To let the person in earlier, enable the account.",
		}
	case d == UserDisabled && IsOffboarded(m.State, u):
		return wording{
			Stopped, "off-boarded", "The person was off-boarded, and lost their credentials and groups.",
			"Enable the account, and give the person a link to choose a password.",
		}
	case d == UserLocked && iam.LockHasNoEnd(u.LockedUntil):
		return wording{Stopped, "locked", "The account is locked until somebody unlocks it.", "Unlock the account."}
	case d == UserSuspended && u.SuspendedBy(iam.DoubtOfRestore):
		return wording{
			Stopped, w.label, "A restore has undone the person's loss of access.",
			"Review it with keystone restore list.",
		}
	case d == UserSuspended && u.SuspendedBy(iam.DoubtOfCenter):
		return wording{
			Paused, w.label, "The main cluster has suspended the person.",
			"See the account there, and then send this site a new feed.",
		}
	case d == UserSuspended && u.SuspendedBy(iam.DoubtOfProvider):
		return wording{
			Paused, w.label, "The identity provider that owns the account no longer confirms the person.",
			wordings[OwnerUnconfirmed].nextStep,
		}
	case (d == UserSuspended || d == LeftDirectory) && u.SuspendedBy(iam.DoubtOfDirectory):
		return wording{
			Paused, "suspended", "The person's entry in their LDAP directory is missing or unreadable.",
			"Correct the entry. " + takeOver,
		}
	case d == NoFirstFactor && IsInvited(m, u):
		w.label, w.nextStep = "invited", "Have the person open their invitation, or create a new one."
	case d == PasswordOutdated && u.MustChangePassword:
		w.label = "temporary password"
	case d == SecondFactorUnset && NeedsFactorCode(m.State, u):
		w.label, w.nextStep = "needs a setup code", "Give them a setup code: run keystone user setup-code."
	}
	return w
}
