//go:build clusters

package deploy_test

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/internal/ops/docsite"
)

func TestEveryAlertNamesASectionOfTheManual(t *testing.T) {
	pages, err := docsite.Keystone()
	if err != nil {
		t.Fatal(err)
	}

	var file struct {
		Groups []struct {
			Rules []struct {
				Alert       string
				Annotations struct{ Manual string }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, "prometheus/alerts.yml")), &file); err != nil || len(file.Groups) == 0 {
		t.Fatalf("no alerts: %v", err)
	}

	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			path, isGuide := strings.CutPrefix(rule.Annotations.Manual, "/docs/guide/")
			page, section, _ := strings.Cut(path, "#")

			if !isGuide || !strings.Contains(string(pages[page]), ` id="`+section+`"`) {
				t.Errorf("%s links to %q, which does not exist", rule.Alert, rule.Annotations.Manual)
			}
		}
	}
}
