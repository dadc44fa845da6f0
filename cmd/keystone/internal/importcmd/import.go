package importcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/admin"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// importPatience is how long an import waits for a source or a cluster that has gone away.
const importPatience = 2 * time.Minute

// Command is keystone import.
func Command() *cobra.Command {
	var run importRun
	var batch string
	cmd := sourceFlags(operator.Command(&cobra.Command{
		Use:   "import",
		Short: "Import users, roles and clients from a file or a PostgreSQL database",
		Long: `Imports users, roles, scopes and clients from a PostgreSQL database, with their ids and password hashes. The command
shows who can sign in, and which tables and columns it uses. It never changes the database.

You can also pass a file to --from: CSV, LDIF, htpasswd, a Keycloak realm export or an Auth0 export. Keystone detects
the format. An import from a file never deletes users. A row updates the person whom any file has imported
with the same UUID, or with the same username and either email address or password hash.

You can run the command again at any time, from any machine. An interrupted import continues where it stopped. After a
complete import, the next run imports only the data that has changed in the source. Changes that you made in Keystone
are kept.

If some rows cannot be imported, the command reports them, imports the rest, and fails. Users and clients whose rows are
gone from the database lose their access until the rows return.`,
		Example: `  DATABASE_URL=postgres://app@db.example.org/app keystone import --dry-run
  keystone import --from postgres://app@db.example.org/app --report notes.jsonl
  keystone import --from people.csv --dry-run
  keystone import --from people.csv --column "Staff number=username" --invite links.csv
  keystone import --mapping mapping.yaml --on-conflict rename
  keystone import --url https://a.example.org,https://b.example.org --token-file token`,
		Args: refuseBareSource,
	}))
	cmd.Flags().Lookup("url").Usage = "use the nodes at these addresses, comma-separated; needs a token in " + cli.TokenVariable + " or --token-file"
	f := cli.JSONFlag(cmd).Flags()
	f.BoolVar(&run.o.DryRun, "dry-run", false, "check everything, but change nothing")
	f.BoolVar(&run.o.Sessions, "sessions", false, "also import the refresh tokens that are still valid, so that users stay signed in. "+
		"These tokens work only if the cluster uses JWT_ALGORITHM=HS256. Its JWT_SECRET_KEY and JWT_ISSUER must also match the source system's")
	f.BoolVar(&run.o.RateLimits, "rate-limits", false, rateLimitsUsage)
	suspendMissing := f.Bool("suspend-missing", false, "suspend the users and clients of earlier runs whose rows are missing "+
		"(default: true for a database, and false for a file, which may be only a part)")
	f.BoolVar(&run.o.Restart, "restart", false, "start from the beginning, even if an earlier run was interrupted")
	f.StringVar(&run.o.OnConflict, "on-conflict", api.ConflictSkip, "what to do if a username, email address or client_id is already in use: \"skip\", \"rename\" or \"fail\"")
	f.StringVar(&run.o.Name, "name", "", "name of the import (default: derived from the database, or from the people in the file, or else from its name). The cluster stores the import's progress under this name")
	f.StringVar(&batch, "batch", "1000", "number of rows to send in each request, from 1 to 2000")
	cli.MarkNumbers(f, "batch")
	f.StringVar(&run.notes, "report", "", "file to which notes about individual rows are appended, as JSON lines")
	f.StringArray("answer", nil, answerUsage)
	addSampleKeyFlag(cmd, "Keystone finds out how the database stores its keys, and saves that in the --mapping file")
	run.file.addFlags(f)
	addMostSuspendedFlag(cmd)
	addLatestCopyFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if run.o.Batch, err = cli.WholeNumber("batch", batch, 1, 2000); err != nil {
			return err
		}
		if err := checkOnConflict(run.o.OnConflict); err != nil {
			return err
		}
		if run.o.MostSuspended, err = mostSuspended(cmd); err != nil {
			return err
		}
		run.o.KeepMissing = !*suspendMissing && f.Changed("suspend-missing")
		run.o.FileIsComplete = *suspendMissing
		return run.do(cmd)
	}
	cmd.AddCommand(importMappingCommand(), importTestLoginCommand(), syncCommand(), verifyCommand())
	return cmd
}

