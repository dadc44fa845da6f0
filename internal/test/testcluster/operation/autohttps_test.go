//go:build system

package operation_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/certfile"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/authority"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func trustOnly(root, serverName string) *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: serverName, MinVersion: tls.VersionTLS12}
	config.RootCAs.AppendCertsFromPEM([]byte(root))
	return config
}

func handshake(address string, config *tls.Config) error {
	conn, err := tls.Dial("tcp", address, config)
	if err != nil {
		return err
	}
	return conn.Close()
}

func doctorFinds(t *testing.T, n *testcluster.Node, code string) bool {
	t.Helper()
	report, err := n.Operator().Doctor(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(report.Findings, func(f api.Finding) bool { return f.Code == code })
}

func TestAutomaticHTTPS(t *testing.T) {
	testcluster.InParallel(t)
	const name, newName = "auth.ship.example", "auth.port.example"
	auto := func(c *node.Config) {
		c.TLS.Auto, c.Settings.URL, c.Protocols.LDAPS = true, "https://"+name, "127.0.0.1:0"
	}
	c := testcluster.StartWith(t, 3, auto)
	first := c.Leader()
	root := first.AuthorityPEM()
	reach := func(address, root, name string) {
		t.Helper()
		testwait.Poll(t, fmt.Sprintf("%s is not trusted as %s", address, name), func() error { return handshake(address, trustOnly(root, name)) })
	}
	for _, n := range c.Nodes {
		reach(n.Config().HTTP, root, name)
		reach(n.Config().HTTP, root, "127.0.0.1")
		reach(n.Protocols().LDAPS, root, name)
	}
	shown, err := first.Operator().Listeners(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	web := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: trustOnly(root, name)}}
	for path, want := range map[string]string{hosted.PathCertificate: shown.HTTPSCAFingerprint, hosted.PathCertificateFile: root} {
		answer, err := web.Get("https://" + first.Config().HTTP + path)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		if err != nil || want == "" || !strings.Contains(string(body), want) {
			t.Errorf("%s lacks %q: %s, %v", path, want, answer.Status, err)
		}
	}

	for host, want := range map[string]bool{newName: true, name + ":8443": false} {
		preview, err := first.Operator().PreviewSettings(t.Context(), map[string]*string{"KEYSTONE_PUBLIC_URL": new("https://" + host)})
		if err != nil || slices.ContainsFunc(preview.Effects, func(e api.SettingEffect) bool { return e.Code == "https_root" }) != want {
			t.Errorf("a move to %s: %v, %v", host, preview.Effects, err)
		}
	}
	if _, err := first.Operator().ChangeSettings(t.Context(), map[string]*string{"KEYSTONE_INTERNAL_URLS": new("https://" + newName)}); err != nil {
		t.Fatal(err)
	}
	reach(c.Followers()[0].Config().HTTP, first.AuthorityPEM(), newName)
	if !doctorFinds(t, first, "https_root_changed") || doctorFinds(t, first, "https_name_not_covered") {
		t.Error("the doctor is wrong about the new name")
	}

	renewal := issueAppCertificate(t, c.Followers()[0], "wiki.ship.example")
	file, _ := testcluster.TakeBackup(t, first)
	for _, n := range c.Nodes {
		n.Stop()
	}
	first.Start() // without a majority
	reach(first.Config().HTTP, root, name)
	first.Stop()

	same, _ := testcluster.RestoreBackup(t, 1, file, false, func(config *node.Config) {
		auto(config)
		config.Secret = first.Config().Secret
	})
	reach(same.Nodes[0].Config().HTTP, root, name)
	if _, err := same.Nodes[0].Operator().RenewAppCertificate(t.Context(), renewal); err != nil {
		t.Errorf("a renewal after a restore: %v", err)
	}
	other, _ := testcluster.RestoreBackup(t, 1, file, true, auto)
	reach(other.Nodes[0].Config().HTTP, other.Nodes[0].AuthorityPEM(), name)
	const orphaned = "app_certificates_of_replaced_root"
	if doctorFinds(t, same.Nodes[0], orphaned) || !doctorFinds(t, other.Nodes[0], orphaned) {
		t.Error("the doctor is wrong about the application's certificate")
	}
}

// A machine that joins may generate the root's keys sooner than the machine on which init got --domain and --shared-address.
func TestRootHasTheNamesThatAnotherNodeWasGiven(t *testing.T) {
	testcluster.InParallel(t)
	const domain, sharedAddress = "ship.example", "127.0.0.10"
	c := testcluster.Prepare(t, 2, func(c *node.Config) {
		c.TLS.Auto = true
		c.Settings.URL = "https://auth.port.example"
	})
	c.Nodes[0].Configure(func(c *node.Config) {
		c.TLS.Domain = domain
		c.SharedAddress = func() *api.SharedAddress { return &api.SharedAddress{Address: sharedAddress} }
		c.RSAKeys = func(int) (*rsa.PrivateKey, error) { return nil, errors.New("the other node is to be first") }
	})
	c.Start()

	creator := c.Nodes[1]
	checkRoot := func(which string) {
		t.Helper()
		chain, err := certfile.Parse([]byte(creator.AuthorityPEM()))
		if err != nil {
			t.Fatal(err)
		}
		names := authority.Trust{Root: chain[0]}.Permitted()
		if !slices.Contains(names, domain) || !slices.Contains(names, sharedAddress) {
			t.Errorf("the %s root covers only %v", which, names)
		}
	}
	checkRoot("first")

	if _, err := creator.Operator().ReplaceAuthority(t.Context()); err != nil {
		t.Fatal(err)
	}
	checkRoot("second")
}

func issueAppCertificate(t *testing.T, n *testcluster.Node, names ...string) api.AppCertificateRenewal {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	request, err := authority.RenewalRequest(key, names)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Operator().AddAppDomain(t.Context(), api.AppDomainRequest{Domain: "ship.example"}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Operator().IssueAppCertificate(t.Context(), api.AppCertificateRequest{Names: names, CSR: request}); err != nil {
		t.Fatal(err)
	}
	return api.AppCertificateRenewal{CSR: request, Force: true}
}
