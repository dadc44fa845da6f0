package operator

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/client"
)

// warningTimeout keeps a slow preview from using up the time for the change.
const warningTimeout = 10 * time.Second

// previewOrganizationWarnings returns the warnings about a request that limits a provider to certain organizations,
// gives it domains, or gives it to an organization. It drops the rest of the preview, so that scripts get no question.
func previewOrganizationWarnings(ctx context.Context, c *client.Client, method, path string, body []byte) []string {
	sets := func(field string) bool { return bytes.Contains(body, []byte(field)) }
	givesProvider := strings.HasPrefix(path, "/api/v1/admin/organizations") && sets(`"provider":"`)
	if !sets(`"organizations":["`) && !sets(`"domains":["`) && !givesProvider {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, warningTimeout)
	defer cancel()

	loss, _ := previewAtSites(ctx, c, method, path, body, true) // a failed preview must not hold back the change
	return loss.Warnings
}

// shownWarning is the context key that marks a warning as printed.
type shownWarning string

func warnBeforeChange(cmd *cobra.Command, warnings []string) {
	for _, warning := range UnshownWarnings(cmd, warnings) {
		fmt.Fprintln(cmd.ErrOrStderr(), "Warning: "+warning)
		cmd.SetContext(context.WithValue(cmd.Context(), shownWarning(warning), true))
	}
}

// UnshownWarnings leaves out the warnings that the command has printed before its change.
func UnshownWarnings(cmd *cobra.Command, warnings []string) []string {
	return slices.DeleteFunc(slices.Clone(warnings), func(warning string) bool {
		return cmd.Context().Value(shownWarning(warning)) != nil
	})
}
