//go:build clusters

package deploy_test

import (
	"testing"

	"go.yaml.in/yaml/v3"
)

// The service "cli" needs the nodes' URL for a recovery kit, and must extract a backup while no node runs.
func TestComposePassesTheContinuousBackupOn(t *testing.T) {
	var compose struct {
		Services map[string]struct {
			Environment map[string]string
			DependsOn   map[string]any `yaml:"depends_on"`
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, "../docker-compose.yml")), &compose); err != nil {
		t.Fatal(err)
	}

	for _, service := range []string{"node-1", "node-2", "node-3", "cli"} {
		for _, variable := range []string{"KEYSTONE_CONTINUOUS_BACKUP", "KEYSTONE_CONTINUOUS_BACKUP_DAYS"} {
			got := compose.Services[service].Environment[variable]
			if want := "${" + variable + ":-}"; got != want {
				t.Errorf("%s gets %s as %q, want %q", service, variable, got, want)
			}
		}
	}

	if needed := compose.Services["cli"].DependsOn; len(needed) > 0 {
		t.Errorf("a command would start the services %v", needed)
	}
}
