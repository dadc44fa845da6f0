package site

import (
	"context"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/disk/encryption"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// reportBody is what a site sends back.
type reportBody struct {
	Report  iam.SiteReport   `cbor:"1,keyasint"`
	Entries []iam.AuditEntry `cbor:"2,keyasint,omitempty"`

	Protection *reportedProtection `cbor:"760,keyasint,omitempty"`
}

const (
	maxEntryBytes = 16 << 10
	// commandBytes is how many bytes of rows go into one command.
	commandBytes = 200 << 10
	// The most audit entries in one report, over the link and in a file.
	maxLinkEntries = 1000
	maxFileEntries = iam.MaxSiteEntries
)

// readReport describes the site, with up to most audit entries after those that the center has.
func readReport(r *store.Reader, center iam.Center, acknowledged iam.AuditPosition, most int) (body reportBody) {
	epoch, _ := r.Epoch()
	term, _ := r.FeedTerm()
	first, last := r.AuditRange()
	body.Report = iam.SiteReport{
		Mark:          iam.FeedMark{Epoch: epoch.Number, Index: r.Index()},
		Applied:       center.Applied.Mark,
		ValidUntil:    term.ValidUntil,
		Format:        r.CommandVersion().SiteFormat(),
		Blocks:        r.Blocks(iam.ID{}, iam.MaxReportedBlocks),
		BlockCount:    r.BlockCount(),
		AuditHead:     last,
		RestoredEpoch: center.RestoredEpoch,
		RestoredAudit: center.RestoredAudit,
	}

	reportDifferences(r, center, &body.Report)
	after := acknowledged.Sequence
	if own, _ := r.AuditEntry(after); after >= first && own.Hash != acknowledged.Hash { // the center has the history before a restore
		after = min(after, center.RestoredAudit)
	}

	size := 0
	for i, e := range r.Audit(after, most) {
		if i > 0 && e.Sequence != body.Entries[i-1].Sequence+1 { // centers refuse a gap within a report, so the next one begins here
			break
		}
		if size += len(store.Encode(&e)); size > maxUnpacked/4 || most == maxLinkEntries && size > MaxLinkBody/2 {
			break
		}

		e.Notes.Provider = "" // a center of an earlier release could not read it
		body.Entries = append(body.Entries, e)
	}
	return body
}

// askDisks returns iam.SiteReport.DiskEncryption.
func (f *Follower) askDisks(ctx context.Context) string {
	if f.DiskEncryption == nil {
		return ""
	}
	return f.DiskEncryption(ctx)
}

// sealReport dates a report, encrypts it for the center and signs it.
func (f *Follower) sealReport(center iam.Center, keys keyPair, body *reportBody) ([]byte, error) {
	body.Report.Mark.AsOf, body.Report.Version = f.Now(), f.Version
	encrypted, err := encryptFor(center.Begun.Recipient, new(packer).pack(store.Encode(body)))
	return makeSignedFrame(frameReport, keys.signer, encrypted), err
}

// ReportFile makes a report with the audit entries that the last feed has not acknowledged.
func (f *Follower) ReportFile(ctx context.Context) (api.SiteFile, error) {
	center, keys, err := f.enrollment(ctx)
	if err == nil && !center.Joined() {
		err = fsm.NotJoined()
	}
	if err != nil {
		return api.SiteFile{}, err
	}

	var body reportBody
	if err := f.State.Read(func(r *store.Reader) error {
		center, _ = r.Center()
		body = readReport(r, center, center.Begun.Acknowledged, maxFileEntries)
		body.setOwnAccess(readAccounts(r, f.Now()))
		return nil
	}); err != nil {
		return api.SiteFile{}, err
	}

	body.Report.DiskEncryption = f.askDisks(ctx)
	content, err := f.sealReport(center, keys, &body)
	asOf := body.Report.Mark.AsOf
	return api.SiteFile{
		FileName:    fileName(center.Begun.Name, asOf, "report"),
		Content:     content,
		AsOf:        asOf.Std(),
		AuditEvents: len(body.Entries),
	}, err
}

// ImportReport records a report file, and returns its site.
func (c *Center) ImportReport(ctx context.Context, o fsm.Origin, data []byte) (iam.Site, error) {
	f, err := parseFrame(data)
	switch {
	case err != nil:
		return iam.Site{}, err
	case f.kind == frameFeed:
		return iam.Site{}, refuseFile("This file is meant for a site, so import it there. The main cluster imports only the reports that sites write.")
	case f.kind != frameReport:
		return iam.Site{}, errDamaged()
	}

	site, content, err := c.sender(ctx, f)
	if err == nil && site.Retired() {
		err = iam.Errorf(iam.Conflict, "The site was taken out of service (retired), and this cluster accepts no reports from a retired site. "+
			"Nothing was changed. To read the site's audit events, run \"keystone audit list\" at the site.")
	}
	if err == nil {
		_, err = c.takeReport(ctx, o, site, content, true)
	}
	return site, err
}

// takeReport verifies a whole report before it records any part of it.
func (c *Center) takeReport(ctx context.Context, o fsm.Origin, site iam.Site, encrypted []byte, isFile bool) (log iam.SiteLog, err error) {
	body, err := c.openReport(ctx, encrypted)
	if err == nil && !isFile && len(body.Entries) > maxLinkEntries {
		err = errFalseReport()
	}
	if err != nil {
		return log, err
	}

	body.Report.DiskEncryption = encryption.Weakest(body.Report.DiskEncryption)
	o.RequestID = iam.ID{}
	cmd := &fsm.RecordSiteReport{Site: site.ID, Report: &body.Report, File: isFile}
	if cmd.Protected, err = c.protectedBy(body); err != nil {
		return log, err
	}

	for size := len(store.Encode(cmd)); ; cmd, size = (&fsm.RecordSiteReport{Site: site.ID}), 0 {
		for len(body.Entries) > 0 && len(cmd.Entries) < fsm.MaxReportedEntries && size < commandBytes {
			size += len(store.Encode(&body.Entries[0]))
			cmd.Entries, body.Entries = append(cmd.Entries, body.Entries[0]), body.Entries[1:]
		}

		res, err := c.State.Propose(ctx, o, cmd)
		if err == nil {
			log = iam.SiteLog{}
			err = res.Decode(&log)
		}
		if err != nil || len(body.Entries) == 0 {
			return log, err
		}
	}
}

func (c *Center) openReport(ctx context.Context, encrypted []byte) (reportBody, error) {
	var source iam.FeedSource
	if err := c.State.Read(func(r *store.Reader) error {
		source, _ = r.FeedSource()
		return nil
	}); err != nil {
		return reportBody{}, err
	}

	keys, err := c.openKeys(ctx, source)
	if err != nil {
		return reportBody{}, err
	}

	packed, err := decryptWith(keys.identity, encrypted)
	if err != nil { // its signature is good, so it is not damaged
		return reportBody{}, refuseFile("This cluster can't read the report, because the site encrypted it for another main cluster, or for keys that have been replaced. " +
			"To connect the site to this cluster, create a file with \"keystone site feed\". Then import that file at the site with \"keystone site join\".")
	}
	return parseReport(packed)
}

func errFalseReport() error {
	return refuseFile("The report contains invalid data, which a Keystone site would never write. Ask the site for a new report.")
}

// lastDate is the latest time that JSON can hold.
var lastDate = iam.TimeOf(time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC))

func isDate(t iam.Time) bool { return t >= 0 && t < lastDate }

// parseReport decodes a report and checks its values. A valid signature is not enough, because a thief has the keys of
// a stolen site.
func parseReport(packed []byte) (body reportBody, err error) {
	plain, err := unpack(packed)
	if err != nil || store.Decode(plain, &body) != nil || len(body.Entries) > maxFileEntries {
		return reportBody{}, errFalseReport()
	}

	tidyDifferences(&body.Report)
	r := body.Report
	if !isDate(r.Mark.AsOf) || !isDate(r.Applied.AsOf) || !isDate(r.ValidUntil) || r.BlockCount < 0 || !plausibleAccounts(r.Accounts) ||
		slices.ContainsFunc(r.Blocks, func(b iam.Block) bool { return !isDate(b.At) }) {
		return reportBody{}, errFalseReport()
	}

	for i, e := range body.Entries {
		follows := i == 0 || e.Sequence == body.Entries[i-1].Sequence+1
		if !follows || e.Sequence == 0 || e.Sequence > r.AuditHead || !isDate(e.At) || e.Sum() != e.Hash || len(store.Encode(&e)) > maxEntryBytes {
			return reportBody{}, errFalseReport()
		}
	}
	return body, nil
}
