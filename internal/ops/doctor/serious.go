package doctor

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
)

// The codes of the findings that say which nodes can reach and understand each other.
const (
	CodeNoLeader      = string(noLeader)
	CodeMixedVersions = string(mixedVersions)
	CodeNodeDown      = string(nodeDown)
)

// advisory are the findings that alarm nobody. A new finding is serious unless it is listed here.
var advisory = []code{
	// An operator has chosen this, and it does not get worse with time.
	mailToLog, registrationOpen, clientRegistrationOpen, adminWithoutFactor, issuerNoURL, issuerDiffers, noTLS, rateLimitsOff, lockoutOff,
	upgradeHeld, settingsIgnored, passwordAlone, radiusException, radiusAdminsUnprotected, defaultAccount, storedWorkloadKeys,
	sharedKeyUnused, passkeysNotShared, backupsForeign,
	// This is a step of the setup. Backups that have stopped have findings of their own.
	backupMissing, clientsWithoutSecret,
	// Any stranger or single user can cause this.
	proxyUntrusted, proxyForwarded, sharedAddress, radiusUnknownDevice, radiusCertificate, ldapWrongSecret, emailsUnsent, reservedName,
}

// IsSerious tells whether somebody must be told of the finding without asking for it.
func IsSerious(f api.Finding) bool {
	return f.Severity != next && !slices.Contains(advisory, code(f.Code))
}
