package view

import (
	"github.com/keystone-auth/keystone/internal/iam"
)

// FeedTerm returns when fed users and clients are admitted, and nil if the cluster is no site. It is shared and must not be changed.
func (v *View) FeedTerm() *iam.FeedTerm { return v.memory.Load().feed.Load() }

// isForExpiredFeed tells whether a fed administrator got the token after the deadline. Only Keystone's own API may accept it.
func (t *remembered) isForExpiredFeed() bool {
	return !t.common && iam.IsForExpiredFeed(t.client, t.details.claims.Audience)
}

// takeFeedTerm invalidates cached tokens only if the old or new term may shorten their lifetime, because a connected site gets a new term
// every few minutes.
func (m *memory) takeFeedTerm(term iam.FeedTerm) {
	old := m.feed.Swap(&term)
	if old == nil || term.ValidUntil < old.ValidUntil || term.Extensions != old.Extensions ||
		(old.ValidUntil.Sub(term.AsOf) <= iam.MaxTokenLifetime && *old != term) {
		m.rights.outdateEverybody()
	}
}
