package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// followSiteReport stores the blocks, protections and activity that a site reports. previous is the site's previous report.
func followSiteReport(tx *store.Tx, m Meta, c *RecordSiteReport, previous iam.SiteReport) {
	if m.Version < iam.SiteCredentialsSince {
		return
	}
	if c.Report != nil {
		keepReportedBlocks(tx, m, c.Site, previous, *c.Report)
		keepSiteProtection(tx, m, c.Site, c.Protected)
	}
	for _, e := range c.Entries {
		noteUseAtSite(tx, m, c.Site, e)
	}
}

// noteUseAtSite counts a sign-in at a site as activity, and records a second factor that was set up there. It ignores users who were never
// sent to the site, and caps timestamps at the current time.
func noteUseAtSite(tx *store.Tx, m Meta, site iam.ID, e iam.AuditEntry) {
	signIn := slices.Contains([]string{"session.started", "browser.started", "session.refreshed", SignedInWithoutSession}, e.Type)
	if e.Result != iam.AuditSuccess || (!signIn && e.Type != "factor.added") {
		return
	}
	user, err := iam.ParseID(e.Target)
	if _, exists := tx.User(user); err != nil || !exists || !tx.SentRows(site, user.Ending()).Rows.Has(user) {
		return
	}
	p := tx.SitePerson(user)
	old := p.UseOf(site)
	use := old
	if signIn {
		use.SignedInAt = max(use.SignedInAt, min(e.At, m.At))
	} else if e.Sequence > tx.SiteStatus(site).Log.Last.Sequence {
		use.FactorIndex = m.Index
	}
	if use != old {
		p.Uses = append(slices.DeleteFunc(p.Uses, func(other iam.SiteUse) bool { return other.Site == site }), use)
		p.Uses = p.Uses[max(0, len(p.Uses)-iam.MaxSiteUses):]
		tx.PutSitePerson(p)
	}
}
