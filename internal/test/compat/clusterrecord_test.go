//go:build clusters

package compat

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

// clusterRecordings are the folders in testdata/clusters.
var clusterRecordings = map[string]struct {
	firstRelease string
	nodes        int
	history      func(*recorder)
}{
	"0.3.0-killed-single":    {"0.3.0", 1, (*recorder).killSingle},
	"0.3.0-killed-three":     {"0.3.0", 3, (*recorder).killThree},
	"0.6.0-killed-single":    {"0.6.0", 1, (*recorder).killSingle},
	"0.6.0-killed-three":     {"0.6.0", 3, (*recorder).killThree},
	"0.9.0-killed-single":    {"0.9.0", 1, (*recorder).killSingle},
	"0.9.0-killed-three":     {"0.9.0", 3, (*recorder).killThree},
	"0.10.0-continuous":      {"0.10.0", 1, (*recorder).backUp},
	"0.10.0-held":            {"0.9.0", 3, (*recorder).holdUpgrade},
	"0.10.0-upgraded-single": {"0.9.0", 1, (*recorder).finishUpgrade},
	"0.10.0-upgraded-three":  {"0.9.0", 3, (*recorder).finishUpgrade},
	"0.11.0-upgraded-three":  {"0.10.0", 3, (*recorder).switchBackupFormat},
	"0.12.0-upgraded-three":  {"0.11.0", 3, func(r *recorder) { r.upgradeTo("0.12.0") }},
}

// recordedPorts stay in the recorded folders, whose nodes dial them at their next start. No test listens there.
const recordedPorts = 22500

// TestEveryClusterIsRecorded also makes the missing recordings, with -record.
func TestEveryClusterIsRecorded(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(clusterRecordings)) {
		t.Run(name, func(t *testing.T) {
			if _, err := os.Stat(clusterFixture(name, "")); err == nil {
				return
			}
			if !*record {
				t.Fatal("the recording is missing: see internal/test/release/README.md")
			}

			plan := clusterRecordings[name]
			r := newRecorder(t, release.Named(plan.firstRelease), plan.nodes)
			plan.history(r)
			r.pack()
			r.checkWithOwnProgram()

			if !t.Failed() {
				check(t, os.CopyFS(clusterFixture(name, ""), os.DirFS(r.folder)))
			}
		})
	}
}

// recorder takes a cluster through its history.
type recorder struct {
	*testing.T
	load
	nodes  cluster
	folder string
	facts  clusterFacts
}

func newRecorder(t *testing.T, first release.Release, nodes int) *recorder {
	r := &recorder{T: t, folder: t.TempDir()}
	for range nodes {
		n := newNode(t, first.Program(t))
		n.env = append(n.env, "ACCESS_TOKEN_EXPIRE_MINUTES=1440", "SERVICE_TOKEN_EXPIRE_MINUTES=1440")
		r.nodes = append(r.nodes, n)
	}

	if nodes > 1 {
		r.facts.ClusterSecret = secret.NewClusterSecret().Reveal()
		r.nodes.connect(r.facts.ClusterSecret, func(i int) string { return fmt.Sprint("127.0.0.1:", recordedPorts+i) })
	}
	r.nodes.start()
	if nodes == 1 {
		r.facts.ClusterSecret = r.nodes[0].clusterSecret()
	}

	r.facts.CommandVersion = first.CommandVersion(t)
	r.nodes.awaitAgreement(r.facts.CommandVersion)
	r.nodes[0].call(operator, "POST "+admin+"/scopes", `{"name":"read:files"}`)
	r.nodes[0].call(operator, "POST "+admin+"/roles", `{"name":"reader","scopes":["read:files"]}`)
	return r
}

func (r *recorder) killSingle() {
	n := r.nodes[0]
	r.round(n)
	stall := n.stallFlushes()
	r.round(n)
	r.killUnderLoad(n)
	stall()
}

