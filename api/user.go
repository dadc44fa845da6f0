package api

import "time"

// RegisterRequest creates an account for the caller. The request can't ask for any permissions.
type RegisterRequest struct {
	Username string `json:"username"` // Up to 50 characters: letters from one alphabet, digits, dots, underscores, hyphens and apostrophes.
	// The email address. It is required only if Keystone is configured to confirm the addresses of people who register.
	Email    string `json:"email,omitzero"`
	Password string `json:"password"`
	ProfileChange
}

// CreateUserRequest creates an account with roles.
type CreateUserRequest struct {
	Username string `json:"username"`          // The name used to sign in. It may be the user's own email address.
	Email    string `json:"email,omitzero"`    // The email address. Leave it out if the user has none.
	Password string `json:"password,omitzero"` // The user's password. Required unless without_password is set.
	ProfileChange
	// The names of the user's roles. The default is the role that newly registered users get.
	Roles  []string `json:"roles,omitzero"`
	Groups []string `json:"groups,omitzero"` // The names of the groups that the user joins.
	// The name of the organization that the account belongs to. The user is then an outsider.
	Organization string `json:"organization,omitzero"`
	IsVerified   bool   `json:"is_verified,omitzero"` // Whether the email address is already verified.
	// Set to true to create the account without a password. Nobody can sign in to the account yet, so invite the user afterward with a
	// setup link.
	WithoutPassword bool `json:"without_password,omitzero"`
	// Set to true to make the password temporary. The person must then choose a new password on the sign-in page.
	MustChangePassword bool `json:"must_change_password,omitzero"`
	// When the account stops working. If this field is absent, the account does not expire.
	ExpiresAt *time.Time `json:"expires_at,omitzero"`
	// Set to true to create a robot: an account that has only API keys, each for one API. It has no email address or
	// password, is an outsider, and does not get the default role. This can't change later.
	IsRobot bool `json:"is_robot,omitzero"`
	// Set to true for an account of a load test. Its sign-ins and tokens are left out of the analytics, but not out of the audit log. This
	// requires the scope admin:cluster and a username that begins with "bench-". Renaming the account makes it an ordinary one.
	LoadTest bool `json:"load_test,omitzero"`
	// Why the change is made, in at most 300 characters. The audit log keeps this text, even after the user is deleted.
	Reason string `json:"reason,omitzero"`
}

