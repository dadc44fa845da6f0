package api

import "time"

// What an import does with a row whose username, e-mail address or client_id belongs to another row already.
const (
	ConflictSkip   = "skip"   // leave the row out and say so
	ConflictRename = "rename" // give the row a name of its own and say so
	ConflictFail   = "fail"   // refuse the whole batch, of which nothing is kept
)

// ImportRequest is a batch of rows from another system. Each row replaces any existing resource with the same ID. To refer to a role or
// scope, use its name, because its ID may be different in this cluster. Keystone saves the rows together with the import's progress.
type ImportRequest struct {
	// The name of the import. Keystone stores the import's cursor (its position in the source) under this name.
	Source string `json:"source"`
	// The value of `cursor` that you sent with the previous batch. Empty for the first batch. Keystone refuses the batch if it has stored a
	// different cursor, for example because the same import is also running elsewhere.
	After  string `json:"after"`
	Cursor string `json:"cursor"` // The import's position after this batch. Keystone stores this cursor together with the rows.
	// What to do with a row whose name is already in use. "skip" leaves the row out. "rename" imports the row under another name. "fail"
	// refuses the whole batch.
	OnConflict string `json:"on_conflict"`
	// Set to true to report the changes without making them. A dry run ignores the cursor. Because nothing is saved, a batch can't refer to
	// rows that you sent only in an earlier dry run.
	DryRun bool `json:"dry_run,omitempty"`
	// Whether to ignore the rate limit fields of the imported clients. Existing clients then keep their limits, and new clients get no
	// limits of their own.
	IgnoreRateLimits bool `json:"ignore_rate_limits,omitempty"`
	// Set to true to give users only the roles in their rows, whatever KEYSTONE_IMPORT_DEFAULT_ROLE says. The names of their
	// groups are then full names, also for an organization's people.
	ExactRoles bool `json:"exact_roles,omitempty"`
	// Whether users and groups may join the protected roles and groups that their rows name, such as those of administrators. If not, such a
	// row is refused. The default is false with `partial`, and true without it. Without `partial`, users may always join the roles and groups
	// that this import created.
	Administrators *bool `json:"administrators,omitzero"`
	// Set to true to get the field `sign_ins` in the response.
	CountSignIns bool `json:"count_sign_ins,omitempty"`
	// Set this field if you import only some of the users or only some of their fields, for example from a CSV file.
	Partial *ImportPartial `json:"partial,omitempty"`
	// Which of the user fields `phone`, `locale` and `attributes.NAME` the source has. The others keep their values. Without this list,
	// the source has all of them.
	ProfileFields []string `json:"profile_fields,omitzero"`

	Scopes   []ImportScope   `json:"scopes,omitempty"` // The scopes to import.
	Roles    []ImportRole    `json:"roles,omitempty"`  // The roles to import.
	Groups   []ImportGroup   `json:"groups,omitempty"` // The groups to import.
	Users    []ImportUser    `json:"users,omitempty"`
	Clients  []ImportClient  `json:"clients,omitempty"`
	APIKeys  []ImportAPIKey  `json:"api_keys,omitempty"` // The API keys to import. Their owners must exist.
	Sessions []ImportSession `json:"sessions,omitempty"`
	Deleted  []ImportDeleted `json:"deleted,omitempty"`
	// Set to true if the API keys in `deleted` must never be imported, even those that Keystone has not seen yet.
	KeysEndForGood bool `json:"keys_end_for_good,omitempty"`

	// The scopes, roles and groups whose rows are gone. They lose the scopes, roles and parents that this import gave
	// them, until a row with the same ID or name arrives. Their holders lose them through their own rows.
	// An API key in this list doesn't work until its row arrives again, and ends after 30 days.
	Paused []ImportDeleted `json:"paused,omitempty"`
	// The scopes, roles, groups, users and clients that you have written from Keystone into the source. They belong to
	// this import from now on, unless another import has them, and their next rows count as changed.
	Exported []ImportDeleted `json:"exported,omitempty"`

	// Linux names, UIDs and GIDs that users and groups used to have in the other system. Keystone never assigns these values to anybody
	// else.
	FormerPosix []ImportFormerPosix `json:"former_posix,omitempty"`

	// Users whose rows you have found to be invalid. These rows are neither imported nor counted. If this import created such a user
	// earlier, the user loses the access that the row takes away, such as a role or the old password, and gains none.
	RefusedUsers []ImportUser `json:"refused_users,omitempty"`
	// The IDs of users whose rows are so damaged that you can't tell what access they have. If this import created such a user, Keystone
	// suspends the user until you send a valid row.
	BlockedUsers []string `json:"blocked_users,omitempty"`
	// The same as `blocked_users`, for clients, which are disabled.
	BlockedClients []string `json:"blocked_clients,omitempty"`
	// How many users the import may suspend because of unreadable rows. With 0, the limit is 10% of up to 1,000 imported users, 5% of more
	// than 2,000, and at least 3. If a batch exceeds the limit, Keystone suspends none of its users, and counts them in `at_brake`.
	MostSuspended int `json:"most_suspended,omitempty"`
	// How many users all batches of this run would suspend, as dry runs have shown. If that exceeds the limit, no batch suspends anybody.
	ExpectedSuspensions int `json:"expected_suspensions,omitempty"`

	// Set to true if the source may have forgotten who has a second factor. Users whom you sent with `has_second_factor` earlier then
	// still count as having one.
	KeepFactorOwners bool `json:"keep_factor_owners,omitempty"`
	// Changes the field `strict_factors` of the import's progress.
	StrictFactors *bool `json:"strict_factors,omitzero"`

	// Set to true if you doubt the source. Its users, clients, roles and groups then lose the access that their rows take away, and gain
	// none. New ones are left out, and so are sessions. Send the rows again when the doubt has ended.
	WithholdGains bool `json:"withhold_gains,omitempty"`
	// With `withhold_gains`, set to true if the source's passwords are beyond doubt. A new password then replaces one that works, if the
	// username and email address are unchanged.
	TrustPasswords bool `json:"trust_passwords,omitempty"`
	// Set to true if you can read only parts of the rows. Replaced passwords and client secrets then stop working. Longer locks apply,
	// and so do new demands for a second factor or a password change. All other changes are left out.
	// With `trust_passwords`, a new password works if the username or the email address is unchanged.
	OnlyCredentials bool `json:"only_credentials,omitempty"`
	// Set to true if you can't read `password_changed_at` for any user. A changed password then replaces one that you imported with a date.
	UndatedPasswords bool `json:"undated_passwords,omitempty"`
	// Set to true to suspend the disabled users in `blocked_users` too. A sync then keeps them while their rows are missing.
	SuspendDisabled bool `json:"suspend_disabled,omitempty"`
	// Set to true if the rows of `blocked_users` are gone. That also suspends users whom an administrator enabled despite an unreadable row.
	RowsMissing bool `json:"rows_missing,omitempty"`
	// With `rows_missing`: set to true if you will delete these users or clients unless their rows return. Keystone remembers that in
	// `awaiting_deletion`, and keeps the clients' API keys meanwhile. It deletes such a user or client if another row of this import
	// needs the username or client ID.
	DeletesLater bool `json:"deletes_later,omitempty"`
	// Changes the field `sync` of the import's progress.
	Sync *ImportSync `json:"sync,omitzero"`
	// Changes the field `confirmed_copy` of the import's progress.
	ConfirmedCopy string `json:"confirmed_copy,omitempty"`
	// Changes the field `restrictions` of the import's progress.
	Restrictions *string `json:"restrictions,omitzero"`
}

