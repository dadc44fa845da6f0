//go:build clusters

package accessmodel

import (
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	baseDN          = "dc=example,dc=org"
	managerDN       = "cn=keystone," + baseDN
	managerPassword = "search-Account-9"
	buyersDN        = "cn=buyers," + baseDN

	slapdConfig = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
TLSCertificateFile %[1]s/tls.crt
TLSCertificateKeyFile %[1]s/tls.key
database mdb
suffix "` + baseDN + `"
rootdn "` + managerDN + `"
rootpw ` + managerPassword + `
directory %[1]s
dbnosync
`
)

// directory is an OpenLDAP server. It admits its staff, and the members of one group are buyers.
type directory struct {
	address string
	roots   *x509.CertPool
	conn    *ldap.Conn
}

func startDirectory(t *testing.T) *directory {
	t.Helper()
	program, ca, dir, must := need.Program(t, "slapd"), testca.New(t), t.TempDir(), succeed(t)
	ca.Issue(dir, longerThanAnyRun)
	config := filepath.Join(dir, "slapd.conf")
	must(nil, os.WriteFile(config, fmt.Appendf(nil, slapdConfig, dir), 0o600))
	d := &directory{address: "ldap://" + testcluster.FreeAddress(t), roots: ca.Pool}
	server := exec.CommandContext(t.Context(), program, "-d", "0", "-f", config, "-h", d.address)
	must(nil, server.Start())
	t.Cleanup(func() { _ = server.Wait() })
	testwait.Poll(t, "slapd does not answer", func() (err error) {
		d.conn, err = ldap.DialURL(d.address)
		return err
	})

	t.Cleanup(func() { _ = d.conn.Close() })
	must(nil, d.conn.Bind(managerDN, managerPassword))
	must(nil, d.add(baseDN, "objectClass", "domain"))
	must(nil, d.add(buyersDN, "objectClass", "groupOfNames", "member", managerDN))

	// Without anybody else, the filter would match no entry after a departure, and the directory would count as unreachable.
	must(nil, d.add("uid=founder,"+baseDN, "objectClass", "inetOrgPerson", "cn", "founder", "sn", "founder", "employeeType", "staff"))
	return d
}

func (d *directory) provider() api.ProviderRequest {
	return api.ProviderRequest{Kind: "ldap", Issuer: d.address, ProviderSettings: api.ProviderSettings{
		ClientID:     api.To(managerDN),
		ClientSecret: api.To(managerPassword),
		SignUp:       api.To(true),
		BaseDN:       api.To(baseDN),
		UserFilter:   api.To("(employeeType=staff)"),
		GroupRoles:   api.To([]string{"buyer=" + buyersDN}),
	}}
}

// add makes an entry of names and values.
func (d *directory) add(dn string, attributes ...string) error {
	entry := ldap.NewAddRequest(dn, nil)
	for i := 0; i < len(attributes); i += 2 {
		entry.Attribute(attributes[i], attributes[i+1:i+2])
	}
	return d.conn.Add(entry)
}

func dnOf(p *person) string { return "uid=" + p.name + "," + baseDN }

func (d *directory) hire(p *person) error {
	return d.add(dnOf(p), "objectClass", "inetOrgPerson", "cn", p.name, "sn", p.name, "mail", p.email, "userPassword", p.password, "employeeType", "staff")
}

// set adds a value to an attribute, or deletes it.
func (d *directory) set(dn, attribute, value string, present bool) error {
	change := ldap.NewModifyRequest(dn, nil)
	if present {
		change.Add(attribute, []string{value})
	} else {
		change.Delete(attribute, []string{value})
	}
	return d.conn.Modify(change)
}

// checkDirectory stands for the periodic check.
func (q *sequence) checkDirectory() {
	testwait.Poll(sequenceTB{q.t, q.fatalf}, "the check of the directory", func() error {
		result, err := q.operator.ConfirmLeavers(q.ctx, "ldap")
		if err == nil && !strings.HasPrefix(result.Message, "Confirmed. Everybody") {
			return fmt.Errorf("it is not complete: %s", result.Message)
		}
		return err
	})
}

// returnToDirectory ends a suspension, which must have ended all that the person held.
func (q *sequence) returnToDirectory(p *person) {
	q.checkDirectory()
	p.end(everything)
	q.must(nil, q.directory.set(dnOf(p), "employeeType", "staff", true))
	p.left = false
	if flip(q.rt, "the periodic check finds them") {
		q.checkDirectory()
		p.unsettled = false
	}
}

func (q *sequence) changeDirectoryPassword(p *person) {
	if p.origin != fromDirectory || p.left || q.directoryOff {
		return
	}

	q.replacePassword(p, func(next string) error {
		_, err := q.directory.conn.PasswordModify(ldap.NewPasswordModifyRequest(dnOf(p), "", next))
		return err
	})

	q.checkDirectory()
	p.end(everything)
	p.unsettled = false
	q.useSomething(p)
}

// resetBystander uses a reset link at once. People of the directory get none, so chance alone seldom tries a valid one.
func (q *sequence) resetBystander(*person) {
	bystander := q.people[1]
	q.requestReset(bystander)
	for _, link := range bystander.having(ofKind(resetLink)) {
		q.use(bystander, link)
	}
}
