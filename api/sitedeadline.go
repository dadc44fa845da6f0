package api

import "time"

// ExtensionCodeRequest creates an extension code at the center. A site can use the code to delay the expiry of its feed (its copy of the
// center's data).
type ExtensionCodeRequest struct {
	// The number of seconds by which the code delays the expiry of the site's feed (its copy of the center's data). Keystone rounds the
	// value down to whole hours. The default is the value of the site's field `max_extension`.
	Duration int64 `json:"duration,omitzero"`
}

// ExtensionCode is a single-use code that delays the expiry of a site's current feed (its copy of the center's users and applications).
type ExtensionCode struct {
	Site     string `json:"site"`
	Code     string `json:"code"`     // The extension code, which has 29 characters and is shown only once.
	Duration int64  `json:"duration"` // The number of seconds by which the code delays the expiry.
	// The first 1,000 revocations that the site has not confirmed. The affected people may still have access at the site, so the site's
	// administrators should block them.
	Revocations []PendingRevocation `json:"revocations"`
	// The total number of revocations that were made at your main cluster and may not have reached the site yet. The list "revocations"
	// shows only the first 1,000.
	RevocationCount int `json:"revocation_count"`
}

// PendingRevocation is a revocation that was made at the center but that a site has not confirmed. The revoked access may still work at
// that site.
type PendingRevocation struct {
	// The kind of resource: "user", "local_account", "client", "group", "role" or "other". A "local_account" is an account that was created
	// at the site. The value "other" means that the site's settings were changed at the center.
	Kind string `json:"kind"`
	ID   string `json:"id"`
	// The name of the user, client, group or role. For a deleted group or role, the name is empty. For other deleted resources, the name
	// becomes empty 120 days after the deletion.
	Name string `json:"name"`
	// What happened to the resource at the center: "disabled", "removed", "deleted" or "reduced". The value "removed" means that the
	// resource is no longer selected for the site. "reduced" means that a password, session, membership or permission was taken away.
	Change string `json:"change"`
}

// ExtendFeedRequest delays the expiry of this site's feed (its copy of the center's users and applications). The request needs an extension
// code from the center.
type ExtendFeedRequest struct {
	Code string `json:"code"`
}

// FeedExtensions are the remaining options for delaying the expiry of a site's feed (its copy of the center's data).
type FeedExtensions struct {
	// The maximum number of seconds by which an extension code can extend the feed. 0 if the feed allows no extension code.
	MaxExtension int64 `json:"max_extension"`
	// Whether an extension code has already been used for this feed.
	CodeUsed bool `json:"code_used"`
	// How many seconds the site can keep using its expired feed (its copy of the center's data) in an emergency. Two site administrators
	// must approve this emergency extension. 0 if no emergency extension is allowed.
	EmergencyExtension int64 `json:"emergency_extension"`
	// Whether the emergency extension has already been used for the current feed (the site's copy of the center's data).
	EmergencyUsed bool `json:"emergency_used"`
	// The username of the administrator who has requested an emergency extension. The field is cleared when a second administrator confirms
	// the request.
	EmergencyRequestedBy string `json:"emergency_requested_by,omitzero"`
}

// SiteAccounts are the accounts to which a site's own administrators have given access, according to the site's last report.
type SiteAccounts struct {
	// The accounts that were created at the site. The list also has accounts from the center (your main cluster) if the site gave them
	// extra roles or groups. Administrators come first.
	Accounts []SiteAccount `json:"accounts"`
	// The total number of accounts to which the site has given access. The list `accounts` may be shorter, because a report has room for
	// only several hundred accounts.
	Total int `json:"total"`
	// The time of the site's report. Null if no report has listed accounts yet. Sites that run Keystone 0.3.0 do not report accounts.
	ReportedAt *time.Time `json:"reported_at"`
}

// SiteAccount is an account that got access from a site's own administrators. The account was either created at the site, or copied from
// the center (your main cluster) and given extra roles or groups. The center cannot verify this data.
type SiteAccount struct {
	ID string `json:"id"`
	// The username. Empty if the account was disabled from the center and is missing from the site's last report.
	Username string `json:"username"`
	// True if the account was created at the site, and false if it came from the center. For an account from the center, this entry lists
	// only the roles and groups that the site has added.
	Local bool `json:"local"`
	// Whether the account is usable at the site. False if the account is disabled, expired or blocked there.
	Active bool `json:"active"`
	// Whether the account has administrative rights at the site.
	Administrator   bool `json:"administrator"`
	HasSecondFactor bool `json:"has_second_factor"`
	// All roles that the site has given to the account, including through groups.
	Roles []string `json:"roles"`
	// The roles and groups that the site has assigned directly to the account.
	Memberships []SiteMembership `json:"memberships"`
	// Whether the center has ordered the site to disable the account. The account stays active until the site imports a feed with that order.
	DisabledByCenter bool `json:"disabled_by_center"`
}

// SiteMembership is a role or group that a site's own administrators have given to an account.
type SiteMembership struct {
	Kind  string    `json:"kind"` // Either `role` or `group`.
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

// SiteAccountRequest identifies an account that was created at a site.
type SiteAccountRequest struct {
	Account string `json:"account"` // The account's ID, or its username as shown in the site's last report.
}
