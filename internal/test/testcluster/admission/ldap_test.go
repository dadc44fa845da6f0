//go:build clusters

package admission_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// slapdConfig is that of OpenLDAP's server, with places for a folder and for the one of Debian's modules.
const slapdConfig = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
include /etc/ldap/schema/nis.schema
attributetype ( 1.2.840.113556.1.4.2 NAME 'objectGUID' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 )
attributetype ( 1.2.840.113556.1.4.8 NAME 'userAccountControl' EQUALITY integerMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.27 )
attributetype ( 1.2.840.113556.1.4.221 NAME 'sAMAccountName' SUP name )
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload memberof
moduleload ppolicy
TLSCertificateFile %[1]s/tls.crt
TLSCertificateKeyFile %[1]s/tls.key
database mdb
suffix "dc=example,dc=org"
rootdn "cn=keystone,dc=example,dc=org"
rootpw search-Account-9
directory %[1]s/data
access to attrs=userPassword by anonymous auth by * none
access to filter=(description=hidden) by * none
access to filter=(description=hardened) attrs=userAccountControl by * none
access to attrs=memberOf by dn.exact="uid=bob,dc=example,dc=org" none by users read
access to * by users read
overlay memberof
overlay ppolicy
`

const slapdPeople = `dn: dc=example,dc=org
objectClass: dcObject
objectClass: organization
o: Example
dc: example

dn: uid=lena,dc=example,dc=org
objectClass: inetOrgPerson
uid: lena
cn: Lena Vogt
givenName: Lena
sn: Vogt
mail: lena@example.org
userPassword: directory-Password-1

dn: uid=bob,dc=example,dc=org
objectClass: inetOrgPerson
uid: bob
cn: Bob
sn: Bob
mail: bob@example.org
userPassword: directory-Password-1

