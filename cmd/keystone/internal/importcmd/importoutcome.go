package importcmd

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// printOutcome prints the lines with which the results of a dry run, an import and a verification begin.
func printOutcome(out io.Writer, o importer.Outcome, partial bool) {
	if o.Users == 0 && partial {
		return
	}

	users := plural.Count(o.Users, "user", "users")
	if partial {
		users += " in this run"
	}

	cli.PrintWrapped(out, "Can sign in: ", fmt.Sprintf("%d of %s.", o.CanSignIn, users))

	reasons := map[string]int{}
	for reason, n := range o.CannotSignIn {
		reasons[access.Decision(reason).Label()] += n
	}

	printNames(out, "Can't sign in: ", largestFirst(reasons))
	if o.EmailOnly {
		cli.PrintWrapped(out, "Usernames: ", "none, so people sign in with their email address. If they use another name today, "+
			"set tables.users.columns.username to its column in the mapping.")
	}
	if len(o.Roles) == 0 {
		cli.PrintWrapped(out, "Roles: ", "nobody has one from the source.")
	}

	printNames(out, "Roles: ", largestFirst(o.Roles))
	printNames(out, "Groups: ", largestFirst(o.Groups))
	printNames(out, "Organizations: ", largestFirst(o.Organizations))

	if names := slices.Sorted(maps.Values(o.NewOrganizations)); len(names) > 0 { // all of them, because one may be a typo
		cli.PrintWrapped(out, fmt.Sprintf("New organizations (%d): ", len(names)), strings.Join(names, ", ")+".")
	}
	if o.Moved > 0 {
		cli.PrintWrapped(out, "Change of organization: ", plural.Count(o.Moved, "existing user", "existing users")+".")
	}
	if len(o.NewOrganizations) > 0 {
		cli.PrintWrapped(out, "Next: ", "an organization's people can use only the applications that admit them. "+
			"To admit one, run keystone client update CLIENT --add-admit org/NAME. "+
			"To admit everybody who has the role user, write --add-admit user.")
	}

	if len(o.StayedBehind) > 0 {
		cli.PrintWrapped(out, "Data not imported: ", strings.Join(o.StayedBehind, ", ")+".")
	}

	if o.UnprovenKeys != "" {
		cli.PrintWrapped(out, "API keys: ", o.UnprovenKeys)
	}

	changes, _ := describeAccessChanges(o)
	printNames(out, "Would change: ", changes)
}

func largestFirst(counts map[string]int) []string {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], strings.Compare(a, b)) })
	for i, name := range names {
		names[i] = fmt.Sprintf("%s (%d)", name, counts[name])
	}
	return names
}

func printNames(out io.Writer, title string, names []string) {
	const most = 40
	if len(names) > most {
		names = append(names[:most:most], fmt.Sprintf("and %d more", len(names)-most))
	}
	if len(names) > 0 {
		cli.PrintWrapped(out, title, strings.Join(names, ", ")+".")
	}
}
