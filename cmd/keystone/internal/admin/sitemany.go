package admin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// forManySites sets up a command that calls one if it is given a site's name, and many if it is given --all or
// --profile instead.
func forManySites(cmd *cobra.Command, one, many func(context.Context, siteCall) error) *cobra.Command {
	cmd.Flags().Bool("all", false, "apply the command to all sites that are not retired, instead of one named site")
	if cmd.Flags().Lookup("profile") == nil {
		cmd.Flags().String("profile", "", "apply the command to all sites with this profile, instead of one named site")
	}

	cmd.Args = func(cmd *cobra.Command, args []string) error {
		all, _ := cmd.Flags().GetBool("all")
		profile, _ := cmd.Flags().GetString("profile")
		assigns := cmd.Flags().Lookup("var") != nil // then --profile can also be the new profile of the sites
		switch {
		case len(args) > 1, len(args) == 1 && args[0] == "", len(args) == 0 && !all && profile == "":
			return fmt.Errorf("%s needs NAME, --profile or --all", cmd.CommandPath())
		case len(args) == 1 && all, !assigns && profile != "" && (all || len(args) == 1):
			return fmt.Errorf("%s accepts only one of NAME, --profile and --all", cmd.CommandPath())
		}
		return nil
	}

	return aboutSite(cmd, func(ctx context.Context, s siteCall) error {
		if len(s.args) == 1 {
			return one(ctx, s)
		}
		return many(ctx, s)
	})
}

// findSites returns all pages of a list of sites.
func (s siteCall) findSites(q client.SiteQuery) (all api.Sites, err error) {
	all.Sites = []api.Site{}
	err = s.eachPart(func(ctx context.Context, cursor string) (*string, error) {
		q.Cursor = cursor
		page, err := s.FindSites(ctx, q)
		all.Sites = append(all.Sites, page.Sites...)
		all.Page = page.Page
		all.Fingerprint = page.Fingerprint
		return page.NextCursor, err
	})
	return all, err
}

// chosenSites returns the sites that --all or --profile names.
func (s siteCall) chosenSites() ([]api.Site, error) {
	var q client.SiteQuery
	if all, _ := s.cmd.Flags().GetBool("all"); !all {
		q.Profile, _ = s.cmd.Flags().GetString("profile")
	}
	found, err := s.findSites(q)
	return slices.DeleteFunc(found.Sites, func(site api.Site) bool { return site.State == api.SiteRetired }), err
}

// withinRateLimit makes one request. If the request hits the node's rate limit, it waits and tries again.
func (s siteCall) withinRateLimit(request func(context.Context) error) error {
	return s.eachPart(func(ctx context.Context, _ string) (*string, error) { return nil, request(ctx) })
}

// siteOutcome is what a command for many sites did to one of them.
type siteOutcome struct {
	Name    string `json:"name"`
	Result  string `json:"result,omitzero"`
	Problem string `json:"problem,omitzero"`
}

// eachSite calls do for each site, and prints the results. It continues after an error, so that one site does not hold
// up the others, and fails only at the end. did is the verb of the summary, such as "Retired".
func (s siteCall) eachSite(sites []api.Site, did string, do func(context.Context, api.Site) (result string, err error)) error {
	outcomes, rows, failed := []siteOutcome{}, []table.Row{}, 0
	progress := cli.NewProgress(s.cmd.ErrOrStderr())
	for i, site := range sites {
		progress.Report("Site %d of %d.", i+1, len(sites))
		o := siteOutcome{Name: site.Name}
		if err := s.withinRateLimit(func(ctx context.Context) (err error) {
			o.Result, err = do(ctx, site)
			return err
		}); err != nil {
			o.Result, o.Problem = "", err.Error()
			failed++
		}

		outcomes = append(outcomes, o)
		rows = append(rows, table.Row{o.Name, o.Result + o.Problem})
	}

	progress.End()
	s.announce("%s %d of %s.", did, len(sites)-failed, plural.Count(len(sites), "selected site", "selected sites"))
	err := cli.Present(s.cmd, map[string]any{"sites": outcomes}, table.Row{"site", "result"}, rows)
	if failed > 0 {
		err = errors.Join(err, fmt.Errorf("%d of %d sites failed", failed, len(sites)))
	}
	return err
}

// prepareFeedFolder is prepareOutput for the feeds of many sites.
func prepareFeedFolder(cmd *cobra.Command) (siteOutput, error) {
	if given, _ := cmd.Flags().GetString("output"); given != "" {
		if info, err := os.Stat(given); err != nil || !info.IsDir() {
			return siteOutput{}, errors.New("with --profile or --all, -o must name a folder that exists")
		}
	}
	return prepareOutput(cmd, feedFile)
}

func writeManyFeeds(_ context.Context, s siteCall) error {
	out, err := prepareFeedFolder(s.cmd)
	if err != nil {
		return err
	}

	sites, err := s.chosenSites()
	if err != nil {
		return err
	}

	return s.eachSite(sites, "Wrote feeds for", func(ctx context.Context, site api.Site) (string, error) {
		written, err := s.writeFeed(ctx, out, site.ID, site.Name)
		return written.File, err
	})
}

