package admin

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
)

// selectionFlags say who and what travels to a site.
func selectionFlags(f *pflag.FlagSet) {
	f.StringArray("group", nil, "group whose members sign in at the site; can be repeated")
	f.StringSlice("role", nil, "role whose holders sign in at the site; can be repeated")
	f.StringSlice("client", nil, "client_id of an application that travels; can be repeated")
	f.String("max-age", "", "how long a feed is valid, from 1h to 365d (default: 14d)")
	f.Bool("no-passwords", false, "send no password hashes: people use a passkey, or a password that only the site has")
	f.Bool("all-roles", false, "also send the roles and groups of these people that neither the selection nor an application names")
	f.String("site-url", "", "address at which people sign in at the site (default: the one in its request)")
}

// selectionChange is what the flags that were given say.
func selectionChange(f *pflag.FlagSet) (spec api.SiteSpec, given bool, err error) {
	f.Visit(func(flag *pflag.Flag) {
		value := flag.Value.String()
		list, _ := f.GetStringSlice(flag.Name) // nothing for flags of other types
		switch flag.Name {
		case "group":
			spec.Groups = groupNames(f, "group")
		case "role":
			spec.Roles = api.To(list)
		case "client":
			spec.Clients = api.To(list)
		case "max-age":
			spec.MaxAge.Sent = true
			spec.MaxAge.Value, err = parseFeedAge(value)
		case "no-passwords":
			spec.NoPasswords = api.To(value == "true")
		case "all-roles":
			spec.AllRoles = api.To(value == "true")
		case "site-url":
			spec.URL = api.To(value)
		case "name":
			spec.Name = api.To(value)
		default:
			return
		}
		given = true
	})
	return spec, given, err
}

const wholeDay = 24 * time.Hour

// parseFeedAge reads days or a Go duration as seconds. An empty text is 0, which stands for the default.
func parseFeedAge(text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	age, err := time.ParseDuration(text)
	if number, inDays := strings.CutSuffix(text, "d"); inDays {
		var days uint64
		days, err = strconv.ParseUint(number, 10, 16)
		age = time.Duration(days) * wholeDay
	}
	if err != nil || age < iam.MinFeedAge || age > iam.MaxFeedAge {
		return 0, errors.New("--max-age must be from 1h to 365d, such as 14d or 36h")
	}
	return int64(age / time.Second), nil
}

// shownFeedAge is as --max-age takes it.
func shownFeedAge(seconds int64) string {
	age := time.Duration(seconds) * time.Second
	switch {
	case age%wholeDay == 0:
		return fmt.Sprintf("%dd", age/wholeDay)
	case age%time.Hour == 0:
		return fmt.Sprintf("%dh", age/time.Hour)
	}
	return age.String()
}

func previewRows(p api.SitePreview) []table.Row {
	passkeys := "do not work there: its address is not below the passkey domain"
	if p.SharesPasskeys {
		passkeys = "work there"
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
		{"need a reset link there", p.WithoutCredentials},
		{"need a setup code there", p.NeedSetupCode},
		{"administrators, who stay here", p.Administrators},
		{"removed from the site", p.Dropped},
	} {
		if some.who.Count > 0 {
			rows = append(rows, table.Row{some.title, shownPeople(some.who)})
		}
	}
	return append(rows,
		table.Row{"applications", strings.Join(p.Clients, "\n")}, table.Row{"groups", strings.Join(p.Groups, "\n")},
		table.Row{"roles", wrapped(p.Roles)}, table.Row{"scopes", wrapped(p.Scopes)})
}

// shownPeople counts people, and names those whom the node has named.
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

func sitePreviewCommand() *cobra.Command {
	cmd := aboutSite(&cobra.Command{
		Use: "preview NAME", Short: "Show who and what travels to a site",
		Long:    "Shows who and what travels to a site, or would after keystone site update with the same flags. It names up to 100 people of each kind.",
		Example: "  keystone site preview ship7\n  keystone site preview ship7 --group Officers",
	}, func(ctx context.Context, s siteCall) error {
		spec, _, err := selectionChange(s.cmd.Flags())
		if err != nil {
			return err
		}
		preview, err := s.PreviewSite(ctx, api.SitePreviewRequest{Site: s.args[0], SiteSpec: spec})
		if err != nil {
			return err
		}
		return describe(s.cmd, preview, previewRows(preview)...)
	})
	selectionFlags(cmd.Flags())
	return cmd
}

func siteUpdateCommand() *cobra.Command {
	cmd := aboutSite(&cobra.Command{
		Use: "update NAME", Short: "Change what travels to a site",
		Long: `Changes what the flags say of a site. A list takes the place of the one before; an empty text clears.
It asks if that removes 20 or more people from the site, or more than half of them.`,
		Example: `  keystone site update ship7 --group Crew --group Pilots --max-age 30d
  keystone site update ship7 --role "" --no-passwords=false`,
	}, updateSite)
	selectionFlags(cmd.Flags())
	cmd.Flags().String("name", "", "another name")
	cmd.Flags().Bool("yes", false, "do not ask before many people are removed; required in scripts")
	return cmd
}

func updateSite(ctx context.Context, s siteCall) error {
	spec, given, err := selectionChange(s.cmd.Flags())
	if err != nil {
		return err
	}
	if !given {
		return errors.New("nothing is to be changed: see keystone site update --help")
	}
	preview, err := s.PreviewSite(ctx, api.SitePreviewRequest{Site: s.args[0], SiteSpec: spec})
	if err != nil {
		return fmt.Errorf("the site was not changed: %w", err)
	}
	s.showForReview(previewRows(preview))
	if spec.DropPeople = preview.NeedsConfirmation; spec.DropPeople {
		question := fmt.Sprintf("this removes %s from the site, with the passwords and second factors that were set up there", countedPeople(preview.Dropped.Count))
		if err := cli.Confirm(s.cmd, question); err != nil {
			return err
		}
	}
	ctx, cancel := s.renewed()
	defer cancel()
	changed, err := s.UpdateSite(ctx, s.args[0], spec)
	if err != nil {
		return err
	}
	defer s.suggest("The change holds at the site with its next feed. If it has no link, carry one there:", "keystone site feed "+changed.Name)
	return s.printSite(changed)
}
