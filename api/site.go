package api

import "time"

// SiteSpec adds or changes a site. Fields that are left out stay as they are, and null restores the default.
type SiteSpec struct {
	// Name has 1 to 50 lower-case letters, digits, dots, hyphens and underscores.
	Name Patch[string] `json:"name,omitzero"`
	// The output of keystone site request at the site. Only for a new site.
	Request string `json:"request,omitzero"`
	// The URL at which people sign in at the site. The default is the URL in the site's request.
	URL Patch[string] `json:"url,omitzero"`
	// Users with one of these roles are sent to the site, unless they administer Keystone.
	Roles Patch[[]string] `json:"roles,omitzero"`
	// Members of these groups are sent to the site, unless they administer Keystone.
	Groups  Patch[[]string] `json:"groups,omitzero"`
	Clients Patch[[]string] `json:"clients,omitzero"` // The client_id of each application that is sent to the site.
	// Whether to send all of each person's roles and groups. By default, only the roles and groups that the selection or the clients use are
	// sent.
	AllRoles Patch[bool] `json:"all_roles,omitzero"`
	// NoPasswords sends no password hashes. People sign in with a passkey, or with a password that only the site has.
	NoPasswords Patch[bool] `json:"no_passwords,omitzero"`
	// How many seconds a feed is valid: one hour to 365 days. The default is 14 days.
	MaxAge Patch[int64] `json:"max_age,omitzero"`
	// The groups whose members administer the site, if they are sent there. Being in one of these groups is not enough to be sent.
	AdminGroups Patch[[]string] `json:"admin_groups,omitzero"`
	// The maximum number of seconds by which an extension code can extend a feed: 0, or one hour to 90 days. A new site has 14 days, and null
	// means 0.
	MaxExtension Patch[int64] `json:"max_extension,omitzero"`
	// The maximum number of seconds by which two site administrators can extend an expired feed: 0, or one hour to 90 days. The default is 0.
	EmergencyExtension Patch[int64] `json:"emergency_extension,omitzero"`
	// Security settings, by name, that the site gets instead of the center's values.
	Settings Patch[map[string]string] `json:"settings,omitzero"`
	// The profile that defines the site. The site's roles, groups, clients and admin_groups are added to the profile's lists. All other
	// limits come from the profile. A site that leaves its profile keeps its current definition.
	Profile Patch[string] `json:"profile,omitzero"`
	// Values that replace {site.NAME} in the addresses of clients. Every site also has the variables name and host. A change replaces all
	// variables.
	Variables Patch[map[string]string] `json:"variables,omitzero"`
	// DropPeople confirms a selection that removes 20 or more people from the site, or more than half of them.
	DropPeople bool `json:"drop_people,omitzero"`
}

// SitePreviewRequest asks which users and applications would be sent to a site.
type SitePreviewRequest struct {
	Site string `json:"site,omitzero"` // the name of a site that exists; empty for a new one
	SiteSpec
}

// SitePreview lists the users and applications that are sent to a site.
type SitePreview struct {
	URL         string `json:"url"`
	Fingerprint string `json:"fingerprint"` // The fingerprint of the site's keys. Compare it with the one that the site shows.
	// All people who are sent.
	People SomePeople `json:"people"`
	// The people for whom neither a password hash nor a passkey is sent. They need a reset link at the site.
	WithoutCredentials SomePeople `json:"without_credentials"`
	// The people who need a second factor and have no passkey that works at the site. They need a setup code there.
	NeedSetupCode SomePeople `json:"need_setup_code"`
	// The selected people who are not sent, because they administer Keystone.
	Administrators SomePeople `json:"administrators"`
	// The people who are sent now, and would be removed from the site.
	Dropped SomePeople `json:"dropped"`
	// Whether the change must be confirmed with drop_people.
	NeedsConfirmation bool `json:"needs_confirmation"`
	PasswordHashes    int  `json:"password_hashes"` // How many password hashes are sent.
	// Whether passkeys work at the site, because the site's address is within the passkey domain.
	SharesPasskeys bool     `json:"shares_passkeys"`
	Roles          []string `json:"roles"`
	Groups         []string `json:"groups"`
	Clients        []string `json:"clients"`
	Scopes         []string `json:"scopes"`
	// The site's losses other than people, such as an application.
	Losses []string `json:"losses"`
	// Problems that the site would have, such as an application that needs a variable which is not set.
	Warnings []string `json:"warnings"`
}

