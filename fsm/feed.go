package fsm

import (
	"crypto/ed25519"
	"slices"
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A feed enters a site in three steps: StageFeed stores its changes, BeginFeed accepts it, and AdvanceFeed applies it.
// Before BeginFeed, the site's data is unchanged. After BeginFeed, the leader can finish without the feed's file or
// link.

// PutCenter gives a cluster the keys with which it asks to become a site, or changes the link of a site. Invariant: nobody replaces
// keys that they have not seen.
type PutCenter struct {
	Keys *iam.SiteKeys `cbor:"1,keyasint,omitempty"`
	Was  []byte        `cbor:"2,keyasint,omitempty"` // the ReportKey that Keys replace
	Link string        `cbor:"3,keyasint,omitempty"` // used only if Keys and Problem are nil
	// Problem is the new iam.Center.LinkProblem.
	Problem *string `cbor:"4,keyasint,omitzero"`
}

func (c *PutCenter) event() Event {
	switch {
	case c.Keys != nil:
		return Event{"site.requested", iam.SiteID(c.Keys.ReportKey).String()}
	case c.Problem != nil:
		return Event{}
	}
	return Event{"site.link_changed", ""}
}

// Validate implements Command.
func (c *PutCenter) Validate() error {
	if k := c.Keys; k != nil && (len(k.ReportKey) != ed25519.PublicKeySize || k.Recipient == "" || len(k.Sealed) == 0) {
		return iam.Errorf(iam.InternalError, "Keystone tried to store this site's encryption key and signing key, but one of them was missing or invalid.")
	}
	if c.Problem != nil {
		return iam.CheckText("problem", *c.Problem, iam.MaxLinkProblem)
	}
	return iam.CheckURL("link", c.Link)
}

func (c *PutCenter) apply(tx *store.Tx, _ Meta) (any, error) {
	center, _ := tx.Center()
	switch {
	case c.Keys == nil && !center.Joined():
		return nil, NotJoined()
	case c.Keys == nil && c.Problem == nil:
		center.Link, center.FormerLink, center.LinkProblem = c.Link, "", ""
	case c.Keys == nil && center.Link == "":
		return nil, nil
	case c.Keys == nil:
		center.LinkProblem = *c.Problem
	case tx.SiteCount() > 0:
		return nil, errIsCenter()
	case !equal(center.Keys.ReportKey, c.Was):
		return nil, iam.Errorf(iam.PreconditionFailed, "Somebody else was setting up this site at the same moment. Try again.")
	default:
		center.Keys = *c.Keys
	}

	tx.PutCenter(center)
	return nil, nil
}

// NotJoined is the refusal of an operation that only a site can perform.
func NotJoined() *iam.Error {
	return iam.Errorf(iam.Conflict, "This cluster is not a site yet, because it has not joined a main cluster. First run \"keystone site request\" here. "+
		"Then run \"keystone site add\" at the main cluster, and \"keystone site join\" here.")
}

func errIsCenter() error {
	return iam.Errorf(iam.Conflict, "This cluster has remote sites of its own, so it cannot become a site itself.")
}

// Limits on the parts in which a feed is staged.
const (
	MaxFeedPartChanges = 500
	MaxFeedParts       = 20_000
)

// StageFeed stores one part of the changes of a verified feed. Part 0 replaces any upload that was not accepted.
// Invariant: the stored parts belong to one upload, have no gap, and were all compared with the current rows.
type StageFeed struct {
	Upload    iam.ID       `cbor:"1,keyasint"`
	IfVersion uint64       `cbor:"2,keyasint,omitempty"` // of the iam.Center with which the feed was compared
	Part      iam.FeedPart `cbor:"3,keyasint"`
}

func (*StageFeed) event() Event { return Event{} }

// Validate implements Command.
func (c *StageFeed) Validate() error {
	p := c.Part
	if c.Upload.IsZero() || p.Number < 0 || p.Number >= MaxFeedParts || len(p.Changes) > MaxFeedPartChanges ||
		slices.ContainsFunc(p.Changes, func(change iam.FeedChange) bool { return !change.Storable() }) {
		return iam.Errorf(iam.InternalError, "One part of a data update from the main cluster is malformed. It has no upload id, an invalid part number, an invalid change, or more than %d changes.", MaxFeedPartChanges)
	}
	return nil
}

func (c *StageFeed) apply(tx *store.Tx, _ Meta) (any, error) {
	center, err := centerWithUpload(tx, c.IfVersion, c.Upload, c.Part.Number)
	if err != nil {
		return nil, err
	}
	center.Intake = iam.FeedIntake{Upload: c.Upload, Parts: c.Part.Number + 1}
	tx.PutCenter(center)
	tx.PutFeedPart(c.Part)
	return nil, nil
}

// centerWithUpload returns the site's iam.Center row. It refuses unless exactly that many parts of the upload are
// stored, and no other feed has been accepted in the meantime.
func centerWithUpload(tx *store.Tx, version uint64, upload iam.ID, parts int) (iam.Center, error) {
	center, requested := tx.Center()
	switch in := center.Intake; {
	case !requested:
		return center, NotJoined()
	case in.Applying || center.Version != version || (parts > 0 && (in.Upload != upload || in.Parts != parts)):
		return center, iam.Errorf(iam.PreconditionFailed, "This data update (feed) was not imported, because the site was receiving another update from the main cluster at the same time. "+
			"Nothing was changed: try again.")
	}
	return center, nil
}

// BeginFeed accepts a feed whose changes have been staged. Invariant: a site never goes back to an earlier feed of the
// same center, and never accepts a feed that is not valid by its clock; a site has an administrator of its own, and no
// shared signing key.
type BeginFeed struct {
	Upload    iam.ID       `cbor:"1,keyasint"`
	IfVersion uint64       `cbor:"2,keyasint,omitempty"` // as in StageFeed
	Parts     int          `cbor:"3,keyasint,omitempty"`
	Head      iam.FeedHead `cbor:"4,keyasint"`
	FeedKey   []byte       `cbor:"5,keyasint"` // the key that signed the feed; it is pinned from now on
	// Join says that an administrator has vouched for FeedKey, which no earlier key of this site's center endorses.
	Join           bool   `cbor:"6,keyasint,omitempty"`
	Link           string `cbor:"7,keyasint,omitempty"` // used only with Join
	SharesPasskeys bool   `cbor:"8,keyasint,omitempty"` // what the staged changes assume
	File           bool   `cbor:"9,keyasint,omitempty"` // the feed came as a file, which is audited
}

func (c *BeginFeed) event() Event {
	switch {
	case c.Join:
		return Event{"site.joined", c.Head.Name}
	case c.File:
		return Event{"site.feed_imported", c.Head.Name}
	}
	return Event{}
}

// Validate implements Command.
func (c *BeginFeed) Validate() error {
	h := c.Head
	dated := h.Mark.AsOf > 0 && h.ValidUntil > h.Mark.AsOf && h.ValidUntil.IsDate() && h.ValidUntil <= h.Mark.AsOf.Add(iam.MaxFeedAge)
	if len(c.FeedKey) != ed25519.PublicKeySize || !dated || len(h.Name) > 255 || c.Parts < 0 || len(h.DisabledAccounts) > iam.MaxDisabledLocalAccounts {
		return iam.Errorf(iam.InvalidRequest, "The feed from the main cluster can't be imported, because it contains invalid data. "+
			"Report this to the main cluster's administrator.")
	}
	return iam.CheckURL("link", c.Link)
}

// CheckFeed returns the reason why a site must refuse a feed with this head, or nil. The node that receives a feed
// calls it before storing anything.
func CheckFeed(r *store.Reader, now iam.Time, h iam.FeedHead, join bool) error {
	center, _ := r.Center()
	settings, _ := r.Settings()
	switch {
	case !join && !center.Joined():
		return NotJoined()
	case r.HasSites():
		return errIsCenter()
	case !center.Joined() && r.HasOrganizations():
		return iam.Errorf(iam.Conflict, "This cluster has organizations of its own, so it cannot become a site. "+
			"A site gets its organizations from the main cluster.")
	case h.Site != iam.SiteID(center.Keys.ReportKey):
		return iam.Errorf(iam.InvalidRequest, "This data update (feed) is for another site. Nothing was changed.")
	case (!join || h.Recipient == center.Begun.Recipient) && h.Mark.Compare(center.Begun.Mark) < 0:
		return iam.Errorf(iam.Conflict, "This data update (feed) was made on %s, so it is older than the site's current feed, which was made on %s. "+
			"Nothing was changed.", feedDate(h.Mark.AsOf), feedDate(center.Begun.Mark.AsOf))
	case h.ValidUntil <= now:
		return iam.Errorf(iam.Conflict, "This data update (feed) expired on %s, and the clock of this site shows %s. Get a new feed from the main cluster, or set the clock if it is wrong. "+
			"Nothing was changed.", feedDate(h.ValidUntil), feedDate(now))
	case !h.Retired && (iam.FeedTerm{AsOf: h.Mark.AsOf}).ClockBehind(now) &&
		!r.EntryVersion().Predates(iam.FeedsCheckTheClock):
		return iam.Errorf(iam.Conflict, "This data update (feed) was made on %s, but the clock of this site shows %s. "+
			"Correct the clock here or at the main cluster, and try again. Nothing was changed.", feedDate(h.Mark.AsOf), feedDate(now))
	case settings.Algorithm == "HS256":
		return errSharedKeyAtSite()
	case settings.Version == 0:
		return iam.Unavailable(time.Second, "This cluster is still starting.")
	}
	return nil
}

func feedDate(t iam.Time) string { return t.Std().Format("2006-01-02 15:04:05 UTC") }

func (c *BeginFeed) apply(tx *store.Tx, m Meta) (any, error) {
	center, err := centerWithUpload(tx, c.IfVersion, c.Upload, c.Parts)
	if err == nil {
		err = CheckFeed(&tx.Reader, m.At, c.Head, c.Join)
	}

	settings, _ := tx.Settings()
	switch {
	case err != nil:
		return nil, err
	case c.Join && !hasAdmin(tx, iam.ID{}, false):
		return nil, iam.Errorf(iam.Conflict, "A remote site needs a local administrator, who can still sign in when the site has been offline for a long time. Run keystone admin create first.")
	case c.SharesPasskeys != settings.SharesPasskeysWith(c.Head.PasskeyDomain, tx.HasPasskeys()):
		return nil, iam.Errorf(iam.PreconditionFailed, "The data update (feed) from the main cluster was not imported, because it collided with another change at this site. Try again.")
	}

	c.takeSettings(tx, m, settings, center)
	center.Intake = iam.FeedIntake{
		Upload:        c.Upload,
		Parts:         c.Parts,
		Applying:      true,
		SharedHistory: c.Head.SharedHistory(center.Begun),
	}

	suspendKeysAfterRestore(tx, m, center.Intake)
	followPersonalKeysLapse(tx, m, center.Begun, c.Head)

	if restore, lost := c.Head.LostAfter(center.Begun.Mark); lost {
		center.Intake.RestoredAt = restore.At
	}

	if c.Join {
		center.Link, center.FormerLink, center.LinkProblem = c.Link, "", ""
	} else {
		followAddress(tx, m, &center, c.Head)
	}

	center.FeedKey = c.FeedKey
	center.Begun = c.Head
	center.Behind = false
	center.Version = m.Index
	term, _ := tx.FeedTerm()
	term.ValidUntil = min(term.ValidUntil, c.Head.ValidUntil)
	term.SharesPasskeys = c.SharesPasskeys
	tx.PutFeedTerm(term)
	tx.PutCenter(center)

	if c.Parts == 0 { // the usual renewal takes one log entry
		finishFeed(tx, m, center)
	}
	return nil, nil
}

// takeSettings applies the center's settings. Registration is turned off when a cluster becomes a site, because
// strangers could otherwise register there and use the center's applications.
func (c *BeginFeed) takeSettings(tx *store.Tx, m Meta, old iam.Settings, center iam.Center) {
	next := followSecurity(old, center.Begun, c.Head)
	next.Posix = followPosixRange(tx, old.Posix, center.Begun.Posix, c.Head.Posix)
	if c.SharesPasskeys && next.PasskeyDomain() != c.Head.PasskeyDomain {
		next.Domain = c.Head.PasskeyDomain
	}
	if !center.Joined() {
		next.Registration = iam.RegistrationOff
	}

	if !sameRow(old, next) {
		next.Version = m.Index
		tx.PutSettings(next)
		endBannedLogins(tx, m, old, next)
		granted(tx, m, "settings.changed", "", []string{"feed"})
	}
}

// AdvanceFeed applies the next changes of the accepted feed. The leader repeats it while iam.FeedIntake.Applying is
// set. Invariant: no change is refused, and only the last step extends the time in which fed users are admitted.
type AdvanceFeed struct{}

// event is zero because apply writes entries for what changes.
func (*AdvanceFeed) event() Event { return Event{} }

// Validate implements Command.
func (*AdvanceFeed) Validate() error { return nil }

const (
	// maxFeedWork is the number of changed rows after which a step stops, like maxMemberWork.
	maxFeedWork = 650
	// maxWorkBeforeClient is the stricter limit that applies if the next change is a client, which may end up to maxEnded
	// sessions.
	maxWorkBeforeClient = 50
	// maxStrayParts bounds the parts of abandoned uploads that one step removes.
	maxStrayParts = 10
)

func (*AdvanceFeed) apply(tx *store.Tx, m Meta) (any, error) {
	center, _ := tx.Center()
	in := &center.Intake
	if !in.Applying {
		return nil, nil
	}

	m.feedBegan = center.Version

	if in.Part < in.Parts {
		term, _ := tx.FeedTerm()
		f := feeding{
			tx:             tx,
			m:              m,
			restoredAt:     in.RestoredAt,
			sharedHistory:  in.SharedHistory,
			sharesPasskeys: term.SharesPasskeys,
			begun:          tx.Changed(),
		}

		f.knownUntil = center.Begun.KnownUntil(center.Applied)
		suspendKeysAfterRestore(tx, m, *in)
		part, _ := tx.FeedPart(in.Part)
		for ; in.Done < len(part.Changes) && f.hasRoomFor(part.Changes[in.Done]); in.Done++ {
			f.applyChange(part.Changes[in.Done])
			in.Changes++
		}

		if in.Done >= len(part.Changes) {
			tx.DeleteFeedPart(in.Part)
			in.Part, in.Done = in.Part+1, 0
		}

		tx.PutCenter(center)
	}

	if in.Part == in.Parts {
		finishFeed(tx, m, center)
	}
	return nil, nil
}

// finishFeed puts the accepted feed into force. It returns early while cleanup remains, such as parts of an abandoned
// upload, and the next AdvanceFeed then continues.
func finishFeed(tx *store.Tx, m Meta, center iam.Center) {
	strays := tx.FirstFeedParts(maxStrayParts)
	for _, p := range strays {
		tx.DeleteFeedPart(p.Number)
	}

	if len(strays) == maxStrayParts || forgetRetiredPeople(tx, center) || !disableLocalAccounts(tx, m, center.Begun.DisabledAccounts) {
		return
	}
	if n := center.Intake.Changes; n > 0 {
		granted(tx, m, "site.feed_applied", center.Begun.Name, []string{"changes:", strconv.Itoa(n)})
	}
	if center.Intake.SharedHistory != 0 {
		granted(tx, m, "site.keys_suspended", center.Begun.Name, []string{"restore"})
	}

	term, _ := tx.FeedTerm()
	term.AsOf, term.ValidUntil, term.Extensions = center.Begun.Mark.AsOf, center.Begun.ValidUntil, iam.FeedExtensions{}
	tx.PutFeedTerm(term)
	center.Applied, center.Intake, center.Version = center.Begun, iam.FeedIntake{}, m.Index
	tx.PutCenter(center)
}
