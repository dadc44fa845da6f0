package accounts

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// rowsAtOnce is how many rows are read in one view of the state, so that no view stays open for long.
var rowsAtOnce = 5000 // the tests need fewer

// UserQuery selects one page of the list of users.
type UserQuery struct {
	Order        store.UserOrder
	Descending   bool
	Search       string  // folded; found in names and the e-mail address
	Role         string  // its name; it may be held through a group
	Group        string  // its name; groups inside it count
	Organization string  // its name
	Email        *string // the whole address, in any case of letters
	Username     *string // likewise
	Active       *bool
	Verified     *bool
	Locked       *bool

	HasPassword, HasSecondFactor, Invited *bool
	Outsider, Robot                       *bool
	HasAccess, Suspended                  *bool

	After []byte // continue after this position in the order …
	Skip  int    // … or, if After is nil, skip this many users
	Most  int

	Listing iam.ID // of the page before; it may be zero
}

// UserPage is the result of a UserQuery.
type UserPage struct {
	Users []iam.User
	Total int
	Next  []byte // the position of the last user; nil if no more follow
	// Listing lets the next page use the matches that were found for this one.
	Listing iam.ID
}

// maxSorted is the number of matches up to which their rows are read and sorted. More matches are so dense that a walk
// along the index soon fills a page.
var maxSorted = 2000 // the tests need fewer

// stepsPerRow is how many steps along an index cost as much as reading a row. It raises maxSorted in a large cluster.
const stepsPerRow = 25

// FindUsers returns one page of users. A row's position in the order does not change when other rows come and go, so
// paging by position neither repeats nor skips a user. Without a filter, the cost depends on the part of the list that
// is read. With a filter, or in the order of names, the matches are found in memory; see listing.
func (s *Service) FindUsers(ctx context.Context, q UserQuery) (UserPage, error) {
	if q.After != nil {
		q.Skip = 0
	}

	most := q.Most
	if !q.Listing.IsZero() {
		most *= firstPagesAhead
	}

	if l := s.listings.take(q); l != nil {
		page, isCurrent, err := s.nextPage(l, q)
		if isCurrent || err != nil {
			return page, err
		}
		most = max(most, l.nextSize())
	}

	l, err := s.findMatches(ctx, q, most)
	if err != nil {
		return UserPage{}, err
	}

	page, _, err := s.nextPage(l, q)
	return page, err
}

// findMatches finds up to most users, from the beginning of the page that q asks for.
func (s *Service) findMatches(ctx context.Context, q UserQuery, most int) (*listing, error) {
	f := finder{UserQuery: q, store: s.State.Store, filter: store.UserFilter{
		Text:     norm.NFC.String(q.Search),
		Verified: q.Verified,
		Locked:   q.Locked,
		Now:      s.Login.Now(),
		Account:  q.fitsAccount,
	}}
	f.Most = most

	if strings.Contains(q.Search, "\x00") { // which separates the texts that are searched
		return &f.found, nil
	}
	if err := s.State.Read(f.prepare); err != nil || f.nobody {
		return &f.found, err
	}

	if f.filtered {
		if err := f.search(ctx); err != nil {
			return nil, err
		}
	}

	find := f.walk
	if f.Order == store.UsersByName || (f.filtered && f.found.total <= max(maxSorted, f.users/stepsPerRow)) {
		find = f.pick
	}

	f.found.isCostly = f.filtered
	return &f.found, find(ctx)
}

// finder finds the matches of one page, which may be a very long one.
type finder struct {
	UserQuery
	store    *store.Store
	users    int // in the cluster
	filter   store.UserFilter
	filtered bool
	nobody   bool // no user can match
	few      bool // the lookup by role or name has already considered all candidates

	checks    []func(*store.Reader, store.FoundUser) bool // the conditions that need other rows than the user's own
	unchecked []store.FoundUser                           // they match the filter, and wait for the checks
	matches   []iam.ID                                    // not in the order of names, which needs only best

	best  []placed // the matches that may be on the page or before it
	limit []byte   // enough matches are at this place or before it

	passed int // matches before the page
	found  listing
}

