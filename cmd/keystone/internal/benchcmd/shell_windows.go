package benchcmd

import (
	"context"
	"os/exec"
	"syscall"
)

// shellCommand passes the line unchanged, because cmd.exe does not read quotes as other programs do.
func shellCommand(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "cmd")
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd /S /C "` + line + `"`}
	return cmd
}
