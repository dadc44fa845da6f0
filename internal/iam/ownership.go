package iam

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Ownership says which OpenID or SAML provider owns an account, and when it last confirmed the person.
type Ownership struct {
	// Provider outlasts the provider, so that deleting it makes no account local. It is zero for other accounts.
	Provider    ID     `cbor:"1,keyasint,omitzero"`
	Name        string `cbor:"2,keyasint,omitempty"` // of the provider, at the last confirmation
	ConfirmedAt Time   `cbor:"3,keyasint,omitempty"`
	// Answered is the log index of the last confirmation or refusal. An answer to an earlier question is outdated.
	Answered uint64 `cbor:"4,keyasint,omitempty"`
	// MayLink allows one automatic link, which may replace the present one. The owner's next confirmation uses it up.
	// It lapses; see access.AwaitsLink.
	MayLink bool `cbor:"5,keyasint,omitempty"`
	// KeptLocal says that an administrator has chosen Keystone as the owner, so that no provider takes the account.
	KeptLocal bool `cbor:"6,keyasint,omitempty"`
	// InheritedAt is when an upgrade gave the account its owner. Earlier sign-ins have the limit of keys.
	InheritedAt Time `cbor:"7,keyasint,omitempty"`
	// LinkAllowedAt is when an administrator last set MayLink, and WasProtected whether the account was protected then.
	LinkAllowedAt Time `cbor:"330,keyasint,omitempty"`
	WasProtected  bool `cbor:"331,keyasint,omitempty"`
	// LinkWorkedAt is the last confirmation by the provider itself. ConfirmedAt may be an administrator's.
	LinkWorkedAt Time `cbor:"332,keyasint,omitempty"`
	// StoppedWithOwner says that the person was in good standing, and has the DoubtOfProvider only because their owner
	// was disabled or deleted.
	StoppedWithOwner bool `cbor:"333,keyasint,omitempty"`
	// WarnedAt is when the person was last told that their keys will reach the provider's limit.
	WarnedAt Time `cbor:"1460,keyasint,omitempty"`
}

// OwnedByProvider tells whether an OpenID or SAML provider owns the account, even if that provider was deleted.
func (u User) OwnedByProvider() bool { return !u.Ownership.Provider.IsZero() }

// OwnerLimits say for how many seconds after a provider's last confirmation of a person their credentials work. 0 is
// the default.
type OwnerLimits struct {
	Sessions int64 `cbor:"1,keyasint,omitempty"` // and sign-ins that are not at the provider
	Keys     int64 `cbor:"2,keyasint,omitempty"` // API keys, device passwords and SSH keys
	Sites    int64 `cbor:"3,keyasint,omitempty"` // a place in the next feed of a site
}

const secondsPerDay = 24 * 60 * 60

// The range of an owner's limit, in seconds.
const (
	minOwnerLimit = 10
	maxOwnerLimit = 3650 * secondsPerDay
)

// InForce returns the limits with their defaults.
func (l OwnerLimits) InForce() OwnerLimits {
	return OwnerLimits{
		Sessions: cmp.Or(l.Sessions, secondsPerDay/2),
		Keys:     cmp.Or(l.Keys, 30*secondsPerDay),
		Sites:    cmp.Or(l.Sites, 180*secondsPerDay),
	}
}

func (l OwnerLimits) check(kind ProviderKind) error {
	check := func(field string, seconds int64) error {
		isOutOfRange := seconds < minOwnerLimit || seconds > maxOwnerLimit
		return cmp.Or(
			when(seconds != 0 && kind == ProviderLDAP, field, "is not for LDAP directories, which Keystone can always ask"),
			when(seconds != 0 && isOutOfRange, field, "must be between 10 seconds and 3,650 days"),
		)
	}

	return cmp.Or(
		check("session_limit_seconds", l.Sessions),
		check("key_limit_seconds", l.Keys),
		check("site_limit_seconds", l.Sites),
	)
}

// Outage is a time in which a provider could confirm nobody, because it was unreachable or refused Keystone's secret.
type Outage struct {
	Since Time `cbor:"1,keyasint"`
	Until Time `cbor:"2,keyasint,omitempty"` // 0 while it lasts
}

// NoLapse is the end of a limit that does not run.
const NoLapse Time = math.MaxInt64

// EndOfLimit returns when a limit of so many seconds runs out, if it began at that time. Outages don't count towards
// it, but they bring back nothing that had lapsed before.
func (p Provider) EndOfLimit(began Time, seconds int64) Time {
	end := began.Add(time.Duration(seconds) * time.Second)
	for _, outage := range p.Outages {
		paused := max(outage.Since, began)
		switch {
		case paused >= end:
			return end
		case outage.Until == 0:
			return NoLapse
		case outage.Until > paused:
			end += outage.Until - paused
		}
	}
	return end
}

// MayOwnAccounts tells whether the provider is an organization's own OpenID or SAML provider.
func (p Provider) MayOwnAccounts() bool {
	return !p.ID.IsZero() && p.Kind != ProviderLDAP && !p.OpenToAnybody()
}

// MayRecheck tells whether refresh tokens could tell Keystone which of the provider's people have left.
func (p Provider) MayRecheck() bool {
	kinds := []ProviderKind{ProviderOIDC, ProviderGitLab, ProviderMicrosoft, ProviderGoogle}
	return p.MayOwnAccounts() && slices.Contains(kinds, p.Kind)
}

// Rechecks tells whether Keystone asks the provider for refresh tokens, to learn of people who have left.
func (p Provider) Rechecks() bool {
	isOn := p.Kind == ProviderMicrosoft || p.Kind == ProviderGoogle
	if p.Recheck != nil {
		isOn = *p.Recheck
	}
	return isOn && p.MayRecheck()
}
