//go:build clusters

package sites_test

import (
	"context"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	companyDN       = "dc=example,dc=org"
	managerDN       = "cn=keystone," + companyDN
	managerPassword = "search-Account-9"
	sailorsDN       = "cn=sailors," + companyDN

	companyConfig = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
TLSCertificateFile %[1]s/tls.crt
TLSCertificateKeyFile %[1]s/tls.key
database mdb
suffix "` + companyDN + `"
rootdn "` + managerDN + `"
rootpw ` + managerPassword + `
directory %[1]s
dbnosync
%[2]s
`
	// datesPasswords makes OpenLDAP keep pwdChangedTime.
	datesPasswords = "overlay ppolicy"
)

// company is an OpenLDAP server that admits its staff.
type company struct {
	t       *testing.T
	address string
	roots   *x509.CertPool
	conn    *ldap.Conn
	stop    func()
}

func noError(t *testing.T, err error) {
	t.Helper()
	must(0, err)(t)
}

func startCompany(t *testing.T, overlay string) *company {
	t.Helper()
	program, ca, dir := need.Program(t, "slapd"), testca.New(t), t.TempDir()
	ca.Issue(dir, 400*day)
	config := filepath.Join(dir, "slapd.conf")
	noError(t, os.WriteFile(config, fmt.Appendf(nil, companyConfig, dir, overlay), 0o600))
	c := &company{t: t, address: "ldap://" + testcluster.FreeAddress(t), roots: ca.Pool}
	ctx, cancel := context.WithCancel(t.Context())
	server := exec.CommandContext(ctx, program, "-d", "0", "-f", config, "-h", c.address)
	c.stop = sync.OnceFunc(func() {
		cancel()
		_ = server.Wait() // it was killed
	})

	noError(t, server.Start())
	t.Cleanup(c.stop)
	testwait.Poll(t, "slapd does not answer", func() (err error) {
		c.conn, err = ldap.DialURL(c.address)
		return err
	})

	t.Cleanup(func() { _ = c.conn.Close() })
	noError(t, c.conn.Bind(managerDN, managerPassword))
	c.add(companyDN, "objectClass", "domain")
	c.add(sailorsDN, "objectClass", "groupOfNames", "member", managerDN)
	return c
}

// add makes an entry of names and values.
func (c *company) add(dn string, attributes ...string) {
	c.t.Helper()
	entry := ldap.NewAddRequest(dn, nil)
	for i := 0; i < len(attributes); i += 2 {
		entry.Attribute(attributes[i], attributes[i+1:i+2])
	}
	noError(c.t, c.conn.Add(entry))
}

func personDN(name string) string { return "uid=" + name + "," + companyDN }

func (c *company) set(name, attribute, value string) {
	c.t.Helper()
	change := ldap.NewModifyRequest(personDN(name), nil)
	change.Replace(attribute, []string{value})
	noError(c.t, c.conn.Modify(change))
}

// changePassword waits for the next second first, because pwdChangedTime is no finer.
func (c *company) changePassword(name, password string) {
	c.t.Helper()
	began := time.Now().Unix()
	testwait.Until(c.t, "the clock stands still", func() bool { return time.Now().Add(-50*time.Millisecond).Unix() > began })
	c.set(name, "userPassword", password)
}

func (c *company) dismiss(name string) {
	c.t.Helper()
	noError(c.t, c.conn.Del(ldap.NewDelRequest(personDN(name), nil)))
}

// startFleet starts a center whose people come from the directory, which it checks at this interval.
func (c *company) startFleet(every time.Duration, change ...func(*node.Config)) fleet {
	c.t.Helper()
	t := c.t
	f := fleet{startPlace(t, "center", centerURL, 1, func(n *node.Config) {
		n.Outbound.Roots, n.DirectoryEvery, n.Settings.Lockout.Attempts = c.roots, every, 0
		for _, apply := range change {
			apply(n)
		}
	})}

	must(f.admin().CreateGroup(t.Context(), api.GroupSpec{Name: api.To("crew")}))(t)
	must(f.admin().CreateClient(t.Context(), api.CreateClientRequest{ClientID: "log", Name: "Log"}))(t)
	must(f.admin().CreateProvider(t.Context(), api.ProviderRequest{
		Kind:   "ldap",
		Issuer: c.address,
		ProviderSettings: api.ProviderSettings{
			ClientID:       api.To(managerDN),
			ClientSecret:   api.To(managerPassword),
			SignUp:         api.To(true),
			BaseDN:         api.To(companyDN),
			UserFilter:     api.To("(employeeType=staff)"),
			CachePasswords: api.To(true),
		},
	}))(t)
	return f
}

// employ gives somebody an entry, and through a first sign-in an account. They are left without a session.
func (c *company) employ(f fleet, name string) {
	c.t.Helper()
	c.add(personDN(name), "objectClass", "inetOrgPerson", "uid", name, "cn", name, "sn", name, "mail", name+"@example.org", "employeeType", "staff")
	c.set(name, "userPassword", testcluster.Password) // without password aging, ppolicy dates only a password that is changed
	f.signInAndOut(name, testcluster.Password)
}

func (p *place) signInAndOut(name, password string) {
	p.t.Helper()
	noError(p.t, p.node().Client().WithToken(must(p.signInWith(name, password))(p.t).AccessToken).SignOut(p.t.Context()))
}

func (f fleet) setCrew(name string, aboard bool) {
	f.t.Helper()
	change := api.MembersRequest{Remove: []string{name}}
	if aboard {
		change = api.MembersRequest{Add: []string{name}}
	}
	must(f.admin().ChangeMembers(f.t.Context(), "crew", change))(f.t)
}

// notReady returns why somebody could not sign in at a site, or "".
func (f fleet) notReady(s *place, name string) string {
	f.t.Helper()
	for _, p := range must(f.admin().SiteReadiness(f.t.Context(), s.name, ""))(f.t).People {
		if p.Username == name {
			return p.Reason
		}
	}
	return ""
}

func (f fleet) wantReadiness(s *place, name, reason string) {
	f.t.Helper()
	if got := f.notReady(s, name); got != reason {
		f.t.Errorf("the readiness report says %q about %s, want %q", got, name, reason)
	}
}

// TestDirectoryLeavers: somebody without a session leaves the directory, and the next feed disables them.
func TestDirectoryLeavers(t *testing.T) {
	t.Parallel()
	c := startCompany(t, datesPasswords)
	f := c.startFleet(200 * time.Millisecond)
	byFile, linked := f.startSite("ship7", 1), f.startSite("ship8", 1)
	for _, name := range []string{"deleted", "filtered", "stays"} {
		c.employ(f, name)
		f.setCrew(name, true)
		f.signInAndOut(name, testcluster.Password)
	}
	f.carry(byFile)
	f.carry(linked)
	f.connect(linked, new(wire))
	tokens := must(byFile.signIn("deleted"))(t)

	c.dismiss("deleted")
	c.set("filtered", "employeeType", "former")
	if file := must(f.admin().SiteFeed(t.Context(), "ship7"))(t); file.Suspended != 2 {
		t.Errorf("the feed file counts %d suspended people", file.Suspended)
	}
	f.carry(byFile)
	for _, name := range []string{"deleted", "filtered"} {
		refused(t, second(byFile.signIn(name)), "invalid_grant")
		f.wantReadiness(byFile, name, api.NotReadyLeftDirectory)
	}
	if byFile.active(tokens.AccessToken) || byFile.user("deleted").IsActive {
		t.Error("a leaver still has access")
	}

	testwait.Until(t, "the linked site keeps a leaver", func() bool { return !linked.user("filtered").IsActive && !linked.user("deleted").IsActive })
	c.set("filtered", "employeeType", "staff") // only the periodic check can tell the linked site
	testwait.Until(t, "the linked site does not follow the directory", func() bool { return linked.user("filtered").IsActive && !linked.user("deleted").IsActive })
	must(linked.signIn("filtered"))(t)

	c.stop()
	f.carry(byFile)
	must(byFile.signIn("stays"))(t)
}

// TestDirectoryPasswordAtSea follows one password from the first sign-in ashore to the theft of the ship.
func TestDirectoryPasswordAtSea(t *testing.T) {
	t.Parallel()
	const next, own = "Back-ashore-77!", "Only-at-sea-41!"
	c, ctx := startCompany(t, datesPasswords), t.Context()
	f := c.startFleet(day)
	s := f.startSite("ship7", 1)
	c.employ(f, "lena")
	if must(f.admin().UserSites(ctx, "lena"))(t).PasswordSetAt != nil {
		t.Error("the password of somebody whom no site selects is cached")
	}
	f.setCrew("lena", true)
	f.carry(s)
	f.wantReadiness(s, "lena", api.NotReadyNeedsDirectorySignIn)
	refused(t, second(s.signIn("lena")), "invalid_grant")

	f.signInAndOut("lena", testcluster.Password)
	f.wantReadiness(s, "lena", api.NotReadyNeedsFeed)
	f.carry(s)
	f.wantReadiness(s, "lena", "")
	tokens := must(s.signIn("lena"))(t)
	f.signInAndOut("lena", testcluster.Password)
	c.set("lena", "description", "cook")
	if f.carry(s); !s.active(tokens.AccessToken) {
		t.Error("a sign-in ashore, or a change of her entry, signs her out at sea")
	}

	must(s.node().Client().WithToken(tokens.AccessToken).ChangePassword(ctx, testcluster.Password, own))(t)
	c.changePassword("lena", next)
	f.carry(s)
	for _, password := range []string{testcluster.Password, own, next} {
		refused(t, second(s.signInWith("lena", password)), "invalid_grant")
	}
	f.signInAndOut("lena", next)
	f.carry(s)
	must(s.signInWith("lena", next))(t)

	must(f.admin().PatchProvider(ctx, "ldap", api.ProviderSettings{CachePasswords: api.To(false)}))(t)
	f.carry(s)
	refused(t, second(s.signInWith("lena", next)), "invalid_grant")
	f.wantReadiness(s, "lena", api.NotReadyPasswordNotCached)
	must(f.admin().PatchProvider(ctx, "ldap", api.ProviderSettings{CachePasswords: api.To(true)}))(t)
	f.signInAndOut("lena", next)
	f.carry(s)

	c.stop()
	if _, err := f.signInWith("lena", next); err == nil {
		t.Error("the cached password works at the center")
	}
	must(f.admin().RetireSite(ctx, "ship7"))(t)
	exposed := must(f.admin().ResetExposed(ctx, "ship7", ""))(t).People
	if len(exposed) != 1 || exposed[0].NeedsReset || exposed[0].Directory != "ldap" || must(f.admin().UserSites(ctx, "lena"))(t).PasswordSetAt != nil {
		t.Errorf("after the theft: %+v", exposed)
	}
}

// TestDirectoryThatDatesNoPasswords: any change of the entry may have been one of the password.
func TestDirectoryThatDatesNoPasswords(t *testing.T) {
	t.Parallel()
	c := startCompany(t, "")
	f := c.startFleet(day)
	s := f.startSite("ship7", 1)
	c.employ(f, "lena")
	f.setCrew("lena", true)
	f.signInAndOut("lena", testcluster.Password)
	f.carry(s)
	must(s.signIn("lena"))(t)
	c.set("lena", "userPassword", "Back-ashore-77!")
	f.carry(s)
	refused(t, second(s.signIn("lena")), "invalid_grant")
	f.wantReadiness(s, "lena", api.NotReadyNeedsDirectorySignIn)
	f.signInAndOut("lena", "Back-ashore-77!")
	f.carry(s)
	must(s.signInWith("lena", "Back-ashore-77!"))(t)
}
