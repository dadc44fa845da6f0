package fsm

import (
	"crypto/sha256"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Whoever has stolen a client may have everything with which it authenticates. None of that works again after its lock-down. The
// lock-down removes keys and certificates. The secret stays while the client is disabled, to disconnect people from RADIUS devices.

// clientKeys are the fields, other than the secret, whose values a lock-down counts as leaked.
var clientKeys = []struct {
	field  string
	values func(iam.Client) []string
	remove func(*iam.Client)
}{
	{"jwks", iam.Client.PublicKeys, func(c *iam.Client) { c.Keys = nil }},
	// Nobody knows which keys the address has served, and nodes cache them, so the address itself is given up.
	{"jwks_uri", func(c iam.Client) []string { return []string{c.KeysURI} }, func(c *iam.Client) { c.KeysURI = "" }},
	{"tls_client_auth_thumbprints", func(c iam.Client) []string { return c.CertThumbprints }, func(c *iam.Client) { c.CertThumbprints = nil }},
	{"registration_token_digest", func(c iam.Client) []string { return []string{string(c.ManageDigest)} }, func(c *iam.Client) { c.ManageDigest = nil }},
	{"radius.certificates", func(c iam.Client) []string { return c.RADIUSSettings().Certificates }, func(c *iam.Client) {
		options := c.RADIUSSettings()
		options.Certificates, c.RADIUS = nil, &options
	}},
}

// voidClientKeys notes the keys and certificates of a client as leaked, and removes them. A site can't change those of a fed client, so
// it looks for leaked ones at each use.
func voidClientKeys(tx *store.Tx, m Meta, c *iam.Client) {
	if !m.Has(ruleLeakedStaysVoid) {
		return
	}
	for _, kind := range clientKeys {
		for _, value := range kind.values(*c) {
			if digest := iam.KeyDigest(value); value != "" && !tx.IsLeakedSecret(digest) {
				tx.PutLeakedSecret(digest)
			}
		}
	}
	dateLockDown(tx, m, *c)
	if !c.Fed {
		c.CertName = "" // the thief may be able to renew the certificate, so an administrator must enter its name again
		removeLeakedKeys(tx, m, iam.Client{}, c)
	}
}

// dateLockDown voids the certificates and platform tokens that others have issued to a client so far.
func dateLockDown(tx *store.Tx, m Meta, c iam.Client) {
	if !m.Has(ruleLeakedStaysVoid) {
		return
	}
	for _, subject := range []iam.ID{c.ID, subjectOfClientID(c.ClientID)} {
		marks := tx.RuleMarks(subject)
		marks.LockedDownAt = m.At
		tx.PutRuleMarks(marks)
	}
}

// subjectOfClientID is the subject of the marks that outlast a client, and apply to each later client with its client ID.
func subjectOfClientID(clientID string) iam.ID {
	sum := sha256.Sum256([]byte("keystone client id\n" + iam.Fold(clientID)))
	return iam.ID(sum[:])
}

// ClientLockedDownAt returns when the client, or a deleted client with the same client ID, was last locked down, or 0.
func ClientLockedDownAt(r *store.Reader, c *iam.Client) iam.Time {
	return max(r.RuleMarks(c.ID).LockedDownAt, r.RuleMarks(subjectOfClientID(c.ClientID)).LockedDownAt)
}

// HasLeakedKey tells whether a client has a key or a certificate that some client had when it was locked down.
func HasLeakedKey(r *store.Reader, c iam.Client) bool {
	for _, kind := range clientKeys {
		if slices.ContainsFunc(kind.values(c), func(v string) bool { return v != "" && r.IsLeakedSecret(iam.KeyDigest(v)) }) {
			return true
		}
	}
	return false
}

// removeLeakedKeys clears each field in which c has a leaked value that old lacks, and returns the name of one such field.
func removeLeakedKeys(tx *store.Tx, m Meta, old iam.Client, c *iam.Client) (field string) {
	if !m.Has(ruleLeakedStaysVoid) {
		return ""
	}
	for _, kind := range clientKeys {
		had := kind.values(old)
		if slices.ContainsFunc(kind.values(*c), func(v string) bool { return !slices.Contains(had, v) && tx.IsLeakedSecret(iam.KeyDigest(v)) }) {
			kind.remove(c)
			field = kind.field
		}
	}
	if c.AuthMethod() == iam.AuthBasic && len(c.SecretDigest) == 0 && c.SecretHash == "" {
		c.SecretDigest = iam.NoSecret
	}
	return field
}

const leakedKeyProblem = "may stand for a stolen key, because a client had this value when it was locked down. Create a new key, and use a new value"

func checkNoLeakedKeys(tx *store.Tx, m Meta, old, c iam.Client) error {
	if field := removeLeakedKeys(tx, m, old, &c); field != "" {
		return iam.Invalid(field, leakedKeyProblem)
	}
	return nil
}

// lockDownIsIncomplete tells whether a client is locked down, but its secrets are not noted as leaked yet; see completeLockDown.
func lockDownIsIncomplete(r *store.Reader, c iam.Client) bool {
	return c.Hold == iam.HoldLockedDown && r.RuleMarks(c.ID).SetupLinks == 0
}

// removeRevivedSecrets removes leaked or replaced secrets that a change would make work again.
func removeRevivedSecrets(tx *store.Tx, m Meta, old iam.Client, c *iam.Client) {
	// Imports, feeds and earlier releases leave a replaced secret in the row. After a lock-down, a secret is either leaked or new.
	if c.AuthMethod() == iam.AuthBasic && old.Hold != iam.HoldLockedDown {
		removeReplacedSecrets(m, old, c)
	}
	revives := c.Active && (!old.Active || old.AuthMethod() != c.AuthMethod())
	if !revives || !m.Has(ruleLeakedStaysVoid) {
		return
	}
	if lockDownIsIncomplete(&tx.Reader, old) {
		noteLeakedSecrets(tx, m, old)
	}
	if tx.IsLeakedSecret(previousSecret(*c)) {
		c.PreviousDigest, c.PreviousHash, c.PreviousUntil, c.PreviousSealed = nil, "", 0, nil
	}
	if tx.IsLeakedSecret(currentSecret(*c)) {
		removeCurrentSecret(c)
	}
}