// User is a person's account. It never includes a password or a password hash.
type User struct {
	ID       string `json:"id"`
	Username string `json:"username"`
	Email    string `json:"email"` // The user's email address. Empty if the user has none.
	// The new email address that the person has entered but not verified yet.
	PendingEmail string `json:"pending_email,omitzero"`
	Profile
	FullName    string     `json:"full_name"`
	IsActive    bool       `json:"is_active"`
	IsVerified  bool       `json:"is_verified"`
	IsSuperuser bool       `json:"is_superuser"`
	Roles       []string   `json:"roles"`      // The names of the roles that were assigned directly to the user.
	Scopes      []string   `json:"scopes"`     // The names of the scopes that the person has through all roles.
	LastLogin   *time.Time `json:"last_login"` // When the person last signed in. Null if they never did.
	CreatedAt   time.Time  `json:"created_at"`
	UpdatedAt   time.Time  `json:"updated_at"`
	// When the person last used any credential: signed in, refreshed a token, or used an API key or a device password. It is exact to
	// within an hour. Absent if no use is recorded.
	LastUsed *time.Time `json:"last_used,omitzero"`
	// The user's identifier in the system that they were imported from. Only set if that identifier is not a UUID.
	ExternalID  string     `json:"external_id,omitempty"`
	LockedUntil *time.Time `json:"locked_until,omitzero"` // When the lock ends. Only set while the account is locked.
	// The system that decides whether the person still belongs to your organization: "local" for Keystone, "ldap:NAME"
	// for an LDAP directory, or "provider:NAME" for an OpenID or SAML provider.
	Owner string `json:"owner,omitempty"`
	// Only if the owner is an OpenID or SAML provider.
	Confirmation *Confirmation `json:"confirmation,omitzero"`
	// If this field is set, SCIM and imports can't enable the account again. The value is "disabled" or "locked_down" if an administrator
	// disabled or locked down the account. The value is "help_desk" if the help desk disabled the account, and "organization" if an
	// administrator of its organization did.
	Hold string `json:"hold,omitempty"`

	Groups []string `json:"groups"` // The names of the groups that the person is a direct member of.
	// The person's direct groups, and all groups in which those groups are nested.
	EffectiveGroups []string `json:"effective_groups"`
	EffectiveRoles  []string `json:"effective_roles"` // The person's direct roles, and the roles that they have through groups.
	// Who assigned each direct role and group, and when the assignment ends. Unlike the fields `roles` and `groups`, this field also lists
	// memberships that are not in effect.
	Memberships []Membership `json:"memberships,omitzero"`

	Posix // only in responses of the administration API

	NoPassword bool `json:"no_password,omitzero"` // True if Keystone has no password for the account.
	// Whether the person must choose a new password on the sign-in page.
	MustChangePassword bool `json:"must_change_password,omitzero"`
	// When the person must choose a new password, according to an import. Absent if there is no such date.
	PasswordExpiresAt time.Time `json:"password_expires_at,omitzero"`
	// When Keystone enables the account. Only set while an import has disabled it for a ban, or until a first day.
	DisabledUntil time.Time `json:"disabled_until,omitzero"`
	// When the account stops working. Absent if the account does not expire.
	ExpiresAt          *time.Time `json:"expires_at,omitzero"`
	SetupLinkExpiresAt *time.Time `json:"setup_link_expires_at,omitzero"` // When the invitation or reset link expires. Only set while the link is unused.
	// The state of an unsent email with an invitation or reset link: "queued" or "failed".
	SetupLinkDelivery string `json:"setup_link_delivery,omitzero"`

	// Whether the person can use only the applications that name one of their roles or groups, in `allowed_roles`, `allowed_groups` or
	// `admit`. By default, an account that is created with an invitation to groups is an outsider.
	IsOutsider bool `json:"is_outsider,omitzero"`
	IsRobot    bool `json:"is_robot,omitzero"` // Whether the account is a robot, which has only API keys.
	// The name of the organization that the account belongs to. Absent if there is none.
	Organization string `json:"organization,omitzero"`

	// Whether the person has set up a passkey, an authenticator app, or codes by email or SMS.
	HasSecondFactor bool `json:"has_second_factor,omitzero"`
	// True if the person has a valid invitation, has no password, and has never signed in.
	IsInvited      bool `json:"is_invited,omitzero"`
	SelfRegistered bool `json:"self_registered,omitzero"` // Whether the email address was entered at self-registration and has not been verified yet.
	// Whether the account was recovered from a thief, and nobody has confirmed or replaced its email address since.
	// Keystone sends no reset links to such an address.
	EmailInDoubt bool `json:"email_in_doubt,omitzero"`

	// Why the account is locked: "administrator" or "failed_sign_ins". Present only if the lock has no end date. In that case, the field
	// `locked_until` has a placeholder date in the year 9998.
	LockedBy string `json:"locked_by,omitzero"`
	// The reason why the help desk can't change this account, such as "is in the protected group Finance". Only in responses of the
	// administration API.
	ProtectedBecause string `json:"protected_because,omitzero"`

	// Only at a site: whether the account was copied from the center (your main cluster). You can change such an account only at the
	// center.
	Fed          bool `json:"fed,omitzero"`
	SitePassword bool `json:"site_password,omitzero"` // Whether the password was set at this site, and works only here.
	Blocked      bool `json:"blocked,omitzero"`       // Whether the person is blocked at this site.
	// Whether the person has no access, because the LDAP directory that owns the account has disabled them or no longer shows them.
	LeftDirectory bool `json:"left_directory,omitzero"`
	// Why the person has no access, such as `user_disabled`, `user_suspended` or `provider_withdrawn`. Absent if they have access.
	NoAccess string `json:"no_access,omitzero"`
	// What keeps the person from signing in now. Absent if nothing does. Only in responses of the administration API.
	Obstacle *Obstacle `json:"obstacle,omitzero"`
	// The sources in which the entry of a suspended person is missing or unreadable: `directory`, `provider`, `import` or `center`.
	// With `restore`, a restore to an earlier time has undone their loss of access.
	SuspendedBy []string `json:"suspended_by,omitzero"`
	// If a suspended person is back before this time, their API keys and device passwords work again.
	CredentialsKeptUntil time.Time `json:"credentials_kept_until,omitzero"`
	// Whether the person has no second factor yet, and needs a setup code from an administrator to add one. This applies at a site, and after a reset.
	NeedsSetupCode bool `json:"needs_setup_code,omitzero"`
	// Whether the person's password at a directory or identity provider was reported lost. Removing their last second factor then requires a setup code for the next one.
	PasswordLost bool `json:"password_lost,omitzero"`

	// The actions that the caller may take on this user, such as set_password. Only in responses of the administration API.
	AllowedActions []string `json:"allowed_actions,omitzero"`
}

