//go:build system

package services_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/client/verify"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/test/history"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const audience = "keystone-auth" // of tokens that were asked for without one, and their issuer

// TestOfflineVerifierOverAPartition: a service asks a node that is cut off. It refuses a token within the stated time after its
// revocation elsewhere, and accepts others again when the network is back.
func TestOfflineVerifierOverAPartition(t *testing.T) {
	t.Parallel()
	board := history.NewSwitchboard()
	c := testcluster.StartWith(t, 3, func(c *node.Config) { c.Dial = board.Dialer(c.Name, c.Bind) })
	c.CreateUser("alice")
	c.CreateUser("bob")
	here, apart := c.Leader(), c.Followers()[0]
	alice, bob := testcluster.Login(t, here, "alice").AccessToken, testcluster.Login(t, here, "bob").AccessToken
	c.WaitAgreed()
	const maxAge = 4 * time.Second
	tokens, err := verify.Start(t.Context(), verify.Config{
		URL:      "http://" + apart.Config().HTTP,
		Issuer:   audience,
		Audience: audience,
		MaxAge:   maxAge,
	})
	if err != nil {
		t.Fatal(err)
	}
	accepts := func(token string) func() error {
		return func() error {
			_, err := tokens.Verify(token)
			return err
		}
	}
	testwait.Poll(t, "alice's token is refused", accepts(alice))
	testwait.Poll(t, "bob's token is refused", accepts(bob))

	names := []string{c.Nodes[0].Name, c.Nodes[1].Name, c.Nodes[2].Name}
	board.Isolate(apart.Name, names)
	testwait.Poll(t, "the revocation", func() error {
		_, err := here.Client().WithToken(alice).Logout(t.Context(), false)
		if client.CodeOf(err) == "invalid_token" {
			return nil // the first attempt has done it
		}
		return err
	})
	revoked := time.Now()
	testwait.Poll(t, "the time within which the token must be refused", func() error {
		if err := accepts(alice)(); err == nil && time.Since(revoked) > maxAge {
			t.Fatalf("the token is accepted %s after its revocation", time.Since(revoked))
		}
		if err := accepts(bob)(); !errors.Is(err, verify.ErrStale) {
			return fmt.Errorf("bob's token: %w", err)
		}
		return nil
	})
	board.Heal()
	testwait.Poll(t, "bob's token is refused after the partition", accepts(bob))
	if err := accepts(alice)(); !errors.Is(err, verify.ErrInvalid) {
		t.Errorf("alice's token after the partition: %v", err)
	}
}

// revocation is a way to take a token away.
type revocation struct {
	name   string
	token  string
	revoke func() error
}

// revocations are all ways to take away one token among others.
func revocations(t *testing.T, n *testcluster.Node, c *testcluster.Cluster) []revocation {
	ctx, operator := t.Context(), n.Operator()
	person := func(name string) string {
		c.CreateUser(name)
		return testcluster.Login(t, n, name).AccessToken
	}

	program := func(name string) string {
		created, err := operator.CreateClient(ctx, api.CreateClientRequest{ClientID: name, Name: name})
		if err != nil {
			t.Fatal(err)
		}

		issued, err := n.Client().ServiceToken(ctx, api.ServiceTokenRequest{
			ClientID:     name,
			ClientSecret: created.ClientSecret,
		})
		if err != nil {
			t.Fatal(err)
		}
		return issued.AccessToken
	}

	second := func(_ any, err error) error { return err }
	off := false
	all := []revocation{
		{name: "revoked", token: person("revoked")},
		{name: "logged-out", token: person("logged-out")},
		{name: "logged-out-everywhere", token: person("logged-out-everywhere")},
		{"locked-down", person("locked-down"), func() error { return second(operator.LockDownUser(ctx, "locked-down")) }},
		{"sessions-ended", person("sessions-ended"), func() error { return second(operator.EndUserSessions(ctx, "sessions-ended")) }},
		{"disabled", person("disabled"), func() error {
			return second(operator.UpdateUser(ctx, "disabled", api.UpdateUserRequest{IsActive: &off}))
		}},
		{"new-password", person("new-password"), func() error {
			return second(operator.SetPassword(ctx, "new-password", "Another-"+testcluster.Password))
		}},
		{"deleted", person("deleted"), func() error { return operator.DeleteUser(ctx, "deleted") }},
		{"program-revoked", program("program-revoked"), nil},
		{"program-disabled", program("program-disabled"), func() error {
			return second(operator.PatchClient(ctx, "program-disabled", api.PatchClientRequest{IsActive: api.To(&off)}))
		}},
		{"program-locked-down", program("program-locked-down"), func() error {
			return second(operator.LockDownClient(ctx, "program-locked-down"))
		}},
		{"program-deleted", program("program-deleted"), func() error { return operator.DeleteClient(ctx, "program-deleted") }},
		{name: "exchanged", token: person("exchanged")},
	}

	source := all[len(all)-1].token
	all[len(all)-1].token = exchange(t, n, source)
	bearer := func(i int) *client.Client { return n.Client().WithToken(all[i].token) }
	all[0].revoke = func() error { return bearer(0).Revoke(ctx, all[0].token) }
	all[1].revoke = func() error { return second(bearer(1).Logout(ctx, false)) }
	all[2].revoke = func() error { return second(bearer(2).Logout(ctx, true)) }
	all[len(all)-1].revoke = func() error { return n.Client().WithToken(source).Revoke(ctx, source) }
	all[8].revoke = func() error { return bearer(8).Revoke(ctx, all[8].token) }
	return all
}

