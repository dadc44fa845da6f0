//go:build clusters

package cluster

import (
	"crypto/x509"
	"net/url"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
)

// FuzzRecoveryNotice checks that only a notice about this cluster, signed with its secret, names a successor.
func FuzzRecoveryNotice(f *testing.F) {
	own := secret.NewClusterSecret()
	a, err := newAuthority(own.CAKey())
	if err != nil {
		f.Fatal(err)
	}

	successor := func(notices ...string) string {
		leaf := &x509.Certificate{URIs: []*url.URL{{RawQuery: url.Values{"notice": notices}.Encode()}}}
		return findSuccessor(leaf, "old", []*x509.Certificate{a.certificate})
	}

	genuine := signNotice(own, "old", "new")
	f.Add("old..")
	f.Add(signNotice(secret.NewClusterSecret(), "old", "forged"))
	f.Add(signNotice(own, "older", "old"))
	f.Add(strings.Replace(genuine, "new", "altered", 1))
	f.Fuzz(func(t *testing.T, notice string) {
		if got := successor(notice, genuine); got != "new" {
			t.Errorf("with the notice %q, the successor is %q", notice, got)
		}
	})
}
