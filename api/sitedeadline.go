package api

import "time"

// ExtensionCodeRequest asks the center for a code that delays the expiry of a site's feed.
type ExtensionCodeRequest struct {
	// The number of seconds to extend the feed by, rounded down to whole hours. The default is the site's max_extension.
	Duration int64 `json:"duration,omitzero"`
}

// ExtensionCode is a single-use code that delays the expiry of a site's current feed (its copy of the center's users and applications).
type ExtensionCode struct {
	Site     string `json:"site"`
	Code     string `json:"code"`     // The extension code, which has 29 characters and is shown only once.
	Duration int64  `json:"duration"` // seconds
	// The first 1,000 revocations that the site has not confirmed. The site's administrators should block the people in this list.
	Revocations []PendingRevocation `json:"revocations"`
	// The total number of revocations that the site has not confirmed.
	RevocationCount int `json:"revocation_count"`
}

// PendingRevocation is access that was revoked at the center, and may still work at a site.
type PendingRevocation struct {
	// The kind of resource: user, local_account, client, group, role or other. "other" means that the site's own settings at the center
	// were changed.
	Kind string `json:"kind"`
	ID   string `json:"id"`
	// The name of the user, client, group or role. The name of a deleted group or role is empty. For other kinds, the name becomes empty 120
	// days after the deletion.
	Name string `json:"name"`
	// What happened at the center: disabled, removed, deleted or reduced. "removed" means no longer selected for the site. "reduced" means
	// that a password, session, membership or permission was taken away.
	Change string `json:"change"`
}

// ExtendFeedRequest uses a code from the center to delay the expiry of this site's feed (its copy of the center's users and applications).
type ExtendFeedRequest struct {
	Code string `json:"code"`
}

// FeedExtensions says how a site's current feed can still be extended.
type FeedExtensions struct {
	// The maximum number of seconds by which an extension code can extend the feed. 0 if the feed allows no extension code.
	MaxExtension int64 `json:"max_extension"`
	// CodeUsed says that a code has extended this feed.
	CodeUsed bool `json:"code_used"`
	// The number of seconds by which two site administrators together can extend the feed after it has expired. 0 if the feed allows no
	// emergency extension.
	EmergencyExtension int64 `json:"emergency_extension"`
	// Whether two administrators have used the emergency extension.
	EmergencyUsed bool `json:"emergency_used"`
	// The username of the administrator who has requested an emergency extension. Set until a second administrator confirms the request.
	EmergencyRequestedBy string `json:"emergency_requested_by,omitzero"`
}

// SiteAccounts are the people to whom a site has given access locally, as of its last report.
type SiteAccounts struct {
	// The site's local accounts, and users from the center to whom the site has given extra roles or groups. Administrators come first.
	Accounts []SiteAccount `json:"accounts"`
	// The total number of these accounts at the site. The list may be shorter, because a report has room for only several hundred accounts.
	Total int `json:"total"`
	// ReportedAt is the date of the report. Null if no report has listed accounts, as with a site on Keystone 0.3.0.
	ReportedAt *time.Time `json:"reported_at"`
}

// SiteAccount is an account to which a site has given access. It is either a local account of the site, or a user from the center who got
// extra roles or groups there. The center cannot verify this data.
type SiteAccount struct {
	ID       string `json:"id"`
	Username string `json:"username"` // The username. Empty if the center has disabled the account and the site no longer reports it.
	// Whether the account was created at the site. For a user from the center, only the roles and groups that the site has added are listed.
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
	// Whether the center has ordered the site to disable the account. The account stays active until the site imports a feed with that order.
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

// SiteAccessUser is a person who can use an application at a site because the site's own administrators gave them access.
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
