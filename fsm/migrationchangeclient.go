package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has the rules by which a client loses something in entries from before iam.OneWayToChange.

// revokeAfterPartialChange ends no replaced secret, and no token of a removed workload identity.
func revokeAfterPartialChange(tx *store.Tx, m Meta, old iam.Client, n *iam.Client, c clientCause) (revoked bool) {
	if revoked = c.revokes || (old.Active && !n.Active) || lacks(n.Scopes, old.Scopes); revoked {
		n.Generation = m.Index
		revokeIssued(tx, m, iam.RevokedClient, n.ClientID)
	}
	return revoked
}

func narrowClient(m Meta, old, wanted iam.Client) iam.Client {
	if !m.Version.Predates(iam.OneWayToChange) {
		return iam.ClientFields.Narrow(old, wanted)
	}
	return narrowedClient(old, wanted)
}

func onlyNarrowsClient(m Meta, old, next iam.Client) bool {
	if !m.Version.Predates(iam.OneWayToChange) {
		return iam.ClientFields.Compare(&old, &next).OnlyNarrows()
	}
	return clientAllowsNoMore(next, old)
}

func restrictsClient(m Meta, old, next iam.Client) bool {
	if !m.Version.Predates(iam.OneWayToChange) {
		return losesAtSites(old, next)
	}
	return clientAllowsLess(old, next) || losesCredential(old, next)
}

// narrowedClient returns the stored client without the access that wanted lacks.
// withholdClientRules has already narrowed the sign-in settings and access rules of wanted.
func narrowedClient(c, wanted iam.Client) iam.Client {
	c.Active = c.Active && wanted.Active
	c.Hold = cmp.Or(wanted.Hold, c.Hold)
	c.Trusted = c.Trusted && wanted.Trusted
	c.Scopes = iam.Without(c.Scopes, iam.Without(c.Scopes, wanted.Scopes))
	c.SignIn = wanted.SignIn
	c.AccessRules = wanted.AccessRules
	c.AllowedIPs = wanted.AllowedIPs
	c.WebOrigins = wanted.WebOrigins
	c.OpenPaths = wanted.OpenPaths
	if wanted.Type == iam.Confidential {
		c.Type = wanted.Type
	}
	if c.SecretHash != wanted.SecretHash || !bytes.Equal(c.SecretDigest, wanted.SecretDigest) {
		c.SecretHash, c.SecretDigest = iam.WithheldHash, nil
	}
	if !bytes.Equal(previousSecret(c), previousSecret(wanted)) {
		copyPreviousSecret(&c, &iam.Client{})
	}

	removeOlderSecretsIf(&c, func(secret []byte) bool { return !hasSecret(wanted, secret) })
	c.PreviousUntil = min(c.PreviousUntil, wanted.PreviousUntil)
	return c
}

// clientAllowsNoMore tells whether c is certain to allow nothing that other does not. Fields that it can't rank must be equal.
func clientAllowsNoMore(c, other iam.Client) bool {
	addsAddress := lacks(other.RedirectURIs, c.RedirectURIs) || lacks(other.LogoutURIs, c.LogoutURIs) ||
		lacks(other.WebOrigins, c.WebOrigins) || lacks(other.OpenPaths, c.OpenPaths)

	addsCaller := widensAllowList(c.AllowedIPs, other.AllowedIPs) || lacks(other.Admitted(), c.Admitted()) ||
		widensAllowList(slices.Concat(c.AllowedRoles, c.AllowedGroups), slices.Concat(other.AllowedRoles, other.AllowedGroups))
	if addsAddress || addsCaller || (other.SecondFactor && !c.SecondFactor) {
		return false
	}

	c.RedirectURIs, c.LogoutURIs, c.WebOrigins, c.OpenPaths = other.RedirectURIs, other.LogoutURIs, other.WebOrigins, other.OpenPaths
	c.AllowedIPs, c.AllowedRoles, c.AllowedGroups, c.SecondFactor = other.AllowedIPs, other.AllowedRoles, other.AllowedGroups, other.SecondFactor
	c.AdmittedRoles, c.AdmittedGroups = other.AdmittedRoles, other.AdmittedGroups
	return bytes.Equal(store.Encode(&c), store.Encode(&other))
}

// widensAllowList compares two lists that allow everything when they are empty.
func widensAllowList[T comparable](now, was []T) bool {
	return len(was) > 0 && (len(now) == 0 || lacks(was, now))
}

// clientAllowsLess reports whether a change restricts a client. It covers the changes that leave the client's tokens at
// the center valid.
func clientAllowsLess(old, c iam.Client) bool {
	shorter := func(was, is int64) bool { return is != was && (was == 0 || is < was) }
	stricterProof := (old.WithoutPKCE && !c.WithoutPKCE) || (c.Pushed && !old.Pushed) || (c.BoundTokens && !old.BoundTokens) || (c.CertBound && !old.CertBound)
	return endsLogins(old, c) || iam.AdmitsFewer(&old, &c) || stricterProof || lacks(c.Addresses(), old.Addresses()) ||
		lacks(c.OpenPaths, old.OpenPaths) || lacks(c.Asks, old.Asks) || !sameRow(old.AccessRules.Claims, c.AccessRules.Claims) ||
		!sameRow(old.RADIUSSettings(), c.RADIUSSettings()) || iam.AcceptsFewerPasswords(&old, &c) || lacks(c.SudoGroups(), old.SudoGroups()) ||
		shorter(old.AccessLifetime, c.AccessLifetime) || shorter(old.RefreshLifetime, c.RefreshLifetime)
}

// losesCredential reports whether somebody may no longer act as the client, or the client is no longer trusted. It
// ignores secrets, because sites have their own.
func losesCredential(old, c iam.Client) bool {
	fewerAddresses := len(c.AllowedIPs) > 0 && (len(old.AllowedIPs) == 0 || lacks(c.AllowedIPs, old.AllowedIPs))
	return (old.Trusted && !c.Trusted) || fewerAddresses || lacks(c.CertThumbprints, old.CertThumbprints) ||
		old.CertName != c.CertName || old.KeysURI != c.KeysURI || !bytes.Equal(old.Keys, c.Keys)
}
