package store

import "github.com/keystone-auth/keystone/internal/disk/atomicfile"

// SyncDir makes a rename or a new file in the folder survive a power loss.
func SyncDir(dir string) error { return atomicfile.SyncDir(dir) }
