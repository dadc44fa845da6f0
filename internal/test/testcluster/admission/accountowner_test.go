//go:build clusters

package admission_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func (v *visitor) dn() string { return "uid=" + v.name + ",dc=example,dc=org" }

// join puts a visitor into the directory and its group, and hands the account over.
func (d *directoryServer) join(v *visitor) {
	entry := ldap.NewAddRequest(v.dn(), nil)
	for name, value := range map[string]string{"objectClass": "inetOrgPerson", "cn": v.name, "sn": v.name, "mail": v.name + "@example.org", "userPassword": testcluster.Password} {
		entry.Attribute(name, []string{value})
	}

	d.change(v.t, func(conn *ldap.Conn) error { return conn.Add(entry) })
	d.changeMembership(v, (*ldap.ModifyRequest).Add)
	v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{
		Owner: new("ldap:ldap"),
		Roles: &[]string{"user", "auditor", "editor"},
	}))
}

func (d *directoryServer) changeMembership(v *visitor, how func(*ldap.ModifyRequest, string, []string)) {
	change := ldap.NewModifyRequest("cn=Editors,dc=example,dc=org", nil)
	how(change, "member", []string{v.dn()})
	d.change(v.t, func(conn *ldap.Conn) error { return conn.Modify(change) })
}

// TestEveryWayInFollowsTheDirectory is over before the first periodic round, which sees to tokens that were issued earlier.
func TestEveryWayInFollowsTheDirectory(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	e := newEntrance(t, testcluster.WithProtocols, func(c *node.Config) { c.Outbound.Roots = d.roots })
	addDirectory(t, e.Cluster, d.secure)

	for _, name := range slices.Sorted(maps.Keys(waysIn)) {
		way := waysIn[name]

		// Handing the account over voids a legacy refresh token, which is older.
		if way.upstream || name == "service" || name == "legacy refresh" || way.token && way.grant == "" {
			continue
		}

		for _, left := range []string{"group", "directory"} {
			t.Run(name+"/left the "+left, func(t *testing.T) {
				v := e.newVisitor(t, way)
				d.join(v)
				lastStep := way.prepare(v)

				if left == "group" {
					d.changeMembership(v, (*ldap.ModifyRequest).Delete)
				} else {
					d.change(t, func(conn *ldap.Conn) error { return conn.Del(ldap.NewDelRequest(v.dn(), nil)) })
				}

				v.catchUp()
				admitted := lastStep()
				u, err := v.operator.User(t.Context(), v.name)
				if err != nil || admitted != (left == "group") || admitted && !slices.Equal(u.Roles, []string{"auditor", "user"}) {
					t.Errorf("admitted: %v with %v, %v", admitted, u.Roles, err)
				}
			})
		}
	}

	t.Run("device password/left the allowed group", func(t *testing.T) {
		v := e.newVisitor(t, wayIn{register: registerForLDAP})
		d.join(v)
		v.setRules(api.ClientOptions{AllowedRoles: list("editor")})
		bind := v.bindWithDevicePassword()
		if !bind() { // the first one also goes through the log, which checks it again
			t.Fatal("the first bind is refused")
		}
		if d.changeMembership(v, (*ldap.ModifyRequest).Delete); bind() {
			t.Error("the bind is accepted")
		}
	})
}

