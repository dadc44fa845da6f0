package ratelimit

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// MaxCount bounds a limit: a window remembers each request that it admitted.
const MaxCount = 1_000_000

// Limit is how many requests a caller may make in how long. The zero Limit admits everything.
type Limit struct {
	Name  string // tells the windows of one caller under several limits apart
	Count int
	Per   time.Duration
}

// Set is the limits of the API, each per caller.
type Set struct {
	Login        Limit // password logins
	Refresh      Limit
	ServiceToken Limit // client_credentials
	Register     Limit
	Mail         Limit // requests that cause a message to be sent
	API          Limit // all other requests, except introspection
}

// Defaults returns the limits that hold where the operator sets none.
func Defaults() Set {
	return Set{
		Login:        Limit{Name: "login", Count: 5, Per: time.Minute},
		Refresh:      Limit{Name: "refresh", Count: 10, Per: time.Minute},
		ServiceToken: Limit{Name: "service_token", Count: 20, Per: time.Minute},
		Register:     Limit{Name: "register", Count: 3, Per: time.Hour},
		Mail:         Limit{Name: "mail", Count: 10, Per: time.Hour},
		API:          Limit{Name: "api", Count: 100, Per: time.Minute},
	}
}

// IsDefault reports whether the limit is one of the Defaults, which make exceptions for legitimate work.
func (l Limit) IsDefault() bool {
	d := Defaults()
	return slices.Contains([]Limit{d.Login, d.Refresh, d.ServiceToken, d.Register, d.Mail, d.API}, l)
}

// MakesExceptions reports whether the limit exempts legitimate work. A limit that an operator has set does not, unless
// it is an API limit whose average rate is at least the default's. Raising that limit must not hold back a revocation.
func (l Limit) MakesExceptions() bool {
	usual := Defaults().API
	if l.Name != usual.Name {
		return l.IsDefault()
	}

	longestPeriod := time.Duration(l.Count) * usual.Per / time.Duration(usual.Count)
	return !l.Off() && l.Per <= longestPeriod
}

// Off tells whether the limit admits everything.
func (l Limit) Off() bool { return l.Count <= 0 || l.Per <= 0 }

// Bounded returns a limit that a window can hold. Beyond MaxCount, it keeps the rate and shortens the period.
func (l Limit) Bounded() Limit {
	if l.Count > MaxCount {
		l.Per = time.Duration(float64(l.Per) * MaxCount / float64(l.Count))
		l.Count = MaxCount
	}
	return l
}

// Named returns the same limit under another name.
func (l Limit) Named(name string) Limit {
	l.Name = name
	return l
}

// String returns the limit in the format that ParseLimit reads.
func (l Limit) String() string {
	if l.Off() {
		return "off"
	}

	for name, unit := range unitsByName {
		if l.Per == unit {
			return fmt.Sprintf("%d/%s", l.Count, name)
		}
	}
	return fmt.Sprintf("%d/%s", l.Count, shortDuration(l.Per))
}

// unitsByName lists the named periods. ParseLimit also accepts their plurals.
var unitsByName = map[string]time.Duration{
	"second": time.Second,
	"minute": time.Minute,
	"hour":   time.Hour,
	"day":    24 * time.Hour,
}

// ParseLimit reads a limit such as 5/minute, 100/hours or 10/30s; "off" is the limit that admits
// everything.
func ParseLimit(s string) (Limit, error) {
	if s == "off" {
		return Limit{}, nil
	}

	countText, perText, found := strings.Cut(s, "/")
	count, err := strconv.Atoi(strings.TrimSpace(countText))
	per := parsePer(strings.TrimSpace(perText))
	if !found || err != nil || count < 1 || count > MaxCount || per < time.Millisecond {
		return Limit{}, fmt.Errorf("a rate limit must be \"off\" or have the form NUMBER/TIME, such as 5/minute, 100/hour or 10/30s. The number can be at most %d", MaxCount)
	}
	return Limit{Count: count, Per: per}, nil
}

// parsePer parses a period. It returns zero if the text is not valid.
func parsePer(s string) time.Duration {
	if unit, ok := unitsByName[strings.TrimSuffix(s, "s")]; ok {
		return unit
	}
	per, err := time.ParseDuration(s)
	if err != nil {
		return 0
	}
	return per
}

// shortDuration writes 1h30m where time.Duration writes 1h30m0s.
func shortDuration(d time.Duration) string {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}
