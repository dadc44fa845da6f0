package fsm

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has the merge of clients until iam.SixImportRules, in which one mark stands for several fields.

// clientBefore is client with the old marks.
func (b *importing) clientBefore(row ImportedClient, last bool) (waits bool, err error) {
	sent, id := row, row.Client.ID
	rec, known := b.known(iam.ImportClient, id)
	p := b.extendedPartsOfClient(row, rec)
	old, exists := b.tx.Client(id)
	marks := marksOfClientDetails(&row.Client)

	switch {
	case exists && known && p.same(rec.Marks) && bytes.Equal(marks, rec.Details) && b.leavesClientAsIs(row, old, rec):
		b.done(iam.ImportClient, id, iam.ImportUnchanged)
		return false, nil
	case b.refusesFed(iam.ImportClient, id, old.Fed):
		return false, nil
	case known && !exists:
		b.refuse(iam.ImportClient, id, "id", deletedHereReason)
		return false, nil
	case !b.bindOrganization(&row, old):
		b.takeRestOfClient(sent)
		return false, nil
	}

	if b.takesRest {
		p.marks, marks = withMarksOf(p.marks, rec.Marks, withheldClientParts(row.Client)...), withMarksOf(marks, rec.Details, clientRegistrantDetail, clientAssociationsDetail)
	}

	switch missing := b.bindAccessRules(&row); {
	case missing == "":
	case !b.takesRest:
		b.refuseAccessRules(id, missing)
		b.takeRestOfClient(sent)
		return false, nil
	default:
		if unbound := b.changedReferences(sent.Client, rec.Details, marks); len(unbound) > 0 { // the earlier rules may give more access
			disableUntilCorrected(&row, old, p)
			marks = withMarksOf(marks, rec.Details, unbound...)
		}
	}

	if b.takesRest {
		marks = withholdClientRules(b.m, &row, old, p, marks, rec)
	}

	c := b.clientWithChangedParts(row, old, exists, p, rec)
	clientDetails.merge(&c, &row.Client, rec.Details, marks)

	if b.refusesAssociations(old, c) || b.refusesAPIAudience(old, c) {
		b.takeRestOfClient(sent)
		return false, nil
	}

	c.Hold, c.Active = b.followHold(old.Hold, c.Hold, c.Active, &rec)
	if b.dropEndedSecrets(old, &c) {
		b.refuse(iam.ImportClient, id, "client_secret_hash", secretHasReturned)
		b.takeRestOfClient(sent)
		return false, nil
	}

	if c.SecretHash != row.Client.SecretHash || !bytes.Equal(c.SecretDigest, row.Client.SecretDigest) {
		copyPreviousSecret(&c, &old) // the secret was replaced here: none of the source's may come back
	}
	if b.narrows() {
		marks = withholdFromClient(b.m, &c, old, p, marks, rec)
	}

	if waits, isRefused, err := b.settleClientID(sent, old, &c, last); waits || isRefused || err != nil {
		return waits, err
	}

	b.followRestore(old, &c, p.changed(rec.Marks, clientActive))
	b.followClientLockDown(old, &c)
	if rec.AwaitsDeletion {
		b.settleKeysOfReturnedClient(old, c)
	}

	outcome := b.putClient(old, c, exists)
	b.noteUnusableSecret(c, outcome)

	rec = iam.Imported{Kind: iam.ImportClient, ID: id, Marks: p.marks, Details: marks, Hold: rec.Hold}
	rec.Given = b.given(iam.ImportScope, row.Scopes)
	b.remember(rec)
	b.done(iam.ImportClient, id, outcome)
	return false, nil
}

func (b *importing) extendedPartsOfClient(row ImportedClient, rec iam.Imported) *columnGroups {
	p := partsOfClient(row)
	p.grow = true
	if row.Client.Configured() || len(rec.Marks) > clientSignIn*markBytes {
		p.add(string(store.Encode(row.Client.SignIn)))
	}
	return p
}

// clientWithChangedParts is like merged, for clients.
func (b *importing) clientWithChangedParts(row ImportedClient, old iam.Client, exists bool, p *columnGroups, rec iam.Imported) iam.Client {
	c := row.Client
	if b.batch.KeepRates {
		c.RatePerMinute, c.RatePerHour = old.RatePerMinute, old.RatePerHour
	}

	c.CreatedAt, c.UpdatedAt = b.times(c.CreatedAt, c.UpdatedAt, old.CreatedAt, old.UpdatedAt)
	if !exists || p.changed(rec.Marks, clientScopes) {
		scopes, all := b.scopesNamed(row.Scopes)
		c.Scopes = distinct(append(scopes, b.ownScopes(old.Scopes, rec, clientScopes)...))
		if !all {
			p.forget(clientScopes)
		}
	} else {
		c.Scopes = old.Scopes
	}

	if b.takesRest {
		c.Scopes = p.withoutAdditions(clientScopes, c.Scopes, old.Scopes)
	}
	if !exists {
		return c
	}
	return b.changedClient(old, c, p, rec.Marks, b.takesSecret(old, row, rec))
}

