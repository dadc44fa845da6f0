package api

import "time"

// Configuration describes how a cluster is set up. Each entry describes a whole resource, so a field that you leave out is reset to its
// default. Secrets, the keys of directories, and the fields `is_active` and `enabled` are exceptions: they keep their values. If a whole
// list is absent, resources of that kind are not changed.
type Configuration struct {
	// The cluster's settings, by name. A setting that is left out stays as it is, and null restores the default.
	Settings map[string]*string `json:"settings,omitzero"`
	// The mail server, the backup schedule and the trusted authorities are like settings: left out they stay, and null removes them.
	InfrastructureChange
	// The scopes, identified by their name.
	Scopes []PatchScopeRequest `json:"scopes,omitzero"`
	// The roles, identified by their name.
	Roles []RoleSpec `json:"roles,omitzero"`
	// Identity providers, identified by their name.
	Providers []ProviderRequest `json:"providers,omitzero"`
	// The groups, identified by their name. Their members are not part of a configuration.
	Groups []GroupSpec `json:"groups,omitzero"`
	// The clients, identified by their client_id.
	Clients []ClientSpec `json:"clients,omitzero"`
	// Site profiles, identified by their name.
	SiteProfiles []SiteProfileSpec `json:"site_profiles,omitzero"`
	// The sites, identified by their name. To add a site, give its entry the field `request`. A site that is missing from this list is never
	// retired, even with `prune`.
	Sites []SiteSpec `json:"sites,omitzero"`
	// The webhooks, identified by their url.
	Webhooks []WebhookSpec `json:"webhooks,omitzero"`
	// Logos and colors of Keystone's pages, identified by their client_id.
	Looks []LookSpec `json:"looks,omitzero"`
}

// LookSpec is a logo and color in a configuration.
type LookSpec struct {
	// The application whose users see this look. If it is absent, this is the organization's default logo.
	ClientID string `json:"client_id,omitzero"`
	LookRequest
}

// WebhookSpec is a webhook in a configuration.
type WebhookSpec struct {
	WebhookSettings
	// The key that signs the webhook's requests: whsec_ followed by 24 to 64 random bytes in Base64.
	Secret string `json:"secret,omitzero"`
}

// ApplyRequest makes the cluster match a configuration.
type ApplyRequest struct {
	// The desired configuration.
	Configuration Configuration `json:"configuration"`
	// Whether to only check the configuration, and report what would change.
	DryRun bool `json:"dry_run,omitzero"`
	// Whether to delete resources that are missing from the configuration's lists. Keystone never deletes built-in resources, or resources
	// that are managed by a directory or an import.
	Prune bool `json:"prune,omitzero"`
}

// What applying a configuration does to a resource.
const (
	ActionCreate = "create"
	ActionUpdate = "update"
	ActionDelete = "delete"
)

// Applied lists the changes that Keystone made to match a configuration. After a dry run, it lists the changes that Keystone would make.
// The list contains no secrets.
type Applied struct {
	// Whether this was a dry run, which changes nothing.
	DryRun bool `json:"dry_run"`
	// The changes, in the order in which they are made.
	Changes []AppliedChange `json:"changes"`
	// How many resources already match the configuration.
	Unchanged int `json:"unchanged"`
	// Remarks for people to read, such as why a resource was not deleted.
	Notes []string `json:"notes"`
	// The people who would lose access. Only in a dry run.
	Loss *AccessLoss `json:"access_loss,omitzero"`
}

// AppliedChange is the change of one resource.
type AppliedChange struct {
	// `create`, `update` or `delete`.
	Action string `json:"action"`
	// `settings`, `scope`, `role`, `group`, `provider`, `client`, `site_profile`, `site`, `webhook` or `look`.
	Kind string `json:"kind"`
	// The name of the resource. For a webhook, its title or its host. Empty for settings and for the organization's look.
	Name string `json:"name"`
	// The fields that an update changes.
	Members []ChangedMember `json:"members,omitzero"`
}

// ChangedMember is a field of a resource, or a setting, whose value changes.
type ChangedMember struct {
	Name string `json:"name"`
	// The old value, as JSON. Absent if the value is the default or a secret.
	From string `json:"from,omitzero"`
	// The new value, as JSON. Absent if the value is the default or a secret.
	To string `json:"to,omitzero"`
}

// AccessLoss counts the enabled accounts that would lose access through a change.
type AccessLoss struct {
	// How many people lose any kind of access: an application, a role, a scope, a group, an identity provider, a site, an API key or the
	// ability to sign in.
	People int `json:"people"`
	// For each application, by client_id, how many people can no longer use it.
	Applications map[string]int `json:"applications"`
	// How many people lose a role, a scope or a group.
	Rights int `json:"rights"`
	// How many people can no longer sign in with each identity provider, by name.
	Providers map[string]int `json:"providers"`
	// For each site, by name, how many people are removed from that site.
	Sites map[string]int `json:"sites,omitempty"`
	// For each site, by name, how many people keep their account there but lose roles, scopes or groups.
	SiteRights map[string]int `json:"site_rights,omitempty"`
	// The applications and other items that the change removes from sites. People are not listed here.
	SiteLosses []SiteLoss `json:"site_losses,omitzero"`
	// How many people can no longer sign in at all.
	SignIn int `json:"sign_in,omitzero"`
	// How many personal API keys stop working.
	APIKeys int `json:"api_keys,omitzero"`
	// How many device passwords stop working.
	DevicePasswords int `json:"device_passwords,omitzero"`
	// How many people have no second factor and would have to set one up. The field `people` includes them only if they also lose access.
	SecondFactor int `json:"second_factor,omitzero"`
	// How many people are signed out of at least one browser or application. The field `people` includes them only if they also lose
	// access.
	SignedOut int `json:"signed_out,omitzero"`
	// The usernames of up to 20 people who are affected in any of these ways. Only for callers who may read users.
	Usernames []string `json:"usernames,omitzero"`
	// Whether the caller is among the affected people.
	AffectsCaller bool `json:"affects_caller,omitzero"`
	// How many of the resources named in the request could not be changed. The other numbers in the response do not include these
	// resources.
	Refused int `json:"refused,omitzero"`
	// The access that people lose when the grace period for setting up a second factor ends. This applies if the change sets or shortens
	// that period.
	AfterGracePeriod *GracePeriodLoss `json:"after_grace_period,omitzero"`
	// Whether there were too many people to check them all. The numbers are then lower bounds.
	Partial bool `json:"partial"`
}

// GracePeriodLoss counts the people who will lose access when the grace period for second factors ends. They keep their access if they set
// up a second factor and sign in with that factor before the period ends.
type GracePeriodLoss struct {
	// When the grace period ends.
	At time.Time `json:"at"`
	// How many people have no second factor yet.
	SecondFactor int `json:"second_factor"`
	// How many personal API keys stop working.
	APIKeys int `json:"api_keys"`
	// How many device passwords stop working.
	DevicePasswords int `json:"device_passwords,omitzero"`
	// The usernames of up to 20 of these people. Only for callers who may read users.
	Usernames []string `json:"usernames,omitzero"`
}
