//go:build clusters

package compat

import (
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// clusterFacts are what the users of a recorded cluster knew.
type clusterFacts struct {
	ClusterSecret  string
	CommandVersion uint64
	StoppedAt      time.Time
	Nodes          []recordedNode // the longest log first
	Claims         []claim
	Extract        object `json:",omitempty"` // the output of keystone backup extract
}

// recordedNode says how far the files of a node had come.
type recordedNode struct {
	Name              string
	FirstLog, LastLog uint64
	Flushed           uint64
	Spare             uint64 `json:",omitempty"`
}

func clusterFixture(recording, name string) string {
	return filepath.Join("testdata", "clusters", recording, name)
}

// cluster is one node or several.
type cluster []*node

// connect names the nodes a, b and c, and gives each the addresses of all.
func (c cluster) connect(secret string, address func(i int) string) {
	var initial []string
	for i, n := range c {
		n.name = string(rune('a' + i))
		n.peer = address(i)
		initial = append(initial, n.name+"="+n.peer)
	}

	for _, n := range c {
		n.env = append(n.env, "KEYSTONE_SECRET="+secret, "KEYSTONE_NAME="+n.name, "KEYSTONE_CLUSTER="+n.peer,
			"KEYSTONE_INITIAL="+strings.Join(initial, ","), "KEYSTONE_PUBLIC_URL="+c[0].url)
	}
}

func (c cluster) start() {
	for _, n := range c {
		n.launch()
	}
	for _, n := range c {
		n.awaitReady()
	}
}

func (c cluster) stop() {
	for _, n := range c {
		n.stop()
	}
}

func (c cluster) without(absent *node) cluster {
	return slices.DeleteFunc(slices.Clone(c), func(n *node) bool { return n == absent })
}

// awaitAgreement waits until these nodes are the only members, and have equal state hashes at this command version
// or a later one.
func (c cluster) awaitAgreement(version uint64) (status api.Cluster) {
	c[0].Helper()
	testwait.Poll(c[0].T, "the nodes do not agree", func() error {
		code, answer := c[0].send(operator, "GET "+admin+"/cluster", "")
		if code != http.StatusOK {
			return fmt.Errorf("%d %s", code, answer)
		}

		status = decode[api.Cluster](c[0].T, answer)
		differs := func(n api.Node) bool { return n.Agrees == nil || !*n.Agrees || n.Lag > 0 }
		if status.Commands < version || len(status.Nodes) != len(c) || slices.ContainsFunc(status.Nodes, differs) {
			return errors.New(string(answer))
		}
		return nil
	})
	return status
}

// dumpDatabase leaves out the commands of psql and session settings, which would tie it to one version of PostgreSQL.
func dumpDatabase(t *testing.T, database string) []byte {
	dump, err := exec.Command("pg_dump", "--inserts", "--no-owner", "--no-privileges", database).Output()
	check(t, err)
	return regexp.MustCompile(`(?m)^(\\|SET |--).*\n`).ReplaceAll(dump, nil)
}
