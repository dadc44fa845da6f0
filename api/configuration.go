package api

import "time"

// Configuration is the desired setup of a cluster. Each entry describes a whole resource, so omitted fields are reset to their defaults.
// The exceptions are secrets, `is_active`, `enabled` and links to an external directory, which keep their values. Keystone refuses an entry
// that would lift a limit by leaving it out: to lift `allowed_groups`, for example, send an empty list. If you leave out a whole list,
// Keystone does not change resources of that kind.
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
	// The organizations, identified by their name. The fields `admins`, `provider` and `disabled` keep their values if you leave them out.
	// The option `prune` never deletes an organization, or its groups, clients and provider.
	Organizations []OrganizationSpec `json:"organizations,omitzero"`
	// The groups, identified by their name. Their members are not part of a configuration.
	Groups []GroupSpec `json:"groups,omitzero"`
	// The clients, identified by their client_id.
	Clients []ClientSpec `json:"clients,omitzero"`
	// Site profiles, identified by their name.
	SiteProfiles []SiteProfileSpec `json:"site_profiles,omitzero"`
	// The sites, identified by their name. To add a site, run `keystone site request` at that site and put the output in the field
	// `request`. Leaving a site out of this list never retires the site, even with the option `prune`.
	Sites []SiteSpec `json:"sites,omitzero"`
	// The webhooks, identified by their url.
	Webhooks []WebhookSpec `json:"webhooks,omitzero"`
	// The logos and colors of Keystone's pages. Each entry is identified by the client_id of its application.
	Looks []LookSpec `json:"looks,omitzero"`
}

// LookSpec is the logo and color of Keystone's pages, as an entry in a configuration.
type LookSpec struct {
	// The application that this logo and color are for. Leave this field out to set your organization's default logo.
	ClientID string `json:"client_id,omitzero"`
	LookRequest
}

// WebhookSpec is a webhook, as an entry in a configuration.
type WebhookSpec struct {
	WebhookSettings
	// The key that signs the webhook's requests: whsec_ followed by 24 to 64 random bytes in Base64.
	Secret string `json:"secret,omitzero"`
}

