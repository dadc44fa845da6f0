//go:build clusters

package setup

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/ops/certs"
)

func TestJoinLineInheritsTheAPI(t *testing.T) {
	auto, own := certs.Config{Auto: true}, certs.Config{CertFile: "/c", KeyFile: "/k"}
	for _, c := range []struct {
		http         string
		tls          certs.Config
		shared, want string
	}{
		{":443", auto, "10.0.0.10/24", " --tls auto --shared-address 10.0.0.10/24"},
		{":8443", auto, "", " --http :8443 --tls auto"},
		{"127.0.0.1:8000", auto, "", " --http 127.0.0.1:8000 --tls auto"},
		{":443", own, "10.0.0.10/24", " --tls-cert /c --tls-key /k --shared-address 10.0.0.10/24"},
		{"10.0.0.7:443", own, "", " --http :443 --tls-cert /c --tls-key /k"},
		{"127.0.0.1:8000", certs.Config{}, "", ""},
	} {
		if got := apiFlags("10.0.0.7:7400", c.http, c.tls, false, c.shared); got != c.want {
			t.Errorf("%s: %q, want %q", c.http, got, c.want)
		}
	}
}

// TestJoinLine: no process gets the secret as an argument, and it is kept out of the history.
func TestJoinLine(t *testing.T) {
	s, next := secret.NewClusterSecret(), secret.NewClusterSecret()
	line := joinLine([]secret.ClusterSecret{s, next}, []string{"[fd00::2]:7400", "10.0.0.8:7400"}, " --http :8000")
	if want := " echo " + s.Reveal() + "," + next.Reveal() + " | keystone init --join '[fd00::2]:7400,10.0.0.8:7400' --http :8000"; line != want {
		t.Errorf("the line is %q", line)
	}

	_, after, _ := strings.Cut(line, "| keystone")
	if strings.Contains(after, "kss_") {
		t.Error("the secret is among the arguments")
	}
}
