package apply

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// section handles one section of api.Configuration.
type section interface {
	put(context.Context, *run) error
	prune(context.Context, *run) error
	dump(*store.Reader, iam.Permissions, *api.Configuration) error
}

// list is a section with resources of one kind. R is their row, and S is their spec. A function may be nil if its
// comment says so.
type list[R state.Row, S any] struct {
	resource.Kind[R, S]
	noun                string // its plural is the name of the section
	read, write, remove string // the scopes that the routes of this kind require
	entries             func(*api.Configuration) *[]S
	rows                func(*store.Reader) []R
	delete              func(ctx context.Context, e resource.Edit, key string) (uint64, error)

	keyField string         // the field that identifies an entry
	key      func(S) string // returns the value of that field
	// fold normalizes a key, so that all spellings of one name are equal. If nil, keys must match exactly.
	fold func(string) string
	// repeats says that several resources can have one key. They are matched in the order of rows.
	repeats bool
	// label names a resource in messages. If nil, the key is used.
	label func(S) string
	// order returns the positions of the entries, ordered so that each comes after those that it refers to. If nil, any
	// order will do.
	order func([]S) []int
	// postpone removes an entry's references to later entries, where no order can avoid them, and reports whether it
	// had any. Such an entry is applied again at the end. It may be nil.
	postpone func(r *store.Reader, file []S, spec S) (S, bool)

	// namesake tells whether an entry describes a new resource, although a built-in one has its key. It may be nil.
	namesake func(old R, stored, spec S) bool

	// identify refuses an entry that has only its name in common with the row. stored is the spec of old. If nil, an
	// equal key is enough.
	identify func(r *store.Reader, file *api.Configuration, old R, stored, spec S) error

	// stays lists the fields that keep their value if an entry leaves them out.
	stays []string
	// limits lists the fields that an entry must have, to lift them.
	limits []limit[R]
	// expand spells out the shorthands of an entry. What it adds lifts no limit. It may be nil.
	expand func(*S) error
	// complete fills in the defaults that are not the zero value. stored is the spec of old. It may be nil.
	complete func(spec *S, old R, stored S)
	// offline prepares an entry for a comparison, which fetches nothing, and tells whether it can be planned. It may be nil.
	offline func(x *run, old R, stored S, spec *S) bool
	// shorten removes these defaults from a spec. It may be nil.
	shorten func(*S)
	// remark returns a note about an entry, and whether the entry must be skipped. It may be nil.
	remark func(old R, spec S) (note string, skip bool)
	// warn returns a warning about a change that was made, or "". It may be nil.
	warn func(old, next R) string
	// unused describes the settings of a changed row that have no effect. It may be nil.
	unused func(*store.Reader, R) []string
	// spared returns the reason why a row is never pruned, such as "are managed by SCIM", or "" if the row can be
	// pruned. It may be nil.
	spared func(*store.Reader, Caller, R) string
	// hidden tells whether dumps leave a row out. It may be nil.
	hidden func(R) bool
	// fed tells whether a row comes from the center of this site, so that it is not dumped, changed or pruned. It may
	// be nil.
	fed func(R) bool
	// localPart returns the part of an entry that applies even to a fed row. If nil, the whole entry is ignored.
	localPart func(S) S
}

func (l list[R, S]) isFed(row R) bool { return l.fed != nil && l.fed(row) }

// builtIn is the only reason for sparing a row that is not reported in a note.
const builtIn = "are built in"

// stored is a row with its spec, from which the defaults are left out.
type stored[R, S any] struct {
	row  R
	spec S
}

func (l list[R, S]) name() string { return l.noun + "s" }

func (l list[R, S]) describe(r *store.Reader, row R) S {
	spec := l.Spec(r, row)
	if l.shorten != nil {
		l.shorten(&spec)
	}
	omitDefaults(&spec, l.stays)
	return spec
}

func (l list[R, S]) labelOf(spec S) string {
	if l.label != nil {
		return l.label(spec)
	}
	return l.key(spec)
}

func (l list[R, S]) folded(spec S) string {
	if l.fold != nil {
		return l.fold(l.key(spec))
	}
	return l.key(spec)
}

// allStored returns all rows of this kind, sorted by key.
func (l list[R, S]) allStored(r *store.Reader) (all []stored[R, S]) {
	for _, row := range l.rows(r) {
		all = append(all, stored[R, S]{row, l.describe(r, row)})
	}
	slices.SortStableFunc(all, func(a, b stored[R, S]) int { return cmp.Compare(l.key(a.spec), l.key(b.spec)) })
	return all
}

