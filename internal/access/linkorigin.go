package access

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// AwaitsProvider tells whether a provider's word alone may link an identity to the account. That holds for an account
// from SCIM that has no password anywhere, and only once: otherwise each trusted provider could open the accounts of
// the others, and so could whoever gets the person's address later.
func AwaitsProvider(r *store.Reader, u iam.User) bool {
	if u.DirectoryName == "" || u.PasswordHash != iam.UnusableHash || u.Ownership.KeptLocal || !OwnerOf(r, u).IsLocal() {
		return false
	}
	if r.CommandVersion().Predates(iam.AutomaticLinkStays) { // a reset of second factors still removes the automatic link
		return len(r.LinksOf(u.ID)) == 0
	}
	return !WasEverLinked(r, u)
}

// HasWayToSignIn tells whether a user has a password, a passkey or an enabled provider, or will be linked to a provider
// at their first sign-in. An invitation doesn't count, because it may never be used.
func HasWayToSignIn(r *store.Reader, u iam.User) bool {
	if u.OwnedByProvider() {
		return !OwnerOf(r, u).Withdrawn()
	}
	if !hasNoWayToSignIn(r, u) {
		return true
	}

	if o, isMember := r.Organization(u.Organization); isMember {
		p, exists := r.Provider(o.Provider)
		return exists && !p.Disabled && p.LinksAutomatically() && AwaitsProvider(r, u)
	}
	return AwaitsProvider(r, u) && r.HasProviderThat(store.LinksAutomatically)
}

// WasEverLinked tells whether the account has or had a connected account. Before iam.LinksAreRemembered, a removed link
// left other traces than iam.RuleMarks.WasLinked.
func WasEverLinked(r *store.Reader, u iam.User) bool {
	marks := r.RuleMarks(u.ID)
	return len(r.LinksOf(u.ID)) > 0 || marks.WasLinked || marks.LostProvider || showsFormerProvider(r, u)
}

// WasLinkedAutomatically is iam.Link.Automatic, also for links that are older than that field. If an account from SCIM
// never had a password or an invitation, nobody could sign in to connect its first provider by hand.
func WasLinkedAutomatically(r *store.Reader, u iam.User, l iam.Link) bool {
	if l.Automatic {
		return true
	}
	if u.DirectoryName == "" || r.RuleMarks(u.ID).WasLinked {
		return false
	}

	p, _ := r.Provider(l.Provider)
	isFirst := !slices.ContainsFunc(r.LinksOf(u.ID), func(other iam.Link) bool { return other.LinkedAt < l.LinkedAt })
	hadOtherWayIn := u.PasswordChangedAt > u.CreatedAt && u.PasswordChangedAt < l.LinkedAt
	return p.LinksAutomatically() && isFirst && !hadOtherWayIn
}

// IsOriginalLink tells whether the account belongs to that provider or, if no provider owns it, has come from it, as
// opposed to a provider that its holder has connected later.
func IsOriginalLink(r *store.Reader, u iam.User, l iam.Link) bool {
	if u.OwnedByProvider() {
		return l.Provider == u.Ownership.Provider
	}
	if l.LinkedAt == u.CreatedAt || WasLinkedAutomatically(r, u, l) {
		return true
	}

	// An import does not say which came first. Somebody with a password has rather added a public service.
	p, _ := r.Provider(l.Provider)
	imported, _ := r.Imported(iam.ImportUser, u.ID)
	wasRatherAdded := p.OpenToAnybody() && !iam.Unusable(u.PasswordHash)
	return slices.Contains(imported.Links, iam.ImportedLinkID(l)) && !wasRatherAdded
}

// NamesOtherObject tells whether SCIM has given an account another Microsoft object ID than the one in the subject. The
// account is then somebody else's, whatever the addresses say.
func NamesOtherObject(p iam.Provider, subject string, u iam.User) bool {
	_, object, hasObject := strings.Cut(subject, " ")
	_, notUUID := iam.ParseID(u.ExternalID)
	return p.IsMicrosoft() && hasObject && notUUID == nil && !strings.EqualFold(u.ExternalID, object)
}
