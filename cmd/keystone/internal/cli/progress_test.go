package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/virtualtime"
)

func TestProgressInALog(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		var log strings.Builder
		progress := NewProgress(&log)
		for part := range 12 {
			progress.Report("part %d", part)
			time.Sleep(time.Second)
		}

		if got := log.String(); got != "part 5\npart 10\n" {
			t.Errorf("the log has %q", got)
		}
	})
}
