//go:build clusters

package admin

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/manage/shorthand"
)

func TestLengthsOfTime(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for text, hours := range map[string]int{"4h": 4, "120m": 2, "7d": 168, "2w": 336, "1d12h": 36, "1.5d": 36, "1w1d": 192} {
		if end, err := endAfter(text, now); err != nil || end.Sub(now) != time.Duration(hours)*time.Hour {
			t.Errorf("%s ends %v, %v", text, end, err)
		}
	}

	for _, text := range []string{"", "d", "4", "0d", "-1d", "1..2d", "999999999d", "1 day"} {
		if end, err := endAfter(text, now); err == nil {
			t.Errorf("%q ends %v", text, end)
		}
	}
}

func FuzzParseDaysOrDuration(f *testing.F) {
	f.Add("1w2d3h")
	f.Add("90m")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := shorthand.ParseDuration(text)
		if want, notGo := time.ParseDuration(text); notGo == nil && (err != nil || got != want) {
			t.Errorf("%q is %v, %v; want %v", text, got, err, want)
		}
	})
}
