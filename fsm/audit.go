package fsm

import (
	"crypto/ed25519"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxTrim bounds the audit entries that one command removes, and MaxSign the checkpoints that one writes,
// so that the transaction stays short.
const (
	MaxTrim = 1000
	MaxSign = 100
)

// TrimAudit removes the oldest audit entries, up to and including the entry that the checkpoint signs. Invariant: the
// first remaining entry directly follows a checkpoint and carries that checkpoint's hash, and the newest entry always
// remains. A stream that still needed a removed entry stops and reports this.
type TrimAudit struct {
	Checkpoint iam.AuditCheckpoint `cbor:"1,keyasint"`
}

func (c *TrimAudit) event() Event {
	return Event{"audit.trimmed", strconv.FormatUint(c.Checkpoint.Sequence, 10)}
}

// Validate implements Command.
func (c *TrimAudit) Validate() error {
	if !c.Checkpoint.Removed {
		return iam.Errorf(iam.InternalError, "Keystone tried to remove old audit entries without a signed record of their removal.")
	}
	return checkCheckpoint(c.Checkpoint)
}

func (c *TrimAudit) apply(tx *store.Tx, m Meta) (any, error) {
	first, last := tx.AuditRange()
	upTo := c.Checkpoint.Sequence
	if upTo < first || upTo >= last || tx.AuditNumbering().Count(max(first, 1), upTo) > MaxTrim {
		return nil, iam.Errorf(iam.Conflict, "The old audit entries were not removed, because the audit log has changed in the meantime.")
	}

	if err := checkMatchesAuditLog(tx, c.Checkpoint); err != nil {
		return nil, err
	}

	tx.TrimAudit(upTo)
	stopLaggingStreams(tx, m, upTo)
	tx.PutCheckpoint(c.Checkpoint)
	return nil, nil
}

// SignAudit appends a checkpoint of the audit log, or re-signs old ones after the cluster secret has changed. Invariant: a checkpoint's hash
// matches its entry. It writes no audit entry, because every signature would then leave an unsigned entry behind.
type SignAudit struct {
	Checkpoints []iam.AuditCheckpoint `cbor:"1,keyasint"`
}

func (*SignAudit) event() Event { return Event{} }

// Validate implements Command.
func (c *SignAudit) Validate() error {
	if len(c.Checkpoints) == 0 || len(c.Checkpoints) > MaxSign {
		return iam.Errorf(iam.InternalError, "Between 1 and %d checkpoints can be written at a time.", MaxSign)
	}

	for i, checkpoint := range c.Checkpoints {
		if i > 0 && checkpoint.Sequence <= c.Checkpoints[i-1].Sequence {
			return iam.Errorf(iam.InternalError, "The audit checkpoints must be sorted by entry number.")
		}
		if err := checkCheckpoint(checkpoint); err != nil {
			return err
		}
	}
	return nil
}

func (c *SignAudit) apply(tx *store.Tx, _ Meta) (any, error) {
	newest, _ := tx.LastCheckpoint()
	for _, checkpoint := range c.Checkpoints {
		old, again := tx.Checkpoint(checkpoint.Sequence)
		switch {
		case again && (old.Hash != checkpoint.Hash || old.Removed != checkpoint.Removed):
			return nil, iam.Errorf(iam.Conflict, "Keystone could not sign an entry of the audit log, because that entry already has a signature for different content.")
		case again:
			continue
		case checkpoint.Removed || checkpoint.Sequence < newest.Sequence:
			return nil, iam.Errorf(iam.Conflict, "Keystone signs the audit log regularly. It skipped one signature, because a newer one is already stored.")
		}

		if err := checkMatchesAuditLog(tx, checkpoint); err != nil {
			return nil, err
		}
	}

	for _, checkpoint := range c.Checkpoints {
		tx.PutCheckpoint(checkpoint)
	}
	return nil, nil
}

// checkMatchesAuditLog refuses a checkpoint whose audit entry is missing or has another hash.
func checkMatchesAuditLog(tx *store.Tx, c iam.AuditCheckpoint) error {
	if e, ok := tx.AuditEntry(c.Sequence); !ok || e.Hash != c.Hash {
		return iam.Errorf(iam.Conflict, "Keystone did not store a signature for the audit log, because the signed entry is missing or differs. To check the log, run \"keystone audit verify\".")
	}
	return nil
}

// checkCheckpoint checks only the format. Verifying the signature is up to the holders of the key.
func checkCheckpoint(c iam.AuditCheckpoint) error {
	if c.Sequence == 0 || c.Hash.IsZero() || c.At <= 0 || len(c.Key) != ed25519.PublicKeySize || len(c.Signature) != ed25519.SignatureSize {
		return iam.Errorf(iam.InternalError, "A signed checkpoint of the audit log needs an entry number, a hash, a time, a public key and a signature.")
	}
	return nil
}
