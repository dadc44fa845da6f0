//go:build clusters

package compat

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/ops/breaks"
	"github.com/keystone-auth/keystone/internal/test/release"
)

// testUpgradeCheckNamesBreaks runs today's program beside the data of the previous release.
func testUpgradeCheckNamesBreaks(t *testing.T, program string) {
	n := newNode(t, release.Last().Program(t)).start()
	n.run("client", "create", "orders", "--kind", "api", "--audience", "urn:orders", "--route", "GET /orders/:id")
	n.stop()

	n.program = program
	found := decode[breaks.Result](t, n.run("upgrade", "check", "--json"))
	want := []string{"orders (GET /orders/:id)"}
	if !found.Checked || len(found.Breaks) != 1 || !slices.Equal(found.Breaks[0].Concerns, want) {
		t.Fatalf("the check has found %+v", found)
	}

	text := string(n.run("upgrade", "check"))
	for _, b := range found.Breaks {
		isComplete := b.Code != "" && b.Change != "" && b.Step != ""
		if !isComplete || !strings.Contains(text, b.Change) || !strings.Contains(text, "Step: "+b.Step) {
			t.Errorf("want the change and the step of %+v in:\n%s", b, text)
		}
	}
}
