package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

func siteProfileCommand() *cobra.Command {
	return cli.Group("profile", "Manage profiles: configurations that many sites share",
		siteProfileCreateCommand(), siteProfileListCommand(), siteProfileShowCommand(), siteProfileUpdateCommand(), siteProfileDeleteCommand())
}

func siteProfileCreateCommand() *cobra.Command {
	cmd := siteSubcommand(&cobra.Command{
		Use:     "create NAME",
		Short:   "Create a profile",
		Long:    "Creates a profile: a choice of users, applications and settings that many sites can share. To assign the profile to a site, run \"keystone site add --profile\" or \"keystone site update --profile\".",
		Example: "  keystone site profile create ships --group Pilots --client wiki --admin-group Officers --max-age 30d",
	}, notAtSite, func(ctx context.Context, s siteCall) error {
		spec, _, err := siteProfileChange(s.cmd.Flags(), api.SiteProfile{})
		if err != nil {
			return err
		}

		spec.Name = api.To(s.args[0])
		created, err := s.CreateSiteProfile(ctx, spec)
		if err == nil {
			s.announce("Created the profile %s.", created.Name)
		}
		return s.printProfile(created, err)
	})

	definitionFlags(cmd.Flags())
	cmd.Flags().String("description", "", "description of the profile")
	return cmd
}

// siteProfileChange builds a change of a profile from the flags. given reports whether any of these flags was set.
func siteProfileChange(f *pflag.FlagSet, now api.SiteProfile) (spec api.SiteProfileSpec, given bool, err error) {
	site, given, err := selectionChange(f, valuesOfProfile(now))
	spec = api.SiteProfileSpec{
		Name:               site.Name,
		Roles:              site.Roles,
		Groups:             site.Groups,
		Clients:            site.Clients,
		AdminGroups:        site.AdminGroups,
		AllRoles:           site.AllRoles,
		NoPasswords:        site.NoPasswords,
		MaxAge:             site.MaxAge,
		EmergencyExtension: site.EmergencyExtension,
		Settings:           site.Settings,
	}
	if site.MaxExtension.Sent {
		spec.MaxExtension = api.To(&site.MaxExtension.Value)
	}
	if description, _ := f.GetString("description"); f.Changed("description") {
		spec.Description, given = api.To(description), true
	}
	return spec, given, err
}

func (s siteCall) printProfile(p api.SiteProfile, err error) error {
	if err != nil {
		return err
	}

	return describe(s.cmd, p,
		table.Row{"name", p.Name}, table.Row{"id", p.ID}, table.Row{"description", printable(p.Description)}, table.Row{"sites", p.SiteCount},
		table.Row{"groups", strings.Join(p.Groups, "\n")}, table.Row{"roles", wrapped(p.Roles)}, table.Row{"applications", strings.Join(p.Clients, "\n")},
		table.Row{"admin groups", strings.Join(p.AdminGroups, "\n")}, table.Row{"all roles", yes(p.AllRoles)}, table.Row{"password hashes", yes(!p.NoPasswords)},
		table.Row{"max age", shownFeedAge(p.MaxAge)}, table.Row{"max extension", shownFeedAge(p.MaxExtension)},
		table.Row{"emergency extension", shownFeedAge(p.EmergencyExtension)}, table.Row{"settings", shownPairs(p.Settings)})
}

func siteProfileListCommand() *cobra.Command {
	return siteSubcommand(&cobra.Command{
		Use:     "list",
		Short:   "List the profiles",
		Example: "  keystone site profile list",
	}, notAtSite, func(ctx context.Context, s siteCall) error {
		all, err := s.SiteProfiles(ctx)
		if err != nil {
			return err
		}

		rows := make([]table.Row, 0, len(all.Profiles))
		for _, p := range all.Profiles {
			rows = append(rows, table.Row{p.Name, p.SiteCount, wrapped(p.Groups), wrapped(p.Clients), shownFeedAge(p.MaxAge)})
		}
		return cli.Present(s.cmd, all, table.Row{"name", "sites", "groups", "applications", "max age"}, rows)
	})
}

