//go:build clusters

package apply_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node/applyfile"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

var secrets = map[string]string{
	"GOOGLE":   "the secret at the provider",
	"CLIENT":   secret.NewClientSecret(),
	"RADIUS":   secret.NewForProtocol(iam.ProtocolRADIUS),
	"WEBHOOK":  "whsec_" + strings.Repeat("abcd", 8),
	"GOOGLE2":  "the next secret there",
	"CLIENT2":  secret.NewClientSecret(),
	"WEBHOOK2": "whsec_" + strings.Repeat("efgh", 8),
}

// site is a cluster of one node, and who calls it.
type site struct {
	*testcluster.Cluster
	t      *testing.T
	caller *client.Client
}

func start(t *testing.T) site {
	t.Helper()
	return siteOf(t, testcluster.Start(t, 1))
}

func siteOf(t *testing.T, c *testcluster.Cluster) site {
	t.Helper()
	testwait.Poll(t, "the settings can be changed", func() error {
		if s, err := c.Nodes[0].Operator().Settings(t.Context()); err != nil || !s.Changeable {
			return errors.Join(err, errors.New("not yet"))
		}
		return nil
	})

	t.Cleanup(func() { must(t, c.Nodes[0].Running().Store().Check()) })
	return site{c, t, c.Nodes[0].Operator()}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sample(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("testdata/cluster.yaml")
	must(t, err)
	return string(text)
}

// try applies a file. The error has a line for each problem.
func (s site) try(text string, r api.ApplyRequest) (api.Applied, error) {
	s.t.Helper()
	file, err := applyfile.Parse("file", []byte(text), applyfile.Secrets{
		Env:        func(name string) string { return secrets[name] },
		Attachment: os.ReadFile,
	})
	if err != nil {
		return api.Applied{}, err
	}

	r.Configuration = file.Configuration
	done, err := s.caller.Apply(s.t.Context(), r)
	var refusal *client.Error
	if errors.As(err, &refusal) && len(refusal.Details) > 0 {
		err = file.Locate(refusal.Details)
	}
	return done, err
}

// expect applies a file, and compares its changes with a list such as "create role staff; update client wiki name".
func (s site) expect(text string, r api.ApplyRequest, want string) api.Applied {
	s.t.Helper()
	done, err := s.try(text, r)
	must(s.t, err)
	var got []string
	for _, c := range done.Changes {
		words := strings.Fields(c.Action + " " + c.Kind + " " + c.Name)
		for _, m := range c.Members {
			words = append(words, m.Name)
		}
		got = append(got, strings.Join(words, " "))
	}

	if strings.Join(got, "; ") != want {
		s.t.Fatalf("the changes are\n%s\nwant\n%s", strings.Join(got, "; "), want)
	}
	return done
}

func (s site) apply(text string) api.Applied {
	s.t.Helper()
	done, err := s.try(text, api.ApplyRequest{})
	must(s.t, err)
	return done
}

// refused expects one problem for each of the wanted beginnings, and no change at all.
func (s site) refused(text string, r api.ApplyRequest, want ...string) {
	s.t.Helper()
	var err error
	s.unchanged(func() { _, err = s.try(text, r) })

	if err == nil {
		s.t.Fatalf("this was applied:\n%s", text)
	}

	got := strings.Split(err.Error(), "\n")
	for i := range max(len(got), len(want)) {
		if len(got) != len(want) || !strings.HasPrefix(got[i], want[i]) {
			s.t.Fatalf("the problems are\n%v\nwant\n%s", err, strings.Join(want, "\n"))
		}
	}
}

// unchanged fails if do changes the configuration or adds to the audit log, as each command of a resource does.
func (s site) unchanged(do func()) {
	s.t.Helper()
	before, entries := s.dump(), lastAudit(s.t, s.Nodes[0])
	do()
	if after := s.dump(); after != before || lastAudit(s.t, s.Nodes[0]) != entries {
		s.t.Fatalf("something was written. Before:\n%s\nAfter:\n%s", before, after)
	}
}

func lastAudit(t *testing.T, n *testcluster.Node) (last uint64) {
	t.Helper()
	must(t, n.Running().Store().View(func(r *store.Reader) error {
		_, last = r.AuditRange()
		return nil
	}))
	return last
}

func (s site) dump() string {
	s.t.Helper()
	c, err := s.Nodes[0].Operator().Configuration(s.t.Context())
	must(s.t, err)
	text, err := applyfile.Format(c)
	must(s.t, err)
	return string(text)
}

// token asks for a service token with one of the secrets.
func (s site) token(clientID, secretName string) (string, error) {
	got, err := s.Nodes[0].Client().WithCredentials(clientID, secrets[secretName]).ServiceToken(s.t.Context(), api.ServiceTokenRequest{GrantType: "client_credentials"})
	return got.AccessToken, err
}

// as returns the site as a new client with some scopes sees it.
func (s site) as(clientID string, scopes ...string) site {
	s.t.Helper()
	_, err := s.Nodes[0].Operator().CreateClient(s.t.Context(), api.CreateClientRequest{
		ClientID:     clientID,
		Name:         clientID,
		ClientSecret: secrets["CLIENT"],
		Scopes:       scopes,
	})

	must(s.t, err)
	token, err := s.token(clientID, "CLIENT")
	must(s.t, err)
	s.caller = s.Nodes[0].Client().WithToken(token)
	return s
}
