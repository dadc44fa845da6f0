//go:build system

package operation_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/publishedkey"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const sampleKey = "dev-secret-key-change-in-production"

func signingWith(key string) func(*node.Config) {
	return func(c *node.Config) { c.Settings.Algorithm, c.SharedKey = "HS256", secret.NewText(key) }
}

// signAgain returns a token with the same claims, signed with the key.
func signAgain(raw, key string) string {
	encode := base64.RawURLEncoding.EncodeToString
	header := `{"alg":"HS256","typ":"JWT","kid":"` + token.SharedKeyID([]byte(key)) + `"}`
	text := encode([]byte(header)) + "." + strings.Split(raw, ".")[1]

	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte(text))
	return text + "." + encode(mac.Sum(nil))
}

func TestNewClusterRefusesPublishedKey(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.Prepare(t, 3, signingWith(sampleKey))
	for _, n := range c.Nodes[1:] {
		n.Start()
		t.Cleanup(n.Stop)
	}

	founder := c.Nodes[0]
	failures := make(chan error, 1)
	founder.Configure(func(c *node.Config) { c.Fatal = func(err error) { failures <- err } })
	t.Cleanup(founder.Stop)

	for range 2 { // the files of the first start don't make it an existing cluster
		founder.Start()
		testwait.Until(t, "the founder stops", func() bool { return len(failures) > 0 })
		if err := <-failures; !errors.Is(err, publishedkey.ErrRefused) {
			t.Errorf("got %v", err)
		}
		founder.Stop()
	}
}

func TestNodeWithLostDiskReturnsWithPublishedKey(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 3, signingWith(testcluster.SharedSecret))
	c.CreateUser("alice")

	founder := c.Nodes[0]
	founder.Stop()
	if err := os.RemoveAll(founder.Dir); err != nil {
		t.Fatal(err)
	}

	founder.Configure(signingWith(sampleKey))
	founder.Start()
	c.WaitReady()
	testcluster.Login(t, founder, "alice")
}

// withdrawalLog notes that a node has logged the withdrawal of the sample key.
type withdrawalLog struct{ seen atomic.Bool }

func (l *withdrawalLog) Write(line []byte) (int, error) {
	if strings.Contains(string(line), token.SharedKeyID([]byte(sampleKey))) {
		l.seen.Store(true)
	}
	return len(line), nil
}

// During an upgrade, a node of the previous release can store the key again, and its leader never withdraws it.
func TestFollowerWithdrawsPublishedKeyThatReturns(t *testing.T) {
	testcluster.InParallel(t)
	logs := map[string]*withdrawalLog{}
	c := testcluster.StartWith(t, 3, func(c *node.Config) {
		signingWith(testcluster.SharedSecret)(c)
		logs[c.Name] = new(withdrawalLog)
		c.Logger = slog.New(slog.NewTextHandler(logs[c.Name], &slog.HandlerOptions{Level: slog.LevelError}))
	})

	leader := c.Leader()
	seal := secret.NewSealer(leader.Config().Secret).Seal
	hasWithdrawn := func(n *testcluster.Node) bool { return n != leader && logs[n.Config().Name].seen.Load() }

	testwait.Until(t, "a follower is faster than the leader's round", func() bool {
		row, err := token.ImportHS256([]byte(sampleKey), iam.Now(), iam.Now(), seal)
		if err != nil {
			t.Fatal(err)
		}

		testcluster.Propose(t, leader, &fsm.AddKey{Key: row, RevokeOthers: true})
		testwait.Until(t, "the key is withdrawn", func() bool {
			list, err := leader.Operator().Keys(t.Context())
			return err == nil && !strings.Contains(fmt.Sprint(list), row.ID)
		})
		return slices.ContainsFunc(c.Nodes, hasWithdrawn)
	})
}

func TestExistingClusterReplacesPublishedKey(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 1, signingWith(testcluster.SharedSecret))
	c.CreateUser("alice")
	n := c.Nodes[0]
	issued := testcluster.Login(t, n, "alice")

	accepts := func(n *testcluster.Node, key string) bool {
		_, err := n.Client().WithToken(signAgain(issued.AccessToken, key)).Profile(t.Context())
		return err == nil
	}
	alarms := func(n *testcluster.Node) bool {
		report, err := n.Operator().Doctor(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return slices.ContainsFunc(report.Findings, func(f api.Finding) bool { return f.Code == "shared_key_published" })
	}
	restartWith := func(key string) {
		n.Stop()
		n.Configure(signingWith(key))
		c.Start()
	}
	if !accepts(n, testcluster.SharedSecret) || alarms(n) {
		t.Fatal("a private key must sign tokens, and raise no alarm")
	}

	// This is what the previous release stored.
	row, err := token.ImportHS256([]byte(sampleKey), iam.Now(), iam.Now(), secret.NewSealer(n.Config().Secret).Seal)
	if err != nil {
		t.Fatal(err)
	}
	testcluster.Propose(t, n, &fsm.AddKey{Key: row, RevokeOthers: true})
	if accepts(n, sampleKey) {
		t.Error("the published key verifies until it is withdrawn")
	}
	file, _ := testcluster.TakeBackup(t, n)

	restartWith(sampleKey)
	if _, err := n.Operator().RotateKey(t.Context(), api.RotateKeyRequest{}); err == nil {
		t.Error("the node's setting was rotated in")
	}
	if accepts(n, sampleKey) || !alarms(n) {
		t.Error("after the start, the published key must fail, and raise the alarm")
	}
	if _, err := n.Client().Refresh(t.Context(), api.RefreshRequest{RefreshToken: issued.RefreshToken}); err != nil {
		t.Errorf("the session has not survived: %v", err)
	}

	restartWith(testcluster.SharedSecret)
	if !alarms(n) {
		t.Error("the alarm ends while services can't verify tokens")
	}
	if _, err := n.Operator().RotateKey(t.Context(), api.RotateKeyRequest{}); err != nil || alarms(n) || !accepts(n, testcluster.SharedSecret) {
		t.Errorf("the new key must sign, and end the alarm: %v", err)
	}

	n.Stop()
	n.Configure(signingWith(sampleKey))
	restored, _ := testcluster.RestoreBackup(t, 1, file, false, testcluster.RestoreAs(n))
	n = restored.Nodes[0]
	issued = testcluster.Login(t, n, "alice")
	if accepts(n, sampleKey) || !alarms(n) {
		t.Error("after a restore, the published key must fail, and raise the alarm")
	}
}
