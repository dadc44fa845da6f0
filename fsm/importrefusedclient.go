package fsm

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// withholdClientRules lets a refused row change a client's sign-in settings and access rules only if it narrows them. If the row may
// both give and take access, the client is disabled. It returns the marks of the details to merge.
func withholdClientRules(row *ImportedClient, old iam.Client, p *columnGroups, details []byte, rec iam.Imported) []byte {
	wanted := old
	if p.optionalChanged(clientSignIn, rec.Marks, old.Configured()) {
		wanted.SignIn = row.Client.SignIn
		wanted.SAML, wanted.Protocol = old.SAML, old.Protocol // see clientDetails
	}
	if p.changed(rec.Marks, clientLimits) {
		wanted.AllowedIPs = row.Client.AllowedIPs
	}
	clientDetails.merge(&wanted, &row.Client, rec.Details, withMarksOf(details, rec.Details, clientPreviousSecretDetail, clientHoldDetail))
	if clientAllowsNoMore(wanted, old) {
		return details
	}
	const signInAt = clientSignIn * markBytes
	p.marks = slices.Concat(p.marks[:signInAt], rec.Marks[min(len(rec.Marks), signInAt):])
	if !slices.Equal(wanted.AllowedIPs, old.AllowedIPs) {
		p.marks = withMarksOf(p.marks, rec.Marks, clientLimits)
	}
	if !clientAllowsNoMore(old, wanted) {
		disableUntilCorrected(row, old, p)
	}
	return withMarksOf(rec.Details, details, clientPreviousSecretDetail, clientHoldDetail)
}

// disableUntilCorrected makes a refused row disable its client. A client that was disabled here stays so after the correction.
func disableUntilCorrected(row *ImportedClient, old iam.Client, p *columnGroups) {
	if old.Active && row.Client.Active {
		row.Client.Active = false
		p.forget(clientActive) // as in disableBlocked
	}
}

// clientAllowsNoMore tells whether c is certain to allow nothing that other does not. Fields that it can't rank must be equal.
func clientAllowsNoMore(c, other iam.Client) bool {
	addsAddress := lacks(other.RedirectURIs, c.RedirectURIs) || lacks(other.LogoutURIs, c.LogoutURIs) ||
		lacks(other.WebOrigins, c.WebOrigins) || lacks(other.OpenPaths, c.OpenPaths)
	addsCaller := widensAllowList(c.AllowedIPs, other.AllowedIPs) ||
		widensAllowList(slices.Concat(c.AllowedRoles, c.AllowedGroups), slices.Concat(other.AllowedRoles, other.AllowedGroups))
	if addsAddress || addsCaller || (other.SecondFactor && !c.SecondFactor) {
		return false
	}
	c.RedirectURIs, c.LogoutURIs, c.WebOrigins, c.OpenPaths = other.RedirectURIs, other.LogoutURIs, other.WebOrigins, other.OpenPaths
	c.AllowedIPs, c.AllowedRoles, c.AllowedGroups, c.SecondFactor = other.AllowedIPs, other.AllowedRoles, other.AllowedGroups, other.SecondFactor
	return bytes.Equal(store.Encode(&c), store.Encode(&other))
}

// widensAllowList compares two lists that allow everything when they are empty.
func widensAllowList[T comparable](now, was []T) bool {
	return len(was) > 0 && (len(now) == 0 || lacks(was, now))
}
