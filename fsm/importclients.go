package fsm

import (
	"bytes"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The parts of a client.
const (
	clientName = iota
	clientSecret
	clientActive
	clientTrusted
	clientScopes
	clientLimits
	clientText
	clientRest
	clientSignIn // only of clients that sign people in at the source, or did
)

func partsOfClient(row ImportedClient) *columnGroups {
	c, p := &row.Client, &columnGroups{marks: make([]byte, 0, (clientRest+1)*markBytes)}
	p.add(c.ClientID, string(c.Type))
	p.add(string(row.Hash))
	p.add(strconv.FormatBool(c.Active))
	p.add(strconv.FormatBool(c.Trusted))
	p.add(row.Scopes...)
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	p.add(append([]string{number(c.AccessLifetime), number(c.RefreshLifetime), number(c.RatePerMinute), number(c.RatePerHour)}, c.AllowedIPs...)...)
	p.add(c.Name, c.Description, c.ContactEmail, c.WebsiteURL, c.WebhookURL)
	p.add(append(moments(c.LastUsed, c.CreatedAt, c.UpdatedAt), number(c.TotalRequests))...)
	return p
}

func (b *importing) extendedPartsOfClient(row ImportedClient, rec iam.Imported) *columnGroups {
	p := partsOfClient(row)
	p.grow = true
	if row.Client.Configured() || len(rec.Marks) > clientSignIn*markBytes {
		p.add(string(store.Encode(row.Client.SignIn)))
	}
	return p
}

// leavesClientAsIs is leavesUserAsIs for a client.
func (b *importing) leavesClientAsIs(row ImportedClient, old iam.Client, p *columnGroups, rec iam.Imported) bool {
	if b.replacesUnusableHash(old.SecretHash, row.Client.SecretHash) || b.secretOutlivesSource(old, row.Client, p) {
		return false
	}
	return rec.AwaitsSince == 0 // otherwise the row has just returned
}

// client imports a client. If its client_id is taken and last is false, it waits for a retry; see importWithRetry.
func (b *importing) client(row ImportedClient, last bool) (waits bool, err error) {
	sent, id := row, row.Client.ID
	rec, known := b.known(iam.ImportClient, id)
	p := b.extendedPartsOfClient(row, rec)
	old, exists := b.tx.Client(id)
	marks := marksOfClientDetails(&row.Client)

	switch {
	case exists && known && p.same(rec.Marks) && bytes.Equal(marks, rec.Details) && b.leavesClientAsIs(row, old, p, rec):
		b.recordGiven(rec, b.given(iam.ImportScope, row.Scopes))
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

	c := b.mergedClient(row, old, exists, p, rec)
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

	if c.ClientID != old.ClientID && b.clientIDTaken(c) {
		if !last {
			return true, nil
		}

		renamed, refused, err := b.conflict(iam.ImportClient, id, "client_id", "client_id", func() string { return b.otherClientID(c) })
		if err != nil {
			return false, err
		}

		if renamed == "" {
			b.refuseByRule(iam.ImportClient, id, refused.Rule, refused.Field, refused.Message)
			b.takeRestOfClient(sent)
			return false, nil
		}

		c.ClientID = renamed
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

func (b *importing) followRestore(old iam.Client, c *iam.Client, statusChanged bool) {
	if statusChanged && deferToRestore(b.tx, b.m, old, c) {
		b.note("is_active", "the client stays disabled until you review it with \"keystone restore list\"")
	}
}

func (b *importing) noteUnusableSecret(c iam.Client, outcome string) {
	if iam.Unusable(c.SecretHash) && outcome != iam.ImportUnchanged {
		b.note("client_secret_hash", "Keystone can't check secrets against this hash: "+
			"create a new secret for the client")
	}
}

// clientIDTaken reports whether the client ID belongs to another client, or could be mistaken for a user's id.
func (b *importing) clientIDTaken(c iam.Client) bool {
	if other, taken := b.tx.ClientByClientID(c.ClientID); taken && other.ID != c.ID {
		return true
	}

	user, err := iam.ParseID(c.ClientID)
	if err != nil {
		return false
	}

	_, taken := b.tx.User(user)
	return taken
}

func (b *importing) otherClientID(c iam.Client) string {
	name := c.ClientID
	for _, end := range suffixes(c.ID) {
		if c.ClientID = clientIDWith(name, end); !b.clientIDTaken(c) {
			return c.ClientID
		}
	}
	return ""
}

func clientIDWith(name, end string) string { return name[:min(len(name), 255-1-len(end))] + "-" + end }

// mergedClient is like merged, for clients.
func (b *importing) mergedClient(row ImportedClient, old iam.Client, exists bool, p *columnGroups, rec iam.Imported) iam.Client {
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
	return b.changedClient(old, c, p, rec.Marks)
}

// changedClient copies the parts that the source has changed into the stored client c.
func (b *importing) changedClient(c, source iam.Client, p *columnGroups, was []byte) iam.Client {
	c.Scopes, c.CreatedAt, c.UpdatedAt = source.Scopes, source.CreatedAt, source.UpdatedAt
	c.LastUsed, c.TotalRequests = max(c.LastUsed, source.LastUsed), max(c.TotalRequests, source.TotalRequests)
	source.SAML, source.Protocol = c.SAML, c.Protocol // see clientDetails

	if p.optionalChanged(clientSignIn, was, c.Configured()) {
		c.SignIn = source.SignIn
	}
	if b.takesSecret(c, source, p, was) {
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

// takesSecret tells whether to import the source's secret. A secret that was created here stays, because programs already use it.
func (b *importing) takesSecret(here, source iam.Client, p *columnGroups, marks []byte) bool {
	changed := p.changed(marks, clientSecret)
	replaced := !isMarkOfHash(p.marks, clientSecret, "") && !b.m.Version.Predates(iam.ReplacedHashesEnd)
	switch {
	case b.replacesUnusableHash(here.SecretHash, source.SecretHash), b.secretOutlivesSource(here, source, p):
		return true
	case !changed || (source.SecretHash == here.SecretHash && bytes.Equal(source.SecretDigest, here.SecretDigest)):
	case here.SecretDigest != nil && !b.hasImportedDigest(here, marks):
		b.note("client_secret_hash", "the client keeps the secret that was created in Keystone. "+
			"The secret from the source was not imported")
	case iam.Unusable(source.SecretHash) && !replaced:
		b.note("client_secret_hash", "the client keeps its current secret, "+
			"because the source has no secret in a hash format that Keystone supports")
	default:
		return true
	}
	return false
}

const secretHasReturned = "this secret was replaced or revoked, and can't be used again. The secret that the source " +
	"had before has ended too. Create a new secret in the source, or with \"keystone client rotate-secret\""

// dropEndedSecrets keeps an import from giving a client a secret back. If the source has given up the client's present
// secret for such a secret, the row must be refused, and the rest of the row ends the present secret.
func (b *importing) dropEndedSecrets(old iam.Client, c *iam.Client) (refusesRow bool) {
	sent := currentSecret(*c)
	b.dropLeakedSecrets(old, c)
	b.dropReplacedSecrets(old, c)

	isDropped := !bytes.Equal(sent, currentSecret(*c))
	hadSecret := currentSecret(old) != nil || old.SecretHash == iam.WithheldHash
	if !isDropped || !hadSecret || b.m.Version.Predates(iam.ReplacedSecretsStayOut) {
		return false
	}

	c.SecretDigest, c.SecretHash = nil, iam.WithheldHash
	return !b.takesRest
}

// dropLeakedSecrets keeps an import from giving a client a secret or key from before a lock-down. Leaked secrets are
// recorded only from command version 5 on.
func (b *importing) dropLeakedSecrets(old iam.Client, c *iam.Client) {
	if field := removeLeakedKeys(b.tx, b.m, old, c); field != "" {
		b.note(field, "the field was not imported: it "+leakedKeyProblem)
	}
	if previous := previousSecret(*c); !bytes.Equal(previous, previousSecret(old)) && b.tx.IsLeakedSecret(previous) {
		copyPreviousSecret(c, &iam.Client{})
	}
	removeOlderSecretsIf(c, b.tx.IsLeakedSecret)
	if secret := currentSecret(*c); bytes.Equal(secret, currentSecret(old)) || !b.tx.IsLeakedSecret(secret) {
		return
	}

	b.note("client_secret_hash", "the secret was not imported, because it may have leaked and was revoked with \"keystone client lock-down\"")
	keepSecret(c, old)
}

// keepSecret gives an imported client the secret that it had, in place of one that it must not get.
func keepSecret(c *iam.Client, old iam.Client) {
	c.SecretDigest, c.SecretHash = old.SecretDigest, old.SecretHash
	if currentSecret(old) == nil {
		c.SecretDigest, c.SecretHash = nil, iam.UnusableHash // which the next secret of the source replaces
	}
}

// putClient writes the client, and revokes the access that it has lost.
func (b *importing) putClient(old, c iam.Client, exists bool) (outcome string) {
	c.Version = old.Version
	outcome = outcomeOf(exists, bytes.Equal(store.Encode(&old), store.Encode(&c)))
	if outcome == iam.ImportUnchanged {
		return outcome
	}

	replaced := old
	if exists && c.ClientID != old.ClientID { // tokens know the client by that name
		removeClient(b.tx, b.m, old)
		removeReplacedSecrets(b.m, old, &c)
		replaced, b.out.Revoked = iam.Client{}, true
	}

	revoked, _ := changeClient(b.tx, b.m, replaced, &c, clientCause{keepsDate: true, ownAudit: true})
	b.out.Revoked = b.out.Revoked || revoked
	b.auditClient(old, c)
	return outcome
}
