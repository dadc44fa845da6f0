package continuous

import (
	"context"
	"errors"
	"slices"

	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/ops/undone"
	"github.com/keystone-auth/keystone/store"
)

// laterReader shows an undone.Comparison everything that the table has after the extracted state.
type laterReader struct {
	extract    Extract
	extracted  *replay
	comparison *undone.Comparison

	start position // of the extracted state
	seen  position // the last change that was compared
	last  *chain   // has that change
	// unread are the chains whose last changes could not be compared.
	unread []string
}

// laterChanges lists the changes that took access away after the extracted state. It also returns the chains that have
// further changes, which it can't compare.
func (e Extract) laterChanges(ctx context.Context, r *replay) (*backup.LaterChanges, []string, error) {
	state, err := r.state.Meta()
	if err != nil {
		return nil, nil, err
	}

	start := position{state.Index, state.Time}
	l := &laterReader{
		extract:    e,
		extracted:  r,
		comparison: undone.Compare(r.state),
		start:      start,
		seen:       start,
		last:       r.chain,
	}
	if err := l.readEntries(ctx, r); err != nil {
		return nil, nil, err
	}

	for _, c := range r.selector.family {
		if c.originID != r.chain.originID || c.rivals(r.chain) {
			continue
		}
		if err := l.readChain(ctx, c); err != nil {
			return nil, nil, err
		}
		if c.hasData() && c.end().index > l.seen.index {
			l.unread = append(l.unread, c.id)
		}
	}

	// Only a whole state shows which API keys its rules have ended.
	hasKeys := state.Rows["api_keys"] > 0 || l.comparison.HasSeenLaterKeys()
	if hasKeys && l.seen != start {
		if err := l.readLastState(ctx); err != nil {
			return nil, nil, err
		}
	}

	changes, err := l.comparison.Changes()
	return &backup.LaterChanges{KnownUntil: l.seen.at.Std(), Changes: changes}, l.unread, err
}

func (l *laterReader) readEntries(ctx context.Context, r *replay) error {
	return r.walkLater(ctx, func(effect store.Effect) error {
		l.seen = position{effect.Meta.Index, effect.Meta.Time}
		return l.comparison.AddEntry(effect.Meta.Time, effect.Rows)
	})
}

// readLastState compares the state after the last change that was seen. If a full backup turns out to be damaged, an
// older one may lead there.
func (l *laterReader) readLastState(ctx context.Context) error {
	for _, full := range slices.Backward(l.last.fulls) {
		if !full.isComplete() || full.LastIndex > l.seen.index {
			continue
		}
		if isCompared, err := l.readFrom(ctx, l.last, full); isCompared || err != nil {
			return err
		}
	}

	if !slices.Contains(l.unread, l.last.id) {
		l.unread = append(l.unread, l.last.id)
	}
	return nil
}

// readChain goes on after each gap with the chain's next full backup.
func (l *laterReader) readChain(ctx context.Context, c *chain) error {
	for _, full := range c.fulls {
		goesFurther := full.isComplete() && c.reach(full).index > l.seen.index
		if !goesFurther || !l.extracted.selector.opens(c) {
			continue
		}

		if _, err := l.readFrom(ctx, c, full); err != nil {
			return err
		}
	}
	return nil
}

// readFrom compares the first state that a full backup gives and that is not older than what was seen, and then the
// entries after it. It skips a state that can't be rebuilt.
func (l *laterReader) readFrom(ctx context.Context, c *chain, full *fullBackup) (isCompared bool, err error) {
	// Several batches have the same time while the clock is behind.
	p := plan{chain: c, full: full, until: max(full.At, l.seen.at+1), goal: c.end().index}
	later, err := l.extracted.selector.rebuild(ctx, l.extract.Table, p, l.extract.Scratch)
	if errors.Is(err, errDamagedRow) || errors.As(err, new(unusableError)) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer later.close()

	state, err := later.state.Meta()
	if err != nil {
		return false, err
	}

	// A cluster that was restored to an even earlier time lacks people and passwords that nobody has taken away.
	skipsStart := func(jump store.Jump) bool { return jump.KeptIndex < l.start.index && l.start.index < jump.NextIndex }
	if state.Index < l.seen.index || slices.ContainsFunc(state.Jumps, skipsStart) {
		return false, nil
	}

	if err := l.comparison.AddState(later.state, c.history != l.extracted.chain.history); err != nil {
		return false, err
	}

	l.seen = position{state.Index, state.Time}
	l.last = c
	return true, l.readEntries(ctx, later)
}
