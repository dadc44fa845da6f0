package importcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// openExplicit is openSource for an explicit mapping. It shows the profile before anything is imported.
func openExplicit(ctx context.Context, cmd *cobra.Command, url string, mapping mapping.Mapping, answers map[string]mapping.Decision) (*importer.Source, error) {
	path, _ := cmd.Flags().GetString("mapping")
	out := cmd.ErrOrStderr()
	if len(answers) > 0 || cmd.Flags().Changed(sampleKeyFlag) {
		err := completeMapping(ctx, cmd, url, mapping, answers)
		if err == nil {
			_, mapping, err = sourceOf(cmd)
		}
		if err != nil {
			return nil, err
		}
	}

	opened := mapping
	opened.Profile.Confirmed = true // confirmProfile decides that
	source, err := importer.Open(ctx, url, opened)
	if err != nil {
		return nil, err
	}

	if mapping.Profile.Confirmed {
		news, err := source.Draft.NewInProfile(ctx)
		warnOfProfileNews(out, news)
		return source, err
	}

	profile, err := source.Draft.Profile(ctx)
	suspicions := draft.Suspicions(mapping)
	if err != nil || len(profile)+len(suspicions) == 0 {
		return source, err
	}

	cli.PrintWrapped(out, "", "These columns and tables may affect access, because they differ between users:")
	for _, q := range suspicions {
		cli.PrintWrapped(out, "! ", q.Key+": "+q.Text)
	}

	for _, e := range profile {
		if !slices.ContainsFunc(suspicions, func(q draft.Question) bool { return strings.TrimPrefix(q.Key, "row:") == e.Key }) {
			cli.PrintWrapped(out, "- ", e.Key+": "+e.Text)
		}
	}

	cli.PrintWrapped(out, "", "If one of them does, add a rule to "+path+", or add a flag such as --answer 'users.status=[1]' or --answer bans=blocked.")
	if len(suspicions) > 0 {
		cli.PrintWrapped(out, "", `An entry with "!" stays in this list until you confirm the profile, even if you have written a rule for it.`)
	}

	return source, confirmProfile(ctx, cmd, path, profile)
}

// completeMapping writes the answers and the result of the sample key into the mapping. It saves nothing about keys that can't move.
func completeMapping(ctx context.Context, cmd *cobra.Command, url string, m mapping.Mapping, answers map[string]mapping.Decision) error {
	path, _ := cmd.Flags().GetString("mapping")
	out := cmd.ErrOrStderr()
	sample, err := sampleKey(cmd)
	if err != nil {
		return err
	}

	var unclear error
	err = rewriteMapping(path, func(text []byte) ([]byte, error) {
		text, err := withAllAnswers(ctx, cmd, url, m, text, answers)
		if err != nil || sample.IsZero() {
			return text, err
		}

		proven, err := draft.WithSampleKey(ctx, url, m, text, sample)
		if errors.Is(err, draft.ErrSampleMayBeHash) { // its advice is to edit the table that the answers have added
			unclear = err
			return text, nil
		}
		return proven, err
	})
	if err != nil {
		return err
	}

	if len(answers) > 0 {
		fmt.Fprintf(out, "Saved %s in %s.\n", plural.Count(len(answers), "answer", "answers"), path)
	}
	if !sample.IsZero() && unclear == nil {
		fmt.Fprintf(out, "Found the sample key, and saved in %s how the keys are stored.\n", path)
	}
	return unclear
}

// withAllAnswers is draft.WithAnswers, and asks the questions that the answers raise. It adds their answers to the map.
func withAllAnswers(
	ctx context.Context, cmd *cobra.Command, url string, m mapping.Mapping, text []byte, answers map[string]mapping.Decision,
) ([]byte, error) {
	in, out := bufio.NewReader(cmd.InOrStdin()), cmd.ErrOrStderr()
	for len(answers) > 0 {
		answered, err := draft.WithAnswers(ctx, url, m, text, answers)
		open, isUndecided := errors.AsType[*draft.UndecidedError](err)
		if !isUndecided {
			return answered, err
		}
		if !cli.CanAsk(cmd) || !cli.IsTerminal(out) {
			return nil, listQuestions(out, open.Questions, "Run the same command again, and add one --answer for each question")
		}

		if answers[open.Questions[0].Key], err = askQuestion(ctx, in, out, open.Questions[0]); err != nil {
			return nil, err
		}
	}
	return text, nil
}

// confirmProfile asks the operator to confirm the profile, if there is a terminal. Without that, only a dry run goes on.
func confirmProfile(ctx context.Context, cmd *cobra.Command, path string, profile []mapping.ProfileEntry) error {
	out := cmd.ErrOrStderr()
	if cli.CanAsk(cmd) && cli.IsTerminal(out) {
		fmt.Fprint(out, "A yes writes \"confirmed: true\" into the mapping.\nDoes the mapping have every rule that you need? [y/N] ")
		if answer, _ := readAnswer(ctx, bufio.NewReader(cmd.InOrStdin())); slices.Contains([]string{"y", "yes"}, strings.ToLower(answer)) {
			return rewriteMapping(path, func(text []byte) ([]byte, error) { return mapping.WithConfirmedProfile(text, profile) })
		}
	}

	advice := "the profile is not confirmed. When " + path + " has every rule that you need, write \"confirmed: true\" under \"profile\""
	if dryRun, _ := cmd.Flags().GetBool("dry-run"); !dryRun {
		return errors.New("nothing was imported, because " + advice)
	}

	cli.PrintWrapped(out, "warning: ", advice+".")
	return nil
}

func warnOfProfileNews(out io.Writer, news []mapping.ProfileEntry) {
	for _, e := range news {
		cli.PrintWrapped(out, "warning: ", e.Warning())
	}
}
