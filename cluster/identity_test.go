//go:build clusters

package cluster

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
)

func TestNodesKnowEachOtherInAnyYear(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	id, err := newIdentity("a", "cluster", "", secret.NewClusterSecret(), nil, &members{})
	check(err)
	stranger, err := newIdentity("b", "cluster", "", secret.NewClusterSecret(), nil, &members{})
	check(err)
	own, err := id.current()
	check(err)
	leaf, err := x509.ParseCertificate(own.Certificate[0])
	check(err)

	for _, clock := range []time.Time{time.Unix(0, 0), time.Now().AddDate(0, 0, -400), time.Now().AddDate(0, 0, 400)} {
		_, err := leaf.Verify(x509.VerifyOptions{Roots: id.trusted, CurrentTime: clock})
		check(err)
		template := *leaf
		template.NotBefore, template.NotAfter = clock.Add(-time.Hour), clock.Add(24*time.Hour)
		der, err := x509.CreateCertificate(rand.Reader, &template, id.authority.certificate, leaf.PublicKey, id.authority.key)
		check(err)
		dated, err := x509.ParseCertificate(der)
		check(err)
		state := tls.ConnectionState{PeerCertificates: []*x509.Certificate{dated}}
		_, err = id.identify(state)
		check(err)

		if _, err := stranger.identify(state); !errors.Is(err, errForeignSecret) {
			t.Errorf("with another secret: %v", err)
		}
	}
}
