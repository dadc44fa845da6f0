package doctor

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

const (
	radiusUnknownDevice   code = "radius_unknown_device"
	radiusWrongSecret     code = "radius_wrong_secret"
	radiusNoAuthenticator code = "radius_no_message_authenticator"
	radiusCertificate     code = "radius_wrong_certificate"
	radiusAmbiguous       code = "radius_ambiguous_address"
	radiusClientUnusable  code = "radius_client_unusable"
	radiusException       code = "radius_authenticator_optional"
	radiusUnconfirmed     code = "radius_disconnect_unconfirmed"

	pageRADIUS = "guides/radius.html"
)

// UnconfirmedDisconnect is the reason under which Local.RADIUSDrops lists connections whose end a device has not confirmed.
const UnconfirmedDisconnect = "unconfirmed_disconnect"

var (
	radiusUnconfirmedText = text{
		radiusUnconfirmed, warning, "RADIUS connections that may still be open although the user's access has ended: %d. In the last day, the network devices did not confirm that they had closed these connections.",
		"End these connections on the devices. Turn on dynamic authorization (RFC 5176) on each device, so that Keystone can end connections. For a device without that feature, set the RADIUS client's disconnect port to \"none\".",
		"keystone client update CLIENT_ID --disconnect-port PORT", pageRADIUS,
	}
	radiusUnknownDeviceText = text{
		radiusUnknownDevice, warning, "Addresses that sent RADIUS packets in the last hour, but belong to no RADIUS client: %d.",
		"If they are your devices, add them to the allowed addresses of their client. The command replaces all allowed addresses, so include the existing ones too.",
		"keystone client update CLIENT_ID --allowed-ip NETWORK", pageRADIUS,
	}
	radiusWrongSecretText = text{
		radiusWrongSecret, warning, "Devices that sent RADIUS packets with a wrong shared secret in the last hour: %d.",
		"Enter the RADIUS client's shared secret on these devices. If the secret is lost, create a new one.", "keystone client rotate-secret CLIENT_ID", pageRADIUS,
	}
	radiusNoAuthenticatorText = text{
		radiusNoAuthenticator, warning, "Devices that sent RADIUS requests without a Message-Authenticator in the last hour: %d.",
		"Turn on the Message-Authenticator on these devices. If a device can't send it, create a separate client for that device and make the Message-Authenticator optional there.",
		"keystone client update CLIENT_ID --message-authenticator-optional", pageRADIUS,
	}
	radiusCertificateText = text{
		radiusCertificate, warning, "Devices whose RadSec handshake or certificate was refused in the last hour: %d.",
		"Make these devices trust the server's certificate. Then register each device's own certificate in Keystone. The command replaces all certificates of the RADIUS client, so include the existing ones too.",
		"keystone client update CLIENT_ID --radsec-certificate FILE", pageRADIUS,
	}
	radiusAmbiguousText = text{
		radiusAmbiguous, warning, "Devices that get no RADIUS answers because two RADIUS clients list their network: %d.",
		"Remove the network from one of the two clients. The command replaces all allowed addresses of the client, so include every network that the client should keep.", "keystone client update CLIENT_ID --allowed-ip NETWORK", pageRADIUS,
	}
	radiusClientUnusableText = text{
		radiusClientUnusable, warning, "Devices that get no RADIUS answers because their client is disabled or has no shared secret: %d.",
		"Enable the client. An imported client, or a client at a site, also needs a new secret.", "keystone client rotate-secret CLIENT_ID", pageRADIUS,
	}
	radiusExceptionText = text{
		radiusException, warning, "RADIUS clients that accept requests without a Message-Authenticator: %d.",
		"An attacker on the network may be able to forge RADIUS answers to these clients' devices. Update the devices, or use RadSec.",
		"keystone client update CLIENT_ID --message-authenticator-optional=false", pageRADIUS,
	}
)

// checkRADIUS names the devices whose packets were dropped. The reasons are those of radius.Drop.
func (e *examination) checkRADIUS(clients []*iam.Client) {
	var drops map[string][]string
	if e.local.RADIUSDrops != nil {
		drops = e.local.RADIUSDrops()
	}
	e.reportEach(radiusUnknownDevice, iam.ScopeReadClients, drops["unknown_address"])
	e.reportEach(radiusWrongSecret, iam.ScopeReadClients, drops["wrong_secret"])
	e.reportEach(radiusNoAuthenticator, iam.ScopeReadClients, drops["no_message_authenticator"])
	e.reportEach(radiusCertificate, iam.ScopeReadClients, drops["wrong_certificate"])
	e.reportEach(radiusAmbiguous, iam.ScopeReadClients, drops["ambiguous_address"])
	e.reportEach(radiusClientUnusable, iam.ScopeReadClients, slices.Concat(drops["client_disabled"], drops["no_secret"]))
	e.reportEach(radiusUnconfirmed, iam.ScopeReadClients, drops[UnconfirmedDisconnect])
	var excepted []string
	for _, c := range clients {
		if c.Active && c.RADIUSSettings().AuthenticatorOptional {
			excepted = append(excepted, c.ClientID)
		}
	}
	e.reportEach(radiusException, iam.ScopeReadClients, excepted)
}
