//go:build clusters && unix

package benchcmd

import (
	"bufio"
	"context"
	"testing"
)

func TestStopCommandEndsWithItsChildren(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	cmd := shellCommand(ctx, "(echo started; sleep 20; echo survived) & wait")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}

	for lines := bufio.NewScanner(out); lines.Scan(); cancel() {
		if lines.Text() != "started" {
			t.Error("a child outlived the command")
		}
	}
	if cmd.Wait() == nil {
		t.Error("the command was not ended")
	}
}