// fitsAccount checks the conditions that a store.Account decides.
func (q UserQuery) fitsAccount(u iam.User) bool {
	is := func(want *bool, got bool) bool { return want == nil || *want == got }
	isAboutPeople := cmp.Or(q.HasPassword, q.HasSecondFactor, q.Verified) != nil
	if !is(q.Robot, u.Robot) || (u.Robot && isAboutPeople) {
		return false
	}
	return is(q.Active, u.ShownAsActive()) && is(q.Suspended, u.Suspended()) && is(q.Outsider, u.Outsider) &&
		is(q.HasPassword, !iam.Unusable(u.PasswordHash))
}

func (f *finder) prepare(r *store.Reader) error {
	f.found.index = r.Index()
	f.found.at = f.filter.Now

	byName := f.Email != nil || f.Username != nil
	if f.Group != "" {
		group, _ := r.GroupByName(norm.NFC.String(f.Group))
		members := access.PeopleIn(r, access.GroupsWithin(r, []iam.ID{group.ID}), math.MaxInt)
		f.filter.Members = &store.UserSet{IDs: members}
	}

	if f.Organization != "" {
		organization, _ := r.OrganizationByName(iam.Fold(f.Organization))
		members := access.PeopleIn(r, []iam.ID{organization.ID}, math.MaxInt)
		if found := f.filter.Members; found != nil {
			maps.DeleteFunc(members, func(id iam.ID, _ bool) bool { return !found.IDs[id] })
		}
		f.filter.Members = &store.UserSet{IDs: members}
	}

	if f.Role != "" {
		role, ok := r.RoleByName(f.Role)
		f.filter.Role, f.nobody = role.ID, !ok
		f.filter.Inheritors = &store.UserSet{IDs: access.PeopleIn(r, access.GroupsGiving(r, role.ID), math.MaxInt)}
		f.few = !byName && f.filter.Inheritors.Empty() && r.ScanHolders(role.ID, maxSorted, f.consider)
	}

	if byName {
		f.few = true
		r.EachUserAt(f.named(r), f.consider)
	}

	state := cmp.Or(f.Active, f.Verified, f.Locked, f.Suspended, f.Outsider, f.Robot, f.HasPassword,
		f.HasSecondFactor, f.Invited, f.HasAccess)
	f.filtered = byName || f.Search != "" || f.filter.Members != nil || f.Role != "" || state != nil ||
		f.Order == store.UsersByName

	f.prepareChecks(r)
	f.users = r.UserCount()
	if !f.filtered {
		f.found.total = f.users
	}
	return nil
}

// named returns the ID of the user who has the query's email address and username, if there is one.
func (q UserQuery) named(r *store.Reader) []iam.ID {
	lookUp, name := r.UserByUsername, q.Username
	if q.Email != nil {
		lookUp, name = r.UserByEmail, q.Email
	}

	for _, spelling := range []string{*name, norm.NFC.String(*name)} {
		u, exists := lookUp(spelling)
		if exists && isWantedName(u.Email, q.Email) && isWantedName(u.Username, q.Username) {
			return []iam.ID{u.ID}
		}
	}
	return nil
}

// isWantedName is stricter than the indexes, which fold lİsa@ into lisa@. An empty name finds nobody, so that a script
// with an unset variable acts on nobody.
func isWantedName(name string, wanted *string) bool {
	return wanted == nil || (name != "" && strings.EqualFold(norm.NFC.String(name), norm.NFC.String(*wanted)))
}

func (f *finder) prepareChecks(r *store.Reader) {
	mustBe := func(want bool, people map[iam.ID]bool) {
		f.checks = append(f.checks, func(_ *store.Reader, u store.FoundUser) bool { return people[u.ID] == want })
	}

	if f.HasSecondFactor != nil {
		mustBe(*f.HasSecondFactor, access.PeopleWithSecondFactor(r))
	}
	if f.Invited != nil {
		mustBe(*f.Invited, access.InvitedPeople(access.Moment{State: r, Now: f.filter.Now}))
	}

	if f.HasAccess != nil {
		standings := access.NewStandings(r, f.filter.Now)
		f.checks = append(f.checks, func(r *store.Reader, u store.FoundUser) bool {
			return standings.HasAccess(r, u) == *f.HasAccess
		})
	}
}

