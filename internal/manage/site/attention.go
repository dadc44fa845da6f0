package site

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// AttentionReasons are all values of api.Site.Attention, the most urgent first.
var AttentionReasons = []string{
	api.AttentionPaused, api.AttentionExpired, api.AttentionUnconfirmed, api.AttentionAuditFork, api.AttentionEnding, api.AttentionNoFeed,
	api.AttentionDisabledApplications, api.AttentionMissingSecrets, api.AttentionURLDiffers, api.AttentionAuditGap, api.AttentionOlderRelease,
}

// brokenLogNotice is how long a gap or fork of an audit log needs attention. It must expire, because nobody can repair
// or dismiss a gap or fork.
const brokenLogNotice = 30 * 24 * time.Hour

// Fleet checks many sites in one state, and reads each client only once.
type Fleet struct {
	r       *store.Reader
	now     iam.Time
	source  iam.FeedSource
	clients map[iam.ID]*iam.Client // the cache of doubtfulClient; nil for a client that works at every site
}

// NewFleet returns a Fleet that is valid as long as the reader.
func NewFleet(r *store.Reader, now iam.Time) *Fleet {
	source, _ := r.FeedSource()
	return &Fleet{r: r, now: now, source: source, clients: map[iam.ID]*iam.Client{}}
}

// Attention returns the reasons why a site needs attention, the most urgent first. The list is never nil.
func (f *Fleet) Attention(s iam.Site) []string {
	if s.Retired() {
		return []string{}
	}

	status := f.r.SiteStatus(s.ID)
	report, term := status.Report, s.LikelyTerm(status, f.now)
	expired := term.AsOf != 0 && term.Expired(f.now)
	unconfirmed := !expired && report.Applied.AsOf != 0 && report.ValidUntil <= f.now

	if report.Applied.AsOf != 0 { // a newer feed that was handed out may never have arrived
		term = iam.FeedTerm{AsOf: report.Applied.AsOf, ValidUntil: report.ValidUntil}
	}

	brokeLately := f.now.Sub(status.Log.BrokenAt) < brokenLogNotice
	applies := map[string]bool{
		api.AttentionPaused:               f.source.Pauses(s),
		api.AttentionExpired:              expired,
		api.AttentionUnconfirmed:          unconfirmed,
		api.AttentionEnding:               term.AsOf != 0 && !expired && !unconfirmed && term.HalfOver(f.now),
		api.AttentionNoFeed:               term.AsOf == 0,
		api.AttentionAuditFork:            brokeLately && status.Log.Forks > 0,
		api.AttentionAuditGap:             brokeLately && status.Log.Gaps > 0,
		api.AttentionDisabledApplications: len(f.disabledClients(s)) > 0,
		api.AttentionMissingSecrets:       report.MissingSecrets > 0,
		api.AttentionURLDiffers:           reportsOtherURL(s, report),
		api.AttentionOlderRelease:         f.isOlder(s) || f.disablesOutsiders(s),
	}
	return slices.DeleteFunc(slices.Clone(AttentionReasons), func(reason string) bool { return !applies[reason] })
}

// Summary counts the sites that need attention.
func (f *Fleet) Summary() api.SiteSummary {
	out, counts := api.SiteSummary{Reasons: []api.AttentionCount{}}, map[string]int{}
	for _, s := range Unretired(f.r) {
		reasons := f.Attention(s)
		out.Sites, out.NeedAttention = out.Sites+1, out.NeedAttention+min(len(reasons), 1)
		for _, reason := range reasons {
			counts[reason]++
		}
	}

	for _, reason := range AttentionReasons {
		if counts[reason] > 0 {
			out.Reasons = append(out.Reasons, api.AttentionCount{Reason: reason, Sites: counts[reason]})
		}
	}
	return out
}

// isOlder tells whether a site has not announced the current format.
func (f *Fleet) isOlder(s iam.Site) bool {
	return f.r.SiteFormat(s) < iam.FleetFormat
}

// disabledClients returns why each client that works at the center is disabled at a site, by client_id.
func (f *Fleet) disabledClients(s iam.Site) map[string]string {
	reasons := map[string]string{}
	for _, id := range s.Clients {
		c := f.doubtfulClient(id)
		if c == nil {
			continue
		}

		if _, problem := c.AtSite(s); problem != "" {
			reasons[c.ClientID] = problem
			continue
		}

		_, newest := releasesOf(f.r, s)
		if text := restrictionAfter(newest, clientRow(*c)); text != "" {
			reasons[c.ClientID] = "it has " + text + ", which the site's Keystone release does not support"
		}
	}
	return reasons
}

func clientRow(c iam.Client) iam.FeedChange { return iam.FeedChange{Client: &iam.FedClient{Client: c}} }

