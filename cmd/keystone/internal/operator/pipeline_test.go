//go:build clusters

package operator

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
)

func TestPipelineSignsIn(t *testing.T) {
	// Each token works for one request, so the second request needs a new one.
	var issued, used atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.FormValue("client_id") == "ci" && r.FormValue("client_secret") == "hunter2":
			fmt.Fprintf(w, `{"access_token":"%d","expires_in":900}`, issued.Add(1))
		case r.Header.Get("Authorization") == fmt.Sprint("Bearer ", issued.Load()) && used.Swap(issued.Load()) < issued.Load():
			fmt.Fprint(w, "{}")
		default:
			http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
		}
	}))
	defer server.Close()

	file := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(file, []byte("hunter2\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, tc := range []struct{ token, id, file, want string }{
		{"", "ci", file, "<nil>"},
		{"", "other", file, "can't sign in with KEYSTONE_TOKEN_CLIENT"},
		{"", "ci", "", "only one of"},
		{"", "", file, "only one of"},
		{"", "ci", "hunter2", "must be the path"},
		{"token", "ci", file, "can't be combined"},
	} {
		t.Setenv(cli.TokenVariable, tc.token)
		t.Setenv(cli.TokenClientVariable, tc.id)
		t.Setenv(cli.TokenSecretFileVariable, tc.file)

		cmd := Command(&cobra.Command{})
		cmd.SetContext(t.Context())
		c, until, err := ClientWithExpiry(cmd, server.URL, "")
		for i := 0; i < 2 && err == nil; i++ {
			_, err = c.Cluster(t.Context())
		}

		if got := fmt.Sprint(err); !strings.Contains(got, tc.want) || strings.Contains(got, "hunter2") || !until.IsZero() {
			t.Errorf("%+v: %s, until %v", tc, got, until)
		}
	}
}