// ImportSync is what `keystone import sync` last reported about itself.
type ImportSync struct {
	// "running", "failed" or "stopped". A running sync counts as failed if it sends no batch for ten minutes.
	State string `json:"state"`
	// Why the sync holds changes back: "restriction", "unconfirmed_copy", "unreadable", "empty_table" or "mass_deletion".
	Doubts []string `json:"doubts,omitempty"`
}

// ImportScope is a scope to import into Keystone.
type ImportScope struct {
	ID          string    `json:"id"`
	Name        string    `json:"name"`
	Description string    `json:"description,omitempty"`
	Resource    string    `json:"resource,omitempty"`
	Action      string    `json:"action,omitempty"`
	CreatedAt   time.Time `json:"created_at,omitzero"`
	UpdatedAt   time.Time `json:"updated_at,omitzero"`
}

// ImportRole is a role to import into Keystone.
type ImportRole struct {
	ID          string    `json:"id"`
	Name        string    `json:"name"`
	Description string    `json:"description,omitempty"`
	Scopes      []string  `json:"scopes,omitempty"` // The names of the role's scopes.
	CreatedAt   time.Time `json:"created_at,omitzero"`
	UpdatedAt   time.Time `json:"updated_at,omitzero"`
	RoleDetails
}

// ImportUser is a user to import into Keystone.
type ImportUser struct {
	ID         string `json:"id"`
	ExternalID string `json:"external_id,omitempty"` // The user's identifier in the other system. Only needed if that identifier is not a UUID.
	Username   string `json:"username"`
	Email      string `json:"email"` // The user's email address. Empty if the user has none.
	// The password hash from the other system. If Keystone doesn't know the hash format, the user's password must be reset.
	// The value `!` says that the user has no password, and removes the password that an earlier import brought.
	PasswordHash string `json:"password_hash"`
	ProfileChange
	Active            bool      `json:"is_active"`
	Verified          bool      `json:"is_verified"`
	Superuser         bool      `json:"is_superuser"`
	Roles             []string  `json:"roles,omitempty"` // The names of the user's roles.
	LockedUntil       time.Time `json:"locked_until,omitzero"`
	LastLogin         time.Time `json:"last_login,omitzero"`
	PasswordChangedAt time.Time `json:"password_changed_at,omitzero"`
	CreatedAt         time.Time `json:"created_at,omitzero"`
	UpdatedAt         time.Time `json:"updated_at,omitzero"`
	// The user's authenticator apps, at most five. If the field is absent, existing apps stay. An empty list removes the apps that this
	// import added.
	Apps []ImportApp `json:"authenticator_apps,omitzero"`
	// The user's accounts at other identity providers, at most ten. If the field is absent, accounts that are already linked stay linked. An
	// empty list unlinks the accounts that this import added.
	Identities []ImportIdentity `json:"linked_identities,omitzero"`
	// The user's second factors other than authenticator apps. If this field is absent, the user keeps the existing factors. An empty list
	// removes the factors that this import added.
	Factors []ImportFactor `json:"second_factors,omitzero"`
	// The names of the groups that the user is a direct member of. A later import applies only the additions to and removals from
	// the previous import's list. For an organization's person, "Sales" means the organization's group, and "group/Sales" means yours.
	Groups []string `json:"groups,omitzero"`
	// Who assigned each of the user's roles and groups, and when each assignment ends. A role or group that you don't list here counts as
	// assigned by the import, or by the identity provider if one manages the group.
	Memberships []ImportMembership `json:"memberships,omitzero"`
	// The user's SSH public keys in the other system. The import does not remove keys that were added in Keystone.
	SSHKeys []ImportSSHKey `json:"ssh_keys,omitempty"`
	// The fields whose values you could not read, and have replaced with values that keep the user out: "is_active", "locked_until" or
	// "expires_at". A user whom this import created earlier is suspended instead, and the row counts as refused.
	UnreadableFields []string `json:"unreadable_fields,omitempty"`
	// The names of the attributes whose values you could not read. A number or boolean claim from such an attribute has no value,
	// instead of its default.
	LostAttributes []string `json:"lost_attributes,omitempty"`
	// With `partial`: the columns that disable the user. See its field `status_columns`.
	DisabledBy []string `json:"disabled_by,omitempty"`
	// Whether the row has only null in the columns that can disable a user. It then does not enable a user whom an unnamed column disabled.
	NullStatus bool `json:"null_status,omitempty"`
	UserDetails
	Posix
}