dn: cn=Editors,dc=example,dc=org
objectClass: groupOfNames
cn: Editors
member: uid=lena,dc=example,dc=org
member: uid=bob,dc=example,dc=org
`

// directoryServer is an OpenLDAP server.
type directoryServer struct {
	plain, secure string // addresses
	roots         *x509.CertPool
	command       []string
	stop          func()
}

// startDirectory starts a server with slapdPeople, or skips the test where there is none.
func startDirectory(t *testing.T) *directoryServer {
	t.Helper()
	program := need.Program(t, "slapd")
	ca, dir := testca.New(t), t.TempDir()
	ca.Issue(dir, time.Hour)
	config, people := filepath.Join(dir, "slapd.conf"), filepath.Join(dir, "people.ldif")
	for path, text := range map[string]string{config: fmt.Sprintf(slapdConfig, dir), people: slapdPeople} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if err := os.Mkdir(filepath.Join(dir, "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), program, "-T", "add", "-f", config, "-l", people).CombinedOutput(); err != nil {
		t.Fatalf("slapadd: %v: %s", err, out)
	}

	d := &directoryServer{
		plain:  "ldap://" + testcluster.FreeAddress(t),
		secure: "ldaps://" + testcluster.FreeAddress(t),
		roots:  ca.Pool,
	}

	d.command = []string{program, "-d", "0", "-f", config, "-h", d.plain + " " + d.secure}
	d.start(t)
	return d
}

// start starts the server, again if it was stopped.
func (d *directoryServer) start(t *testing.T) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	server := exec.CommandContext(ctx, d.command[0], d.command[1:]...)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}

	d.stop = sync.OnceFunc(func() {
		stop()
		_ = server.Wait() // killed
	})

	t.Cleanup(d.stop)
	testwait.Poll(t, "slapd does not answer", func() error {
		conn, err := ldap.DialURL(d.plain)
		if err == nil {
			err = conn.Close()
		}
		return err
	})
}

// leaveGroup takes Lena out of the group.
func (d *directoryServer) leaveGroup(t *testing.T) {
	t.Helper()
	change := ldap.NewModifyRequest("cn=Editors,dc=example,dc=org", nil)
	change.Delete("member", []string{"uid=lena,dc=example,dc=org"})
	d.change(t, func(conn *ldap.Conn) error { return conn.Modify(change) })
}

func (d *directoryServer) change(t *testing.T, change func(*ldap.Conn) error) {
	t.Helper()
	conn, err := ldap.DialURL(d.secure, ldap.DialWithTLSConfig(&tls.Config{
		RootCAs:    d.roots,
		MinVersion: tls.VersionTLS12,
	}))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	if err := conn.Bind("cn=keystone,dc=example,dc=org", "search-Account-9"); err != nil {
		t.Fatal(err)
	}
	if err := change(conn); err != nil {
		t.Fatal(err)
	}
}

// withDirectory starts a node whose people are in the directory.
func withDirectory(t *testing.T, address string, roots *x509.CertPool) *testcluster.Cluster {
	t.Helper()
	local, err := outbound.ParseRule("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}

	c := testcluster.StartWith(t, 1, func(c *node.Config) {
		c.Outbound.Allow, c.Outbound.Roots, c.DirectoryEvery = []outbound.Rule{local}, roots, 200*time.Millisecond
	})

	addDirectory(t, c, address)
	return c
}

func addDirectory(t *testing.T, c *testcluster.Cluster, address string) {
	t.Helper()
	if _, err := c.Nodes[0].Operator().CreateRole(t.Context(), api.RoleRequest{Name: "editor"}); err != nil {
		t.Fatal(err)
	}

	if _, err := c.Nodes[0].Operator().CreateProvider(t.Context(), api.ProviderRequest{Kind: "ldap", Issuer: address, ProviderSettings: api.ProviderSettings{
		ClientID: api.To("cn=keystone,dc=example,dc=org"), ClientSecret: api.To("search-Account-9"), SignUp: api.To(true), BaseDN: api.To("dc=example,dc=org"),
		GroupRoles: api.To([]string{"editor=CN=editors, DC=example,DC=org"}),
	}}); err != nil {
		t.Fatal(err)
	}
}

// TestDirectoryPasswords: people log in with the password of an LDAP directory, and get an account by that.
func TestDirectoryPasswords(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	c := withDirectory(t, d.secure, d.roots)
	n := c.Nodes[0]
	if result, err := n.Operator().TestProvider(t.Context(), "ldap"); err != nil || !result.Works {
		t.Fatalf("the provider does not work: %+v, %v", result, err)
	}
	c.CreateUser("bob") // who has the same e-mail address as somebody in the directory
	try := func(name, password string) (api.User, error) {
		tokens, err := n.Client().Login(t.Context(), api.TokenRequest{Username: name, Password: password})
		if err != nil {
			return api.User{}, err
		}
		return n.Client().WithToken(tokens.AccessToken).Profile(t.Context())
	}
	lena, err := try("lena", "directory-Password-1")
	if err != nil || lena.Email != "lena@example.org" || !lena.IsVerified || lena.FirstName != "Lena" || strings.Join(lena.Roles, " ") != "editor user" {
		t.Fatalf("the first login: %+v, %v", lena, err)
	}
	d.leaveGroup(t)
	again, err := try("lena@example.org", "directory-Password-1")
	if err != nil || again.ID != lena.ID || strings.Join(again.Roles, " ") != "user" {
		t.Errorf("the second login: %+v, %v", again, err)
	}
	// It must not look as if she had given herself a role.
	if changes, err := n.Operator().AuditEvents(t.Context(), client.AuditQuery{Type: "user.roles_changed"}); err != nil || len(changes.Events) != 2 || changes.Events[0].Actor != "system" {
		t.Errorf("the audit log says %+v, %v", changes, err)
	}
	// Usernames ignore width, so this is her account with its count of wrong passwords.
	if wide, err := try("ｌｅｎａ", "directory-Password-1"); err != nil || wide.ID != lena.ID {
		t.Errorf("her name in wide letters: %+v, %v", wide, err)
	}
	words := map[string]bool{}
	for _, who := range [][2]string{
		{"lena", "wrong"},
		{"nobody", "directory-Password-1"},
		{"l*", "directory-Password-1"},
		{"lena)(uid=*", "directory-Password-1"},
		{"le\u00adna", "directory-Password-1"}, // the same to a directory, but not to the count of wrong passwords
		{"ｌｅｎａ", "wrong"},
		{"le\u200bna@example.org", "directory-Password-1"},
		{"bob", "directory-Password-1"},
		{"bob@example.org", "directory-Password-1"},
	} {
		_, err := try(who[0], who[1])
		if client.CodeOf(err) != "invalid_grant" {
			t.Errorf("%s with %s: %v", who[0], who[1], err)
		}
		words[fmt.Sprint(err)] = true
	}
	if len(words) != 1 {
		t.Errorf("refusals tell who is known: %v", words)
	}
	for _, typed := range []string{"lena ", `CORP\lena`} {
		if lena, err := try(typed, "directory-Password-1"); err != nil || lena.Username != "lena" {
			t.Errorf("%q signs in as %q: %v", typed, lena.Username, err)
		}
	}
	if bob, err := try("bob", testcluster.Password); err != nil || strings.Join(bob.Roles, " ") != "user" {
		t.Errorf("the account of before: %+v, %v", bob, err)
	}
	d.stop()
	for range 6 { // of which five would lock the account
		if _, err := try("lena", "directory-Password-1"); client.CodeOf(err) != "temporarily_unavailable" {
			t.Errorf("while the directory is away: %v", err)
		}
		if _, err := try("bob", "wrong"); err == nil {
			t.Error("a wrong password was accepted")
		}
	}
	if _, err := try("bob", testcluster.Password); client.CodeOf(err) != "account_locked" {
		t.Errorf("guesses at a password that Keystone has were not counted while the directory is away: %v", err)
	}
	d.start(t)
	if _, err := try("lena", "directory-Password-1"); err != nil {
		t.Errorf("after the directory came back: %v", err)
	}
	for range 5 {
		if _, err := try("lena", "wrong"); err == nil {
			t.Error("a wrong password was accepted")
		}
	}
	if _, err = try("lena", "directory-Password-1"); client.CodeOf(err) != "account_locked" {
		t.Errorf("after five wrong passwords: %v", err)
	}

	sessions := func(name string) int {
		all, err := n.Operator().AllSessions(t.Context(), name, "")
		if err != nil {
			t.Fatal(err)
		}
		return len(all.Sessions)
	}
	if sessions("lena") == 0 {
		t.Error("somebody who is in the directory was logged out")
	}
	d.change(t, func(conn *ldap.Conn) error { return conn.Del(ldap.NewDelRequest("uid=lena,dc=example,dc=org", nil)) })
	testwait.Poll(t, "somebody who has left the directory is still logged in", func() error {
		if open := sessions("lena"); open > 0 {
			return fmt.Errorf("%d sessions", open)
		}
		return nil
	})
	if sessions("bob") == 0 {
		t.Error("somebody who has a password here was logged out")
	}
}

// TestDirectoryNeedsTLS: StartTLS works, and no password leaves without it.
func TestDirectoryNeedsTLS(t *testing.T) {
	testcluster.InParallel(t)
	d := startDirectory(t)
	c := withDirectory(t, d.plain, d.roots)
	if _, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{Username: "lena", Password: "directory-Password-1"}); err != nil {
		t.Errorf("with StartTLS: %v", err)
	}

	stranger := withDirectory(t, d.plain, testca.New(t).Pool)
	if result, err := stranger.Nodes[0].Operator().TestProvider(t.Context(), "ldap"); err != nil || result.Works || !strings.Contains(result.Problem, "TLS") {
		t.Errorf("with a certificate of a stranger: %+v, %v", result, err)
	}
	if _, err := stranger.Nodes[0].Client().Login(t.Context(), api.TokenRequest{Username: "lena", Password: "directory-Password-1"}); client.CodeOf(err) != "temporarily_unavailable" {
		t.Errorf("a login without a directory: %v", err)
	}
}
