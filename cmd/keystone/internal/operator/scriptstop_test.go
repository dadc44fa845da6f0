//go:build clusters

package operator

import (
	"context"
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

func TestScriptStopsIfItsPreviewFails(t *testing.T) {
	t.Setenv(cli.TokenVariable, "token")
	apply := func(ctx context.Context, c *client.Client) error {
		_, err := c.Apply(ctx, api.ApplyRequest{})
		return err
	}
	update := func(isActive bool) func(context.Context, *client.Client) error {
		return func(ctx context.Context, c *client.Client) error {
			_, err := c.PatchClient(ctx, "shop", api.PatchClientRequest{IsActive: api.To(&isActive)})
			return err
		}
	}

	for name, c := range map[string]struct {
		change  func(context.Context, *client.Client) error
		status  int
		preview string
		flag    string
		isSent  bool
	}{
		"a harmless file":      {apply, 200, `{"access_loss":{}}`, "--yes=false", true},
		"a failed dry run":     {apply, 500, `{}`, "--yes=false", false},
		"a refused dry run":    {apply, 422, `{}`, "--yes=false", false},
		"a partial dry run":    {apply, 200, `{"access_loss":{"partial":true}}`, "--yes=false", false},
		"a confirmed file":     {apply, 500, `{}`, "--yes", true},
		"a failed preview":     {update(true), 500, `{}`, "--yes=false", false},
		"no right to preview":  {update(true), 403, `{}`, "--yes=false", true},
		"only suspended keys":  {update(true), 200, `{"people":2,"api_keys":2,"suspended_api_keys":2}`, "--yes=false", true},
		"paused keys":          {update(true), 200, `{"robots":2,"paused_robot_keys":2}`, "--yes=false", true},
		"keys of one person":   {update(true), 200, `{"people":1,"api_keys":5}`, "--yes=false", false},
		"a revocation goes on": {update(false), 500, `{}`, "--yes=false", true},
	} {
		var isSent atomic.Bool
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if strings.Contains(string(body), `"dry_run":true`) || strings.HasSuffix(r.URL.Path, "/preview") {
				w.WriteHeader(c.status)
				_, _ = io.WriteString(w, c.preview)
				return
			}

			isSent.CompareAndSwap(false, r.Method != http.MethodGet)
			_, _ = io.WriteString(w, "{}")
		}))

		run := func(cmd *cobra.Command, _ []string) error { return Run(cmd, c.change) }
		cmd := ChangesRules(Command(&cobra.Command{RunE: run}))
		cmd.SetArgs([]string{"--url", server.URL, c.flag})
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		err := cmd.ExecuteContext(t.Context())
		server.Close()

		if isSent.Load() != c.isSent || (err == nil) != c.isSent {
			t.Errorf("%s: sent %t, error %v", name, isSent.Load(), err)
		}
	}
}
