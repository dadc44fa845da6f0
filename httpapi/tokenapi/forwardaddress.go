package tokenapi

import (
	"net/netip"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// isKeyOfService tells whether the claims are those of a client's own API key. Such a key replaces the client's secret
// and needs no call to the token endpoint, where allowed_ips would apply.
func isKeyOfService(c *token.Claims) bool { return c.APIKey && c.Type == token.TypeService }

// checkAddressOfKey refuses a service's API key if the visitor is outside the service's allowed_ips.
func (a *API) checkAddressOfKey(c *token.Claims, from netip.Addr) error {
	if !isKeyOfService(c) {
		return nil
	}

	client, known := a.View.Client(c.ClientID)
	if !known || len(client.AllowedIPs) == 0 {
		return nil
	}

	if !client.AllowsAddress(from) { // no network contains an unknown address
		return iam.Errorf(iam.Forbidden, "This API key can't be used from your IP address, because the address is not "+
			"in the allowed_ips of its client. If the address is a proxy's, add it to KEYSTONE_TRUSTED_PROXIES.").
			RecordedAs(string(iam.CauseClientAddress))
	}
	return nil
}
