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
