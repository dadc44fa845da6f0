package iam

import (
	"cmp"
	"slices"
	"strings"
)

// This file defines the content of a feed. Sites and centers of other versions read it, so field numbers never change,
// and a missing field must keep its earlier meaning. A new field that restricts access also needs a name in
// site.Row.Needs, which a user's mark gets from UserFields.

// FeedFormat is the format of feeds and reports. It is independent of the command version and of the store's format.
const FeedFormat = 1

// FeedMark is a place in the history of a cluster.
type FeedMark struct {
	Epoch uint64 `cbor:"1,keyasint,omitempty"`
	Index uint64 `cbor:"2,keyasint,omitempty"`
	AsOf  Time   `cbor:"3,keyasint,omitempty"`
}

// Compare orders marks. The epoch comes first, because a restore sets the index back.
func (m FeedMark) Compare(other FeedMark) int {
	return cmp.Or(cmp.Compare(m.Epoch, other.Epoch), cmp.Compare(m.Index, other.Index), cmp.Compare(m.AsOf, other.AsOf))
}

// FeedHead is the signed part of a feed.
type FeedHead struct {
	Site       ID       `cbor:"1,keyasint"`
	Name       string   `cbor:"2,keyasint"` // of the site
	Mark       FeedMark `cbor:"3,keyasint"`
	ValidUntil Time     `cbor:"4,keyasint"`
	List       []byte   `cbor:"5,keyasint"` // SHA-256 of the list of its chunks
	People     int      `cbor:"6,keyasint,omitempty"`
	Retired    bool     `cbor:"7,keyasint,omitempty"` // it is empty, and the last one

	CenterURL    string        `cbor:"8,keyasint,omitempty"`
	Recipient    string        `cbor:"9,keyasint"`           // the key for which reports are encrypted
	Acknowledged AuditPosition `cbor:"10,keyasint,omitzero"` // the site's last audit entry that the center has
	Restores     []Restore     `cbor:"11,keyasint,omitempty"`

	Passwords     PasswordRules `cbor:"12,keyasint"`
	PasskeyDomain string        `cbor:"13,keyasint,omitempty"`

	// Blocks are those that the site has reported, in case it was restored since. The site does not store them with the head.
	Blocks *ReportedBlocks `cbor:"430,keyasint,omitempty"`

	Security SecuritySettings `cbor:"440,keyasint,omitempty"` // the loosest values that the site may have

	Allowance FeedAllowance `cbor:"450,keyasint,omitzero"`
	// DisabledAccounts are local accounts of the site that the center has disabled.
	DisabledAccounts []ID `cbor:"451,keyasint,omitempty"`

	Posix PosixRange `cbor:"910,keyasint,omitzero"` // the center's Settings.Posix

	// KeysFrom is the center's Epoch.APIKeysFrom, or at least 1, if a restore or a recovery began its epoch. Otherwise it is 0.
	KeysFrom uint64 `cbor:"1190,keyasint,omitempty"`
	// RecordsLapses says that the center has command version 7, so that later feeds name everybody who loses an application.
	RecordsLapses bool `cbor:"1192,keyasint,omitempty"`
	// PersonalKeysLapsed is the RuleMarks.APIKeys of the center's settings, unless the site has a value of its own for that setting.
	PersonalKeysLapsed uint64 `cbor:"1191,keyasint,omitempty"`
}

// SharedHistory returns the log index below which an earlier feed had the same history as this one, if only restores have begun
// epochs since. It is 0 if there was no restore, or if the center has also revoked everything on purpose.
func (h FeedHead) SharedHistory(earlier FeedHead) uint64 {
	restored := slices.ContainsFunc(h.Restores, func(r Restore) bool { return r.Epoch > earlier.Mark.Epoch })
	if !restored || h.KeysFrom == 0 || h.Recipient != earlier.Recipient {
		return 0
	}

	shared := earlier.Mark.Index + 1
	for _, r := range slices.Concat(h.Restores, earlier.Restores) { // a restore can also undo another restore
		forgotten := len(h.Restores) >= MaxRestores && r.Epoch < h.Restores[0].Epoch
		if !forgotten && (!h.hasRestore(r) || !earlier.hasRestore(r)) {
			shared = min(shared, r.Index)
		}
	}

	if h.KeysFrom >= shared {
		return 0
	}
	return shared
}

