package iam

import "errors"

// Cause is the true reason for a refusal. Administrators see it, but the caller does not. Every access.Decision is also
// a Cause.
type Cause string

// The causes of failed sign-ins.
const (
	CauseUnknownUser            Cause = "unknown_user"
	CauseWrongPassword          Cause = "wrong_password"
	CauseNoPassword             Cause = "no_password"
	CausePasswordExpired        Cause = "password_expired"
	CauseUserLocked             Cause = "user_locked"
	CauseUserDisabled           Cause = "user_disabled"
	CauseSecondFactorRequired   Cause = "second_factor_required"
	CauseSecondFactorUnset      Cause = "second_factor_unset"
	CauseWrongSecondFactor      Cause = "wrong_second_factor"
	CauseProofOutdated          Cause = "proof_outdated"
	CauseUnknownPasskey         Cause = "unknown_passkey"
	CauseWrongPasskey           Cause = "wrong_passkey"
	CauseNotAssigned            Cause = "not_assigned"
	CauseTooManyAttempts        Cause = "too_many_attempts"
	CauseDirectoryUnreachable   Cause = "directory_unreachable"
	CauseDirectoryRefused       Cause = "directory_refused"
	CauseNotInDirectory         Cause = "not_in_directory"
	CauseDirectoryAmbiguous     Cause = "directory_ambiguous"
	CauseLeftDirectory          Cause = "left_directory"
	CauseUserSuspended          Cause = "user_suspended"
	CauseOwnerUnconfirmed       Cause = "owner_unconfirmed"
	CauseOrganizationDisabled   Cause = "organization_disabled"
	CauseLinkOutdated           Cause = "link_outdated"
	CauseOutsideOrganization    Cause = "outside_organization"
	CauseAddressDisclaimed      Cause = "address_disclaimed"
	CauseNoAccount              Cause = "no_account"
	CauseProviderFailed         Cause = "provider_failed"
	CauseProviderDenied         Cause = "provider_denied"
	CauseProviderOutsider       Cause = "provider_outsider"
	CauseUnknownClient          Cause = "unknown_client"
	CauseClientDisabled         Cause = "client_disabled"
	CauseReservedName           Cause = "reserved_name"
	CauseUnverifiedName         Cause = "unverified_name"
	CauseWrongDevicePassword    Cause = "wrong_device_password"
	CauseDevicePasswordRequired Cause = "device_password_required"
	CauseCodeRequired           Cause = "code_required"
	CauseNoMasterSecret         Cause = "no_extended_master_secret"
	CauseEAPMethod              Cause = "eap_method"
	CauseEAPHandshake           Cause = "eap_handshake"
	CauseEAPUnfinished          Cause = "eap_unfinished"
	CauseRADIUSMethod           Cause = "radius_method"
	CauseMSCHAPv2Off            Cause = "mschapv2_off"
	CauseRADIUSIncomplete       Cause = "radius_incomplete"
	CauseRADIUSState            Cause = "radius_state"
	CauseNoHostAccount          Cause = "no_host_account"
	CauseLongVPNIdentity        Cause = "long_vpn_identity"
	CauseAccessEnded            Cause = "access_ended"
	CauseWorkloadIssuer         Cause = "workload_issuer"
	CauseWorkloadKeys           Cause = "workload_keys"
	CauseWorkloadSignature      Cause = "workload_signature"
	CauseWorkloadAudience       Cause = "workload_audience"
	CauseWorkloadTime           Cause = "workload_time"
	CauseWorkloadSubject        Cause = "workload_subject"
	CauseWorkloadClaim          Cause = "workload_claim"
	CauseWrongClientSecret      Cause = "wrong_client_secret"
	CauseClientAddress          Cause = "client_address"
	CauseWrongRedirectURI       Cause = "wrong_redirect_uri"
	CauseCodeReplayed           Cause = "code_replayed"
	CauseCodeVoided             Cause = "code_voided"
	CauseSessionEnded           Cause = "session_ended"
	CauseSessionTimedOut        Cause = "session_timed_out"
	CauseSessionLimit           Cause = "session_limit"
	CauseRefreshReplayed        Cause = "refresh_replayed"
	CauseOtherClient            Cause = "other_client"
)

// The causes of refusals at a site.
const (
	CauseUserBlocked     Cause = "user_blocked"
	CauseFeedExpired     Cause = "feed_expired"
	CauseClockBehindFeed Cause = "clock_behind_feed"
)

// Error implements the error interface, so that a Cause can be stored in Error.Cause.
func (c Cause) Error() string { return string(c) }

// Because sets the cause of a new refusal, and returns e.
func (e *Error) Because(c Cause) *Error {
	e.Cause = c
	return e
}

// SentValue is a value from a request that is not secret, with the name by which people know it.
type SentValue struct{ Name, Value string }

// WithSent notes in a new refusal which value it is about.
func (e *Error) WithSent(name, value string) *Error {
	e.Sent = SentValue{name, value}
	return e
}

// NamedAccount is how a refusal names an account.
type NamedAccount struct {
	ID       ID
	Username string
}

// BlockedBy notes in a new refusal which account has the email address that it is about.
func (e *Error) BlockedBy(holder User) *Error {
	e.InTheWay = NamedAccount{ID: holder.ID, Username: holder.Username}
	return e
}

// causesOfCodes covers the refusals whose error code already determines the cause.
var causesOfCodes = map[Code]Cause{
	AccountLocked:        CauseUserLocked,
	AccountDisabled:      CauseUserDisabled,
	PasswordExpired:      CausePasswordExpired,
	SecondFactorRequired: CauseSecondFactorRequired,
	SecondFactorUnset:    CauseSecondFactorUnset,
	ClientDisabled:       CauseClientDisabled,
	RateLimitExceeded:    CauseTooManyAttempts,
}

// CauseOf returns the true reason for a refusal, or "" if nothing more is known than its message says.
func CauseOf(err error) Cause {
	var cause Cause
	if errors.As(err, &cause) {
		return cause
	}
	return causesOfCodes[CodeOf(err)]
}
