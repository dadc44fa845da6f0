// Package state is how services reach the replicated state: they read this node's copy, catch up with the cluster where an old
// answer would be wrong, and propose changes.
//
// A follower may be a moment behind, and that must never cause a refusal. So choose the read by what a stale result
// would do. Use Read if nothing is refused, Find if a missing row is refused, and ReadLatest if no row may be out of
// date.
package state

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/store"
)

// State is one node's access to the replicated state. Its fields are set once, before the first call.
type State struct {
	Store *store.Store
	fsm.Proposer
	// CatchUp returns when this node has applied everything that the cluster had confirmed when it was called.
	CatchUp func(context.Context) error
	// Lease returns when this node may answer from its own state; see AwaitReadable.
	Lease func(context.Context, lease.Consistency) (lease.Reading, error)
	// Applied returns the index of the last log entry that this node has applied. If it is nil, no Memo keeps anything.
	Applied func() uint64
	// AskOwner refuses a person for whom the owner of their account no longer vouches. Propose calls it before each
	// command that lets somebody in. It is nil in a rehearsal.
	AskOwner func(ctx context.Context, user iam.ID) error
}

// Read calls fn with this node's copy of the state.
func (s *State) Read(fn func(*store.Reader) error) error { return s.Store.View(fn) }

// ReadLatest catches up, and then reads.
func (s *State) ReadLatest(ctx context.Context, fn func(*store.Reader) error) error {
	if err := s.CatchUp(ctx); err != nil {
		return err
	}
	return s.Read(fn)
}

// Reach returns when this node has applied the log up to an index that another node has seen. The store's own index would not do,
// because settings and clients in memory follow the store a moment later.
func (s *State) Reach(ctx context.Context, index uint64) error {
	if s.Applied != nil && s.Applied() >= index {
		return nil
	}
	return s.CatchUp(ctx)
}

// Get looks something up in this node's copy of the state.
func Get[T any](s *State, lookup func(*store.Reader) (T, bool)) (value T, found bool, err error) {
	err = s.Read(func(r *store.Reader) error {
		value, found = lookup(r)
		return nil
	})
	return value, found, err
}

// Find is like Get, but if nothing is found, it catches up and looks again.
func Find[T any](ctx context.Context, s *State, lookup func(*store.Reader) (T, bool)) (value T, found bool, err error) {
	if value, found, err = Get(s, lookup); found || err != nil {
		return value, found, err
	}
	if err := s.CatchUp(ctx); err != nil {
		return value, false, err
	}
	return Get(s, lookup)
}
