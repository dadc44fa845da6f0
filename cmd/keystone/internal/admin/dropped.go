package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
)

// Somebody who passes a flag that replaces a list may have meant to add an entry. So every such command names the
// entries that are gone, in a script too.

// mayDropEntries tells whether a flag can remove entries of a list without naming them.
func mayDropEntries(f *pflag.FlagSet) (may bool) {
	f.Visit(func(flag *pflag.Flag) {
		isList := flag.Value.Type() == "stringSlice" || flag.Value.Type() == "stringArray"
		isEdit := strings.HasPrefix(flag.Name, "add") || strings.HasPrefix(flag.Name, "remove")
		may = may || (isList && !isEdit)
	})

	// These replace the VLAN that a group has, and the keys of backups.
	return may || f.Changed("add-vlan") || f.Changed("new-key")
}

// printDroppedEntries names the entries that the lists of a resource have lost.
func printDroppedEntries(cmd *cobra.Command, before, after any) {
	old, next, err := ownFields(before, after)
	if err != nil {
		return
	}

	lines := droppedEntries("", old, next)
	for _, line := range lines {
		fmt.Fprintln(cmd.ErrOrStderr(), printable(line))
	}

	f := cmd.Flags()
	f.Visit(func(flag *pflag.Flag) {
		isReplaced := f.Lookup("add-"+flag.Name) != nil && flag.Value.Type() != "stringToString" && !cli.Cleared(f, flag.Name)
		if isReplaced && len(lines) > 0 {
			const advice = "--%s replaces the whole list. To keep the other entries, use --add-%[1]s.\n"
			fmt.Fprintf(cmd.ErrOrStderr(), advice, flag.Name)
		}
	})
}

// droppedEntries returns a line for each list or object that has lost entries. path is "" for the resource itself.
func droppedEntries(path string, old, next map[string]json.RawMessage) (lines []string) {
	report := func(from string, entries []string) {
		if len(entries) > 0 {
			lines = append(lines, fmt.Sprintf("Removed from %s: %s", from, strings.Join(entries, ", ")))
		}
	}

	var gone []string
	for _, name := range slices.Sorted(maps.Keys(old)) {
		field := strings.TrimPrefix(path+"."+name, ".")
		had, wasList := entriesOf(field, old[name])
		has, _ := entriesOf(field, next[name])

		var was, is map[string]json.RawMessage
		switch {
		case wasList:
			report(field, missingFrom(has, had))
		case path != "" && next[name] == nil:
			gone = append(gone, name)
		case cmp.Or(json.Unmarshal(old[name], &was), json.Unmarshal(orNull(next[name]), &is)) == nil:
			lines = append(lines, droppedEntries(field, was, is)...)
		}
	}

	report(path, gone)
	return lines
}
