package fsm

import (
	"crypto/sha256"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RotateSecret gives a client a new secret. Invariant: each old secret works only during its own grace period, and
// never becomes the client's secret again. A rotation without a grace period ends all old secrets. Tokens that were
// already issued are not affected. While a client is locked down, the secrets that it had at the lock-down get no grace
// period. Its value is the iam.Client.
type RotateSecret struct {
	ID        iam.ID `cbor:"1,keyasint"`
	Digest    []byte `cbor:"2,keyasint"`             // SHA-256 of the new secret
	Grace     int64  `cbor:"3,keyasint,omitempty"`   // seconds
	IfVersion uint64 `cbor:"4,keyasint,omitempty"`   // as in UpdateUser
	Sealed    []byte `cbor:"530,keyasint,omitempty"` // the new iam.Client.SealedSecret
}

func (c *RotateSecret) event() Event { return Event{"client.secret_rotated", c.ID.String()} }

// Validate implements Command.
func (c *RotateSecret) Validate() error {
	if len(c.Digest) != sha256.Size {
		return iam.Errorf(iam.InternalError, "The digest of a secret must be 32 bytes long.")
	}
	if c.Grace < 0 || c.Grace > iam.MaxGrace {
		return iam.Invalid("grace_seconds", "must be between 0 and %d", iam.MaxGrace)
	}
	return nil
}

func (c *RotateSecret) apply(tx *store.Tx, m Meta) (any, error) {
	n, ok := tx.Client(c.ID)
	if !ok {
		return nil, noClient()
	}
	if err := unchanged(c.IfVersion, n.Version); err != nil {
		return nil, err
	}
	if n.Type != iam.Confidential {
		return nil, iam.Errorf(iam.Conflict, "A public client has no secret.")
	}
	if err := access.CheckNotLeaked(&tx.Reader, c.Digest); err != nil {
		return nil, err
	}
	if err := checkNotReplaced(tx, m, n, c.Digest); err != nil {
		return nil, err
	}

	adoptAuditedLockDown(tx, m, &n)
	old := n
	inGrace := iam.MakeRoomInGrace(slices.DeleteFunc(n.OldSecrets(), isPlaceholder), m.At)
	removeOldSecrets(&n)

	stolen := n.Hold == iam.HoldLockedDown && tx.IsLeakedSecret(currentSecret(n))
	if c.Grace > 0 && !stolen {
		if !m.Version.Predates(iam.GracePeriodsOverlap) && len(inGrace) > 0 {
			n.OlderSecrets = inGrace
		}
		n.PreviousDigest, n.PreviousHash, n.PreviousSealed = n.SecretDigest, n.SecretHash, n.SealedSecret
		n.PreviousUntil = m.At.Add(time.Duration(c.Grace) * time.Second)
	}

	n.SecretDigest, n.SecretHash, n.SealedSecret = c.Digest, "", c.Sealed
	changeClient(tx, m, old, &n, clientCause{partial: true})
	return n, nil
}

// removeReplacedSecrets ends the secrets of a client that authenticates by keys, a certificate or a workload identity. Nobody guards
// such a secret any more, so it must not work again when its replacement is removed. A new secret in c stays.
func removeReplacedSecrets(m Meta, replaced iam.Client, c *iam.Client) {
	if method := replaced.AuthMethod(); method == iam.AuthBasic || method == iam.AuthNone ||
		m.Version.Predates(iam.ReplacedSecretsEnd) {
		return
	}

	wasReplaced := func(secret []byte) bool { return hasSecret(replaced, secret) }
	removeOldSecretsIf(c, wasReplaced)
	if wasReplaced(currentSecret(*c)) {
		removeCurrentSecret(c)
	}
}

// EndedSecrets tells which secrets of a client were valid before a change, and are not afterward. For the old secrets,
// it returns the times until which they would have worked. No command calls it.
func EndedSecrets(old, next iam.Client) (current bool, older []iam.Time) {
	if old.AuthMethod() != iam.AuthBasic {
		return false, nil
	}

	hasEnded := func(secret []byte) bool {
		return secret != nil && (!hasSecret(next, secret) || next.AuthMethod() != iam.AuthBasic)
	}
	for _, s := range iam.StillInGrace(old.OldSecrets(), next.UpdatedAt) {
		if hasEnded(oldSecret(s)) {
			older = append(older, s.Until)
		}
	}
	return hasEnded(currentSecret(old)), older
}

func removePreviousSecret(c *iam.Client) {
	c.PreviousDigest, c.PreviousHash, c.PreviousUntil, c.PreviousSealed = nil, "", 0, nil
}

func removeOldSecrets(c *iam.Client) {
	removePreviousSecret(c)
	c.OlderSecrets = nil
}

func removeOldSecretsIf(c *iam.Client, ends func(secret []byte) bool) {
	if ends(previousSecret(*c)) {
		removePreviousSecret(c)
	}
	removeOlderSecretsIf(c, ends)
}

func removeOlderSecretsIf(c *iam.Client, ends func(secret []byte) bool) {
	var left []iam.OldSecret
	for _, s := range c.OlderSecrets {
		if !ends(oldSecret(s)) {
			left = append(left, s)
		}
	}
	c.OlderSecrets = left
}

func removeCurrentSecret(c *iam.Client) {
	if isSecretDigest(c.SecretDigest) {
		c.SecretDigest, c.SecretHash, c.SealedSecret = iam.NoSecret, "", nil
	} else {
		c.SecretHash = iam.UnusableHash // which the next secret of the import's source replaces
	}
}

// MaxUses bounds the clients of one RecordUse.
const MaxUses = 500

// Use counts a client's requests to one node since that node's last report.
type Use struct {
	ID       iam.ID   `cbor:"1,keyasint"`
	Requests int64    `cbor:"2,keyasint"`
	Last     iam.Time `cbor:"3,keyasint"`
}

// RecordUse adds a node's request counts to the clients' counters. Invariant: only the counters change, so using a client causes no write
// conflicts and no rechecking of tokens. Deleted clients are skipped. Its value is the number of clients updated.
type RecordUse struct {
	Uses []Use `cbor:"1,keyasint"`
}

func (*RecordUse) event() Event { return Event{} }

// Validate implements Command.
func (c *RecordUse) Validate() error {
	if len(c.Uses) > MaxUses {
		return iam.Errorf(iam.InternalError, "Keystone can save usage statistics for at most %d clients at a time.", MaxUses)
	}

	for _, u := range c.Uses {
		if u.Requests < 0 || u.Last < 0 {
			return iam.Errorf(iam.InternalError, "A client's request count and time of last use must not be negative.")
		}
	}
	return nil
}

func (c *RecordUse) apply(tx *store.Tx, m Meta) (any, error) {
	n := 0
	for _, u := range c.Uses {
		if client, ok := tx.Client(u.ID); ok {
			client.TotalRequests += u.Requests
			client.LastUsed = max(client.LastUsed, min(u.Last, m.At))
			touchClient(tx, client)
			n++
		}
	}
	return n, nil
}

// The thief of a client may have all of its credentials, so none of them works again after a lock-down. The lock-down
// removes keys and certificates. The secret stays while the client is disabled, because it is needed to disconnect
// people from RADIUS devices.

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

// voidClientKeys records the keys and certificates of a client as leaked, and removes them. A site can't change a fed
// client, so it checks for leaked keys and certificates at each use instead.
func voidClientKeys(tx *store.Tx, m Meta, c *iam.Client) {
	if m.Version.Predates(iam.LeakedKeysStayVoid) {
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
	if m.Version.Predates(iam.LeakedKeysStayVoid) {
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
	if !revives || m.Version.Predates(iam.LeakedKeysStayVoid) {
		return
	}

	if lockDownIsIncomplete(&tx.Reader, old) {
		noteLeakedSecrets(tx, m, old)
	}
	removeOldSecretsIf(c, tx.IsLeakedSecret)
	if tx.IsLeakedSecret(currentSecret(*c)) {
		removeCurrentSecret(c)
	}
}
