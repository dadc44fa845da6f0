package shorthand

import (
	"regexp"
	"strconv"
	"time"
)

var weeksOrDays = regexp.MustCompile(`[0-9.]+[wd]`)

// ParseDuration reads a Go duration that may also have weeks and days, such as 14d, 2w or 1d12h.
func ParseDuration(text string) (time.Duration, error) {
	return time.ParseDuration(weeksOrDays.ReplaceAllStringFunc(text, func(part string) string {
		number, err := strconv.ParseFloat(part[:len(part)-1], 64)
		if err != nil {
			return part // which ParseDuration refuses
		}
		if part[len(part)-1] == 'w' {
			number *= 7
		}
		return strconv.FormatFloat(number*24, 'f', -1, 64) + "h"
	}))
}
