//go:build clusters

package operator

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
)

// runAgainst runs a command with --url as a script would, and returns its standard error.
func runAgainst(t *testing.T, node http.HandlerFunc, use func(context.Context, *client.Client) error) (string, error) {
	t.Helper()
	server := httptest.NewServer(node)
	defer server.Close()
	t.Setenv(cli.TokenVariable, "token")

	var stderr strings.Builder
	cmd := Command(&cobra.Command{RunE: func(cmd *cobra.Command, _ []string) error { return Run(cmd, use) }})
	cmd.SetArgs([]string{"--url", server.URL})
	cmd.SetOut(io.Discard)
	cmd.SetErr(&stderr)
	err := cmd.ExecuteContext(t.Context())
	return stderr.String(), err
}

func TestReadsWaitForTheRateLimit(t *testing.T) {
	for _, tc := range []struct {
		retryAfter      string
		optional, waits bool
	}{
		{retryAfter: "1", waits: true},
		{retryAfter: "1", optional: true},
		{retryAfter: "3600"},
		{retryAfter: ""},
	} {
		var requests atomic.Int32
		node := func(w http.ResponseWriter, _ *http.Request) {
			if requests.Add(1) == 1 {
				w.Header().Set("Retry-After", tc.retryAfter)
				w.WriteHeader(http.StatusTooManyRequests)
			}
			_, _ = io.WriteString(w, "{}")
		}

		stderr, err := runAgainst(t, node, func(ctx context.Context, c *client.Client) error {
			if tc.optional {
				ctx = WithoutPause(ctx)
			}
			_, err := c.Provider(ctx, "google")
			return err
		})
		if (err == nil) != tc.waits || strings.Contains(stderr, "Waiting") != tc.waits {
			t.Errorf("%+v: error %v, output %q", tc, err, stderr)
		}
	}
}

func TestScriptsAreWarnedBeforeLimitingOrganizations(t *testing.T) {
	const limited = `{"organizations":["example.org"]}`
	var settings api.ProviderSettings
	var file api.ApplyRequest
	for text, into := range map[string]any{limited: &settings, `{"providers":[` + limited + `]}`: &file.Configuration} {
		if err := json.Unmarshal([]byte(text), into); err != nil {
			t.Fatal(err)
		}
	}

	for name, change := range map[string]func(context.Context, *client.Client) error{
		"update": func(ctx context.Context, c *client.Client) error {
			_, err := c.PatchProvider(ctx, "google", settings)
			return err
		},
		"apply": func(ctx context.Context, c *client.Client) error {
			_, err := c.Apply(ctx, file)
			return err
		},
	} {
		for status, want := range map[int]string{http.StatusOK: "Warning: Keys end.\n", http.StatusTooManyRequests: ""} {
			stderr, err := runAgainst(t, previewingNode(status, "Keys end."), change)
			if err != nil || stderr != want {
				t.Errorf("%s, after a preview with status %d: error %v, output %q", name, status, err, stderr)
			}
		}
	}
}

// previewingNode has no sites, and answers full previews with the status and the warning.
func previewingNode(status int, warning string) http.HandlerFunc {
	loss := api.AccessLoss{Warnings: []string{warning}}
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var answer any = struct{}{}
		switch {
		case strings.Contains(string(body), `"dry_run":true`):
			w.WriteHeader(status)
			answer = api.Applied{Loss: &loss}
		case strings.HasSuffix(r.URL.Path, "/preview") && !strings.Contains(string(body), `"sites_only":true`):
			w.WriteHeader(status)
			answer = loss
		}

		_ = json.NewEncoder(w).Encode(answer)
	}
}
