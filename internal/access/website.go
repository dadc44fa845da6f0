package access

import "github.com/keystone-auth/keystone/internal/iam"

// ThirdPartyWebsite refuses everybody at a website behind a proxy whose client is third-party.
const ThirdPartyWebsite Decision = "third_party_website"

// AdmitToWebsite decides whether the website of a client may be served through a proxy at all. The proxy hands over the person's
// roles without asking them, which only a first-party application may get.
func AdmitToWebsite(client *iam.Client) Decision {
	if client.ThirdParty && client.HasProxyCallback() {
		return ThirdPartyWebsite
	}
	return Admitted
}

// AdmitWithStrongestLogin decides as if the user had proven every factor that is required, and had set up any that is
// missing. "access explain" and dry runs use it. client may be nil.
func AdmitWithStrongestLogin(m Moment, u iam.User, client *iam.Client) Decision {
	if u.Robot { // which presents a key instead
		return Admit(m, Entry{Occasion: KeyUse, User: u, Client: client})
	}

	u.Ownership.ConfirmedAt = m.Now // by a sign-in at the owner
	decision := Admit(m, Entry{Occasion: NewLogin, User: u, Client: client, Strength: Strength{ACR: iam.ACRPasskey}})
	if decision == Admitted && lostEveryProvider(m.State, u) { // there is no way to sign in
		return ProviderWithdrawn
	}
	if decision == Admitted && client != nil {
		return AdmitToWebsite(client)
	}
	return decision
}
