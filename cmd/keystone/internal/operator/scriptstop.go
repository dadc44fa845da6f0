package operator

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	losses "github.com/keystone-auth/keystone/internal/manage/loss"
)

const stopsScriptAnnotation = "scripts must confirm the loss of API keys and device passwords"

// ChangesRules marks a command that can revoke API keys or device passwords as a side effect, such as by replacing a
// list of groups. A script must then pass --yes. Commands whose purpose is to take access away never wait for a script.
func ChangesRules(cmd *cobra.Command) *cobra.Command {
	if cmd.Flags().Lookup("yes") == nil {
		cmd.Flags().Bool("yes", false, "do not ask for confirmation; scripts need it to revoke keys or device passwords")
	}
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}

	cmd.Annotations[stopsScriptAnnotation] = "true"
	return cmd
}

// reviewed is a request that is about to be sent, with the outcome of its preview.
type reviewed struct {
	path    string
	body    []byte
	loss    api.AccessLoss
	failure error
}

// reasonToStop says why a request needs --yes even in a script, or returns "". The error is the request's own refusal.
func reasonToStop(ctx context.Context, cmd *cobra.Command, c *client.Client, r reviewed) (reason string, _ error) {
	isFile := isApply(r.path)
	if cmd.Annotations[stopsScriptAnnotation] == "" || (!isFile && asksToRevoke(cmd, r.body)) {
		return "", nil
	}

	reason = losses.ReasonToStop(r.loss)
	if file, isReal := readApply(r.body); isFile && isReal && r.failure == nil {
		reason, r.failure = losses.ReasonToStopFile(file, r.loss, func(rest api.ApplyRequest) (api.AccessLoss, error) {
			return previewApply(ctx, c, rest)
		})
	}

	switch status := statusOfRefusal(r.failure); {
	case r.failure == nil:
		return reason, nil
	case status == 0 || losses.ReasonToStop(r.loss) != "":
		return fmt.Sprintf("Keystone could not check whether the change would revoke API keys or device passwords (%v)",
			r.failure), nil
	case isFile && status != http.StatusForbidden: // a second try might pass unchecked, such as when a URL answers again
		return "", r.failure
	}
	return "", nil // the request itself reports what is wrong with it
}

// statusOfRefusal returns 0 unless Keystone has found fault with the request.
func statusOfRefusal(err error) int {
	refusal, _ := errors.AsType[*client.Error](err)
	if refusal == nil || refusal.Status/100 != 4 || refusal.Status == http.StatusTooManyRequests {
		return 0
	}
	return refusal.Status
}

// disabling matches a request that disables a client, a provider or all personal keys.
var disabling = regexp.MustCompile(`"(is_active|enabled)":false|"KEYSTONE_PERSONAL_API_KEYS":"false"`)

// asksToRevoke tells whether a command's purpose is to take access away. A removal excuses no other flag beside it.
func asksToRevoke(cmd *cobra.Command, body []byte) bool {
	var removes, changesMore bool
	cmd.Flags().Visit(func(f *pflag.Flag) {
		isRemoval := strings.HasPrefix(f.Name, "remove-")
		removes = removes || isRemoval
		changesMore = changesMore || (!isRemoval && cli.IsForField(f))
	})
	return (removes && !changesMore) || disabling.Match(body)
}