func resumeManySites(_ context.Context, s siteCall) error {
	sites, err := s.chosenSites()
	if err != nil {
		return err
	}

	sites = slices.DeleteFunc(sites, func(site api.Site) bool { return site.State != api.SitePaused })
	if len(sites) > 0 {
		s.say("You are about to resume data updates (feeds) for these paused sites: %s", wrapped(siteNames(sites)))
		if err := cli.Confirm(s.cmd, "resuming sends your user accounts to all these sites. If you retired one of them after the backup was made, it is no longer retired. "+
			"In that case, stop here and run \"keystone site retire\" for that site first"); err != nil {
			return err
		}
		defer s.suggestAfterResuming("NAME")
	}

	return s.eachSite(sites, "Resumed", func(ctx context.Context, site api.Site) (string, error) {
		_, err := s.ResumeSite(ctx, site.ID)
		return "resumed", err
	})
}

func retireManySites(_ context.Context, s siteCall) (err error) {
	if stolen, _ := s.cmd.Flags().GetBool("stolen"); stolen {
		return errors.New("--stolen works for only one site at a time, so it can't be combined with --all or --profile")
	}

	var last siteOutput
	writesFeeds := s.cmd.Flags().Changed("output")
	if writesFeeds {
		if last, err = prepareFeedFolder(s.cmd); err != nil {
			return err
		}
	}

	sites, err := s.chosenSites()
	if err != nil {
		return err
	}

	if len(sites) > 0 {
		if err := s.confirmRetiring(sites); err != nil {
			return err
		}
		defer s.suggest("To list the people whose password hashes were sent to a site:", "keystone site exposed NAME")

		if !writesFeeds {
			defer s.suggestFinalFeed("NAME")
		}
	}

	return s.eachSite(sites, "Retired", func(ctx context.Context, site api.Site) (string, error) {
		if _, err := s.RetireSite(ctx, site.ID); err != nil || !writesFeeds {
			return "retired", err
		}

		written, err := last.save(s.LastSiteFeed(ctx, site.ID))
		if err != nil {
			return "", fmt.Errorf("the site is retired, but the file that tells an offline site to delete its data was not saved. "+
				"To try again, run \"keystone site retire %s -o FOLDER\".\nCause: %w", site.Name, err)
		}
		return "retired; last feed: " + written.File, nil
	})
}

// confirmRetiring shows what each site holds, and asks once for all of them.
func (s siteCall) confirmRetiring(sites []api.Site) error {
	for _, site := range sites {
		var held api.SiteHoldings
		err := s.withinRateLimit(func(ctx context.Context) (err error) {
			held, err = s.SiteHoldings(ctx, site.ID)
			return err
		})

		s.say("You are about to retire the site %s.", site.Name)
		s.sayHoldings(held)
		if err != nil {
			s.say("If an application's keys or certificates were copied to the site %s, Keystone will stop accepting them. Redirect URIs that point to the site will be removed.\n"+
				"You can still retire the site, but Keystone can't list the affected applications: %v", site.Name, err)
		}
	}

	return cli.Confirm(s.cmd, "these sites will get no more updates. Your users will lose access to each site when the site next connects to this cluster, or when the site's data expires. "+
		"To use such a site again, you must set it up from scratch")
}

func siteNames(sites []api.Site) (names []string) {
	for _, site := range sites {
		names = append(names, site.Name)
	}
	return names
}

// updateManySites changes the profile that --profile names. With --all, it changes all sites instead, and previews the
// change for every site before it changes any.
func updateManySites(ctx context.Context, s siteCall) error {
	f := s.cmd.Flags()
	all, _ := f.GetBool("all")
	if f.Changed("name") || f.Changed("site-url") || (!all && f.Changed("var")) {
		return errors.New("--name, --site-url and --var apply to a single site: give the site's name instead of --all or --profile")
	}
	if profile, _ := f.GetString("profile"); !all {
		return updateProfile(ctx, s, profile)
	}

	sites, err := s.chosenSites()
	if err != nil {
		return err
	}

	specs, loses := map[string]api.SiteSpec{}, false
	for _, site := range sites {
		spec, preview, err := s.previewUpdate(site)
		if err != nil {
			return fmt.Errorf("no site was changed, because the preview of the change failed for the site %s: %w", site.Name, err)
		}

		s.warnOfReplacedLists(site.Name+": ", valuesOfSite(site))
		for _, line := range lossLines(preview) {
			s.say("%s: %s", site.Name, line)
			loses = true
		}

		spec.DropPeople = preview.NeedsConfirmation
		specs[site.ID] = spec
	}

	if loses {
		if err := cli.Confirm(s.cmd, "the access listed above will be removed when each site gets its next data update from this cluster. Connected sites get the update within seconds"); err != nil {
			return err
		}
	}

	return s.eachSite(sites, "Changed", func(ctx context.Context, site api.Site) (string, error) {
		_, err := s.UpdateSite(ctx, site.ID, specs[site.ID])
		return "changed", err
	})
}

// previewUpdate builds the change of a site from the flags, and asks the node for a preview of its effects.
func (s siteCall) previewUpdate(site api.Site) (spec api.SiteSpec, preview api.SitePreview, err error) {
	spec, given, err := selectionChange(s.cmd.Flags(), valuesOfSite(site))
	if err == nil && !given && s.cmd.Name() == "update" {
		err = errors.New("no change was given: see keystone site update --help")
	}
	if err != nil {
		return spec, preview, err
	}

	err = s.withinRateLimit(func(ctx context.Context) (err error) {
		preview, err = s.PreviewSite(ctx, api.SitePreviewRequest{Site: site.ID, SiteSpec: spec})
		return err
	})
	return spec, preview, err
}

// lossLines lists all the access that the previewed change would remove from the site.
func lossLines(p api.SitePreview) []string {
	if p.Dropped.Count == 0 {
		return p.Losses
	}
	return append([]string{plural.People(p.Dropped.Count) + " removed"}, p.Losses...)
}
