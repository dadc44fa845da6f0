//go:build clusters

package applyfile_test

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/node/applyfile"
)

func TestKeySetKeepsItsNumbers(t *testing.T) {
	file, err := applyfile.Parse("f", []byte("clients: [{client_id: a, workload: {jwks: {keys: [{kid: 7, nbf: 5}], spiffe_sequence: 1}}}]"), secrets)
	if err != nil {
		t.Fatal(err)
	}
	const want = `{"keys":[{"kid":"7","nbf":5}],"spiffe_sequence":1}`
	if got := string(file.Configuration.Clients[0].Workload.Value.JWKS); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
