//go:build unix

package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestRewriteKeepsOwnerAndMode(t *testing.T) {
	uid, gid := os.Getuid(), os.Getgid()
	if uid == 0 { // as under sudo, or in the Compose service cli
		uid, gid = 1000, 1001
	}

	for _, mode := range []os.FileMode{0o600, 0o640, 0o664} {
		path := filepath.Join(t.TempDir(), "mapping.yaml")
		if err := errors.Join(Write(path, []byte("old"), mode), os.Chown(path, uid, gid), Rewrite(path, []byte("new"))); err != nil {
			t.Fatal(err)
		}

		var stat syscall.Stat_t
		text, err := os.ReadFile(path)
		if err := errors.Join(err, syscall.Stat(path, &stat)); err != nil {
			t.Fatal(err)
		}
		if got := os.FileMode(stat.Mode).Perm(); got != mode || string(text) != "new" {
			t.Errorf("got %q with mode %v, want the new text with mode %v", text, got, mode)
		}
		if int(stat.Uid) != uid || int(stat.Gid) != gid {
			t.Errorf("the owner is %d:%d, want %d:%d", stat.Uid, stat.Gid, uid, gid)
		}
	}
}
