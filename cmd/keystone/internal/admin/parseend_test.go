//go:build clusters

package admin

import (
	"strings"
	"testing"
	"time"
)

func TestParseEnd(t *testing.T) {
	for text, want := range map[string]string{"2030-06-30": "2030-07-01T00:00:00Z", "2030-06-30T17:00:00+02:00": "2030-06-30T17:00:00+02:00"} {
		if end, err := parseEnd("--until", text); err != nil || end.Format(time.RFC3339) != want {
			t.Errorf("%s gives %v, %v", text, end, err)
		}
	}

	for text, want := range map[string]string{"9999-12-31": `use "--until never"`, "tomorrow": "must be a day"} {
		if _, err := parseEnd("--until", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s gives %v", text, err)
		}
	}
}
