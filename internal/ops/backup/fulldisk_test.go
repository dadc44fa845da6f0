//go:build clusters

package backup_test

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testdisk"
	"github.com/keystone-auth/keystone/store"
)

// TestFullDisks: neither a copy nor a file for which there is no room leaves anything behind.
func TestFullDisks(t *testing.T) {
	disk := testdisk.New(t, 1)
	s := newSource(t, secret.NewClusterSecret())
	archive, _ := read(t, s)
	free := disk.Fill()
	s.Folder = disk.Dir
	if _, err := s.Open(); iam.CodeOf(err) != iam.TemporarilyUnavailable {
		t.Errorf("a copy: %v", err)
	}

	if _, err := backup.Keep(filepath.Join(disk.Dir, "file"), backup.Plain, false, from(archive)); !store.IsFull(err) {
		t.Errorf("a file: %v", err)
	}
	if _, err := backup.Unpack(bytes.NewReader(archive), disk.Dir); !store.IsFull(err) {
		t.Errorf("unpacking: %v", err)
	}

	free()
	empty(t, disk.Dir)
	read(t, s)
}
