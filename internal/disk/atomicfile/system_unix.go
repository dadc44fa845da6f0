//go:build unix

package atomicfile

import (
	"errors"
	"os"
	"syscall"
)

// SyncDir makes a rename or a new file in the folder survive a power loss.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// keepOwner gives a file the owner, the group and the mode of the one that it replaces, if there is one. Other users get no access: the
// file can hold a secret.
func keepOwner(file *os.File, replaces string) {
	info, err := os.Stat(replaces)
	if err != nil {
		return
	}
	if s, ok := info.Sys().(*syscall.Stat_t); ok && file.Chown(int(s.Uid), int(s.Gid)) == nil {
		_ = file.Chmod(info.Mode().Perm() &^ 0o007)
	}
}