func siteProfileShowCommand() *cobra.Command {
	return siteSubcommand(&cobra.Command{
		Use:     "show NAME",
		Short:   "Show a profile",
		Example: "  keystone site profile show ships",
	}, notAtSite, func(ctx context.Context, s siteCall) error { return s.printProfile(s.SiteProfile(ctx, s.args[0])) })
}

func siteProfileUpdateCommand() *cobra.Command {
	cmd := siteSubcommand(&cobra.Command{
		Use:   "update NAME",
		Short: "Change a profile, and all sites that use it",
		Long: `Changes only the fields whose flags you pass. --group, --role and --client replace a whole list. To change single
entries, use flags such as --add-group and --remove-group. If the change removes any access at a site, the command shows
who would lose access, and asks for confirmation.`,
		Example: "  keystone site profile update ships --add-client logbook\n  keystone site profile update ships --remove-group Pilots --dry-run",
	}, notAtSite, func(ctx context.Context, s siteCall) error { return updateProfile(ctx, s, s.args[0]) })

	f := cmd.Flags()
	definitionFlags(f)
	listEditFlags(f)
	f.String("name", "", "new name")
	f.String("description", "", "description of the profile")
	f.Bool("dry-run", false, "change nothing, and show the people and applications that the sites would lose")
	f.Bool("yes", false, "do not ask for confirmation if the change removes access at sites; required in scripts")
	return cmd
}

func updateProfile(ctx context.Context, s siteCall, name string) error {
	now, err := s.SiteProfile(ctx, name)
	if err != nil {
		return err
	}

	spec, given, err := siteProfileChange(s.cmd.Flags(), now)
	if err != nil {
		return err
	}
	if !given {
		return errors.New("no change was given: see keystone site profile update --help")
	}

	preview := api.AccessPreviewRequest{Kind: "site_profile", Name: now.ID, SitesOnly: true}
	text, err := json.Marshal(spec)
	if err = errors.Join(err, json.Unmarshal(text, &preview.Change)); err != nil {
		return err
	}

	loss, err := s.PreviewAccess(ctx, preview)
	if err != nil {
		return fmt.Errorf("the profile was not changed: %w", err)
	}

	s.warnOfReplacedLists("", valuesOfProfile(now))
	spec.DropPeople = operator.PrintSiteLoss(s.cmd.ErrOrStderr(), loss)
	if dryRun, _ := s.cmd.Flags().GetBool("dry-run"); dryRun {
		return describe(s.cmd, loss, table.Row{"would anybody lose access at this profile's sites?", yes(spec.DropPeople)})
	}

	if spec.DropPeople {
		if err := cli.Confirm(s.cmd, "the access listed above will be removed when each site gets its next data update from this cluster. Connected sites get the update within seconds"); err != nil {
			return err
		}
	}

	ctx, cancel := s.requestContext()
	defer cancel()

	changed, err := s.UpdateSiteProfile(ctx, now.ID, spec)
	if err == nil && changed.SiteCount > 0 {
		defer s.suggest("Sites that are connected to this cluster get the change within seconds. Each offline site must import a file with the update (a feed). "+
			"To write these files, run:", "keystone site feed --profile "+changed.Name+" -o FOLDER")
	}
	if err == nil && announceChange(s.cmd, "the profile "+now.Name, now, changed) {
		return nil
	}
	return s.printProfile(changed, err)
}

func siteProfileDeleteCommand() *cobra.Command {
	return siteSubcommand(&cobra.Command{
		Use:     "delete NAME",
		Short:   "Delete a profile that no site uses",
		Example: "  keystone site profile delete ships",
	}, notAtSite, func(ctx context.Context, s siteCall) error {
		if err := s.DeleteSiteProfile(ctx, s.args[0]); err != nil {
			return err
		}
		if cli.Summarize(s.cmd, "Deleted the profile %s.", s.args[0]) {
			return nil
		}
		return describe(s.cmd, map[string]string{"deleted": s.args[0]}, table.Row{"deleted", s.args[0]})
	})
}
