//go:build clusters

package compat

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

var record = flag.Bool("record", false, "record the releases that have no folder in testdata yet")

// facts are what the users of the recorded node knew and saw.
type facts struct {
	ClusterSecret           string
	ClientSecret            string
	Refresh, Ended          string            // refresh tokens of a live session and of one that has ended
	TOTPSecret              string            // of the user careful; "" in releases without second factors
	PersonalKey, ServiceKey string            // API keys of the user sailor and the client reports; "" in releases without them
	SetupLink               string            // the invitation of the user invited
	StoppedAt               time.Time         // when the recording ended
	Issuers                 map[string]string // see node.issuers
	Answers                 object            // see node.ask
	Replay                  object            // the output of keystone upgrade replay
}

func fixture(r release.Release, name string) string {
	return filepath.Join("testdata", r.Version, name)
}

// TestEveryReleaseIsRecorded also makes the missing recordings, with -record.
func TestEveryReleaseIsRecorded(t *testing.T) {
	for _, r := range release.All() {
		if _, err := os.Stat(fixture(r, "")); err == nil {
			continue
		}
		if !*record {
			t.Fatalf("release %s is not recorded: use internal/test/release/record.sh", r.Version)
		}

		folder := t.TempDir()
		recordRelease(t, r, func(name string) string { return filepath.Join(folder, name) })

		if !t.Failed() {
			check(t, os.CopyFS(fixture(r, ""), os.DirFS(folder)))
		}
	}
}

func recordRelease(t *testing.T, r release.Release, path func(string) string) {
	n := newNode(t, r.Program(t)).start()
	document := n.run("openapi")
	f := populate(n, decode[object](t, document)["paths"].(object), path)
	if f.PersonalKey != "" { // configuration files came with the same release
		writeFile(t, path("apply.yaml"), n.run("dump"))
	}
	n.run("backup", "create", path("backup.ksb"))
	database := testpostgres.Database(t)
	n.run("export", "--to", database)
	n.stop()

	n.packFolder(path("data.tar.gz"))
	f.StoppedAt, f.ClusterSecret = time.Now(), n.clusterSecret()
	f.Replay = decode[object](t, n.run("upgrade", "replay", "--data", n.data))
	text, err := json.MarshalIndent(f, "", " ")
	check(t, err)

	writeFile(t, path("facts.json.gz"), text)
	writeFile(t, path("export.sql.gz"), dumpDatabase(t, database))
	writeFile(t, path("openapi.json.gz"), document)
	writeFile(t, path("surface.txt"), []byte(strings.Join(slices.Sorted(maps.Keys(programSurface(t, n.program))), "\n")+"\n"))
}

// packFolder leaves out the log's reserve, which is 2 MB of random bytes that a node writes again.
func (n *node) packFolder(path string) {
	check(n.T, os.RemoveAll(filepath.Join(n.data, "raft", "reserve")))
	check(n.T, os.RemoveAll(filepath.Join(n.data, "keystone.sock"))) // a killed node leaves it, and tar can't store it
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	check(n.T, errors.Join(w.AddFS(os.DirFS(n.data)), w.Close()))
	writeFile(n.T, path, archive.Bytes())
}

func (n *node) unpackFolder(path string) *node {
	check(n.T, os.Mkdir(n.data, 0o700))
	check(n.T, exec.Command("tar", "--no-same-owner", "-xzf", path, "-C", n.data).Run())
	return n
}

func (n *node) clusterSecret() string {
	return strings.TrimSpace(string(readFile(n.T, filepath.Join(n.data, "secret"))))
}
