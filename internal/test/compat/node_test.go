//go:build clusters

package compat

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
)

const (
	password = "Zx9!kestrel-Moor"
	admin    = "/api/v1/admin"
	operator = "operator" // in place of a token: the request goes to the node's socket
)

type object = map[string]any

// node is a node of any release. It is used through HTTP and the command line only, because the Go client sends
// members that older releases refuse.
type node struct {
	*testing.T
	program, data, url string
	name, peer         string // only in a cluster
	env                []string
	clockBehind        time.Duration // see buildWithClock
	process            *testprocess.Process
}

func newNode(t *testing.T, program string) *node {
	folder, err := os.MkdirTemp("", "compat") // the path of t.TempDir can be too long for a socket
	check(t, err)
	address := testport.Free(t)
	n := &node{
		T:       t,
		program: program,
		data:    filepath.Join(folder, "data"),
		url:     "http://" + strings.Replace(address, "127.0.0.1", "localhost", 1),
	}

	n.env = []string{
		"KEYSTONE_DATA=" + n.data, "KEYSTONE_HTTP=" + address, "KEYSTONE_PUBLIC_URL=" + n.url, "JWT_ISSUER=own-issuer",
		"KEYSTONE_ARGON2_MEMORY_KIB=64", "KEYSTONE_ARGON2_PASSES=1", "KEYSTONE_NO_RATE_LIMIT=true", "KEYSTONE_MAIL_TO_LOG=true",
		"KEYSTONE_BACKUP_PASSPHRASE=" + password,
		// What is recorded must not expire.
		"REFRESH_TOKEN_EXPIRE_DAYS=3650", "KEYSTONE_AUDIT_KEEP_DAYS=0", "KEYSTONE_KEY_ROTATION_DAYS=0",
	}

	t.Cleanup(func() {
		n.stop()
		os.RemoveAll(folder)
	})
	return n
}

func (n *node) command(args ...string) *exec.Cmd {
	cmd := exec.Command(n.program, args...)
	cmd.Env, cmd.Stderr = append([]string{"TMPDIR=" + os.TempDir(), "GOGC=" + os.Getenv("GOGC")}, n.env...), new(bytes.Buffer)
	if n.clockBehind != 0 {
		cmd.Env = append(cmd.Env, "KEYSTONE_TEST_CLOCK_BEHIND="+n.clockBehind.String())
	}
	return cmd
}

// run runs a command that must succeed, and returns its output.
func (n *node) run(args ...string) []byte {
	n.Helper()
	cmd := n.command(args...)
	out, err := cmd.Output()
	if err != nil {
		n.Fatalf("keystone %s: %v\n%s%s", strings.Join(args, " "), err, out, cmd.Stderr)
	}
	return out
}

func (n *node) start() *node {
	n.Helper()
	n.launch()
	n.awaitReady()
	return n
}

func (n *node) launch() {
	serve := n.command("serve")
	serve.Stderr = nil // testprocess records it
	n.process = testprocess.Start(n.T, serve)
}

func (n *node) awaitReady() {
	n.Helper()
	n.process.Await("the node is ready", n.isReady)
}

func (n *node) isReady() bool {
	status, _ := n.send(operator, "GET /health/ready", "")
	return status == http.StatusOK
}

func (n *node) kill() {
	if n.process.HasEnded() {
		n.Fatalf("the node has ended by itself: %v", n.process.Wait())
	}
	n.process.Kill()
	n.process = nil
}

func (n *node) stop() {
	if n.process == nil {
		return
	}
	n.process.Stop()
	n.process = nil
}

// send makes a request such as "GET /health", with JSON or a form as its body. The status is 0 if there is no answer.
func (n *node) send(token, route, body string) (status int, answer []byte) {
	method, path, _ := strings.Cut(route, " ")
	r, err := http.NewRequestWithContext(n.Context(), method, n.url+path, strings.NewReader(body))
	check(n.T, err)

	if strings.HasPrefix(body, "{") {
		r.Header.Set("Content-Type", "application/json")
	} else if body != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}

	transport := &http.Transport{DisableKeepAlives: true}
	if token == operator {
		transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
			return net.Dial("unix", filepath.Join(n.data, "keystone.sock"))
		}
	} else if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}

	response, err := transport.RoundTrip(r)
	if err != nil {
		return 0, []byte(err.Error())
	}
	defer response.Body.Close()

	if answer, err = io.ReadAll(response.Body); err != nil {
		return 0, []byte(err.Error())
	}
	return response.StatusCode, answer
}

// call makes a request that must succeed.
func (n *node) call(token, route, body string) object {
	n.Helper()
	status, answer := n.send(token, route, body)
	if status/100 != 2 {
		n.Fatalf("%s: %d %s", route, status, answer)
	}
	return decode[object](n.T, answer)
}

// refuse makes a request that must be refused.
func (n *node) refuse(route, body string) {
	n.Helper()
	if status, answer := n.send("", route, body); status/100 != 4 {
		n.Errorf("%s with %s is not refused: %d %s", route, body, status, answer)
	}
}

func credentials(user string) string {
	return `{"username":"` + user + `","password":"` + password + `"}`
}

func (n *node) login(user string) (access, refresh string) {
	n.Helper()
	pair := n.call("", "POST /api/v1/auth/token", credentials(user))
	return pair["access_token"].(string), pair["refresh_token"].(string)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func decode[V any](t *testing.T, text []byte) (v V) {
	t.Helper()
	if len(text) > 0 {
		check(t, json.Unmarshal(text, &v))
	}
	return v
}

// readFile and writeFile compress files whose names end in .gz.
func readFile(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	check(t, err)

	if filepath.Ext(path) == ".gz" {
		z, err := gzip.NewReader(bytes.NewReader(data))
		check(t, err)
		data, err = io.ReadAll(z)
		check(t, err)
	}
	return data
}

func writeFile(t *testing.T, path string, data []byte) {
	t.Helper()
	if filepath.Ext(path) == ".gz" {
		var packed bytes.Buffer
		z, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
		_, err := z.Write(data)
		check(t, errors.Join(err, z.Close()))
		data = packed.Bytes()
	}

	check(t, os.WriteFile(path, data, 0o644))
}
