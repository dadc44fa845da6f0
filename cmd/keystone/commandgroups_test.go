//go:build clusters

package main

import "testing"

func TestEveryCommandIsInAGroup(t *testing.T) {
	for _, cmd := range rootCommand().Commands() {
		if cmd.IsAvailableCommand() && cmd.GroupID == "" {
			t.Errorf("add keystone %s to commandGroups", cmd.Name())
		}
	}
}
