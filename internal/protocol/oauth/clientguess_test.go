package oauth_test

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

func TestWhichCredentialsAreNoGuess(t *testing.T) {
	generated := secret.NewClientSecret()
	digest := func(text string) []byte {
		sum := secret.DigestOf(text)
		return sum[:]
	}
	for what, c := range map[string]struct {
		client    iam.Client
		presented string
		want      bool
	}{
		"generated":           {iam.Client{SecretDigest: digest(generated)}, generated, true},
		"in its grace period": {iam.Client{PreviousDigest: digest(generated), PreviousUntil: 2}, generated, true},
		"outdated":            {iam.Client{PreviousDigest: digest(generated), PreviousUntil: 1}, generated, false},
		"too short":           {iam.Client{SecretDigest: digest("ksc_short")}, "ksc_short", false},
		"imported":            {iam.Client{SecretHash: "$2b$"}, generated, false},
		"a public client":     {iam.Client{Type: iam.Public}, "", true},
	} {
		if got := (oauth.ClientAuth{Secret: c.presented, At: 1}).IsNoGuess(&c.client); got != c.want {
			t.Errorf("%s: %v", what, got)
		}
	}
}
