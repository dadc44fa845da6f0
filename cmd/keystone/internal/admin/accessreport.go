package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/accessreport"
)

// reportPage is the largest page of a report that the API sends.
const reportPage = 2000

// BackupReader calls read with the state in a backup file, at the time at which the backup was made.
type BackupReader func(file string, read func(access.Moment) error) error

// accessReport is a report on an application, or on a scope, a role or a group.
type accessReport interface {
	fetch(ctx context.Context, cmd *cobra.Command, c *client.Client) error
	export(ctx context.Context, c *client.Client, w io.Writer) error
	read(m access.Moment) error

	// These print what fetch or read has found.
	print(cmd *cobra.Command) error
	printCSV(w io.Writer) error
}

func reportCommand(addReader func(*cobra.Command) BackupReader) *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "report [CLIENT_ID]",
		Short: "List who can use an application, or who has a scope, a role or a group",
		Long: `With a CLIENT_ID, lists who can use that application. With --scope, --role or --group, lists the people, services and API
keys that have this access: through which groups, until when, and when they were last used.

With --backup, the report is for the time at which that backup was made. This needs no running node. The command unpacks
the backup into the folder TMPDIR, where only you can read it, and removes it afterwards.`,
		Example: `  keystone access report gitea
  keystone access report --scope write:trades --csv > traders.csv
  keystone access report --group Finance --backup 2027-03-31.ksb --kit recovery.kit`,
		Args: cobra.MaximumNArgs(1),
	}))

	var q api.HoldersQuery
	f := cmd.Flags()
	f.StringVar(&q.Scope, "scope", "", "list who has this scope, or one that implies it")
	f.StringVar(&q.Role, "role", "", "list who has this role")
	f.StringVar(&q.Group, "group", "", "list who is in this group, or in a group inside it")
	for _, name := range []string{"scope", "role", "group"} {
		cli.SetsField(f, name, name)
	}

	asCSV := f.Bool("csv", false, "print CSV, for spreadsheets")
	file := f.String("backup", "", "read this backup file instead of asking a node, or - for standard input")
	readBackup := addReader(cmd)
	cmd.MarkFlagsMutuallyExclusive("csv", "json")
	cmd.MarkFlagsMutuallyExclusive("backup", "url")

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		report, err := chooseReport(args, q)
		switch {
		case err != nil:
			return err
		case *file == "" && slices.ContainsFunc([]string{"kit", "identity", "passphrase-file", "kit-passphrase-file"}, f.Changed):
			return errors.New("a kit, an identity or a passphrase is for a backup: name its file with --backup")
		case *file == "":
			return reportFromNode(cmd, report, *asCSV)
		}

		if err := readBackup(*file, report.read); err != nil {
			return err
		}
		if *asCSV {
			return report.printCSV(cli.Data(cmd.OutOrStdout()))
		}
		return report.print(cmd)
	}
	return cmd
}

func chooseReport(args []string, q api.HoldersQuery) (accessReport, error) {
	if given := iam.Without(append([]string{q.Scope, q.Role, q.Group}, args...), []string{""}); len(given) != 1 || slices.Contains(args, "") {
		return nil, errors.New("keystone access report needs one CLIENT_ID, or one of --scope, --role and --group")
	}

	if len(args) == 1 {
		return &applicationReport{api.AccessReport{ClientID: args[0], Users: []api.AccessUser{}}}, nil
	}
	return &holdersReport{query: q}, nil
}

func reportFromNode(cmd *cobra.Command, report accessReport, asCSV bool) error {
	return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
		if asCSV {
			return report.export(ctx, c, cli.Data(cmd.OutOrStdout()))
		}

		if err := report.fetch(ctx, cmd, c); err != nil {
			return err
		}
		return report.print(cmd)
	})
}

// readPages calls read for each page of a report. read returns the ID after which more may follow.
func readPages(read func(accessreport.Page) iam.ID) {
	for p := (accessreport.Page{Most: reportPage}); ; {
		if p.After = read(p); p.After.IsZero() {
			return
		}
	}
}

type applicationReport struct{ all api.AccessReport }

func (r *applicationReport) add(part api.AccessReport) {
	r.all.Users = append(r.all.Users, part.Users...)
	r.all.Restricted, r.all.SiteUsers, r.all.Clients = part.Restricted, part.SiteUsers, part.Clients
}

func (r *applicationReport) fetch(ctx context.Context, cmd *cobra.Command, c *client.Client) error {
	// Nodes of earlier releases refuse larger pages.
	return walkShowing(cmd, client.ListQuery{PerPage: 100}, func(q client.ListQuery) (*string, error) {
		part, err := c.AccessReport(ctx, r.all.ClientID, q)
		r.add(part)
		return part.NextCursor, err
	})
}

