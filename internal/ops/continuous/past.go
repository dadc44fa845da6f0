package continuous

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/internal/run/wait"
)

// roundsBeforeErasure is how long a compaction waits for the leader's next batch.
const roundsBeforeErasure = 3

// digestAt returns the digest that a batch has if it ends at an entry of this node's past.
func (s *Service) digestAt(index uint64) (digest [32]byte, known bool) {
	mark, known := s.node.Unsent.MarkAt(index)
	if !known {
		return digest, false
	}
	return digestOfMark(mark), true
}

func (s *Service) hasEntry(index uint64) bool {
	_, err := s.node.Entry(index)
	return err == nil
}

// releaseSent frees the disk space of the changes up to an index, which an extract reaches. It also erases the changes
// that a compaction had to keep.
func (s *Service) releaseSent(index uint64) {
	s.sent.Store(index)
	s.node.Unsent.Release(index)

	if err := s.node.Unsent.Erase(min(index, s.node.Compacted())); err != nil {
		s.node.Log.Warn("cannot erase changes that the continuous backup has received", "error", err)
	}
}

// EraseSent waits a little for the backup to reach an index, and erases the changes that the backup has from this
// node's disk. With evenIfUnsent, it erases all changes up to the index.
func (s *Service) EraseSent(ctx context.Context, index uint64, evenIfUnsent bool) error {
	sent := s.awaitSent(ctx, index)
	if sent < index && !evenIfUnsent {
		s.node.Log.Warn("the compaction keeps the changes that the continuous backup has not received",
			"detail", "They may include deleted data, and are erased as soon as the backup has them.")
		index = sent
	}
	return s.node.Unsent.Erase(max(sent, index))
}

// awaitSent returns the last index that the table has. It gives up at the first error.
func (s *Service) awaitSent(ctx context.Context, index uint64) uint64 {
	ctx, cancel := context.WithTimeout(ctx, max(roundsBeforeErasure*s.config.Round, usualRound))
	defer cancel()

	w := &watcher{Service: s, table: s.config.Connect()}
	defer w.table.Close()

	sent := s.sent.Load()
	for sent < index {
		signal(s.wakeWriter)
		if wait.Sleep(ctx, min(s.config.Round, time.Second/2)) != nil {
			break
		}

		v, err := s.look(ctx, w.table)
		if err != nil {
			break
		}

		own := v.family.newest(func(c *chain) bool { return c.history == v.history && v.opens(c) && w.agreesWithLog(c) })
		if own != nil && own.lastBatch().isUsable() {
			sent = own.lastBatch().LastIndex
		}
	}
	return sent
}
