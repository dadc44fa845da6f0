package secret

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/keystone-auth/keystone/internal/iam"
)

// AuditSigner signs and verifies checkpoints of the audit log, with a key derived from the cluster secret. An auditor
// can verify the log with the public key alone.
type AuditSigner struct {
	keys atomic.Pointer[auditKeys]
}

// ErrOtherAuditKey is why a checkpoint fails after a change of the cluster secret, and also after a forgery.
var ErrOtherAuditKey = errors.New("signed by another key")

type auditKeys struct {
	// The private key is hidden behind a function; see ClusterSecret for the reason.
	private func() ed25519.PrivateKey
	public  []ed25519.PublicKey // the first belongs to the signing key; all are accepted
}

// NewAuditSigner returns an AuditSigner that signs with the current secret. It also accepts signatures of the previous
// secrets, so that the cluster secret can be replaced.
func NewAuditSigner(current ClusterSecret, previous ...ClusterSecret) *AuditSigner {
	n := &AuditSigner{}
	n.Use(current, previous...)
	return n
}

// Use replaces the secrets. Other calls may run at the same time.
func (n *AuditSigner) Use(current ClusterSecret, previous ...ClusterSecret) {
	private := current.auditKey()
	keys := &auditKeys{private: func() ed25519.PrivateKey { return private }}
	for _, s := range append([]ClusterSecret{current}, previous...) {
		keys.public = append(keys.public, s.auditKey().Public().(ed25519.PublicKey))
	}
	n.keys.Store(keys)
}

// AuditSignerOf returns an AuditSigner for public keys in the format that Key returns, with commas between them. It can
// verify but not sign.
func AuditSignerOf(list string) (*AuditSigner, bool) {
	keys := &auditKeys{}
	for key := range strings.SplitSeq(list, ",") {
		raw, err := hex.DecodeString(key)
		if err != nil || len(raw) != ed25519.PublicKeySize {
			return nil, false
		}
		keys.public = append(keys.public, raw)
	}

	n := &AuditSigner{}
	n.keys.Store(keys)
	return n, true
}

func (s ClusterSecret) auditKey() ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(expand(s.key(), labelAudit, ed25519.SeedSize))
}

// Key returns the current public key in hexadecimal.
func (n *AuditSigner) Key() string { return hex.EncodeToString(n.keys.Load().public[0]) }

// Sign fills in the key and the signature.
func (n *AuditSigner) Sign(c iam.AuditCheckpoint) iam.AuditCheckpoint {
	keys := n.keys.Load()
	c.Key = bytes.Clone(keys.public[0])
	c.Signature = ed25519.Sign(keys.private(), c.Message())
	return c
}

// Current tells whether the checkpoint names the key that signs now.
func (n *AuditSigner) Current(c iam.AuditCheckpoint) bool {
	return bytes.Equal(c.Key, n.keys.Load().public[0])
}

// Check verifies a checkpoint's signature. It does not trust the key that the checkpoint names, because anyone who can
// write to the file can sign with a key of their own.
func (n *AuditSigner) Check(c iam.AuditCheckpoint) error {
	for _, key := range n.keys.Load().public {
		if !bytes.Equal(c.Key, key) {
			continue
		}
		if ed25519.Verify(key, c.Message(), c.Signature) {
			return nil
		}
		return errors.New("it was altered or damaged. Compare the log with an earlier export or backup")
	}
	return fmt.Errorf("it was %w, %x. If you changed the cluster secret, set KEYSTONE_SECRET_PREVIOUS to the old secret", ErrOtherAuditKey, c.Key)
}