// ImportIdentity is the account of a user at an identity provider.
type ImportIdentity struct {
	// The name of the identity provider in Keystone. If Keystone has exactly one provider of a type, you can instead send your old system's
	// name for that type, such as "google_oauth2".
	Provider string `json:"provider"`
	Subject  string `json:"subject"` // The user's ID at the provider. For Microsoft, this is the object ID (oid).
	// The account's name as the user sees it at the provider, such as an email address.
	Account string `json:"account,omitempty"`
	// Set to true for data from a Keystone export. Keystone then stores `subject` without converting it, and `provider` must be the
	// provider's exact name.
	Verbatim bool `json:"verbatim,omitempty"`
}

// ImportApp is an authenticator app (TOTP, RFC 6238) that a user has set up in another system. Its secret is stored encrypted.
type ImportApp struct {
	Secret string `json:"secret"`
	// The encoding of the secret: "base32" (the default), "hex" or "text". Keycloak uses "text".
	Encoding string `json:"encoding,omitempty"`
	// The type of the app. Only totp (the default) is supported. If the type is hotp, Keystone skips the app and adds a note to the result.
	Type      string `json:"type,omitempty"`
	Algorithm string `json:"algorithm,omitempty"` // SHA1 (the default), SHA256 or SHA512
	Digits    int64  `json:"digits,omitempty"`    // The number of digits in a code: 6 (the default) to 8.
	Period    int64  `json:"period,omitempty"`    // How many seconds each code is shown: 15 to 120. The default is 30.
	Name      string `json:"name,omitempty"`      // The name that the user gave the app.
}

