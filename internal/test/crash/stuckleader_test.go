//go:build system && linux

package crash_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// servedNode is a process of keystone serve that no service manager restarts.
type servedNode struct {
	testprocess.Node
	name  string
	start func()
}

// serveThree starts a cluster that has the user ada, and is led by a. That node logs to logOfA, unless it is nil.
func serveThree(t *testing.T, logOfA io.Writer) (a, b, c *servedNode) {
	shared := secret.NewClusterSecret()
	var initial []string
	var nodes []*servedNode
	for _, name := range []string{"a", "b", "c"} {
		clusterAddress, httpAddress := testport.Free(t), testport.Free(t)
		initial = append(initial, name+"="+clusterAddress)
		n := &servedNode{
			name: name,
			Node: testprocess.Node{Data: filepath.Join(t.TempDir(), "data"), URL: "http://" + httpAddress},
		}

		n.Public = testprocess.Dial(t, n.URL)
		n.Operator = testprocess.Dial(t, "unix:"+node.Socket(n.Data))
		n.start = func() {
			cmd := exec.Command(made(t, watched), "serve", "--name", name, "--data", n.Data, "--http", httpAddress,
				"--cluster", clusterAddress, "--initial", strings.Join(initial, ","), "--no-rate-limit")

			cmd.Env = append(os.Environ(), "KEYSTONE_SECRET="+shared.Reveal(), "KEYSTONE_PUBLIC_URL=http://localhost")
			if name == "a" {
				cmd.Stderr = logOfA
			}

			n.Process = testprocess.Start(t, cmd)
		}

		nodes = append(nodes, n)
	}

	for _, n := range nodes {
		n.start()
	}

	a, b, c = nodes[0], nodes[1], nodes[2]
	a.AwaitReady(a.Public)
	testwait.Poll(t, "no user can be created", func() error {
		_, err := a.Operator.WithIdempotencyKey("ada").CreateUser(t.Context(), api.CreateUserRequest{
			Username: "ada",
			Email:    "ada@example.org",
			Password: password,
		})
		return err
	})

	a.takeLeadership(t)
	awaitService(t, a, b, c)
	return a, b, c
}

func (n *servedNode) takeLeadership(t *testing.T) {
	t.Helper()
	testwait.Poll(t, n.name+" does not become the leader", func() error {
		_, err := n.Operator.TransferLeadership(t.Context(), n.name)
		return err
	})
}

// awaitService waits for a sign-in on each node. The tests in virtual time check how long that may take.
func awaitService(t *testing.T, nodes ...*servedNode) {
	t.Helper()
	began := time.Now()
	for _, n := range nodes {
		awaitSignIns(t, []machineNode{{host: int(n.name[0]-'a') + 1, public: n.Public}})
	}
	t.Logf("%d nodes serve after %.1f s", len(nodes), time.Since(began).Seconds())
}

// These steps can leave Raft refusing all entries whenever a leads (raft #696).
func TestTransfersToANodeThatWasAway(t *testing.T) {
	a, b, c := serveThree(t, nil)
	c.Stop()
	awaitService(t, a, b)
	time.Sleep(21 * time.Second) // by itself, Raft would now pause for ten seconds before it sends c more entries
	c.start()
	c.Await("c hears from the leader", func() bool {
		status, err := c.Operator.Cluster(t.Context())
		return err == nil && status.Leader != ""
	})

	for range 2 {
		_, err := a.Operator.TransferLeadership(t.Context(), c.name)
		t.Logf("the transfer, which may be refused, gives: %v", err)
	}

	if err := a.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}

	awaitService(t, b, c)
	if err := a.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}

	awaitService(t, a)
	a.takeLeadership(t)
	awaitService(t, a, b, c)
}

func TestLeaderWhoseLogIsNotRead(t *testing.T) {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	defer writer.Close()
	a, b, c := serveThree(t, writer)
	a.logUntilLinesAreDropped(t)
	b.Stop()
	b.start()
	awaitService(t, a, b, c)
	a.Stop() // must not wait for the reader

	a.start()
	a.takeLeadership(t)
	if err := reader.Close(); err != nil {
		t.Fatal(err)
	}
	a.logUntilLinesAreDropped(t)
	awaitService(t, a, b, c)
}

var droppedLines = regexp.MustCompile(`\nkeystone_log_lines_dropped_total [1-9]`)

func (n *servedNode) logUntilLinesAreDropped(t *testing.T) {
	t.Helper()
	testwait.Poll(t, "the node counts no dropped lines", func() error {
		for range 500 {
			if _, err := fetchPage(t.Context(), n.URL+"/api/v1/admin/users"); err != nil {
				t.Fatal(err)
			}
		}

		metrics, err := fetchPage(t.Context(), n.URL+"/metrics")
		if err == nil && !droppedLines.Match(metrics) {
			return errors.New("the counter is 0")
		}
		return err
	})
}

func fetchPage(ctx context.Context, url string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, testwait.Patience)
	defer cancel()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, fmt.Errorf("the node does not answer: %w", err)
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}
