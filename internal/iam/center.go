package iam

import (
	"slices"
	"time"
)

// Center is what a site keeps about the cluster whose feed it follows. It exists from the first request for enrollment.
type Center struct {
	Keys    SiteKeys `cbor:"1,keyasint"`
	FeedKey []byte   `cbor:"2,keyasint,omitempty"` // pinned when the site joins
	Link    string   `cbor:"3,keyasint,omitempty"` // the URL that it asks for feeds; "" = they come as files

	Applied FeedHead   `cbor:"4,keyasint,omitzero"` // the last feed that was applied completely
	Begun   FeedHead   `cbor:"5,keyasint,omitzero"` // the last one that was accepted
	Intake  FeedIntake `cbor:"6,keyasint,omitzero"`

	// RestoredEpoch and RestoredAudit are as in SiteReport. Behind says that no feed has come since that restore.
	RestoredEpoch uint64 `cbor:"7,keyasint,omitempty"`
	RestoredAudit uint64 `cbor:"8,keyasint,omitempty"`
	Behind        bool   `cbor:"9,keyasint,omitempty"`

	Version     uint64 `cbor:"10,keyasint"`           // log index at which fed rows may have changed last
	LinkProblem string `cbor:"11,keyasint,omitempty"` // why the link is down

	// FormerLink is the address that Link had before the center announced a new one. The site uses it while the new one fails.
	FormerLink string `cbor:"440,keyasint,omitempty"`
}

// MaxLinkProblem bounds Center.LinkProblem in characters.
const MaxLinkProblem = 500

// Joined tells whether the cluster is a site.
func (c Center) Joined() bool { return len(c.FeedKey) > 0 }

// SiteKeys are the keys of a site.
type SiteKeys struct {
	ReportKey []byte `cbor:"1,keyasint"`
	Recipient string `cbor:"2,keyasint"`
	Sealed    []byte `cbor:"3,keyasint"` // the private halves, under DataKeySites
}

// FeedIntake is a feed that is being stored or applied. All its parts are stored before the first is applied, so that
// whichever node leads after a crash can finish it.
type FeedIntake struct {
	Upload ID  `cbor:"1,keyasint"`
	Parts  int `cbor:"2,keyasint,omitempty"`

	Applying bool `cbor:"3,keyasint,omitempty"`
	Part     int  `cbor:"4,keyasint,omitempty"` // the next part to apply
	Done     int  `cbor:"5,keyasint,omitempty"` // how many changes of that part are applied
	Changes  int  `cbor:"6,keyasint,omitempty"` // how many changes are applied in total
	// RestoredAt is set if the center has lost a state that this site knew. Users who regain access through the feed
	// are blocked.
	RestoredAt Time `cbor:"7,keyasint,omitempty"`
	// SharedHistory is FeedHead.SharedHistory of this feed and the one before.
	SharedHistory uint64 `cbor:"1190,keyasint,omitempty"`
}

// FeedPart is one batch of the changes of a FeedIntake.
type FeedPart struct {
	Number  int          `cbor:"1,keyasint"`
	Changes []FeedChange `cbor:"2,keyasint"`
}

// FeedTerm says when fed users and clients are admitted. Every sign-in at a site reads it, so it is a row of its own.
type FeedTerm struct {
	AsOf       Time `cbor:"1,keyasint,omitempty"`
	ValidUntil Time `cbor:"2,keyasint,omitempty"`
	// SharesPasskeys says that the site has the center's passkey domain.
	SharesPasskeys bool `cbor:"3,keyasint,omitempty"`

	Extensions FeedExtensions `cbor:"450,keyasint,omitzero"`
	LastCode   Time           `cbor:"451,keyasint,omitempty"` // when the center made the last extension code that was used here

	SignedOutAtEnd Time `cbor:"910,keyasint,omitempty"` // the last ValidUntil after which kept sessions were ended
}

// FeedClockSlack is how far a site's clock may lag behind the AsOf of its feed. A slower clock would extend the feed by
// its lag.
const FeedClockSlack = time.Hour

// Expired tells whether the feed is over at that instant.
func (t FeedTerm) Expired(now Time) bool { return now >= t.ValidUntil }

