package export

import (
	"context"
	"encoding/hex"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Only imported API keys are exported. Keystone keeps no record of its own keys after they end, so an old export could
// bring a revoked one back. An imported key that has ended leaves a row without a hash, so that the next cluster keeps it
// out too. A paused or suspended key has no row, which pauses it there. A rotated key counts as ended, because the
// next cluster would not know of the rotation, and an import of the old database would give the key its full lifetime.

var keyRecords = Kind[iam.Imported]{
	page: func(r *store.Reader, after iam.ID, most int) []iam.Imported {
		return r.ImportedRows(iam.ImportAPIKey, after, most)
	},
	ID: func(rec *iam.Imported) iam.ID { return rec.ID },
}

// ImportedKey returns the API key of an import's record, unless the key has ended.
func (s *State) ImportedKey(rec iam.Imported) (iam.APIKey, bool) {
	return fsm.LiveImportedKey(access.Moment{State: s.Reader, Now: max(s.Now, s.readAt)}, rec)
}

// ImportedKeys yields the imported API keys that have not ended, with their records.
func (s *State) ImportedKeys(yield func(iam.Imported, iam.APIKey) bool) {
	for rec := range keyRecords.All(s) {
		if k, isLive := s.ImportedKey(rec); isLive && !yield(rec, k) {
			return
		}
	}
}

func (s *State) apiKeyRows(yield func([]any) bool) {
	for rec := range keyRecords.All(s) {
		k, isLive := s.ImportedKey(rec)
		isLive = isLive && !k.Rotated
		if isLive && (k.PausedSince != 0 || access.APIKeySuspended(s.Reader, k)) {
			continue
		}

		user, application, client := text(k.Owner.String()), text(k.ClientID), text("")
		if k.Service {
			user, application, client = client, client, application
		}

		row := []any{[16]byte(rec.ID), hex.EncodeToString(k.Digest), user, application, client, k.Name, texts(k.Scope), k.ExpiresAt.Std()}
		if !isLive {
			row = []any{[16]byte(rec.ID), "", text(""), text(""), text(""), "ended", texts(nil), time.Unix(0, 0)}
		}
		if !yield(row) {
			return
		}
	}
}

func (e *exporter) writeAPIKeys(ctx context.Context) error {
	const definition = "id uuid PRIMARY KEY, key_hash text NOT NULL, user_id text, application text, client_id text, " +
		"name text NOT NULL, scopes text[], expires_at timestamptz NOT NULL"
	return e.writeIfNeeded(ctx, schema.APIKeysTarget, definition, e.change.now.apiKeyRows)
}