// killThree leaves one follower far behind. The leader dies last, with entries that it could not commit.
func (r *recorder) killThree() {
	leads := r.nodes.awaitAgreement(r.facts.CommandVersion).Leader
	leader := r.nodes[slices.IndexFunc(r.nodes, func(n *node) bool { return n.name == leads })]
	followers := r.nodes.without(leader)

	r.killUnderLoad(followers[1])
	stallFollower := followers[0].stallFlushes()
	r.round(leader, followers[0])
	stallLeader := leader.stallFlushes()
	r.round(leader, followers[0])
	r.killUnderLoad(followers[0], leader)

	stallFollower()
	stallLeader()
}

// killUnderLoad kills the nodes one after the other, late in a round.
func (r *recorder) killUnderLoad(victims ...*node) {
	running := slices.DeleteFunc(slices.Clone(r.nodes), func(n *node) bool { return n.process == nil })
	late := r.begun.Load() + int64(len(plots))*3/4
	var loading sync.WaitGroup
	loading.Go(func() { r.round(running...) })
	defer loading.Wait()

	testwait.Until(r.T, "the round is under way", func() bool { return r.begun.Load() >= late })
	for _, n := range victims {
		n.kill()
		time.Sleep(100 * time.Millisecond) // the survivors take requests meanwhile
	}
}

// stallFlushes stands in for a slow disk, because a kill alone may leave only a few entries to apply again. It waits
// until the changes so far are flushed. The returned function puts that state file back, after the node was killed.
func (n *node) stallFlushes() func() {
	members := decode[api.Cluster](n.T, n.run("cluster", "status", "--json")).Nodes
	applied := slices.MaxFunc(members, func(a, b api.Node) int { return cmp.Compare(a.AppliedIndex, b.AppliedIndex) })
	path := filepath.Join(n.data, "state.db")
	copied := filepath.Join(n.TempDir(), "state.db")

	testwait.Until(n.T, "the state is flushed", func() bool {
		time.Sleep(time.Second) // the node needs time to run between two pauses
		check(n.T, n.process.Signal(syscall.SIGSTOP))
		_, err := syscall.Wait4(n.process.PID(), nil, syscall.WUNTRACED, nil)
		check(n.T, err)
		writeFile(n.T, copied, readFile(n.T, path))
		check(n.T, n.process.Signal(syscall.SIGCONT))
		return lastApplied(n.T, copied) >= applied.AppliedIndex
	})
	return func() { writeFile(n.T, path, readFile(n.T, copied)) }
}

func (r *recorder) backUp() {
	database := r.installContinuousBackup("0.10.0")
	r.round(r.nodes...)
	r.round(r.nodes...)
	r.keepContinuousBackup(database)
}

func (r *recorder) holdUpgrade() { r.keepContinuousBackup(r.beginUpgrade("0.10.0")) }

func (r *recorder) finishUpgrade() { r.upgradeTo("0.10.0") }

// switchBackupFormat leaves a chain of format 1 that goes on in format 2.
func (r *recorder) switchBackupFormat() { r.upgradeTo("0.11.0") }

func (r *recorder) upgradeTo(next string) {
	database := r.beginUpgrade(next)
	r.nodes[0].run("upgrade", "finish", "--yes")
	r.facts.CommandVersion++
	r.nodes.awaitAgreement(r.facts.CommandVersion)
	r.round(r.nodes...)
	r.keepContinuousBackup(database)
}

// beginUpgrade leaves entries of the first release in the log, and on a single node also a spare of that release.
func (r *recorder) beginUpgrade(next string) (database string) {
	r.round(r.nodes...)
	if len(r.nodes) == 1 {
		r.nodes[0].run("cluster", "compact")
		r.round(r.nodes...)
	}
	r.nodes[0].run("settings", "set", "KEYSTONE_HOLD_UPGRADES=true")

	database = r.installContinuousBackup(next)
	r.round(r.nodes...)
	return database
}

