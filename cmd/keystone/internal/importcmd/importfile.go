package importcmd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importfile"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// maxPiped limits the size of piped input, which is kept in memory. The input is read several times, and has secrets
// that must not go to a temporary file.
const maxPiped = 128 << 20

// The flags of keystone import that are for one kind of source.
var (
	fileFlags = []string{
		"encoding", "column", "date-order", "ignore-unknown-status", "invite", "verify-addresses",
		"administrators", "take-over",
	}
	databaseFlags = []string{"schema", "mapping", "answer", sampleKeyFlag, "sessions", "rate-limits", "latest-copy"}
)

// fileImport holds the flags for an import from a file.
type fileImport struct {
	encoding  string
	columns   []string
	dateOrder string
	invite    string // the path of the file for invitation links

	ignoreUnknownStatus, verifyAddresses, administrators, takeOver bool
}

func (i *fileImport) addFlags(f *pflag.FlagSet) {
	f.Lookup("from").Usage = "source of the import: a file, - for standard input, or the URL of the database (default: the variable " + databaseVariable + "). " +
		databaseVariableAdvice
	f.StringVar(&i.encoding, "encoding", "",
		"encoding of the file, such as windows-1252; not needed for UTF-8, or with a byte order mark")
	f.StringArrayVar(&i.columns, "column", nil, `map a column or attribute to a user field, such as "Staff number=username", or "A=username" for the first column; can be repeated. To ignore it, put nothing after "="`)
	f.StringVar(&i.dateOrder, "date-order", "", "how to read a date such as 3/4/2031 in the file: mdy if the month comes first, or dmy")
	f.BoolVar(&i.ignoreUnknownStatus, "ignore-unknown-status", false, "import the file even if Keystone does not understand a column that seems to restrict accounts, such as a status or a second factor. These accounts are imported without the restriction")
	f.BoolVar(&i.verifyAddresses, "verify-addresses", false, "mark every email address in the file as confirmed; use this only for your organization's own addresses")
	f.BoolVar(&i.administrators, "administrators", false,
		"let the file add people to protected roles and groups, such as those of administrators or for sudo")
	f.BoolVar(&i.takeOver, "take-over", false,
		"move the file's people into this import, if they belong to the import of another file")
	f.StringVar(&i.invite, "invite", "", "create invitation links for imported people who have no password, and append the links to this CSV file")
}

// namesFile reports whether --from names a file. A database address has a scheme, a user or key=value settings.
func namesFile(from string) bool {
	_, err := os.Stat(from)
	return from != "" && (err == nil || !strings.ContainsAny(from, ":@="))
}

func refuseFlags(cmd *cobra.Command, names []string, source string) error {
	if i := slices.IndexFunc(names, cmd.Flags().Changed); i >= 0 {
		return fmt.Errorf("--%s is only for an import from %s", names[i], source)
	}
	return nil
}

// openContent returns a file for reading at any offset, and a function that closes it.
func openContent(path string, stdin io.Reader) (content *io.SectionReader, closeFile func(), err error) {
	closeFile = func() {}
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, closeFile, fmt.Errorf("--from is neither a readable file nor the URL of a database: %w", err)
		}

		stdin = file
		closeFile = func() { _ = file.Close() }
		switch info, err := file.Stat(); {
		case err != nil:
			return nil, closeFile, err
		case info.IsDir():
			return nil, closeFile, fmt.Errorf("%s is a folder, but --from needs a file. If a Keycloak export has several files, combine them into one file with the command cat", path)
		case info.Mode().IsRegular():
			return io.NewSectionReader(file, 0, info.Size()), closeFile, nil
		}
	}

	buffered := bufio.NewReaderSize(stdin, importfile.DumpHeadBytes)
	if err := refuseDump(buffered, "FILE"); err != nil {
		return nil, closeFile, err
	}

	piped, err := textfile.ReadLimited(buffered, "the piped input", maxPiped)
	return io.NewSectionReader(bytes.NewReader(piped), 0, int64(len(piped))), closeFile, err
}

func (i *fileImport) options(path, name string) (importfile.Options, error) {
	o := importfile.Options{
		Name:                name,
		Encoding:            i.encoding,
		Columns:             map[string]string{},
		IgnoreUnknownStatus: i.ignoreUnknownStatus,
		VerifyAddresses:     i.verifyAddresses,
		Administrators:      i.administrators,
	}

	o.DateOrder = i.dateOrder
	isDescriptor := path == "/dev/stdin" || strings.HasPrefix(path, "/dev/fd/")
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && !isDescriptor {
		o.FileName = path // all pipes have the same few names
	}

	for _, column := range i.columns {
		at := strings.LastIndexByte(column, '=')
		if at < 0 {
			return o, errors.New(`--column must be HEADER=FIELD, such as "Staff number=username"`)
		}
		o.Columns[column[:at]] = strings.TrimSpace(column[at+1:])
	}
	return o, nil
}