func checkOnConflict(value string) error {
	if !slices.Contains([]string{api.ConflictSkip, api.ConflictRename, api.ConflictFail}, value) {
		return cli.BadValue("on-conflict", "must be \"skip\", \"rename\" or \"fail\"")
	}
	return nil
}

const rateLimitsUsage = "also import the rate limits of clients. If the source system never enforced these limits, check them first, because Keystone will enforce them"

const databaseVariableAdvice = "If the URL has a password, use the variable, because other users of this machine can see flags"

// sourceFlags gives a command the flags that say which database it reads.
func sourceFlags(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("from", "", "URL of the database (default: the variable "+databaseVariable+"). "+databaseVariableAdvice)
	cmd.Flags().String("schema", "", "schema of the tables (default: from the search path of the database)")
	cmd.Flags().String("mapping", "", "file that maps the database's table and column names; see keystone import mapping")
	return cmd
}

// sourceOf returns the database URL and the mapping, from the flags that sourceFlags defines.
func sourceOf(cmd *cobra.Command) (url string, m mapping.Mapping, err error) {
	if url, err = databaseOf(cmd, "from"); err != nil {
		return "", m, err
	}
	if err := refuseDumpFile(url); err != nil {
		return "", m, err
	}

	if path, _ := cmd.Flags().GetString("mapping"); path != "" {
		if m, err = mapping.Read(path); err != nil {
			return "", m, err
		}
	}

	if schema, _ := cmd.Flags().GetString("schema"); schema != "" {
		m.Schema = schema
	}
	return url, m, nil
}

// importNodes returns clients for the nodes that the flags name. The nodes need not be reachable yet.
func importNodes(cmd *cobra.Command) (nodes []*client.Client, err error) {
	urls, _ := cmd.Flags().GetString("url")
	file, _ := cmd.Flags().GetString("token-file")
	switch {
	case urls == "" && file != "":
		return nil, errors.New("--token-file is for a remote cluster: give its address with --url")
	case urls == "":
		_, c, err := operator.SocketClient(cmd)
		return []*client.Client{c}, err
	}

	first, err := operator.ClientWithToken(cmd, strings.TrimSpace(strings.Split(urls, ",")[0]), file)
	if err != nil {
		return nil, err
	}

	nodes = append(nodes, first)
	for _, url := range strings.Split(urls, ",")[1:] {
		other, err := first.At(strings.TrimSpace(url))
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, other)
	}
	return nodes, nil
}

// importRun is one run of keystone import.
type importRun struct {
	o     importer.Options
	notes string // the path in --report
	file  fileImport
}

// importResult is what --json prints.
type importResult struct {
	Plan []draft.PlannedTable `json:"plan"`
	*importer.Report
}

func (r *importRun) do(cmd *cobra.Command) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()

	context.AfterFunc(ctx, stop) // a second Ctrl-C ends the program at once

	if from, _ := cmd.Flags().GetString("from"); namesFile(from) {
		return r.fromFile(ctx, cmd, from)
	}
	if err := refuseFlags(cmd, fileFlags, "a file"); err != nil {
		return err
	}

	url, mapping, err := sourceOf(cmd)
	if err != nil {
		return err
	}
	if r.o.Nodes, err = importNodes(cmd); err != nil {
		return err
	}

	source, err := openSource(ctx, cmd, url, mapping)
	if err != nil {
		return err
	}

	isCopy, err := nameImport(ctx, cmd, source, &r.o)
	if err != nil {
		return err
	}
	if isCopy {
		r.o.Restart = true // an unfinished run may have read an earlier copy
	}

	plan := source.Draft.Plan(r.o.Sessions)
	asJSON, _ := cmd.Flags().GetBool("json")
	out := cmd.OutOrStdout()
	warnOfUselessSessions(ctx, cmd.ErrOrStderr(), r.o)
	closeNotes, err := r.openNotes()
	if err != nil {
		return err
	}
	defer closeNotes()

	live := cli.NewLiveLine(cmd.ErrOrStderr())
	r.o.Patience = importPatience
	r.o.Say = live.Say
	r.o.Progress = showImportProgress(live)
	report, failure := source.Import(ctx, r.o)
	live.End()

	if asJSON {
		err = json.NewEncoder(cmd.OutOrStdout()).Encode(importResult{plan, report})
	} else {
		printOutcome(out, report.Outcome, report.Resumed || !report.Finished)
		printConflicts(out, report.Reasons)
		printPlan(out, report, source.Draft.Plan(r.o.Sessions))
		for _, remark := range source.Draft.Remarks(r.o.Name, r.o.RateLimits) {
			cli.PrintWrapped(out, "", remark)
		}

		printImport(out, report, r.notes)
	}

	noteUsersWithoutRole(ctx, cmd.ErrOrStderr(), r.o, report)
	if failure == nil {
		failure = brakeError(report.Sum().RefusalEffects)
	}
	if failure == nil && report.NothingKept() {
		failure = errors.New("none of the rows can be imported: see the reasons above")
	}
	if failure == nil && !report.DryRun {
		failure = refusedRowsError(report.FailedRows())
	}
	return errors.Join(failure, err)
}