// installContinuousBackup restarts the nodes with a release, and waits for the first copy of the state.
func (r *recorder) installContinuousBackup(version string) (database string) {
	database = testpostgres.Database(r.T)
	r.nodes.stop()
	for _, n := range r.nodes {
		n.program = release.Named(version).Program(r.T)
		n.env = append(n.env, "KEYSTONE_CONTINUOUS_BACKUP="+database)
	}
	r.nodes.start()

	r.nodes[0].run("recovery-kit", "create", filepath.Join(r.folder, "recovery.kit"))
	r.awaitExtract()
	return database
}

// awaitExtract waits until the continuous backup has all entries so far.
func (r *recorder) awaitExtract() {
	applied := r.nodes.awaitAgreement(r.facts.CommandVersion).Nodes[0].AppliedIndex
	bare := newNode(r.T, r.nodes[0].program)
	file := filepath.Join(r.TempDir(), "latest.ksb")

	testwait.Poll(r.T, "the continuous backup is behind", func() error {
		time.Sleep(3 * time.Second) // opening the kit is slow on purpose, and would starve the nodes
		cmd := bare.command("backup", "extract", file, "--force", "--json", "--kit", filepath.Join(r.folder, "recovery.kit"))
		out, err := cmd.Output()
		if err != nil {
			return fmt.Errorf("%w: %s", err, cmd.Stderr)
		}

		r.facts.Extract = decode[object](r.T, out)
		if uint64(r.facts.Extract["index"].(float64)) < applied {
			return fmt.Errorf("want entry %d: %s", applied, out)
		}
		return nil
	})
}

func (r *recorder) keepContinuousBackup(database string) {
	r.awaitExtract()
	writeFile(r.T, filepath.Join(r.folder, "table.sql.gz"), dumpDatabase(r.T, database))
	r.nodes.stop()
}

func (r *recorder) pack() {
	r.facts.StoppedAt = time.Now()
	r.facts.Claims = r.claims
	for _, n := range r.nodes {
		position := n.position()
		r.Logf("%+v", position)
		r.facts.Nodes = append(r.facts.Nodes, position)
		n.packFolder(filepath.Join(r.folder, position.Name+".tar.gz"))
	}
	slices.SortStableFunc(r.facts.Nodes, func(a, b recordedNode) int { return cmp.Compare(b.LastLog, a.LastLog) })

	text, err := json.MarshalIndent(r.facts, "", " ")
	check(r.T, err)
	writeFile(r.T, filepath.Join(r.folder, "facts.json.gz"), text)
}

// checkWithOwnProgram proves that the claims are true, so that a later failure is the fault of the later program.
func (r *recorder) checkWithOwnProgram() {
	r.nodes.start()
	r.nodes.awaitAgreement(r.facts.CommandVersion)
	checkClaims(r.claims, r.nodes...)
	r.nodes[0].run("audit", "verify")
	r.Logf("%d claims", len(r.claims))
}

// position reads the files of a stopped node.
func (n *node) position() recordedNode {
	at := recordedNode{Name: cmp.Or(n.name, "single"), Flushed: lastApplied(n.T, filepath.Join(n.data, "state.db"))}
	spare := filepath.Join(n.data, "raft/spare.db")
	if _, err := os.Stat(spare); err == nil {
		at.Spare = lastApplied(n.T, spare)
	}

	log, err := bolt.Open(filepath.Join(n.data, "raft/log.db"), 0o600, &bolt.Options{ReadOnly: true})
	check(n.T, err)
	defer log.Close()

	check(n.T, log.View(func(tx *bolt.Tx) error {
		entries := tx.Bucket([]byte("logs")).Cursor()
		first, _ := entries.First()
		last, _ := entries.Last()
		at.FirstLog = binary.BigEndian.Uint64(first)
		at.LastLog = binary.BigEndian.Uint64(last)
		return nil
	}))
	return at
}

func lastApplied(t *testing.T, stateFile string) uint64 {
	state, err := store.OpenReadOnly(stateFile)
	check(t, err)
	defer state.Close()

	meta, err := state.Meta()
	check(t, err)
	return meta.Index
}