func (h FeedHead) hasRestore(r Restore) bool {
	return slices.ContainsFunc(h.Restores, func(own Restore) bool { return own.Epoch == r.Epoch })
}

// LostAfter returns the restore by which the center has lost a state that an earlier feed described.
func (h FeedHead) LostAfter(known FeedMark) (Restore, bool) {
	i := slices.IndexFunc(h.Restores, func(r Restore) bool { return r.Epoch > known.Epoch && r.Index <= known.Index })
	if i < 0 {
		return Restore{}, false
	}
	return h.Restores[i], true
}

// FedKind is the kind of a row in a feed. A row refers only to rows of earlier kinds, except that groups also refer to
// groups.
type FedKind uint8

// The kinds of rows.
const (
	FedKindScope  FedKind = 1
	FedKindRole   FedKind = 2
	FedKindGroup  FedKind = 3
	FedKindClient FedKind = 4
	FedKindUser   FedKind = 5
)

// FedScope is a scope in a feed. Other rows name scopes by their names, because each cluster has its own ids for Keystone's.
type FedScope struct {
	Name        string `cbor:"1,keyasint"`
	Description string `cbor:"2,keyasint,omitempty"`
	Resource    string `cbor:"3,keyasint,omitempty"`
	Action      string `cbor:"4,keyasint,omitempty"`
}

// FedRole is a role in a feed.
type FedRole struct {
	Name         string   `cbor:"1,keyasint"`
	Description  string   `cbor:"2,keyasint,omitempty"`
	Scopes       []string `cbor:"3,keyasint,omitempty"`
	SecondFactor bool     `cbor:"4,keyasint,omitempty"`
	Protected    bool     `cbor:"400,keyasint,omitempty"` // also if the center protects it for its scopes, which do not travel
}

// SharedRoles are the roles that every cluster has, each under its own id. A feed refers to them by SharedRoleID.
var SharedRoles = []string{RoleUser, RoleService}

// SharedRoleID is the id of one of SharedRoles in feeds.
func SharedRoleID(name string) ID { return DerivedID("shared role", name) }

// FedGroup is a group in a feed.
type FedGroup struct {
	Name        string `cbor:"1,keyasint"`
	Description string `cbor:"2,keyasint,omitempty"`
	Roles       []ID   `cbor:"3,keyasint,omitempty"`
	Parents     []ID   `cbor:"4,keyasint,omitempty"`
	Protected   bool   `cbor:"400,keyasint,omitempty"` // also if the center protects it for a group or role that does not travel
	// A group that gives administrative rights at the center or at a site travels without these two.
	ManagedBy     []ID `cbor:"410,keyasint,omitempty"`
	AllowRequests bool `cbor:"411,keyasint,omitempty"`

	SecondPerson  bool  `cbor:"420,keyasint,omitempty"`
	MaxMembership int64 `cbor:"421,keyasint,omitempty"`

	Posix PosixChoice `cbor:"600,keyasint,omitzero"`

	Organization ID `cbor:"401,keyasint,omitzero"` // as in Group
	// StandsFor is set in the group org/NAME, which has the ID of its organization.
	StandsFor *FedOrganization `cbor:"402,keyasint,omitempty"`
}

// FedOrganization is an organization in a feed. Its provider and its administrators work only at the center.
type FedOrganization struct {
	Name     string `cbor:"1,keyasint"`
	Title    string `cbor:"2,keyasint,omitempty"`
	Disabled bool   `cbor:"3,keyasint,omitempty"`
}

