package iam

import "slices"

// MicrosoftPersonalTenant is the tenant of all personal Microsoft accounts.
const MicrosoftPersonalTenant = "9188040d-6c67-4c5b-b112-36a304b66dad"

// SignsUpOutsiders tells whether the accounts that the provider creates are outsiders. With registration off, an
// account means that its holder belongs here, which a provider that is open to anybody can't know.
func (p Provider) SignsUpOutsiders(s Settings) bool {
	return p.SignUp && s.Registration == RegistrationOff && (p.OpenToAnybody() || p.admitsPersonalTenant())
}

// admitsPersonalTenant is false for another tenant's provider, at which the listed tenants can only be guests.
func (p Provider) admitsPersonalTenant() bool {
	tenant, shared := MicrosoftTenant(p.Issuer)
	return tenant == MicrosoftPersonalTenant || (shared && slices.Contains(p.Organizations, MicrosoftPersonalTenant))
}
