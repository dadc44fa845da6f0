//go:build clusters

package localtime

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
)

var today = iam.TimeOf(time.Date(2040, 3, 1, 12, 0, 0, 0, time.UTC))

// In each cluster of three, the last change is a day old. A clock is given by its error. = marks an agreed time, and ! a time service.
func TestChooseTime(t *testing.T) {
	for name, c := range map[string]struct{ clocks, atOnce, afterWaiting string }{
		"one dead battery":                {"-9999h 0s 0s", "0s", "0s"},
		"two dead batteries":              {"-9999h -9999h 0s", "0s", "0s"},
		"three dead batteries":            {"-9999h -9999h -9999h", "", ""},
		"one clock ahead":                 {"9999h 0s -9s", "0s", "0s"},
		"one clock stood still":           {"-23h 0s 9s", "0s", "0s"},
		"dead battery, others drifted":    {"-9999h 0s 1m", "0s", "0s"},
		"dead battery, and one ahead":     {"-9999h 0s 9999h", "", ""},
		"first machine to boot":           {"9999h", "", ""},
		"one machine down":                {"0s 0s", "0s", "0s"},
		"one down, one dead battery":      {"-9999h 0s", "", "0s"},
		"one down, one ahead":             {"0s 2h", "", ""},
		"newcomer follows":                {"=0s 2h", "0s", "0s"},
		"close newcomer follows":          {"=0s 1s", "0s", "0s"},
		"paused machine catches up":       {"=-1h =0s", "0s", "0s"},
		"paused machine is outvoted":      {"=-1h 0s 0s", "0s", "0s"},
		"set back behind the data":        {"=-48h =-48h 0s", "-48h", "-48h"},
		"set back, and a witness is down": {"=-48h 0s", "", ""},
		"time service leads":              {"!-1s =0s =0s", "-1s", "-1s"},
		"broken time service is outvoted": {"!2h =0s =0s", "0s", "0s"},
	} {
		var readings []reading
		for clock := range strings.FieldsSeq(c.clocks) {
			wrongBy, err := time.ParseDuration(strings.TrimLeft(clock, "=!"))
			if err != nil {
				t.Fatal(err)
			}
			readings = append(readings, reading{Time: today.Add(wrongBy), Agreed: clock[0] == '=', OwnService: clock[0] == '!'})
		}

		readings[0].LastChange = today.Add(-24 * time.Hour)
		for waited, text := range map[bool]string{false: c.atOnce, true: c.afterWaiting} {
			want, _ := time.ParseDuration(text)
			if got, found := chooseTime(readings, 3, waited); found != (text != "") || (found && got.Sub(today) != want) {
				t.Errorf("%s, waited %t: %v, %t, want %q", name, waited, got.Sub(today), found, text)
			}
		}
	}
}

func TestOlderComparisonDoesNotUndoACorrection(t *testing.T) {
	k := &Keeper{Config: Config{Now: iam.Now, Log: slog.New(slog.DiscardHandler)}}
	began := oscillator()
	k.accept(t.Context(), today)
	k.follow(today.Add(-time.Hour), began)
	if shown, agreed := k.timeAt(oscillator()); !agreed || today.Sub(shown) > time.Second {
		t.Errorf("the time is %v", shown.Std())
	}
}

func TestSlowdownEndsAtTheRightTime(t *testing.T) {
	c := clock{shown: today, slowdown: slowdown{Ahead: time.Minute}}
	for count := time.Duration(0); count < 2*time.Hour; count += comparePause + 777 {
		c = c.at(count)
		if wrongBy := c.shown.Sub(today) - count + min(count/100, time.Minute); wrongBy.Abs() > 5*time.Millisecond {
			t.Fatalf("after %v, the time is wrong by %v", count, wrongBy)
		}
	}

	if waiting := (clock{slowdown: slowdown{Ahead: time.Minute}}).at(time.Hour); waiting.slowdown.Ahead != time.Minute {
		t.Error("the correction went on before the nodes had agreed on a time")
	}
}

func TestNodeThatWasOffBringsNoCorrectionBack(t *testing.T) {
	stale := slowdown{Serial: 1, Ahead: time.Minute}
	for _, current := range []slowdown{{1, time.Second}, {1, 0}, {2, 2 * time.Minute}} {
		if latestSlowdown(stale, reading{Slowdown: current}) != current || latestSlowdown(current, reading{Slowdown: stale}, reading{}) != current {
			t.Errorf("%+v does not win", current)
		}
	}
}

func FuzzNTPAnswer(f *testing.F) {
	f.Add(bytes.Repeat([]byte{0x23}, packetSize), false)
	f.Add([]byte{0x23}, true)
	f.Fuzz(func(t *testing.T, request []byte, agreed bool) {
		answer := ntpAnswer(request, today, agreed)
		if answer == nil {
			return
		}
		if len(answer) > len(request) || !bytes.Equal(answer[24:32], request[40:48]) || (answer[0]&unsynchronized == 0) != agreed {
			t.Errorf("%x got %x", request, answer)
		}
		if ntpAnswer(answer, today, agreed) != nil {
			t.Error("an answer is answered")
		}
	})
}