// doubtfulClient returns a client if it has variables or restrictions, and so may not work at every site.
func (f *Fleet) doubtfulClient(id iam.ID) *iam.Client {
	if _, read := f.clients[id]; !read {
		f.clients[id] = nil
		if c, _ := f.r.Client(id); c.Active && (c.HasSiteAddresses() || restrictionAfter(0, clientRow(c)) != "") {
			f.clients[id] = &c
		}
	}
	return f.clients[id]
}

// warnings returns a message for each way in which a site does not work as its definition says. The list is never nil.
func (f *Fleet) warnings(s iam.Site) []string {
	all := []string{}
	if s.Retired() {
		return all
	}

	if f.isOlder(s) {
		all = append(all, "The site may still run a release before 0.4.0. If so, upgrade it. "+
			"Until the site reports its new release, you can't appoint its administrators or extend its offline time from here.",
			"A site with a release before 0.4.0 ignores this cluster's security settings, except for the password rules. "+
				"It also ignores roles and group memberships that expire before the person's account does.")
	}

	if f.disablesOutsiders(s) {
		all = append(all, "Outsiders are disabled at the site, because it runs a release before 0.11.0. "+
			"Upgrade the site, and then send it a new feed.")
	}

	if report := f.r.SiteStatus(s.ID).Report; reportsOtherURL(s, report) {
		all = append(all, fmt.Sprintf("The site reports that its URL is %q, but the main cluster has the URL %q for it. "+
			"Ask the site's administrator which URL is right. Then either run \"keystone site update %s --site-url URL\" at the main cluster, "+
			"or correct KEYSTONE_PUBLIC_URL at the site.", report.URL, s.URL, s.Name))
	}

	disabled := f.disabledClients(s)
	for _, name := range slices.Sorted(maps.Keys(disabled)) {
		all = append(all, fmt.Sprintf("The application %q is disabled at the site, because %s.", name, disabled[name]))
	}

	oldest, _ := releasesOf(f.r, s)
	for _, id := range s.Clients {
		c := f.doubtfulClient(id)
		if c == nil || disabled[c.ClientID] != "" {
			continue
		}

		if text := restrictionAfter(oldest, clientRow(*c)); text != "" {
			all = append(all, fmt.Sprintf("The application %q may not work at the site, because it has %s, "+
				"and the site has not reported its release. Import a report from the site.", c.ClientID, text))
		}
	}
	return all
}

// stateOf returns the value of api.Site.State.
func stateOf(s iam.Site, attention []string) string {
	switch {
	case s.Retired():
		return api.SiteRetired
	case slices.Contains(attention, api.AttentionPaused):
		return api.SitePaused
	case slices.Contains(attention, api.AttentionExpired):
		return api.SiteExpired
	case slices.Contains(attention, api.AttentionUnconfirmed):
		return api.SiteUnconfirmed
	}
	return api.SiteActive
}

// describeDefinition fills in a site's definition, and how the site differs from it.
func describeDefinition(r *store.Reader, s iam.Site, now iam.Time, out *api.Site) {
	f, names := NewFleet(r, now), nameSelection(r, s.Definition().SiteSelection)
	out.Attention, out.Warnings = f.Attention(s), f.warnings(s)
	out.State, out.Format = stateOf(s, out.Attention), r.SiteFormat(s)
	out.Roles, out.Groups, out.Clients, out.AdminGroups = names.Roles, names.Groups, names.Clients, names.AdminGroups
	out.AllRoles, out.NoPasswords, out.MaxAge, out.Settings = s.AllRoles, s.NoPasswords, s.MaxAgeSeconds, securityTexts(s.Settings)
	out.MaxExtension, out.EmergencyExtension, out.Variables = s.MaxExtensionSeconds, s.EmergencyExtensionSeconds, map[string]string{}
	maps.Copy(out.Variables, s.Variables)

	if p, exists := r.SiteProfile(s.Profile); exists {
		out.Profile, out.Added = p.Name, new(nameSelection(r, s.Added))
	}

	report, required := r.SiteStatus(s.ID).Report, requiredSecurity(r, s.Definition())
	stricter := report.Stricter.StricterThan(required)
	atSite, atCenter := securityTexts(stricter), securityTexts(required)
	out.DiskEncryption = report.DiskEncryption
	out.MissingSecrets, out.StricterSettings = report.MissingSecrets, []api.SiteSettingDifference{}
	for _, name := range stricter.Names() {
		if atSite[name] != atCenter[name] { // they are equal if only a grace period differs
			out.StricterSettings = append(out.StricterSettings, api.SiteSettingDifference{
				Name:     name,
				Required: atCenter[name],
				AtSite:   atSite[name],
			})
		}
	}
}