// FedClient is a client in a feed.
type FedClient struct {
	Client Client   `cbor:"1,keyasint"` // without secrets, scopes and what its use changes; see Client.WithLocalPart
	Scopes []string `cbor:"2,keyasint,omitempty"`
	// Tokens and Sessions change when the center revokes the client's tokens, and ends its sessions.
	Tokens   FeedMark `cbor:"3,keyasint,omitzero"`
	Sessions FeedMark `cbor:"4,keyasint,omitzero"`
	// Secrets is that of the Withdrawal. When it grows, the site ends the secrets that it gave the client.
	Secrets uint64 `cbor:"430,keyasint,omitempty"`

	Lapses ClientLapses `cbor:"1191,keyasint,omitzero"`
	// KeysStay says that the last change of Sessions has ended none of people's keys. Lapses has the earlier ones that did.
	KeysStay bool `cbor:"1720,keyasint,omitempty"`
}

// FedUser is a person in a feed. It has nothing that a sign-in changes.
type FedUser struct {
	Username  string  `cbor:"1,keyasint"`
	Email     string  `cbor:"2,keyasint,omitempty"`
	Profile   Profile `cbor:"3,keyasint,omitzero"`
	Active    bool    `cbor:"4,keyasint,omitempty"`
	Verified  bool    `cbor:"5,keyasint,omitempty"`
	Roles     []ID    `cbor:"6,keyasint,omitempty"`
	Groups    []ID    `cbor:"7,keyasint,omitempty"`
	ExpiresAt Time    `cbor:"8,keyasint,omitempty"`
	CreatedAt Time    `cbor:"9,keyasint,omitempty"`

	PasswordHash      string `cbor:"10,keyasint,omitempty"`
	PasswordChangedAt Time   `cbor:"11,keyasint,omitempty"`
	TemporaryPassword bool   `cbor:"12,keyasint,omitempty"`

	NeedsFactor bool         `cbor:"13,keyasint,omitempty"`
	Passkeys    []FedPasskey `cbor:"14,keyasint,omitempty"`

	// Sessions and Factors are those of the Withdrawal.
	Sessions FeedMark `cbor:"15,keyasint,omitzero"`
	Factors  uint64   `cbor:"16,keyasint,omitempty"`

	// Ends says more exactly than Factors which credentials the center has ended.
	Ends CredentialEnds `cbor:"430,keyasint,omitzero"`
	// Reviewed says that an administrator has vouched for the person since the center was last restored.
	Reviewed bool `cbor:"431,keyasint,omitempty"`

	// Timed are the roles and groups that end before the account does. They are not in Roles and Groups, so a site that does not know
	// this field does not give them.
	Timed []FedMembership `cbor:"360,keyasint,omitempty"`

	// Administers gives the person the site's role admin, until AdministersUntil; 0 = no end.
	Administers      bool `cbor:"450,keyasint,omitempty"`
	AdministersUntil Time `cbor:"451,keyasint,omitempty"`

	Posix PosixChoice `cbor:"600,keyasint,omitzero"`

	SSHKeys []SSHKey `cbor:"610,keyasint,omitempty"`

	// Suspended says that Active is false only because of a Suspension. A site that does not know this field disables the person.
	Suspended bool `cbor:"1180,keyasint,omitempty"`

	Losses MembershipLosses `cbor:"1190,keyasint,omitzero"` // as in the Withdrawal
	Lapses PersonLapses     `cbor:"1191,keyasint,omitzero"`

	MailResetHeld bool `cbor:"1680,keyasint,omitempty"` // as in the RuleMarks

	Outsider     bool `cbor:"194,keyasint,omitempty"`
	Organization ID   `cbor:"401,keyasint,omitzero"`
}

// ForFeed returns the fields that a feed carries as they are.
func (u User) ForFeed() *FedUser {
	return &FedUser{
		Username: u.Username, Email: u.Email, Verified: u.Verified, Profile: u.Profile,
		CreatedAt: u.CreatedAt, ExpiresAt: u.ExpiresAt, Outsider: u.Outsider, Organization: u.Organization,
	}
}

// User is the reverse of ForFeed.
func (u *FedUser) User() User {
	return User{
		Username: u.Username, Email: u.Email, Verified: u.Verified, Profile: u.Profile,
		CreatedAt: u.CreatedAt, ExpiresAt: u.ExpiresAt, Outsider: u.Outsider, Organization: u.Organization,
	}
}