// exchange has a service ask for a token in exchange for another one (RFC 8693).
func exchange(t *testing.T, n *testcluster.Node, source string) string {
	t.Helper()
	created, err := n.Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID:  "relay",
		Name:      "Relay",
		Audiences: []string{audience},
		SignIn:    api.SignIn{GrantTypes: []string{oauth.GrantTokenExchange}},
	})
	if err != nil {
		t.Fatal(err)
	}

	form := url.Values{
		"grant_type":         {oauth.GrantTokenExchange},
		"subject_token":      {source},
		"subject_token_type": {oauth.TypeAccessToken},
	}

	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+n.Config().HTTP+"/oauth2/token", strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}

	req.SetBasicAuth("relay", created.ClientSecret)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	var issued api.TokenResponse
	if err := json.NewDecoder(resp.Body).Decode(&issued); err != nil || issued.AccessToken == "" {
		t.Fatalf("the exchange was answered with %s: %v", resp.Status, err)
	}
	return issued.AccessToken
}

// TestOfflineVerifiersRefuseWhatNodesRefuse: whatever takes a token away reaches the verifiers in Go and JavaScript.
func TestOfflineVerifiersRefuseWhatNodesRefuse(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1)
	n, ctx := c.Nodes[0], t.Context()
	all := revocations(t, n, c)
	c.CreateUser("carol")
	good := testcluster.Login(t, n, "carol").AccessToken
	tokens, err := verify.Start(ctx, verify.Config{
		URL:      "http://" + n.Config().HTTP,
		Issuer:   audience,
		Audience: audience,
		MaxAge:   6 * time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	script := startScript(t, n)
	for _, r := range all {
		testwait.Poll(t, r.name+" is refused before", func() error {
			_, err := tokens.Verify(r.token)
			return err
		})
		if err := r.revoke(); err != nil {
			t.Errorf("%s: %v", r.name, err)
		}
	}
	refused := func(name, token string) {
		t.Helper()
		if answer, err := n.Operator().Introspect(ctx, token); err != nil || answer.Active {
			t.Errorf("%s: the node says %+v, %v", name, answer, err)
		}
		testwait.Poll(t, name+" is accepted", func() error {
			if _, err := tokens.Verify(token); !errors.Is(err, verify.ErrInvalid) {
				return fmt.Errorf("Go says %w", err)
			}
			return nil
		})
		script.poll(name, token, "InvalidTokenError")
	}
	for _, r := range all {
		refused(r.name, r.token)
	}
	if _, err := tokens.Verify(good); err != nil {
		t.Errorf("a good token: %v", err)
	}
	script.poll("good", good, "good")

	if _, err := n.Operator().RevokeAll(ctx, "a test"); err != nil {
		t.Fatal(err)
	}
	refused("everything revoked", good)
	fresh := testcluster.Login(t, n, "carol").AccessToken
	testwait.Poll(t, "a token of the new epoch is refused", func() error {
		_, err := tokens.Verify(fresh)
		return err
	})
	script.poll("of the new epoch", fresh, "good")
}

// script is a process that verifies tokens with the JavaScript module. It is nil without Node.js.
type script struct {
	t   *testing.T
	ask func(token string) (string, error)
}

func startScript(t *testing.T, n *testcluster.Node) *script {
	program, err := exec.LookPath("node")
	if err != nil {
		t.Log("Node.js is missing, so the JavaScript module is not tested")
		return nil
	}

	folder := t.TempDir()
	module, err := os.ReadFile("../../../../web/ui/verify.mjs")
	if err != nil {
		t.Fatal(err)
	}

	main := fmt.Sprintf(`
import { createInterface } from 'node:readline'
import { startVerifier } from './verify.mjs'
const verifier = await startVerifier({ url: 'http://%s', issuer: '%s', audience: '%[2]s', maxAge: 6 })
for await (const token of createInterface({ input: process.stdin })) {
  console.log(await verifier.verify(token).then(() => 'good', (error) => error.name))
}
process.exit()
`, n.Config().HTTP, audience)
	for name, text := range map[string]string{"verify.mjs": string(module), "main.mjs": main} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	ctx, cancel := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, program, filepath.Join(folder, "main.mjs"))
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		cancel()
		_ = cmd.Wait()
	})

	return &script{t, func(token string) (answer string, err error) {
		if _, err := fmt.Fprintln(in, token); err != nil {
			return "", err
		}
		_, err = fmt.Fscanln(out, &answer)
		return strings.TrimSpace(answer), err
	}}
}

// poll asks until the module answers as it should.
func (s *script) poll(name, token, want string) {
	if s == nil {
		return
	}

	s.t.Helper()
	testwait.Poll(s.t, name+" in JavaScript", func() error {
		answer, err := s.ask(token)
		if err == nil && answer != want {
			err = fmt.Errorf("it says %q and not %q", answer, want)
		}
		return err
	})
}
