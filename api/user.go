package api

import "time"

// RegisterRequest creates an account for the caller. The request can't ask for any permissions.
type RegisterRequest struct {
	Username string `json:"username"`       // Up to 50 characters: letters from one alphabet, digits, dots, underscores, hyphens and apostrophes.
	Email    string `json:"email,omitzero"` // The email address. It is required only if registration needs a confirmed address.
	Password string `json:"password"`
	ProfileChange
}

// CreateUserRequest creates an account with roles.
type CreateUserRequest struct {
	Username string `json:"username"`
	Email    string `json:"email,omitzero"`    // The email address. Leave it out if the user has none.
	Password string `json:"password,omitzero"` // The user's password. Required unless without_password is set.
	ProfileChange
	// The names of the user's roles. The default is the role that newly registered users get.
	Roles      []string `json:"roles,omitzero"`
	Groups     []string `json:"groups,omitzero"`      // names
	IsVerified bool     `json:"is_verified,omitzero"` // Whether the email address is already verified.
	// Whether to create the account without a password, so that nobody can sign in to it yet. Invite the user afterward with a setup link.
	WithoutPassword bool `json:"without_password,omitzero"`
	// MustChangePassword makes the password temporary: the person has to choose another one on the sign-in page.
	MustChangePassword bool `json:"must_change_password,omitzero"`
	// ExpiresAt is when the account stops working. If this field is absent, the account does not expire.
	ExpiresAt *time.Time `json:"expires_at,omitzero"`
}

// User is a person's account. It never includes a password or a password hash.
type User struct {
	ID       string `json:"id"`
	Username string `json:"username"`
	Email    string `json:"email"` // empty if the user has none
	// PendingEmail is the address that the person asked for and has not verified yet.
	PendingEmail string `json:"pending_email,omitzero"`
	Profile
	FullName    string     `json:"full_name"`
	IsActive    bool       `json:"is_active"`
	IsVerified  bool       `json:"is_verified"`
	IsSuperuser bool       `json:"is_superuser"`
	Roles       []string   `json:"roles"`      // names
	Scopes      []string   `json:"scopes"`     // The names of the scopes that the person has through all roles.
	LastLogin   *time.Time `json:"last_login"` // When the person last signed in. Null if they never did.
	CreatedAt   time.Time  `json:"created_at"`
	UpdatedAt   time.Time  `json:"updated_at"`
	// The user's identifier in the system that they were imported from. Only set if that identifier is not a UUID.
	ExternalID  string     `json:"external_id,omitempty"`
	LockedUntil *time.Time `json:"locked_until,omitzero"` // When the lock ends. Only set while the account is locked.
	Owner       string     `json:"owner,omitempty"`       // Where the password is kept: local, or ldap:NAME for an LDAP provider.
	// The value is "disabled" or "locked_down" if an administrator disabled or locked down the account, and "help_desk" if the help desk
	// disabled it. SCIM and imports then cannot enable the account again.
	Hold string `json:"hold,omitempty"`

	Groups []string `json:"groups"` // The names of the groups that the person is a direct member of.
	// The person's direct groups, and all groups in which those groups are nested.
	EffectiveGroups []string `json:"effective_groups"`
	EffectiveRoles  []string `json:"effective_roles"` // The person's direct roles, and the roles that they have through groups.
	// Who assigned each direct role and group, and when the assignment ends. Unlike the fields `roles` and `groups`, this field also lists
	// memberships that are not in effect.
	Memberships []Membership `json:"memberships,omitzero"`

	Posix // only in responses of the administration API

	NoPassword         bool `json:"no_password,omitzero"`          // Keystone has no password for the account
	MustChangePassword bool `json:"must_change_password,omitzero"` // the person has to choose another password on the sign-in page
	// When the account stops working. Absent if the account does not expire.
	ExpiresAt          *time.Time `json:"expires_at,omitzero"`
	SetupLinkExpiresAt *time.Time `json:"setup_link_expires_at,omitzero"` // When the invitation or reset link expires. Only set while the link is unused.
	SetupLinkDelivery  string     `json:"setup_link_delivery,omitzero"`   // The value is "queued" or "failed" if the email with the invitation or reset link has not been sent.

	HasSecondFactor bool `json:"has_second_factor,omitzero"` // the person has set up a passkey, an authenticator app, or codes by email or SMS
	IsInvited       bool `json:"is_invited,omitzero"`        // the person has never signed in, has no password, and has an invitation that still works
	SelfRegistered  bool `json:"self_registered,omitzero"`   // Whether the email address was entered at self-registration and has not been verified yet.

	// Why the account is locked: administrator or failed_sign_ins. Only set if the lock has no end date. In that case, locked_until has a
	// placeholder date in the year 9998.
	LockedBy string `json:"locked_by,omitzero"`
	// The reason why the help desk can't change this account, such as "is in the protected group Finance". Only in responses of the
	// administration API.
	ProtectedBecause string `json:"protected_because,omitzero"`

	Fed          bool `json:"fed,omitzero"`           // Whether the account comes from the center of this site, and can only be changed there.
	SitePassword bool `json:"site_password,omitzero"` // Whether the password was set at this site, and works only here.
	Blocked      bool `json:"blocked,omitzero"`       // Whether the person is blocked at this site.
	// Whether the person has no second factor yet, and needs a setup code from an administrator to add one. This applies only at a site.
	NeedsSetupCode bool `json:"needs_setup_code,omitzero"`

	// The actions that the caller may take on this user, such as set_password. Only in responses of the administration API.
	AllowedActions []string `json:"allowed_actions,omitzero"`
}

// Session is one login of a person.
type Session struct {
	ID           string    `json:"session_id"`
	IPAddress    string    `json:"ip_address"`
	UserAgent    string    `json:"user_agent"`
	CreatedAt    time.Time `json:"created_at"`
	LastActivity time.Time `json:"last_activity"`
	ExpiresAt    time.Time `json:"expires_at"`
	Current      bool      `json:"current"`              // Whether this is the session of the token in the request.
	Application  string    `json:"application,omitzero"` // The client_id of the application that the session belongs to.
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
	// The caller may end this session.
	MayEnd bool `json:"may_end,omitzero"`
}

// UserSessions is one page of the sessions of all users, newest first.
type UserSessions struct {
	Sessions []UserSession `json:"sessions"`
	Next     string        `json:"next,omitzero"` // To get more sessions, send this value in the parameter `after`. Absent if there are no more.
}

// Page says which page of a list a response contains.
type Page struct {
	Total   int `json:"total"`
	Number  int `json:"page"`
	PerPage int `json:"per_page"`
	Pages   int `json:"pages"`
	// The cursor for the next page, or null on the last page.
	NextCursor *string `json:"next_cursor"`
}

// SessionsEnded says how many sessions were ended.
type SessionsEnded struct {
	Message            string `json:"message"`
	SessionsTerminated int    `json:"sessions_terminated"`
	// The credentials that the user or client had created for others, if any. Only in the response to a lock-down.
	MadeForOthers *MadeCredentials `json:"made_for_others,omitzero"`
	// UnconfirmedDevices is only in the answer to a lock-down or a block. It lists the RADIUS devices to which the person may still be
	// connected.
	UnconfirmedDevices *[]UnconfirmedDevice `json:"unconfirmed_devices,omitempty"`
}