// FedMembership is a role or group that somebody has for a limited time.
type FedMembership struct {
	ID      ID   `cbor:"1,keyasint"`
	IsGroup bool `cbor:"2,keyasint,omitempty"`
	Until   Time `cbor:"3,keyasint"`
}

// FedPasskey is the public part of a passkey. Each cluster keeps its own counter.
type FedPasskey struct {
	ID         ID       `cbor:"1,keyasint"`
	Name       string   `cbor:"2,keyasint,omitempty"`
	Credential []byte   `cbor:"3,keyasint"`
	PublicKey  []byte   `cbor:"4,keyasint"`
	Synced     bool     `cbor:"5,keyasint,omitempty"`
	Transports []string `cbor:"6,keyasint,omitempty"`
}

// FeedChange puts or removes one row at a site. It has the row of its kind, or none for a removal.
type FeedChange struct {
	Kind   FedKind    `cbor:"1,keyasint"`
	ID     ID         `cbor:"2,keyasint"`
	Digest []byte     `cbor:"3,keyasint,omitempty"` // see FedRow
	Scope  *FedScope  `cbor:"4,keyasint,omitempty"`
	Role   *FedRole   `cbor:"5,keyasint,omitempty"`
	Group  *FedGroup  `cbor:"6,keyasint,omitempty"`
	Client *FedClient `cbor:"7,keyasint,omitempty"`
	User   *FedUser   `cbor:"8,keyasint,omitempty"`
}

// Removes tells whether the row is gone.
func (c FeedChange) Removes() bool {
	return c.Scope == nil && c.Role == nil && c.Group == nil && c.Client == nil && c.User == nil
}

// Storable tells whether the store can hold the change. It checks nothing else, because a newer center may allow more
// than this version does.
func (c FeedChange) Storable() bool {
	isKey := func(name string) bool { return name != "" && len(name) <= 2048 }
	switch {
	case c.ID.IsZero() || c.Kind < FedKindScope || c.Kind > FedKindUser:
		return false
	case c.Removes():
		return true
	}

	switch c.Kind {
	case FedKindScope:
		return c.Scope != nil && isKey(c.Scope.Name)
	case FedKindRole:
		return c.Role != nil && isKey(c.Role.Name) && Fold(c.Role.Name) != RoleAdmin
	case FedKindGroup:
		return c.Group != nil && isKey(c.Group.Name) && (c.Group.StandsFor == nil || isKey(c.Group.StandsFor.Name))
	case FedKindClient:
		return c.Client != nil && isKey(c.Client.Client.ClientID) && c.Client.Client.CreatedAt.IsDate()
	}

	u := c.User
	return u != nil && isKey(u.Username) && len(u.Email) <= 2048 && len(u.Passkeys) <= MaxFactors &&
		u.ExpiresAt >= 0 && u.CreatedAt.IsDate() && u.PasswordChangedAt >= 0 && u.AdministersUntil.IsDate() &&
		!slices.ContainsFunc(u.Timed, func(t FedMembership) bool { return t.Until == 0 || !t.Until.IsDate() }) &&
		len(u.SSHKeys) <= MaxSSHKeys && !slices.ContainsFunc(u.SSHKeys, func(k SSHKey) bool { return !k.Storable() }) &&
		!slices.ContainsFunc(u.Passkeys, func(p FedPasskey) bool { return p.ID.IsZero() || len(p.Credential) == 0 })
}

// RulesKeystone tells whether a scope opens the administration of Keystone. An application's own, such as admin:shop, does not.
func RulesKeystone(scope string) bool {
	action, resource, _ := strings.Cut(scope, ":")
	return scope == ScopeSupportUsers || ((action == "admin" || action == "read" || action == "write") && Administered("admin:"+resource))
}

// TravelsWithClient tells whether a client keeps a scope at a site. Of the scopes that administer Keystone itself, it
// keeps only those for checking tokens.
func TravelsWithClient(scope string) bool {
	return !RulesKeystone(scope) || strings.HasSuffix(scope, ":tokens") || strings.HasSuffix(scope, ":permissions")
}
