//go:build clusters

package apply_test

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// journal is the log of all nodes.
type journal struct {
	mu   sync.Mutex
	text strings.Builder
}

func (j *journal) Write(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(p)
}

func (j *journal) await(t *testing.T, text string, times int) {
	t.Helper()
	testwait.Poll(t, text, func() error {
		j.mu.Lock()
		defer j.mu.Unlock()
		if strings.Count(j.text.String(), text) < times {
			return fmt.Errorf("the log says\n%s", &j.text)
		}
		return nil
	})
}

func TestNodesApplyAtStart(t *testing.T) {
	t.Parallel()
	folder, log := t.TempDir(), new(journal)
	path := filepath.Join(folder, "cluster.yaml")
	write := func(name, text string) { must(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600)) }
	const file = "clients: [{client_id: billing, client_secret: {file: billing.secret}}]\nwebhooks: [{url: 'https://crm.invalid', events: [site.joined]}]\n"
	write("cluster.yaml", file)
	write("billing.secret", secrets["CLIENT"]+"\r\n")
	c := testcluster.StartWith(t, 3, func(c *node.Config) { c.ApplyFile, c.Logger = path, slog.New(slog.NewTextHandler(log, nil)) })
	s := site{c, t, c.Nodes[0].Operator()}
	_, err := s.token("billing", "CLIENT") // as soon as the nodes are ready
	must(t, err)
	log.await(t, "changed=2 unchanged=0", 1)
	log.await(t, "changed=0 unchanged=2", 2)
	if dump := s.dump(); strings.Count(dump, "crm.invalid") != 1 {
		t.Fatalf("three nodes have made\n%s", dump)
	}

	// A mistake keeps no node from serving, and needs no further restart.
	n := c.Followers()[0]
	n.Stop()
	write("cluster.yaml", file+"roles: [{name: sales, scopes: [missing]}]\n")
	n.Start()
	log.await(t, "cluster.yaml:3: roles[sales].scopes names a scope that does not exist", 1)
	failed := func() bool {
		checkup, err := n.Operator().Doctor(t.Context())
		must(t, err)
		return slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool { return f.Code == "apply_failed" })
	}
	if !failed() {
		t.Error("the doctor does not know of the mistake")
	}
	write("cluster.yaml", file)
	log.await(t, "changed=0 unchanged=2", 3)
	if failed() {
		t.Error("the doctor does not know of the correction")
	}

	// A restart does not bring back a secret that was replaced.
	_, err = s.caller.RotateSecret(t.Context(), "billing", api.RotateSecretRequest{ClientSecret: secrets["CLIENT2"]})
	must(t, err)
	n.Stop()
	n.Start()
	log.await(t, "cluster.yaml:1: clients[billing].client_secret was replaced", 1)
	_, err = s.token("billing", "CLIENT2")
	must(t, err)
	if _, err := s.token("billing", "CLIENT"); err == nil || !failed() {
		t.Errorf("the replaced secret gets %v, or the doctor does not know of the outdated file", err)
	}
	c.WaitAgreed()
}

func TestNewClusterServesDespiteAWrongFile(t *testing.T) {
	t.Parallel()
	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.ApplyFile = filepath.Join(t.TempDir(), "missing.yaml") })
	checkup, err := c.Nodes[0].Operator().Doctor(t.Context())
	must(t, err)
	if !slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool { return f.Code == "apply_failed" }) {
		t.Error("the node was ready before it had tried the file")
	}
}

func TestNodeDestroysNoKeysByItsFile(t *testing.T) {
	t.Parallel()
	path, log := filepath.Join(t.TempDir(), "cluster.yaml"), new(journal)
	write := func(field string) {
		const file = "roles: [{name: clerk}]\nclients: [{client_id: trades, protocol: api, audiences: [trades], %s}]"
		must(t, os.WriteFile(path, fmt.Appendf(nil, file, field), 0o600))
	}

	write("name: Trades")
	s := siteOf(t, testcluster.StartWith(t, 1, func(c *node.Config) {
		c.ApplyFile, c.Logger = path, slog.New(slog.NewTextHandler(log, nil))
	}))
	for _, name := range []string{"ada", "bob"} {
		s.CreateUser(name)
		key := api.APIKeyRequest{Name: "Key", Application: "trades"}
		must(t, testcluster.ErrorOf(s.caller.CreateAPIKey(t.Context(), client.KeyOwner{User: name}, key)))
	}

	s.Nodes[0].Stop()
	write("allowed_roles: [clerk]")
	s.Nodes[0].Start()
	log.await(t, "Nothing was changed, because the change would revoke 2 API keys for good", 1)

	write("is_active: false")
	log.await(t, "the configuration file is applied", 2)
}
