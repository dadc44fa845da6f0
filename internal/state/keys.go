package state

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// checkNewKey refuses "." and ".." as a name by which the API's paths address something. Browsers and proxies remove such a segment
// from a path. A name that is already stored is accepted.
func (s *State) checkNewKey(ctx context.Context, cmd fsm.Command) error {
	switch c := cmd.(type) {
	case *fsm.CreateClient:
		return refuseDots(ctx, s, "client_id", c.Client.ClientID, (*store.Reader).ClientByClientID)
	case *fsm.PutGroup:
		return refuseDots(ctx, s, "name", c.Group.Name, (*store.Reader).GroupByName)
	case *fsm.PutRole:
		return refuseDots(ctx, s, "name", c.Role.Name, (*store.Reader).RoleByName)
	case *fsm.PutScope:
		return refuseDots(ctx, s, "name", c.Scope.Name, (*store.Reader).ScopeByName)
	case *fsm.ImportBatch:
		return refuseDots(ctx, s, "source", c.Source, (*store.Reader).Import)
	}
	return nil
}

func refuseDots[R any](ctx context.Context, s *State, field, key string, find func(*store.Reader, string) (R, bool)) error {
	if key != "." && key != ".." {
		return nil
	}

	return s.ReadLatest(ctx, func(r *store.Reader) error {
		if _, stored := find(r, key); stored {
			return nil
		}
		return iam.Invalid(field, `must not be "." or "..", because these names can't be part of a URL`)
	})
}
