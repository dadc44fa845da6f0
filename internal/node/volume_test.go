//go:build clusters

package node

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// volumeVariable is set for the process that runs as the user of a container.
const volumeVariable = "KEYSTONE_TEST_VOLUME"

// TestVolumeOfKubernetes: a volume belongs to root and to the group of the container, which may write to it and cannot
// change its mode: drwxrwsr-x root:65532.
func TestVolumeOfKubernetes(t *testing.T) {
	if os.Getenv(volumeVariable) != "" {
		f, err := openFolder(".")
		if err != nil {
			t.Fatal(err)
		}
		if len(f.warnings) != 1 || !strings.Contains(f.warnings[0], "other users of this machine can enter") {
			t.Errorf("the warnings are %q", f.warnings)
		}

		l, warning := f.openSocket()
		if l == nil || warning != "" {
			t.Fatalf("the socket: %s", warning)
		}
		if err := l.Close(); err != nil {
			t.Error(err)
		}
		if err := f.close(); err != nil {
			t.Error(err)
		}
		return
	}

	if os.Getuid() != 0 {
		t.Skip("only root can make a folder of somebody else")
	}

	dir, err := os.MkdirTemp("", "keystone-volume-*") // t.TempDir is closed to other users
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	const group = 65532
	volume, program := filepath.Join(dir, "data"), filepath.Join(dir, "test")
	for _, step := range []func() error{
		func() error { return os.Chmod(dir, 0o755) },
		func() error { return os.Mkdir(volume, 0o700) },
		func() error { return os.Chown(volume, 0, group) },
		func() error { return os.Chmod(volume, 0o775|os.ModeSetgid) },
		func() error { return copyFile(program, os.Args[0]) },
	} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.Command(program, "-test.run", "^TestVolumeOfKubernetes$")
	cmd.Dir, cmd.Env = volume, []string{volumeVariable + "=yes"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: group, Gid: group}}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func copyFile(to, from string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, data, 0o755)
}

// TestSocketElsewhere: a volume that takes no socket is no reason to stop.
func TestSocketElsewhere(t *testing.T) {
	path := filepath.Join(t.TempDir(), "data")
	f, err := openFolder(path)
	if err != nil {
		t.Fatal(err)
	}

	write(t, filepath.Join(path, socketName, "in the way"), "x")
	l, warning := f.openSocket()
	if l == nil || !strings.Contains(warning, "the data folder cannot have it") || filepath.Dir(Socket(path)) != f.elsewhere {
		t.Fatalf("%q, and the socket is at %s", warning, Socket(path))
	}

	if info, err := os.Stat(f.elsewhere); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("its folder: %v, %v", info, err)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	if err := f.close(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(f.elsewhere); !os.IsNotExist(err) {
		t.Errorf("its folder is left behind: %v", err)
	}
}
