package fsm

import (
	"crypto/ed25519"
	"slices"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/iam"
)

// checkpoint draws one that may be about an entry there is: of the first alone the hash can be foreseen.
// See TestAuditLogHolds for the others.
func (h *hints) checkpoint(t *rapid.T) iam.AuditCheckpoint {
	c := checkpointOf(iam.AuditEntry{Sequence: uint64(between(t, "sequence", 1, 2)), Hash: h.begin}, h.now)
	if c.Hash.IsZero() {
		c.Hash[0] = 1
	}
	return c
}

// checkpointOf is a checkpoint whose signature nobody looks at.
func checkpointOf(e iam.AuditEntry, at iam.Time) iam.AuditCheckpoint {
	return iam.AuditCheckpoint{
		Sequence:  e.Sequence,
		Hash:      e.Hash,
		At:        at,
		Key:       make([]byte, ed25519.PublicKeySize),
		Signature: make([]byte, ed25519.SignatureSize),
	}
}

func genTrimAudit(t *rapid.T, h *hints) Command {
	c := &TrimAudit{Checkpoint: h.checkpoint(t)}
	c.Checkpoint.Removed = true
	return c
}

func genSignAudit(t *rapid.T, h *hints) Command {
	c := &SignAudit{Checkpoints: []iam.AuditCheckpoint{h.checkpoint(t)}}
	c.Checkpoints[0].Removed = !mostly(t, "kept")
	return c
}

func genRotateSecret(t *rapid.T, _ *hints) Command {
	return &RotateSecret{
		ID:     genID(t, 'c', 2),
		Digest: digest(between(t, "secret", 1, 3)),
		Grace:  one(t, "grace", []int64{0, 1, 3600}),
	}
}

func genSuspendCacheLease(t *rapid.T, _ *hints) Command {
	return &SuspendCacheLease{ID: genID(t, 'c', 2)}
}

func genRecordUse(t *rapid.T, h *hints) Command {
	use := Use{ID: genID(t, 'c', 2), Requests: rapid.Int64Range(0, 9).Draw(t, "requests"), Last: h.now}
	return &RecordUse{Uses: slices.Repeat([]Use{use}, between(t, "uses", 0, 2))}
}
