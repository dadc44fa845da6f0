package api

import "time"

// SiteSpec adds or changes a site. Fields that are left out stay as they are, and null restores the default.
type SiteSpec struct {
	// The site's name: 1 to 50 lowercase letters, digits, dots, hyphens and underscores.
	Name Patch[string] `json:"name,omitzero"`
	// The output of the command `keystone site request`, which you run at the site. Send this field only when you add a site.
	Request string `json:"request,omitzero"`
	// The URL at which people sign in at the site. The default is the URL contained in the field `request`.
	URL Patch[string] `json:"url,omitzero"`
	// The roles whose members are copied to the site. The accounts of Keystone administrators are never copied.
	Roles Patch[[]string] `json:"roles,omitzero"`
	// The groups whose members are copied to the site. The accounts of Keystone administrators are never copied.
	Groups  Patch[[]string] `json:"groups,omitzero"`
	Clients Patch[[]string] `json:"clients,omitzero"` // The client_id of each application that is sent to the site.
	// Set to true to copy each account to the site with all of its roles and groups. By default, a role or group is copied only if you
	// selected it for the site, or if one of the site's applications uses it.
	AllRoles Patch[bool] `json:"all_roles,omitzero"`
	// Set to true to send no password hashes to the site. People then sign in with a passkey, or with a password that is stored only at the
	// site.
	NoPasswords Patch[bool] `json:"no_passwords,omitzero"`
	// How many seconds a feed (the site's copy of the center's data) is valid, from 3600 (one hour) to 31536000 (365 days). The default is
	// 14 days.
	MaxAge Patch[int64] `json:"max_age,omitzero"`
	// The groups whose members become administrators of the site. Listing a group here does not copy its members' accounts to the site. To
	// copy the accounts, also list the group in the field `groups`, or list a role of its members in the field `roles`.
	AdminGroups Patch[[]string] `json:"admin_groups,omitzero"`
	// The longest time, in seconds, by which an extension code can delay the expiry of the site's feed (its copy of the center's data). Use
	// a value from 3600 (one hour) to 7776000 (90 days). To allow no extension codes, send 0 or null. If you leave this field out for a new
	// site, the limit is 14 days.
	MaxExtension Patch[int64] `json:"max_extension,omitzero"`
	// How many seconds a site can keep using its expired feed (its copy of the center's data) in an emergency. Two site administrators must
	// approve this emergency extension. Use a value from 3600 (one hour) to 7776000 (90 days), or 0 (the default) to allow no emergency
	// extension.
	EmergencyExtension Patch[int64] `json:"emergency_extension,omitzero"`
	// Security settings for the site, keyed by the setting's name. At the site, these values replace the values of the center (your main
	// cluster).
	Settings Patch[map[string]string] `json:"settings,omitzero"`
	// The site's profile (a set of settings that several sites share). The site's fields `roles`, `groups`, `clients` and `admin_groups`
	// add entries to the profile's lists. The profile alone sets `all_roles`, `no_passwords`, `max_age`, `max_extension`,
	// `emergency_extension` and `settings`. If you remove the profile from a site, the site keeps its current values.
	Profile Patch[string] `json:"profile,omitzero"`
	// The site's variables. In a client's addresses, Keystone replaces `{site.NAME}` with the value of the variable NAME. Every site also
	// has the built-in variables "name" and "host". If you send this field, it replaces all variables that you set before.
	Variables Patch[map[string]string] `json:"variables,omitzero"`
	// Set to true to confirm a change that removes many people from the site: 20 or more, or more than half of its people.
	DropPeople bool `json:"drop_people,omitzero"`
}

// SitePreviewRequest previews which user accounts and applications would be copied to a site.
type SitePreviewRequest struct {
	Site string `json:"site,omitzero"` // The name of an existing site. Leave it empty to preview a new site.
	SiteSpec
}

// SitePreview is a preview of the user accounts and applications that would be copied to a site.
type SitePreview struct {
	URL string `json:"url"`
	// The fingerprint of the site's keys. Compare this value with the fingerprint that the site shows.
	Fingerprint string `json:"fingerprint"`
	// All people whose accounts are sent to the site.
	People SomePeople `json:"people"`
	// The people who would have neither a password nor a passkey at the site. To sign in there, they need a password reset link from the
	// site.
	WithoutCredentials SomePeople `json:"without_credentials"`
	// The people who need a second factor but have no passkey that works at the site. To sign in there, they need a setup code from a site
	// administrator.
	NeedSetupCode SomePeople `json:"need_setup_code"`
	// The Keystone administrators who have one of the roles or groups selected for the site. Their accounts are not copied to the site.
	Administrators SomePeople `json:"administrators"`
	// The people whose accounts the change would remove from the site.
	Dropped SomePeople `json:"dropped"`
	// Whether the change removes so many people that you must confirm it with the field `drop_people`.
	NeedsConfirmation bool `json:"needs_confirmation"`
	PasswordHashes    int  `json:"password_hashes"` // How many password hashes are sent.
	// Whether people's passkeys work at the site. Passkeys work if the site's host name is in the passkey domain (the domain for which the
	// passkeys were created).
	SharesPasskeys bool     `json:"shares_passkeys"`
	Roles          []string `json:"roles"`
	Groups         []string `json:"groups"`
	Clients        []string `json:"clients"`
	Scopes         []string `json:"scopes"`
	// One sentence for each way in which the change removes or restricts access, such as removing an application from the site. Removed
	// accounts are listed in the field `dropped`.
	Losses []string `json:"losses"`
	// Whether the change sends a client whose keys, certificates or workload identity then stop working at the main
	// cluster for good.
	EndsClientKeys bool `json:"ends_client_keys,omitzero"`
	// Problems that the site would have. For example, an application might need a variable that is not set.
	Warnings []string `json:"warnings"`
}