// SomePeople counts people, and names the first hundred.
type SomePeople struct {
	Count     int      `json:"count"`
	Usernames []string `json:"usernames"`
}

// The states of a site.
const (
	SiteActive  = "active"
	SitePaused  = "paused" // the center was restored, and an administrator has to resume the site
	SiteRetired = "retired"
	SiteExpired = "expired" // its feed has expired, so it refuses fed people
	// SiteUnconfirmed says that the feed which the site has confirmed has expired, and no report confirms a later one.
	SiteUnconfirmed = "unconfirmed"
)

// Site is a remote cluster that gets its users and applications from this one through a feed.
type Site struct {
	ID          string   `json:"id"`
	Name        string   `json:"name"`
	URL         string   `json:"url"`
	State       string   `json:"state"`       // The site's state: active, expired, unconfirmed, paused or retired.
	Fingerprint string   `json:"fingerprint"` // The fingerprint of the site's keys.
	Roles       []string `json:"roles"`
	Groups      []string `json:"groups"`
	Clients     []string `json:"clients"`
	AllRoles    bool     `json:"all_roles"`
	NoPasswords bool     `json:"no_passwords"`
	MaxAge      int64    `json:"max_age"` // seconds

	AdminGroups        []string          `json:"admin_groups"`
	MaxExtension       int64             `json:"max_extension"`       // seconds
	EmergencyExtension int64             `json:"emergency_extension"` // seconds
	Settings           map[string]string `json:"settings"`            // Security settings that the site gets instead of the center's values.
	Variables          map[string]string `json:"variables"`           // The site's variables, without the built-in name and host.
	Profile            string            `json:"profile"`             // The name of the site's profile. Empty if it has none.
	// The selection that the site adds to its profile. The fields roles, groups, clients and admin_groups include the profile's entries.
	// Absent if the site has no profile.
	Added *SiteSelection `json:"added,omitzero"`

	// Why the site needs attention, the most urgent reason first: paused, expired, unconfirmed, audit_fork, ending, no_feed,
	// disabled_applications, missing_secrets, audit_gap and older_release.
	Attention []string `json:"attention"`
	// The parts of the site's definition that do not work at the site.
	Warnings []string `json:"warnings"`
	// The newest feed format that the site supports: 1 for release 0.3.0, and 2 since 0.4.0.
	Format uint64 `json:"format"`
	// StricterSettings are the security settings that the site has made stricter, as of its last report.
	StricterSettings []SiteSettingDifference `json:"stricter_settings"`
	MissingSecrets   int                     `json:"missing_secrets"` // How many applications have no secret at the site yet, as of the site's last report.

	People int `json:"people"` // The number of people in the newest feed.
	// When all feeds issued so far will have expired. By then, every revocation made so far is in force at the site.
	Deadline *time.Time `json:"deadline"`
	// How many people, clients, roles and groups have lost access that the site has not confirmed yet.
	PendingRevocations int `json:"pending_revocations"`

	// When the site's last report arrived over the link, or was written to a file. Null if there is no report yet.
	LastContact *time.Time `json:"last_contact"`
	// FeedAsOf is the date of the feed that the site has confirmed.
	FeedAsOf *time.Time `json:"feed_as_of"`
	// When the feed that the site has confirmed expires.
	FeedValidUntil *time.Time `json:"feed_valid_until"`
	Version        string     `json:"version"`     // The version of Keystone at the site.
	BlockCount     int        `json:"block_count"` // how many people the site has blocked
	// The first 500 blocks. They are left out in lists of sites.
	Blocks []SiteBlock `json:"blocks,omitzero"`
	// The number of places where the center is missing entries of the site's audit log.
	AuditGaps uint64 `json:"audit_gaps"`
	// The number of places where the site's audit log contradicts an earlier report. This can happen after a restore.
	AuditForks uint64 `json:"audit_forks"`

	CreatedAt time.Time  `json:"created_at"`
	RetiredAt *time.Time `json:"retired_at"`
}

