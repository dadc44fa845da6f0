package api

import "time"

// OneTimeCodeRequest asks for a code that replaces the second factor for one sign-in.
type OneTimeCodeRequest struct {
	ExpiresIn int64 `json:"expires_in,omitzero"` // For how many seconds the code works, from one minute to 24 hours. The default is one hour.
}

// OneTimeCode is a code that replaces the second factor for one sign-in. The person still needs their password.
type OneTimeCode struct {
	Username  string    `json:"username"`
	Code      string    `json:"code"` // shown only once
	ExpiresAt time.Time `json:"expires_at"`
}

// UsableApplication is an application that a person or the members of a group can use.
type UsableApplication struct {
	ClientID string `json:"client_id"`
	Name     string `json:"name"`
	// The roles and groups that give access to the application. Empty if the application allows everybody.
	Paths []AccessPath `json:"paths"`
	// Whether signing out of Keystone also ends access to the application. The value is true if Keystone notifies the application of
	// sign-outs, or if Keystone checks each request to the application. If false, the application may keep its own session.
	FollowsSignOut bool `json:"follows_sign_out"`
}

// UsableApplications are the applications that a person or the members of a group can use.
type UsableApplications struct {
	Applications []UsableApplication `json:"applications"`       // Up to 1,000 applications, sorted by name.
	Truncated    bool                `json:"truncated,omitzero"` // Whether there are more applications than are listed.
}

// Offboarding lists the access that a person has lost, or would lose, through off-boarding.
type Offboarding struct {
	UserID   string `json:"user_id"`
	Username string `json:"username"`
	// False for a preview, which changes nothing.
	Done bool `json:"done"`
	// Whether the account was enabled before the off-boarding.
	WasActive bool `json:"was_active"`
	// Whether the person was a superuser before the off-boarding.
	WasSuperuser bool `json:"was_superuser,omitzero"`
	// Up to 1,000 applications that the person was allowed to use.
	Applications []UsableApplication `json:"applications"`
	Groups       []string            `json:"groups"`   // names of the groups that the person leaves
	Roles        []string            `json:"roles"`    // names of the roles that the person loses; the default role stays
	Sessions     int                 `json:"sessions"` // How many sessions end, in applications and in browsers.
	Consents     int                 `json:"consents"` // How many applications lose the consent that the person had given them.
	// The password, second factors, API keys, links and codes that are removed.
	Credentials []Credential `json:"credentials"`
	// The person's connected accounts at identity providers. These accounts stay connected, so that the person cannot use them to sign up
	// again.
	Kept []Credential `json:"kept"`
	// Up to 1,000 credentials that the person created for others. Review these credentials, because the person may still know the secrets.
	MadeForOthers []Credential `json:"made_for_others"`
	// The RADIUS devices to which the person may still be connected. Absent if there are none, and in a preview.
	UnconfirmedDevices *[]UnconfirmedDevice `json:"unconfirmed_devices,omitempty"`
}
