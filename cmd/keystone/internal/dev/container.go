package dev

import (
	"fmt"
	"os"
	"regexp"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/machine"
)

var containerID = regexp.MustCompile(`^[0-9a-f]{12}$`)

// containerName returns the container's ID, which is its default host name, or else a placeholder.
func containerName() string {
	if name, _ := os.Hostname(); containerID.MatchString(name) {
		return name
	}
	return "CONTAINER"
}

// programCommand runs this program from the reader's shell.
func programCommand() string {
	if machine.InContainer() {
		return "docker exec " + containerName() + " " + os.Args[0]
	}
	return os.Args[0]
}

// restartCommand sends SIGHUP to this process from the reader's shell.
func restartCommand() string {
	if machine.InContainer() {
		return "docker kill --signal HUP " + containerName()
	}
	return fmt.Sprintf("kill -HUP %d", os.Getpid())
}