// ApplyRequest changes the cluster to match a configuration.
type ApplyRequest struct {
	// The desired configuration.
	Configuration Configuration `json:"configuration"`
	// Set to true to check the configuration and report what would change. Keystone then changes nothing.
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

// Applied is the list of changes that Keystone made to match a configuration. A dry run lists the changes that Keystone would make. The
// list contains no secrets.
type Applied struct {
	// Whether this was a dry run, which changes nothing.
	DryRun bool `json:"dry_run"`
	// The changes, in the order in which they are made.
	Changes []AppliedChange `json:"changes"`
	// How many resources already match the configuration.
	Unchanged int `json:"unchanged"`
	// Remarks for people to read, such as why a resource was not deleted.
	Notes []string `json:"notes"`
	// A summary of the access that people would lose. Only in a dry run.
	Loss *AccessLoss `json:"access_loss,omitzero"`
}

// AppliedChange is a change to one resource.
type AppliedChange struct {
	// The change: `create`, `update` or `delete`.
	Action string `json:"action"`
	// The kind of resource: "settings", "scope", "role", "group", "provider", "organization", "client", "site_profile", "site", "webhook" or
	// "look" (the logo and color of Keystone's pages).
	Kind string `json:"kind"`
	// The name of the resource. For a webhook, the value is the webhook's title or host. Empty if the change is to the settings, or to the
	// organization's default logo and color.
	Name string `json:"name"`
	// The fields that change. Only for the action `update`.
	Members []ChangedMember `json:"members,omitzero"`
}

// ChangedMember is a field or setting whose value changes.
type ChangedMember struct {
	Name string `json:"name"`
	// The old value, as JSON. Absent if the value is the default or a secret.
	From string `json:"from,omitzero"`
	// The new value, as JSON. Absent if the value is the default or a secret.
	To string `json:"to,omitzero"`
}

// AccessLoss is a summary of the access that people would lose if you made a change. Only enabled accounts are counted.
type AccessLoss struct {
	// How many people lose any kind of access: an application, a role, a scope, a group, an identity provider, a site, an API key or the
	// ability to sign in.
	People int `json:"people"`
	// For each application, by client_id, how many people can no longer use it.
	Applications map[string]int `json:"applications"`
	// How many people lose a role, a scope or a group.
	Rights int `json:"rights"`
	// For each identity provider, by name, how many people can no longer sign in with that provider.
	Providers map[string]int `json:"providers"`
	// For each site, by name, how many people lose their account there.
	Sites map[string]int `json:"sites,omitempty"`
	// For each site, by name, how many people keep their account there but lose roles, scopes or groups.
	SiteRights map[string]int `json:"site_rights,omitempty"`
	// What else the change takes away from sites, such as an application that is removed or passwords that stop working. Lost accounts are
	// counted in `sites` instead.
	SiteLosses []SiteLoss `json:"site_losses,omitzero"`
	// How many people can no longer sign in at all.
	SignIn int `json:"sign_in,omitzero"`
	// How many of these people are only suspended, so that their API keys and device passwords return if you undo the change in time.
	Suspended int `json:"suspended,omitzero"`
	// How many of the device passwords work again if you undo the change within 30 days.
	SuspendedDevicePasswords int `json:"suspended_device_passwords,omitzero"`
	// How many of the API keys work again if you undo the change within 30 days.
	SuspendedAPIKeys int `json:"suspended_api_keys,omitzero"`
	// How many API keys of people, robots and services stop working, apart from those in `paused_robot_keys`.
	APIKeys int `json:"api_keys,omitzero"`
	// How many API keys of robots stop working only until you undo the change.
	PausedRobotKeys int `json:"paused_robot_keys,omitzero"`
	// How many robots lose an API, a role, a scope, a group or an API key. They don't count as `people`.
	Robots int `json:"robots,omitzero"`
	// How many device passwords stop working.
	DevicePasswords int `json:"device_passwords,omitzero"`
	// For each other type of credential, such as `password` or `passkey`, how many end. Disabled accounts count too.
	Credentials map[string]int `json:"credentials,omitempty"`
	// For each client, by client_id, what it loses itself, in words: its secret, a scope, or access to an application.
	Clients map[string][]string `json:"clients,omitempty"`
	// The losses in sentences. Absent if nobody loses anything.
	Sentences []string `json:"sentences,omitzero"`
	// Only in the preview for one user: a sentence on whether they could sign in afterward, if that changes.
	Afterward string `json:"afterward,omitzero"`
	// How many people would have to set up a second factor. This alone does not count toward the total in `people`.
	SecondFactor int `json:"second_factor,omitzero"`
	// How many people are signed out of at least one browser or application. This alone does not count toward the total in `people`.
	SignedOut int `json:"signed_out,omitzero"`
	// The usernames of up to 20 affected people and robots. Included only if the caller may read users.
	Usernames []string `json:"usernames,omitzero"`
	// Whether the caller is among the affected people.
	AffectsCaller bool `json:"affects_caller,omitzero"`
	// For each changed identity provider that Keystone could not ask about its people, by name, the reason. More people may lose access.
	Unchecked map[string]string `json:"unchecked,omitzero"`
	// Effects that the numbers don't show, such as who can still sign in without an identity provider. The dry run of a
	// configuration has them in its notes instead.
	Warnings []string `json:"warnings,omitzero"`
	// How many of the resources in `names` Keystone would refuse to change. Only in previews that send `names`. The other numbers assume
	// that these resources stay unchanged.
	Refused int `json:"refused,omitzero"`
	// The access that people will lose when the grace period for setting up a second factor ends. Present only if the change sets or
	// shortens that period.
	AfterGracePeriod *GracePeriodLoss `json:"after_grace_period,omitzero"`
	// Whether there were too many people to check them all. The numbers are then lower bounds.
	Partial bool `json:"partial"`
}

// GracePeriodLoss is the access that people will lose when the grace period for setting up a second factor ends. To keep their access,
// people must set up a second factor and use it to sign in during the grace period.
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