// Sites is one page of the sites.
type Sites struct {
	Sites []Site `json:"sites"`
	// The fingerprint of the key that signs feeds. Empty until the first site is added.
	Fingerprint string `json:"fingerprint"`
	Page
}

// SiteBlock stops a user from signing in at one site.
type SiteBlock struct {
	UserID    string    `json:"user_id"`
	Username  string    `json:"username"` // The username. Empty if this cluster has no such account.
	BlockedAt time.Time `json:"blocked_at"`
	Reason    string    `json:"reason"`
	// Whether the block was set automatically, because a restore of the center gave the person back access that had been revoked.
	Review bool `json:"review"`
	// Whether the caller may lift this block. Only in responses of the site that has the block.
	MayLift bool `json:"may_lift,omitzero"`
}

// SiteFile is a feed or a report, encrypted for the cluster that is to import it.
type SiteFile struct {
	FileName string    `json:"file_name"`
	Content  []byte    `json:"content"`
	AsOf     time.Time `json:"as_of"`
	// ValidUntil is when a feed expires.
	ValidUntil time.Time `json:"valid_until,omitzero"`
	People     int       `json:"people,omitzero"` // The number of people, if the file is a feed.
	// The fingerprint of the key that signed the feed.
	Fingerprint string `json:"fingerprint,omitzero"`
	AuditEvents int    `json:"audit_events,omitzero"` // The number of audit events, if the file is a report.
}

// MaxSiteFileBytes is how large a SiteFile can be.
const MaxSiteFileBytes = 23 << 20

// SiteReportRequest imports a site's report at the center.
type SiteReportRequest struct {
	Content []byte `json:"content"` // the file
}

// SiteEvent is an audit event that a site has reported. The center cannot verify it independently.
type SiteEvent struct {
	AuditEvent
	// Set to gap if events are missing before this event, or to fork if this event contradicts the site's earlier events.
	Break string `json:"break,omitzero"`
}

// SiteEvents is one page of a site's audit log, newest first.
type SiteEvents struct {
	Events []SiteEvent `json:"events"`
	// The cursor for the next page, or null on the last page.
	NextCursor *string `json:"next_cursor"`
}

// ExposedPerson is a user whose password hash was sent to a site.
type ExposedPerson struct {
	ID       string `json:"id"`
	Username string `json:"username"`
	Email    string `json:"email"`
	// Whether the user's current password may still be a password that the site has seen.
	NeedsReset bool `json:"needs_reset"`
	// Whether the person has a second factor, so that the password alone is not enough to sign in here.
	HasSecondFactor bool `json:"has_second_factor"`
	// The LDAP provider that stores the password. The password can be changed only in that directory.
	Directory string `json:"directory,omitzero"`
	// The link with which the person chooses a new password. It is shown only in the response to the request that reset the old password.
	ResetURL string `json:"reset_url,omitzero"`
	// Why the reset request did not reset this password, or created no link.
	Problem string `json:"problem,omitzero"`
}

// ExposedPeople is one page of the existing users whose password hashes were ever sent to a site.
type ExposedPeople struct {
	People []ExposedPerson `json:"people"`
	// When this center was last restored, if the site existed by then. People who were first sent to the site after that backup are missing
	// from the list.
	RestoredAt time.Time `json:"restored_at,omitzero"`
	// The cursor for the next page, or null on the last page.
	NextCursor *string `json:"next_cursor"`
}

// ResetExposedRequest resets the passwords of the next hundred people who were sent to a retired site.
type ResetExposedRequest struct {
	Cursor string `json:"cursor,omitzero"` // The next_cursor of the previous response.
}

// FeedKey is the key that signs feeds.
type FeedKey struct {
	Fingerprint string `json:"fingerprint"`
}

// PendingSites are the sites at which a revocation is not in force yet.
type PendingSites struct {
	Count int `json:"count"`
	// The latest time by which the revocation is in force at all of these sites.
	Deadline time.Time `json:"deadline"`
	// The 20 sites with the latest deadlines.
	First []PendingSite `json:"first"`
}

// PendingSite is a site that has not confirmed a revocation.
type PendingSite struct {
	Name     string    `json:"name"`
	Deadline time.Time `json:"deadline"` // When the site's feed expires.
}
