package backupcmd

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
)

// outputName names a file in a message.
func outputName(path string) string {
	if path == cli.StreamName {
		return "standard output"
	}
	return path
}

// leavesMachine reports whether a kit or a backup ends up outside this machine. It goes to stdout, or into the folder
// if stdout is nil. A pipe counts as outside, because it leads out of ssh or a container.
func leavesMachine(cmd *cobra.Command, folder string, stdout io.Writer) bool {
	if promised, _ := cmd.Flags().GetBool("leaves-machine"); promised {
		return true
	}

	if file, isFile := stdout.(*os.File); isFile {
		if info, err := file.Stat(); err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeSocket) == 0 {
			return info.Mode().IsRegular() && isExternal(cmd, file.Name())
		}
	}
	return stdout != nil || isExternal(cmd, folder)
}

// streamFile lets create make a file in a temporary folder, and then sends that file to stdout.
func streamFile(stdout io.Writer, create func(folder string) (path string, err error)) error {
	folder, err := os.MkdirTemp("", "keystone-output-*")
	if err != nil {
		return fmt.Errorf("%w. Set TMPDIR to a folder that has room", err)
	}
	defer os.RemoveAll(folder)

	path, err := create(folder)
	if err != nil {
		return err
	}

	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	_ = os.RemoveAll(folder) // now, because a broken pipe ends the program without the deferred calls
	_, err = io.Copy(stdout, file)
	return err
}

// spoolInput returns the path, or for cli.StreamName a temporary file with standard input. The caller must call remove,
// unless it names a folder that it removes.
func spoolInput(cmd *cobra.Command, path, folder string) (_ string, remove func(), err error) {
	if path != cli.StreamName {
		return path, func() {}, nil
	}

	file, err := os.CreateTemp(folder, "standard-input-*")
	if err != nil {
		return "", nil, fmt.Errorf("%w. Set TMPDIR to a folder that has room", err)
	}

	remove = func() { os.Remove(file.Name()) }
	_, err = io.Copy(file, cmd.InOrStdin())
	if err = errors.Join(err, file.Close()); err != nil {
		remove()
		return "", nil, fmt.Errorf("standard input cannot be stored: %w", err)
	}
	return file.Name(), remove, nil
}

// acceptStdin lets the command's first argument be cli.StreamName.
func acceptStdin(cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.Long += "\n\nWith - as the FILE, the command reads the backup from standard input."
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, remove, err := spoolInput(cmd, args[0], "")
		if err != nil {
			return err
		}
		defer remove()
		return run(cmd, []string{path})
	}
	return cmd
}
