package oauth

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// KeyChoice chooses among the API keys that a restore or a recovery has suspended.
type KeyChoice struct {
	IDs []string
	All bool
	// Limit, if not 0, and After divide All into pages.
	Limit int
	After string
}

// ResumeAPIKeys makes suspended keys work again, and returns their ids and the log index.
func (s *Service) ResumeAPIKeys(ctx context.Context, o fsm.Origin, by iam.Permissions, choice KeyChoice) ([]iam.ID, uint64, error) {
	return s.settleSuspendedKeys(ctx, o, by, choice, false)
}

// DiscardAPIKeys revokes suspended keys, and returns their ids and the log index.
func (s *Service) DiscardAPIKeys(ctx context.Context, o fsm.Origin, by iam.Permissions, choice KeyChoice) ([]iam.ID, uint64, error) {
	return s.settleSuspendedKeys(ctx, o, by, choice, true)
}

func (s *Service) settleSuspendedKeys(ctx context.Context, o fsm.Origin, by iam.Permissions, choice KeyChoice, revoke bool) (done []iam.ID, index uint64, err error) {
	if err := s.State.Read(func(r *store.Reader) error {
		return access.MayActFor(access.NewActor(s.moment(r), by), access.SettleSuspendedKeys, access.Everybody)
	}); err != nil {
		return nil, 0, err
	}

	chosen, err := s.chooseSuspendedKeys(ctx, choice)
	if err != nil {
		return nil, 0, err
	}

	o.RequestID = iam.ID{} // each command needs its own
	for ids := range slices.Chunk(chosen, fsm.MaxResumedKeys) {
		res, err := s.State.Propose(ctx, o, &fsm.ResumeAPIKeys{IDs: ids, Revoke: revoke})
		var changed []iam.ID
		if err == nil {
			err = res.Decode(&changed)
		}

		if err != nil {
			return done, index, err
		}

		done, index = append(done, changed...), res.Index
	}
	return done, index, nil
}

func (s *Service) chooseSuspendedKeys(ctx context.Context, choice KeyChoice) (chosen []iam.ID, err error) {
	after, err := iam.ParseID(choice.After)
	switch {
	case choice.All == (len(choice.IDs) > 0):
		return nil, iam.Invalid("ids", "must list at least one key. To choose all keys, leave this field out and set \"all\" to true")
	case choice.After != "" && err != nil:
		return nil, iam.Invalid("after", "must be the ID of an API key")
	case choice.Limit < 0:
		return nil, iam.Invalid("limit", "must not be negative")
	}

	err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
		if choice.All {
			chosen = suspendedKeysAfter(s.moment(r), after, cmp.Or(choice.Limit, math.MaxInt))
		}

		for i, text := range choice.IDs {
			id, _ := iam.ParseID(text) // no key has the zero id
			if k, exists := r.APIKey(id); !exists || !canBeResumed(s.moment(r), k) {
				return iam.Invalid("ids", "must contain only suspended API keys. Entry %d is not a suspended key", i+1)
			}
			chosen = append(chosen, id)
		}
		return nil
	})
	return chosen, err
}

// suspendedKeysAfter reads no more keys than it must.
func suspendedKeysAfter(m access.Moment, after iam.ID, most int) (ids []iam.ID) {
	for len(ids) < most {
		page := m.State.APIKeys(after, min(most-len(ids), fsm.MaxResumedKeys))
		if len(page) == 0 {
			break
		}

		for _, k := range page {
			if canBeResumed(m, k) {
				ids = append(ids, k.ID)
			}
		}
		after = page[len(page)-1].ID
	}
	return ids
}

func canBeResumed(m access.Moment, k iam.APIKey) bool {
	return access.APIKeySuspended(m.State, k) && !access.APIKeyEnded(m, k)
}

// IsSuspended tells whether a key that has not ended waits to be resumed.
func (s *Service) IsSuspended(k iam.APIKey) (suspended bool) {
	err := s.State.Read(func(r *store.Reader) error {
		suspended = access.APIKeySuspended(r, k)
		return nil
	})
	return suspended && err == nil
}
