package importcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/disk/atomicfile"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// This file writes a mapping, and gets the answers to its questions from a person or from flags.

func importMappingCommand() *cobra.Command {
	cmd := sourceFlags(&cobra.Command{
		Use:   "mapping",
		Short: "Print a mapping file for a database with different table or column names",
		Long: `Examines a database and prints a mapping file for "keystone import --mapping". The file states every rule: which columns
are read, who may sign in and until when, who has a second factor, and who gets which roles and groups. These rules are
guesses, so check them. An import does only what the file says.

The file ends with a profile: the unused columns and linked tables by which users differ. Read it, add the rules that
are missing, and confirm it.

With --mapping, the command converts an older mapping, or gives a current mapping a new profile.`,
		Example: `  DATABASE_URL=postgres://app@db.example.org/app keystone import mapping > mapping.yaml
  keystone import mapping --from postgres://app@db.example.org/app --schema auth`,
		Args: cobra.NoArgs,
	})
	usersTable := cmd.Flags().String("users-table", "", "table that holds the users (default: a guess)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		url, mapping, err := sourceOf(cmd)
		if err != nil {
			return err
		}
		mapping.UsersTable = *usersTable
		source, err := draft.Inspect(cmd.Context(), url, mapping)
		if err != nil {
			return err
		}
		if problem := source.Check(); problem == nil || errors.As(problem, new(*draft.UndecidedError)) {
			cli.PrintWrapped(cmd.ErrOrStderr(), "", "Check the rules of the mapping, and the profile at its end. Then run: keystone import --mapping FILE --dry-run")
		} else {
			cli.PrintWrapped(cmd.ErrOrStderr(), "", "warning: the mapping does not work yet: "+problem.Error())
		}
		return source.WriteMapping(cli.Data(cmd.OutOrStdout()))
	}
	return cmd
}

const answerUsage = "say what a table or column means, as in bans=blocked, and save that in the --mapping file. Can be repeated"

func answersInFlags(cmd *cobra.Command) (map[string]mapping.Decision, error) {
	given, _ := cmd.Flags().GetStringArray("answer")
	answers := map[string]mapping.Decision{}
	for _, one := range given {
		key, text, ok := strings.Cut(one, "=")
		if !ok || key == "" {
			return nil, cli.BadValue("answer", "must have the form NAME=ANSWER, as in bans=blocked")
		}

		answer, err := mapping.ParseDecision(text)
		if err != nil {
			return nil, fmt.Errorf("--answer for %s: %w", key, err)
		}

		answers[key] = answer
	}
	return answers, nil
}

// openSource opens a database for an import, once its questions are answered. Only answers that fit the database are saved.
func openSource(ctx context.Context, cmd *cobra.Command, url string, m mapping.Mapping) (*importer.Source, error) {
	path, _ := cmd.Flags().GetString("mapping")
	answers, err := answersInFlags(cmd)
	if err != nil {
		return nil, err
	}
	if path == "" && len(answers) > 0 {
		return nil, errors.New("--answer needs --mapping, because the answers are saved in that file")
	}
	if m.Version != 0 {
		return openExplicit(ctx, cmd, url, m, answers)
	}
	if cmd.Flags().Changed(sampleKeyFlag) {
		return nil, errors.New("--sample-key-file needs a --mapping file with a version, in which the result is saved. Write one with keystone import mapping")
	}
	if m.Decisions == nil {
		m.Decisions = map[string]mapping.Decision{}
	}

	m.NewAnswers = map[string]bool{}
	in, out := bufio.NewReader(cmd.InOrStdin()), cmd.ErrOrStderr()
	for {
		for key, answer := range answers {
			m.Decisions[key], m.NewAnswers[key] = answer, true
		}

		source, err := importer.Open(ctx, url, m)
		if err == nil {
			err = source.Draft.CheckUsers()
		}

		open, isUndecided := errors.AsType[*draft.UndecidedError](err)
		if err != nil && !isUndecided {
			return nil, err
		}
		if err := saveAnswers(out, path, answers); err != nil || !isUndecided {
			return source, err
		}
		if path == "" {
			return nil, listQuestions(out, open.Questions,
				`Run "keystone import mapping > mapping.yaml", unless you have that file already, and then this command with --mapping mapping.yaml`)
		}
		if !cli.CanAsk(cmd) || !cli.IsTerminal(out) {
			return nil, listQuestions(out, open.Questions, `Run the command again with one --answer for each question, or edit "decisions" in `+path)
		}

		// One question at a time, because an answer can settle the next ones.
		fmt.Fprintf(out, "\n%s left.\n", plural.Count(len(open.Questions), "question is", "questions are"))
		answer, err := askQuestion(ctx, in, out, open.Questions[0])
		if err != nil {
			return nil, err
		}

		answers = map[string]mapping.Decision{open.Questions[0].Key: answer}
	}
}

