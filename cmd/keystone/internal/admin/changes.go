package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

// readBefore reads a resource that a command is about to change, so that the command can say what has changed. It
// returns nil for a script that replaces no list, and if the resource can't be read: the change then reports the problem
// itself.
func readBefore[T any](ctx context.Context, cmd *cobra.Command, scope string, read func(context.Context, string) (T, error), name string) *T {
	isWanted := cli.AtTerminal(cmd) || mayDropEntries(cmd.Flags())
	if !isWanted || cli.LacksScope(ctx, scope) {
		return nil
	}
	before, err := read(operator.WithoutPause(ctx), name)
	if err != nil {
		return nil
	}
	return &before
}

// presentChange lists the fields that differ from before, which is the result of readBefore. If before is nil, or in a
// script, it shows the whole resource.
func presentChange[T any](cmd *cobra.Command, what string, before *T, after T, show func(*cobra.Command, T) error) error {
	return presentChangeWithNote(cmd, what, before, after, show, "")
}

// presentChangeWithNote adds a line about the effect of the change below the changed fields.
func presentChangeWithNote[T any](cmd *cobra.Command, what string, before *T, after T, show func(*cobra.Command, T) error, note string) error {
	if before == nil {
		cli.Announce(cmd, "Saved %s.", what)
		return show(cmd, after)
	}
	if !cli.AtTerminal(cmd) {
		printDroppedEntries(cmd, *before, after)
		return show(cmd, after)
	}

	summary := describeChanges(cmd, what, *before, after)
	if note != "" {
		summary = withNote(strings.TrimSpace(summary), note)
	}

	cli.Summarize(cmd, "%s", summary)
	return nil
}

// printEnded tells people and scripts which credentials a change has ended.
func printEnded(cmd *cobra.Command, ended []string) {
	for _, sentence := range ended {
		fmt.Fprintln(cmd.ErrOrStderr(), printable(sentence))
	}
}

// announceChange lists the changed fields at once, for commands that print more afterwards. The result is false for scripts.
func announceChange[T any](cmd *cobra.Command, what string, before, after T) bool {
	return cli.Announce(cmd, "%s", strings.TrimSpace(describeChanges(cmd, what, before, after)))
}

func describeChanges(cmd *cobra.Command, what string, before, after any) string {
	lines, err := changedFields(before, after)
	switch {
	case err != nil:
		return fmt.Sprintf("Saved %s.", what)
	case len(lines) == 0 && slices.ContainsFunc(secretFlags, cmd.Flags().Changed): // the API never returns secrets
		return fmt.Sprintf("Saved %s. Apart from the secret that you gave, its settings are the same as before.", what)
	case len(lines) == 0:
		return fmt.Sprintf("Nothing was changed: %s has the same settings as before.", what)
	}
	return fmt.Sprintf("Changed %s:\n  %s\n", what, strings.Join(lines, "\n  "))
}

// secretFlags set fields that the API never returns.
var secretFlags = []string{"client-secret-file", "workload-bearer-token-file"}

// derivedFields change by themselves, or follow from other fields.
var derivedFields = []string{
	"updated_at", "last_used", "last_login", "total_requests", "sequence", "effective", "allowed_actions", "environment", "full_name",
	"effective_groups", "effective_roles", "memberships", "user_count", "member_count", "last_contact", "warnings", "attention",
	"ended", "obstacle",
}

// changedFields compares two versions of a resource, and returns a line for each field of the API that differs.
func changedFields(before, after any) ([]string, error) {
	old, next, err := ownFields(before, after)
	return compareFields("", old, next), err
}

// ownFields returns the fields of two versions of a resource, without the derived ones.
func ownFields(before, after any) (old, next map[string]json.RawMessage, err error) {
	if err := cmp.Or(decodeFields(before, &old), decodeFields(after, &next)); err != nil {
		return nil, nil, err
	}

	for _, field := range derivedFields {
		delete(old, field)
		delete(next, field)
	}
	return old, next, nil
}

// compareFields also looks into objects, so that a list in one of them shows which entries it has lost.
func compareFields(prefix string, old, next map[string]json.RawMessage) (lines []string) {
	all := map[string]json.RawMessage{}
	maps.Copy(all, old)
	maps.Copy(all, next)

	for _, field := range slices.Sorted(maps.Keys(all)) {
		var was, is map[string]json.RawMessage
		if json.Unmarshal(orNull(old[field]), &was) == nil && json.Unmarshal(orNull(next[field]), &is) == nil {
			lines = append(lines, compareFields(prefix+field+".", was, is)...)
		} else if change := describeChange(prefix+field, old[field], next[field]); change != "" {
			lines = append(lines, prefix+field+": "+change)
		}
	}
	return lines
}

func decodeFields(resource any, fields *map[string]json.RawMessage) error {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(resource); err != nil {
		return err
	}
	return json.Unmarshal([]byte(text.String()), fields)
}

// describeChange describes how the value of one field has changed. It returns "" if the values are the same.
func describeChange(field string, old, next json.RawMessage) string {
	from, to := valueOrNone(old), valueOrNone(next)
	if from == to {
		return ""
	}

	was, wasList := entriesOf(field, old)
	is, isList := entriesOf(field, next)
	if wasList && isList {
		var parts []string
		if added := missingFrom(was, is); len(added) > 0 {
			parts = append(parts, "added "+strings.Join(added, ", "))
		}
		if removed := missingFrom(is, was); len(removed) > 0 {
			parts = append(parts, "removed "+strings.Join(removed, ", "))
		}
		if len(parts) > 0 {
			return strings.Join(parts, "; ")
		}
	}

	if from == "true" || to == "true" { // false is often left out
		return fmt.Sprintf("%t → %t", from == "true", to == "true")
	}
	return from + " → " + to
}

// entriesOf returns the entries of a list: texts as they are, RADIUS rules as in their flags, and other entries as JSON.
func entriesOf(field string, value json.RawMessage) (entries []string, isList bool) {
	var list []json.RawMessage
	if json.Unmarshal(orNull(value), &list) != nil {
		return nil, false
	}

	for _, entry := range list {
		var text string
		var rule api.RADIUSAttribute
		if field == "radius.attributes" && json.Unmarshal(entry, &rule) == nil {
			text = radiusRuleText(rule)
		} else if json.Unmarshal(entry, &text) != nil {
			text = string(entry)
		}
		entries = append(entries, text)
	}
	return entries, true
}

func orNull(value json.RawMessage) json.RawMessage {
	if value == nil {
		return json.RawMessage("null")
	}
	return value
}

func valueOrNone(value json.RawMessage) string {
	if slices.Contains([]string{"", "null", `""`, "[]", "{}", "false"}, string(value)) {
		return "none"
	}
	return string(value)
}

// missingFrom returns the items that are not in the list.
func missingFrom(list, items []string) []string {
	return slices.DeleteFunc(slices.Clone(items), func(item string) bool { return slices.Contains(list, item) })
}
