package doctor

import "github.com/keystone-auth/keystone/internal/iam"

const (
	previousSecretInUse code = "previous_secret_in_use"
	ldapWrongSecret     code = "ldap_wrong_secret" //nolint:gosec // the code of a finding, not a secret
)

var (
	previousSecretInUseText = text{
		previousSecretInUse, warning, "Linux hosts, LDAP applications and RADIUS devices that still use the old secret after a rotation: %d.",
		"Give them the new secret before the old secret expires. On a Linux host, run install.sh again.", "", "operator/ldap-radius-listeners.html",
	}
	ldapWrongSecretText = text{
		ldapWrongSecret, warning, "Linux hosts and LDAP applications that used a wrong secret in the last hour: %d.",
		"Enter the correct client secret on each host or in each application. On a Linux host, run install.sh again. If the secret is lost, create a new one.",
		"keystone client rotate-secret CLIENT_ID", "operator/ldap-radius-listeners.html",
	}
)

func (e *examination) checkOutdatedSecrets() {
	if e.local.OutdatedSecrets == nil {
		return
	}
	previous, wrong := e.local.OutdatedSecrets()
	e.reportEach(previousSecretInUse, iam.ScopeReadClients, previous)
	e.reportEach(ldapWrongSecret, iam.ScopeReadClients, wrong)
}