func (r *applicationReport) export(ctx context.Context, c *client.Client, w io.Writer) error {
	return c.ExportAccessReport(ctx, r.all.ClientID, w)
}

func (r *applicationReport) read(m access.Moment) error {
	application, exists := m.State.ClientByClientID(r.all.ClientID)
	if !exists {
		return fmt.Errorf("the backup has no client %q", r.all.ClientID)
	}

	readPages(func(p accessreport.Page) iam.ID {
		part, next := accessreport.OfApplication(m, application, p)
		r.add(part)
		return next
	})
	return nil
}

func (r *applicationReport) printCSV(w io.Writer) error {
	_, err := io.WriteString(w, accessreport.ApplicationHeader)
	return cmp.Or(err, accessreport.WriteApplication(w, r.all))
}

func (r *applicationReport) print(cmd *cobra.Command) error {
	all := r.all
	slices.SortFunc(all.Users, func(a, b api.AccessUser) int { return strings.Compare(a.Username, b.Username) })
	rows := make([]table.Row, 0, len(all.Users))
	for _, u := range all.Users {
		if u.IsRobot {
			u.Username += " (robot)"
		}
		rows = append(rows, table.Row{u.Username, u.Email, yes(u.HasSecondFactor), withKeys(cmp.Or(pathLines(u.Paths), "everybody"), u.APIKeys)})
	}

	for _, caller := range all.Clients {
		rows = append(rows, table.Row{caller.ClientID, "", "", withKeys(describeCaller(caller), caller.APIKeys)})
	}

	for _, u := range all.SiteUsers {
		rows = append(rows, table.Row{printable(u.Username), "", yes(u.HasSecondFactor), printable(u.Through())})
	}
	return cli.Present(cmd, all, table.Row{"username", "email", "second factor", "through"}, rows)
}

func describeCaller(c api.AccessClient) string {
	switch {
	case c.IsService && c.ForPeople:
		return "client, for itself and for people"
	case c.IsService:
		return "client, for itself"
	}
	return "client, for people"
}

func withKeys(through string, keys int) string {
	if keys == 0 {
		return through
	}
	return fmt.Sprintf("%s\nAPI keys: %d", through, keys)
}

type holdersReport struct {
	query api.HoldersQuery
	all   api.Holders
}

func (r *holdersReport) add(part api.Holders) {
	if r.all.At.IsZero() {
		r.all = api.Holders{At: part.At, Holders: []api.Holder{}}
	}
	r.all.Holders = append(r.all.Holders, part.Holders...)
}

func (r *holdersReport) fetch(ctx context.Context, cmd *cobra.Command, c *client.Client) error {
	return walkShowing(cmd, client.ListQuery{PerPage: reportPage}, func(q client.ListQuery) (*string, error) {
		part, err := c.Holders(ctx, r.query, q)
		r.add(part)
		return part.NextCursor, err
	})
}

func (r *holdersReport) export(ctx context.Context, c *client.Client, w io.Writer) error {
	return c.ExportHolders(ctx, r.query, w)
}

func (r *holdersReport) read(m access.Moment) error {
	right, err := accessreport.FindRight(m.State, r.query)
	if err != nil {
		return fmt.Errorf("the backup has no such scope, role or group: %q", r.query.Scope+r.query.Role+r.query.Group)
	}

	readPages(func(p accessreport.Page) iam.ID {
		part, next := accessreport.Holders(m, right, true, p)
		r.add(part)
		return next
	})
	return nil
}

func (r *holdersReport) printCSV(w io.Writer) error {
	_, err := io.WriteString(w, accessreport.HoldersHeader)
	return cmp.Or(err, accessreport.WriteHolders(w, r.all))
}

func (r *holdersReport) print(cmd *cobra.Command) error {
	// The sort is stable, so that each key still follows its owner.
	slices.SortStableFunc(r.all.Holders, func(a, b api.Holder) int { return strings.Compare(a.Name, b.Name) })

	rows := make([]table.Row, len(r.all.Holders))
	for i, h := range r.all.Holders {
		kind := strings.TrimSpace(strings.ReplaceAll(h.Kind, "_", " ") + " " + h.KeyName)
		rows[i] = table.Row{cmp.Or(h.Name, "(hidden)"), kind, h.Through, moment(h.Until), moment(h.LastUsed)}
	}
	return cli.Present(cmd, r.all, table.Row{"name", "kind", "through", "until", "last used"}, rows)
}
