//go:build system && linux

package hosts_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/test/hosts"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// loadGenerator is the host that runs the load test. The nodes a, b and c are on the hosts before it.
const loadGenerator = 4

// trialCluster is three nodes in a network that this machine is not part of.
type trialCluster struct {
	*hosts.Set
	t     *testing.T
	dir   string
	urls  []string
	nodes map[string]*testprocess.Process
}

func startTrialCluster(t *testing.T) *trialCluster {
	c := &trialCluster{Set: hosts.NewIsolated(t, loadGenerator), t: t, dir: t.TempDir(), nodes: map[string]*testprocess.Process{}}
	c.Connect("n", func(i int) string { return c.Address(0, i) })

	members := fmt.Sprintf("a=%s:7400,b=%s:7400,c=%s:7400", c.Address(0, 1), c.Address(0, 2), c.Address(0, 3))
	clusterSecret := secret.NewClusterSecret()
	for i := 1; i <= 3; i++ {
		name, address := letter(i), c.Address(0, i)
		cmd := c.Command(i, program, "serve", "--name", name, "--data", filepath.Join(c.dir, name),
			"--http", address+":8000", "--http-insecure", "--cluster", address+":7400", "--initial", members)
		cmd.Env = append(os.Environ(), "KEYSTONE_SECRET="+clusterSecret.Reveal())

		c.nodes[name] = testprocess.Start(t, cmd)
		t.Cleanup(c.nodes[name].Kill)
		c.urls = append(c.urls, "http://"+address+":8000")
	}

	for name, node := range c.nodes {
		node.AwaitReady(c.operator(name))
	}
	return c
}

func (c *trialCluster) operator(name string) *client.Client {
	return testprocess.Dial(c.t, "unix:"+filepath.Join(c.dir, name, "keystone.sock"))
}

// byRole returns the name of the leader, and then those of the followers.
func (c *trialCluster) byRole() (names []string) {
	testwait.Until(c.t, "there is no leader", func() bool {
		status, _ := c.operator("a").Cluster(c.t.Context())
		names = slices.DeleteFunc([]string{"a", "b", "c"}, func(name string) bool { return name == status.Leader })
		names = slices.Insert(names, 0, status.Leader)
		return status.Leader != ""
	})
	return names
}

func (c *trialCluster) signal(signal string, names ...string) string {
	command := "kill -" + signal
	for _, name := range names {
		command += fmt.Sprint(" ", c.nodes[name].PID())
	}
	return command
}

// asPipeline returns the variables of a client with the scopes that the manual lists.
func (c *trialCluster) asPipeline() []string {
	made, err := c.operator("a").CreateClient(c.t.Context(), api.CreateClientRequest{
		ClientID: "load-test",
		Name:     "Pipeline",
		Scopes:   []string{"admin:users", "admin:clients", "admin:cluster"},
	})
	if err != nil {
		c.t.Fatal(err)
	}

	file := filepath.Join(c.dir, "secret")
	if err := os.WriteFile(file, []byte(made.ClientSecret+"\n"), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return []string{"KEYSTONE_TOKEN_CLIENT=load-test", "KEYSTONE_TOKEN_SECRET_FILE=" + file}
}

// size runs the load test, and checks its verdict and its exit code. It returns the report, its page, and the messages.
func (c *trialCluster) size(want, stopNode string, env []string, access ...string) (_ *bench.Sizing, page, said string) {
	c.t.Helper()
	folder := filepath.Join(c.dir, "report")
	args := strings.Fields("bench size --people 6 --logins 1 --checks 10 --gateway-checks 10 --refreshes 2 --users 1 " +
		"--up-to 1 --duration 1s --warmup 0s --connections 2 --max-p99 2s --json --report " + folder)

	cmd := c.Command(loadGenerator, program, slices.Concat(args, access, []string{"--stop-node", stopNode})...)
	cmd.Env = append(os.Environ(), env...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, failure := cmd.Output()

	var r bench.Report
	if err := json.Unmarshal(out, &r); err != nil {
		c.t.Fatalf("there is no report: %v\n%s", failure, &stderr)
	}
	if z := r.Sizing; z.Headline() != want || (failure == nil) != (want == bench.Enough) {
		c.t.Fatalf("the verdict is %q, want %q: %v\n%q\n%s", z.Headline(), want, failure, z.Findings(), &stderr)
	}

	html, err := os.ReadFile(filepath.Join(folder, "report.html"))
	if err != nil {
		c.t.Fatal(err)
	}
	return r.Sizing, string(html), stderr.String()
}

func (c *trialCluster) expectNoTestData(node string) {
	c.t.Helper()
	users, err := c.operator(node).Users(c.t.Context(), client.UserQuery{Search: "bench-"})
	if err != nil || len(users.Users) > 0 {
		c.t.Errorf("%d users are left, %v", len(users.Users), err)
	}

	clients, err := c.operator(node).Clients(c.t.Context(), client.ListQuery{Search: "bench-"})
	if err != nil || len(clients.Clients) > 0 {
		c.t.Errorf("%d clients are left, %v", len(clients.Clients), err)
	}
}

// acceptRevokedTokens replaces the URL of node c by that of a proxy that gives the same answer to all checks at a path.
func (c *trialCluster) acceptRevokedTokens(path string) {
	target, _ := url.Parse(c.urls[2])
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		return c.Dial(ctx, loadGenerator, network, address)
	}}

	listener, err := c.Listen(loadGenerator, "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}

	handler := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != path {
			proxy.ServeHTTP(w, r)
			return
		}
		_, _ = io.WriteString(w, `{"active":true}`)
	}

	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(handler)}}
	server.Start()
	c.t.Cleanup(server.Close)
	c.urls[2] = server.URL
}

