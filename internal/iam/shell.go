package iam

import (
	"path"
	"slices"
	"strings"
)

// ordinaryShells let their user run any command. Imports depend on this list, so a change needs a command version.
var ordinaryShells = strings.Fields("sh bash dash ash zsh ksh mksh pdksh oksh csh tcsh fish nu elvish xonsh yash rc pwsh tmux screen")

// ForbidsShell tells whether a login shell keeps its user from running commands, as nologin, false, rbash and git-shell do. Sites write
// such programs themselves, so every unknown program counts.
func ForbidsShell(shell string) bool {
	shell = strings.TrimSpace(shell)
	program := strings.TrimRight(shell[strings.LastIndexByte(shell, '/')+1:], "0123456789.-") // without a version, as in zsh-5.9
	return shell != "" && !slices.Contains(ordinaryShells, program)
}

// LoosensShell tells whether a user with the shell next may be able to do more than with the shell old.
func LoosensShell(old, next string) bool {
	return ForbidsShell(old) && next != old && !shellAllowsNothing(next)
}

func shellAllowsNothing(shell string) bool {
	return path.Base(shell) == "nologin" || path.Base(shell) == "false"
}

// stricterShell returns a shell that allows no more than either of two. "" is no restriction.
func stricterShell(a, b string) string {
	switch {
	case b == "" || a == b || shellAllowsNothing(a):
		return a
	case a == "" || shellAllowsNothing(b):
		return b
	}
	return "/bin/false"
}
