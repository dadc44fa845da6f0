package api

import "time"

// DevicePasswordRequest asks for a device password. With this password, one device of a person can sign in to one LDAP or RADIUS
// application.
type DevicePasswordRequest struct {
	Name     string `json:"name"`      // The name of the device, such as Phone.
	ClientID string `json:"client_id"` // The client_id of the application.
	// The number of days until the device password expires. The default and the maximum are 3650.
	ExpiresInDays int64 `json:"expires_in_days,omitzero"`
}

// DevicePassword is a generated password for one device and one application.
type DevicePassword struct {
	ID       string `json:"id"`
	Name     string `json:"name"`      // The name of the device.
	ClientID string `json:"client_id"` // The client_id of the application.
	// The password. It is shown only in the response that creates it.
	Password  string    `json:"password,omitzero"`
	CreatedAt time.Time `json:"created_at"`
	ExpiresAt time.Time `json:"expires_at"` // When the device password expires.
	// When the device password was last used, to within an hour. Absent if it was never used.
	LastUsed time.Time `json:"last_used,omitzero"`
	// Whether a restore or a recovery has suspended the device password. A suspended password doesn't work until the operator resumes it.
	Suspended bool `json:"suspended,omitzero"`
}

// DevicePasswords lists one person's device passwords.
type DevicePasswords struct {
	DevicePasswords []DevicePassword `json:"device_passwords"` // oldest first
}
