package streams

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// KeyOverlap is how long requests are signed with the old key too after it was replaced.
const KeyOverlap = 24 * time.Hour

// Service manages streams on every node, and sends on the leader. Its fields are set once, before the first call.
type Service struct {
	State *state.State
	View  *view.View
	Keys  vault.Keys
	Web   *outbound.Client
	Now   func() iam.Time
	Log   *slog.Logger
	// AllProblems collects the OwnProblems of all nodes. It may be nil.
	AllProblems func(context.Context) []Problem

	problems sync.Map // a Problem by the ID of its stream
}

func streamOf(res fsm.Result, err error) (iam.Stream, uint64, error) {
	var made iam.Stream
	if err == nil {
		err = res.Decode(&made)
	}
	return made, res.Index, err
}

// NewSecret makes a signing key: sealed for the state, and as text in the form of Standard Webhooks.
func (s *Service) NewSecret(ctx context.Context, id iam.ID) (sealed []byte, text string, err error) {
	dataKey, err := s.Keys.Key(ctx, iam.DataKeyStreams)
	if err != nil {
		return nil, "", err
	}
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	return dataKey.Seal(secretLabel(id), key), "whsec_" + base64.StdEncoding.EncodeToString(key), nil
}

// signingKeys are the keys of a webhook that are valid now.
func (s *Service) signingKeys(ctx context.Context, hook iam.Stream) (keys [][]byte, err error) {
	dataKey, err := s.Keys.Key(ctx, iam.DataKeyStreams)
	if err != nil {
		return nil, err
	}

	sealed := [][]byte{hook.Secret}
	for _, old := range iam.StillInGrace(hook.OldSecrets(), s.Now()) {
		sealed = append(sealed, old.Sealed)
	}

	for i, one := range sealed {
		key, err := dataKey.Open(secretLabel(hook.ID), one)
		if err != nil && i > 0 {
			continue // the old one was lost, and is replaced for that reason
		}
		if err != nil {
			return nil, errors.New("the webhook's signing key cannot be decrypted, because this cluster was restored with a different cluster secret: rotate the webhook's key")
		}

		keys = append(keys, key)
	}
	return keys, nil
}

// SecretDigests returns the SHA-256 digests of a webhook's current and replaced keys, as far as they can be opened.
func (s *Service) SecretDigests(ctx context.Context, hook iam.Stream) (digests [][]byte, err error) {
	dataKey, err := s.Keys.Key(ctx, iam.DataKeyStreams)
	if err != nil {
		return nil, err
	}

	for _, one := range append(hook.OldSecrets(), iam.OldSecret{Sealed: hook.Secret}) {
		if key, err := dataKey.Open(secretLabel(hook.ID), one.Sealed); err == nil {
			digest := sha256.Sum256(key)
			digests = append(digests, digest[:])
		}
	}
	return digests, nil
}

func secretLabel(id iam.ID) string { return "stream " + id.String() }