// consider keeps a user who matches the filter.
func (f *finder) consider(at store.UserAt) {
	if found, fits := at.Find(&f.filter); fits {
		f.unchecked = append(f.unchecked, found)
	}
}

// search finds and counts all matches.
func (f *finder) search(ctx context.Context) error {
	var failed error
	if !f.few {
		if err := f.store.FindUsers(ctx, &f.filter, func(found store.FoundUser) {
			f.unchecked = append(f.unchecked, found)
			if len(f.unchecked) >= rowsAtOnce {
				failed = cmp.Or(failed, f.store.View(f.check))
			}
		}); err != nil {
			return err
		}
	}
	return cmp.Or(failed, f.store.View(f.check))
}

// check turns the unchecked users who pass all checks into matches.
func (f *finder) check(r *store.Reader) error {
	r.ShareRows()
	for _, passes := range f.checks {
		f.unchecked = slices.DeleteFunc(f.unchecked, func(u store.FoundUser) bool { return !passes(r, u) })
	}

	var place []byte
	for _, u := range f.unchecked {
		if f.Order == store.UsersByName {
			place = append(append(append(place[:0], u.Name...), 0), u.ID[:]...)
			f.rank(place, u.ID)
		} else {
			f.matches = append(f.matches, u.ID)
		}
	}

	f.found.total += len(f.unchecked)
	f.unchecked = f.unchecked[:0]
	return nil
}

// placed is a match with its position in the order.
type placed struct {
	place []byte
	id    iam.ID
}

// rank keeps a match if it may be on the page or before it, so that few matches need to be sorted.
func (f *finder) rank(place []byte, id iam.ID) {
	isPassed := f.After != nil && f.compare(place, f.After) <= 0
	if isPassed || (f.limit != nil && f.compare(place, f.limit) > 0) {
		return
	}

	f.best = append(f.best, placed{bytes.Clone(place), id})
	if end := f.Skip + f.Most; len(f.best)/2 > end {
		f.sortBest()
		f.best, f.limit = f.best[:end+1], f.best[end].place // one more than the page tells that another page follows
	}
}

func (f *finder) sortBest() {
	slices.SortFunc(f.best, func(a, b placed) int { return f.compare(a.place, b.place) })
}

// pick takes the page out of all matches.
func (f *finder) pick(context.Context) error {
	return f.store.View(func(r *store.Reader) error {
		r.EachUserAt(f.matches, func(at store.UserAt) { f.rank(at.PlaceIn(f.Order), at.ID()) })
		f.sortBest()

		rest := f.best[min(f.Skip, len(f.best)):]
		f.found.more = len(rest) > f.Most
		f.found.ahead = slices.Clone(rest[:min(f.Most, len(rest))])
		return nil
	})
}

// walk goes through the order until the page is full.
func (f *finder) walk(ctx context.Context) error {
	slices.SortFunc(f.matches, compareIDs)

	after := f.After
	return f.inViews(ctx, func(r *store.Reader) (more bool) {
		after, more = r.WalkUsers(f.Order, after, f.Descending, rowsAtOnce, f.look)
		return more && !f.found.more
	})
}

// look handles one row of the walk, and reports whether to continue.
func (f *finder) look(at store.UserAt) bool {
	if _, matches := slices.BinarySearchFunc(f.matches, at.ID(), compareIDs); f.filtered && !matches {
		return true
	}

	switch {
	case f.passed < f.Skip:
		f.passed++
	case len(f.found.ahead) < f.Most:
		f.found.ahead = append(f.found.ahead, placed{bytes.Clone(at.Place), at.ID()})
	default:
		f.found.more = true
	}
	return !f.found.more
}

// inViews calls fn in one view of the state after another, as long as it says that there is more.
func (f *finder) inViews(ctx context.Context, fn func(*store.Reader) (more bool)) error {
	for more := true; more; {
		if err := ctx.Err(); err != nil {
			return err
		}

		if err := f.store.View(func(r *store.Reader) error {
			more = fn(r)
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// compare is the order of the list.
func (f *finder) compare(a, b []byte) int {
	if f.Descending {
		a, b = b, a
	}
	return bytes.Compare(a, b)
}

func compareIDs(a, b iam.ID) int { return bytes.Compare(a[:], b[:]) }
