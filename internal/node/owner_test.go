//go:build clusters && unix

package node

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/keystone-auth/keystone/internal/disk/atomicfile"
)

// TestOwnerOfFiles: root restores a backup, or recovers a node, in the folder of a service that runs as another user.
// The service must be able to open what root leaves there.
func TestOwnerOfFiles(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can make a folder of somebody else")
	}

	const service = 65532
	dir := t.TempDir()
	data, outside := filepath.Join(dir, "data"), filepath.Join(dir, "outside")
	for _, err := range []error{
		os.WriteFile(outside, []byte("of root"), 0o600),
		os.Mkdir(data, 0o700),
		os.Chown(data, service, service),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}

	f, err := openFolder(data)
	if err != nil {
		t.Fatal(err)
	}

	for _, err := range []error{
		os.Mkdir(f.snapshotPath(), 0o700),
		os.WriteFile(filepath.Join(f.snapshotPath(), "1"), nil, 0o600),
		os.Link(outside, f.join("hard")),
		os.Symlink(outside, f.join("soft")),
		f.close(),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}

	for path, want := range map[string]uint32{
		f.join(lockName): service, f.snapshotPath(): service, filepath.Join(f.snapshotPath(), "1"): service, outside: 0,
	} {
		if got := owner(t, path); got != want {
			t.Errorf("%s belongs to user %d, want %d", path, got, want)
		}
	}
}

// TestWriteFileKeepsReaders: a new cluster secret can be read by the service that read the old one.
func TestWriteFileKeepsReaders(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, 0o640); err != nil {
		t.Fatal(err)
	}

	user := os.Getuid()
	if user == 0 {
		user = 65532
		if err := os.Chown(path, user, user); err != nil {
			t.Fatal(err)
		}
	}

	if err := atomicfile.WritePrivate(path, []byte("new")); err != nil {
		t.Fatal(err)
	}

	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if got := owner(t, path); got != uint32(user) || info.Mode().Perm() != 0o640 {
		t.Errorf("the new file belongs to user %d and has the mode %o, want %d and 640", got, info.Mode().Perm(), user)
	}
}

func owner(t *testing.T, path string) uint32 {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Sys().(*syscall.Stat_t).Uid
}
