package access

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// IsInvited tells whether somebody who has no password and has never signed in has an invitation that still works.
func IsInvited(m Moment, u iam.User) bool {
	if u.LastLogin != 0 || !iam.Unusable(u.PasswordHash) {
		return false
	}
	link, exists := m.State.EmailToken(iam.SetupLink, u.ID)
	return exists && SetupLinkWorks(m, link, u)
}

// IsUnused tells whether nobody has ever had a way into an account, other than an invitation. An account from an import
// or a directory never counts, because it may have been used in that system.
func IsUnused(r *store.Reader, u iam.User) bool {
	_, isImported := r.Imported(iam.ImportUser, u.ID)
	isFromElsewhere := isImported || u.DirectoryName != "" || u.ExternalID != "" || WasEverLinked(r, u)

	marks := r.RuleMarks(u.ID)
	hadCredential := !isLocalWithoutPassword(u) || marks.PasswordRemovedAt != 0 || marks.LostPasskey ||
		len(r.FactorsOf(u.ID))+len(r.APIKeysOf(u.ID))+len(r.SSHKeysOf(u.ID)) > 0

	return u.LastLogin == 0 && u.Seen == 0 && !isFromElsewhere && !hadCredential
}

// InvitedPeople returns everybody for whom IsInvited is true.
func InvitedPeople(m Moment) map[iam.ID]bool {
	people := map[iam.ID]bool{}
	m = m.ForManyDecisions()
	for _, link := range m.State.EmailTokens(iam.SetupLink) {
		if u, exists := m.State.User(link.User); exists && IsInvited(m, u) {
			people[u.ID] = true
		}
	}
	return people
}

// IsSelfRegistered tells whether the user's unverified email address is only what they typed when they registered. Nobody should
// verify such addresses in bulk, because a stranger can register with any address.
func IsSelfRegistered(u iam.User) bool {
	return !u.Verified && u.Email != "" && (u.Holder == iam.HolderRegistrant || u.MustConfirm)
}
