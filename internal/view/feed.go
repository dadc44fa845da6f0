package view

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// FeedTerm returns when fed users and clients are admitted, and nil if the cluster is no site. It is shared and must not be changed.
func (v *View) FeedTerm() *iam.FeedTerm { return v.memory.Load().feed.Load() }

// AdmitClient says whether a client may authenticate at that instant, as far as a feed decides that.
func (v *View) AdmitClient(c *iam.Client, now iam.Time) access.Decision {
	if term := v.FeedTerm(); c.Fed && term != nil {
		return access.AdmitByFeed(*term, now)
	}
	return access.Admitted
}

// takeFeedTerm has tokens looked at anew only if the end of the feed may have cut one short, or does so now. A connected site gets a
// new term every few minutes.
func (m *memory) takeFeedTerm(term iam.FeedTerm) {
	old := m.feed.Swap(&term)
	if old == nil || term.ValidUntil < old.ValidUntil || old.ValidUntil.Sub(term.AsOf) <= iam.MaxTokenLifetime && *old != term {
		m.rights.general.Add(1)
	}
}
