package fsm

import (
	"bytes"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// leavesClientAsIs is leavesUserAsIs for a client.
func (b *importing) leavesClientAsIs(row ImportedClient, old iam.Client, rec iam.Imported) bool {
	if b.replacesUnusableHash(old.SecretHash, row.Client.SecretHash) || b.secretOutlivesSource(old, row) {
		return false
	}
	return rec.AwaitsSince == 0 // otherwise the row has just returned
}

// client imports a client. If its client_id is taken and last is false, it waits for a retry; see importWithRetry.
func (b *importing) client(row ImportedClient, last bool) (waits bool, err error) {
	sent, id := row, row.Client.ID
	stored, known := b.known(iam.ImportClient, id)
	if b.keepsOldMarks(stored) {
		return b.clientBefore(row, last)
	}

	old, exists := b.tx.Client(id)
	m := compareClient(row, old, stored)
	m.rec.Given = b.given(iam.ImportScope, row.Scopes)

	switch {
	case exists && known && len(m.changed) == 0 && b.leavesClientAsIs(row, old, m.rec):
		b.leaveUnchanged(stored, m.rec)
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

	missing := b.bindAccessRules(&row)
	if missing != "" && !b.takesRest {
		b.refuseAccessRules(id, missing)
		b.takeRestOfClient(sent)
		return false, nil
	}

	c := b.mergedClient(row, old, m)
	if !b.takesRest && (b.refusesAssociations(old, c) || b.refusesAPIAudience(old, c) || b.refusesNewPaths(old, c)) {
		b.takeRestOfClient(sent)
		return false, nil
	}

	c.Hold, c.Active = b.followHold(old.Hold, c.Hold, c.Active, &m.rec)
	if b.dropEndedSecrets(old, &c) {
		b.refuse(iam.ImportClient, id, "client_secret_hash", secretHasReturned)
		b.takeRestOfClient(sent)
		return false, nil
	}

	if c.SecretHash != row.Client.SecretHash || !bytes.Equal(c.SecretDigest, row.Client.SecretDigest) {
		copyPreviousSecret(&c, &old) // the secret was replaced here: none of the source's may come back
	}
	if b.takesRest {
		c = narrowRefusedClient(old, c, m, missing != "")
	}

	if waits, isRefused, err := b.settleClientID(sent, old, &c, last); waits || isRefused || err != nil {
		return waits, err
	}

	b.followRestore(old, &c, m.changed.has(goName.Active) && (!b.takesRest || !row.Client.Active))
	b.followClientLockDown(old, &c)
	if m.rec.AwaitsDeletion {
		b.settleKeysOfReturnedClient(old, c)
	}

	outcome := b.putClient(old, c, exists)
	b.noteUnusableSecret(c, outcome)

	b.remember(iam.Imported{Kind: iam.ImportClient, ID: id, Fields: m.rec.Fields, Hold: m.rec.Hold, Given: m.rec.Given})
	b.done(iam.ImportClient, id, outcome)
	return false, nil
}

// settleClientID is settleNames for a client. It refuses the row itself.
func (b *importing) settleClientID(
	sent ImportedClient, old iam.Client, c *iam.Client, last bool,
) (waits, isRefused bool, err error) {
	if c.ClientID == old.ClientID || !b.clientIDTaken(*c) {
		return false, false, nil
	}
	if !last {
		return true, false, nil
	}

	otherID := func() string { return b.otherClientID(*c) }
	renamed, refused, err := b.conflict(iam.ImportClient, c.ID, "client_id", "client_id", otherID)
	if err != nil {
		return false, false, err
	}

	if renamed == "" {
		b.refuseByRule(iam.ImportClient, c.ID, refused.Rule, refused.Field, refused.Message)
		b.takeRestOfClient(sent)
		return false, true, nil
	}

	c.ClientID = renamed
	return false, false, nil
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

// takesSecret tells whether to import the source's secret. A secret that was created here stays, because programs already use it.
func (b *importing) takesSecret(here iam.Client, row ImportedClient, rec iam.Imported) bool {
	source, was := row.Client, clientMark(rec, goName.SecretHash)
	changed := was != iam.MarkOfText(string(row.Hash))
	replaced := row.tellsSecret() && !b.m.Version.Predates(iam.ReplacedHashesEnd)
	switch {
	case b.replacesUnusableHash(here.SecretHash, source.SecretHash), b.secretOutlivesSource(here, row):
		return true
	case !changed || (source.SecretHash == here.SecretHash && bytes.Equal(source.SecretDigest, here.SecretDigest)):
	case here.SecretDigest != nil && !b.hasImportedDigest(here, was):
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

func (r ImportedClient) tellsSecret() bool { return !bytes.Equal(r.Hash, untoldDigest[:]) }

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

	m := b.sparingKeysOfClient(old, c)
	revoked, _ := changeClient(b.tx, m, replaced, &c, clientCause{keepsDate: true, ownAudit: true})
	if !c.Active {
		b.pauseSparedKeys(m, c.ID)
	}

	b.out.Revoked = b.out.Revoked || revoked
	b.auditClient(old, c)
	return outcome
}