func TestDirectoryOwnsItsAccounts(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	c := withDirectory(t, d.secure, d.roots)
	n, ctx := c.Nodes[0], t.Context()
	operator, must := n.Operator(), (&visitor{t: t}).must
	tokens, err := n.Client().Login(ctx, api.TokenRequest{Username: "lena", Password: "directory-Password-1"})
	must(nil, err)
	d.leaveGroup(t)
	testwait.Poll(t, "the round leaves the role of a group", func() error {
		u, err := operator.User(ctx, "lena")
		if slices.Contains(u.Roles, "editor") {
			return fmt.Errorf("roles %v", u.Roles)
		}
		return err
	})

	for _, owner := range []string{"", "ldap", "ldap:other"} {
		if _, err := operator.UpdateUser(ctx, "lena", api.UpdateUserRequest{Owner: &owner}); client.CodeOf(err) != "validation_error" {
			t.Errorf("the owner %q: %v", owner, err)
		}
	}

	d.stop()
	must(n.Client().Refresh(ctx, api.RefreshRequest{RefreshToken: tokens.RefreshToken}))
	owned := func(owner string) {
		t.Helper()
		_, refusal := operator.SetPassword(ctx, "lena", testcluster.Password)
		if u, err := operator.User(ctx, "lena"); err != nil || u.Owner != owner || client.CodeOf(refusal) != "conflict" {
			t.Errorf("owner %q, %v; setting a password: %v", u.Owner, err, refusal)
		}
	}

	owned("ldap:ldap")
	must(operator.PatchProvider(ctx, "ldap", api.ProviderSettings{Name: api.To("corp"), Enabled: api.To(false)}))
	owned("ldap:corp")
	must(nil, operator.DeleteProvider(ctx, "corp"))
	owned("ldap:corp")
	must(operator.UpdateUser(ctx, "lena", api.UpdateUserRequest{Owner: new("local")}))
	must(operator.SetPassword(ctx, "lena", testcluster.Password))
	testcluster.Login(t, n, "lena")

	if changes, err := operator.AuditEvents(ctx, client.AuditQuery{Type: "user.owner_changed"}); err != nil || len(changes.Events) != 1 {
		t.Errorf("the audit log says %+v, %v", changes, err)
	}
}

func TestPasskeyEndsWithItsDirectory(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	e := newEntrance(t, func(c *node.Config) { c.Outbound.Roots = d.roots })
	addDirectory(t, e.Cluster, d.secure)
	v := e.newVisitor(t, wayIn{})
	d.join(v)
	key, b := testcluster.AddPasskey(t, e.Cluster, v.name), v.loginPage()
	b.UsePasskey(key)
	token, _ := b.ConsoleToken("same-origin")
	if !testcluster.IsActive(t, e.Cluster, token) {
		t.Fatal("no token")
	}

	v.must(v.operator.PatchProvider(t.Context(), "ldap", api.ProviderSettings{Enabled: api.To(false)}))
	b = v.loginPage()
	if b.UsePasskey(key); b.ShowsAccount() || testcluster.IsActive(t, e.Cluster, token) {
		t.Error("the passkey or its session outlasts the directory")
	}
}

// TestLocalPasswordsStayHere reads what the directory receives.
func TestLocalPasswordsStayHere(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	address, roots, received := d.tap(t)
	c := withDirectory(t, address, roots)
	c.CreateUser("bob") // the directory has a bob too

	for name, sent := range map[string]bool{"bob": false, "bob@example.org": false, "bbo": false, "lena": true} {
		password := "mistyped by " + name
		_, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{Username: name, Password: password})
		text, problem := os.ReadFile(received)
		if problem != nil || client.CodeOf(err) != "invalid_grant" || strings.Contains(string(text), password) != sent {
			t.Errorf("%s: want sent = %v: %v, %v", name, sent, err, problem)
		}
	}
}

// tap puts a TLS proxy in front of the server, which writes all requests to a file.
func (d *directoryServer) tap(t *testing.T) (address string, roots *x509.CertPool, file string) {
	t.Helper()
	ca, dir, must := testca.New(t), t.TempDir(), (&visitor{t: t}).must
	ca.Issue(dir, time.Hour)
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key"))
	must(nil, err)
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		Certificates: []tls.Certificate{pair},
		MinVersion:   tls.VersionTLS12,
	})

	must(nil, err)
	record, err := os.Create(filepath.Join(dir, "received"))
	must(nil, err)
	t.Cleanup(func() { _, _ = listener.Close(), record.Close() })
	go func() {
		for {
			in, err := listener.Accept()
			if err != nil {
				return
			}

			if out, err := new(net.Dialer).DialContext(t.Context(), "tcp", strings.TrimPrefix(d.plain, "ldap://")); err == nil {
				go func() { _, _ = io.Copy(in, out) }()
				_, _ = io.Copy(io.MultiWriter(record, out), in)
				_ = out.Close()
			}

			_ = in.Close()
		}
	}()
	return "ldaps://" + listener.Addr().String(), ca.Pool, record.Name()
}