func (r *importRun) openNotes() (closeFile func(), err error) {
	r.o.Note, closeFile, err = notesTo[api.ImportNote](r.notes)
	return closeFile, err
}

// notesTo opens the file for notes about rows. It appends, because one import may need several runs.
func notesTo[N any](path string) (write func(N) error, closeFile func(), err error) {
	if path == "" {
		return nil, func() {}, nil
	}

	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, nil, fmt.Errorf("the report cannot be written: %w", err)
	}

	write = func(n N) error {
		if err := json.NewEncoder(file).Encode(n); err != nil {
			return fmt.Errorf("the report cannot be written: %w", err)
		}
		return nil
	}
	return write, func() { _ = file.Close() }, nil
}

func importTestLoginCommand() *cobra.Command {
	var username, passwordFile string
	cmd := sourceFlags(operator.Command(&cobra.Command{
		Use:   "test-login",
		Short: "Sign in as one user, to check that the imported password works",
		Long: `Signs a user in as an application would, and then ends the session. Like any first sign-in, a successful test replaces
the imported password hash with a hash in Keystone's own format.

To also see the format of the user's original hash, add --from with the URL of the source database.`,
		Example: `  keystone import test-login --username ada --password-file ./password
  DATABASE_URL=postgres://app@db.example.org/app keystone import test-login --username ada --password-file - < password`,
		Args: cobra.NoArgs,
	}))
	cmd.Flags().StringVar(&username, "username", "", "username")
	cmd.Flags().StringVar(&passwordFile, "password-file", "", "file with the password, or - for standard input")
	cmd.Flags().Lookup("url").Usage = "URL of the node at which to test the user's sign-in, such as https://auth.example.org. This test needs no administrator token"
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if username == "" || passwordFile == "" {
			return errors.New("to test a login, give both --username and --password-file")
		}
		password, err := admin.PasswordFrom(passwordFile, cmd.InOrStdin())
		if err != nil {
			return err
		}
		return testLogin(cmd, username, password)
	}
	return cmd
}

