//go:build clusters

package admission_test

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestDirectoryRestrictsTheShell(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	n := withDirectory(t, d.secure, d.roots).Nodes[0]
	d.addPerson(t, "uid=mira", "objectClass: posixAccount", "uidNumber: 1000", "gidNumber: 1000", "homeDirectory: /home/mira")

	for _, c := range []struct{ shell, want string }{{"/sbin/nologin", "/sbin/nologin"}, {"", "/sbin/nologin"}, {"/bin/zsh", ""}, {"/bin/false", "/bin/false"}} {
		d.replace(t, "uid=mira", "loginShell", strings.Fields(c.shell)...)
		if u, err := byDirectory(t, n, "mira"); err != nil || u.Attributes["directoryLoginShell"] != c.want {
			t.Errorf("with the shell %q: %v, %v", c.shell, u.Attributes, err)
		}
	}
}
