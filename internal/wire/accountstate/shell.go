package accountstate

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// The custom attributes of a user that keep a restricted login shell. A live directory has its own, so that it never lifts a restriction
// that an administrator has set.
const (
	ShellAttribute          = iam.ShellAttribute
	DirectoryShellAttribute = iam.DirectoryShellAttribute
)

// IsShellAttribute tells whether a custom attribute of users is one of those two.
func IsShellAttribute(name string) bool {
	return name == ShellAttribute || name == DirectoryShellAttribute
}

var shellPath = lazyregexp.New(`^/[\w./+-]+$`)

// RestrictedShell returns the first shell for which iam.ForbidsShell is true, or "". The result is safe in a line of /etc/passwd.
func RestrictedShell(shells ...string) string {
	const longest = 200
	i := slices.IndexFunc(shells, iam.ForbidsShell)
	if i < 0 {
		return ""
	}
	if shell := strings.TrimSpace(shells[i]); len(shell) <= longest && shellPath.MatchString(shell) {
		return shell
	}
	return "/bin/false"
}
