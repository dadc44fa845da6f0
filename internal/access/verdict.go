package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ObstacleKind says who can end a refusal.
type ObstacleKind string

// The kinds of obstacles.
const (
	Stopped    ObstacleKind = "stopped"     // an administrator ends it
	Paused     ObstacleKind = "paused"      // the person's source ends it
	MustProve  ObstacleKind = "must_prove"  // the person ends it, or waiting does
	NotAllowed ObstacleKind = "not_allowed" // a group or a role ends it
)

// PasswordOutdated is only in a Verdict: Admit leaves a new password to the sign-in page.
const PasswordOutdated Decision = "password_expired"

// Verdict tells administrators what keeps a person out. If nothing does, only the Decision is set.
type Verdict struct {
	Decision Decision
	Kind     ObstacleKind
	Label    string // a few words for lists
	Cause    string
	NextStep string
	// SelfService says that the sign-in page leads the person past the obstacle.
	SelfService bool
}

// CanSignIn tells whether the person gets in without anybody's help.
func (v Verdict) CanSignIn() bool { return v.Decision == Admitted || v.SelfService }

// ExplainSignIn tells whether a person can sign in to Keystone now, and if not, why and what to do.
func ExplainSignIn(m Moment, u iam.User) Verdict {
	return AdmitWithStrongestLogin(m, u, nil).Explain(m, u, nil)
}

// SignInObstacle returns Admitted if ExplainSignIn says that a user can sign in, and otherwise its Decision. It words
// nothing, so that an import can ask it for everybody.
func SignInObstacle(r *store.Reader, u iam.User, now iam.Time) Decision {
	if d := AdmitWithStrongestLogin(Moment{State: r, Now: now}, u, nil); d != Admitted {
		return d
	}
	return missingCredential(r, u)
}

// Explain turns a decision of AdmitWithStrongestLogin into a Verdict. That function assumes that the person has all
// credentials, so Explain also looks for missing ones. client may be nil.
func (d Decision) Explain(m Moment, u iam.User, client *iam.Client) Verdict {
	if d == Admitted {
		d = missingCredential(m.State, u)
	}

	switch {
	case d != Admitted:
		return d.word(m, u, client)
	case !iam.Unusable(u.PasswordHash) && u.MustReplacePassword(m.settings().Passwords, m.Now):
		return asSelfService(PasswordOutdated.word(m, u, client))
	case mustSetUpFactor(m.State, u, client):
		return asSelfService(SecondFactorUnset.word(m, u, client))
	}
	return Verdict{Decision: Admitted}
}

func mustSetUpFactor(r *store.Reader, u iam.User, client *iam.Client) bool {
	if u.Robot || (client != nil && client.ChecksPasswords()) { // DescribePasswords explains the second case
		return false
	}

	isRequired := (client != nil && client.SecondFactor) || NeedsSecondFactor(r, u)
	return isRequired && !HasSecondFactor(r, u.ID) && !secondFactorIsAtProvider(r, u.ID)
}

func asSelfService(v Verdict) Verdict {
	v.SelfService = true
	return v
}

// missingCredential returns Admitted unless a person needs a credential that only somebody else can give them.
func missingCredential(r *store.Reader, u iam.User) Decision {
	switch {
	case u.Robot:
	case !hasFirstFactor(r, u):
		return NoFirstFactor
	case NeedsFactorCode(r, u):
		return SecondFactorUnset
	}
	return Admitted
}

// hasFirstFactor counts a provider that will take the account at the person's first sign-in there.
func hasFirstFactor(r *store.Reader, u iam.User) bool {
	if !iam.Unusable(u.PasswordHash) {
		return true
	}
	if u.Fed {
		isPasskey := func(f iam.Factor) bool { return f.Kind == iam.FactorPasskey }
		return u.OwningDirectory != "" || hasEnabledLink(r, u) || slices.ContainsFunc(r.FactorsOf(u.ID), isPasskey)
	}

	_, isAwaited := ProviderAwaiting(r, u)
	return isAwaited || HasWayToSignIn(r, u)
}

// IsOffboarded tells whether off-boarding is the last thing that has happened to an account.
func IsOffboarded(r *store.Reader, u iam.User) bool {
	at := r.RuleMarks(u.ID).OffboardedAt
	return !u.Active && at != 0 && at >= u.UpdatedAt
}
