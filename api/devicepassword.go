package api

import "time"

// DevicePasswordRequest creates a device password. This password lets a person sign in to one LDAP or RADIUS application from one device.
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
	// Whether Keystone suspended the device password when the cluster was restored or recovered. The password doesn't work until an
	// operator resumes it.
	Suspended bool `json:"suspended,omitzero"`
}

// DevicePasswords are the device passwords of one person.
type DevicePasswords struct {
	DevicePasswords []DevicePassword `json:"device_passwords"` // The device passwords, oldest first.
}
