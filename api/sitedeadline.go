package api

import "time"

// ExtensionCodeRequest asks the center for a code that extends a site's feed.
type ExtensionCodeRequest struct {
	// The number of seconds to extend the feed by, rounded down to whole hours. The default is the site's max_extension.
	Duration int64 `json:"duration,omitzero"`
}

// ExtensionCode extends a site's current feed once.
type ExtensionCode struct {
	Site     string `json:"site"`
	Code     string `json:"code"`     // The extension code, which has 29 characters and is shown only once.
	Duration int64  `json:"duration"` // seconds
	// The first 1,000 revocations that the site has not confirmed. The site's administrators should block these people.
	Revocations []PendingRevocation `json:"revocations"`
	// The total number of revocations that the site has not confirmed.
	RevocationCount int `json:"revocation_count"`
}

// PendingRevocation is access that was revoked at the center, and may still work at a site.
type PendingRevocation struct {
	// One of user, local_account, client, group, role or other. A change of the site's definition has the kind other.
	Kind string `json:"kind"`
	ID   string `json:"id"`
	// The name of the user, client, group or role. Empty for a deleted group or role. For other kinds, it becomes empty 120 days after the
	// deletion.
	Name string `json:"name"`
	// One of disabled, removed (from the site's selection), deleted or reduced. Reduced means that a password, session, membership or
	// permission was taken away.
	Change string `json:"change"`
}

// ExtendFeedRequest extends this site's feed with a code from the center.
type ExtendFeedRequest struct {
	Code string `json:"code"`
}

// FeedExtensions says how a site's current feed can still be extended.
type FeedExtensions struct {
	// MaxExtension is the most seconds that an extension code adds. 0 if the feed allows no code.
	MaxExtension int64 `json:"max_extension"`
	// CodeUsed says that a code has extended this feed.
	CodeUsed bool `json:"code_used"`
	// EmergencyExtension is how many seconds two administrators can add after the deadline. 0 if the feed does not allow that.
	EmergencyExtension int64 `json:"emergency_extension"`
	// Whether two administrators have used the emergency extension.
	EmergencyUsed bool `json:"emergency_used"`
	// The username of the administrator who has requested an emergency extension, and is waiting for a second administrator to confirm it.
	EmergencyRequestedBy string `json:"emergency_requested_by,omitzero"`
}

// SiteAccounts are the people to whom a site has given access locally, as of its last report.
type SiteAccounts struct {
	// The local accounts, and users from the center with local additions. Administrators come first.
	Accounts []SiteAccount `json:"accounts"`
	// The total number of such accounts at the site. A report can list several hundred.
	Total int `json:"total"`
	// ReportedAt is the date of the report. Null if no report has listed accounts, as with a site on Keystone 0.3.0.
	ReportedAt *time.Time `json:"reported_at"`
}

// SiteAccount is a local account of a site, or a user from the center with local additions. The center cannot verify this data.
type SiteAccount struct {
	ID       string `json:"id"`
	Username string `json:"username"` // The username. Empty if the center has disabled the account and the site no longer reports it.
	// Whether this is a local account. For a user from the center, only the site's additions are listed.
	Local bool `json:"local"`
	// Active says that the account is not disabled, expired or blocked at the site.
	Active bool `json:"active"`
	// Whether the account has administrative rights at the site.
	Administrator   bool `json:"administrator"`
	HasSecondFactor bool `json:"has_second_factor"`
	// All roles that the site has given to the account, including through groups.
	Roles []string `json:"roles"`
	// Memberships are the roles and groups that the site has given directly.
	Memberships []SiteMembership `json:"memberships"`
	// Whether the center's feeds disable the account. It stays active until the site has applied such a feed.
	DisabledByCenter bool `json:"disabled_by_center"`
}

// SiteMembership is a role or group that a site has given.
type SiteMembership struct {
	Kind  string    `json:"kind"` // role or group
	Name  string    `json:"name"`
	Until time.Time `json:"until,omitzero"`
}

// String writes the membership as in "group Bridge until 2027-03-01 12:00 UTC".
func (m SiteMembership) String() string {
	if m.Until.IsZero() {
		return m.Kind + " " + m.Name
	}
	return m.Kind + " " + m.Name + " until " + m.Until.UTC().Format("2006-01-02 15:04 UTC")
}

// SiteAccessUser is somebody who can use an application at a site through access that the site has given locally.
type SiteAccessUser struct {
	Site string `json:"site"`
	SiteAccount
}

// Through says how the person comes to the application, as in "local account at ship7: group Bridge".
func (u SiteAccessUser) Through() string {
	text, separator := "added at "+u.Site, ": "
	if u.Local {
		text = "local account at " + u.Site
	}
	for _, m := range u.Memberships {
		text, separator = text+separator+m.String(), ", "
	}
	return text
}

// SiteAccountRequest names a local account of a site.
type SiteAccountRequest struct {
	Account string `json:"account"` // The account's ID, or its username in the site's last report.
}
