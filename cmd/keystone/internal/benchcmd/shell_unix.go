//go:build unix

package benchcmd

import (
	"context"
	"os/exec"
	"syscall"
)

// shellCommand ends the command's children too when ctx ends, so that none of them stops a node after the test.
func shellCommand(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}
