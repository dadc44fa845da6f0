package continuous

import (
	"context"
	"errors"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/continuous/unsent"
	"github.com/keystone-auth/keystone/store"
)

// errNotLeader ends a job without a complaint, because another node takes it over.
var errNotLeader = errors.New("this node no longer leads")

// writer adds the batches.
type writer struct {
	*Service
	table Table
	// written is the last batch that this node has sent, which it need not look up in its past.
	written Header
}

func (s *Service) keepWriting(ctx context.Context, table Table) {
	w := &writer{Service: s, table: table}
	for {
		began := time.Now()
		err := errNotLeader
		if s.node.Leads() {
			err = w.writeRound(ctx)
		} else {
			s.current.Store(nil)
		}

		pause := s.config.Round - time.Since(began)
		if errors.Is(err, errNotLeader) {
			s.writing.failure.Store(nil)
			pause = s.config.Round / 10 // a new leader may be waiting for its lease
		} else {
			s.noteOutcome(ctx, &s.writing, "batches", err)
			if err != nil {
				pause = s.writing.retryPause(s.config.Round/10, s.config.Round/2)
			}
		}

		if !sleepOrWake(ctx, pause, s.wakeWriter) {
			return
		}
	}
}

// writeRound sends everything that this node has applied since the chain's end.
func (w *writer) writeRound(ctx context.Context) error {
	v, err := w.look(ctx, w.table)
	if err != nil {
		return err
	}

	// A leader that was replaced without knowing it would miss its successor's entries, and begin a chain with old data.
	if !w.node.Leads() || !w.node.IsCurrent() {
		return errNotLeader
	}

	key := w.node.Source.Secrets()[0]
	fingerprint := key.Fingerprint()
	c := v.family.newest(func(c *chain) bool {
		return c.history == v.history && c.fingerprint == fingerprint && w.canContinue(c, v)
	})
	if c == nil {
		return w.beginChain(ctx, v, key)
	}

	w.current.Store(&c.chainKey)
	if !c.isWhole() || c.restsOnCommands() {
		signal(w.wakeUpkeep)
	}

	end := c.lastBatch().Header
	if end.LastIndex >= v.state.Index {
		return w.showPresence(ctx, v, c, key)
	}

	err = w.sendChanges(ctx, end, v.state.Mark(), key)
	if errors.Is(err, unsent.ErrGap) {
		return w.beginChain(ctx, v, key)
	}
	return err
}

// canContinue reports whether the chain ends at an entry of this node's past. This one rule covers restores,
// rollbacks, snapshots and long outages.
func (w *writer) canContinue(c *chain, v view) bool {
	end := c.lastBatch()
	if end == nil || !end.isUsable() || end.Format != Format {
		return false
	}

	// A full backup can be ahead of the chain's batches.
	if farthest := c.end().index; farthest > v.state.Index && !w.hasEntry(farthest) {
		return false
	}

	if end.Header == w.written {
		return true
	}

	digest, known := w.digestAt(end.LastIndex)
	if !known {
		return end.LastIndex > v.state.Index // the entry is in the log, and about to be applied
	}
	return digest == end.LastDigest
}

func (w *writer) beginChain(ctx context.Context, v view, key secret.ClusterSecret) error {
	state, err := w.node.Source.Store.Meta() // the changes since the view may be the very ones that were lost
	if err != nil {
		return err
	}

	begun := chainKey{
		history:     v.history,
		id:          iam.NewID().String(),
		format:      Format,
		originID:    w.findOriginID(v),
		fingerprint: key.Fingerprint(),
	}

	if last := w.current.Load(); last != nil && v.family.find(*last) == nil {
		w.node.Log.Warn("the rows of the continuous backup have vanished from the database", "chain", last.id,
			"detail", "Somebody has emptied the table, or restored the database. The backup begins again.")
	}

	start := begun.header(KindBatch)
	start.AfterIndex = state.Index
	start.LastIndex = state.Index
	start.At = state.Time
	start.LastDigest, _ = w.digestAt(state.Index)

	if err := w.sendBatch(ctx, start, batch{}, key); err != nil {
		return err
	}

	w.node.Log.Info("began a new chain of the continuous backup", "chain", begun.id, "index", state.Index)
	w.current.Store(&begun)
	signal(w.wakeUpkeep)
	return nil
}

// findOriginID ties a new chain to the cluster's earlier ones. The secret alone proves nothing, because nodes that have
// lost their data form an empty cluster with it. But a restore with --force-new-cluster leaves no other link.
func (w *writer) findOriginID(v view) string {
	earlier := v.family.newest(func(c *chain) bool {
		return c.clusterID == v.history.clusterID || w.node.Succeeds(c.clusterID)
	})

	switch {
	case earlier != nil:
		return earlier.originID
	case v.history.restoreIndex != 0 && len(v.family) > 0:
		return v.family[0].originID
	}
	return v.history.clusterID
}

// showPresence adds an empty batch if another chain has grown since this one did. Otherwise, the practice restore of an
// idle cluster would look like that cluster's successor. It ignores such batches of others, or two idle clusters would
// answer each other forever.
func (w *writer) showPresence(ctx context.Context, v view, c *chain, key secret.ClusterSecret) error {
	hasGrown := func(other *chain) bool {
		last := other.lastRow()
		return last.ID > c.lastRow().ID && (!last.isEmptyBatch() || other.firstRow().ID > c.lastRow().ID)
	}
	if v.family.newest(hasGrown) == nil {
		return nil
	}

	presence := c.lastBatch().Header
	presence.AfterIndex = presence.LastIndex
	return w.sendBatch(ctx, presence, batch{}, key)
}

// sendChanges continues a chain from its end to a state of this node.
func (w *writer) sendChanges(ctx context.Context, end Header, goal store.Mark, key secret.ClusterSecret) error {
	var b batch
	var last store.Mark
	size := 0

	send := func() error {
		end.AfterIndex = end.LastIndex
		end.LastIndex = last.Index
		end.LastDigest = digestOfMark(last)
		end.At = last.Time
		return w.sendBatch(ctx, end, b, key)
	}

	for effect, err := range w.node.Unsent.After(end.LastIndex) {
		if err != nil {
			return err
		}

		if size > 0 && size+len(effect.Data) > maxBatchBytes {
			if err := send(); err != nil {
				return err
			}
			b = batch{}
			size = 0
		}

		b.Effects = append(b.Effects, effect.Data)
		size += len(effect.Data) + entryOverhead
		last = effect.Mark

		if last.Index >= goal.Index {
			return send()
		}
	}
	return unsent.ErrGap
}

func (w *writer) sendBatch(ctx context.Context, header Header, b batch, key secret.ClusterSecret) error {
	b.Release = w.node.Source.Keystone
	content, err := sealBatch(b, key)
	if err != nil {
		return err
	}

	row := signRow(header, content, key)
	if err := w.table.Add(ctx, row, content); err != nil {
		return err
	}

	w.written = row.Header
	return nil
}
