package backupcmd

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/store"
)

// withScratch gives work a temporary folder for data that is not encrypted. The folder is removed even after Ctrl-C.
// work is then abandoned, so the command must end with the error.
func withScratch[T any](cmd *cobra.Command, work func(folder string) (T, error)) (none T, _ error) {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()

	folder, err := os.MkdirTemp("", "keystone-backup-*")
	if err != nil {
		return none, fmt.Errorf("the backup cannot be unpacked (%w). Set TMPDIR to a folder that has room", err)
	}
	defer removeScratch(folder)

	var out T
	done := make(chan error, 1)
	go func() {
		var err error
		out, err = work(folder)
		done <- err
	}()

	select {
	case err := <-done:
		if store.IsFull(err) { // the error would blame the backup
			return none, fmt.Errorf("the backup was not checked, because %s is full. Set TMPDIR to a folder that has room",
				os.TempDir())
		}
		return out, err
	case <-ctx.Done():
		return none, errors.New("the command was interrupted")
	}
}

// removeScratch renames the folder first, so that abandoned work can't add a file to it.
func removeScratch(folder string) {
	if os.Rename(folder, folder+"-removed") == nil {
		folder += "-removed"
	}
	_ = os.RemoveAll(folder)
}
