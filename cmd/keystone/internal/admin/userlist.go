package admin

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

func userListCommand() *cobra.Command {
	var q client.UserQuery
	var state string
	var all bool
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "list",
		Short: "List users, newest first",
		Example: `  keystone user list --search ada
  keystone user list --role admin --sort username,asc --json
  keystone user list --state locked --all
  keystone user list --state no-second-factor`,
		Args: cobra.NoArgs,
	}))

	f := cmd.Flags()
	f.StringVar(&q.Search, "search", "", "only users whose name or email address contains these words, in any order and with or without accents")
	f.StringVar(&q.Role, "role", "", "only users with this role")
	f.StringVar(&q.Group, "group", "", "only members of this group, or of groups inside it")
	f.StringVar(&q.Organization, "organization", "", "only accounts of this organization")
	f.StringVar(&state, "state", "", "only users in this state: "+userStates)
	f.StringVar(&q.Sort, "sort", "", "sort order, as FIELD,asc or FIELD,desc. FIELD is name, username, email, created_at or last_login")
	f.BoolVar(&all, "all", false, "list all users instead of the first hundred")
	f.Bool("csv", false, "print all matching users as CSV, for spreadsheets")
	cmd.MarkFlagsMutuallyExclusive("csv", "json")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := readState(&q, state); err != nil {
			return err
		}
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error { return listUsers(ctx, cmd, c, q, all) })
	}
	return cmd
}

const userStates = `"active", "disabled", "locked", "verified", "unverified", "invited", "outsider", ` +
	`"robot", "person", "no-access", "suspended", "no-password" or "no-second-factor"`

func readState(q *client.UserQuery, state string) error {
	yes, no := true, false
	switch state {
	case "":
	case "disabled":
		q.Active = &no
	case "active", "has-access":
		q.HasAccess = &yes
	case "no-access":
		q.HasAccess = &no
	case "suspended":
		q.Suspended = &yes
	case "locked":
		q.Locked = &yes
	case "verified", "confirmed":
		q.Verified = &yes
	case "unverified", "unconfirmed":
		q.Verified = &no
	case "invited":
		q.Invited = &yes
	case "outsider":
		q.Outsider = &yes
	case "robot":
		q.Robot = &yes
	case "person":
		q.Robot = &no
	case "no-password":
		q.HasPassword = &no
	case "no-second-factor":
		q.HasSecondFactor = &no
	default:
		return cli.BadValue("state", "must be "+userStates)
	}
	return nil
}

// errOutsidersUnknown is for a node that has ignored the filter. A script might disable everybody in its list.
var errOutsidersUnknown = errors.New("can't list outsiders, because the node runs a release before 0.11.0. " +
	"Upgrade the node, or ask an upgraded one")

// userPrinter keeps only what it needs of each user, because the list can be very long. It prints nothing before the
// list is complete, so that no script acts on half of it.
type userPrinter interface {
	add(api.User) error
	print(cmd *cobra.Command, page api.Page) error
}

func listUsers(ctx context.Context, cmd *cobra.Command, c *client.Client, q client.UserQuery, all bool) error {
	asCSV, _ := cmd.Flags().GetBool("csv")
	asJSON, _ := cmd.Flags().GetBool("json")
	q.PerPage, q.WithoutActions = 100, !asJSON

	var printer userPrinter = new(userTable)
	if asCSV {
		printer = new(userCSV)
	} else if asJSON {
		printer = new(userJSON)
	}

	page, count, err := readUsers(ctx, cmd, c, q, all || asCSV, printer.add)
	if err == nil && count == 0 {
		err = checkFilterNames(ctx, c, q)
	}
	if err != nil {
		return err
	}

	if err := printer.print(cmd, page); err != nil {
		return err
	}

	if n := page.Total - count; n > 0 && page.NextCursor != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "and %d more. To list all users, add --all.\n", n)
	}
	return nil
}