// ExportedApp is the authenticator app of a user, with its secret in plain text.
type ExportedApp struct {
	UserID string `json:"user_id"`
	ImportApp
	// Whether the secret cannot be decrypted, because the cluster was restored with a different cluster secret.
	Lost bool `json:"lost,omitempty"`
}

// ImportClient is a service client to import into Keystone.
type ImportClient struct {
	ID              string    `json:"id"`
	ClientID        string    `json:"client_id"`
	SecretHash      string    `json:"client_secret_hash"`
	Name            string    `json:"name"`
	Description     string    `json:"description,omitempty"`
	Type            string    `json:"client_type"`
	Active          bool      `json:"is_active"`
	Trusted         bool      `json:"is_trusted"`
	Scopes          []string  `json:"scopes,omitempty"` // The names of the client's scopes.
	AccessLifetime  int64     `json:"access_token_lifetime,omitempty"`
	RefreshLifetime int64     `json:"refresh_token_lifetime,omitempty"`
	RatePerMinute   int64     `json:"rate_limit_per_minute,omitempty"`
	RatePerHour     int64     `json:"rate_limit_per_hour,omitempty"`
	AllowedIPs      []string  `json:"allowed_ips,omitempty"`
	ContactEmail    string    `json:"contact_email,omitempty"`
	WebsiteURL      string    `json:"website_url,omitempty"`
	WebhookURL      string    `json:"webhook_url,omitempty"`
	LastUsed        time.Time `json:"last_used,omitzero"`
	TotalRequests   int64     `json:"total_requests,omitempty"`
	CreatedAt       time.Time `json:"created_at,omitzero"`
	UpdatedAt       time.Time `json:"updated_at,omitzero"`
	SignIn
	ClientDetails
}

// ImportSession is a valid refresh token from your previous system. Keystone creates a session when the token is first used. The token
// works only if you have configured Keystone to accept tokens from the previous system.
type ImportSession struct {
	ID        string    `json:"id"`
	UserID    string    `json:"user_id"`
	TokenHash string    `json:"token_hash"` // The Argon2id hash of the whole token.
	IssuedAt  time.Time `json:"issued_at"`
	ExpiresAt time.Time `json:"expires_at"`
	IP        string    `json:"client_ip,omitempty"`
	UserAgent string    `json:"user_agent,omitempty"`
}

// ImportDeleted is a row that was deleted in the other system.
type ImportDeleted struct {
	Kind string `json:"kind"` // The kind of resource: "scope", "role", "group", "user", "client", "api_key" or "session".
	ID   string `json:"id"`
}

// What came of a row.
const (
	ImportCreated   = "created"
	ImportUpdated   = "updated"
	ImportUnchanged = "unchanged"
	ImportDeletion  = "deleted"
	ImportRefused   = "refused"
	ImportKept      = "kept" // only in notes: it is there, but not as it came
)

// ImportResponse is the result of importing a batch.
type ImportResponse struct {
	Cursor    string `json:"cursor"`
	Created   int    `json:"created"` // How many rows were imported as new resources.
	Updated   int    `json:"updated"`
	Unchanged int    `json:"unchanged"`
	Deleted   int    `json:"deleted"`
	Refused   int    `json:"refused"`
	RefusalEffects
	// How many of the batch's users can sign in after it ("admitted"), and how many can't for each reason, such as "user_disabled" or
	// "no_first_factor". Present if the request has `count_sign_ins`.
	SignIns map[string]int `json:"sign_ins,omitzero"`
	// In a dry run, how many existing users, roles and clients would gain or lose access in each way, such as "loses_sign_in".
	AccessChanges map[string]int `json:"access_changes,omitzero"`
	// How many existing users have joined, changed or left an organization.
	Moved int `json:"moved,omitzero"`
	// The names of the organizations that the batch has created, by ID.
	NewOrganizations map[string]string `json:"new_organizations,omitzero"`
	// With `partial`: the IDs in Keystone of the users whom this import created earlier, and who have a row in the batch.
	UserIDs []string `json:"user_ids,omitempty"`
	// With `partial`: the IDs, as you sent them, of the users who stay with the import of another file.
	UncoveredIDs []string `json:"uncovered_ids,omitempty"`
	// How many users in `lookup` each import has created, by its name. A user matches by ID, or by username together with email address or
	// password hash.
	Matches map[string]int `json:"matches,omitempty"`
	// With `partial`: another file's import that has a user with the username of a row, although nothing shows that they are one person.
	EarlierImport string `json:"earlier_import,omitempty"`
	// The IDs of the users whom you must send again after all other rows; see `may_postpone`.
	Postponed []string `json:"postponed,omitempty"`
	// One note for each row that Keystone refused, or had to adjust during the import.
	Notes []ImportNote `json:"notes,omitempty"`
}

