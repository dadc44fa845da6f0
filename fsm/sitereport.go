package fsm

import (
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxSentIDs bounds the ids of one RecordFeed.
const MaxSentIDs = 10_000

// RecordFeed notes what a site is about to be sent. Nothing leaves the center before it has succeeded. Invariant: the center knows
// whose hashes each site may have, and when its last feed expires; a site that is retired or paused gets nothing more.
type RecordFeed struct {
	Site      iam.ID        `cbor:"1,keyasint"`
	IfVersion uint64        `cbor:"2,keyasint"` // the version of the site that the feed was built for
	Rows      iam.PackedIDs `cbor:"3,keyasint,omitempty"`
	Hashes    iam.PackedIDs `cbor:"4,keyasint,omitempty"`

	// What follows is in the last command for a feed.
	Mark       iam.FeedMark `cbor:"5,keyasint,omitzero"`
	ValidUntil iam.Time     `cbor:"6,keyasint,omitempty"`
	People     int          `cbor:"7,keyasint,omitempty"`
	File       bool         `cbor:"8,keyasint,omitempty"` // the feed is exported as a file, which is audited
}

// Kind implements Command.
func (*RecordFeed) Kind() Kind { return kindRecordFeed }

// Revokes implements Command.
func (*RecordFeed) Revokes() bool { return false }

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
		if status.Deadline = max(status.Deadline, c.ValidUntil); c.Mark.Compare(status.Issued) > 0 {
			status.Issued, status.People = c.Mark, c.People
		}
		if status.First == (iam.FeedMark{}) || c.Mark.Compare(status.First) < 0 {
			status.First = c.Mark
		}
		tx.PutSiteStatus(status)
	}
	return nil, nil
}

// CheckFed says why a site gets no feed.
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

// RecordSiteReport takes what a site says about itself, or some of its audit entries. Invariant: no account changes; an older report
// replaces no newer one; each entry is kept once, and one that does not follow the one before it is marked. Its value is the iam.SiteLog.
type RecordSiteReport struct {
	Site    iam.ID           `cbor:"1,keyasint"`
	Report  *iam.SiteReport  `cbor:"2,keyasint,omitempty"`
	Entries []iam.AuditEntry `cbor:"3,keyasint,omitempty"`
	File    bool             `cbor:"4,keyasint,omitempty"` // the report is imported from a file, which is audited
	// Protected comes with a Report, and replaces the site's iam.SiteProtection.
	Protected []iam.ID `cbor:"760,keyasint,omitempty"`
}

// Kind implements Command.
func (*RecordSiteReport) Kind() Kind { return kindRecordSiteReport }

// Revokes implements Command.
func (*RecordSiteReport) Revokes() bool { return false }

func (c *RecordSiteReport) event() Event {
	if c.File {
		return Event{"site.report_imported", c.Site.String()}
	}
	return Event{}
}

func (c *RecordSiteReport) needsVersion() uint64 {
	if c.Report != nil && c.Report.DiskEncryption != "" {
		return iam.DiskEncryptionSince
	}
	if len(c.Protected) > 0 {
		return iam.SiteProtectionSince
	}
	return withField(c.Report != nil && !sameRow(*c.Report, c.Report.InFormat1()), 5)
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
		if c.File && m.Version >= 5 { // the file may have been on its way for weeks
			contact = max(status.LastContact, min(r.Mark.AsOf, m.At))
		}
		status.Report, status.LastContact = *r, contact
	}
	var expires iam.Time
	if settings, _ := tx.Settings(); settings.AuditKeepDays > 0 {
		expires = m.At.Add(time.Duration(settings.AuditKeepDays) * 24 * time.Hour)
	}
	for _, e := range c.Entries {
		if broken, isNew := followSiteLog(&status.Log, e, m.Version); isNew {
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
func followSiteLog(log *iam.SiteLog, e iam.AuditEntry, commands uint64) (broken string, isNew bool) {
	last := log.Last
	switch {
	case e.Sequence < last.Sequence, e.Sequence == last.Sequence && (e.Hash == last.Hash || log.Forking):
		return "", false
	case log.Forking, e.Sequence == last.Sequence, e.Sequence == last.Sequence+1 && e.Previous != last.Hash:
		broken = iam.BreakFork
		log.Forks++
	case commands >= 5 && e.SkipsFrom(last.Sequence) && e.Previous == last.Hash: // the site was restored, and lost nothing that it had reported
	case e.Sequence > last.Sequence+1:
		broken = iam.BreakGap
		log.Gaps++
	}
	log.Count++
	log.Last, log.Forking = iam.AuditPosition{Sequence: e.Sequence, Hash: e.Hash}, false
	return broken, true
}
