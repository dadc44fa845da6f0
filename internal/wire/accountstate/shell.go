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

// RestrictedShell returns the first shell for which ForbidsShell is true, or "". The result is safe in a line of /etc/passwd.
func RestrictedShell(shells ...string) string {
	const longest = 200
	i := slices.IndexFunc(shells, ForbidsShell)
	if i < 0 {
		return ""
	}
	if shell := strings.TrimSpace(shells[i]); len(shell) <= longest && shellPath.MatchString(shell) {
		return shell
	}
	return "/bin/false"
}

// ordinaryShells let their user run any command.
var ordinaryShells = strings.Fields("sh bash dash ash zsh ksh mksh pdksh oksh csh tcsh fish nu elvish xonsh yash rc pwsh tmux screen")

// ForbidsShell tells whether a login shell keeps its user from running commands, as nologin, false, rbash and git-shell do. Sites write
// such programs themselves, so every unknown program counts.
func ForbidsShell(shell string) bool {
	shell = strings.TrimSpace(shell)
	program := strings.TrimRight(shell[strings.LastIndexByte(shell, '/')+1:], "0123456789.-") // without a version, as in zsh-5.9
	return shell != "" && !slices.Contains(ordinaryShells, program)
}
