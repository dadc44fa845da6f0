package authority

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/teststate"
)

// ship is a cluster with automatic HTTPS.
type ship struct {
	keys vault.Keys
	url  string
	now  time.Time
}

func newShip(t *testing.T) *ship {
	t.Helper()
	keys := vault.Keys{State: teststate.New(t).Replica(), Sealer: secret.NewSealer(secret.NewClusterSecret())}
	return &ship{keys, "https://Auth.Ship.example", time.Date(2030, 6, 1, 0, 0, 0, 0, time.UTC)}
}

func (c *ship) node(host string) *Service {
	return &Service{
		Keys:       c.keys,
		Now:        func() iam.Time { return iam.TimeOf(c.now) },
		Base:       &tls.Config{MinVersion: tls.VersionTLS12},
		Advertised: host,
		Settings:   func() iam.Settings { return iam.Settings{URL: c.url} },
		Bound:      boundTo(Addresses{LDAPS: "[::]:636"}),
		HTTPS:      "[::]:443",
	}
}

type connectedTo struct {
	net.Conn
	ip net.IP
}

func (c connectedTo) LocalAddr() net.Addr { return &net.TCPAddr{IP: c.ip, Port: 443} }

func httpsLeaf(t *testing.T, s *Service, host string) *x509.Certificate {
	t.Helper()
	hello := &tls.ClientHelloInfo{ServerName: host}
	if ip := net.ParseIP(host); ip != nil {
		hello = &tls.ClientHelloInfo{Conn: connectedTo{ip: ip}}
	}

	c, err := s.HTTPSCertificate(hello)
	if err != nil {
		t.Fatal(err)
	}
	return c.Leaf
}

func TestHTTPSAuthority(t *testing.T) {
	need.FullRun(t, "creates many RSA keys")

	c := newShip(t)
	a := c.node("10.0.0.7")
	first := rootOf(t, a)
	wifi := leafOf(t, a.EAP())

	c.url = "https://bücher.example."
	for _, row := range []struct {
		node, host    string
		withFirstRoot bool
	}{
		{"10.0.0.7", "auth.ship.example", true},
		{"10.0.0.7", "xn--bcher-kva.example", false},
		{"10.0.0.7", "127.0.0.1", true},
		{"10.0.0.7", "10.0.0.7", true},
		{"10.0.0.8", "auth.ship.example", true},
		{"10.0.0.8", "10.0.0.8", false},
		{"10.9.0.1", "auth.ship.example", true},
		{"10.9.0.1", "10.9.0.1", false},
		{"203.0.113.5", "203.0.113.5", false},
		{"fd00::7", "fd00::7", false},
		{"dev", "dev", false},
		{"b.auth.ship.example", "b.auth.ship.example", true},
	} {
		n := c.node(row.node)
		root := rootOf(t, n)
		leaf := httpsLeaf(t, n, row.host)
		if err := verify(leaf, root, row.host, c.now); err != nil {
			t.Errorf("%+v: %v", row, err)
		}
		if err := verify(leaf, first, row.host, c.now); (err == nil) != row.withFirstRoot {
			t.Errorf("%+v, with the first root: %v", row, err)
		}
	}
	if err := verify(leafOf(t, a.TLS()), first, "auth.ship.example", c.now); err != nil || !leafOf(t, a.EAP()).Equal(wifi) {
		t.Errorf("new names disturb LDAP or Wi-Fi clients: %v", err)
	}

	// Not even the authority's key can vouch for other names.
	keys := a.opened[forHTTPS].Load()
	for _, host := range []string{"bank.example", "ship.example", "xauth.ship.example", "go.dev", "10.0.0.1", "10.0.0.6", "fd00::8", "203.0.113.6", "2001:db8::1", "::2"} {
		forged, err := keys.sign(serverTemplate([]string{host}, first.NotBefore, first.NotAfter), keys.serverKey)
		if err != nil {
			t.Fatal(err)
		}
		if verify(forged.Leaf, keys.certificate, host, c.now) == nil || httpsLeaf(t, a, host).VerifyHostname(host) == nil {
			t.Errorf("the authority vouches for %s", host)
		}
	}

	for _, year := range []struct{ node, browser int }{{1970, 2026}, {2029, 2030}, {2031, 2030}, {2055, 2055}, {2030, 2030}} {
		c.now = time.Date(year.node, 6, 1, 0, 0, 0, 0, time.UTC)
		for _, root := range []*x509.Certificate{first, rootOf(t, a)} {
			leaf := httpsLeaf(t, a, "auth.ship.example")
			err := verify(leaf, root, "auth.ship.example", c.now.AddDate(year.browser-year.node, 0, 0))
			if err != nil || leaf.NotAfter.Sub(leaf.NotBefore) > 825*24*time.Hour || root.PermittedDNSDomainsCritical {
				t.Errorf("%+v: %v", year, err)
			}
		}
	}

	for i := range maxPermitted {
		a.Hosts = append(a.Hosts, fmt.Sprintf("host%d.example", i))
	}
	if err := a.Maintain(t.Context()); iam.CodeOf(err) != iam.Conflict {
		t.Errorf("too many names: %v", err)
	}
}

func TestFirstRootWorksAtTheSharedAddressOfALaterNode(t *testing.T) {
	need.FullRun(t, "creates many RSA keys")

	before := machineNames
	t.Cleanup(func() { machineNames = before })
	machineNames = func() []string { return []string{"10.0.0.8", "10.0.0.10"} }

	for _, public := range []string{"10.0.0.10", "auth.ship.example"} {
		c := newShip(t)
		c.url = "https://" + public
		first, later := rootOf(t, c.node("10.0.0.7")), c.node("10.0.0.8")
		current := rootOf(t, later)

		if err := verify(httpsLeaf(t, later, "10.0.0.10"), first, public, c.now); err != nil {
			t.Errorf("%s without SNI: %v", public, err)
		}
		if err := verify(httpsLeaf(t, later, "10.0.0.8"), current, "10.0.0.8", c.now); err != nil {
			t.Error(err)
		}
	}
}

func TestChangingAddressesNeverFillTheRoot(t *testing.T) {
	root := new(x509.Certificate)
	for i := range 2 * maxPermitted {
		address := fmt.Sprintf("10.0.0.%d", i)
		if err := permit(root, append([]string{address}, alwaysPermitted...)); err != nil || !permits(root, address) || !permits(root, "::1") {
			t.Fatalf("%s: %v, %v", address, permitted(root), err)
		}
	}
}

func TestDevicesKeepTheirAuthority(t *testing.T) {
	need.FullRun(t, "creates many RSA keys")

	c := newShip(t)
	before, after := c.node("10.0.0.7"), c.node("10.0.0.7")
	before.HTTPS = ""
	root, ldap, wifi := rootOf(t, before), leafOf(t, before.TLS()), leafOf(t, before.EAP())
	https, err := after.HTTPSTrust(t.Context())
	if err != nil || https.Root.Equal(root) {
		t.Fatalf("browsers get no authority of their own: %v", err)
	}

	if !rootOf(t, after).Equal(root) || !leafOf(t, after.TLS()).Equal(ldap) || !leafOf(t, after.EAP()).Equal(wifi) {
		t.Error("automatic HTTPS changed a certificate that devices trust")
	}
	if err := after.Replace(t.Context(), fsm.Origin{Actor: iam.ActorSystem}); err != nil {
		t.Fatal(err)
	}
	if rootOf(t, after).Equal(root) || verify(httpsLeaf(t, after, "localhost"), https.Root, "localhost", c.now) == nil {
		t.Error("an authority outlived its replacement")
	}
}
