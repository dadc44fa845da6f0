package fsm

import (
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RevocationLifetime is how long a revocation is kept: it outlives every token that was issued before it, with room for
// clocks that differ.
const RevocationLifetime = iam.MaxTokenLifetime + time.Hour

// RevokeToken revokes one access token (RFC 7009). It is idempotent.
type RevokeToken struct {
	Jti  string `cbor:"1,keyasint"`
	User iam.ID `cbor:"2,keyasint,omitzero"` // whose it was, for the audit log
}

func (c *RevokeToken) event() Event { return Event{"token.revoked", c.Jti} }

// Validate implements Command.
func (c *RevokeToken) Validate() error {
	if c.Jti == "" || len(c.Jti) > 255 {
		return iam.Errorf(iam.InvalidToken, "The token's id (jti) is missing or too long.")
	}
	return nil
}

func (c *RevokeToken) apply(tx *store.Tx, m Meta) (any, error) {
	revokeToken(tx, m, c.Jti)
	return nil, nil
}

func revokeToken(tx *store.Tx, m Meta, jti string) {
	tx.PutRevocation(iam.Revocation{
		Kind: iam.RevokedToken, Subject: jti, Before: m.At, ExpiresAt: m.At.Add(RevocationLifetime),
	})
}

// revokeIssued never weakens a revocation that reaches further, such as that of a subject which is
// gone for good.
func revokeIssued(tx *store.Tx, m Meta, kind iam.RevocationKind, subject string) {
	r := iam.Revocation{Kind: kind, Subject: subject, Before: m.At, ExpiresAt: m.At.Add(RevocationLifetime), Index: m.Index}
	if old, ok := tx.Revocation(kind, subject); ok && old.Before > r.Before {
		r.Before, r.ExpiresAt = old.Before, max(old.ExpiresAt, r.ExpiresAt)
	}
	tx.PutRevocation(r)
}

// revokeForGood also revokes future tokens of a deleted subject, because a node that has not seen the deletion may still issue them.
func revokeForGood(tx *store.Tx, m Meta, kind iam.RevocationKind, subject string) {
	end := m.At.Add(RevocationLifetime)
	tx.PutRevocation(iam.Revocation{Kind: kind, Subject: subject, Before: end, ExpiresAt: end, Index: m.Index})
}
