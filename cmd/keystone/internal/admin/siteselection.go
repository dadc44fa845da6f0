package admin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

func (s siteCall) previewRows(p api.SitePreview) []table.Row {
	passkeys := "passkeys from the main cluster do not work at the site,\n" +
		"because the site's host name is outside\nthe main cluster's domain for passkeys"
	if p.SharesPasskeys {
		passkeys = "work at the site"
	}

	rows := []table.Row{
		{"address", printable(p.URL)},
		{"site's fingerprint", p.Fingerprint},
		{"people", shownPeople(p.People)},
		{"password hashes", p.PasswordHashes},
		{"passkeys", passkeys},
	}
	for _, some := range []struct {
		title string
		who   api.SomePeople
	}{
		{"people who need a password reset link\nto sign in at the site", p.WithoutCredentials},
		{"people who need a code from the site\nto set up a second factor there,\nunless they have already done so", p.NeedSetupCode},
		{"Keystone administrators, whose accounts\nare never copied to a site", p.Administrators},
		{"people that this change\nwould remove from the site", p.Dropped},
	} {
		if some.who.Count > 0 {
			rows = append(rows, table.Row{some.title, shownPeople(some.who)})
		}
	}

	for _, text := range p.Losses {
		rows = append(rows, table.Row{"effect of the change", printable(text)})
	}

	for _, text := range p.Warnings {
		rows = append(rows, table.Row{"warning", wrappedText(text)})
	}

	return append(rows,
		table.Row{"applications", strings.Join(p.Clients, "\n")}, table.Row{"groups", strings.Join(p.Groups, "\n")},
		table.Row{"roles", wrapped(p.Roles)}, table.Row{"scopes", wrapped(p.Scopes)})
}

// shownPeople formats a number of people, followed by the usernames that the node has listed.
func shownPeople(some api.SomePeople) string {
	if some.Count == 0 {
		return "0"
	}
	text := fmt.Sprintf("%d\n%s", some.Count, wrapped(some.Usernames))
	if more := some.Count - len(some.Usernames); more > 0 {
		text += fmt.Sprintf("\nand %d more", more)
	}
	return text
}

// wrapped lists names in lines that keep a table narrow.
func wrapped(names []string) string {
	const width = 60
	var b strings.Builder
	column := 0
	for i, name := range names {
		switch {
		case i == 0:
		case column+len(name) > width:
			b.WriteString(",\n")
			column = 0
		default:
			b.WriteString(", ")
		}

		b.WriteString(name)
		column += len(name) + len(", ")
	}
	return b.String()
}

// wrappedText breaks sentences into lines that keep a table narrow.
func wrappedText(sentences string) string { return text.WrapSoft(printable(sentences), 70) }

func sitePreviewCommand() *cobra.Command {
	cmd := aboutSite(&cobra.Command{
		Use:     "preview NAME",
		Short:   "Show which user accounts and applications are copied to a site",
		Long:    "Shows which user accounts and applications are copied to a site. To preview a change, add the flags that you would\npass to \"keystone site update\". Each list in the output names at most 100 people.",
		Example: "  keystone site preview ship7\n  keystone site preview ship7 --group Officers",
	}, func(ctx context.Context, s siteCall) error {
		site, err := s.Site(ctx, s.args[0])
		if err != nil {
			return err
		}

		_, preview, err := s.previewUpdate(site)
		if err != nil {
			return err
		}
		return describe(s.cmd, preview, s.previewRows(preview)...)
	})

	selectionFlags(cmd.Flags())
	listEditFlags(cmd.Flags())
	return cmd
}

func siteUpdateCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "update [NAME]",
		Short: "Change which user accounts and applications are copied to one or more sites",
		Long: `Changes only the fields whose flags you pass. --group, --role and --client replace a whole list, and --clear group
empties one. To change single entries, use flags such as --add-group and --remove-group.

The command shows who would lose access at the site. At a terminal, it then asks for confirmation. A script needs --yes
if the change removes at least 20 people or more than half of the site's people, or if it ends a client's keys. To see
the result for one site without making the change, run "keystone site preview NAME" with the same flags.

A profile is a configuration that many sites share. --profile has two uses:

  - With a site's name or --all, it assigns the profile to that site or to all sites.
  - Without either, it edits the profile itself, like "keystone site profile update".`,
		Example: `  keystone site update ship7 --add-client logbook --max-age 30d
  keystone site update ship7 --profile ships --var domain=ship7.example.com
  keystone site update --all --profile ships`,
	}
	selectionFlags(cmd.Flags())
	listEditFlags(cmd.Flags())
	cmd.Flags().String("name", "", "new name")
	cmd.Flags().Bool("yes", false, "do not ask for confirmation if the change removes access at a site")
	return forManySites(cmd, updateSite, updateManySites)
}

const endsClientKeys = "the credentials of the client named above will stop working at this cluster for good"

func updateSite(ctx context.Context, s siteCall) error {
	site, err := s.Site(ctx, s.args[0])
	if err != nil {
		return err
	}

	spec, preview, err := s.previewUpdate(site)
	if err != nil {
		return fmt.Errorf("the site was not changed: %w", err)
	}

	s.showForReview(s.previewRows(preview))
	s.warnOfReplacedLists("", valuesOfSite(site))

	spec.DropPeople = preview.NeedsConfirmation
	if spec.DropPeople {
		err = cli.Confirm(s.cmd, fmt.Sprintf("this change will remove %s from the site", plural.People(preview.Dropped.Count)))
	} else if preview.EndsClientKeys {
		err = cli.Confirm(s.cmd, endsClientKeys)
	} else if len(lossLines(preview)) > 0 && cli.CanAsk(s.cmd) { // scripts have never needed --yes for this
		err = cli.Confirm(s.cmd, "the access listed above will be removed when the site gets its next data update from this cluster. A connected site gets the update within seconds")
	}

	if err != nil {
		return err
	}

	ctx, cancel := s.requestContext()
	defer cancel()

	changed, err := s.UpdateSite(ctx, s.args[0], spec)
	if err != nil {
		return err
	}
	defer s.suggest("If the site is connected to this cluster, it gets the change within seconds. "+
		"An offline site must import a file with the update (a feed). To write that file, run:", "keystone site feed "+changed.Name)

	if announceChange(s.cmd, "the site "+site.Name, site, changed) {
		return nil
	}
	return s.printSite(changed)
}

// warnOfReplacedLists names the entries that the flags will drop, in case the operator meant to add one. Each line
// begins with prefix.
func (s siteCall) warnOfReplacedLists(prefix string, now siteValues) {
	f := s.cmd.Flags()
	spec, _, _ := selectionChange(f, now) // the caller has checked the flags
	warn := func(flag string, had, next []string) {
		dropped, _ := editEntries(had, nil, next, iam.Fold)
		if !f.Changed(flag) || len(dropped) == 0 {
			return
		}

		advice := ""
		if f.Lookup("add-"+flag) != nil {
			advice = fmt.Sprintf(" To add an entry and keep the existing entries, use --add-%s.", flag)
		}

		entries := printable(strings.Join(dropped, ", "))
		s.say("%s--%s replaces the whole list, so it removes %s.%s", prefix, flag, entries, advice)
	}

	warn("group", now.Groups, spec.Groups.Value)
	warn("role", now.Roles, spec.Roles.Value)
	warn("client", now.Clients, spec.Clients.Value)
	warn("admin-group", now.AdminGroups, spec.AdminGroups.Value)

	names := func(pairs map[string]string) []string { return slices.Sorted(maps.Keys(pairs)) }
	if cli.Cleared(f, "setting") {
		warn("setting", names(now.settings), names(spec.Settings.Value))
	}
	if cli.Cleared(f, "var") {
		warn("var", names(now.variables), names(spec.Variables.Value))
	}
}
