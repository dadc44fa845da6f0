package accessreport

import (
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
)

// maxLookedAt bounds the rows that one page looks at, so that it keeps no transaction open for long.
const maxLookedAt = 5000

// Page selects up to Most people or keys, in the order of their IDs after the given one.
type Page struct {
	After iam.ID
	Most  int
}

// walk calls add for the rows that read returns, until add has accepted p.Most of them. It returns the ID after which
// more may follow, and zero at the end.
func walk[Row any](p Page, read func(Page) []Row, add func(Row) (id iam.ID, accepted bool)) (next iam.ID) {
	room := p.Most
	for range max(1, maxLookedAt/p.Most) {
		rows := read(Page{After: p.After, Most: p.Most + 1})
		for _, row := range rows {
			if room == 0 {
				return p.After
			}

			var accepted bool
			if p.After, accepted = add(row); accepted {
				room--
			}
		}

		if len(rows) <= p.Most {
			return iam.ID{}
		}
	}
	return p.After
}

// withoutPassingObstacles returns a user as a report judges their sign-in. A lockout after failed sign-ins is ignored,
// because it says nothing about the person. So is the expiry of a site's feed, because an access review must not miss
// the users whom the next feed admits again.
func withoutPassingObstacles(u iam.User) iam.User {
	if u.LockedUntil != iam.LockedByAdministrator {
		u.LockedUntil = 0
	}

	u.Fed = false
	return u
}

// ListedName returns the first and last name if the user has both. Otherwise it returns the display name, which is the
// only name that many imports provide.
func ListedName(u iam.User) string {
	if u.FirstName != "" && u.LastName != "" {
		return u.FullName()
	}
	return u.Name()
}

func timeOrNull(t iam.Time) *time.Time {
	if t == 0 {
		return nil
	}
	return new(t.Std())
}

// earliest returns the first of some end times, of which 0 and iam.NoLapse mean never.
func earliest(ends ...iam.Time) (first iam.Time) {
	for _, end := range ends {
		if end != 0 && end != iam.NoLapse && (first == 0 || end < first) {
			first = end
		}
	}
	return first
}
