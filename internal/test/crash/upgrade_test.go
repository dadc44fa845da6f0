//go:build system

package crash_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/oauth2/clientcredentials"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const upgradePassword = "Zx9!kestrel-Moor"

// process is one node, which is started with one version or another.
type process struct {
	t            *testing.T
	name, folder string
	http, peer   string
	initial      string
	secret       string
	env          []string // more settings
	cmd          *testprocess.Process
}

// start runs the node with that program.
func (p *process) start(with string) {
	p.t.Helper()
	cmd := exec.Command(with, "serve", "--name", p.name, "--data", p.folder, "--http", p.http, "--cluster", p.peer, "--initial", p.initial)
	cmd.Env = append(os.Environ(), "KEYSTONE_SECRET="+p.secret, "KEYSTONE_HASH_QUEUE=1000", "KEYSTONE_REGISTRATION=open",
		"KEYSTONE_NO_RATE_LIMIT=true", "KEYSTONE_PUBLIC_URL=https://auth.example.com", "JWT_ISSUER=own-issuer")
	cmd.Env = append(cmd.Env, p.env...)
	p.cmd = testprocess.Start(p.t, cmd)
}

func (p *process) stop() {
	p.t.Helper()
	if p.cmd == nil {
		return
	}
	p.cmd.Stop()
	p.cmd = nil
}

func (p *process) ready() {
	p.t.Helper()
	p.cmd.AwaitReady(p.client())
}

func (p *process) client() *client.Client { return testprocess.Dial(p.t, "http://"+p.http) }

func (p *process) operator() *client.Client {
	return testprocess.Dial(p.t, "unix:"+node.Socket(p.folder))
}

// startProcesses starts three nodes.
func startProcesses(t *testing.T, program string) []*process {
	return startSomeProcesses(t, program, 3)
}

// startSomeProcesses starts up to three nodes.
func startSomeProcesses(t *testing.T, program string, count int) (all []*process) {
	dir, port := t.TempDir(), freePorts(t, 6)
	var initial []string
	shared := secret.NewClusterSecret().Reveal()
	for i := range count {
		p := &process{
			t:      t,
			name:   string(rune('a' + i)),
			secret: shared,
			http:   fmt.Sprintf("127.0.0.1:%d", port+i),
			peer:   fmt.Sprintf("127.0.0.1:%d", port+3+i),
		}

		p.folder = filepath.Join(dir, p.name)
		initial = append(initial, p.name+"="+p.peer)
		all = append(all, p)
	}

	for _, p := range all {
		p.initial = strings.Join(initial, ",")
		p.start(program)
	}

	t.Cleanup(func() {
		for _, p := range all {
			p.stop()
		}
	})

	for _, p := range all {
		p.ready()
	}
	return all
}

// visitors log in, have their token checked and refresh, and try the next node once when one fails them.
type visitors struct {
	nodes   []*client.Client
	ended   chan struct{}
	running sync.WaitGroup
	done    atomic.Int64
	longest atomic.Int64
	mu      sync.Mutex
	failed  []error
}

func visit(all []*process, n int) *visitors {
	v := &visitors{ended: make(chan struct{})}
	for _, p := range all {
		v.nodes = append(v.nodes, p.client())
	}

	for i := range n {
		v.running.Go(func() {
			for at := i; ; at++ {
				select {
				case <-v.ended:
					return
				case <-time.After(20 * time.Millisecond):
					v.turn(at)
				}
			}
		})
	}
	return v
}

func (v *visitors) turn(at int) {
	var pair api.TokenResponse
	v.try(at, func(c *client.Client) (err error) {
		pair, err = c.Login(context.Background(), api.TokenRequest{Username: "ada", Password: upgradePassword})
		return err
	})

	if pair.RefreshToken != "" {
		v.checkToken(at+2, pair.AccessToken)
		v.try(at+1, func(c *client.Client) error {
			_, err := c.Refresh(context.Background(), api.RefreshRequest{RefreshToken: pair.RefreshToken})
			return err
		})
	}
}

// checkToken asks a second node only if the first can't answer. A refusal of the token is a failure.
func (v *visitors) checkToken(at int, token string) {
	var refusal error
	v.try(at, func(c *client.Client) error {
		if refusal != nil {
			return refusal
		}

		_, err := c.WithToken(token).Profile(context.Background())
		if answer, ok := errors.AsType[*client.Error](err); ok && answer.Status < http.StatusInternalServerError {
			refusal = err
		}
		return err
	})
}

func (v *visitors) try(at int, what func(*client.Client) error) {
	start := time.Now()
	err := what(v.nodes[at%3])
	if err != nil {
		err = what(v.nodes[(at+1)%3])
	}

	v.done.Add(1)
	v.mu.Lock()
	defer v.mu.Unlock()

	v.longest.Store(max(v.longest.Load(), int64(time.Since(start))))

	if err != nil {
		v.failed = append(v.failed, err)
	}
}

func (v *visitors) end(t *testing.T) {
	t.Helper()
	testwait.Poll(t, "nobody came", func() error {
		if v.done.Load() == 0 {
			return errors.New("not yet")
		}
		return nil
	})

	close(v.ended)
	v.running.Wait()
	t.Logf("%d logins, token checks and refreshes, the longest took %v", v.done.Load(), time.Duration(v.longest.Load()))

	if len(v.failed) > 0 || v.done.Load() == 0 {
		t.Errorf("%d of %d failed, the first with: %v", len(v.failed), v.done.Load(), v.failed[:min(1, len(v.failed))])
	}
}

