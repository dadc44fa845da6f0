package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
	losses "github.com/keystone-auth/keystone/internal/manage/loss"
)

// Before a change takes access away at a site, or keys or device passwords from several people, the command shows
// that loss. The review looks at requests and not at commands, so that a new command cannot forget it.

// withSiteReview runs a command, and shows what sites would lose before it changes anything. At a terminal, it then
// aborts the command, asks, and runs the command again, because its reads may be outdated by then.
// Scripts continue without a question, unless reasonToStop says otherwise.
func withSiteReview(ctx context.Context, cmd *cobra.Command, c *client.Client, use func(context.Context, *client.Client) error) error {
	yes, _ := cmd.Flags().GetBool("yes")
	question := ""
	err := use(ctx, c.WithReview(func(ctx context.Context, method, path string, body []byte) error {
		deletesProvider := method == http.MethodDelete && strings.HasPrefix(path, "/api/v1/admin/providers/")
		evenWithoutSites := cli.AtTerminal(cmd) && (deletesProvider || signInRule.Match(body))
		if !evenWithoutSites {
			warnBeforeChange(cmd, previewOrganizationWarnings(ctx, c, method, path, body))
		}

		loss, failure := previewAtSites(ctx, c, method, path, body, evenWithoutSites)
		warning := printReview(cmd, path, loss)
		if yes {
			return nil
		}

		reason, err := reasonToStop(ctx, cmd, c, reviewed{path: path, body: body, loss: loss, failure: failure})
		if !cli.CanAsk(cmd) {
			warning = ""
		}
		if question = cmp.Or(warning, reason); question != "" {
			return errors.New("nothing was done")
		}
		return err
	}))
	if question == "" {
		return err
	}
	if err := cli.Confirm(cmd, question); err != nil {
		return err
	}
	return use(ctx, c)
}

// printReview shows a loss before the change. It returns what a person should confirm, or "".
func printReview(cmd *cobra.Command, path string, loss api.AccessLoss) (question string) {
	w := cmd.ErrOrStderr()
	if cli.AtTerminal(cmd) {
		printEndedCredentials(w, loss)
	}
	if isApply(path) { // the callers that a file cuts off are often not in it
		for _, sentence := range losses.Describe(api.AccessLoss{Clients: loss.Clients}, false) {
			fmt.Fprintln(w, sentence)
		}
	}

	warnBeforeChange(cmd, loss.Warnings)
	return printLastingLoss(w, loss)
}

// printLastingLoss prints the losses that undoing the change may not repair. It returns what to confirm, or "" if there are none.
func printLastingLoss(w io.Writer, loss api.AccessLoss) (question string) {
	if loss.PausedRobotKeys > 0 {
		fmt.Fprintf(w, "This change pauses %s, until you undo it.\n", losses.PausedKeys(loss))
	}
	if loss.PausedRobotKeys > 1 {
		question = "the change pauses these keys"
	}

	if loss.People+loss.Robots > 1 {
		printRevokedKeys(w, "API key", loss.APIKeys, loss.SuspendedAPIKeys)
		printRevokedKeys(w, "device password", loss.DevicePasswords, loss.SuspendedDevicePasswords)
		if loss.APIKeys+loss.DevicePasswords > 0 {
			question = "the change ends these credentials"
		}
	}
	if PrintSiteLoss(w, loss) {
		question = "the change applies to this cluster immediately. Each remote site removes the access listed above when it gets its next data update from this cluster"
	}
	return question
}

var reviewedPath = regexp.MustCompile(`^/api/v1/admin/(settings|(?:client|group|organization|provider|role|scope|user)s/([^/?]+))(/members|/roles)?(?:\?.*)?$`)

// userFieldsAtSites are those of a user's fields that decide which sites get the user.
var userFieldsAtSites = []string{"is_superuser", "is_outsider", "organization", "roles", "groups"}

// reviewedCreations has the kind of resource for each path at which a new resource can affect existing accounts.
var reviewedCreations = map[string]string{
	"/api/v1/admin/organizations": "organization",
	"/api/v1/admin/providers":     "provider",
}

// previewOfRequest returns the preview that corresponds to a request, if there is one.
func previewOfRequest(method, path string, body []byte) (r api.AccessPreviewRequest, known bool, err error) {
	if kind, creates := reviewedCreations[path]; creates && method == http.MethodPost {
		r = api.AccessPreviewRequest{Kind: kind, Create: true}
		err = json.Unmarshal(body, &r.Change)
		return r, true, err
	}

	parts := reviewedPath.FindStringSubmatch(path)
	if parts == nil {
		return r, false, nil
	}

	r = api.AccessPreviewRequest{Kind: "settings", Delete: method == http.MethodDelete}
	if kind, _, named := strings.Cut(parts[1], "s/"); named {
		r.Kind = kind
	}
	if parts[3] == "/members" {
		r.Kind = "members"
	}
	if r.Name, err = url.PathUnescape(parts[2]); err == nil && !r.Delete {
		err = json.Unmarshal(body, &r.Change)
		delete(r.Change, "reason") // it changes no access
	}
	return r, true, err
}

func previewAtSites(ctx context.Context, c *client.Client, method, path string, body []byte, evenWithoutSites bool) (none api.AccessLoss, err error) {
	if isApply(path) {
		if r, isReal := readApply(body); isReal {
			return previewApply(ctx, c, r)
		}
		return none, nil
	}

	r, known, err := previewOfRequest(method, path, body)
	if r.Kind == "user" {
		maps.DeleteFunc(r.Change, func(field string, _ any) bool { return !slices.Contains(userFieldsAtSites, field) })
	}
	if err != nil || !known || (!r.Delete && len(r.Change) == 0) {
		return none, err
	}

	r.SitesOnly = !evenWithoutSites
	if cli.LacksScope(ctx, iam.ScopeReadUsers) { // such a token learns only which keys a change of rules would end
		mayChangeRules := slices.ContainsFunc(losses.ScopesThatCountKeys, func(scope string) bool {
			return !cli.LacksScope(ctx, scope)
		})
		if !mayChangeRules || r.Kind == "user" || r.Kind == "members" {
			return none, nil
		}
		r.SitesOnly = true
	}
	return c.PreviewAccess(ctx, r)
}

func isApply(path string) bool { return strings.HasPrefix(path, "/api/v1/admin/configuration") }

// readApply returns false for a dry run, which needs no review.
func readApply(body []byte) (r api.ApplyRequest, isReal bool) {
	err := json.Unmarshal(body, &r)
	return r, err == nil && !r.DryRun
}

func previewApply(ctx context.Context, c *client.Client, r api.ApplyRequest) (api.AccessLoss, error) {
	r.DryRun = true
	planned, err := c.Apply(ctx, r)
	return *cmp.Or(planned.Loss, new(api.AccessLoss)), err
}

// PrintSiteLoss says what sites would lose, and returns whether that is anything.
func PrintSiteLoss(w io.Writer, loss api.AccessLoss) bool {
	if len(loss.Sites)+len(loss.SiteRights)+len(loss.SiteLosses) == 0 {
		return false
	}

	fmt.Fprintln(w, "This change removes access at remote sites, which get their users and applications from this cluster:")
	atSites := api.AccessLoss{Sites: loss.Sites, SiteRights: loss.SiteRights, SiteLosses: loss.SiteLosses}
	atSites.Partial = loss.Partial
	for _, sentence := range losses.Describe(atSites, false) {
		fmt.Fprintln(w, "    "+sentence)
	}
	return true
}
