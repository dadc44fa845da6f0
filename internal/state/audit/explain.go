package audit

import (
	"fmt"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// The types of refusals that no command records, beside fsm.LoginFailed.
const (
	LimitExceeded  = "limit.exceeded"
	ClientRefused  = "client.refused"
	AccessDenied   = "access.denied"
	RequestRefused = "request.refused" // an error page, or a grant that failed
)

// sentPlatformToken begins the explanations for a workload identity.
const sentPlatformToken = "The application tried to authenticate with a token from its platform, such as Kubernetes. "

// explanations are not stored, so that they can be reworded.
var explanations = map[iam.Cause]string{
	iam.CauseUnknownUser:            "No account has this name.",
	iam.CauseWrongPassword:          "The password is wrong.",
	iam.CauseNoPassword:             "The account has no password.",
	iam.CausePasswordExpired:        "The password has expired or is temporary. The person must choose a new one on the sign-in page.",
	iam.CauseUserLocked:             "Locked after too many failed sign-ins, or by an administrator.",
	iam.CauseUserDisabled:           "The account is disabled.",
	iam.CauseSecondFactorRequired:   "The user did not provide a second factor.",
	iam.CauseSecondFactorUnset:      "A second factor is required, and none is set up.",
	iam.CauseWrongSecondFactor:      "The second factor is wrong, or the code was used before.",
	iam.CauseProofOutdated:          "The sign-in took too long, or the user's credentials changed during the sign-in.",
	iam.CauseUnknownPasskey:         "No account has this passkey.",
	iam.CauseWrongPasskey:           "The passkey's response is not valid, or arrived too late.",
	iam.CauseNotAssigned:            "The person has none of the roles or groups that give access to the application.",
	iam.CauseTooManyAttempts:        "A rate limit was reached.",
	iam.CauseDirectoryUnreachable:   "An LDAP directory could not be reached. The server's log says why.",
	iam.CauseDirectoryRefused:       "The LDAP directory has refused the password. The password is wrong, or the account is locked or disabled there.",
	iam.CauseNotInDirectory:         "The LDAP directory has no entry for this person, so the password was not checked. The name may be mistyped, or the entry is deleted or outside the provider's base DN or filter.",
	iam.CauseDirectoryAmbiguous:     "Several entries of the LDAP directory have this name. The server's log lists them.",
	iam.CauseLeftDirectory:          "The LDAP directory no longer has this person, or has disabled them.",
	iam.CauseUserSuspended:          "The account is suspended, because its entry in the system that it comes from is missing or unreadable, or because a restore has undone its loss of access.",
	iam.CauseAddressDisclaimed:      "The identity provider does not call this email address verified, so Keystone has linked and created no account. Mark the address as verified at the provider. If people can't choose their own addresses there, you can instead run keystone provider update with --trust-email.",
	iam.CauseNoAccount:              "The directory or identity provider accepted the person, but they have no linked account in Keystone, and Keystone could not create one. For example, their username or email address may be taken.",
	iam.CauseProviderFailed:         "The identity provider could not be reached, or its answer is not valid. The server's log says why.",
	iam.CauseProviderDenied:         "The person canceled the sign-in at the identity provider, or the provider does not let them use Keystone.",
	iam.CauseOrganizationDisabled:   "The person's organization is disabled.",
	iam.CauseOwnerUnconfirmed:       "The identity provider that owns the account has not confirmed the person for too long. They must sign in there.",
	iam.CauseOutsideOrganization:    "This account is not in the organization of the identity provider that has confirmed its email address. Move it there: keystone user update USER --organization NAME",
	iam.CauseLinkOutdated:           "The identity provider has sent this account's address for an identity that is not linked to it. If it is the same person, renew the link: set the account's owner to that provider. Otherwise remove the address from the account.",
	iam.CauseProviderOutsider:       "Sign-in through this identity provider is limited to certain organizations, and the person belongs to none of them.",
	iam.CauseUnknownClient:          "No application has this client ID.",
	iam.CauseClientDisabled:         "The application is disabled.",
	iam.CauseReservedName:           "The application could mistake this name for a system account or for another person. Rename the user, or set the user's attribute allowed_login_name to this name.",
	iam.CauseUnverifiedName:         "The person entered an email address that is not confirmed. They can sign in with their username.",
	iam.CauseWrongDevicePassword:    "The password that Keystone generated for this device is wrong, has expired, was revoked, is suspended after a restore, or is for another application.",
	iam.CauseDevicePasswordRequired: "A device password is needed: the application does not accept this user's account password.",
	iam.CauseCodeRequired:           "The sign-in used a generated device password, PEAP or MS-CHAPv2. This application needs the account password and an authenticator code instead.",
	iam.CauseNoMasterSecret:         "The phone or laptop uses TLS 1.2 without Extended Master Secret, so no session keys can be made. Update the device's operating system.",
	iam.CauseEAPMethod:              "The phone or laptop uses neither PEAP with MSCHAPv2 nor EAP-TTLS with PAP.",
	iam.CauseEAPHandshake:           "The TLS handshake failed. Usually the phone or laptop does not trust the server's certificate.",
	iam.CauseEAPUnfinished:          "The phone or laptop broke off the sign-in, or sent an EAP message that is not valid.",
	iam.CauseRADIUSMethod:           "The network device uses CHAP or MS-CHAP version 1, which Keystone does not support. Set the device to PAP or MS-CHAPv2.",
	iam.CauseMSCHAPv2Off:            "The device uses MS-CHAPv2 without a TLS tunnel. To accept that, turn on the option mschapv2 of this RADIUS client.",
	iam.CauseRADIUSIncomplete:       "The RADIUS request has no username or no password. Keystone does not admit devices by their MAC address.",
	iam.CauseRADIUSState:            "The request continues a sign-in that this node doesn't know. The person took too long, or the sign-in began on another node.",
	iam.CauseLongVPNIdentity:        "The VPN client sent an identity of more than 119 bytes, with which Keystone could not close the tunnel later. Use the username as the identity.",
	iam.CauseNoHostAccount:          "The SSH server did not pass on the password, because its host has no such account or doesn't allow it.",
	iam.CauseAccessEnded:            "The password was right, but the person's access ended before the sign-in was complete.",
	iam.CauseWorkloadIssuer:         sentPlatformToken + "The token has no issuer, or its issuer is not the one in the client's settings.",
	iam.CauseWorkloadKeys:           sentPlatformToken + "Keystone could not fetch that platform's public keys. The server's log says why.",
	iam.CauseWorkloadSignature:      sentPlatformToken + "The token's signature matches none of that platform's known keys. If you pasted the keys into the client's settings, paste the current keys.",
	iam.CauseWorkloadAudience:       sentPlatformToken + "The token has the wrong audience. Its only audience must be Keystone's public URL.",
	iam.CauseWorkloadTime:           sentPlatformToken + "The token has expired, or is not valid yet.",
	iam.CauseWorkloadSubject:        sentPlatformToken + "The client's settings don't allow the token's subject (sub).",
	iam.CauseWorkloadClaim:          sentPlatformToken + "One of the token's claims doesn't have the value that the client's settings require.",
	iam.CauseWrongClientSecret:      "The application's secret, assertion or certificate is wrong.",
	iam.CauseClientAddress:          "The request came from an IP address that the application's settings don't allow.",
	iam.CauseWrongRedirectURI:       "The application's request has a redirect URI that is not registered for it.",
	iam.CauseCodeReplayed:           "The application used an authorization code twice.",
	iam.CauseCodeVoided:             "The person signed out or lost access before the application exchanged the authorization code.",
	iam.CauseSessionEnded:           "The session was ended by a sign-out, a change of credentials, or an administrator.",
	iam.CauseSessionTimedOut:        "The session had already expired when the application tried to refresh it.",
	iam.CauseSessionLimit:           "The session was ended because the user reached the maximum number of sessions.",
	iam.CauseRefreshReplayed:        "An old refresh token was used again after it had been replaced, so Keystone ended the session.",
	iam.CauseOtherClient:            "The refresh token belongs to another application, or the application that sent it did not authenticate.",

	iam.CauseUserBlocked:     "The person is blocked at this site.",
	iam.CauseFeedExpired:     "This remote site's copy of the user accounts (its feed) has expired.",
	iam.CauseClockBehindFeed: "This site's clock is behind the main cluster's. Check both clocks. Sign-in will work again when both show the right time.",

	iam.Cause(access.UserExpired):         "The account has expired.",
	iam.Cause(access.AddressUnconfirmed):  "The email address is not confirmed.",
	iam.Cause(access.SignInUnfinished):    "The person must first choose a new password or accept a notice that the sign-in page shows, such as terms of use.",
	iam.Cause(access.ProviderWithdrawn):   "The identity provider that was used for this sign-in is disabled, or is no longer linked to the account.",
	iam.Cause(access.OwnerWithdrawn):      "The LDAP directory that checks this account's password is disabled or was deleted.",
	iam.Cause(access.ClientSessionsEnded): "Everybody was signed out of this application, for example because its settings changed. The person must sign in again.",
	iam.Cause(access.AccessLapsed):        "The person's earlier sign-in is no longer valid, for example because they lost access to the application for a while. They must sign in again.",
	iam.Cause(access.NoConsent):           "The person has withdrawn their consent.",
}

// explain returns the reason for a refusal as a sentence, or "" if the notes give none.
func explain(n iam.AuditNotes, named func(ref string) string) string {
	if account, blocked := n.InTheWay(); blocked {
		return explainAccountInTheWay(n.Cause, account, named(account.String()))
	}
	if text, known := explanations[n.Cause]; known {
		return strings.TrimSpace(text + " " + n.Detail)
	}
	return n.Detail
}

// explainAccountInTheWay names the account by its ID alone if it has no username here, for example after its deletion.
func explainAccountInTheWay(cause iam.Cause, id iam.ID, username string) string {
	account := id.String()
	if username != "" {
		account = fmt.Sprintf("%q (ID %s)", username, id)
	}

	if cause == iam.CauseNoAccount {
		return "The directory or identity provider accepted the person, but the account " + account + " has their " +
			"name or email address, and is not linked to them. If it is somebody else's, delete it or change its address."
	}
	return "The password is wrong for the account " + account + ", which somebody has registered without " +
		"confirming its email address. Its owner may have made a typo. No LDAP directory was asked about this name. " +
		"Only if the name belongs to a person in a directory, delete the account, or change its username and address."
}