// Session is one sign-in of a person.
type Session struct {
	ID           string    `json:"session_id"`
	IPAddress    string    `json:"ip_address"`
	UserAgent    string    `json:"user_agent"`
	CreatedAt    time.Time `json:"created_at"`
	LastActivity time.Time `json:"last_activity"`
	ExpiresAt    time.Time `json:"expires_at"`
	Current      bool      `json:"current"`              // Whether this is the session of the token in the request.
	Application  string    `json:"application,omitzero"` // The client_id of the application that the session belongs to.
	// Whether this is a browser's sign-in to Keystone itself, from which the person can open applications. Ending it also ends the sessions
	// of those applications, except for offline access. Only in the lists for administrators.
	Browser bool `json:"browser,omitzero"`
	// Whether that browser is on a shared computer. Offline access then ends with it too.
	SharedComputer bool `json:"shared_computer,omitzero"`
	// The name of the identity provider at which the person signed in. Absent if they used none.
	Provider string `json:"provider,omitzero"`
}

// Sessions is one page of a person's sessions, the newest first.
type Sessions struct {
	Sessions []Session `json:"sessions"`
	Page
}

// UserSession is a session together with its user.
type UserSession struct {
	Session
	UserID   string `json:"user_id"`
	Username string `json:"username"`
	ClientID string `json:"client_id"` // The application that the session belongs to. Empty if there is none.
	// Whether the caller may end this session.
	MayEnd bool `json:"may_end,omitzero"`
}

// UserSessions is one page of the sessions of all users, newest first.
type UserSessions struct {
	Sessions []UserSession `json:"sessions"`
	Next     string        `json:"next,omitzero"` // To get more sessions, send this value in the parameter `after`. Absent if there are no more.
}

// Page is the position of one page within a list.
type Page struct {
	Total   int `json:"total"`
	Number  int `json:"page"`
	PerPage int `json:"per_page"`
	Pages   int `json:"pages"`
	// The cursor for the next page, or null on the last page.
	NextCursor *string `json:"next_cursor"`
}

// SessionsEnded is the result of ending sessions, with the number of ended sessions.
type SessionsEnded struct {
	Message            string `json:"message"`
	SessionsTerminated int    `json:"sessions_terminated"`
	// The code that the user needs to set up a new second factor. Only in the response to a reset of second factors, if one is required.
	SetupCode *SetupCode `json:"setup_code,omitzero"`
	// The credentials that the user or client had created for other users or clients, if any. Only in the response to a lock-down.
	MadeForOthers *MadeCredentials `json:"made_for_others,omitzero"`
	// The RADIUS devices to which the person may still be connected. Only in the response to locking down or blocking a user.
	UnconfirmedDevices *[]UnconfirmedDevice `json:"unconfirmed_devices,omitempty"`
	// The applications that may keep their own sessions. Only in the response to a lock-down or a block.
	UnconfirmedApplications *[]UnconfirmedApplication `json:"unconfirmed_applications,omitempty"`
	// The number of browsers that were signed out, in addition to sessions_terminated. Only in the response to locking down, blocking or
	// signing out another user.
	BrowsersSignedOut int `json:"browsers_signed_out,omitzero"`
	// The API keys and device passwords that have ended for good. Only in the response to signing out another user.
	EndedKeys *[]Credential `json:"ended_keys,omitempty"`
	// The application certificates that can no longer be renewed. Only in the response to a lock-down.
	EndedRenewals *EndedRenewals `json:"ended_renewals,omitzero"`
}