// changedClient copies the parts that the source has changed into the stored client c.
func (b *importing) changedClient(c, source iam.Client, p *columnGroups, was []byte, takesSecret bool) iam.Client {
	c.Scopes, c.CreatedAt, c.UpdatedAt = source.Scopes, source.CreatedAt, source.UpdatedAt
	c.LastUsed, c.TotalRequests = max(c.LastUsed, source.LastUsed), max(c.TotalRequests, source.TotalRequests)
	source.SAML, source.Protocol = c.SAML, c.Protocol // see clientDetails

	if p.optionalChanged(clientSignIn, was, c.Configured()) {
		c.SignIn = source.SignIn
	}
	if takesSecret {
		c.SecretDigest, c.SecretHash = source.SecretDigest, source.SecretHash
		copyPreviousSecret(&c, &source)
	}

	if p.changed(was, clientName) {
		c.ClientID, c.Type = source.ClientID, source.Type
	} else if b.takesRest && c.Type != source.Type && source.Type == iam.Confidential { // or it would still need no secret
		c.Type = source.Type
		p.forget(clientName)
	}

	if p.changed(was, clientActive) {
		c.Active = source.Active
	}
	if p.changed(was, clientTrusted) {
		c.Trusted = source.Trusted
	}
	if p.changed(was, clientLimits) {
		c.AccessLifetime, c.RefreshLifetime, c.RatePerMinute, c.RatePerHour = source.AccessLifetime, source.RefreshLifetime, source.RatePerMinute, source.RatePerHour
		c.AllowedIPs = source.AllowedIPs
	}
	if p.changed(was, clientText) {
		c.Name, c.Description, c.ContactEmail, c.WebsiteURL, c.WebhookURL = source.Name, source.Description, source.ContactEmail, source.WebsiteURL, source.WebhookURL
	}
	return c
}

// withheldClientParts lists the parts of a refused client that count as unchanged.
func withheldClientParts(c iam.Client) []int {
	parts := []int{clientName}
	if c.Active {
		parts = append(parts, clientActive)
	}
	if c.Trusted {
		parts = append(parts, clientTrusted)
	}
	return parts
}

// changedReferences lists the details of a client that name roles or groups, and that the source has changed.
func (b *importing) changedReferences(sent iam.Client, was, marks []byte) (changed []int) {
	sent.AccessRules = sent.WithReferences(func(iam.ID) iam.ID { return iam.ID{} })
	withoutReferences := marksOfClientDetails(&sent)
	for i := range len(marks) / markBytes {
		if mark := markAt(marks, i); mark != markAt(was, i) && mark != markAt(withoutReferences, i) {
			changed = append(changed, i)
		}
	}
	return changed
}

// withholdClientRules lets a refused row change a client's sign-in settings and access rules only if it narrows them. If the row may
// both give and take access, the client is disabled. It returns the marks of the details to merge.
func withholdClientRules(
	m Meta, row *ImportedClient, old iam.Client, p *columnGroups, details []byte, rec iam.Imported,
) []byte {
	wanted := old
	if p.optionalChanged(clientSignIn, rec.Marks, old.Configured()) {
		wanted.SignIn = row.Client.SignIn
		wanted.SAML, wanted.Protocol = old.SAML, old.Protocol // see clientDetails
	}
	if p.changed(rec.Marks, clientLimits) {
		wanted.AllowedIPs = row.Client.AllowedIPs
	}

	clientDetails.merge(&wanted, &row.Client, rec.Details, withMarksOf(details, rec.Details, clientPreviousSecretDetail, clientHoldDetail))
	if onlyNarrowsClient(m, old, wanted) {
		return details
	}

	const signInAt = clientSignIn * markBytes
	p.marks = slices.Concat(p.marks[:signInAt], rec.Marks[min(len(rec.Marks), signInAt):])
	if !slices.Equal(wanted.AllowedIPs, old.AllowedIPs) {
		p.marks = withMarksOf(p.marks, rec.Marks, clientLimits)
	}
	if !onlyNarrowsClient(m, wanted, old) {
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

// withholdFromClient is withholdFromUser for a client.
func withholdFromClient(m Meta, c *iam.Client, old iam.Client, p *columnGroups, marks []byte, was iam.Imported) []byte {
	wanted := *c
	*c = narrowClient(m, old, wanted)
	p.marks = withMarksOf(p.marks, was.Marks, clientLimits, clientText)
	if !slices.Equal(c.AllowedIPs, old.AllowedIPs) {
		p.forget(clientLimits)
	}
	if !sameRow(c.SignIn, wanted.SignIn) { // such as the order of a list
		p.marks = withMarksOf(p.marks, nil, clientSignIn)
	}
	p.forget(clientRest)
	return withoutUnsetMarks(clientDetails.marksAfterRefusal(&old, &wanted, c, was.Details, marks), clientAdmitDetail)
}

// optionalChanged reports whether the source has changed the last part, which only some rows have. If no earlier import
// has marked that part, a value that was set here stays.
func (p *columnGroups) optionalChanged(part int, was []byte, setHere bool) bool {
	from := part * markBytes
	switch {
	case len(p.marks) <= from:
		return false
	case len(was) <= from:
		return !setHere
	}
	return !bytes.Equal(was[from:], p.marks[from:])
}
