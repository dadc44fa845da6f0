package fsm

import (
	"crypto/sha256"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// StillShutOut appears in an audit entry's reason when a user is enabled or unblocked, but still has no access.
const StillShutOut = iam.StillShutOut

// BlockUser blocks a user at a site, or lifts the block. Invariant: a blocked user has no session, token or link, and
// one administrator remains. It is idempotent. Its value is the number of sessions that ended.
type BlockUser struct {
	User   iam.ID `cbor:"1,keyasint"`
	Reason string `cbor:"2,keyasint,omitempty"`
	Lift   bool   `cbor:"3,keyasint,omitempty"` // works even if the feed has removed the user
	// Arriving allows the block of somebody whom a feed is about to bring.
	Arriving bool `cbor:"760,keyasint,omitempty"`
	// FalseAlarm also lifts a lock-down at this site that the center has not taken over.
	FalseAlarm bool `cbor:"200,keyasint,omitempty"`
}

func (c *BlockUser) event() Event {
	if c.Lift {
		return Event{"user.unblocked", c.User.String()}
	}
	return Event{"user.blocked", c.User.String()}
}

// Validate implements Command.
func (c *BlockUser) Validate() error {
	if len(c.Reason) > iam.MaxBlockReason {
		return iam.Invalid("reason", "must be at most %d bytes", iam.MaxBlockReason)
	}
	return iam.CheckName("reason", c.Reason, iam.MaxBlockReason)
}

func (c *BlockUser) apply(tx *store.Tx, m Meta) (any, error) {
	u, exists := tx.User(c.User)
	_, blocked := tx.Block(c.User)
	switch {
	case !tx.IsSite():
		return nil, iam.Errorf(iam.Conflict, "Blocking works only at a remote site, and this cluster is not one. Disable or lock down the account instead.")
	case !exists && c.Arriving && !c.Lift:
		tx.PutBlock(iam.Block{User: c.User, Reason: c.Reason, At: m.At})
		return 0, nil
	case !exists && !(c.Lift && blocked):
		return nil, noUser()
	case c.Lift && !c.FalseAlarm && tx.RuleMarks(c.User).LockedDownAt != 0:
		return nil, iam.StillLockedDownAtSite()
	case c.Lift:
		markSiteLockDown(tx, c.User, 0)
		tx.DeleteBlock(c.User)
		tx.DeleteBlockedNames(c.User)
		if u.Blocked {
			u.Blocked = false
			putChangedUser(tx, m, u)
		}
		return 0, nil
	}

	if err := keepAnAdmin(tx, m, u, iam.User{}); err != nil {
		return nil, err
	}
	return blockUser(tx, m, u, iam.Block{Reason: c.Reason}), nil
}

// blockUser writes the block and the user, and returns the number of sessions that ended.
func blockUser(tx *store.Tx, m Meta, u iam.User, b iam.Block) int {
	b.User, b.At = u.ID, m.At
	tx.PutBlock(b)
	u.Blocked = true
	putChangedUser(tx, m, u)
	dropTickets(tx, u.ID)
	endCredentials(tx, m, u.ID, access.Blocked)
	revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
	return endSessionsOf(tx, m.because(iam.CauseUserBlocked), u.ID)
}

// IssueFactorCode stores a code for setting up a second factor at a site or after a reset, and voids the previous code. The code is useless
// without the password. Its value is the iam.Time at which it expires.
type IssueFactorCode struct {
	User   iam.ID `cbor:"1,keyasint"`
	Digest []byte `cbor:"2,keyasint"`
}

func (c *IssueFactorCode) event() Event { return Event{"factor.setup_code_created", c.User.String()} }

// Validate implements Command.
func (c *IssueFactorCode) Validate() error {
	if len(c.Digest) != sha256.Size {
		return iam.Errorf(iam.InternalError, "Keystone tried to store a setup code without the code's SHA-256 hash.")
	}
	return nil
}

func (c *IssueFactorCode) apply(tx *store.Tx, m Meta) (any, error) {
	u, exists := tx.User(c.User)
	switch unusable := checkUsable(tx, m, u); {
	case !exists:
		return nil, noUser()
	case !u.FedFactor && !u.AwaitsFactor:
		return nil, iam.Errorf(iam.Conflict, "This person does not need a setup code: they can sign in and set up a second factor on their account page. "+
			"Setup codes are only for people whose required second factor was reset, and for people at a remote site who have or need a second factor at the main cluster.")
	case m.Version.Predates(iam.OnlyAdmittedAreUsable) && (unusable != nil || u.Blocked):
		return nil, iam.Errorf(iam.Conflict, "The account is disabled or blocked.")
	case unusable != nil:
		return nil, iam.Errorf(iam.Conflict, "%s Keystone creates no code for a person who can't sign in.", access.Usable(momentOf(tx, m), u).Reason(nil))
	case !access.NeedsFactorCode(&tx.Reader, u):
		return nil, iam.Errorf(iam.Conflict, "This person needs no setup code, because they already have a second factor at this site. If they have lost it, reset their second factors, and then create the code.")
	}
	return putSetupCode(tx, m, u.ID, c.Digest)
}

// putSetupCode replaces a user's setup code, and returns the iam.Time at which the new one expires.
func putSetupCode(tx *store.Tx, m Meta, user iam.ID, digest []byte) (any, error) {
	if tx.HasTicket(digest) {
		return nil, iam.Errorf(iam.Conflict, "Keystone generated a code that is already in use. Try again to get a different code.")
	}

	code := iam.EmailToken{
		Purpose:   iam.FactorCode,
		User:      user,
		Digest:    digest,
		ExpiresAt: m.At.Add(iam.FactorCodeLifetime),
		Index:     m.Index,
	}
	if !m.Version.Predates(iam.OriginsAreChecked) {
		code.Maker = actorAsMaker(&tx.Reader, m).id
	}

	tx.PutEmailToken(code)
	return code.ExpiresAt, nil
}

// checkAtSite refuses a factor that a fed user may not set up here, or not without an administrator's code.
func (c *AddFactor) checkAtSite(tx *store.Tx, m Meta, u iam.User) error {
	if u.Blocked {
		return access.UserBlocked.Refusal(u)
	}

	if c.Factor.Kind == iam.FactorPasskey {
		if err := access.MayAddPasskey(&tx.Reader, u); err != nil {
			return err
		}
	}

	provedAtProvider := !u.FedFactor && access.UsedSecondFactor(momentOf(tx, m), u.ID, loginOfCaller(tx, c.Caller))
	if !access.NeedsFactorCode(&tx.Reader, u) || provedAtProvider {
		return nil
	}

	if code, works := access.WorkingSetupCode(momentOf(tx, m), u); !works || !equal(code.Digest, c.FactorCode) {
		return iam.Invalid("setup_code", "is wrong or has expired: ask an administrator for a new setup code")
	}
	return nil
}

// A block outlasts the deletion of its account and a restore of the site.

// keepBlockOfDeleted remembers the names of a blocked account that is being deleted.
func keepBlockOfDeleted(tx *store.Tx, m Meta, u iam.User) {
	switch {
	case !u.Blocked:
	case !m.Version.Predates(iam.SitesKeepCredentials):
		tx.PutBlockedNames(iam.BlockedNames{User: u.ID, Username: u.Username, Email: u.Email})
	case !u.Fed: // a feed could bring the others back
		tx.DeleteBlock(u.ID)
	}
}

// inheritBlock reports whether a new account is blocked, either by its id or because a deleted, blocked account had its
// username or email address. In the second case, it copies the block to the new account.
func inheritBlock(tx *store.Tx, m Meta, u iam.User) bool {
	if _, blocked := tx.Block(u.ID); blocked {
		tx.DeleteBlockedNames(u.ID)
		return true
	}

	for _, name := range []string{u.Username, u.Email} {
		if names, found := tx.BlockedNamesWith(name); found {
			b, _ := tx.Block(names.User)
			b.User = u.ID
			tx.PutBlock(b)
			tx.DeleteBlockedNames(names.User)
			granted(tx, m, "user.blocked", u.ID.String(), []string{"inherited"})
			return true
		}
	}
	return false
}

// keepReportedBlocks saves the blocks from a site's previous report if the new report shows that the site was restored.
// They are kept until a feed has returned them to the site.
func keepReportedBlocks(tx *store.Tx, m Meta, site iam.ID, was, is iam.SiteReport) {
	kept, waiting := tx.ReportedBlocks(site)
	switch {
	case is.RestoredEpoch > was.RestoredEpoch && len(was.Blocks)+len(kept.Blocks) > 0:
		blocks := slices.Clone(was.Blocks)
		for _, b := range kept.Blocks {
			if len(blocks) < iam.MaxReportedBlocks && !slices.ContainsFunc(blocks, func(other iam.Block) bool { return other.User == b.User }) {
				blocks = append(blocks, b)
			}
		}
		tx.PutReportedBlocks(iam.ReportedBlocks{
			Site:      site,
			Mark:      was.Mark,
			AuditHead: max(was.AuditHead, kept.AuditHead),
			Blocks:    blocks,
			Index:     m.Index,
		})
	case waiting && is.Applied.Index >= kept.Index:
		tx.DeleteReportedBlocks(site)
	}
}

// MaxRestoredBlocks bounds the blocks of one RestoreBlocks.
const MaxRestoredBlocks = 50

// RestoreBlocks gives a restored site back the blocks that it had reported. Invariant: only a report from the history
// that the restore has lost counts, and only once; one administrator remains.
type RestoreBlocks struct {
	Reported iam.ReportedBlocks `cbor:"1,keyasint"`
	Last     bool               `cbor:"2,keyasint,omitempty"` // no further command has blocks of this report
}

// event is zero because apply writes an entry for each block.
func (*RestoreBlocks) event() Event { return Event{} }

// Validate implements Command.
func (c *RestoreBlocks) Validate() error {
	wrong := func(b iam.Block) bool { return b.User.IsZero() || len(b.Reason) > iam.MaxBlockReason }
	if len(c.Reported.Blocks) > MaxRestoredBlocks || slices.ContainsFunc(c.Reported.Blocks, wrong) {
		return iam.Errorf(iam.InvalidRequest, "The data update (feed) from the main cluster has an invalid list of blocked users. "+
			"Report this to the main cluster's administrator.")
	}
	return nil
}

// LostBlocks tells whether a site was restored from a backup that is older than this report, and has not got its blocks back yet.
func LostBlocks(r *store.Reader, reported iam.ReportedBlocks) bool {
	center, _ := r.Center()
	taken, _ := r.ReportedBlocks(iam.ID{})
	beforeRestore := center.Behind || reported.Mark.Epoch < center.RestoredEpoch
	return beforeRestore && reported.AuditHead > center.RestoredAudit && reported.Mark.Compare(taken.Mark) > 0
}

func (c *RestoreBlocks) apply(tx *store.Tx, m Meta) (any, error) {
	if !LostBlocks(&tx.Reader, c.Reported) {
		return nil, nil
	}

	f := feeding{tx: tx, m: m, begun: tx.Changed()}
	for _, b := range c.Reported.Blocks {
		u, exists := tx.User(b.User)
		if _, blocked := tx.Block(b.User); blocked || keepAnAdmin(tx, m, u, iam.User{}) != nil {
			continue
		}
		if exists {
			blockUser(tx, f.signOutMeta(), u, b)
		}

		b.At = min(b.At, m.At)
		tx.PutBlock(b)
		granted(tx, m, "user.blocked", b.User.String(), []string{"restored"})
	}

	if c.Last {
		tx.PutReportedBlocks(iam.ReportedBlocks{Mark: c.Reported.Mark})
	}
	return nil, nil
}

// MaxReviewed bounds the people of one EndSiteReview.
const MaxReviewed = 500

// EndSiteReview confirms that users may keep the access that a restore of the center has given back to them. Every site
// then lifts the blocks that it set for the review. Invariant: blocks that a site's administrators set stay; a later
// restore begins a new review.
type EndSiteReview struct {
	Users []iam.ID `cbor:"1,keyasint,omitempty"` // empty means everybody
}

// event is zero because apply writes an entry for each person.
func (*EndSiteReview) event() Event { return Event{} }

// Validate implements Command.
func (c *EndSiteReview) Validate() error {
	if len(c.Users) > MaxReviewed {
		return iam.Invalid("users", "must have at most %d entries", MaxReviewed)
	}
	return nil
}

func (c *EndSiteReview) apply(tx *store.Tx, m Meta) (any, error) {
	source, _ := tx.FeedSource()
	if len(source.Restores) == 0 {
		return nil, iam.Errorf(iam.Conflict, "There is nothing to review. A review is needed only after a restore from a backup, and this cluster was never restored.")
	}

	restore := source.Restores[len(source.Restores)-1].Epoch
	if len(c.Users) == 0 {
		tx.PutSitePerson(iam.SitePerson{Reviewed: restore, Version: m.Index})
		granted(tx, m, "site.review_ended", "", []string{"everybody"})
	}

	for _, user := range c.Users {
		if changeSitePerson(tx, m, user, func(p *iam.SitePerson) { p.Reviewed = restore }) {
			granted(tx, m, "site.review_ended", user.String(), []string{"+reviewed"})
		}
	}
	return nil, nil
}

// noteRevived marks a role or group to which the first feed of a restored center gives something back.
func (f feeding) noteRevived(c iam.FeedChange, memo *iam.FedRow) {
	if f.restoredAt == 0 || f.m.Version.Predates(iam.SitesKeepCredentials) {
		return
	}

	var gains bool
	switch c.Kind {
	case iam.FedKindRole:
		old, _ := f.tx.Role(f.localRole(c.ID))
		had := f.tx.ScopeNames(old.Scopes)
		gains = old.Fed && ((old.SecondFactor && !c.Role.SecondFactor) || slices.ContainsFunc(c.Role.Scopes, func(name string) bool { return !slices.Contains(had, name) }))
	case iam.FedKindGroup:
		old, _ := f.tx.Group(c.ID)
		gains = old.Fed && (lacks(old.Roles, f.fedRoles(c.Group.Roles)) || lacks(old.Parents, c.Group.Parents))
	}

	if gains {
		memo.RevivedAt = f.restoredAt
	}
}

// holdsRevived tells whether a person has a role or is in a group that noteRevived has marked in this feed.
func (f feeding) holdsRevived(u iam.User) bool {
	return slices.ContainsFunc(access.HeldIDs(&f.tx.Reader, u.Roles, u.Groups), func(id iam.ID) bool {
		group, _ := f.tx.FedRow(iam.FedKindGroup, id)
		if role, _ := f.tx.Role(id); slices.Contains(iam.SharedRoles, role.Name) {
			id = iam.SharedRoleID(role.Name)
		}
		role, _ := f.tx.FedRow(iam.FedKindRole, id)
		return group.RevivedAt == f.restoredAt || role.RevivedAt == f.restoredAt
	})
}

// liftReview lifts the block that a restore of the center has caused for a person, and no other.
func (f feeding) liftReview(u iam.User) {
	if b, _ := f.tx.Block(u.ID); b.Review {
		f.tx.DeleteBlock(u.ID)
		u.Blocked = false
		putChangedUser(f.tx, f.m, u)
		granted(f.tx, f.m, "user.unblocked", u.ID.String(), []string{"review_ended"})
	}
}
