//go:build clusters

package dev

import "testing"

// TestOpener: a browser is offered at a desktop alone.
func TestOpener(t *testing.T) {
	f := func(system string, terminal bool, set, want string) {
		t.Helper()
		env := func(name string) string {
			if name == set || name == "DISPLAY" && set != "" {
				return "1"
			}
			return ""
		}
		if got := opener(system, terminal, env); got != want {
			t.Errorf("on %s, terminal %t, with %q: %q, want %q", system, terminal, set, got, want)
		}
	}

	f("linux", true, "DISPLAY", "xdg-open")
	f("linux", true, "", "")
	f("linux", false, "DISPLAY", "")
	f("linux", true, "CI", "")
	f("linux", true, "SSH_CONNECTION", "")
	f("darwin", true, "", "open")
	f("darwin", false, "", "")
	f("darwin", true, "CI", "")
}
