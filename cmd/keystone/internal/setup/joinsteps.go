package setup

import (
	"fmt"
	"io"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
)

// joinSteps are what a new machine needs besides the join line, to run a node like this one. They name the files of
// secrets, and never their values.
type joinSteps struct {
	config     string   // the file that the join line creates
	files      []string // to copy
	lines      []string // to add to the configuration
	byHand     []string // the settings that can't be copied
	ownAddress string   // this machine's, if a line has it
}

// initSettings are written by keystone init itself, or matter only to a cluster's first node.
var initSettings = []string{"KEYSTONE_HTTP", "KEYSTONE_CLUSTER", "KEYSTONE_TIME", "KEYSTONE_TLS_DOMAIN"}

func joinStepsOf(from config.Sources, c config.Config) joinSteps {
	steps := joinSteps{config: config.PackagedFile}
	if c.File != "" && absoluteOrEmpty(c.File) != config.PackagedFile {
		steps.config = "keystone.yaml" // in the current folder, wherever this machine's is
	}

	values, _ := portableSettings(from, c)
	maps.DeleteFunc(values, func(name, _ string) bool { return slices.Contains(initSettings, name) })
	passed := strings.Fields(joinFlags(c))

	for _, s := range config.Settings {
		value, isSet := values[s.Env]
		if !isSet {
			continue
		}
		if value == "" || strings.HasPrefix(s.Env, applySetting) { // a secret without a file, or a file that names others
			steps.byHand = append(steps.byHand, s.Env)
			continue
		}

		if s.Secret || s.Env == languagesSetting || slices.Contains(fileSettings, s.Env) {
			steps.files = append(steps.files, value)
		}
		if port, isOwn := strings.CutPrefix(value, ownHost+":"); isOwn {
			steps.ownAddress, _, _ = net.SplitHostPort(c.Node.Advertise)
			value = net.JoinHostPort(steps.ownAddress, port)
		}
		if !slices.Contains(passed, "--"+s.Flag) {
			steps.lines = append(steps.lines, s.Key()+": "+strconv.Quote(value))
		}
	}

	for _, name := range slices.Sorted(maps.Keys(c.Traces.Variables)) { // a platform may set them for each machine
		if c.Traces.Variables[name] != "" {
			steps.byHand = append(steps.byHand, name)
		}
	}

	if len(steps.files) > 0 && steps.config == config.PackagedFile { // they hand the files to the service
		dropIns, _ := filepath.Glob(filepath.Join(filepath.Dir(kitDropIn), "*.conf"))
		steps.files = append(steps.files, dropIns...)
	}
	return steps
}

// tellBefore prints the steps before the join line.
func (s joinSteps) tellBefore(out io.Writer) {
	if len(s.files) == 0 {
		return
	}

	fmt.Fprintf(out, "Each machine that joins first needs some files of this one. Pack them here:\n\n"+
		"  (umask 077; tar -chPf keystone-files.tar %s)\n\n"+
		"Unpack them there. Then delete the archive on both machines, because it contains secrets:\n\n"+
		"  tar -xpPf keystone-files.tar\n\n", shellWords(s.files, " "))
}

// tellAfter prints the steps between the join line and the node's start.
func (s joinSteps) tellAfter(out io.Writer) {
	if len(s.lines) > 0 {
		// If the configuration is elsewhere, ls fails. Otherwise the lines would go into a file that no node reads.
		fmt.Fprintf(out, "Before you start the node there, add this node's other settings to its new configuration:\n\n"+
			"  ls %[1]s && printf '%%s\\n' \\\n    %[2]s \\\n    >> %[1]s\n", s.config, shellWords(s.lines, " \\\n    "))

		if s.config == config.PackagedFile {
			fmt.Fprintln(out, "  systemctl daemon-reload")
		}
		fmt.Fprintln(out)
	}

	if s.ownAddress != "" {
		fmt.Fprintf(out, "In these settings, replace %s with the address of that machine.\n\n", s.ownAddress)
	}
	if len(s.byHand) > 0 {
		fmt.Fprintf(out, "Also set these there, as on this machine: %s.\n\n", strings.Join(s.byHand, ", "))
	}
}

func shellWords(texts []string, separator string) string {
	words := make([]string, len(texts))
	for i, text := range texts {
		words[i] = cli.ShellWord(text)
	}
	return strings.Join(words, separator)
}
