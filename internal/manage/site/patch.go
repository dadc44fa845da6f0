package site

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/store"
)

// A patch reads only the chunks of the people who have changed, with the same code as a whole feed. It needs none of the
// old chunks, because a node with several large sites can't keep them all.

// errNeedsRebuild means that a change may reach beyond the chunks of the changed people.
var errNeedsRebuild = errors.New("the whole feed must be read again")

// patch is the result of reading some chunks again.
type patch struct {
	snapshot *snapshot
	chunks   map[digest][]byte
	unsent   unrecorded
}

// patchSnapshot brings a site's snapshot up to date, and makes the wanted chunks that the node has dropped. After an error, the
// snapshot is as before. The caller holds linked.updating.
func (c *Center) patchSnapshot(ctx context.Context, linked *linkedSite, wanted chunkList) error {
	old, known := linked.current, c.linked.chunksOf(linked)
	dropped := old.droppedChunks(wanted, known)

	// Changes after this position may be missing from the read, so the next call looks at them again.
	place, changed, all := c.journal.since(linked.checked, old.concerns)
	if all {
		return errNeedsRebuild
	}
	if len(changed)+len(dropped) == 0 {
		linked.checked = place
		return nil
	}

	if err := c.patching.Acquire(ctx); err != nil {
		return err
	}

	var p patch
	err := c.readJournaled(ctx, func(r *store.Reader) (err error) {
		if _, changed, all = c.journal.since(linked.checked, old.concerns); all {
			return errNeedsRebuild
		}

		p, err = old.readPatch(r, changed, dropped, known)
		return err
	})

	c.patching.Release()

	if err == nil {
		err = c.recordSent(ctx, old.site, p.unsent)
	}
	if err != nil {
		return err
	}

	linked.current, linked.checked = p.snapshot, place
	c.linked.keepChunks(linked, p.chunks)
	return nil
}

// droppedChunks returns the numbers of the wanted chunks that are listed, but not known.
func (s *snapshot) droppedChunks(wanted chunkList, known map[digest][]byte) (numbers []int) {
	for w := range wanted.count() {
		for i := range s.list.count() {
			if sum := s.list.at(i); sum == wanted.at(w) && known[sum] == nil {
				numbers = append(numbers, i)
			}
		}
	}
	return numbers
}

// readJournaled reads a state whose changes are all in the journal. The store shows a change a moment earlier, and a feed with the
// index of that change would pass for having it.
func (c *Center) readJournaled(ctx context.Context, fn func(*store.Reader) error) error {
	const attempts = 200
	for range attempts {
		journaled := false
		err := c.State.Read(func(r *store.Reader) error {
			if journaled = c.Applied() >= r.Index(); journaled {
				return fn(r)
			}
			return nil
		})
		if journaled || err != nil {
			return err
		}

		if err := wait.Sleep(ctx, time.Millisecond); err != nil {
			return err
		}
	}
	return errNeedsRebuild
}

// readPatch reads the chunks with the given numbers again, and those of the changed subjects. The error may be errNeedsRebuild.
func (s *snapshot) readPatch(r *store.Reader, changed []iam.ID, numbers []int, known map[digest][]byte) (patch, error) {
	site, exists := r.Site(s.site.ID)
	isSameSite := exists && site.Version == s.site.Version && !site.Retired() && fsm.CheckFed(r, site) == nil
	if !isSameSite || slices.ContainsFunc(changed, s.isConfiguredBy) {
		return patch{}, errNeedsRebuild
	}

	count := s.list.count()
	for _, id := range changed {
		numbers = append(numbers, chunkOf(id, count))
	}
	numbers = slices.Compact(slices.Sorted(slices.Values(numbers)))

	var before []iam.ID
	for _, i := range numbers {
		before = append(before, s.people[i].List()...)
	}

	sel := selectionRules(r, site)
	sel.readRules()
	sel.candidates = iam.SortedIDs(slices.Concat(before, changed))
	people := sel.readPeople()

	// The keepers stand for everybody else. If the last holder of a role or group may have gone, or a first one has come, the
	// configuration differs.
	for _, id := range s.keepers {
		u, _ := r.User(id)
		sel.decide(u)
	}
	configuration, sum := sel.readConfiguration()

	next := *s
	next.keepers = sel.keepers
	next.room -= len(sel.candidates) - len(before)
	total := s.head.People - len(before) + len(people.ids)
	divider := newChunker(len(configuration) + total)
	if sum != s.configuration || len(divider.rows) != count || next.room < 0 {
		return patch{}, errNeedsRebuild
	}

	if err := divider.addAll(configuration, people.rows); err != nil {
		return patch{}, err
	}

	chunks := next.replaceChunks(divider, numbers, known)
	next.describe(r, total)
	return patch{&next, chunks, unrecordedOf(r, site.ID, people.ids, people.hashes)}, nil
}

// replaceChunks takes the chunks with the given numbers from divider. It returns them, with the known chunks that stay.
func (s *snapshot) replaceChunks(divider *chunker, numbers []int, known map[digest][]byte) map[digest][]byte {
	chunks := make(map[digest][]byte, len(known))
	maps.Copy(chunks, known)
	for _, i := range numbers {
		delete(chunks, s.list.at(i))
	}

	s.list, s.people = slices.Clone(s.list), slices.Clone(s.people) // requests still use the old snapshot
	for _, i := range numbers {
		sum, chunk := divider.finishChunk(i, known)
		copy(s.list[i*len(sum):], sum[:])
		s.people[i], chunks[sum] = divider.people[i], chunk
	}
	return chunks
}