// SomePeople holds a count of people, and the usernames of the first 100.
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

// Site is a remote cluster that gets its users and applications from this cluster (the center). The center sends them in a signed and
// encrypted copy, called a feed.
type Site struct {
	ID          string   `json:"id"`
	Name        string   `json:"name"`
	URL         string   `json:"url"`
	State       string   `json:"state"`       // The site's state: "active", "expired", "unconfirmed", "paused" or "retired".
	Fingerprint string   `json:"fingerprint"` // The fingerprint of the site's keys.
	Roles       []string `json:"roles"`
	Groups      []string `json:"groups"`
	Clients     []string `json:"clients"`
	AllRoles    bool     `json:"all_roles"`
	NoPasswords bool     `json:"no_passwords"`
	MaxAge      int64    `json:"max_age"` // How many seconds a feed (the site's copy of the center's data) is valid.

	AdminGroups []string `json:"admin_groups"`
	// The maximum number of seconds by which an extension code can delay the expiry of a feed.
	MaxExtension int64 `json:"max_extension"`
	// How many seconds a site can keep using its expired feed (its copy of the center's data) in an emergency. Two site administrators must
	// approve this emergency extension.
	EmergencyExtension int64 `json:"emergency_extension"`
	// Security settings for the site, keyed by the setting's name. At the site, these values replace the values of the center (your main
	// cluster).
	Settings map[string]string `json:"settings"`
	// The site's variables, except for the built-in variables "name" and "host".
	Variables map[string]string `json:"variables"`
	Profile   string            `json:"profile"` // The name of the site's profile. Empty if it has none.
	// The roles, groups and clients that were selected for this site in addition to those of its profile. For the complete lists, see the
	// site's fields `roles`, `groups`, `clients` and `admin_groups`. Absent if the site has no profile.
	Added *SiteSelection `json:"added,omitzero"`

	// The reasons why the site needs attention, with the most urgent reason first. The possible values are "paused", "expired",
	// "unconfirmed", "audit_fork", "ending", "no_feed", "disabled_applications", "missing_secrets", "url_differs", "audit_gap" and
	// "older_release". The value "ending" means that the site's feed is at least halfway to its expiry. "unconfirmed" means that the last
	// feed that the site confirmed has expired, and the site has not confirmed a newer one.
	Attention []string `json:"attention"`
	// One warning for each setting from the center that does not work at this site.
	Warnings []string `json:"warnings"`
	// The newest feed format that the site supports: 1 for release 0.3.0, 2 since 0.4.0, and 3 since 0.13.0.
	Format uint64 `json:"format"`
	// The security settings that are stricter at the site than the center requires, according to the site's last report.
	StricterSettings []SiteSettingDifference `json:"stricter_settings"`
	MissingSecrets   int                     `json:"missing_secrets"` // How many applications have no secret at the site yet, as of the site's last report.
	// Whether the disks of all the site's nodes are encrypted, as of its last report: `encrypted`, `unencrypted` or `unknown`.
	DiskEncryption string `json:"disk_encryption,omitempty"`

	People int `json:"people"` // The number of people in the newest feed.
	// The latest time by which all revocations made so far will be in force at the site. By then, every feed (copy of the center's data)
	// issued to the site has expired, including any extensions.
	Deadline *time.Time `json:"deadline"`
	// The number of revocations that the site has not confirmed yet. Each person, client, role or group counts once.
	PendingRevocations int `json:"pending_revocations"`

	// When the site's last report arrived over the network. If the report came as a file, this is when the site wrote the file. Null if
	// there is no report yet.
	LastContact *time.Time `json:"last_contact"`
	// When the site's feed (its copy of the center's data) was taken from the center. The value is from the latest feed that the site has
	// confirmed importing.
	FeedAsOf *time.Time `json:"feed_as_of"`
	// When the site's feed (its copy of the center's data) expires. The value is from the latest feed that the site has confirmed
	// importing.
	FeedValidUntil *time.Time `json:"feed_valid_until"`
	Version        string     `json:"version"`     // The version of Keystone at the site.
	BlockCount     int        `json:"block_count"` // how many people the site has blocked
	// The first 500 users whom the site has blocked. Only included when you get a single site.
	Blocks []SiteBlock `json:"blocks,omitzero"`
	// The number of gaps in the center's copy of the site's audit log.
	AuditGaps uint64 `json:"audit_gaps"`
	// How many times the site's audit log has contradicted an earlier report from the site. This can happen after a restore from a backup.
	AuditForks uint64 `json:"audit_forks"`

	CreatedAt time.Time  `json:"created_at"`
	RetiredAt *time.Time `json:"retired_at"`
}

