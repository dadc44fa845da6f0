package access

import (
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
)

// idleKeyAge is how long a key must have been unused to show that its service has moved on to a newer key.
const idleKeyAge = 7 * 24 * time.Hour

// ServiceKeyLapsed tells whether a service's API key has expired without a successor. A key without an expiry date is the record of
// such a key, which opens nothing.
func ServiceKeyLapsed(m Moment, k iam.APIKey) bool {
	if !k.Service || k.ExpiresAt > m.Now {
		return false
	}
	if k.ExpiresAt == 0 {
		return true
	}

	before := m
	before.Now = k.ExpiresAt - 1
	if APIKeyEnded(before, k) {
		return false
	}

	wasIdle := k.ExpiresAt.Sub(k.LastUsed) > idleKeyAge
	return !slices.ContainsFunc(APIKeysOf(m, k.Owner), func(other iam.APIKey) bool {
		hasTakenOver := other.CreatedAt > k.LastUsed || (k.Rotated && other.LastUsed != 0)
		return other.Index > k.Index && (wasIdle || hasTakenOver)
	})
}
