package follow

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// request collects rows into requests. A row whose name is taken is retried at the end, because a later row may free the name.
type request struct {
	y      *syncer
	single bool // all rows fit into one request, within which the cluster resolves name conflicts
	b      source.Batch
	waits  []source.RowKey
}

func (p *request) delete(ctx context.Context, s *schema.Table, id string) error {
	delete(p.y.retry, source.RowKey{Spec: s, ID: id})
	if err := p.room(ctx, 100); err != nil {
		return err
	}

	here := p.y.source.Tables[s].ClusterID(id)
	p.b.Request.Deleted = append(p.b.Request.Deleted, api.ImportDeleted{Kind: s.Kind, ID: here})
	p.b.Rows++
	p.b.Size += 100
	return nil
}

func (p *request) add(ctx context.Context, r *source.Row) error {
	if id, _ := r.Value("id"); r.Gone {
		return p.delete(ctx, r.Table.Spec, id)
	}

	size := r.Size()
	if err := p.room(ctx, size); err != nil {
		return err
	}

	if p.b.Keys == nil {
		p.b.Keys = map[string]source.RowKey{}
	}

	p.b.Kind = r.Table.Spec.Kind
	p.b.Add(r, size, nil)
	return nil
}

// room flushes the request if another row of this size would not fit.
func (p *request) room(ctx context.Context, size int) error {
	if p.b.Rows < p.y.o.Batch && p.b.Size+size <= source.MaxBatch {
		return nil
	}
	p.single = false
	return p.flush(ctx)
}

func (p *request) flush(ctx context.Context) error {
	if p.b.Rows == 0 {
		return nil
	}

	onConflict := api.ConflictSkip
	if p.single {
		onConflict = p.y.o.OnConflict
	}

	waits, err := p.y.ship(ctx, &p.b, onConflict, !p.single)
	p.b = source.Batch{}
	p.waits = append(p.waits, waits...)
	return err
}

// end sends the remaining rows, and then retries the rows that were refused because of a conflict.
func (p *request) end(ctx context.Context, conn *pgx.Conn) error {
	if err := p.flush(ctx); err != nil {
		return err
	}
	if p.single || len(p.waits) == 0 {
		p.y.remember(p.waits)
		return nil
	}
	return p.y.settle(ctx, conn, p.waits)
}

// settle resends the rows that were refused because of a conflict.
func (y *syncer) settle(ctx context.Context, conn *pgx.Conn, waits []source.RowKey) error {
	for chunk := range slices.Chunk(waits, y.o.Batch) {
		last := &request{y: y, single: true}
		for _, shape := range schema.SendOrder {
			found, err := y.read.RowsOf(ctx, conn, y.source.Tables[shape], idsOf(shape, chunk))
			if err != nil {
				return err
			}

			for _, row := range found {
				if err := last.add(ctx, row); err != nil {
					return err
				}
				last.single = true
			}
		}

		if err := last.flush(ctx); err != nil {
			return err
		}

		y.remember(last.waits)
	}
	return nil
}

func idsOf(s *schema.Table, rows []source.RowKey) (ids []string) {
	for _, row := range rows {
		if row.Spec == s {
			ids = append(ids, row.ID)
		}
	}
	return ids
}

// maxRetry limits how many conflicting rows are remembered for a retry in later rounds.
const maxRetry = 1000

func (y *syncer) remember(refused []source.RowKey) {
	for _, row := range refused {
		if len(y.retry) < maxRetry {
			y.retry[row] = true
		}
	}
}

// ship sends a batch and returns the rows that were refused because of a conflict. With hold, the caller will resend these rows,
// so their notes are not reported yet.
func (y *syncer) ship(ctx context.Context, b *source.Batch, onConflict string, hold bool) (waits []source.RowKey, err error) {
	users, clients := y.holdBack(&b.Request)
	if err := y.pause(ctx, schema.Users, users); err != nil {
		return nil, err
	}
	if err := y.pause(ctx, schema.Clients, clients); err != nil {
		return nil, err
	}

	y.holdDeletions(&b.Request)
	news := y.seen.sift(&b.Request)
	y.count(api.ImportResponse{}, b.Refused)

	for _, n := range b.Notes {
		if err := y.note(n); err != nil {
			return nil, err
		}
	}

	if source.RowsIn(&b.Request) == 0 && b.Request.Cursor == "" {
		return nil, nil
	}

	answer, err := y.request(ctx, b.Request, onConflict, false)
	if err != nil {
		return nil, err
	}
	if answer.Created+answer.Updated+answer.Deleted > 0 {
		y.seen.retryRefused()
	}

	later := 0 // rows that were refused for now
	defer func() { y.status.set(func(s *Status) { s.Refused -= int64(later) }) }()

	named := b.ByKey(answer.Notes)
	for i, n := range answer.Notes {
		if n.Outcome == api.ImportRefused || n.Rule == string(iam.RuleOwnerAwaited) {
			y.seen.withdraw(news, source.RowID{Kind: n.Kind, ID: n.ID})
			y.seen.noteRefused(source.RowID{Kind: n.Kind, ID: n.ID})
		}
		if b.Request.RowsMissing && n.Outcome == api.ImportUnchanged && y.seen != nil && !y.o.UntilIdle {
			news[source.RowID{Kind: n.Kind, ID: n.ID}] = staleDigest // the last administrator can be suspended once there is another
		}

		if b.Request.RowsMissing && n.Outcome == api.ImportUnchanged {
			y.noteFailedRow(n)
		}

		if key, known := b.Keys[n.Kind+" "+n.ID]; known && conflicting(n) {
			waits = append(waits, key)
			if y.retry[key] || hold {
				later++
				continue // already reported, or will be after the retry
			}
		}

		if err := y.note(named[i]); err != nil {
			return nil, err
		}
	}

	y.seen.learn(news)
	return waits, nil
}

// conflicting tells whether a row was refused because of another row, so that it may be accepted later.
func conflicting(n api.ImportNote) bool {
	if n.Outcome != api.ImportRefused {
		return false
	}
	switch n.Field {
	case "username", "email", "client_id", "name", "user_id", "parents":
		return true
	}
	return false
}
