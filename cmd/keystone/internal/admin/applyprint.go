package admin

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"unicode"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/manage/loss"
)

// maxShownValue is how many characters of a value are shown, so that a certificate does not hide the other changes.
const maxShownValue = 200

func printApplied(out io.Writer, done api.Applied) {
	signs := map[string]string{api.ActionCreate: "+", api.ActionUpdate: "~", api.ActionDelete: "-"}
	for _, c := range done.Changes {
		fmt.Fprintln(out, printable(strings.TrimSpace(signs[c.Action]+" "+c.Kind+" "+c.Name)))
		for _, m := range c.Members {
			if m.From == "" && m.To == "" {
				fmt.Fprintf(out, "    %s: changed\n", printable(m.Name))
			} else {
				fmt.Fprintf(out, "    %s: %s -> %s\n", printable(m.Name), shownValue(m.From), shownValue(m.To))
			}
		}
	}

	for _, note := range done.Notes {
		fmt.Fprintln(out, printable(note))
	}

	switch n := countActions(done); {
	case len(done.Changes) == 0:
		fmt.Fprintln(out, "Nothing to change.")
	case done.DryRun:
		fmt.Fprintf(out, "Dry run: %d to create, %d to update, %d to delete, %d unchanged.\n", n[api.ActionCreate], n[api.ActionUpdate], n[api.ActionDelete], done.Unchanged)
		printLoss(out, done.Loss)
	default:
		fmt.Fprintf(out, "%d created, %d updated, %d deleted, %d unchanged.\n", n[api.ActionCreate], n[api.ActionUpdate], n[api.ActionDelete], done.Unchanged)
	}
}

func countActions(done api.Applied) map[string]int {
	counts := map[string]int{}
	for _, c := range done.Changes {
		counts[c.Action]++
	}
	return counts
}

// printLoss words the loss itself, because a node of the previous release sends only the numbers.
func printLoss(out io.Writer, lost *api.AccessLoss) {
	if lost == nil {
		return
	}

	sentences := loss.Describe(*lost, false)
	if len(sentences) == 0 {
		sentences = []string{"Nobody would lose access."}
	}

	for _, sentence := range sentences {
		fmt.Fprintln(out, printable(sentence))
	}
	printWarnings(out, lost.Warnings)
}

func printWarnings(out io.Writer, warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintln(out, "Warning: "+printable(warning))
	}
}

func shownValue(value string) string {
	if runes := []rune(value); len(runes) > maxShownValue {
		value = string(runes[:maxShownValue]) + "…"
	}
	return printable(cmp.Or(value, "(default)"))
}

// printable replaces control characters, so that text from other people cannot control the terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}
