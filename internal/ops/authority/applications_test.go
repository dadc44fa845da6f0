package authority

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/certfile"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/store"
)

const wiki = "wiki.ship.example"

var (
	everything = iam.Permissions{All: true}
	byOperator = fsm.Origin{Actor: iam.ActorOperator}
)

func must[V any](value V, err error) V {
	if err != nil {
		panic(err)
	}
	return value
}

func newKey() crypto.Signer { return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

func wantRefusal(t *testing.T, what string, err error, words string) {
	t.Helper()
	var refusal *iam.Error
	if !errors.As(err, &refusal) || !strings.Contains(fmt.Sprint(refusal.Message, refusal.Fields), words) {
		t.Errorf("%s: got %#v, want %q", what, err, words)
	}
}

func issueTo(t *testing.T, s *Service, key crypto.Signer, names ...string) (api.IssuedAppCertificate, error) {
	return s.Issue(t.Context(), everything, byOperator, api.AppCertificateRequest{
		Names: names,
		CSR:   must(SigningRequest(key, nil)),
	})
}

func renewWith(t *testing.T, s *Service, key crypto.Signer, names ...string) (api.IssuedAppCertificate, error) {
	return s.Renew(t.Context(), fsm.Origin{}, api.AppCertificateRenewal{CSR: must(RenewalRequest(key, names))})
}

func (c *ship) verifyChain(text string, root *x509.Certificate, name string, usages ...x509.ExtKeyUsage) error {
	options := x509.VerifyOptions{
		Roots:         x509.NewCertPool(),
		Intermediates: x509.NewCertPool(),
		DNSName:       name,
		CurrentTime:   c.now,
		KeyUsages:     usages,
	}

	options.Roots.AddCert(root)
	options.Intermediates.AppendCertsFromPEM([]byte(text))
	_, err := must(certfile.Parse([]byte(text)))[0].Verify(options)
	return err
}

func TestAppCertificates(t *testing.T) {
	c := newShip(t)
	s := c.node("a.ship.example")
	s.RootNames = func(context.Context) RootNames {
		return RootNames{FirstDomain: "ship.example", SharedAddress: "10.0.0.10"}
	}

	root := rootOf(t, s)
	if err := verify(httpsLeaf(t, s, "10.0.0.10"), root, "10.0.0.10", c.now); err != nil {
		t.Errorf("the shared address: %v", err)
	}
	if !rootOf(t, c.node("b.ship.example")).Equal(root) {
		t.Error("a node in the domain changed the root")
	}

	for _, name := range []string{wiki, "ship.example"} {
		if httpsLeaf(t, s, name).VerifyHostname(name) == nil {
			t.Errorf("a node poses as %s", name)
		}
	}

	t.Run("bad names", func(t *testing.T) { refusesBadNames(t, s) })
	t.Run("bad requests", func(t *testing.T) { refusesBadRequests(t, s) })
	t.Run("appliance", func(t *testing.T) { servesAppliance(t, s) })
	t.Run("renewal", func(t *testing.T) { renewsOnlyOwnNames(t, c, s) })
	t.Run("a node takes a name", func(t *testing.T) { losesContestedName(t, c, s) })
}

func refusesBadNames(t *testing.T, s *Service) {
	must(s.Keys.State.Store.Update(func(tx *store.Tx) error {
		settings, _ := tx.Settings()
		settings.URL = s.Settings().URL
		tx.PutSettings(settings)
		tx.PutCenter(iam.Center{
			Link:    "https://link.ship.example",
			Applied: iam.FeedHead{CenterURL: "https://hq.ship.example", PasskeyDomain: "id.ship.example"},
		})
		return nil
	}))

	for words, names := range map[string][]string{
		"wildcard":           {"*.ship.example", "w*.ship.example"},
		"IP addresses":       {"10.0.0.10", "::1"},
		"must be host names": {"", "https://" + wiki, wiki + ":443", "../" + wiki, "a_b.ship.example", "a..ship.example", "auth\x00.ship.example", strings.Repeat("a", 64) + ".ship.example"},
		"outside":            {"bank.example", "xship.example", "ship.example.com", "wiki"},
		"a name of Keystone": {"auth.ship.example", "AUTH.ship.example.", "ａuth。ship.example", "a.ship.example", "b.ship.example", "localhost"},
		"passkeys":           {"x.auth.ship.example", "x.id.ship.example"},
		"main cluster":       {"hq.ship.example", "link.ship.example"},
		"Wi-Fi":              {ServerName, "x." + ServerName, ServerName + ".ship.example"},
	} {
		for _, name := range names {
			_, err := issueTo(t, s, newKey(), wiki, name)
			wantRefusal(t, name, err, words)
		}
	}
}

func refusesBadRequests(t *testing.T, s *Service) {
	asking := func(r x509.CertificateRequest) string { return must(signRequest(newKey(), &r)) }
	good := asking(x509.CertificateRequest{})
	damaged, _ := pem.Decode([]byte(good))
	damaged.Bytes[len(damaged.Bytes)-1]++

	for words, requests := range map[string][]string{
		"one certificate signing request": {"", "text", good[:100], good + good, encodePEM(rootOf(t, s).Raw)},
		"at most":                         {good + strings.Repeat(" ", MaxRequestBytes)},
		"signature":                       {encodeRequest(damaged.Bytes)},
		"browsers accept":                 {must(SigningRequest(must(rsa.GenerateKey(rand.Reader, 1024)), nil))},
		"did not list":                    {asking(x509.CertificateRequest{DNSNames: []string{wiki, "auth.ship.example"}})},
		"only for host names":             {asking(x509.CertificateRequest{IPAddresses: []net.IP{net.IPv6loopback}})},
		"only server certificates":        {asking(x509.CertificateRequest{ExtraExtensions: []pkix.Extension{{Id: oidBasicConstraints, Value: []byte{0x30, 3, 1, 1, 0xff}}}})},
	} {
		for _, request := range requests {
			_, err := s.Issue(t.Context(), everything, byOperator, api.AppCertificateRequest{
				Names: []string{wiki},
				CSR:   request,
			})
			wantRefusal(t, words, err, words)
		}
	}

	request := api.AppCertificateRequest{
		Names: []string{"nas.ship.example"},
		CSR:   asking(x509.CertificateRequest{Subject: pkix.Name{CommonName: ServerName}}),
	}

	limited := iam.Permissions{Scopes: []string{iam.ScopeAdminKeys, iam.ScopeAdminCluster}}
	_, err := s.Issue(t.Context(), limited, byOperator, request)
	wantRefusal(t, "a limited administrator's certificate", err, "all administrative")
	_, err = s.AddDomain(t.Context(), limited, byOperator, api.AppDomainRequest{Domain: "port.example"})
	wantRefusal(t, "a limited administrator's domain", err, "all administrative")
	issued := must(s.Issue(t.Context(), everything, byOperator, request))
	if subject := must(certfile.Parse([]byte(issued.ChainPEM)))[0].Subject.String(); subject != "CN=nas.ship.example" {
		t.Errorf("the request chose the subject %s", subject)
	}
}

func servesAppliance(t *testing.T, s *Service) {
	names := []string{"printer.ship.example"}
	request := must(SigningRequest(newKey(), []string{names[0], "printer"}))
	for _, lineEnd := range []string{"\r\n    ", " ", ""} {
		saved := strings.ReplaceAll(request, "\n", lineEnd)
		issued := must(s.Issue(t.Context(), everything, byOperator, api.AppCertificateRequest{Names: names, CSR: saved}))
		if got := must(certfile.Parse([]byte(issued.ChainPEM)))[0].DNSNames; !slices.Equal(got, names) {
			t.Errorf("the certificate is for %v", got)
		}
	}

	must(s.Keys.State.Store.Update(func(tx *store.Tx) error {
		for _, c := range tx.AppCertificates() {
			c.IssuerLockedDown = c.Names[0] == names[0]
			tx.PutAppCertificate(c)
		}
		return nil
	}))

	_, err := s.Issue(t.Context(), everything, byOperator, api.AppCertificateRequest{
		Names:   names,
		CSR:     request,
		Replace: true,
	})

	wantRefusal(t, "the key of a locked-down issuer", err, "new key")
}

func TestWideningAgainAfterARestoreKeepsTheRoot(t *testing.T) {
	c := newShip(t)
	s := c.node("10.0.0.7")
	rootOf(t, s)
	backup := s.opened[forHTTPS].Load().row
	domain := api.AppDomainRequest{Domain: "ship.example"}
	must(s.AddDomain(t.Context(), everything, byOperator, domain))
	installed := rootOf(t, s)
	must(s.Keys.State.Store.Update(func(tx *store.Tx) error {
		tx.PutAuthority(backup)
		return nil
	}))

	s = c.node("10.0.0.7")
	must(s.AddDomain(t.Context(), everything, byOperator, domain))

	if err := c.verifyChain(must(issueTo(t, s, newKey(), wiki)).ChainPEM, installed, wiki); err != nil {
		t.Error(err)
	}
}

func renewsOnlyOwnNames(t *testing.T, c *ship, s *Service) {
	key, root := newKey(), rootOf(t, s)
	first := must(issueTo(t, s, key, wiki))
	if c.verifyChain(first.ChainPEM, root, ServerName) == nil || c.verifyChain(first.ChainPEM, root, wiki, x509.ExtKeyUsageClientAuth) == nil {
		t.Error("the certificate passes for Keystone or for a client")
	}
	if must(renewWith(t, s, key, wiki)).ChainPEM != first.ChainPEM {
		t.Error("renewed before it was due")
	}
	for _, days := range []int{250, 500, -700} { // due, expired, and dated ahead
		c.now = c.now.AddDate(0, 0, days)
		renewed := must(renewWith(t, s, key, wiki))
		if err := c.verifyChain(renewed.ChainPEM, root, wiki); err != nil || !renewed.Certificate.ExpiresAt.Equal(c.now.Add(appLifetime)) {
			t.Errorf("after %d days: %+v, %v", days, renewed.Certificate, err)
		}
	}
	for _, names := range [][]string{nil, {"nas.ship.example"}, {wiki, "nas.ship.example"}, {"new.ship.example"}, {"auth.ship.example"}} {
		_, err := renewWith(t, s, key, names...)
		wantRefusal(t, fmt.Sprint(names), err, "renews no certificate")
	}
	_, err := s.Renew(t.Context(), fsm.Origin{}, api.AppCertificateRenewal{CSR: must(SigningRequest(key, []string{wiki}))})
	wantRefusal(t, "an ordinary request", err, "common name")

	next := newKey()
	_, err = issueTo(t, s, next, wiki)
	wantRefusal(t, "a second certificate", err, "--replace")
	must(s.Issue(t.Context(), everything, byOperator, api.AppCertificateRequest{
		Names:   []string{wiki},
		CSR:     must(SigningRequest(next, nil)),
		Replace: true,
	}))
	_, err = renewWith(t, s, key, wiki)
	wantRefusal(t, "a replaced key", err, "renews no certificate")
	must(renewWith(t, s, next, wiki))
	must(s.Retire(t.Context(), byOperator, wiki))
	_, err = renewWith(t, s, next, wiki)
	wantRefusal(t, "a retired certificate", err, "renews no certificate")
}

func losesContestedName(t *testing.T, c *ship, s *Service) {
	const name = "c.ship.example"
	key := newKey()
	must(issueTo(t, s, key, name))
	trustsRoot := func() bool { return RootForOutbound(s.Keys.State.Store, s.Now()) != "" }
	if !trustsRoot() {
		t.Error("nodes can't call applications")
	}

	rootOf(t, c.node(name))
	_, err := renewWith(t, s, key, name)
	wantRefusal(t, "a node's name", err, "a name of Keystone")

	if trustsRoot() {
		t.Error("nodes accept the application as a node")
	}

	must(0, s.Replace(t.Context(), byOperator))
	_, err = renewWith(t, s, key, name)
	wantRefusal(t, "after a replacement", err, "renews no certificate")

	if list := must(s.AppCertificates(t.Context())); !trustsRoot() || list.Certificates[0].State != "root_replaced" {
		t.Errorf("after a replacement: %+v", list)
	}
}

func TestWideningDisturbsNoDevice(t *testing.T) {
	need.FullRun(t, "creates many RSA keys")

	c := newShip(t)
	s := c.node("10.0.0.7")
	rootOf(t, s)
	a := s.opened[forHTTPS].Load()
	released := *a.certificate // as 0.5.0 made it
	released.PermittedDNSDomainsCritical = true
	must(0, s.save(t.Context(), byOperator, a.row, a.key, &released, a.row.ID))
	s.RootNames = func(context.Context) RootNames { return RootNames{FirstDomain: "ignored.example"} }
	roots := []*x509.Certificate{rootOf(t, c.node("b.ship.example"))}
	if !rootOf(t, s).Equal(roots[0]) || (Trust{Root: roots[0]}).FileName() != "keystone-ca.crt" {
		t.Fatal("an upgrade changed the root")
	}
	wifi := must(s.EAP().GetCertificate(nil)).Certificate
	key := newKey()
	_, err := issueTo(t, s, key, wiki)
	wantRefusal(t, "without a domain", err, "add-domain")

	for _, domain := range []string{"ship.example", "port.example"} {
		must(s.AddDomain(t.Context(), everything, byOperator, api.AppDomainRequest{Domain: domain}))
		must(issueTo(t, s, key, "wiki."+domain))
		roots = append(roots, rootOf(t, s))
	}
	_, err = issueTo(t, s, key, "b.ship.example")
	wantRefusal(t, "the name of an absent node", err, "a name of Keystone")
	if !reflect.DeepEqual(must(s.EAP().GetCertificate(nil)).Certificate, wifi) || !must(s.WiFiTrust(t.Context())).Root.Equal(roots[0]) {
		t.Error("Wi-Fi has changed")
	}
	c.now = c.now.AddDate(20, 0, 0)
	for i, root := range append(roots, rootOf(t, c.node("10.0.0.8"))) {
		own := must(s.HTTPSCertificate(&tls.ClientHelloInfo{ServerName: "auth.ship.example"}))
		if err := c.verifyChain(encodePEM(own.Certificate...), root, "auth.ship.example"); err != nil {
			t.Errorf("Keystone with root %d: %v", i, err)
		}
		if err := c.verifyChain(must(renewWith(t, s, key, wiki)).ChainPEM, root, wiki); (err == nil) != (i > 0) {
			t.Errorf("the application with root %d: %v", i, err)
		}
	}
	if trust := must(s.WiFiTrust(t.Context())); !trust.Root.NotAfter.After(roots[0].NotAfter) || verify(trust.Server, trust.Root, ServerName, c.now) != nil {
		t.Error("the root for Wi-Fi was not renewed")
	}
}

func TestParseDomain(t *testing.T) {
	for text, want := range map[string]string{
		"Ship.Example.": "ship.example", "ship.internal": "ship.internal", "ship.home.arpa": "ship.home.arpa", "bücher.co.uk": "xn--bcher-kva.co.uk",
		"": "", "com": "", "co.uk": "", "github.io": "", "kawasaki.jp": "", "lan": "", "home.arpa": "", "*.ship.example": "", ".ship.example": "", "10.0.0.1": "", ServerName: "",
	} {
		if got, err := ParseDomain(text); got != want || (err == nil) == (want == "") {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func FuzzRequestsAndNames(f *testing.F) {
	f.Add(must(SigningRequest(newKey(), []string{wiki})))
	f.Add("Bücher.ship.example.")
	f.Fuzz(func(t *testing.T, text string) {
		if request, err := ExtractRequest([]byte(text)); err == nil && must(ExtractRequest([]byte(request))) != request {
			t.Error("the extracted request is read differently")
		}
		if name, ok := parseHostName(text); ok && strings.ContainsAny(name, "*/:\x00 ") {
			t.Errorf("accepted the name %q", name)
		}
	})
}
