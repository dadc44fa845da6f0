//go:build unix

package volume

import (
	"slices"
	"syscall"
)

// IsExternal tells whether a folder is on a file system of its own, as a stick or a network share is. A mount point on which
// nothing is mounted is not.
func IsExternal(folder, dataFolder string) bool {
	var own, other syscall.Stat_t
	if syscall.Stat(folder, &own) != nil {
		return false
	}
	return !slices.ContainsFunc([]string{dataFolder, "/", "/home", "/root", "/var", "/run", "/tmp", "/dev/shm"}, func(local string) bool {
		return syscall.Stat(local, &other) == nil && other.Dev == own.Dev
	})
}
