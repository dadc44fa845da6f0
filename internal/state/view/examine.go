package view

import (
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Stage is the step of an introspection at which a token was found inactive.
type Stage string

// The stages, in their order.
const (
	StageSignature Stage = "signature" // see Finding.Flaw
	StageKey       Stage = "api_key"
	StageEpoch     Stage = "revoked_all"
	StageClient    Stage = "client_revoked"
	StageToken     Stage = "revoked"
	StageSession   Stage = "session_ended"
	StageSubject   Stage = "subject"
	StageAudience  Stage = iam.CheckWrongAudience
	StageRules     Stage = "access_rules"
	StagePassed    Stage = "active"
)

// Finding is the outcome of Examine.
type Finding struct {
	Stage  Stage
	Flaw   token.Flaw
	Issued *token.Claims // the claims of a genuine token, as issued
	Worth  *token.Claims // the effective claims; nil before StageAudience
	Answer []byte        // the introspection response, at StagePassed
}

// Examine takes the steps of IntrospectFor, and says at which one a token fails. It remembers nothing, so it doesn't count as a use of
// an API key, or as proof that a token has reached its owner.
func (v *View) Examine(reader *iam.Client, raw []byte, now iam.Time) Finding {
	return v.examine(v.memory.Load(), reader, raw, now)
}

// ExamineChecked is Examine for a token that was just checked. It relies on that check's verification of the signature.
func (v *View) ExamineChecked(reader *iam.Client, raw []byte, now iam.Time) Finding {
	m := *v.memory.Load()
	if !m.remembers(raw) { // a remembered token is genuine, although the keys may have forgotten its signature
		m.keys = m.keys.Recalling()
	}
	return v.examine(&m, reader, raw, now)
}

func (v *View) examine(m *memory, reader *iam.Client, raw []byte, now iam.Time) Finding {
	if secret.LooksLikeAPIKey(raw) || v.HasAPIKey(raw) {
		k := m.assessKey(secret.DigestOfAPIKey(raw), now)
		if k == nil {
			return Finding{Stage: StageKey}
		}
		return v.examineReader(reader, &k.about, *k.claims(), now)
	}

	t := m.genuine(nil, raw, now)
	if t == nil {
		return Finding{Stage: StageSignature, Flaw: m.keys.FlawOf(string(raw), m.expect(now))}
	}

	issued := t.details.claims
	t.settle(m)
	if m.over(t, now) {
		return Finding{Stage: m.revocationOf(t), Issued: &issued}
	}
	if good, _ := m.assess(t, raw, now); !good || m.over(t, now) {
		return Finding{Stage: StageSubject, Issued: &issued}
	}
	return v.examineReader(reader, t, issued, now)
}

func (m *memory) revocationOf(t *remembered) Stage {
	switch {
	case t.details.claims.Epoch < m.epoch.Number:
		return StageEpoch
	case t.revoked:
		return StageClient
	case m.tokens.has(t.key) || m.deadSource(t):
		return StageToken
	}
	return StageSession
}

func (v *View) examineReader(reader *iam.Client, t *remembered, issued token.Claims, now iam.Time) Finding {
	f := Finding{Stage: StageRules, Issued: &issued, Worth: &t.details.claims}
	if active, _ := v.tells(reader, t, now, true); active {
		f.Stage = StagePassed
		f.Answer, _ = v.finishAnswer(appendActive(nil, f.Worth), 0, reader, t, now, true)
	} else if !v.concerns(reader, t) {
		f.Stage = StageAudience
	}
	return f
}