// In each case, the test stops the node that its administrator uses, and must clean up through another one.
func TestLoadTestPassesWithoutOneNode(t *testing.T) {
	for name, tc := range map[string]struct {
		role, signal string
		isPipeline   bool
	}{
		"leader killed":   {role: "leader", signal: "KILL"},
		"follower killed": {role: "follower", signal: "KILL", isPipeline: true},
		"leader frozen":   {role: "leader", signal: "STOP", isPipeline: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := startTrialCluster(t)
			names := c.byRole()
			victim, survivor := names[0], names[2]
			if tc.role == "follower" {
				victim = names[1]
			}

			var env []string
			access := []string{"--data", filepath.Join(c.dir, victim)}
			if tc.isPipeline {
				first := int(victim[0] - 'a')
				c.urls[0], c.urls[first] = c.urls[first], c.urls[0]
				env, access = c.asPipeline(), []string{"--url", strings.Join(c.urls, ",")}
			}

			z, page, _ := c.size(bench.Enough, c.signal(tc.signal, victim), env, access...)
			if want := []bench.StoppedNode{{Name: victim, Role: tc.role}}; !slices.Equal(z.Failover.Stopped, want) {
				t.Errorf("the report names %+v, want %+v", z.Failover.Stopped, want)
			}
			if z.VerdictNodeDown != bench.Enough || !strings.Contains(page, "Answers while a node is stopped") {
				t.Errorf("one node down is not measured, or the chart is missing: %q", z.Findings())
			}

			t.Log(z.Findings())
			c.expectNoTestData(survivor)
		})
	}
}

func TestLoadTestFailsIfTheCommandDoesNothing(t *testing.T) {
	c := startTrialCluster(t)
	z, _, _ := c.size("unknown: failover", "true", nil, "--data", filepath.Join(c.dir, "a"))
	if len(z.Failover.Stopped) > 0 || z.Failover.After != nil {
		t.Errorf("%q", z.Findings())
	}
	c.expectNoTestData("a")
}

func TestLoadTestFailsIfTwoNodesStop(t *testing.T) {
	c := startTrialCluster(t)
	z, _, said := c.size("unknown: failover", c.signal("KILL", "a", "b"), c.asPipeline(), "--url", strings.Join(c.urls, ","))
	if len(z.Failover.Stopped) != 2 || !strings.Contains(said, `names begin with "bench-run-`) {
		t.Errorf("%q\n%s", z.Findings(), said)
	}
}

func TestLoadTestFailsIfANodeAcceptsRevokedTokens(t *testing.T) {
	for _, check := range []string{"introspect", "verify"} {
		t.Run(check, func(t *testing.T) {
			c := startTrialCluster(t)
			c.acceptRevokedTokens("/api/v1/auth/" + check)

			z, _, said := c.size("not enough: failover", c.signal("KILL", "a"), c.asPipeline(), "--url", strings.Join(c.urls, ","))
			if len(z.Failover.Stopped) != 1 || !strings.Contains(said, "wrong answers") {
				t.Errorf("%q\n%s", z.Findings(), said)
			}
			c.expectNoTestData("b")
		})
	}
}
