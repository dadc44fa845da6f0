package resource

import (
	"cmp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

// checkClientRates refuses a new rate limit that can't be counted exactly. A client may keep one that it has, such as
// an imported one; see ratelimit.Limit.Bounded.
func checkClientRates(old, c iam.Client) error {
	check := func(field string, was, is int64) error {
		if is == was || is <= ratelimit.MaxCount {
			return nil
		}
		return iam.Invalid(field, "must be at most %d. A client that needs more, such as a gateway, "+
			"should have 0, which doesn't limit its token checks", ratelimit.MaxCount)
	}

	return cmp.Or(
		check("rate_limit_per_minute", old.RatePerMinute, c.RatePerMinute),
		check("rate_limit_per_hour", old.RatePerHour, c.RatePerHour),
	)
}
