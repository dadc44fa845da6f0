package fsm

import (
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxSentIDs bounds the ids of one RecordFeed.
const MaxSentIDs = 10_000

// RecordFeed records what a site is about to be sent. No data leaves the center before this command has succeeded.
// Invariant: the center knows whose hashes each site may have, and when the site's last feed expires; a site that is
// retired or paused gets nothing more.
type RecordFeed struct {
	Site      iam.ID        `cbor:"1,keyasint"`
	IfVersion uint64        `cbor:"2,keyasint"` // the version of the site that the feed was built for
	Rows      iam.PackedIDs `cbor:"3,keyasint,omitempty"`
	Hashes    iam.PackedIDs `cbor:"4,keyasint,omitempty"`

	// The following fields are set only in the last command for a feed.
	Mark       iam.FeedMark `cbor:"5,keyasint,omitzero"`
	ValidUntil iam.Time     `cbor:"6,keyasint,omitempty"`
	People     int          `cbor:"7,keyasint,omitempty"`
	File       bool         `cbor:"8,keyasint,omitempty"` // the feed is exported as a file, which is audited
}

func (c *RecordFeed) event() Event {
	if c.File {
		return Event{"site.feed_created", c.Site.String()}
	}
	return Event{}
}

// Validate implements Command.
func (c *RecordFeed) Validate() error {
	if c.Rows.Len()+c.Hashes.Len() > MaxSentIDs {
		return iam.Errorf(iam.InternalError, "Keystone tracks which records it sends to a site, but can save at most %d of their ids at a time.", MaxSentIDs)
	}
	return nil
}

func (c *RecordFeed) apply(tx *store.Tx, _ Meta) (any, error) {
	s, exists := tx.Site(c.Site)
	if !exists {
		return nil, NoSite()
	}
	if err := CheckFed(&tx.Reader, s); err != nil {
		return nil, err
	}
	if s.Version != c.IfVersion {
		return nil, iam.Unavailable(time.Second, "The site's configuration was changed while Keystone was creating the data update (feed) for the site. Try again.")
	}

	var rows, hashes [256][]iam.ID
	for _, id := range c.Rows.List() {
		rows[id.Ending()] = append(rows[id.Ending()], id)
	}

	for _, id := range c.Hashes.List() {
		hashes[id.Ending()] = append(hashes[id.Ending()], id)
	}

	for ending := range rows {
		if len(rows[ending])+len(hashes[ending]) > 0 {
			sent := tx.SentRows(s.ID, uint8(ending))
			sent.Rows, sent.Hashes = sent.Rows.With(rows[ending]), sent.Hashes.With(hashes[ending])
			tx.PutSentRows(sent)
		}
	}

	if c.ValidUntil != 0 {
		status := tx.SiteStatus(s.ID)
		status.Deadline = max(status.Deadline, c.ValidUntil)
		if c.Mark.Compare(status.Issued) > 0 {
			status.Issued, status.People = c.Mark, c.People
		}
		if status.First == (iam.FeedMark{}) || c.Mark.Compare(status.First) < 0 {
			status.First = c.Mark
		}

		tx.PutSiteStatus(status)
	}
	return nil, nil
}

// CheckFed returns the reason why a site may get no feed, or nil.
func CheckFed(r *store.Reader, s iam.Site) error {
	switch source, _ := r.FeedSource(); {
	case s.Retired():
		return retiredSite()
	case source.Pauses(s):
		return iam.Errorf(iam.Conflict, "Updates to this site are paused, because the main cluster was restored from a backup. "+
			"The restore undid every revocation since that backup, such as disabling a user. Repeat those revocations, and then run: keystone site resume %s", s.Name)
	}
	return nil
}

func retiredSite() error {
	return iam.Errorf(iam.Conflict, "The site is retired. An administrator has taken it out of service for good.")
}

// MaxReportedEntries bounds the audit entries of one RecordSiteReport.
const MaxReportedEntries = 500

// RecordSiteReport stores a site's status report, or some of its audit entries. Invariant: no account changes; an older
// report never replaces a newer one; each entry is stored once, and an entry that does not follow the previous one is
// marked. Its value is the iam.SiteLog.
type RecordSiteReport struct {
	Site    iam.ID           `cbor:"1,keyasint"`
	Report  *iam.SiteReport  `cbor:"2,keyasint,omitempty"`
	Entries []iam.AuditEntry `cbor:"3,keyasint,omitempty"`
	File    bool             `cbor:"4,keyasint,omitempty"` // the report is imported from a file, which is audited
	// Protected comes with a Report, and replaces the site's iam.SiteProtection.
	Protected []iam.ID `cbor:"760,keyasint,omitempty"`
}

func (c *RecordSiteReport) event() Event {
	if c.File {
		return Event{"site.report_imported", c.Site.String()}
	}
	return Event{}
}

// Validate implements Command.
func (c *RecordSiteReport) Validate() error {
	if len(c.Entries) > MaxReportedEntries {
		return iam.Errorf(iam.InternalError, "Keystone can save at most %d audit entries from a site at a time.", MaxReportedEntries)
	}

	long := func(b iam.Block) bool { return len(b.Reason) > iam.MaxBlockReason }
	const refused = "The site's report can't be imported, because "
	switch r := c.Report; {
	case len(c.Protected) > iam.MaxSiteProtected:
		return iam.Errorf(iam.InvalidRequest, refused+"it lists more than %d protected users and groups. Tell the site's staff.", iam.MaxSiteProtected)
	case r == nil:
	case len(r.Version) > 100:
		return iam.Errorf(iam.InvalidRequest, refused+"the Keystone version in it is longer than 100 bytes. Tell the site's staff.")
	case len(r.Blocks) > iam.MaxReportedBlocks:
		return iam.Errorf(iam.InvalidRequest, refused+"it lists more than %d blocked users. Tell the site's staff.", iam.MaxReportedBlocks)
	case slices.ContainsFunc(r.Blocks, long):
		return iam.Errorf(iam.InvalidRequest, refused+"the reason for blocking a user is longer than %d bytes. Tell the site's staff.", iam.MaxBlockReason)
	}
	return nil
}

func (c *RecordSiteReport) apply(tx *store.Tx, m Meta) (any, error) {
	s, exists := tx.Site(c.Site)
	status := tx.SiteStatus(c.Site)
	switch {
	case !exists:
		return nil, NoSite()
	case s.Retired():
		return nil, retiredSite()
	case c.Report != nil && c.Report.Mark.Compare(status.Report.Mark) < 0:
		return nil, iam.Errorf(iam.Conflict, "This report is older than the last report that was imported from this site. Nothing was changed.")
	}

	followSiteReport(tx, m, c, status.Report)
	if r := c.Report; r != nil {
		rewindSiteLog(&status.Log, status.Report, *r)
		contact := m.At
		if c.File { // the file may have been on its way for weeks
			contact = max(status.LastContact, min(r.Mark.AsOf, m.At))
		}
		status.Report, status.LastContact = *r, contact
	}

	var expires iam.Time
	if settings, _ := tx.Settings(); settings.AuditKeepDays > 0 {
		expires = m.At.Add(time.Duration(settings.AuditKeepDays) * 24 * time.Hour)
	}

	for _, e := range c.Entries {
		if broken, isNew := followSiteLog(&status.Log, e); isNew {
			tx.PutSiteEntry(iam.SiteEntry{Site: s.ID, Number: status.Log.Count, Entry: e, Break: broken, ExpiresAt: expires})
			if broken != "" {
				status.Log.BrokenAt = m.At
			}
		}
	}

	tx.PutSiteStatus(status)
	return status.Log, nil
}

// rewindSiteLog moves back to the point where a site's audit log diverges from its earlier reports, after a restore or truncation.
func rewindSiteLog(log *iam.SiteLog, was, is iam.SiteReport) {
	kept := is.AuditHead
	if is.RestoredEpoch > was.RestoredEpoch {
		kept = min(kept, is.RestoredAudit)
	}
	if kept < log.Last.Sequence {
		log.Last, log.Forking = iam.AuditPosition{Sequence: kept}, true
	}
}

// followSiteLog advances the log to e, unless e was already seen. It returns the kind of break in the hash chain, if any.
func followSiteLog(log *iam.SiteLog, e iam.AuditEntry) (broken string, isNew bool) {
	last := log.Last
	switch {
	case e.Sequence < last.Sequence, e.Sequence == last.Sequence && (e.Hash == last.Hash || log.Forking):
		return "", false
	case log.Forking, e.Sequence == last.Sequence, e.Sequence == last.Sequence+1 && e.Previous != last.Hash:
		broken = iam.BreakFork
		log.Forks++
	case e.SkipsFrom(last.Sequence) && e.Previous == last.Hash: // the site was restored, and lost nothing that it had reported
	case e.Sequence > last.Sequence+1:
		broken = iam.BreakGap
		log.Gaps++
	}

	log.Count++
	log.Last, log.Forking = iam.AuditPosition{Sequence: e.Sequence, Hash: e.Hash}, false
	return broken, true
}

// followSiteReport stores the blocks, protections and activity that a site reports. previous is the site's previous report.
func followSiteReport(tx *store.Tx, m Meta, c *RecordSiteReport, previous iam.SiteReport) {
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

// keepSiteProtection stores the users and groups that a site protects. It ignores those that were never sent to the site.
func keepSiteProtection(tx *store.Tx, m Meta, site iam.ID, reported []iam.ID) {
	subjects := iam.SortedIDs(slices.DeleteFunc(slices.Clone(reported), func(id iam.ID) bool {
		return !tx.SentRows(site, id.Ending()).Rows.Has(id)
	}))
	if slices.Equal(subjects, tx.SiteProtection(site)) {
		return
	}

	put := func() { tx.PutSiteProtection(iam.SiteProtection{Site: site, Subjects: subjects}) }
	_ = tx.Inspect(put, func(before *store.Reader, changes []store.Change) error {
		endOutdatedInvitations(tx, m, before, changes)
		return nil // so Inspect returns no error
	})
}

// noteAccountReset writes an iam.AccountReset for a change that the center would refuse if it knew that a site protects the person.
func noteAccountReset(tx *store.Tx, m Meta, cmd Command, before *store.Reader, c store.Change) {
	user, changed := signInChangedBy(before, m, c)
	if !changed {
		return
	}
	if _, existed := before.User(user); !existed || tx.SitePerson(user).Reset.Index == m.Index {
		return
	}

	maker := makerOfCommand(before, m, cmd)
	if maker.id == user || !maker.isLimited(before, m) {
		return
	}

	epoch, _ := tx.Epoch()
	changeSitePerson(tx, m, user, func(p *iam.SitePerson) {
		p.Reset = iam.AccountReset{
			Epoch: epoch.Number,
			Index: m.Index,
		}
	})
}

// noteUnvettedJoin writes iam.SitePerson.Joined for a membership that nobody would have got if the center knew that a site protects the
// group: one from an invitation, or from a manager who was invited or reset.
func noteUnvettedJoin(tx *store.Tx, m Meta, cmd Command, before *store.Reader, c store.Change) {
	u, isUser := c.Row.(iam.User)
	if !isUser || c.Deleted {
		return
	}
	if old, _ := before.User(u.ID); !access.GainsMembership(old, u) {
		return
	}
	if _, invited := cmd.(*AcceptInvitation); !invited && !isUnvettedManager(before, makerOfCommand(before, m, cmd)) {
		return
	}

	epoch, _ := tx.Epoch()
	changeSitePerson(tx, m, u.ID, func(p *iam.SitePerson) {
		p.Joined = iam.AccountReset{
			Epoch: epoch.Number,
			Index: m.Index,
		}
	})
}

func isUnvettedManager(before *store.Reader, maker credentialMaker) bool {
	p := before.SitePerson(maker.id)
	if !maker.person || (p.Reset.Index == 0 && p.Joined.Index == 0) {
		return false
	}
	manager, _ := before.User(maker.id)
	return access.NewProtection(before).OfUser(manager) == ""
}

// signInChangedBy returns the user whose account a change could open to somebody else. A reset link counts only once it is used. API keys
// and device passwords do not count, because they work neither at sites nor on the account page.
func signInChangedBy(before *store.Reader, m Meta, c store.Change) (user iam.ID, changed bool) {
	switch row := c.Row.(type) {
	case iam.MadeCredential:
		harmless := []iam.CredentialType{iam.TypeSetupLink, iam.TypeAPIKey, iam.TypeDevicePassword}
		return row.Owner, !c.Deleted && !slices.Contains(harmless, row.Type)
	case iam.Factor:
		return row.User, c.Deleted
	case iam.Withdrawal: // also removes the factors that exist only at sites
		return row.Subject, row.Factors == m.Index
	case iam.User:
		old, _ := before.User(row.ID)
		return row.ID, !c.Deleted && access.MovesSignIn(old, row)
	}
	return iam.ID{}, false
}
