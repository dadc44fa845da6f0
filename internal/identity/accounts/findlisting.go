package accounts

import (
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A search looks at all users, so searching again for each page of a long list would cost the square of their number.
// From the second page on, a search therefore finds many pages, and the node keeps them for the caller's next requests.

const (
	firstPagesAhead = 20
	maxAhead        = 50_000 // about 4 MB
	maxListings     = 16
	listingLifetime = 30 * time.Second
)

// listing has the matches that a caller is about to read. It is never older than the caller's first page.
type listing struct {
	ahead []placed
	more  bool // further matches follow
	total int

	index    uint64   // of the state before the search
	at       iam.Time // the time of the search
	isCostly bool     // the search had a filter

	read int       // how many matches the caller has got from it
	next UserQuery // the request that continues it
}

// nextSize is how many matches to find when this listing has ended. It grows, so that a long list needs few searches.
func (l *listing) nextSize() int { return min(8*l.read, maxAhead) }

// nextPage reads the next users of a listing, and keeps the rest. isCurrent is false if only a new search can tell the
// page, as when one of its users has changed and may not match anymore.
func (s *Service) nextPage(l *listing, q UserQuery) (page UserPage, isCurrent bool, err error) {
	isContinued := l.read > 0
	isUsedUp := l.more && len(l.ahead) < q.Most
	if isContinued && (isUsedUp || s.Login.Now().Sub(l.at).Abs() > listingLifetime) {
		return page, false, nil
	}

	matches := l.ahead[:min(q.Most, len(l.ahead))]
	hasChanged := false
	err = s.State.Read(func(r *store.Reader) error {
		for _, m := range matches {
			u, exists := r.User(m.id)
			hasChanged = hasChanged || !exists || u.Version > l.index
			if exists {
				page.Users = append(page.Users, u)
			}
		}
		return nil
	})
	if err != nil || (isContinued && hasChanged) {
		return UserPage{}, false, err
	}

	l.ahead = l.ahead[len(matches):]
	l.read += len(matches)

	page.Total = l.total
	if len(matches) > 0 && (l.more || len(l.ahead) > 0) {
		page.Next = matches[len(matches)-1].place
	}

	if page.Next != nil && l.isCostly {
		page.Listing = iam.NewID()
		l.next = q
		l.next.After, l.next.Skip, l.next.Listing = page.Next, 0, page.Listing
		if !q.Listing.IsZero() { // most callers read only the first page
			s.listings.keep(l)
		}
	}
	return page, true, nil
}

// listings are those that were read last. The zero value is ready to use.
type listings struct {
	mu   sync.Mutex
	kept []*listing
}

// take removes and returns the listing that the query continues, or nil. All filters must be the same, because they
// also keep an organization's administrator from seeing other people.
func (all *listings) take(q UserQuery) *listing {
	all.mu.Lock()
	defer all.mu.Unlock()

	for i, l := range all.kept {
		if l.next.Listing == q.Listing && reflect.DeepEqual(l.next, q) {
			all.kept = slices.Delete(all.kept, i, i+1)
			return l
		}
	}
	return nil
}

func (all *listings) keep(l *listing) {
	all.mu.Lock()
	defer all.mu.Unlock()

	if len(all.kept) == maxListings {
		all.kept = slices.Delete(all.kept, 0, 1)
	}
	all.kept = append(all.kept, l)
}
