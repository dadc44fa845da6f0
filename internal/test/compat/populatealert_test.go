//go:build clusters

package compat

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// populateAlert runs the node with a fault until it has recorded the finding, which takes about three minutes.
func populateAlert(n *node) {
	file := filepath.Join(n.TempDir(), "faulty.yaml")
	check(n.T, os.WriteFile(file, []byte("roles:\n  - name: pilot\n    scopes: [read:nothing]\n"), 0o600))
	env := n.env
	n.stop()
	n.env = append(slices.Clip(env), "KEYSTONE_APPLY="+file)
	n.start()
	n.env = env
	deadline := time.Now().Add(3 * testwait.Patience)
	for now := range time.Tick(time.Second) {
		if events := n.call(operator, "GET "+admin+"/audit?type=finding.*", "")["events"].([]any); len(events) > 0 {
			return
		}
		if now.After(deadline) {
			n.Fatal("the node has recorded no finding")
		}
	}
}
