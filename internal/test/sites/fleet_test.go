//go:build clusters

package sites_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

const (
	centerURL = "https://auth.example.com"
	day       = 24 * time.Hour
)

// place is one cluster, whose clock a test can set.
type place struct {
	*testcluster.Cluster
	t      *testing.T
	name   string
	offset atomic.Int64
}

func startPlace(t *testing.T, name, url string, nodes int, change ...func(*node.Config)) *place {
	t.Helper()
	p := &place{t: t, name: name}
	p.Cluster = testcluster.StartWith(t, nodes, func(c *node.Config) {
		c.Settings.URL, c.Settings.Issuer = url, url
		c.Now = func() iam.Time { return iam.Now().Add(time.Duration(p.offset.Load())) }
		c.Outbound.Allow = []outbound.Rule{must(outbound.ParseRule("127.0.0.1"))(t)}
		for _, f := range change {
			f(c)
		}
	})

	p.CreateUser(name+"-admin", "admin")
	return p
}

// must fails the test for an error.
func must[V any](value V, err error) func(*testing.T) V {
	return func(t *testing.T) V {
		t.Helper()
		if err != nil {
			t.Fatalf("%v: %+v", err, details(err))
		}
		return value
	}
}

func details(err error) []api.FieldProblem {
	if refusal := new(client.Error); errors.As(err, &refusal) {
		return refusal.Details
	}
	return nil
}

// refused expects an error that says something.
func refused(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(fmt.Sprint(err, details(err)), words) {
		t.Errorf("got %v %v, want a refusal that says %q", err, details(err), words)
	}
}

func second[V any](_ V, err error) error { return err }

func list(names ...string) api.Patch[[]string] { return api.To(append([]string{}, names...)) }

func (p *place) node() *testcluster.Node {
	for _, n := range p.Nodes {
		if n.Running() != nil {
			return n
		}
	}
	p.t.Fatal("no node runs")
	return nil
}

func (p *place) admin() *client.Client { return p.node().Operator() }

// restartAt starts the nodes again as if so much time had passed since the test began.
func (p *place) restartAt(offset time.Duration) {
	p.t.Helper()
	p.restartUnconfirmed(offset)
	p.confirmDate()
}

// confirmDate does what an operator does after a long downtime.
func (p *place) confirmDate() {
	p.t.Helper()
	if gap := must(p.admin().Cluster(p.t.Context()))(p.t).UnconfirmedDate; gap != nil {
		must(p.admin().ConfirmDate(p.t.Context(), gap.To.Format(time.DateOnly)))(p.t)
	}
}

// restartUnconfirmed starts the nodes again with a clock that is so far ahead.
func (p *place) restartUnconfirmed(offset time.Duration) {
	p.t.Helper()
	for _, n := range p.Nodes {
		n.Stop()
	}

	p.offset.Store(int64(offset))
	for _, n := range p.Nodes {
		n.Start()
	}

	p.WaitReady()
}

func (p *place) backup() string {
	p.t.Helper()
	file := filepath.Join(p.t.TempDir(), "backup")
	must(backup.Keep(file, backup.Plain, false, func(w io.Writer) error { return p.admin().Backup(p.t.Context(), w) }))(p.t)
	return file
}

func (p *place) restore(file string) {
	p.t.Helper()
	n := p.Nodes[0]
	n.Stop()

	if err := os.RemoveAll(n.Dir); err != nil {
		p.t.Fatal(err)
	}

	must(node.Restore(n.Config(), file, backup.Keys{}, false))(p.t)
	node.RestoreDone(n.Dir)
	n.Start()
	p.WaitReady()
}

func (p *place) signIn(name string) (api.TokenResponse, error) {
	return p.signInWith(name, testcluster.Password)
}

func (p *place) signInWith(name, password string) (api.TokenResponse, error) {
	return p.node().Client().Login(p.t.Context(), api.TokenRequest{Username: name, Password: password})
}