func saveAnswers(out io.Writer, path string, answers map[string]mapping.Decision) error {
	if len(answers) == 0 {
		return nil
	}
	err := rewriteMapping(path, func(text []byte) ([]byte, error) { return mapping.WithDecisions(text, answers) })
	if err == nil {
		fmt.Fprintf(out, "Saved %s in %s.\n", plural.Count(len(answers), "answer", "answers"), path)
	}
	return err
}

func rewriteMapping(path string, edit func([]byte) ([]byte, error)) error {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return fmt.Errorf("the answers can't be saved, because %s is not a regular file", path)
	}

	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if text, err = edit(text); err != nil {
		return err
	}
	if err := atomicfile.Rewrite(path, text); err != nil {
		return fmt.Errorf("the answers can't be saved in %s: %w", path, err)
	}
	return nil
}

// listQuestions prints the open questions if nobody can be asked, and returns an error with the advice.
func listQuestions(out io.Writer, questions []draft.Question, advice string) error {
	for _, q := range questions {
		cli.PrintWrapped(out, "", q.Key+": "+q.Text)
		for _, c := range q.AllChoices() {
			fmt.Fprintf(out, "  --answer '%s'  # %s\n", strings.ReplaceAll(q.Key+"="+c.Answer, "'", `'\''`), c.Meaning)
		}
		fmt.Fprintln(out)
	}

	return fmt.Errorf("nothing was imported, because %s open. %s", plural.Count(len(questions), "question is", "questions are"), advice)
}

// isPattern tells whether a choice only shows the form of an answer, as [CLIENT_ID] does.
func isPattern(c draft.Choice) bool { return strings.HasPrefix(c.Answer, "[") }

// askQuestion asks until it gets a valid answer. There is no default, so that pressing Enter can't change anybody's
// access.
func askQuestion(ctx context.Context, in *bufio.Reader, out io.Writer, q draft.Question) (mapping.Decision, error) {
	cli.PrintWrapped(out, "", q.Key+": "+q.Text)
	for i, c := range q.Choices {
		bullet := fmt.Sprintf("  %d. ", i+1)
		if q.TakesValues || isPattern(c) {
			bullet = "  "
		}
		cli.PrintWrapped(out, bullet, c.Answer+": "+c.Meaning)
	}

	if q.TakesValues {
		cli.PrintWrapped(out, "  ", "Or list the values that allow access in brackets, as in [active, trial] or [1].")
	}

	for {
		fmt.Fprint(out, "Your answer: ")
		text, ok := readAnswer(ctx, in)
		if !ok {
			return mapping.Decision{}, errors.New("nothing was imported. Run the command again to answer the remaining questions")
		}

		// A bare number could be meant as one of the values.
		if n, err := strconv.Atoi(text); err == nil && n >= 1 && n <= len(q.Choices) && !q.TakesValues && !isPattern(q.Choices[n-1]) {
			text = q.Choices[n-1].Answer
		}
		if answer, err := mapping.ParseDecision(text); err == nil {
			return answer, nil
		}

		fmt.Fprintln(out, "Type one of the answers above.")
	}
}

// readAnswer reads a line, unless Ctrl-C ends the context first.
func readAnswer(ctx context.Context, in *bufio.Reader) (text string, ok bool) {
	lines := make(chan string, 1)
	go func() {
		defer close(lines)
		if line, err := in.ReadString('\n'); err == nil {
			lines <- strings.TrimSpace(line)
		}
	}()

	select {
	case text, ok = <-lines:
	case <-ctx.Done():
	}
	return text, ok
}