// match returns the existing row for each entry, or a zero value if there is none. others are the rows without an
// entry.
func (l list[R, S]) match(x *run, entries []S) (matched, others []stored[R, S], err error) {
	byKey := map[string][]stored[R, S]{}
	err = x.service.State.Read(func(r *store.Reader) error {
		for _, one := range l.allStored(r) {
			byKey[l.folded(one.spec)] = append(byKey[l.folded(one.spec)], one)
		}
		return nil
	})

	matched = make([]stored[R, S], len(entries))
	for i, spec := range entries {
		key := l.folded(spec)
		if len(byKey[key]) == 0 {
			continue
		}

		first := byKey[key][0]
		if l.namesake == nil || !l.namesake(first.row, first.spec, spec) {
			matched[i] = first
			byKey[key] = byKey[key][1:]
		}
	}

	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		others = append(others, byKey[key]...)
	}
	return matched, others, err
}

func (l list[R, S]) put(ctx context.Context, x *run) error {
	entries := *l.entries(&x.request.Configuration)
	if entries == nil {
		return nil
	}

	// The write scope is required even if nothing differs, because planning compares secrets, and reads metadata from
	// addresses that the caller chose. A comparison does neither.
	if err := cmp.Or(needs(x.readsAs(), l.read, "Reading them"), needs(x.caller.By, l.write, "Changing them")); err != nil {
		return x.refused(l.name(), "cannot be applied", err)
	}

	matched, _, err := l.match(x, entries)
	if err != nil {
		return err
	}

	seen := map[string]bool{}
	var postponed []int
	for _, i := range l.positions(entries) {
		spec, key := entries[i], l.folded(entries[i])
		switch {
		case key == "":
			err = iam.Invalid(l.keyField, "is missing")
		case seen[key] && !l.repeats:
			err = iam.Invalid(l.keyField, "has the same value as in an earlier entry, but must be unique")
		default:
			var again bool
			if again, err = l.putFirst(ctx, x, matched[i], spec); again && err == nil {
				postponed = append(postponed, i)
			}
		}

		seen[key] = true
		if x.rehearsal && ctx.Err() != nil { // the timeout may be why the entry was refused
			return ctx.Err()
		}

		if !x.followsFromMissing(spec, err) {
			if stop := x.refused(fmt.Sprintf("%s[%d]", l.name(), i), "cannot be applied", err); stop != nil {
				return stop
			}
		}

		if id, _ := matched[i].row.Revision(); err != nil && id.IsZero() {
			x.missing = append(x.missing, l.key(spec))
		}
	}
	return l.putPostponed(ctx, x, entries, postponed)
}

// putFirst applies an entry without its postponed references, and reports whether it must be applied again.
func (l list[R, S]) putFirst(ctx context.Context, x *run, old stored[R, S], spec S) (again bool, err error) {
	if l.postpone != nil && !l.isFed(old.row) {
		if err := x.service.State.Read(func(r *store.Reader) error {
			spec, again = l.postpone(r, *l.entries(&x.request.Configuration), spec)
			return nil
		}); err != nil {
			return false, err
		}
	}
	return again, l.putOne(ctx, x, old, spec)
}

func (l list[R, S]) putPostponed(ctx context.Context, x *run, entries []S, postponed []int) error {
	if len(postponed) == 0 {
		return nil
	}

	matched, _, err := l.match(x, entries)
	if err != nil {
		return err
	}

	for _, i := range postponed {
		if err := l.putOne(ctx, x, matched[i], entries[i]); !x.followsFromMissing(entries[i], err) {
			if stop := x.refused(fmt.Sprintf("%s[%d]", l.name(), i), "cannot be applied", err); stop != nil {
				return stop
			}
		}
	}
	return nil
}

func (l list[R, S]) positions(entries []S) []int {
	if l.order != nil {
		return l.order(entries)
	}
	all := make([]int, len(entries))
	for i := range all {
		all[i] = i
	}
	return all
}

func (l list[R, S]) putOne(ctx context.Context, x *run, old stored[R, S], spec S) error {
	if l.isFed(old.row) {
		return l.putFed(ctx, x, old, spec)
	}

	written := membersOf(spec)
	if l.expand != nil {
		if err := l.expand(&spec); err != nil {
			return err
		}
	}

	if l.identify != nil {
		if err := x.service.State.Read(func(r *store.Reader) error { return l.identify(r, &x.request.Configuration, old.row, old.spec, spec) }); err != nil {
			return err
		}
	}

	if l.remark != nil {
		note, skip := l.remark(old.row, spec)
		if note != "" {
			x.note("The %s %s %s", l.noun, l.labelOf(spec), note)
		}
		if skip {
			return nil
		}
	}

	if x.reader != nil && l.offline != nil && !l.offline(x, old.row, old.spec, &spec) {
		l.putUnplanned(x, old, spec)
		return nil
	}

	if l.complete != nil {
		l.complete(&spec, old.row, old.spec)
	}

	resetOmitted(&spec, l.stays)
	return l.patch(ctx, x, old, spec, func(next R) error { return l.checkLimits(old, next, written) })
}