// TestRollingUpgrade upgrades a cluster of the last release under load.
func TestRollingUpgrade(t *testing.T) {
	// Built like the release: with the race detector, a node is too slow to catch up with others that run without it.
	rollUpgrade(t, release.Last().Program(t), made(t, shipped))
}

// rollUpgrade replaces the program of one node after the other. No request fails, tokens keep their issuer and are good on every
// node, a node can go back until the last one is upgraded, and only then do the new rules begin.
func rollUpgrade(t *testing.T, old, next string) {
	all := startProcesses(t, old)
	operator := all[0].operator()
	if _, err := operator.CreateUser(t.Context(), api.CreateUserRequest{Username: "ada", Email: "ada@example.org", Password: upgradePassword}); err != nil {
		t.Fatal(err)
	}

	tokens := newServiceTokens(t, old, all)
	v := visit(all, 3)
	was, will := checkSame(t, all[1], old, next)
	awaitAgreement(t, all[0], was)
	tokens.check(t)

	for i, step := range []struct {
		*process
		program string
	}{{all[0], next}, {all[0], old}, {all[0], next}, {all[1], next}, {all[2], next}} {
		if status := awaitAgreement(t, all[0], was); will > was && status.Mixed != (i != 0 && i != 2) {
			t.Errorf("before step %d, mixed is %v", i, status.Mixed)
		}

		step.stop()
		if i == 0 {
			checkSame(t, step.process, old, next)
		}

		step.start(step.program)
		for _, p := range all {
			p.ready()
		}

		tokens.check(t)
	}

	awaitAgreement(t, all[0], will)
	tokens.check(t)
	v.end(t)

	if will > was {
		checkNoWayBack(t, all[2], old, next)
	}
}

// awaitAgreement waits until that command version is in force and all nodes have one state.
func awaitAgreement(t *testing.T, p *process, version uint64) (status api.Cluster) {
	t.Helper()
	operator := p.operator()
	testwait.Poll(t, "the nodes do not agree", func() (err error) {
		if status, err = operator.Cluster(t.Context()); err != nil {
			return err
		}

		for _, n := range status.Nodes {
			if n.Agrees == nil || status.Commands < version {
				return fmt.Errorf("the status is %+v", status)
			}
			if !*n.Agrees || status.Commands > version {
				t.Fatalf("want equal states at command version %d: %+v", version, status)
			}
		}
		return nil
	})
	return status
}

func checkNoWayBack(t *testing.T, p *process, old, next string) {
	p.stop()
	p.start(old)

	if err := p.cmd.Wait(); err == nil || !strings.Contains(p.cmd.Stdout()+p.cmd.Stderr(), "start the newer version") {
		t.Errorf("the old version went on: %v", err)
	}

	p.cmd = nil
	if out, err := exec.Command(next, "upgrade", "check", old, "--data", p.folder).CombinedOutput(); err == nil || !strings.Contains(string(out), "REFUSED") {
		t.Errorf("a check of the old version says %v\n%s", err, out)
	}

	p.start(next) // the attempt has done no harm
	p.ready()
}

// checkSame has keystone upgrade check compare both programs, on the data of a node that runs or does not run. It returns their
// command versions.
func checkSame(t *testing.T, p *process, old, next string) (was, will uint64) {
	t.Helper()
	out, err := exec.Command(old, "upgrade", "check", next, "--data", p.folder, "--json").CombinedOutput()
	var said struct {
		Same         bool
		Present, New struct{ Commands, Anew uint64 }
	}
	if err == nil {
		err = json.Unmarshal(out, &said)
	}
	if err != nil || !said.Same || said.New.Anew == 0 {
		t.Errorf("the check of the next version says %v\n%s", err, out)
	}
	return said.Present.Commands, said.New.Commands
}

// serviceTokens are all that one client got during an upgrade.
type serviceTokens struct {
	Secret string `json:"client_secret"`
	nodes  []*process
	issued []string
	issuer string
}

func newServiceTokens(t *testing.T, program string, all []*process) *serviceTokens {
	s := &serviceTokens{nodes: all}
	out, err := exec.Command(program, "client", "create", "reports", "--name", "Reports", "--data", all[0].folder, "--json").Output()
	if err := errors.Join(err, json.Unmarshal(out, s)); err != nil {
		t.Fatal(err)
	}
	return s
}

// check gets a token from each node, and asks each node about all tokens so far.
func (s *serviceTokens) check(t *testing.T) {
	t.Helper()
	for _, p := range s.nodes {
		config := clientcredentials.Config{
			ClientID:     "reports",
			ClientSecret: s.Secret,
			TokenURL:     "http://" + p.http + "/oauth2/token",
		}

		token, err := config.Token(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		s.issued = append(s.issued, token.AccessToken)
	}

	for _, p := range s.nodes {
		operator := p.operator()
		for i, token := range s.issued {
			said, err := operator.Introspect(t.Context(), token)
			if s.issuer = cmp.Or(s.issuer, said.Issuer); err != nil || !said.Active || said.Issuer != s.issuer {
				t.Errorf("%s says of token %d: %+v, %v; want it active, from %s", p.name, i, said, err, s.issuer)
			}
		}
	}
}
