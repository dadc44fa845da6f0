package follow

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
)

// Tables of API keys rarely have an updated_at, and a revoked key must not wait for the next comparison of all rows.
// So each poll reads a mark of every key, and compares it with the one before.

// pollKeys sends the keys that have changed, and pauses those whose rows are gone.
func (y *syncer) pollKeys(ctx context.Context) error {
	if y.source.Tables[schema.APIKeys] == nil {
		return nil
	}

	now, err := y.read.KeyMarks(ctx)
	if err != nil {
		return err
	}
	if err := y.stopLostKeys(ctx, now); err != nil {
		return err
	}

	var changed []string
	for id, mark := range now {
		if mark != y.keyMarks[id] {
			changed = append(changed, id)
		}
	}

	var rows []*source.Row
	if err := y.read.WithRetries(ctx, func(conn *pgx.Conn) (err error) {
		rows, err = y.read.RowsOf(ctx, conn, y.source.Tables[schema.APIKeys], changed)
		return err
	}); err != nil {
		return err
	}

	p := &request{y: y}
	for _, row := range rows {
		if err := p.add(ctx, row); err != nil {
			return err
		}
	}
	if err := p.flush(ctx); err != nil {
		return err
	}

	y.keyMarks = now
	return nil
}

// stopLostKeys revokes the keys that have ended since y.keyMarks, and pauses those that are missing.
func (y *syncer) stopLostKeys(ctx context.Context, now map[string]string) error {
	p := &request{y: y}
	for id, mark := range now {
		if mark == source.EndedKey && y.keyMarks[id] != mark {
			if err := p.delete(ctx, schema.APIKeys, id); err != nil {
				return err
			}
		}
	}
	if err := p.flush(ctx); err != nil {
		return err
	}

	var missing []string
	for id, mark := range y.keyMarks {
		if now[id] == "" && mark != source.EndedKey {
			missing = append(missing, id)
		}
	}
	if err := y.pause(ctx, schema.APIKeys, missing); err != nil {
		return err
	}

	for _, id := range missing {
		delete(y.keyMarks, id)
	}
	for id, mark := range now {
		if mark == source.EndedKey {
			y.keyMarks[id] = mark
		}
	}
	return nil
}

// stopLostKeysWhenDue is called before each request of a comparison, which may last minutes. The request is from the
// comparison's older snapshot, so it must not bring a paused key back.
func (y *syncer) stopLostKeysWhenDue(ctx context.Context, next *api.ImportRequest) error {
	if y.source.Tables[schema.APIKeys] == nil {
		return nil
	}

	if began := time.Now(); began.After(y.nextKeyPoll) {
		read := &source.Reader{Source: y.source.Database, Rows: y.o.Batch, Patience: y.o.Patience, Say: y.o.Say}
		now, err := read.KeyMarks(ctx)
		read.Disconnect(ctx)
		if err == nil {
			err = y.stopLostKeys(ctx, now)
		}
		if err != nil {
			return err
		}

		y.nextKeyPoll = time.Now().Add(max(y.o.Every, y.keyPolls.restAfter(began)))
	}

	source.KeepRows(next, schema.APIKeys, func(id string, _ any) bool {
		return y.keyMarks[id] != "" && y.keyMarks[id] != source.EndedKey
	})
	return nil
}