func (r *importRun) fromFile(ctx context.Context, cmd *cobra.Command, path string) error {
	if err := refuseDumpFile(path); err != nil {
		return err
	}
	if err := refuseFlags(cmd, databaseFlags, "a database"); err != nil {
		return err
	}

	o, err := r.file.options(path, r.o.Name)
	if err != nil {
		return err
	}

	content, closeFile, err := openContent(path, cmd.InOrStdin())
	defer closeFile()

	if err != nil {
		return err
	}

	file, err := importfile.Open(ctx, content, content.Size(), o)
	if err != nil {
		return r.fileError(path, err)
	}
	defer file.Close()

	if r.o.Nodes, err = importNodes(cmd); err != nil {
		return err
	}
	return r.sendFile(ctx, cmd, file, path)
}

func (r *importRun) sendFile(ctx context.Context, cmd *cobra.Command, file *importfile.File, path string) error {
	if r.file.invite != "" {
		if err := checkPublicURL(ctx, r.o.Nodes); err != nil {
			return err
		}
	}

	var invitations *os.File
	if r.file.invite != "" && !r.o.DryRun {
		var err error
		if invitations, err = openInvitations(r.file.invite); err != nil {
			return err
		}
		defer invitations.Close()
	}

	note, closeNotes, err := notesTo[api.ImportFileNote](r.notes)
	if err != nil {
		return err
	}
	defer closeNotes()

	live := cli.NewLiveLine(cmd.ErrOrStderr())
	r.o.Patience = importPatience
	r.o.Say = live.Say
	r.o.Progress = showImportProgress(live)

	r.o.TakeOver = r.file.takeOver
	r.o.FileOutcome = &importer.Outcome{}
	report, failure := importer.ImportFile(ctx, file, r.o, note)
	live.End()

	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		err = json.NewEncoder(cmd.OutOrStdout()).Encode(report)
	} else if len(report.Counts) > 0 || failure == nil {
		printFileImport(cmd.OutOrStdout(), report, r.o, r.notes)
	}

	if failure == nil {
		failure = brakeError(effectsOfFile(report))
	}
	if failure == nil && nobodyKept(report) {
		failure = errors.New("none of the people in the file can be imported: see the reasons above")
	}
	if failure == nil && invitations != nil {
		failure = inviteImported(ctx, r.o.Nodes[0], report.Source, invitations, cmd.ErrOrStderr())
	}
	if failure == nil && !report.DryRun {
		failure = errors.Join(refusedFileRowsError(ctx, r.o.Nodes, report), skippedRemovalsError(report))
	}
	return errors.Join(r.fileError(path, failure), err)
}

// skippedRemovalsError makes a script notice that somebody has kept access that the file may have meant to end.
func skippedRemovalsError(r api.ImportFileReport) error {
	if r.SkippedRemovals == 0 {
		return nil
	}

	return fmt.Errorf("the file has under half of the people of the import %[1]q, so it takes no role or group away. "+
		"Skipped removals: %[2]d. To apply them, add --name %[1]s. If this is another list, give it its own --name",
		strings.TrimPrefix(r.Source, iam.FileSourcePrefix), r.SkippedRemovals)
}

// refusedFileRowsError is refusedRowsError for a file. Only the cluster knows what an interrupted run has refused.
func refusedFileRowsError(ctx context.Context, nodes []*client.Client, report api.ImportFileReport) (err error) {
	refused := 0
	for _, c := range report.Counts {
		refused += c.Refused
	}
	if !report.Resumed {
		return refusedRowsError(refused)
	}

	for _, node := range nodes {
		var whole api.ImportState
		if whole, err = node.ImportState(ctx, report.Source); err == nil {
			return refusedRowsError(max(refused, int(whole.Refused)))
		}
	}
	return err
}

func nobodyKept(report api.ImportFileReport) bool {
	return !report.Resumed && slices.ContainsFunc(report.Counts, func(c api.ImportCounts) bool { return c.Kind == "user" && c.Refused == c.Read })
}

// fileError adds the file's name to an error about its content. It also suggests a flag that helps, unless that flag
// was already given.
func (r *importRun) fileError(path string, err error) error {
	wrong := new(importfile.Error)
	if !errors.As(err, &wrong) {
		return err
	}
	if path == "-" {
		path = "standard input"
	}
	given := map[string]bool{"columns": len(r.file.columns) > 0, "name": r.o.Name != ""}
	if given[wrong.Option] {
		return fmt.Errorf("%s: %w", path, err)
	}
	hint := map[string]string{
		"encoding": ". To name the encoding, use --encoding",
		"columns":  `. To map a column, add --column "COLUMN=FIELD"`,
		"name":     ". To set the name, use --name",

		importfile.OptionDateOrder:           ". Correct --date-order",
		importfile.OptionIgnoreUnknownStatus: `. To map the column, add --column "COLUMN=FIELD". To ignore it, add --ignore-unknown-status`,
	}[wrong.Option]
	return fmt.Errorf("%s: %w%s", path, err, hint)
}
