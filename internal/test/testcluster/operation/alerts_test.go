//go:build system

package operation_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const monitorToken = "token-of-the-monitor"

// awaitMonitor waits until the URL for monitors answers with that status and text, and returns the answer.
func awaitMonitor(t *testing.T, n *testcluster.Node, token string, status int, text string) string {
	t.Helper()
	return awaitMonitoredPath(t, n, "/health/attention", token, status, text)
}

func awaitMonitoredPath(t *testing.T, n *testcluster.Node, path, token string, status int, text string) (body string) {
	t.Helper()
	testwait.Poll(t, path, func() error {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.Config().HTTP+path, nil)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()

		content, err := io.ReadAll(response.Body)
		if body = string(content); response.StatusCode != status || !strings.Contains(body, text) {
			return fmt.Errorf("got %d %s", response.StatusCode, body)
		}
		return err
	})
	return body
}

// awaitEvents waits until the audit log has exactly that many such entries.
func awaitEvents(t *testing.T, n *testcluster.Node, kind, target string, count int) {
	t.Helper()
	testwait.Poll(t, kind, func() error {
		found, err := n.Operator().AuditEvents(t.Context(), client.AuditQuery{Type: kind, Target: target})
		if err == nil && len(found.Events) != count {
			return fmt.Errorf("got %+v", found.Events)
		}
		return err
	})
}

func TestPrometheusHearsTheAlarm(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t, func(c *node.Config) {
		if c.Name == "node-1" {
			c.MetricsToken = secret.NewText(monitorToken)
		}
	})
	guarded := c.Nodes[0]
	open := c.Nodes[1]
	awaitGauge := func(n *testcluster.Node, sample string) string {
		t.Helper()
		return awaitMonitoredPath(t, n, "/metrics", monitorToken, 200, "keystone_attention_findings"+sample)
	}
	awaitGauge(guarded, `{code="unknown",severity="warning"} 1`)
	ignoreFindings(t, guarded, "disk_low,backup_missing")
	testwait.Until(t, "the doctor does not name the public metrics", func() bool {
		checkup, _ := open.Operator().Doctor(t.Context())
		return slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool {
			return f.Code == "metrics_public" && slices.Equal(f.Subjects, []string{"node-2", "node-3"})
		})
	})
	awaitMonitor(t, open, "", 200, `"ok"`)
	awaitGauge(open, `{code="",severity="warning"} 0`)

	c.Nodes[2].Stop()
	awaitMonitor(t, guarded, monitorToken, 503, "node_down")
	awaitGauge(guarded, `{code="node_down",severity="critical"} 1`)
	awaitMonitor(t, open, "", 503, `"attention"`)
	if body := awaitGauge(open, `{code="",severity="critical"} `); strings.Contains(body, "node_down") || strings.Contains(body, `severity="critical"} 0`) {
		t.Errorf("a stranger must get the count without the code:\n%s", body)
	}
}

func TestDeadNodeReachesPeople(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t, func(c *node.Config) { c.MetricsToken = secret.NewText(monitorToken) })
	c.CreateUser("olga", "admin")
	c.CreateUser("paul")
	ignoreFindings(t, c.Nodes[0], "disk_low,backup_missing")
	awaitMonitor(t, c.Nodes[0], "", 200, "\"ok\"")

	// Events are turned on only now, so that a slow start of the cluster causes none.
	a, b, dead := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	dead.Stop()
	restart := func(n *testcluster.Node) {
		n.Stop()
		n.Configure(func(c *node.Config) { c.ExamineEvery = 50 * time.Millisecond })
		n.Start()
		c.WaitReady()
	}
	restart(a)
	awaitEvents(t, a, "finding.began", "node_down:node-3", 1)
	awaitMonitor(t, a, monitorToken, 503, "node-3")
	if body := awaitMonitor(t, a, "wrong", 503, "\"attention\""); strings.Contains(body, "node-3") || strings.Contains(body, "node_down") {
		t.Errorf("a stranger is told %s", body)
	}

	restarted := time.Now()
	restart(b)
	awaitMonitor(t, b, monitorToken, 503, "node-3")
	status, err := b.Operator().Cluster(t.Context())
	if err != nil || status.Nodes[2].DownSince == nil || !status.Nodes[2].DownSince.Before(restarted) || status.Nodes[1].DownSince != nil {
		t.Errorf("after a restart, the nodes are %+v: %v", status.Nodes, err)
	}
	for name, want := range map[string]bool{"olga": true, "paul": false} {
		browser := testcluster.NewBrowser(t, c)
		browser.HTTP.Transport = testcluster.OnlyNode(b)
		browser.Open(testcluster.Issuer + "/account").LogIn(name).Open(testcluster.Issuer + "/account")
		if !browser.ShowsAccount() || strings.Contains(browser.Page, "id=\"attention\"") != want {
			t.Errorf("%s sees %s", name, browser.Page)
		}
	}

	if err := a.Operator().RemoveNode(t.Context(), dead.Name); err != nil {
		t.Fatal(err)
	}
	awaitEvents(t, a, "cluster.node_left", dead.Name, 1)
	awaitEvents(t, a, "finding.ended", "node_down:node-3", 1)
	awaitEvents(t, a, "finding.began", "node_down:node-3", 1)
	awaitMonitor(t, a, monitorToken, 503, "no_redundancy")
	ignoreFindings(t, a, "disk_low,backup_missing,no_redundancy")
	awaitMonitor(t, a, "", 200, "\"ok\"")
}

func ignoreFindings(t *testing.T, n *testcluster.Node, codes string) {
	t.Helper()
	if _, err := n.Operator().ChangeSettings(t.Context(), map[string]*string{"KEYSTONE_IGNORE_FINDINGS": &codes}); err != nil {
		t.Fatal(err)
	}
}
