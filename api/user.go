package api

import "time"

// RegisterRequest makes an account for whoever asks. It has no members that give rights.
type RegisterRequest struct {
	Username string `json:"username"`       // up to 50 letters of one script, digits and . _ - '
	Email    string `json:"email,omitzero"` // needed only where registration asks for a confirmed address
	Password string `json:"password"`
	ProfileChange
}

// CreateUserRequest makes an account with roles.
type CreateUserRequest struct {
	Username string `json:"username"`
	Email    string `json:"email,omitzero"`    // absent: the user has none
	Password string `json:"password,omitzero"` // needed unless without_password is set
	ProfileChange
	Roles      []string `json:"roles,omitzero"`       // names; absent: the role of those who register
	Groups     []string `json:"groups,omitzero"`      // names
	IsVerified bool     `json:"is_verified,omitzero"` // whether the e-mail address is confirmed already
	// WithoutPassword creates an account that nobody can sign in to yet. Invite its person with a setup link.
	WithoutPassword bool `json:"without_password,omitzero"`
	// MustChangePassword makes the password temporary: the person has to choose another one on the sign-in page.
	MustChangePassword bool `json:"must_change_password,omitzero"`
	// ExpiresAt is when the account stops working. Absent: never.
	ExpiresAt *time.Time `json:"expires_at,omitzero"`
}

// User is a person. It never holds a password or its hash.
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
	Scopes      []string   `json:"scopes"`     // names, through all roles
	LastLogin   *time.Time `json:"last_login"` // null before the first
	CreatedAt   time.Time  `json:"created_at"`
	UpdatedAt   time.Time  `json:"updated_at"`
	ExternalID  string     `json:"external_id,omitempty"` // the key of the user in the system that an import came from, where that is no UUID
	LockedUntil *time.Time `json:"locked_until,omitzero"` // only while too many wrong passwords keep the person out
	Owner       string     `json:"owner,omitempty"`       // who has the password: local, or ldap: and the name of a provider
	Hold        string     `json:"hold,omitempty"`        // disabled or locked_down if an administrator did that, or help_desk: SCIM and imports cannot undo it

	Groups          []string `json:"groups"`           // names of those that the person is a direct member of
	EffectiveGroups []string `json:"effective_groups"` // these, and the groups that they are inside
	EffectiveRoles  []string `json:"effective_roles"`  // the roles, and those held through groups
	// Who gave each direct role and group, and until when. It also lists those that do not count now, which roles and groups leave out.
	Memberships []Membership `json:"memberships,omitzero"`

	Posix // only in responses of the administration API

	NoPassword         bool       `json:"no_password,omitzero"`           // Keystone has no password for the account
	MustChangePassword bool       `json:"must_change_password,omitzero"`  // the person has to choose another password on the sign-in page
	ExpiresAt          *time.Time `json:"expires_at,omitzero"`            // when the account stops working; absent: never
	SetupLinkExpiresAt *time.Time `json:"setup_link_expires_at,omitzero"` // only while an invitation or a reset link is unused
	SetupLinkDelivery  string     `json:"setup_link_delivery,omitzero"`   // queued or failed, if the email with that link has not been sent

	HasSecondFactor bool `json:"has_second_factor,omitzero"` // the person has set up a passkey, an authenticator app, or codes by email or SMS
	IsInvited       bool `json:"is_invited,omitzero"`        // the person has never signed in, has no password, and has an invitation that still works
	SelfRegistered  bool `json:"self_registered,omitzero"`   // the person registered with this email address, and nobody has verified it

	// Only while the account is locked without an end: administrator, or failed_sign_ins. locked_until is then in the year 9998.
	LockedBy string `json:"locked_by,omitzero"`
	// Why the help desk can't act for the person, such as "is in the protected group Finance". Only in responses of the administration API.
	ProtectedBecause string `json:"protected_because,omitzero"`

	Fed            bool `json:"fed,omitzero"`              // at a site: the account comes from the center, and is changed there
	SitePassword   bool `json:"site_password,omitzero"`    // at a site: the password was set here, and works only here
	Blocked        bool `json:"blocked,omitzero"`          // at a site: the person is kept out here
	NeedsSetupCode bool `json:"needs_setup_code,omitzero"` // at a site: an administrator's code is needed to set up the first second factor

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
	Current      bool      `json:"current"`              // the one that the request's token belongs to
	Application  string    `json:"application,omitzero"` // the client_id that it was opened for
}

// Sessions is one page of a person's sessions, the newest first.
type Sessions struct {
	Sessions []Session `json:"sessions"`
	Page
}

// UserSession is a session with whose it is.
type UserSession struct {
	Session
	UserID   string `json:"user_id"`
	Username string `json:"username"`
	ClientID string `json:"client_id"` // the application that it was opened for; empty: none
	// The caller may end this session.
	MayEnd bool `json:"may_end,omitzero"`
}

// UserSessions is a part of the sessions of all users, the newest first.
type UserSessions struct {
	Sessions []UserSession `json:"sessions"`
	Next     string        `json:"next,omitzero"` // to be sent as after for more; absent: there are none
}

// Page says which part of a list an answer holds.
type Page struct {
	Total   int `json:"total"`
	Number  int `json:"page"`
	PerPage int `json:"per_page"`
	Pages   int `json:"pages"`
	// NextCursor continues the list where this page ends; null at its end.
	NextCursor *string `json:"next_cursor"`
}

// SessionsEnded says how many sessions were ended.
type SessionsEnded struct {
	Message            string `json:"message"`
	SessionsTerminated int    `json:"sessions_terminated"`
	// MadeForOthers is only in the answer to a lock-down, and only if the user or client had made credentials for others.
	MadeForOthers *MadeCredentials `json:"made_for_others,omitzero"`
	// UnconfirmedDevices is only in the answer to a lock-down or a block. It lists the RADIUS devices that may still have somebody connected.
	UnconfirmedDevices *[]UnconfirmedDevice `json:"unconfirmed_devices,omitempty"`
}
