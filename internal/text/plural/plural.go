// Package plural writes counts for English messages, such as "1 person" and "3 people".
package plural

import "fmt"

// Count puts the number in front of the singular or the plural.
func Count[N int | int64](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// People returns a count of people, such as "1 person" or "3 people".
func People(n int) string { return Count(n, "person", "people") }

// Seconds writes a length of time in the largest unit that divides it, such as "90 days" or "36 hours".
func Seconds(n int64) string {
	switch {
	case n%86_400 == 0:
		return Count(n/86_400, "day", "days")
	case n%3600 == 0:
		return Count(n/3600, "hour", "hours")
	case n%60 == 0:
		return Count(n/60, "minute", "minutes")
	}
	return Count(n, "second", "seconds")
}
