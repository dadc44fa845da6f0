package applyfile

import (
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/internal/manage/shorthand"
)

// durationUnits has the numbers that may also be written as on the command line, such as 14d.
var durationUnits = map[string]time.Duration{
	"max_age":               time.Second,
	"max_extension":         time.Second,
	"max_membership":        time.Second,
	"emergency_extension":   time.Second,
	"session_limit_seconds": time.Second,
	"key_limit_seconds":     time.Second,
	"site_limit_seconds":    time.Second,
	"every_minutes":         time.Minute,
}

func isDuration(n *yaml.Node) bool {
	_, err := shorthand.ParseDuration(n.Value)
	return err == nil && n.Kind == yaml.ScalarNode
}

func (d *decoder) duration(n *yaml.Node, unit time.Duration, path string) any {
	length, _ := shorthand.ParseDuration(n.Value) // see isDuration
	if length%unit != 0 {
		return d.fail(n, path, "must be a multiple of %s", unit)
	}
	return int64(length / unit)
}