// RefusalEffects counts what refused rows have done to the accounts that were imported earlier.
type RefusalEffects struct {
	Restricted int `json:"restricted,omitzero"` // How many refused rows took something away, such as a role or a password.
	Suspended  int `json:"suspended,omitzero"`  // How many users were suspended, because their rows can't be read.
	// How many users with unreadable rows still have access, because suspending them would exceed `most_suspended`.
	AtBrake int `json:"at_brake,omitzero"`
}

// Plus returns the sum of both counts.
func (e RefusalEffects) Plus(other RefusalEffects) RefusalEffects {
	return RefusalEffects{
		Restricted: e.Restricted + other.Restricted,
		Suspended:  e.Suspended + other.Suspended,
		AtBrake:    e.AtBrake + other.AtBrake,
	}
}

// ImportNote is the result of importing one row.
type ImportNote struct {
	Kind string `json:"kind"` // The kind of resource: "scope", "role", "group", "user", "client", "api_key" or "session".
	ID   string `json:"id"`
	// The result for the row: "created", "updated", "unchanged", "deleted", "refused" or "kept". The value "kept" means that Keystone
	// imported the row but had to adjust it.
	Outcome string `json:"outcome"`
	Field   string `json:"field,omitempty"` // The field of the row that the note is about.
	Reason  string `json:"reason"`
	// The cause of the note, for programs, such as "taken" or "unknown_role". Not every note has a rule.
	Rule string `json:"rule,omitempty"`
	// The row's username, client_id or name in the source. Only in the reports of `keystone import`, and with `rows_missing`.
	Name string `json:"name,omitempty"`
}

// ImportState is the progress of an import. Its counts cover all batches.
type ImportState struct {
	Source    string    `json:"source"`
	Cursor    string    `json:"cursor"`
	Created   int64     `json:"created"` // How many rows were imported as new resources.
	Updated   int64     `json:"updated"`
	Unchanged int64     `json:"unchanged"`
	Deleted   int64     `json:"deleted"`
	Refused   int64     `json:"refused"`
	StartedAt time.Time `json:"started_at"`
	UpdatedAt time.Time `json:"updated_at"`
	// How many users with unreadable rows still have access, because they are too many to suspend without a decision. The count stops at 1,000.
	AtBrake int `json:"at_brake,omitzero"`
	// Whether `keystone import` requires a setup code of users about whose second factors an old export can't tell. A reset keeps this choice.
	StrictFactors bool `json:"strict_factors,omitzero"`
	// The last report of a sync, if there is one.
	Sync *ImportSync `json:"sync,omitzero"`
	// Identifies the moved database that the operator has confirmed with `--latest-copy`. A reset keeps this choice.
	ConfirmedCopy string `json:"confirmed_copy,omitempty"`
	// What `keystone import` remembers of the source's columns, so that the next run notices a lost restriction. The format is not stable.
	Restrictions string `json:"restrictions,omitempty"`
}

// Imports are all imports, sorted by name.
type Imports struct {
	Imports []ImportState `json:"imports"`
}

// ImportedRows holds the IDs of the resources that came from one import. A later batch of the same import can delete these resources.
type ImportedRows struct {
	IDs  []string `json:"ids"`
	Next string   `json:"next,omitempty"` // To get the next page, send this value in the parameter `after`. Absent on the last page.
	// The `ids` that the import has suspended, paused or reported as missing since their last valid row. A user among
	// them may have been enabled by hand.
	InDoubt []string `json:"in_doubt,omitempty"`
	// The users in `ids` whom a batch has marked with `deletes_later` since their last valid row.
	AwaitingDeletion []string `json:"awaiting_deletion,omitempty"`
	// How long each user or client that was marked with `deletes_later` has been missing, by ID. One that has access again is left out.
	WaitedSeconds map[string]int64 `json:"waited_seconds,omitempty"`
}
