package api

import "time"

// SiteProfileSpec creates or changes a site profile. Fields that are left out stay as they are, and null restores the default.
type SiteProfileSpec struct {
	// The profile's name: 1 to 50 lowercase letters, digits, dots, hyphens and underscores.
	Name        Patch[string] `json:"name,omitzero"`
	Description Patch[string] `json:"description,omitzero"`
	// The roles whose members are copied to every site that uses the profile. The accounts of Keystone administrators are never copied.
	Roles Patch[[]string] `json:"roles,omitzero"`
	// The groups whose members are copied to every site that uses the profile. The accounts of Keystone administrators are never copied.
	Groups  Patch[[]string] `json:"groups,omitzero"`
	Clients Patch[[]string] `json:"clients,omitzero"` // The client_id of each application that is sent to the sites.
	// The groups whose members become administrators of the profile's sites. Listing a group here does not copy its members' accounts to
	// the sites. To copy the accounts, also list the group in the field `groups`, or list a role of its members in the field `roles`.
	AdminGroups Patch[[]string] `json:"admin_groups,omitzero"`
	// Set to true to copy each account to the site with all of its roles and groups. By default, a role or group is copied only if you
	// selected it for the site, or if one of the site's applications uses it.
	AllRoles Patch[bool] `json:"all_roles,omitzero"`
	// Set to true to send no password hashes to the sites that use this profile.
	NoPasswords Patch[bool] `json:"no_passwords,omitzero"`
	// How many seconds a feed (the site's copy of the center's data) is valid, from 3600 (one hour) to 31536000 (365 days). The default is
	// 14 days.
	MaxAge Patch[int64] `json:"max_age,omitzero"`
	// The maximum number of seconds by which an extension code can extend a feed. Use a value from 3600 (one hour) to 7776000 (90 days), or
	// 0 to allow no extension codes. The default is 14 days.
	MaxExtension Patch[*int64] `json:"max_extension,omitzero"`
	// How many seconds a site can keep using its expired feed (its copy of the center's data) in an emergency. Two site administrators must
	// approve this emergency extension. Use a value from 3600 (one hour) to 7776000 (90 days), or 0 (the default) to allow no emergency
	// extension.
	EmergencyExtension Patch[int64] `json:"emergency_extension,omitzero"`
	// Security settings for the profile's sites, keyed by the setting's name. At those sites, these values replace the values of the center
	// (your main cluster).
	Settings Patch[map[string]string] `json:"settings,omitzero"`
	// Set to true to confirm a change that removes many people: 20 or more from all sites together, or more than half of the people at one
	// site.
	DropPeople bool `json:"drop_people,omitzero"`
}

// SiteSelection holds the roles, groups and clients that decide which accounts and applications are copied to a site.
type SiteSelection struct {
	Roles       []string `json:"roles"`
	Groups      []string `json:"groups"`
	Clients     []string `json:"clients"`
	AdminGroups []string `json:"admin_groups"`
}

// SiteProfile is a set of settings that several sites share. The profile selects the users and applications that the center sends to those
// sites.
type SiteProfile struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	Description string `json:"description"`
	SiteSelection
	AllRoles    bool  `json:"all_roles"`
	NoPasswords bool  `json:"no_passwords"`
	MaxAge      int64 `json:"max_age"` // How many seconds a feed (the site's copy of the center's data) is valid.
	// The maximum number of seconds by which an extension code can delay the expiry of a feed.
	MaxExtension int64 `json:"max_extension"`
	// How many seconds a site can keep using its expired feed (its copy of the center's data) in an emergency. Two site administrators must
	// approve this emergency extension.
	EmergencyExtension int64 `json:"emergency_extension"`
	// Security settings for the profile's sites, keyed by the setting's name. At those sites, these values replace the values of the center
	// (your main cluster).
	Settings  map[string]string `json:"settings"`
	SiteCount int               `json:"site_count"` // How many sites use the profile, not counting retired sites.
	CreatedAt time.Time         `json:"created_at"`
	UpdatedAt time.Time         `json:"updated_at"`
}

// SiteProfiles are all site profiles.
type SiteProfiles struct {
	Profiles []SiteProfile `json:"profiles"` // The profiles, sorted by name.
}

// The reasons for which a site needs attention, the most urgent first.
const (
	AttentionPaused               = "paused"                // the center was restored
	AttentionExpired              = "expired"               // its feed has expired
	AttentionUnconfirmed          = "unconfirmed"           // the feed that it confirmed has expired, and no report confirms a later one
	AttentionAuditFork            = "audit_fork"            // its audit log contradicts earlier reports
	AttentionEnding               = "ending"                // half of its feed's time is over
	AttentionNoFeed               = "no_feed"               // no feed was made for it yet
	AttentionDisabledApplications = "disabled_applications" // it lacks a variable, or cannot enforce a restriction
	AttentionMissingSecrets       = "missing_secrets"       // applications wait for a secret there
	AttentionURLDiffers           = "url_differs"           // it reports another public URL than the center has for it
	AttentionAuditGap             = "audit_gap"             // entries of its audit log are missing
	AttentionOlderRelease         = "older_release"         // it ignores the center's security settings
)

// SiteSummary holds the total number of sites, and the number of sites that need attention. Retired sites are not counted.
type SiteSummary struct {
	Sites         int `json:"sites"`          // The number of sites.
	NeedAttention int `json:"need_attention"` // How many sites need attention for at least one reason.
	// For each reason, how many sites need attention. The most urgent reason comes first. A reason is left out if it applies to no site.
	Reasons []AttentionCount `json:"reasons"`
}

// AttentionCount is the number of sites that need attention for the same reason.
type AttentionCount struct {
	// Why the sites need attention. The possible values are the same as in a site's field `attention`.
	Reason string `json:"reason"`
	Sites  int    `json:"sites"` // The number of sites that need attention for this reason.
}

// SiteSettingDifference is a security setting that is stricter at a site than the center requires.
type SiteSettingDifference struct {
	Name     string `json:"name"`
	Required string `json:"required"` // The value that the center requires.
	AtSite   string `json:"at_site"`  // The value at the site, according to the site's last report.
}

// SiteLoss is one way in which a change would remove or restrict access at sites, such as removing an application. The user accounts that
// would be removed are reported separately.
type SiteLoss struct {
	Text  string   `json:"text"`  // A sentence that describes the loss, such as "The application wiki is removed."
	Count int      `json:"count"` // The number of affected sites.
	Sites []string `json:"sites"` // The names of the first 20 affected sites.
}