func testLogin(cmd *cobra.Command, username, password string) error {
	form := "To see which format the user's password hash had before the import, add --from with the URL of the source database"

	from, _ := cmd.Flags().GetString("from")
	hasSource := from != "" || os.Getenv(databaseVariable) != ""
	if hasSource {
		url, mapping, err := sourceOf(cmd)
		if err != nil {
			return err
		}

		form, err = formAtSource(cmd.Context(), url, mapping, username)
		if err != nil && (from != "" || cmd.Flags().Changed("mapping")) {
			return err
		}

		if err != nil { // the variable is left over from the import, and the sign-in needs no database
			form = "The database in " + databaseVariable + " could not be read. " +
				"To see the format of the original password hash, add --from or the import's --mapping"
		}
	}

	use := func(ctx context.Context, c *client.Client) error {
		tokens, err := c.Login(ctx, api.TokenRequest{Username: username, Password: password})
		if err != nil && !hasSource && client.CodeOf(err) != string(iam.InvalidGrant) {
			return fmt.Errorf("the login failed: %w", err)
		}
		if err != nil && !hasSource {
			return fmt.Errorf("the login failed: %w. If the password is correct, Keystone may not support the user's password hash. "+
				"To check that, add --from with the URL of the source database", err)
		}
		if client.CodeOf(err) == string(iam.InvalidGrant) {
			form += ". If the password is correct, repeat your import with --dry-run to see whether the user's row was refused"
		}
		if err != nil {
			return fmt.Errorf("the login to Keystone failed: %w. %s", err, form)
		}

		out := cmd.OutOrStdout()
		fmt.Fprintln(out, username+" logged in. "+form+".")

		if err := c.WithToken(tokens.AccessToken).Revoke(ctx, tokens.RefreshToken); err != nil {
			return fmt.Errorf("the login works, but the command could not end the test session: %w", err)
		}
		return nil
	}
	if url, _ := cmd.Flags().GetString("url"); url != "" {
		c, err := operator.NodeElsewhere(cmd, url)
		if err != nil {
			return err
		}
		defer c.Close()

		ctx, cancel := context.WithTimeout(cmd.Context(), operator.AskTimeout)
		defer cancel()
		return use(ctx, c)
	}
	return operator.OverSocket(cmd, use)
}

// printSummary writes a sentence about how an import ended.
func printSummary(out io.Writer, r *importer.Report) {
	sum := r.Sum()
	printRefusalEffects(out, sum.RefusalEffects, r.DryRun)
	if names := r.MissingPeople; len(names) > 0 {
		cli.PrintWrapped(out, "Missing in the database: ", someOf(names, r.MissingUsers)+".")
	}

	refused := r.FailedRows()
	what := ending(r.DryRun, r.Finished, refused)
	if r.Finished && !r.DryRun && refused == 0 && r.Outcome.UnprovenKeys != "" {
		what = "The import has ended, but its API keys are unproven: see above"
	}
	if r.Finished && !r.DryRun && r.NothingKept() {
		what = nothingImported(sum.RefusalEffects)
	}
	if r.Finished && !r.DryRun && refused == 0 && r.MissingUsers > sum.Suspended {
		what = "The import has ended, but users who are missing in the database can still sign in"
	}

	rate := float64(sum.Read) / max(r.Seconds, 0.001)
	cli.PrintWrapped(out, "", fmt.Sprintf("%s. %s in %.1f s (%.0f rows/s).", what, plural.Count(sum.Read, "row", "rows"), r.Seconds, rate))
	if r.Whole != nil {
		fmt.Fprintf(out, "The import continued where an earlier run had stopped. Totals of all runs: %d created, %d updated, %d unchanged, %d refused by the cluster.\n",
			r.Whole.Created, r.Whole.Updated, r.Whole.Unchanged, r.Whole.Refused)
	}

	if o := r.Outcome; r.Finished && !r.Resumed && o.CanSignIn == 0 {
		cli.PrintWrapped(out, "", "But 0 of "+plural.Count(o.Users, "user", "users")+" can sign in. The first lines say why.")
	}
}

// nothingImported must not deny that refused rows have taken access away.
func nothingImported(e api.RefusalEffects) string {
	const sentence = "Nothing was imported, because every row was refused"

	switch {
	case e.Suspended > 0:
		return sentence + ". But " + plural.Count(e.Suspended, "user was", "users were") + " suspended"
	case e.Restricted > 0:
		return sentence + ". But " + plural.Count(e.Restricted, "row has", "rows have") + " taken access away"
	}
	return sentence
}

func ending(dryRun, finished bool, refused int) string {
	switch {
	case dryRun && finished:
		return "This was a dry run: nothing was changed"
	case dryRun:
		return "The dry run was interrupted: nothing was changed"
	case !finished:
		return "The import is not complete: run the command again to go on"
	case refused > 0:
		return "The import has ended, but " + plural.Count(refused, "row was", "rows were") + " refused: correct the cause and import again"
	}
	return "The import is complete"
}
