//go:build system

package callers_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

// BenchmarkPytestFixture is the row pytest-fixture. It starts the program that BENCH_PROGRAM names.
func BenchmarkPytestFixture(b *testing.B) {
	script := exec.CommandContext(b.Context(), need.Python(b), "testdata/fixture.py", strconv.Itoa(scale(7)))
	script.Stderr = os.Stderr
	output, err := script.Output()
	if err != nil {
		b.Fatal(err)
	}

	var times []float64
	if err := json.Unmarshal(output, &times); err != nil {
		b.Fatal(err)
	}

	row := limits.Row{
		Name:   "pytest-fixture",
		What:   "time until the pytest fixture has started a node and issued a person's token",
		Unit:   "ms",
		Target: 2000,
	}

	testbench.Record(b, row, times, "")
}
