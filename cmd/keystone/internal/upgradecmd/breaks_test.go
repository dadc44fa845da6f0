//go:build clusters

package upgradecmd

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/ops/breaks"
)

func TestUpgradeCheckTellsNothingFoundFromNotChecked(t *testing.T) {
	for checked, want := range map[bool]string{true: "no change that concerns this cluster", false: "not checked"} {
		var out strings.Builder
		printBreaks(&out, breaks.Result{Checked: checked})
		if !strings.Contains(out.String(), want) {
			t.Errorf("want %q in %q", want, &out)
		}
	}
}