func (p *place) refresh(tokens api.TokenResponse) error {
	return second(p.node().Client().Refresh(p.t.Context(), api.RefreshRequest{RefreshToken: tokens.RefreshToken}))
}

func (p *place) active(token string) bool {
	p.t.Helper()
	return must(p.admin().Introspect(p.t.Context(), token))(p.t).Active
}

func (p *place) user(name string) api.User {
	p.t.Helper()
	return must(p.admin().User(p.t.Context(), name))(p.t)
}

func (p *place) status() api.SiteStatus {
	p.t.Helper()
	return must(p.admin().SiteStatus(p.t.Context()))(p.t)
}

// fleet is a center whose group crew goes to its sites, with the application log.
type fleet struct{ *place }

func startFleet(t *testing.T, crew ...string) fleet {
	t.Helper()
	f := fleet{startPlace(t, "center", centerURL, 1)}
	admin := f.admin()
	must(admin.CreateScope(t.Context(), api.CreateScopeRequest{Name: "write:log"}))(t)
	must(admin.CreateRole(t.Context(), api.RoleRequest{Name: "sailor", Scopes: []string{"write:log"}}))(t)
	must(admin.CreateGroup(t.Context(), api.GroupSpec{Name: api.To("crew"), Roles: list("sailor")}))(t)
	must(admin.CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: "log",
		Name:     "Log",
		Scopes:   []string{"write:log"},
	}))(t)

	for _, name := range crew {
		f.hire(name)
	}
	return f
}

func (f fleet) hire(name string) api.User {
	f.t.Helper()
	u := f.CreateUser(name)
	must(f.admin().ChangeMembers(f.t.Context(), "crew", api.MembersRequest{Add: []string{name}}))(f.t)
	return u
}

func (f fleet) setActive(name string, active bool) {
	f.t.Helper()
	must(f.admin().UpdateUser(f.t.Context(), name, api.UpdateUserRequest{IsActive: &active}))(f.t)
}

func (f fleet) startSite(name string, nodes int, change ...func(*node.Config)) *place {
	f.t.Helper()
	s := startPlace(f.t, name, "https://"+name+".auth.example.com", nodes, change...)
	f.enroll(s)
	return s
}

// add is the center's part of an enrollment.
func (f fleet) add(s *place) {
	f.t.Helper()
	request := must(s.admin().RequestEnrollment(f.t.Context()))(f.t)
	spec := api.SiteSpec{Name: api.To(s.name), Request: request.Request, Groups: list("crew"), Clients: list("log")}
	if added := must(f.admin().AddSite(f.t.Context(), spec))(f.t); added.Fingerprint != request.Fingerprint {
		f.t.Fatalf("the center shows %s, and the site %s", added.Fingerprint, request.Fingerprint)
	}
}

func (f fleet) enroll(s *place) {
	f.t.Helper()
	f.add(s)
	file := f.feed(s)
	must(s.admin().ImportFeed(f.t.Context(), api.FeedRequest{
		Content:     file.Content,
		Fingerprint: file.Fingerprint,
		Offline:     true,
	}))(f.t)
}

func (f fleet) feed(s *place) api.SiteFile {
	f.t.Helper()
	return must(f.admin().SiteFeed(f.t.Context(), s.name))(f.t)
}

func (p *place) take(content []byte) (api.FeedImport, error) {
	return p.admin().ImportFeed(p.t.Context(), api.FeedRequest{Content: content})
}

// carry takes a new feed to a site.
func (f fleet) carry(s *place) api.FeedImport {
	f.t.Helper()
	return must(s.take(f.feed(s).Content))(f.t)
}

// carryBack takes a new report to the center.
func (f fleet) carryBack(s *place) api.Site {
	f.t.Helper()
	return must(f.admin().ImportSiteReport(f.t.Context(), must(s.admin().SiteReport(f.t.Context()))(f.t).Content))(f.t)
}

func (f fleet) site(s *place) api.Site {
	f.t.Helper()
	return must(f.admin().Site(f.t.Context(), s.name))(f.t)
}