// Sites is one page of sites.
type Sites struct {
	Sites []Site `json:"sites"`
	// The fingerprint of the key that signs feeds. Empty until the first site is added.
	Fingerprint string `json:"fingerprint"`
	Page
}

// SiteBlock is a block that stops a user from signing in at one site.
type SiteBlock struct {
	UserID    string    `json:"user_id"`
	Username  string    `json:"username"` // The username. Empty if this cluster has no such account.
	BlockedAt time.Time `json:"blocked_at"`
	Reason    string    `json:"reason"`
	// Whether the site blocked the person automatically. This happens when restoring the center (your main cluster) from a backup undoes a
	// revocation of the person's access.
	Review bool `json:"review"`
	// Whether the caller may remove this block. Only the site itself returns this field.
	MayLift bool `json:"may_lift,omitzero"`
}

// SiteFile is a feed (the center's data for a site) or a report (from a site to the center). The file is encrypted so that only the
// receiving cluster can read it.
type SiteFile struct {
	FileName string    `json:"file_name"`
	Content  []byte    `json:"content"`
	AsOf     time.Time `json:"as_of"`
	// When the feed expires, if the file is a feed.
	ValidUntil time.Time `json:"valid_until,omitzero"`
	People     int       `json:"people,omitzero"` // How many people's accounts the file contains, if it is a feed.
	// How many of these people are suspended. They can't sign in at the site until a later feed ends the suspension.
	Suspended int `json:"suspended,omitzero"`
	// The fingerprint of the key that signed the feed.
	Fingerprint string `json:"fingerprint,omitzero"`
	AuditEvents int    `json:"audit_events,omitzero"` // The number of audit events, if the file is a report.
}

// MaxSiteFileBytes is how large a SiteFile can be.
const MaxSiteFileBytes = 23 << 20

// SiteReportRequest imports a site's report at the center.
type SiteReportRequest struct {
	Content []byte `json:"content"` // The content of the report file.
}

// SiteEvent is an audit event that a site has reported. The center cannot verify the event independently.
type SiteEvent struct {
	AuditEvent
	// Marks a break in the site's audit log. The value is "gap" if events are missing before this event. The value is "fork" if this event
	// contradicts the site's earlier events.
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
	// Whether the user's password should be reset. True if the site may have a hash of the current password.
	NeedsReset bool `json:"needs_reset"`
	// Whether the person has a second factor. If so, somebody who learns the password still cannot sign in at the center with the password
	// alone.
	HasSecondFactor bool `json:"has_second_factor"`
	// The LDAP provider that stores the password. The password can be changed only in that directory.
	Directory string `json:"directory,omitzero"`
	// The link with which the person chooses a new password. The link appears only in the response to the request that resets the password.
	ResetURL string `json:"reset_url,omitzero"`
	// The reason why this password was not reset, or why no reset link was created.
	Problem string `json:"problem,omitzero"`
}

// ExposedPeople is one page of the users whose password hashes were ever sent to a site. Deleted users are not listed.
type ExposedPeople struct {
	People []ExposedPerson `json:"people"`
	// If this field is present, the list `people` is incomplete, because this cluster was restored from a backup while the site existed.
	// The list lacks accounts that were first copied to the site after the backup was made. The value is the time of the last restore.
	RestoredAt time.Time `json:"restored_at,omitzero"`
	// The cursor for the next page, or null on the last page.
	NextCursor *string `json:"next_cursor"`
}

// ResetExposedRequest resets the passwords of users whose password hashes were sent to a site that is now retired. Each request handles up
// to 100 users. To continue, repeat the request with the field `cursor`.
type ResetExposedRequest struct {
	Cursor string `json:"cursor,omitzero"` // The next_cursor of the previous response.
}

// FeedKey is the key with which the center signs feeds (the copies of users and applications that it sends to sites).
type FeedKey struct {
	Fingerprint string `json:"fingerprint"`
}

// PendingSites are the sites at which a revocation is not in force yet.
type PendingSites struct {
	Count int `json:"count"`
	// The latest time by which the revocation will be in force at all of these sites.
	Deadline time.Time `json:"deadline"`
	// Up to 20 of these sites, starting with the site whose feed expires last.
	First []PendingSite `json:"first"`
}

// PendingSite is a site that has not confirmed a revocation.
type PendingSite struct {
	Name     string    `json:"name"`
	Deadline time.Time `json:"deadline"` // The latest time by which the revocation will be in force at this site.
}
