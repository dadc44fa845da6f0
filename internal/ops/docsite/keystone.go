package docsite

import "github.com/keystone-auth/keystone/docs"

// Keystone returns the pages of Keystone's own documentation by name.
func Keystone() (map[string][]byte, error) {
	return Site{
		Files:    docs.Files,
		Contents: "index.md",
		Setups: map[string]string{
			"start/containers.md": "docker compose container",
			"with Docker Compose": "docker compose container",
			"start/kubernetes.md": "kubernetes container pod",
			"on Kubernetes":       "kubernetes container pod",
			"sites/":              "site center feed",
		},
		Preferred: []string{
			"start/", "connect/", "people/", "run/", "sites/", "move/", "guarantees.md", "revocation.md", "performance.md", "limits.md",
			"configuration.md", "commands.md", "metrics.md", "reference/",
		},
		LookupLists: []string{"commands.md", "configuration.md", "metrics.md"},
		Unsearched:  []string{"architecture.md", "releases/", "connect/index.md", "people/index.md", "reference/index.md", "run/index.md"},
		Partial:     true,
	}.Build()
}