// AwaitsSignOut tells whether the feed is over at that instant, and the kept sessions of its users have yet to be ended.
func (t FeedTerm) AwaitsSignOut(now Time) bool {
	return t.Expired(now) && t.SignedOutAtEnd != t.ValidUntil
}

// ClockBehind tells whether now is so far before the feed's AsOf that the clock must be wrong.
func (t FeedTerm) ClockBehind(now Time) bool { return t.AsOf.Sub(now) > FeedClockSlack }

// FedRow is what a site remembers of a row of the last feed.
type FedRow struct {
	Kind FedKind `cbor:"1,keyasint"`
	ID   ID      `cbor:"2,keyasint"`
	// Digest is the SHA-256 of the row as it was received. If it is empty, the next feed writes the row again.
	Digest []byte `cbor:"3,keyasint,omitempty"`

	// These are as in FedUser and FedClient.
	Sessions          FeedMark `cbor:"4,keyasint,omitzero"`
	Tokens            FeedMark `cbor:"5,keyasint,omitzero"`
	Factors           uint64   `cbor:"6,keyasint,omitempty"`
	PasswordChangedAt Time     `cbor:"7,keyasint,omitempty"`
	Passkeys          []ID     `cbor:"8,keyasint,omitempty"`   // one that was removed at the site does not come back
	SSHKeys           []ID     `cbor:"610,keyasint,omitempty"` // likewise

	Ends CredentialEnds `cbor:"430,keyasint,omitzero"` // as in FedUser
	// RevivedAt is the FeedIntake.RestoredAt of a feed that gave this role or group something back.
	RevivedAt Time   `cbor:"431,keyasint,omitempty"`
	Secrets   uint64 `cbor:"432,keyasint,omitempty"` // as in FedClient

	Losses MembershipLosses `cbor:"1190,keyasint,omitzero"` // as in FedUser

	// Commands is the command version under which the row was stored, or 0 before version 5.
	Commands uint64 `cbor:"9,keyasint,omitempty"`

	MailResetHeld bool `cbor:"1680,keyasint,omitempty"` // as in the FedUser
}

// PredatesCommands tells whether the site stored the row before it activated this command version, and so may have left fields out.
func (f FedRow) PredatesCommands(version CommandVersion) bool { return f.Commands < uint64(version) }

// Block keeps a user out of one site. No feed lifts it, and it remains after the account is deleted.
type Block struct {
	User   ID     `cbor:"1,keyasint"`
	At     Time   `cbor:"2,keyasint"`
	Reason string `cbor:"3,keyasint,omitempty"`
	Review bool   `cbor:"4,keyasint,omitempty"` // set automatically, because a restored center gave the person access back
}

// MaxBlockReason bounds Block.Reason in bytes.
const MaxBlockReason = 200

// NoSecret is the SecretDigest of a fed client until the site gives it a secret. No secret has this digest.
var NoSecret = make([]byte, 32)

// UsesSiteSecret tells whether the client is fed, and authenticates with a secret that the site gives it.
func (c Client) UsesSiteSecret() bool { return c.Fed && c.SAML == nil && c.AuthMethod() == AuthBasic }

// AwaitsSecret tells whether a fed client cannot authenticate until the site gives it a secret.
func (c Client) AwaitsSecret() bool {
	return c.UsesSiteSecret() && slices.Equal(c.SecretDigest, NoSecret)
}

// WithLocalPart returns the client with the cluster-local fields copied from another client. A site can change only
// these fields.
func (c Client) WithLocalPart(of Client) Client {
	ClientFields.CopyPart(&c, &of, BySite)
	return c.WithSiteLock(of.SiteLock != 0)
}

// SharesPasskeysWith tells whether a site with these settings has the center's passkey domain, or can still take it.
func (s Settings) SharesPasskeysWith(domain string, hasPasskeys bool) bool {
	if domain == "" || s.PasskeyDomain() == domain {
		return domain != ""
	}
	s.Domain = domain
	return !hasPasskeys && s.Provider() != "" && s.CheckDomain() == nil
}
