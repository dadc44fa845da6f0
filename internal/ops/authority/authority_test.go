package authority

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func boundTo(a Addresses) func() Addresses { return func() Addresses { return a } }

func leafOf(t *testing.T, config *tls.Config) *x509.Certificate {
	t.Helper()
	c, err := config.GetCertificate(new(tls.ClientHelloInfo))
	if err != nil {
		t.Fatal(err)
	}

	leaf, err := x509.ParseCertificate(c.Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	return leaf
}

func rootOf(t *testing.T, s *Service) *x509.Certificate {
	t.Helper()
	trust, err := s.Trust(t.Context())
	if err != nil || trust.Root == nil {
		t.Fatalf("no authority: %v", err)
	}
	return trust.Root
}

func verify(leaf, root *x509.Certificate, name string, at time.Time) error {
	roots := x509.NewCertPool()
	roots.AddCert(root)
	_, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: name, CurrentTime: at})
	return err
}

func TestClusterAuthority(t *testing.T) {
	need.FullRun(t, "creates many RSA keys")

	state, sealer := teststate.New(t), secret.NewSealer(secret.NewClusterSecret())
	now := state.Now().Std()
	newNode := func(ldaps string) *Service {
		return &Service{
			Keys:     vault.Keys{State: state.Replica(), Sealer: sealer},
			Now:      func() iam.Time { return iam.TimeOf(now) },
			Base:     &tls.Config{MinVersion: tls.VersionTLS12},
			Settings: func() iam.Settings { return iam.Settings{URL: "https://auth.example.com"} },
			Bound:    boundTo(Addresses{LDAPS: ldaps}),
		}
	}
	if trust, err := newNode("").Trust(t.Context()); err != nil || trust.Root != nil {
		t.Fatalf("a node without listeners created an authority: %v", err)
	}
	a, b := newNode("192.0.2.1:636"), newNode("[::]:636")
	root := rootOf(t, a)
	for _, name := range []string{"192.0.2.1", "auth.example.com", "localhost"} {
		if err := verify(leafOf(t, a.TLS()), root, name, now); err != nil {
			t.Error(err)
		}
	}
	if first, second := a.Reachable().LDAPS, b.Reachable().LDAPS; first != "192.0.2.1:636" || second != "auth.example.com:636" {
		t.Errorf("clients are sent to %s and %s", first, second)
	}

	// A phone that has only the first certificate works for 29 years, across renewals, and if a clock goes back.
	for _, days := range []int{-400, 400, 729, 2, 16 * 365, 11 * 365} {
		now = now.AddDate(0, 0, days)
		if err := a.Maintain(t.Context()); err != nil {
			t.Fatal(err)
		}
		leaf := leafOf(t, a.EAP())
		if err := verify(leaf, root, ServerName, now); err != nil {
			t.Errorf("at %v: %v", now, err)
		}
		if !bytes.Equal(leaf.Raw, leafOf(t, b.EAP()).Raw) {
			t.Errorf("at %v the nodes show phones different certificates", now)
		}
		if leaf.NotAfter.Sub(leaf.NotBefore) > 825*24*time.Hour || leaf.Subject.CommonName != leaf.DNSNames[0] || leaf.IsCA || leaf.ExtKeyUsage[0] != x509.ExtKeyUsageServerAuth {
			t.Errorf("phones would refuse the certificate of %v", now)
		}
	}
	if renewed := rootOf(t, b); renewed.NotAfter.Before(now.AddDate(renewYearsAhead, 0, 0)) {
		t.Errorf("the authority ends at %v, and was not renewed", renewed.NotAfter)
	}

	// A restore under another cluster secret replaces the data key.
	var old iam.DataKey
	if err := state.Store.View(func(r *store.Reader) error {
		old, _ = r.DataKey(iam.DataKeyAuthority)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	state.Must(t, &fsm.PutDataKey{Key: secret.NewDataKey(iam.DataKeyAuthority, sealer), Was: old.Sealed})
	restored := newNode("192.0.2.1:636")
	leaf := leafOf(t, restored.EAP())
	if err := verify(leaf, rootOf(t, restored), ServerName, now); err != nil || verify(leaf, root, ServerName, now) == nil {
		t.Errorf("a lost authority was not replaced: %v", err)
	}
}

type fixedCertificate struct{ c *tls.Certificate }

func (f fixedCertificate) GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	return f.c, nil
}
func (f fixedCertificate) Current() *tls.Certificate { return f.c }

func TestNodeWithItsOwnCertificate(t *testing.T) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}

	sign := func(template, parent *x509.Certificate) *x509.Certificate {
		der, err := x509.CreateCertificate(rand.Reader, template, parent, public, private)
		if err != nil {
			t.Fatal(err)
		}
		c, _ := x509.ParseCertificate(der)
		return c
	}

	template := &x509.Certificate{Subject: pkix.Name{CommonName: "Example CA"}, IsCA: true, BasicConstraintsValid: true}
	root := sign(template, template)
	leaf := sign(&x509.Certificate{DNSNames: []string{"*.example.com", "id.example.org"}}, root)
	own := &tls.Certificate{Certificate: [][]byte{leaf.Raw, root.Raw}, Leaf: leaf}
	s := &Service{
		Own:      fixedCertificate{own},
		Base:     &tls.Config{MinVersion: tls.VersionTLS12},
		Settings: func() iam.Settings { return iam.Settings{} },
		Bound:    boundTo(Addresses{LDAPS: "192.0.2.1:636", RADIUS: "192.0.2.1:1812"}),
	}

	trust, err := s.Trust(t.Context())
	if err != nil || !trust.Root.Equal(root) || trust.OfCluster || trust.ServerName != "example.com" || !leafOf(t, s.EAP()).Equal(leaf) || !leafOf(t, s.TLS()).Equal(leaf) {
		t.Errorf("the node does not use its own certificate: %+v, %v", trust, err)
	}

	if at := s.Reachable(); at != (Addresses{LDAPS: "id.example.org:636", RADIUS: "192.0.2.1:1812"}) {
		t.Errorf("clients are sent to %+v", at)
	}

	own.Certificate = own.Certificate[:1]
	if trust, err := s.Trust(t.Context()); err != nil || trust.Root != nil {
		t.Errorf("a server certificate is offered as an authority: %v", err)
	}
}
