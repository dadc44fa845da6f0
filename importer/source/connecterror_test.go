//go:build clusters

package source_test

import (
	"crypto/tls"
	"encoding/pem"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/test/testimport"
)

// tlsPort answers PostgreSQL's request for TLS and shakes hands. Without a configuration it declines.
func tlsPort(t *testing.T, config *tls.Config) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			io.CopyN(io.Discard, conn, 8)
			if config == nil {
				conn.Write([]byte("N"))
			} else {
				conn.Write([]byte("S"))
				tls.Server(conn, config).Handshake()
			}

			io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()

	_, port, _ := net.SplitHostPort(l.Addr().String())
	return port
}

func TestCertificateErrorsAreNamed(t *testing.T) {
	web := httptest.NewTLSServer(nil) // for its certificate, which names 127.0.0.1
	web.Close()
	root := filepath.Join(t.TempDir(), "root.pem")
	if err := os.WriteFile(root, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}

	port := tlsPort(t, &tls.Config{Certificates: web.TLS.Certificates})
	mutual := tlsPort(t, &tls.Config{
		Certificates: web.TLS.Certificates,
		ClientAuth:   tls.RequireAnyClientCert,
		MaxVersion:   tls.VersionTLS12,
	})
	for _, c := range [][4]string{
		{"127.0.0.1", port, "verify-full", "unknown authority"},
		{"127.0.0.1", port, "verify-ca", "unknown authority"},
		{"localhost", port, "verify-ca", "for another host name"},
		{"localhost", port, "verify-full&sslrootcert=" + root, "for another host name"},
		{"127.0.0.1", port, "verify-full&sslrootcert=" + root + ".missing", "root.pem.missing"},
		{"127.0.0.1", mutual, "require", "client certificate"},
		{"127.0.0.1", tlsPort(t, nil), "require", "does not offer TLS"},
	} {
		url := "postgres://app@" + c[0] + ":" + c[1] + "/app?sslmode=" + c[2]
		_, err := importer.Open(t.Context(), url, mapping.Mapping{})
		testimport.WantError(t, err, c[3])

		if strings.Contains(err.Error(), "sslmode=") {
			t.Errorf("the error advises another check: %v", err)
		}

		_, err = schema.MigrateUp(t.Context(), url)
		testimport.WantError(t, err, c[3])
	}
}
