package api

import "time"

// UpdateProfileRequest changes the caller's own account. Fields that are absent stay as they are.
type UpdateProfileRequest struct {
	// The new email address. To change it, send current_password too, unless you signed in within the last five minutes. The change takes
	// effect after the new address is verified.
	Email *string `json:"email,omitzero"`
	ProfileChange
	// The account's password. It proves that the request to change the email address comes from the account's owner.
	CurrentPassword string `json:"current_password,omitzero"`
}

// UpdateUserRequest changes a user's account. Fields that are absent stay as they are.
type UpdateUserRequest struct {
	Username *string `json:"username,omitzero"`
	// The email address. A new address is marked as unverified, unless you also set `is_verified` to true. An empty value removes the
	// address.
	Email *string `json:"email,omitzero"`
	ProfileChange
	IsActive *bool `json:"is_active,omitzero"`
	// Set to true, together with `is_active`, to enable a locked-down account with its old password and second factors.
	// If they may be stolen, recover the account instead.
	FalseAlarm bool  `json:"false_alarm,omitzero"`
	IsVerified *bool `json:"is_verified,omitzero"`
	// Whether the user has every scope. Only superusers and the operator can set this field.
	IsSuperuser *bool     `json:"is_superuser,omitzero"`
	Roles       *[]string `json:"roles,omitzero"`  // The names of all of the user's roles. Replaces the current list.
	Groups      *[]string `json:"groups,omitzero"` // The names of all groups that the user is a direct member of. Replaces the current list.
	// The account's new owner: "local" for Keystone, "ldap:NAME" for an LDAP directory, or "provider:NAME" for an OpenID or
	// SAML provider. The user's password ends. With a directory, so do their sessions and keys. Naming the present
	// directory or provider, without the field `username`, lets it link the account once more.
	Owner *string `json:"owner,omitzero"`
	// The end times of the user's roles. Each key is a role name, and its value is the time at which the user loses that role. Null means
	// no end time. If you leave a role out, its end time does not change.
	RoleEnds *map[string]*time.Time `json:"role_ends,omitzero"`
	// Whether the person must choose a new password the next time they sign in with the current password.
	MustChangePassword *bool `json:"must_change_password,omitzero"`
	// Whether the person can use only the applications that name one of their roles or groups. Changing this field to true ends all of
	// the user's sessions.
	IsOutsider *bool `json:"is_outsider,omitzero"`
	// The name of the organization that the account belongs to, or an empty text for none. Changing this field ends all
	// of the user's sessions, and their memberships in the groups of their former organization.
	Organization *string `json:"organization,omitzero"`
	// When the account expires. Its sessions and tokens stop working at the same time. Null means never.
	ExpiresAt Patch[*time.Time] `json:"expires_at,omitzero"`
	// Why the change is made, in at most 300 characters. The audit log keeps this text, even after the user is deleted.
	Reason string `json:"reason,omitzero"`
}

// RolesRequest replaces the roles of a user.
type RolesRequest struct {
	Roles []string `json:"roles"` // The names of the user's roles.
}

// Users is one page of users.
type Users struct {
	Users []User `json:"users"`
	Page
}

// ChangePasswordRequest changes the caller's own password.
type ChangePasswordRequest struct {
	CurrentPassword string `json:"current_password"`
	NewPassword     string `json:"new_password"`
}

// EmailRequest asks Keystone to send an email to an address.
type EmailRequest struct {
	Email string `json:"email"`
}

// ConfirmResetRequest sets a new password with the token from the emailed link.
type ConfirmResetRequest struct {
	Token       string `json:"token"` // The token from the emailed link.
	NewPassword string `json:"new_password"`
}

// ConfirmEmailRequest confirms an email address with the token from the emailed link.
type ConfirmEmailRequest struct {
	Token string `json:"token"` // The token from the emailed link.
	// The account's password, which proves that the mailbox and the account belong to the same person.
	CurrentPassword string `json:"current_password,omitzero"`
}

// SetPasswordRequest sets a new password for a user.
type SetPasswordRequest struct {
	// The new password. If this field is absent, Keystone generates a password.
	NewPassword string `json:"new_password,omitzero"`
	// Set to true to make the password temporary. The person must then choose a new password on the sign-in page.
	MustChangePassword bool `json:"must_change_password,omitzero"`
}

// PasswordSet is the response to setting a user's password.
type PasswordSet struct {
	Message string `json:"message"`
	// The generated password. It is shown only once, because only its hash is stored.
	TemporaryPassword  string `json:"temporary_password,omitzero"`
	SessionsTerminated int    `json:"sessions_terminated"`
	// Which second factors, SSH keys and connected accounts were removed with the old password. Absent if none were.
	Warning string `json:"warning,omitzero"`
}
