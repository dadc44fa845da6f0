//go:build clusters

package main

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestProgramAcceptsNegativeSerialNumbers(t *testing.T) {
	if strings.Contains(readFile(t, "../../go.mod"), "\ngodebug ") {
		t.Error("go install ignores godebug in go.mod: move the setting to godebug.go")
	}
	info, _ := debug.ReadBuildInfo()
	if !strings.Contains(info.String(), "x509negativeserial=1") {
		t.Errorf("the program lacks the setting: %v", info.Settings)
	}
}
