//go:build system

package operation_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testradius"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/radius"
)

// noHelper can't be started, so the node computes the hash itself.
func noHelper() *exec.Cmd { return exec.Command("/nowhere/keystone") }

// busyNode has one worker, which a test can hold up, and room for one waiting password.
type busyNode struct {
	*testcluster.Node
	url    string
	held   sync.RWMutex
	hashes atomic.Int64
}

func startBusyNode(t *testing.T, change func(*node.Config)) *busyNode {
	n := new(busyNode)
	c := testcluster.StartWith(t, 1, func(c *node.Config) {
		n.url = "http://" + c.HTTP
		c.Settings.URL = n.url
		c.NoLimits = false
		c.Hasher.Workers, c.Hasher.Queue = 1, 1
		c.Hasher.Program = func() *exec.Cmd {
			n.held.RLock()
			defer n.held.RUnlock()
			n.hashes.Add(1)
			return noHelper()
		}

		change(c)
	})

	c.CreateUser("ada")
	n.Node = c.Leader()
	return n
}

// holdHashing keeps so many passwords at the hasher until resume is called.
func (n *busyNode) holdHashing(t *testing.T, passwords int) (resume func()) {
	n.held.Lock()
	var all sync.WaitGroup
	for range passwords {
		all.Go(func() {
			n.Operator().Login(context.Background(), api.TokenRequest{Username: "ada", Password: testcluster.Password})
		})
	}

	resume = sync.OnceFunc(func() {
		n.held.Unlock()
		all.Wait()
	})

	t.Cleanup(resume)
	awaitMetricLine(t, n.Node, "keystone_hash_running 1")
	awaitMetricLine(t, n.Node, fmt.Sprint("keystone_hash_waiting ", passwords-1))
	return resume
}

func TestBusyRefusalsCountAgainstNothing(t *testing.T) {
	testcluster.InParallel(t)
	n := startBusyNode(t, func(c *node.Config) {
		testcluster.WithProtocols(c)
		c.Settings.Lockout.Attempts = 1
		c.Settings.Rates.Login.Count = 1
		c.Settings.Rates.API.Count = 1 // and ten pages
	})

	app, directory := testldap.NewApp(t, n.Operator(), "nas", api.ClientOptions{}), testldap.Of(n.Node).Dial(t)
	vpn := api.CreateClientRequest{ClientID: "vpn", Name: "VPN", AllowedIPs: []string{"127.0.0.1/32"}}
	vpn.Protocol, vpn.Passwords = api.To("radius"), api.To("with-code")
	made, err := n.Operator().CreateClient(t.Context(), vpn)
	if err != nil {
		t.Fatal(err)
	}

	device := testradius.Device{T: t, Address: "127.0.0.1", Secret: made.ClientSecret}
	resume := n.holdHashing(t, 2)
	const wrong, rounds = "Wrong-horse-41", 11
	for round := range uint64(rounds) {
		for path, says := range map[string]string{"/api/v1/auth/token": `"rule":"busy"`, "/login": "Keystone is busy"} {
			response, err := http.PostForm(n.url+path, url.Values{"username": {"ada"}, "password": {wrong}})
			if err != nil {
				t.Fatal(err)
			}

			body, _ := io.ReadAll(response.Body)
			response.Body.Close()
			text := fmt.Sprint(response.Header, string(body))
			if response.StatusCode != 503 || response.Header.Get("Retry-After") == "" || !strings.Contains(text, says) || strings.Contains(text, wrong) {
				t.Fatalf("%s: %d %s", path, response.StatusCode, text)
			}
		}

		if err := directory.Bind(app.Person("ada"), wrong); !ldap.IsErrorWithCode(err, ldap.LDAPResultUnavailable) {
			t.Fatalf("LDAP: %v", err)
		}

		dropped := func() bool { return n.Running().RADIUSStats().Dropped[radius.DropUnavailable] > round }
		if reply := device.Send(n.Protocols().RADIUS, device.Packet(testradius.Request, wrong, testradius.Attribute(1, "ada")), dropped); reply != nil {
			t.Fatalf("RADIUS answered with the code %d", reply.Code())
		}
	}

	awaitMetricLine(t, n.Node, fmt.Sprint("keystone_http_requests_busy_total ", 2*rounds))
	awaitMetricLine(t, n.Node, "keystone_sign_ins_busy_total 4") // 44, and any RADIUS request that was repeated
	awaitFinding(t, n.Node, "hashing_overloaded", "node-1")
	resume()
	testcluster.Login(t, n.Node, "ada")
}

