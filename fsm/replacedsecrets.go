package fsm

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A secret is often replaced because it was stolen, while a configuration file or the source of an import still has it.
// So the state remembers each replaced secret for good. A secret counts as replaced only for its owner, because several
// clients may share one. The owner is known by its ID and by its name, so that the record outlasts a deletion.

// replacedSecretKey is the key, in the table of leaked secrets, of a secret that an owner has given up.
func replacedSecretKey(owner iam.ID, secret []byte) []byte {
	sum := sha256.Sum256(slices.Concat([]byte("keystone replaced secret\n"), owner[:], secret))
	return sum[:]
}

func ownersOfClient(c iam.Client) []iam.ID { return []iam.ID{c.ID, subjectOfClientID(c.ClientID)} }

func ownersOfWebhook(s iam.Stream) []iam.ID {
	sum := sha256.Sum256([]byte("keystone webhook url\n" + s.URL))
	return []iam.ID{s.ID, iam.ID(sum[:])}
}

func noteReplaced(tx *store.Tx, owners []iam.ID, secret []byte) {
	for _, owner := range owners {
		if key := replacedSecretKey(owner, secret); !tx.IsLeakedSecret(key) {
			tx.PutLeakedSecret(key)
		}
	}
}

func isNotedAsReplaced(r *store.Reader, owners []iam.ID, secret []byte) bool {
	return slices.ContainsFunc(owners, func(owner iam.ID) bool { return r.IsLeakedSecret(replacedSecretKey(owner, secret)) })
}

// noteReplacedSecrets records the secrets that a change has taken from a client. After a deletion, next is the zero
// client. A deletion replaces nothing, so the client can be created again with its latest secret.
func noteReplacedSecrets(tx *store.Tx, m Meta, old, next iam.Client) {
	latest := currentSecret(next)
	if next.ID.IsZero() {
		latest = currentSecret(old)
	} else if bytes.Equal(currentSecret(old), latest) && len(secretsOf(old)) == len(secretsOf(next)) {
		return
	}
	if m.Version.Predates(iam.ReplacedSecretsStayOut) {
		return
	}

	// The marks have the secrets that were replaced before command version 11.
	for _, secret := range slices.Concat(secretsOf(old), tx.RuleMarks(old.ID).ReplacedSecrets) {
		if !bytes.Equal(secret, latest) {
			noteReplaced(tx, ownersOfClient(old), secret)
		}
	}
}

// WasReplaced tells whether a client, or a deleted client with its client ID, had a secret before its current one. The
// secret is given by its digest.
func WasReplaced(r *store.Reader, c iam.Client, secret []byte) bool {
	if secret == nil || bytes.Equal(secret, currentSecret(c)) {
		return false
	}
	if hasSecret(c, secret) || containsDigest(r.RuleMarks(c.ID).ReplacedSecrets, secret) {
		return true
	}
	return isNotedAsReplaced(r, ownersOfClient(c), secret)
}

// WasReplacedInWebhook is WasReplaced for a webhook, or a deleted webhook with its URL.
func WasReplacedInWebhook(r *store.Reader, s iam.Stream, digest []byte) bool {
	return isNotedAsReplaced(r, ownersOfWebhook(s), digest)
}

// ReplacedSecretError is the refusal of a client secret for which WasReplaced is true.
func ReplacedSecretError() error {
	return iam.Invalid("client_secret", "was replaced, so it can't be used again. "+
		"Use the secret that replaced it, or create a new one with: keystone secret generate client")
}

// checkNotReplaced refuses to give a client a secret back. A new client is passed without its secret.
func checkNotReplaced(tx *store.Tx, m Meta, c iam.Client, secret []byte) error {
	if WasReplaced(&tx.Reader, c, secret) && !m.Version.Predates(iam.ReplacedSecretsStayOut) {
		return ReplacedSecretError()
	}
	return nil
}

// dropReplacedSecrets keeps an import from giving a client a secret back.
func (b *importing) dropReplacedSecrets(old iam.Client, c *iam.Client) {
	here := old
	here.ID = c.ID
	here.ClientID = c.ClientID
	returns := func(secret []byte) bool {
		return WasReplaced(&b.tx.Reader, here, secret) && !b.m.Version.Predates(iam.ReplacedSecretsStayOut)
	}

	removeOldSecretsIf(c, func(secret []byte) bool { return !hasSecret(old, secret) && returns(secret) })
	if returns(currentSecret(*c)) {
		b.note("client_secret_hash", "the secret was not imported, because it was replaced and can't be used again")
		keepSecret(c, old)
	}
}
