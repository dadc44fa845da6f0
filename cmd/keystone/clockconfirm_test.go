package main

import (
	"io"
	"strings"
	"testing"
	"time"
)

func TestRepeatedSetTimeAsksBeforeItStopsSignIns(t *testing.T) {
	root := rootCommand()
	root.SetArgs([]string{"cluster", "set-time", "--data", t.TempDir(), time.Now().Add(-10 * time.Second).Format(time.RFC3339)})
	root.SetIn(strings.NewReader(""))
	root.SetErr(io.Discard)
	if err := root.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), "nobody can sign in") {
		t.Errorf("got %v", err)
	}
}
