package iam

import "strings"

// IsOwnAudience tells whether an audience is Keystone itself, by either of its names.
func (s *Settings) IsOwnAudience(audience string) bool {
	return audience == s.Issuer || audience != "" && audience == s.Provider()
}

// IsKeystoneItself tells whether a sign-in through this client involves no application. The client ID is empty for a
// sign-in without a client.
func IsKeystoneItself(clientID string) bool { return clientID == "" || clientID == CommandLineClient }

// OutsiderAudience replaces the issuer as the audience of a token that an outsider gets from Keystone itself. No
// application has admitted them, and a service that verifies signatures can't ask whether it should.
const OutsiderAudience = "urn:keystone:outsider"

// ToOutsiderAudiences returns the audiences under names that no service expects.
func ToOutsiderAudiences(issuer string, audiences []string) []string {
	signed := make([]string, len(audiences))
	for i, audience := range audiences {
		signed[i] = OutsiderAudience
		if audience != issuer {
			signed[i] += ":" + audience
		}
	}
	return signed
}

// RestoreOutsiderAudiences undoes ToOutsiderAudiences in place. Keystone can use the real names, because it applies
// the access rules of whoever asks about a token.
func RestoreOutsiderAudiences(issuer string, audiences []string) {
	for i, audience := range audiences {
		if audience == OutsiderAudience {
			audiences[i] = issuer
		} else {
			audiences[i] = strings.TrimPrefix(audience, OutsiderAudience+":")
		}
	}
}
