package engine

import (
	"sync"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

// Each change of a directory writes an audit entry, and all customers share the room for those. One request can make
// thousands of changes, so the limits count changes instead of requests.

// changesPerUnit is how many changes the limiter counts as one request, because each request costs a round trip.
const changesPerUnit = 100

var (
	directoryPace   = ratelimit.Limit{Name: "directory", Count: 50_000 / changesPerUnit, Per: 10 * time.Minute}
	organizationDay = ratelimit.Limit{Name: "directory_day", Count: 500_000 / changesPerUnit, Per: 24 * time.Hour}
)

// prepaidChanges has, for each directory, the changes that are left of the units which this node has counted.
type prepaidChanges struct {
	mu   sync.Mutex
	left map[string]int
}

// take uses up n changes, and returns how many units must be counted for that.
func (p *prepaidChanges) take(directory string, n int) (units int) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if n <= p.left[directory] {
		p.left[directory] -= n
		return 0
	}
	return (n + changesPerUnit - 1) / changesPerUnit
}

func (p *prepaidChanges) add(directory string, n int) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.left == nil {
		p.left = map[string]int{}
	}
	p.left[directory] += n
}

// AdmitDirectoryChanges counts n changes that a SCIM request is about to make, or refuses them all.
func (x *Exchange) AdmitDirectoryChanges(n int) error {
	s := x.server
	if s.Limiter == nil || x.Operator || s.Limits().API.Off() {
		return nil
	}

	directory := x.limitKey()
	n = min(n, directoryPace.Count*changesPerUnit) // so that every request passes after a wait
	units := s.prepaid.take(directory, n)
	if units == 0 {
		return nil
	}

	limits := []ratelimit.Limit{directoryPace}
	if client, isClient := s.callingClient(x.Caller); isClient && !client.Organization.IsZero() {
		limits = append(limits, organizationDay)
	}

	if wait := s.Limiter.AdmitMany(directory, units, limits...); wait > 0 {
		refusal := iam.Errorf(iam.RateLimitExceeded, "This directory has made too many changes. "+
			"Repeat the request after the time in Retry-After. Disabling, deleting and removing members still work.")
		refusal.RetryAfter = wait
		return refusal
	}

	s.prepaid.add(directory, units*changesPerUnit-n)
	return nil
}
