package iam

import (
	"cmp"
	"slices"
)

// The protocols of clients that send people's passwords to Keystone, and get no tokens.
const (
	ProtocolLDAP   = "ldap"
	ProtocolRADIUS = "radius"
)

// ProtocolSCIM is that of a directory. It gets no tokens either, and its secret works only for SCIM.
const ProtocolSCIM = "scim"

// SCIMScopes are those of a directory that is created without scopes.
var SCIMScopes = []string{ScopeAdminRoles, ScopeAdminUsers}

// ChecksPasswords tells whether the client uses LDAP or RADIUS.
func (s SignIn) ChecksPasswords() bool {
	return s.Protocol == ProtocolLDAP || s.Protocol == ProtocolRADIUS
}

// Which passwords an LDAP or RADIUS client accepts. An empty value is PasswordsDefault, except in a sign-in by EAP, where it is PasswordsDevice.
const (
	PasswordsDefault  = "default"   // device passwords, and the account password of people who neither have nor need a second factor
	PasswordsDevice   = "device"    // device passwords only
	PasswordsWithCode = "with-code" // the account password and the code of an authenticator app
	PasswordsAlone    = "alone"     // device passwords, and everybody's account password without a second factor
)

// PasswordModes are the values of Client.Passwords.
var PasswordModes = []string{PasswordsDefault, PasswordsDevice, PasswordsWithCode, PasswordsAlone}

// The limits of device passwords.
const (
	MaxDevicePasswords    = 30 // of one person
	MaxDevicePasswordDays = 3650
)

// deviceForm is the pattern of device passwords, in which each x is a letter. It has no capitals or digits, so that
// people can type it on a phone without switching keyboards.
const deviceForm = "ks-xxxx-xxxx-xxxx-xxxx-xxxx"

// LooksLikeDevicePassword tells whether a text has the form that device passwords have, and that account passwords may not have.
func LooksLikeDevicePassword(text string) bool {
	if len(text) != len(deviceForm) {
		return false
	}

	for i, want := range []byte(deviceForm) {
		if isLetter := text[i] >= 'a' && text[i] <= 'z'; text[i] != want && (want != 'x' || !isLetter) {
			return false
		}
	}
	return true
}

// TakesDevicePasswords tells whether people can sign in to the client with a device password.
func (c Client) TakesDevicePasswords() bool {
	return c.ChecksPasswords() && c.Passwords != PasswordsWithCode
}

// PasswordMode returns which of the PasswordModes applies to a sign-in.
func (c *Client) PasswordMode(byEAP bool) string {
	if byEAP {
		return cmp.Or(c.Passwords, PasswordsDevice)
	}
	return cmp.Or(c.Passwords, PasswordsDefault)
}

// AcceptsFewerPasswords tells whether a change of passwords refuses a sign-in that the client accepted before.
func AcceptsFewerPasswords(old, next *Client) bool {
	return slices.ContainsFunc([]bool{false, old.Protocol == ProtocolRADIUS}, func(byEAP bool) bool {
		was, is := old.PasswordMode(byEAP), next.PasswordMode(byEAP)
		isWider := (was == PasswordsDevice && is == PasswordsDefault) || (was != PasswordsWithCode && is == PasswordsAlone)
		return was != is && !isWider
	})
}

// WaivesSecondFactor tells whether the client, which may be nil, accepts an account password in place of both factors.
func (c *Client) WaivesSecondFactor() bool {
	return c != nil && c.Protocol != "" && c.Passwords == PasswordsAlone
}

func (c Client) checkProtocol() error {
	if !c.ChecksPasswords() && c.Passwords != "" {
		return Invalid("passwords", "can be set only for a client that uses LDAP or RADIUS")
	}
	if c.Protocol != ProtocolSCIM && !c.Organization.IsZero() {
		return Invalid("organization", "can be set only for an organization's directory: use --kind scim, or the protocol \"scim\"")
	}
	if c.Protocol == "" {
		return nil
	}
	if c.IsAPI() {
		return c.checkAPI()
	}

	uses := "LDAP or RADIUS"
	if c.Protocol == ProtocolSCIM {
		uses = "SCIM"
	}

	const unlessOAuth = "must be empty for a client that uses %s, because such a client gets no tokens"
	isKnown := slices.Contains([]string{ProtocolLDAP, ProtocolRADIUS, ProtocolSCIM}, c.Protocol)
	return cmp.Or(
		when(!isKnown, "protocol", "must be \"api\", \"ldap\", \"radius\" or \"scim\", or be left empty"),
		when(c.Passwords != "" && !slices.Contains(PasswordModes, c.Passwords), "passwords", "must be \"default\", \"device\", \"with-code\" or \"alone\""),
		when(c.Passwords == PasswordsAlone && c.SecondFactor, "passwords", "would let people sign in with only a password, but this client requires a second factor. Choose another value"),
		when(c.Type != Confidential, "client_type", "must be \"confidential\" for a client that uses %s", uses),
		when(c.ThirdParty || c.Registrant != "", "first_party", "must be true for a client that uses %s, "+
			"because nobody is asked for their consent. It must be your own application, not a third party's", uses),
		when(len(c.RedirectURIs) > 0, "redirect_uris", unlessOAuth, uses),
		when(len(c.Grants) > 0, "grant_types", unlessOAuth, uses),
		when(len(c.Scopes) > 0 && c.ChecksPasswords(), "scopes", unlessOAuth, uses),
		when(c.SAML != nil, "saml", unlessOAuth, uses),
		when(c.Trusted, "is_trusted", "must be false for a client that uses %s", uses),
		when(c.CacheLease, "cache_lease", "must be false for a client that uses %s", uses),
		when(c.AuthMethod() != AuthBasic, "protocol", "can be %s only if the client authenticates with a client secret. "+
			"Don't give this client public keys (jwks or jwks_uri), a certificate or a workload identity", uses),
	)
}
