//go:build system && linux

package crash_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// machineNode is a node on one of the machines.
type machineNode struct {
	host, pid        int
	public, operator *client.Client
}

// TestSickLeaderMakesWay has the kernel cause the faults. The simulation checks how soon the other nodes take over.
func TestSickLeaderMakesWay(t *testing.T) {
	h := newMachines(t)
	nodes := h.startThree()
	for name, inflict := range map[string]func(*testing.T, machineNode){"slow disk": delaySyncs, "blocked port": h.blockClusterPort} {
		t.Run(name, func(t *testing.T) {
			var leader int
			testwait.Poll(t, "nobody leads", func() error {
				for i, n := range nodes {
					if health, err := n.public.Health(t.Context()); err == nil && health.Role == "leader" {
						leader = i
						return nil
					}
				}
				return errors.New("no node is a ready leader")
			})

			inflict(t, nodes[leader])
			began := time.Now()
			healthy := slices.Concat(nodes[:leader], nodes[leader+1:])
			testwait.Poll(t, "no other node leads", func() error {
				health, err := healthy[0].public.Health(t.Context())
				if err == nil && health.Leader == fmt.Sprint("n", nodes[leader].host) {
					return errors.New("the sick node still leads")
				}
				return err
			})

			awaitSignIns(t, healthy)
			t.Logf("the healthy nodes serve after %.1f s", time.Since(began).Seconds())

			for _, n := range nodes {
				testwait.Poll(t, "the status names no cause", func() error {
					status, err := n.operator.Cluster(t.Context())
					if err == nil && (status.Nodes[leader].Trouble == "" || status.Leader == status.Nodes[leader].Name) {
						return fmt.Errorf("%+v", status)
					}
					return err
				})
			}

			awaitDiagnosis(t, nodes[leader])
			if ready, err := nodes[leader].public.Ready(t.Context()); ready || err != nil {
				t.Errorf("the sick node is ready: %t, %v", ready, err)
			}
		})

		awaitSignIns(t, nodes)
	}
}

// startThree starts a cluster that has the user ada.
func (h *machines) startThree() (nodes []machineNode) {
	t, shared := h.t, secret.NewClusterSecret()
	for i := 1; i <= 3; i++ {
		dir := t.TempDir()
		public, publicErr := client.New("http://" + h.Address(2, i) + ":8000")
		operator, operatorErr := client.New("unix:" + node.Socket(filepath.Join(dir, "data")))
		if err := errors.Join(publicErr, operatorErr); err != nil {
			t.Fatal(err)
		}

		nodes = append(nodes, machineNode{i, h.start(i, dir, shared), public, operator})
	}

	testwait.Poll(t, "no user can be created", func() error {
		if _, err := nodes[0].public.Health(t.Context()); err != nil {
			return err
		}

		_, err := nodes[0].operator.WithIdempotencyKey("ada").CreateUser(t.Context(), api.CreateUserRequest{
			Username: "ada",
			Email:    "ada@example.org",
			Password: password,
		})
		return err
	})

	awaitSignIns(t, nodes)
	return nodes
}

func awaitSignIns(t *testing.T, nodes []machineNode) {
	t.Helper()
	for _, n := range nodes {
		testwait.Poll(t, fmt.Sprintf("nobody can sign in on node %d", n.host), func() error {
			if _, err := n.public.Health(t.Context()); err != nil {
				return err
			}
			_, err := n.public.Login(t.Context(), api.TokenRequest{Username: "ada", Password: password})
			return err
		})
	}
}

// awaitDiagnosis asks the sick node itself, whose doctor must not wait for the disk.
func awaitDiagnosis(t *testing.T, sick machineNode) {
	t.Helper()
	testwait.Poll(t, "the doctor names no cause", func() error {
		checkup, err := sick.operator.Doctor(t.Context())
		if err == nil && !slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool { return f.Code == "node_trouble" }) {
			return fmt.Errorf("%+v", checkup.Findings)
		}
		return err
	})
}

// delaySyncs makes each sync of the process last six seconds, until the test ends.
func delaySyncs(t *testing.T, p machineNode) {
	need.Program(t, "strace")
	cmd := exec.Command("strace", "-f", "-qq", "-o", os.DevNull, "-p", strconv.Itoa(p.pid),
		"-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:delay_enter=6s")

	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait() // it reports the signal
	})
}

// blockClusterPort drops the packets of new and existing connections to the node, inside its namespace, until the test ends.
func (h *machines) blockClusterPort(t *testing.T, p machineNode) {
	need.Program(t, "iptables")
	change := func(action string) {
		if out, err := h.Command(p.host, "iptables", action, "INPUT", "-p", "tcp", "--dport", "7400", "-j", "DROP").CombinedOutput(); err != nil {
			t.Fatalf("iptables: %v: %s", err, out)
		}
	}
	change("-A")
	t.Cleanup(func() { change("-D") })
}
