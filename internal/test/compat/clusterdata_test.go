//go:build clusters

package compat

import (
	"bytes"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// recordedCluster is a folder in testdata/clusters, and today's program, which must open it.
type recordedCluster struct {
	name    string
	program string // see release.BuildWithClock
	clusterFacts
}

// interruptedRecordings have one of each kind of first start: alone, among unequal nodes, and with an old spare.
var interruptedRecordings = []string{"0.3.0-killed-single", "0.9.0-killed-three", "0.10.0-upgraded-single"}

// TestRecordedClusters judges only by what users and operators see. A state hash may differ from the one that the
// recording release would have reached, but not between the nodes.
func TestRecordedClusters(t *testing.T) {
	t.Parallel()
	program := release.BuildWithClock(t, release.Root(t))
	for name := range clusterRecordings {
		r := recordedCluster{name, program, decode[clusterFacts](t, readFile(t, clusterFixture(name, "facts.json.gz")))}
		tests := map[string]func(*testing.T){"start": r.testStart}
		if len(r.Nodes) == 1 {
			tests["recover"] = r.testRecover
		} else {
			tests["longest log late"] = func(t *testing.T) { r.testLateNode(t, r.Nodes[0].Name) }
			tests["shortest log late"] = func(t *testing.T) { r.testLateNode(t, r.Nodes[2].Name) }
		}
		if slices.Contains(interruptedRecordings, name) {
			tests["interrupted start"] = r.testInterruptedStart
		}
		if r.Extract != nil {
			tests["continuous backup"] = r.testContinuousBackup
		}

		for title, test := range tests {
			t.Run(name+"/"+title, func(t *testing.T) {
				t.Parallel()
				test(t)
			})
		}
	}
}

// TestUpgradeCheckOfOlderEntries runs the check of the last release, which calls any difference between two replays a bug.
func TestUpgradeCheckOfOlderEntries(t *testing.T) {
	t.Parallel()
	installed := release.Last().Program(t)
	today := release.Build(t, release.Root(t))

	for recording, step := range map[string]string{
		"0.10.0-upgraded-three": `"keystone upgrade finish"`,
		"0.11.0-upgraded-three": `"upgrade check"`,
		"0.12.0-upgraded-three": `"upgrade check"`,
	} {
		n := newNode(t, installed).unpackFolder(clusterFixture(recording, "a.tar.gz"))
		cmd := n.command("upgrade", "check", today)
		cmd.Stderr = nil
		out, err := cmd.CombinedOutput()
		if err != nil && (!bytes.Contains(out, []byte(step)) || bytes.Contains(out, []byte("bug"))) {
			t.Errorf("%s: the check neither passes nor names the step %s:\n%s", recording, step, out)
		}

		n.program = today
		n.run("upgrade", "check")
	}
}

// newNode returns a node whose clock goes on from the end of the recording.
func (r recordedCluster) newNode(t *testing.T) *node {
	n := newNode(t, r.program)
	n.clockBehind = time.Since(r.StoppedAt)
	return n
}

// unpack gives the nodes new addresses.
func (r recordedCluster) unpack(t *testing.T) (c cluster) {
	if len(r.Nodes) == 1 {
		return cluster{r.newNode(t).unpackFolder(clusterFixture(r.name, "single.tar.gz"))}
	}

	for range r.Nodes {
		c = append(c, r.newNode(t))
	}
	c.connect(r.ClusterSecret, func(int) string { return testport.Free(t) })
	for _, n := range c {
		n.clockBehind = c[0].clockBehind
		n.unpackFolder(clusterFixture(r.name, n.name+".tar.gz"))
	}
	return c
}

// testStart also repairs a node and adds one, because both could apply the old entries once more.
func (r recordedCluster) testStart(t *testing.T) {
	c := r.unpack(t)
	c.start()
	isHeld := c.awaitAgreement(r.CommandVersion).HoldsUpgrades
	r.checkWhole(c...)

	damaged := c[len(c)-1]
	damaged.repairDamage()
	c.awaitAgreement(r.CommandVersion)
	r.checkWhole(damaged)

	added := r.join(c[0])
	c = append(c, added)
	c.awaitAgreement(r.CommandVersion)
	r.checkWhole(added)

	if isHeld {
		added.run("upgrade", "finish", "--yes")
	}
	c.awaitAgreement(fsm.Version())
	r.checkWhole(c...)
}

// testLateNode starts one node only after the others have served, made changes and restarted.
func (r recordedCluster) testLateNode(t *testing.T, name string) {
	c := r.unpack(t)
	late := c[slices.IndexFunc(c, func(n *node) bool { return n.name == name })]
	early := c.without(late)
	early.start()
	r.checkWhole(early...)
	early[0].createUser("meanwhile")
	early.stop()
	early.start()

	late.start()
	c.awaitAgreement(r.CommandVersion)
	r.checkWhole(late)
	late.login("meanwhile")
}

// testInterruptedStart kills all nodes as soon as one of them changes a file. Each start may make one change more than
// the one before, until the nodes get ready.
func (r recordedCluster) testInterruptedStart(t *testing.T) {
	c := r.unpack(t)
	for allowed := 1; ; allowed++ {
		isReady := c.launchUntilChanges(allowed)
		for _, n := range c {
			n.kill()
		}
		if isReady {
			t.Logf("killed %d times", allowed)
			break
		}
	}

	c.start()
	c.awaitAgreement(r.CommandVersion)
	r.checkWhole(c...)
}

// launchUntilChanges returns when the nodes' files have changed this often, or when all nodes are ready.
func (c cluster) launchUntilChanges(count int) (isReady bool) {
	seen := c.listFiles()
	for _, n := range c {
		n.launch()
	}

	// A starting node lets requests wait, and its files must be watched meanwhile.
	answers := make(chan bool, 1)
	ask := func() { answers <- !slices.ContainsFunc(c, func(n *node) bool { return !n.isReady() }) }
	go ask()

	testwait.Until(c[0].T, "the nodes change their files or get ready", func() bool {
		if now := c.listFiles(); now != seen {
			seen = now
			count--
		}

		select {
		case isReady = <-answers:
			go ask()
		default:
		}
		return isReady || count == 0
	})
	return isReady
}

// listFiles returns the name and the time of the last change of each file.
func (c cluster) listFiles() string {
	var list strings.Builder
	for _, n := range c {
		_ = filepath.Walk(n.data, func(path string, file fs.FileInfo, err error) error {
			if err == nil { // the nodes delete files meanwhile
				fmt.Fprintln(&list, path, file.ModTime())
			}
			return nil
		})
	}
	return list.String()
}

func (r recordedCluster) testRecover(t *testing.T) {
	n := r.unpack(t)[0]
	n.run("cluster", "recover", "--yes")
	r.checkRestored(n.start())
}

// testContinuousBackup has only the kit, its passphrase and the table.
func (r recordedCluster) testContinuousBackup(t *testing.T) {
	database := testpostgres.Database(t)
	db, err := pgx.Connect(t.Context(), database)
	check(t, err)
	defer db.Close(t.Context())
	_, err = db.Exec(t.Context(), string(readFile(t, clusterFixture(r.name, "table.sql.gz"))))
	check(t, err)

	bare := r.newNode(t)
	bare.env = append(bare.env, "KEYSTONE_CONTINUOUS_BACKUP="+database)
	file := filepath.Join(t.TempDir(), "latest.ksb")
	kit := clusterFixture(r.name, "recovery.kit")
	extracted := decode[object](t, bare.run("backup", "extract", file, "--json", "--kit", kit))
	if extracted["index"].(float64) < r.Extract["index"].(float64) {
		t.Errorf("the extract ends at entry %v, and ended at %v", extracted["index"], r.Extract["index"])
	}

	n := r.newNode(t)
	n.env = append(n.env, "KEYSTONE_SECRET="+r.ClusterSecret)
	n.run("backup", "verify", file)
	n.run("restore", file)
	r.checkRestored(n.start())
}

func (r recordedCluster) checkWhole(nodes ...*node) {
	checkClaims(r.Claims, nodes...)
	nodes[0].run("audit", "verify")
}

// checkRestored is checkWhole after a restore or a recovery, which ends tokens and suspends API keys.
func (r recordedCluster) checkRestored(n *node) {
	r.Claims = slices.Clone(r.Claims)
	for i, c := range r.Claims {
		r.Claims[i].Accepted = c.Accepted && !c.EndsWithRestore
	}
	r.checkWhole(n)
}

// join adds a node to the member's cluster. A single node first opens its cluster port.
func (r recordedCluster) join(member *node) *node {
	if member.peer == "" {
		member.stop()
		member.peer = testport.Free(member.T)
		member.env = append(member.env, "KEYSTONE_NAME=keystone", "KEYSTONE_CLUSTER="+member.peer,
			"KEYSTONE_SECRET="+r.ClusterSecret)
		member.start()
	}

	n := r.newNode(member.T)
	n.clockBehind = member.clockBehind
	n.env = append(n.env, "KEYSTONE_NAME=added", "KEYSTONE_CLUSTER="+testport.Free(n.T), "KEYSTONE_JOIN="+member.peer,
		"KEYSTONE_SECRET="+r.ClusterSecret)
	return n.start()
}

// repairDamage restarts the node with changed bytes in its state file.
func (n *node) repairDamage() {
	n.stop()
	path := filepath.Join(n.data, "state.db")
	writeFile(n.T, path, bytes.ReplaceAll(readFile(n.T, path), []byte("newcomer-"), []byte("newcomes-")))
	n.start()

	copies, err := filepath.Glob(filepath.Join(n.data, "damaged-*"))
	check(n.T, err)
	if len(copies) == 0 {
		n.Fatal("the node has not noticed the damage")
	}
}
