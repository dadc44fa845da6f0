//go:build clusters

package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var (
	numericType = regexp.MustCompile(`^(u?int|float)\d*$`)
	// describesNumber finds the descriptions of counts, ports and positions. A phone number is a text.
	describesNumber = regexp.MustCompile(`number of|: a number|sequence number|how many|\bport (of|for|on)\b|in seconds|process ID`)
	parsedAsNumber  = regexp.MustCompile(`\bWholeNumber\((?:&[\w.]+, )?"([a-z-]+)"`)
)

// TestNumbersAreNInEveryHelp goes through all flags of all commands, so that a new one can't be forgotten.
func TestNumbersAreNInEveryHelp(t *testing.T) {
	parsed := flagsParsedAsNumbers(t)
	holdsNumber := func(flag *pflag.Flag) bool {
		if flag.Value.Type() != "string" {
			return numericType.MatchString(flag.Value.Type())
		}

		_, err := strconv.ParseFloat(flag.DefValue, 64)
		return err == nil || parsed[flag.Name] || describesNumber.MatchString(flag.Usage)
	}

	root := rootCommand()
	if err := root.Flags().Set("all", "true"); err != nil {
		t.Fatal(err)
	}

	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			walk(sub)
		}

		want := map[string]bool{}
		cmd.Flags().VisitAll(func(flag *pflag.Flag) { want[flag.Name] = !flag.Hidden && holdsNumber(flag) })

		var help strings.Builder
		cmd.SetOut(&help)
		cmd.HelpFunc()(cmd, nil)

		for name, isNumber := range want {
			if showsN := strings.Contains(help.String(), " --"+name+" N  "); showsN != isNumber {
				t.Errorf("%s --%s: holds a number: %t, shows N: %t. See cli.MarkNumbers",
					cmd.CommandPath(), name, isNumber, showsN)
			}
		}
	}

	walk(root)
}

// flagsParsedAsNumbers reads the names that the source code gives to cli.WholeNumber.
func flagsParsedAsNumbers(t *testing.T) map[string]bool {
	t.Helper()
	names := map[string]bool{}
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" {
			return err
		}

		source, err := os.ReadFile(path)
		for _, call := range parsedAsNumber.FindAllStringSubmatch(string(source), -1) {
			names[call[1]] = true
		}
		return err
	})
	if err != nil || len(names) == 0 {
		t.Fatalf("found no calls of cli.WholeNumber: %v", err)
	}
	return names
}
