//go:build clusters

package clustercmd

import (
	"io"
	"strings"
	"testing"
	"time"
)

func TestOnlyDoubtfulCorrectionsAsk(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		shift       time.Duration
		asks, stops bool
	}{
		{shift: time.Minute},
		{shift: -time.Minute},
		{shift: time.Hour, asks: true},
		{shift: -15*time.Minute - time.Second, asks: true},
		{shift: -16 * time.Minute, asks: true, stops: true},
	} {
		if got := timeQuestion(now, now.Add(c.shift)); (got != "") != c.asks || strings.Contains(got, "nobody") != c.stops {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestRepeatedSetTimeAsksBeforeItStopsSignIns(t *testing.T) {
	root := Command()
	root.SetArgs([]string{"set-time", "--data", t.TempDir(), time.Now().Add(-20 * time.Minute).Format(time.RFC3339)})
	root.SetIn(strings.NewReader(""))
	root.SetErr(io.Discard)
	if err := root.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), "nobody can sign in") {
		t.Errorf("got %v", err)
	}
}