// putFed handles an entry whose row comes from the center. It ignores the center's fields instead of refusing them: a
// file that was written before the site joined, or for several clusters, must still apply at each start.
func (l list[R, S]) putFed(ctx context.Context, x *run, old stored[R, S], spec S) error {
	if l.localPart == nil {
		x.note("The %s %q is managed by the main cluster, so its entry in the file is ignored.", l.noun, l.labelOf(spec))
		return nil
	}

	local := l.localPart(spec)
	if len(membersOf(local)) < len(membersOf(spec)) {
		x.note("The %s %s comes from the center (your main cluster). Only its secret is applied, and the rest of its entry is ignored.", l.noun, l.labelOf(spec))
	}
	return l.patch(ctx, x, old, local, func(R) error { return nil })
}

// patch sets the fields that a spec names, and records the change. check can refuse the planned row.
func (l list[R, S]) patch(ctx context.Context, x *run, old stored[R, S], spec S, check func(next R) error) error {
	p, err := l.Plan(ctx, x.caller.By, old.row, spec)
	if err != nil {
		return err
	}
	if len(p.Differences) == 0 {
		x.result.Unchanged++
		return nil
	}
	if err := check(p.Row); err != nil {
		return err
	}
	if err := l.Apply(ctx, x.caller.Origin, p); err != nil {
		return err
	}

	if x.tellsOfPeople() {
		x.result.Notes = append(x.result.Notes, p.Ended...)
	}
	x.result.Notes = append(x.result.Notes, p.Notes...)
	if l.warn != nil {
		if warning := l.warn(old.row, p.Row); warning != "" {
			x.note("The %s %s %s", l.noun, l.labelOf(spec), warning)
		}
	}

	change := api.AppliedChange{Action: api.ActionCreate, Kind: l.noun, Name: l.labelOf(spec)}
	err = x.service.State.Read(func(r *store.Reader) error {
		if l.unused != nil {
			x.result.Notes = append(x.result.Notes, l.unused(r, p.Row)...)
		}
		if id, _ := old.row.Revision(); !id.IsZero() {
			change.Action = api.ActionUpdate
			change.Members = changedMembers(membersOf(old.spec), membersOf(l.describe(r, p.Row)), p.Differences)
		}
		return nil
	})

	x.result.Changes = append(x.result.Changes, change)
	return err
}

func (l list[R, S]) prune(ctx context.Context, x *run) error {
	entries := *l.entries(&x.request.Configuration)
	if entries == nil {
		return nil
	}

	toPrune, err := l.toPrune(x, entries)
	if err != nil {
		return err
	}

	for _, one := range toPrune {
		err := needs(x.caller.By, l.remove, "Deleting %s", l.name())
		if err == nil {
			_, err = l.delete(ctx, x.edit(), l.routeKey(one))
		}

		if err == nil {
			x.result.Changes = append(x.result.Changes, api.AppliedChange{
				Action: api.ActionDelete,
				Kind:   l.noun,
				Name:   l.labelOf(one.spec),
			})
		} else if stop := x.refused(l.name(), notPruned(l.noun, l.labelOf(one.spec)), err); stop != nil {
			return stop
		}
	}
	return nil
}

// notPruned returns the beginning of the message for a resource that could not be pruned.
func notPruned(noun, name string) string {
	return fmt.Sprintf("could not be pruned. The problem is with the %s %q", noun, name)
}

// routeKey returns the key by which the routes find a resource: the client_id of a client, and otherwise the ID. A name
// could be mistaken for an ID.
func (l list[R, S]) routeKey(one stored[R, S]) string {
	if l.keyField == "client_id" {
		return l.key(one.spec)
	}
	id, _ := one.row.Revision()
	return id.String()
}

// toPrune returns the rows that pruning deletes, in an order in which they can be deleted. It adds notes about the rows
// that it spares.
func (l list[R, S]) toPrune(x *run, entries []S) (toPrune []stored[R, S], err error) {
	_, others, err := l.match(x, entries)
	if err != nil {
		return nil, err
	}

	specs := make([]S, len(others))
	for i, one := range others {
		specs[i] = one.spec
	}

	spared := map[string]int{}
	err = x.service.State.Read(func(r *store.Reader) error {
		for _, i := range slices.Backward(l.positions(specs)) {
			why := ""
			if l.isFed(others[i].row) {
				why = "are managed by the main cluster"
			} else if l.spared != nil {
				why = l.spared(r, x.caller, others[i].row)
			}

			if why == "" {
				toPrune = append(toPrune, others[i])
			} else if why != builtIn {
				spared[why]++
			}
		}
		return nil
	})

	for _, why := range slices.Sorted(maps.Keys(spared)) {
		x.note("Not pruned: %s that %s (%d).", l.name(), why, spared[why])
	}
	return toPrune, err
}

func (l list[R, S]) dump(r *store.Reader, by iam.Permissions, into *api.Configuration) error {
	if err := needs(by, l.read, "Reading the %s", l.name()); err != nil {
		return err
	}

	entries := []S{}
	for _, one := range l.allStored(r) {
		if !l.isFed(one.row) && (l.hidden == nil || !l.hidden(one.row)) {
			entries = append(entries, one.spec)
		}
	}

	*l.entries(into) = entries
	return nil
}
