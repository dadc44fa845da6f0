package iam

import "github.com/keystone-auth/keystone/internal/text/plural"

// SecondsText writes a length of time in the largest unit that divides it, such as "90 days" or "36 hours".
func SecondsText(n int64) string {
	switch {
	case n%86_400 == 0:
		return plural.Count(n/86_400, "day", "days")
	case n%3600 == 0:
		return plural.Count(n/3600, "hour", "hours")
	case n%60 == 0:
		return plural.Count(n/60, "minute", "minutes")
	}
	return plural.Count(n, "second", "seconds")
}