// checkFilterNames refuses a role, group or organization that does not exist. For such a name the API lists nobody,
// as the FastAPI service did, so a typing error would look like an answer.
func checkFilterNames(ctx context.Context, c *client.Client, q client.UserQuery) error {
	switch {
	case isUnknown(ctx, q.Role, c.Role):
		return cli.BadValue("role", "must name an existing role")
	case isUnknown(ctx, q.Group, c.Group):
		return cli.BadValue("group", "must name an existing group")
	case isUnknown(ctx, q.Organization, c.Organization):
		return cli.BadValue("organization", "must name an existing organization")
	}
	return nil
}

// isUnknown is false for an empty name, and if the caller may not look the name up.
func isUnknown[T any](ctx context.Context, name string, lookUp func(context.Context, string) (T, error)) bool {
	if name == "" {
		return false
	}

	_, err := lookUp(ctx, name)
	refusal, isRefused := errors.AsType[*client.Error](err)
	return isRefused && refusal.Status == http.StatusNotFound
}

// readUsers calls add with each user of the first page, or of all pages. It returns the first page's numbers with the
// last page's cursor.
func readUsers(
	ctx context.Context, cmd *cobra.Command, c *client.Client, q client.UserQuery, all bool, add func(api.User) error,
) (page api.Page, count int, err error) {
	progress := cli.NewProgress(cmd.ErrOrStderr())
	for {
		list, err := c.Users(ctx, q)
		progress.End()

		if err != nil {
			return page, count, err
		}

		for _, u := range list.Users {
			if q.Outsider != nil && !u.IsOutsider {
				return page, count, errOutsidersUnknown
			}
			if q.Robot != nil && *q.Robot && !u.IsRobot { // the node has ignored the filter
				return page, count, errors.New("can't list robots, because the node runs a release before 0.13.0")
			}
			if q.Organization != "" && !u.IsOutsider {
				return page, count, errOrganizationsUnknown
			}
			if err := add(u); err != nil {
				return page, count, err
			}
		}

		if q.Cursor == "" {
			page = list.Page
		}

		count += len(list.Users)
		page.NextCursor = list.NextCursor
		if !all || list.NextCursor == nil {
			return page, count, nil
		}

		q.Cursor = *list.NextCursor
		progress.Report("Read %d of %d users.", count, page.Total)
	}
}

type userTable struct{ rows []table.Row }

func (t *userTable) add(u api.User) error {
	created := u.CreatedAt.Format("2006-01-02 15:04")
	t.rows = append(t.rows, table.Row{u.Username, u.Email, userState(u), strings.Join(u.Roles, " "), created, u.ID})
	return nil
}

func (t *userTable) print(cmd *cobra.Command, _ api.Page) error {
	header := table.Row{"username", "e-mail", "state", "roles", cli.Optional("created"), cli.Optional("id")}
	cli.Table(cmd.OutOrStdout(), header, t.rows)
	return nil
}

// userJSON prints one api.Users. It keeps the users compressed, because most of their text is the same.
type userJSON struct {
	packed bytes.Buffer
	packer *gzip.Writer // nil before the first user
}

func (j *userJSON) add(u api.User) error {
	text, err := json.Marshal(u)
	if err != nil {
		return err
	}

	if j.packer == nil {
		j.packer, _ = gzip.NewWriterLevel(&j.packed, gzip.BestSpeed) // the level is valid
	} else {
		text = append([]byte(","), text...)
	}

	_, err = j.packer.Write(text)
	return err
}

func (j *userJSON) print(cmd *cobra.Command, page api.Page) error {
	frame, err := json.Marshal(api.Users{Users: []api.User{}, Page: page})
	if err != nil {
		return err
	}

	var users io.Reader = new(bytes.Buffer)
	if j.packer != nil {
		if err := j.packer.Close(); err != nil {
			return err
		}
		if users, err = gzip.NewReader(&j.packed); err != nil {
			return err
		}
	}

	inList := bytes.IndexByte(frame, '[') + 1
	before, after := bytes.NewReader(frame[:inList]), bytes.NewReader(append(frame[inList:], '\n'))
	_, err = io.Copy(cmd.OutOrStdout(), io.MultiReader(before, users, after))
	return err
}
