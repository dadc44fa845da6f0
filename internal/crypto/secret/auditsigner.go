package secret

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/keystone-auth/keystone/internal/iam"
)

// AuditSigner signs checkpoints of the audit log under a key from the cluster secret, and tells whether one
// was signed under it. The public half can be given to whoever is to prove the log without the secret.
type AuditSigner struct {
	keys atomic.Pointer[auditKeys]
}

type auditKeys struct {
	// The private key lies behind a function for the reason that ClusterSecret names.
	private func() ed25519.PrivateKey
	public  []ed25519.PublicKey // the first one signs, all count
}

// NewAuditSigner makes an AuditSigner that signs under current and takes what any of the secrets signed, so that
// the cluster secret can be exchanged.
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

// AuditSignerOf makes an AuditSigner of a public key, as Key gives it. It only takes signatures.
func AuditSignerOf(key string) (*AuditSigner, bool) {
	raw, err := hex.DecodeString(key)
	n := &AuditSigner{}
	n.keys.Store(&auditKeys{public: []ed25519.PublicKey{raw}})
	return n, err == nil && len(raw) == ed25519.PublicKeySize
}

func (s ClusterSecret) auditKey() ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(expand(s.key(), labelAudit, ed25519.SeedSize))
}

// Key is the public key that counts now, in hexadecimal digits.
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

// Check tells what is wrong with a checkpoint's signature. The key that the checkpoint names proves
// nothing: whoever can write into the file can sign under a key of their own.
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
	return fmt.Errorf("it was signed with an unknown key. If you changed the cluster secret, set KEYSTONE_SECRET_PREVIOUS to the old secret. The unknown key is %x", c.Key)
}
