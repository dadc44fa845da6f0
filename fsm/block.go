package fsm

import (
	"crypto/sha256"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// StillShutOut appears in an audit entry's reason when a user is enabled or unblocked, but still has no access.
const StillShutOut = iam.StillShutOut

// BlockUser keeps somebody out of a site, or lets them in again. Invariant: whoever is blocked has no session, token or link; one
// administrator remains. It is idempotent. Its value is the number of sessions that ended.
type BlockUser struct {
	User   iam.ID `cbor:"1,keyasint"`
	Reason string `cbor:"2,keyasint,omitempty"`
	Lift   bool   `cbor:"3,keyasint,omitempty"` // also of somebody whom the feed has removed
	// Arriving allows the block of somebody whom a feed is about to bring.
	Arriving bool `cbor:"760,keyasint,omitempty"`
}

func (c *BlockUser) needsVersion() uint64 { return withField(c.Arriving, iam.SiteProtectionSince) }

// Kind implements Command.
func (*BlockUser) Kind() Kind { return kindBlockUser }

// Revokes implements Command.
func (*BlockUser) Revokes() bool { return true }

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
	case c.Lift:
		tx.DeleteBlock(c.User)
		tx.DeleteBlockedNames(c.User)
		if u.Blocked {
			u.Blocked, u.UpdatedAt, u.Version = false, m.At, m.Index
			tx.PutUser(u)
		}
		return 0, nil
	}
	if err := keepAnAdmin(tx, u, iam.User{}); err != nil {
		return nil, err
	}
	return blockUser(tx, m, u, iam.Block{Reason: c.Reason}), nil
}

// blockUser writes the block and the user, and returns the number of sessions that ended.
func blockUser(tx *store.Tx, m Meta, u iam.User, b iam.Block) int {
	b.User, b.At = u.ID, m.At
	tx.PutBlock(b)
	u.Blocked, u.UpdatedAt, u.Version = true, m.At, m.Index
	tx.PutUser(u)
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

// Kind implements Command.
func (*IssueFactorCode) Kind() Kind { return kindIssueFactorCode }

// Revokes implements Command.
func (*IssueFactorCode) Revokes() bool { return false }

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
	case m.Version < 5 && (unusable != nil || u.Blocked):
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
	code := iam.EmailToken{Purpose: iam.FactorCode, User: user, Digest: digest, ExpiresAt: m.At.Add(iam.FactorCodeLifetime), Index: m.Index}
	if m.Has(ruleOriginsAreChecked) {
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
