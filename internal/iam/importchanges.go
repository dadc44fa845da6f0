package iam

// The ways in which an import changes the access of existing users, roles and clients. A dry run counts them.
const (
	ImportGainsSignIn     = "gains_sign_in"
	ImportLosesSignIn     = "loses_sign_in"
	ImportGainsMembership = "gains_membership" // a role, a group or the rights of a superuser
	ImportLosesMembership = "loses_membership"
	ImportOtherPassword   = "other_password"
	ImportOtherEmail      = "other_email"
	ImportFewerLimits     = "fewer_limits" // a later expiry, or the end of a second factor or of a demand for a new password
	ImportWiderRole       = "wider_role"   // it gains scopes
	ImportWiderClient     = "wider_client" // it is enabled, gains scopes or gets another secret
)
