package api

import "time"

// SiteProfileSpec creates or changes a profile. Fields that are left out stay as they are, and null restores the default.
type SiteProfileSpec struct {
	// Name has 1 to 50 lower-case letters, digits, dots, hyphens and underscores.
	Name        Patch[string] `json:"name,omitzero"`
	Description Patch[string] `json:"description,omitzero"`
	// The accounts of users with one of these roles are copied to every site that uses the profile. The accounts of Keystone
	// administrators are never copied.
	Roles Patch[[]string] `json:"roles,omitzero"`
	// The accounts of these groups' members are copied to every site that uses the profile. The accounts of Keystone administrators are
	// never copied.
	Groups  Patch[[]string] `json:"groups,omitzero"`
	Clients Patch[[]string] `json:"clients,omitzero"` // The client_id of each application that is sent to the sites.
	// The groups whose members become administrators of a site. This field alone does not copy any account to a site. The members must
	// also be selected by the field `roles` or `groups`.
	AdminGroups Patch[[]string] `json:"admin_groups,omitzero"`
	// Whether to send all of each person's roles and groups. By default, the site gets only the roles and groups that are used to select
	// its people, or that one of its clients uses.
	AllRoles Patch[bool] `json:"all_roles,omitzero"`
	// NoPasswords sends no password hashes.
	NoPasswords Patch[bool] `json:"no_passwords,omitzero"`
	// How many seconds a feed is valid: one hour to 365 days. The default is 14 days.
	MaxAge Patch[int64] `json:"max_age,omitzero"`
	// The maximum number of seconds by which an extension code can extend a feed: 0, or one hour to 90 days. The default is 14 days.
	MaxExtension Patch[*int64] `json:"max_extension,omitzero"`
	// The maximum number of seconds by which two site administrators can extend an expired feed: 0, or one hour to 90 days. The default is 0.
	EmergencyExtension Patch[int64] `json:"emergency_extension,omitzero"`
	// Security settings, by name, that the sites get instead of the center's values.
	Settings Patch[map[string]string] `json:"settings,omitzero"`
	// Set to true to confirm a change that removes many people: 20 or more from all sites together, or more than half of the people at one
	// site.
	DropPeople bool `json:"drop_people,omitzero"`
}

// SiteSelection selects the user accounts and applications that are copied to a site.
type SiteSelection struct {
	Roles       []string `json:"roles"`
	Groups      []string `json:"groups"`
	Clients     []string `json:"clients"`
	AdminGroups []string `json:"admin_groups"`
}

// SiteProfile is a shared definition of the users and applications that the center sends to several sites.
type SiteProfile struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	Description string `json:"description"`
	SiteSelection
	AllRoles           bool              `json:"all_roles"`
	NoPasswords        bool              `json:"no_passwords"`
	MaxAge             int64             `json:"max_age"`             // seconds
	MaxExtension       int64             `json:"max_extension"`       // seconds
	EmergencyExtension int64             `json:"emergency_extension"` // seconds
	Settings           map[string]string `json:"settings"`            // Security settings that the sites get instead of the center's values.
	SiteCount          int               `json:"site_count"`          // How many sites use the profile, not counting retired sites.
	CreatedAt          time.Time         `json:"created_at"`
	UpdatedAt          time.Time         `json:"updated_at"`
}

// SiteProfiles are all profiles.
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
	AttentionAuditGap             = "audit_gap"             // entries of its audit log are missing
	AttentionOlderRelease         = "older_release"         // it ignores the center's security settings
)

// SiteSummary counts the sites that are not retired.
type SiteSummary struct {
	Sites         int `json:"sites"`
	NeedAttention int `json:"need_attention"` // How many sites need attention for at least one reason.
	// The number of sites for each reason, the most urgent first. A reason that applies to no site is left out.
	Reasons []AttentionCount `json:"reasons"`
}

// AttentionCount is how many sites need attention for one reason.
type AttentionCount struct {
	Reason string `json:"reason"` // The reason, with the same values as a site's attention field.
	Sites  int    `json:"sites"`
}

// SiteSettingDifference is a security setting that a site has made stricter.
type SiteSettingDifference struct {
	Name     string `json:"name"`
	Required string `json:"required"` // the value that the center sends
	AtSite   string `json:"at_site"`  // the value in the site's last report
}

// SiteLoss is an application or another item that a change removes from sites. It is never a person.
type SiteLoss struct {
	Text  string   `json:"text"`  // A sentence that describes the loss, such as "The application wiki is removed."
	Count int      `json:"count"` // The number of affected sites.
	Sites []string `json:"sites"` // The names of the first 20 affected sites.
}
