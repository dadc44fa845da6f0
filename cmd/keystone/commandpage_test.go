//go:build clusters

package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
)

const commandsIntroduction = `# Commands

*Made from the program's own help by ` + "`make docs`" + `.*

Every command shows its arguments, flags and examples with ` + "`--help`" + `. By default, a command talks to the node whose data is in the folder ` + "`--data`" + `. The command uses a Unix socket that only
root and the owner of that folder can open, so you need no password. With ` + "`--url`" + ` and a token, a command talks to a remote node instead. The
flags of a node are settings, which you can also put into environment variables or a file: see [Configuration](configuration.md).

A command that succeeds exits with 0. Otherwise it prints one sentence on standard error and exits with 1.

An empty argument is refused, and so is an empty flag that selects or limits, because an unset shell variable is the usual cause. To lift a limit in an update, name its flag, as in --clear allowed-group.

If the output goes to a pipe or a file, a command prints its result as a table, and errors show the API's error code. For scripts, use --json.
`

// sharedFlags are described once. A command shares a flag if its row equals that of the model command.
var sharedFlags = []struct{ title, model string }{
	{"Common flags", "user delete"},
	{"Client flags", "client create"},
	{"Provider flags", "provider create"},
	{"Benchmark flags", "bench introspect"},
}

// TestPageOfCommands makes the page from the tree of commands.
func TestPageOfCommands(t *testing.T) {
	var commands []*cobra.Command
	uses := map[flagRow]int{}
	eachCommand(rootCommand(), func(cmd *cobra.Command) {
		if !cmd.Runnable() || cmd.HasSubCommands() && len(flagRows(cmd)) == 0 || !cmd.HasParent() {
			return
		}

		commands = append(commands, cmd)
		for _, row := range flagRows(cmd) {
			uses[row]++
		}
	})

	var b strings.Builder
	b.WriteString(commandsIntroduction)
	listed := map[flagRow]bool{}
	for _, group := range sharedFlags {
		model, _, err := rootCommand().Find(strings.Fields(group.model))
		if err != nil {
			t.Fatal(err)
		}

		fmt.Fprintf(&b, "\n## %s\n\n", group.title)
		for _, row := range flagRows(model) {
			if uses[row] > 1 && !listed[row] {
				listed[row] = true
				b.WriteString(row.markdown)
			}
		}
	}

	b.WriteString("\n## All commands\n")
	for _, cmd := range commands {
		fmt.Fprintf(&b, "\n### %s\n\n%s.\n", cmd.CommandPath(), cell(cmd.Short))
	}

	page(t, "commands.md", b.String())
}

type flagRow struct{ name, markdown string }

func flagRows(cmd *cobra.Command) (rows []flagRow) {
	cmd.NonInheritedFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}

		_, usage := pflag.UnquoteUsage(f)
		std := ""
		if !slices.Contains([]string{"", "false", "[]", "0"}, f.DefValue) {
			std = " (default: `" + f.DefValue + "`)"
		}

		rows = append(rows, flagRow{f.Name, fmt.Sprintf("- `--%s`: %s%s\n", f.Name, cell(strings.ReplaceAll(usage, "\n", " ")), std)})
	})
	return rows
}

// eachCommand visits all commands that people are shown, those below a command after it.
func eachCommand(cmd *cobra.Command, visit func(*cobra.Command)) {
	if cmd.Hidden {
		return
	}
	visit(cmd)
	for _, sub := range cmd.Commands() {
		eachCommand(sub, visit)
	}
}

var (
	fence = regexp.MustCompile("(?ms)^ *```[a-z]*\n(.*?)^ *```")
	// called finds the program where a shell would run it, also in a container: docker run --rm keystone, kubectl exec … -- /keystone.
	called = regexp.MustCompile(`(?:^|[;|&(]|\bsudo |\bexec |--rm |-- |node-\d )\s*(?:[A-Z_0-9]+=\S*\s+)*(?:\S*/)?keystone +([a-z].*)`)
	ended  = regexp.MustCompile(`\s#|[;|&>)]|\s<`)
	// inline is the program in running text.
	inline = regexp.MustCompile("`(?:\\S*/)?keystone ([a-z][^`]*)`")
)

// TestDocumentedCommands: each command that a document tells people to type exists, with its flags.
func TestDocumentedCommands(t *testing.T) {
	root := rootCommand()
	root.InitDefaultHelpCmd()

	found := 0
	for _, file := range documents(t) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		lines := []string{}
		for _, block := range fence.FindAllStringSubmatch(string(text), -1) {
			lines = append(lines, strings.Split(strings.ReplaceAll(block[1], "\\\n", " "), "\n")...)
		}

		for _, line := range lines {
			for _, call := range called.FindAllStringSubmatch(line, -1) {
				found++
				typed(t, root, file, ended.Split(call[1], 2)[0])
			}
		}

		for _, call := range inline.FindAllStringSubmatch(fence.ReplaceAllString(string(text), ""), -1) {
			found++
			typed(t, root, file, ended.Split(call[1], 2)[0])
		}
	}

	if found < 50 {
		t.Errorf("only %d commands were found in the documents", found)
	}
}

// documents are all that people read, and not those that are made from the program.
func documents(t *testing.T) []string {
	t.Helper()
	files := []string{"../../README.md", "../../deploy/BUNDLE.md"}
	if err := filepath.WalkDir("../../docs", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && filepath.Ext(path) == ".md" && entry.Name() != "commands.md" {
			files = append(files, path)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return files
}

// typed looks the words of a command line up in the tree of commands.
func typed(t *testing.T, root *cobra.Command, file, line string) {
	t.Helper()
	cmd, rest, err := root.Find(strings.Fields(line))
	if err != nil {
		t.Errorf("%s: keystone %s: %v", file, line, err)
		return
	}
	if cmd.HasSubCommands() && len(rest) > 0 && rest[0] == strings.ToUpper(rest[0]) {
		return // stands for any command
	}

	for i, word := range rest {
		name, isFlag := strings.CutPrefix(word, "--")
		name, _, _ = strings.Cut(name, "=")
		switch {
		case isFlag && name != "" && name != "help" && cmd.Flags().Lookup(name) == nil && cmd.InheritedFlags().Lookup(name) == nil:
			t.Errorf("%s: keystone %s: %s has no flag --%s", file, line, cmd.CommandPath(), name)
		case i == 0 && !isFlag && cli.ExpectsCommand(cmd):
			t.Errorf("%s: keystone %s: %s has no command %s", file, line, cmd.CommandPath(), word)
		}
	}
}

// TestQuotedSentences: what the page for troubles quotes is what some part of Keystone says.
func TestQuotedSentences(t *testing.T) {
	page, err := os.ReadFile("../../docs/run/troubleshoot.md")
	if err != nil {
		t.Fatal(err)
	}

	var source strings.Builder
	if err := filepath.WalkDir("../..", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		source.Write(text)
		return err
	}); err != nil {
		t.Fatal(err)
	}

	quoted := 0
	for line := range strings.Lines(string(page)) {
		sentence, isQuote := strings.CutPrefix(line, "> ")
		if !isQuote {
			continue
		}

		quoted++
		for part := range strings.SplitSeq(sentence, "…") {
			if part = strings.TrimSpace(part); !strings.Contains(source.String(), part) {
				t.Errorf("nothing says %q any more", part)
			}
		}
	}

	if quoted < 15 {
		t.Errorf("only %d sentences are quoted", quoted)
	}
}
