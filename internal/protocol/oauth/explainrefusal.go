package oauth

import (
	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// ExplainRefusal is ExplainToken for a token that a check has just refused. It asks no other node, and does not verify
// the signature again. It sets the subject, the reason, the explanation and the remedy. reader may be nil.
func (s *Service) ExplainRefusal(reader *iam.Client, raw []byte, now iam.Time) (check api.RecordedCheck) {
	found := s.View.ExamineChecked(reader, raw, now)
	v := tokenVerdict{"changed_meanwhile", "The token was refused, but it was active a moment later.", "Try again."}

	err := s.State.Read(func(r *store.Reader) error {
		r.ShareRows()
		check.Subject = subjectOfRefused(r, found, raw)
		if found.Stage != view.StagePassed {
			v = s.verdictOn(s.moment(r), found, reader, string(raw))
		}
		return nil
	})
	if err != nil {
		v = tokenVerdict{string(iam.InternalError), "This node could not read its data.", "Run: keystone doctor"}
	}

	check.Reason, check.Explanation, check.Remedy = v.reason, v.explanation, v.remedy
	return check
}

// subjectOfRefused returns "" unless the token is genuine.
func subjectOfRefused(r *store.Reader, found view.Finding, raw []byte) (subject string) {
	switch {
	case found.Issued != nil:
		return found.Issued.Subject
	case found.Stage == view.StageKey:
		digest := secret.DigestOfAPIKey(raw)
		if key, exists := r.APIKeyByDigest(digest[:]); exists && key.Service {
			return key.ClientID
		} else if exists {
			return key.Owner.String()
		}
	case found.Flaw.Genuine() && found.Flaw != token.NotAccessToken: // no check verifies a token of another type
		subject, _ = token.UnverifiedClaims(string(raw))["sub"].(string)
	}
	return subject
}
