//go:build clusters

package backupcmd

import (
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"
)

func TestFullScratchFolderIsNotBlamedOnTheBackup(t *testing.T) {
	cmd := new(cobra.Command)
	cmd.SetContext(t.Context())

	_, err := withScratch(cmd, func(folder string) (bool, error) {
		return false, fmt.Errorf("the backup is not usable: %w", &fs.PathError{Op: "write", Path: folder, Err: syscall.ENOSPC})
	})
	if err == nil || strings.Contains(err.Error(), "not usable") || !strings.Contains(err.Error(), "Set TMPDIR") {
		t.Errorf("got %v", err)
	}
}