func TestNothingIsHashedForCallersWhoAreGone(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems have only the time limit")
	}

	testcluster.InParallel(t)
	n := startBusyNode(t, testcluster.WithProtocols)
	app, server := testldap.NewApp(t, n.Operator(), "nas", api.ClientOptions{}), testldap.Of(n.Node)
	server.Bound(t, app.Service(), app.Secret)
	hash, err := n.Running().Login().Hasher.Hash(t.Context(), "imported secret")
	if err != nil {
		t.Fatal(err)
	}

	imported := iam.Client{
		ID:         iam.NewID(),
		ClientID:   "old",
		Name:       "Old",
		Type:       iam.Confidential,
		Active:     true,
		SecretHash: hash,
	}

	testcluster.Propose(t, n.Node, &fsm.CreateClient{Client: imported})
	post := func(path, body string) func() io.Closer {
		return func() io.Closer {
			conn, err := net.Dial("tcp", n.Config().HTTP)
			if err != nil {
				t.Fatal(err)
			}

			request, _ := http.NewRequest(http.MethodPost, n.url+path, strings.NewReader(body))
			request.Header.Set("Content-Type", "application/json")
			request.Write(conn)
			return conn
		}
	}
	for protocol, signIn := range map[string]func() io.Closer{
		"HTTP":                   post("/api/v1/auth/token", `{"username":"ada","password":"any"}`),
		"imported client secret": post("/api/v1/auth/introspect", `{"token":"any","client_id":"old","client_secret":"any"}`),
		"LDAPS": func() io.Closer {
			conn := server.Dial(t)
			go conn.Bind(app.Person("ada"), "any")
			return conn
		},
	} {
		before, resume := n.hashes.Load(), n.holdHashing(t, 1)
		conn := signIn()
		awaitMetricLine(t, n.Node, "keystone_hash_waiting 1")
		conn.Close()
		resume()
		awaitMetricLine(t, n.Node, "keystone_hash_running 0")

		if hashes := n.hashes.Load() - before; hashes != 1 {
			t.Errorf("%s: %d hashes for one caller who stayed and one who left", protocol, hashes)
		}
	}
}

// refusedSignInPages counts them in a node's log.
type refusedSignInPages struct{ count atomic.Int64 }

func (r *refusedSignInPages) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "endpoint=/login status=303") && strings.Contains(string(line), "outcome=503") {
		r.count.Add(1)
	}
	return len(line), nil
}

func TestBusySignInPageTriesAgainByItself(t *testing.T) {
	refusals := new(refusedSignInPages)
	n := startBusyNode(t, func(c *node.Config) { c.Logger = slog.New(slog.NewTextHandler(refusals, nil)) })
	browser := testbrowser.NewChromium(t, "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
	browser.Open(n.url+"/login").Type("#username", "ada").Type("#password", testcluster.Password)
	resume := n.holdHashing(t, 2)
	go func() { // only the script can have caused the second refusal
		defer resume()
		for refusals.count.Load() < 2 && t.Context().Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
	}()
	browser.Click("#login-submit")
	var kept int
	browser.Arrives(n.url+"/account").Shows("#nav-sign-out").Run("return sessionStorage.length", &kept)
	if kept > 0 {
		t.Error("the tab still keeps the encrypted password")
	}

	browser.Forget().Open(n.url+"/login").Type("#username", "ada").Type("#password", testcluster.Password)
	browser.Run("const longAgo = Date.now() - 6 * 60 * 1000; Date.now = () => longAgo", nil)
	n.holdHashing(t, 2)
	browser.Click("#login-submit").Shows("#fault").Run(`return document.getElementById("password").value.length`, &kept)
	if kept > 0 {
		t.Error("the page still has the password after six minutes")
	}
}

func TestSilentConnectionsLeaveTheClusterPortOpen(t *testing.T) {
	testcluster.InParallel(t)
	address := testcluster.Start(t, 2).Leader().Config().Bind
	var last net.Conn
	for range 200 {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		last = conn
	}

	// The node refuses a stranger with a TLS alert. That shows that it has begun the handshake.
	err := tls.Client(last, &tls.Config{ServerName: "node", NextProtos: []string{"unknown"}}).HandshakeContext(t.Context())
	if alert, ok := errors.AsType[*net.OpError](err); !ok || alert.Op != "remote error" {
		t.Errorf("the newest connection got no answer: %v", err)
	}
}

func TestFailingHashesNeverRemoveAllNodes(t *testing.T) {
	testcluster.InParallel(t)
	var mended atomic.Bool
	c := testcluster.StartWith(t, 3, func(c *node.Config) {
		testcluster.WithSteadyLeader(c)
		isFirst := c.Name == "node-1"
		c.Hasher.Program = func() *exec.Cmd {
			if isFirst && mended.Load() {
				return noHelper()
			}
			return exec.Command("false")
		}
	})

	awaitHealth := func(n *testcluster.Node, status int, says string) {
		t.Helper()
		testwait.Poll(t, "the health check says "+says, func() error {
			n.Client().Login(t.Context(), api.TokenRequest{Username: "ada", Password: "any"})
			response, err := http.Get("http://" + n.Config().HTTP + "/health/ready")
			if err != nil {
				return err
			}
			defer response.Body.Close()

			if body, _ := io.ReadAll(response.Body); response.StatusCode != status || !strings.Contains(string(body), says) {
				return fmt.Errorf("%d %s", response.StatusCode, body)
			}
			return nil
		})
	}

	awaitHealth(c.Nodes[0], 503, "cannot check passwords")
	awaitHealth(c.Nodes[1], 503, "cannot check passwords")

	for _, i := range []int{2, 1, 0} {
		awaitHealth(c.Nodes[i], 200, "no other node can take over")
	}

	awaitFinding(t, c.Nodes[0], "hashing_fails", "3 nodes", "node-3", "exit status 1")
	mended.Store(true)
	awaitHealth(c.Nodes[2], 503, "cannot check passwords")
}
