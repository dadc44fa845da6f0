package verify

import (
	"cmp"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// lock compares the lock of a user. A lockout that began in the cluster and ends by itself is no difference.
func (v *verifier) lock(f *findings, s *api.ImportUser, here *iam.User) {
	record, _ := v.now.Imported(iam.ImportUser, here.ID)
	theirs, ours := iam.TimeOf(s.LockedUntil), here.LockedUntil
	switch {
	case theirs == ours:
	case ours >= iam.LockedUntilUnlocked, ours == record.LockedUntil && here.LockedAt(v.now.Now):
		f.differ("locked_until", true)
	case theirs == record.LockedUntil && theirs <= v.now.Now && !v.o.Strict: // a sign-in has cleared the expired lock
		f.movedOn = true
	default:
		v.moves(f, "locked_until", s.LockedUntil, ours)
	}
}

// settleTimes accepts what the cluster has done because a time of the source has passed.
func (v *verifier) settleTimes(s *api.ImportUser, here *iam.User) {
	now := max(v.now.Now, iam.Now())
	hasPassed := func(at time.Time) bool { return !at.IsZero() && iam.TimeOf(at) <= now }

	if hasPassed(s.DisabledUntil) && here.DisabledUntil == 0 {
		s.Active, s.DisabledUntil = true, time.Time{}
	}
	if hasPassed(s.PasswordExpiresAt) && here.PasswordExpiresAt == 0 {
		s.MustChangePassword, s.PasswordExpiresAt = s.MustChangePassword || here.MustChangePassword, time.Time{}
	}
	if hasPassed(s.ExpiresAt) && here.ExpiredAt(now) && !v.exported { // earlier imports have disabled such a user
		s.Active = s.Active && here.Active
	}
}

// passwordWasSetHere tells whether the user's password is newer than anything that the source knows.
func (v *verifier) passwordWasSetHere(s *api.ImportUser, here *iam.User) bool {
	record, _ := v.now.Imported(iam.ImportUser, here.ID)
	return here.PasswordChangedAt > cmp.Or(iam.TimeOf(s.PasswordChangedAt), record.PasswordSet)
}

// settleEvents handles the details that record an event, such as an offboarding. If the source's event has reached the
// cluster, it makes ours equal to the source's detail, whatever happened in the cluster afterward.
func (v *verifier) settleEvents(ours *api.UserDetails, s *api.ImportUser, user iam.ID) {
	record, _ := v.now.Imported(iam.ImportUser, user)
	if v.now.RuleMarks(user).OffboardedAt >= iam.TimeOf(s.OffboardedAt) {
		ours.OffboardedAt = s.OffboardedAt
	}

	ours.HasFactor = s.HasFactor && (record.AwaitsFactor || len(record.Apps)+len(record.Factors) > 0 || access.HasSecondFactor(v.now.Reader, user))
	ours.GuardedAccess = s.GuardedAccess       // imports ignore it
	if record.PasswordLost == s.PasswordLost { // each cluster clears this flag on its own
		ours.PasswordLost = s.PasswordLost
	}

	stored, _ := v.now.User(user)
	ours.MailResetHeld = s.MailResetHeld && (record.MailResetHeld || access.MailboxMayBeStolen(v.now.Reader, stored))
	settleOwner(ours, s.UserDetails)
	ours.WasLinked = s.WasLinked && access.WasEverLinked(v.now.Reader, iam.User{ID: user})
	if s.HasFactor && record.AwaitsFactor {
		ours.AwaitsFactor = s.AwaitsFactor
	}
	if s.AwaitsFactor && (record.AwaitsFactor || (len(s.Apps) > 0 && len(record.Apps) > 0)) {
		ours.AwaitsFactor = true
	}
}

// settleOwner accepts what each cluster decides about an account's provider on its own. Only an owner that has not
// arrived is a difference.
func settleOwner(ours *api.UserDetails, theirs api.UserDetails) {
	if theirs.OwningProvider == "" || ours.OwningProvider != "" || ours.KeptLocal {
		ours.OwningProvider = theirs.OwningProvider
	}
	ours.OwnerConfirmedAt, ours.AwaitsLink, ours.KeptLocal = theirs.OwnerConfirmedAt, theirs.AwaitsLink, theirs.KeptLocal
}

// liftedRestrictions finds the restrictions that an import has brought, and that the source no longer has.
func (v *verifier) liftedRestrictions(f *findings, s *api.ImportUser, here *iam.User) {
	if v.detailed { // all details were compared
		return
	}

	record, _ := v.now.Imported(iam.ImportUser, here.ID)
	hadExpiry, hadToChange := fsm.HadRestrictions(record)
	f.differ("expires_at", hadExpiry && s.ExpiresAt.IsZero() && here.ExpiresAt != 0)
	f.differ("must_change_password", hadToChange && !s.MustChangePassword && here.MustChangePassword)
	f.differ("disabled_until", !s.Active && s.DisabledUntil.IsZero() && here.DisabledUntil != 0)
	needsFactor := s.AwaitsFactor || s.HasFactor || len(s.Apps) > 0
	f.differ("awaits_second_factor", !v.exported && record.AwaitsFactor && here.AwaitsFactor && !needsFactor)
}

// foreignWaysToSignIn compares the authenticator apps and connected accounts of another system with those of the last import.
func (v *verifier) foreignWaysToSignIn(f *findings, s *api.ImportUser, id iam.ID) {
	record, _ := v.now.Imported(iam.ImportUser, id)
	if s.Apps != nil { // an app that could not be imported has left the user waiting for a setup code
		f.differ("authenticator_apps", len(s.Apps) < len(record.Apps) || (len(s.Apps) > 0 && len(record.Apps) == 0 && !record.AwaitsFactor))
	}

	var links []iam.ID
	for _, identity := range s.Identities {
		provider, known := v.now.ProviderByName(identity.Provider)
		if !known {
			provider, known = iam.ProviderCalled(v.now.Providers(), identity.Provider)
		}

		subject, problem := provider.ImportedSubject(identity.Subject)
		if !known || problem != "" || len(links) == iam.MaxImportedIdentities {
			v.uncompared["connected accounts that can't be imported"]++
			continue
		}

		links = append(links, iam.ImportedLinkID(iam.Link{Provider: provider.ID, Subject: subject}))
	}

	f.differ("linked_identities", s.Identities != nil && len(iam.Without(links, record.Links))+len(iam.Without(record.Links, links)) > 0)
}

// acceptRenamed replaces a name of the source with the one that an import has chosen for it, if the options allow that.
func (v *verifier) acceptRenamed(field string, theirs *string, here string, id iam.ID) bool {
	renamed := v.o.Renamed && *theirs != here && fsm.IsRenamed(field, *theirs, here, id)
	if renamed {
		*theirs = here
	}
	return renamed
}
