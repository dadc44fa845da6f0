package doctor

import (
	"math"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The findings at a site.
const (
	feedExpired          code = "feed_expired"
	clockBehindFeed      code = "clock_behind_feed"
	siteRetired          code = "site_retired"
	siteWithoutAdmin     code = "site_without_admin"
	feedEnding           code = "feed_ending"
	linkDown             code = "link_down"
	siteRestored         code = "site_restored"
	blocksToReview       code = "blocks_to_review"
	clientsWithoutSecret code = "clients_without_secret"
	passkeysNotShared    code = "passkeys_not_shared"
	certificateBeforeEnd code = "certificate_ends_before_feed"
)

const (
	pageSiteFeeds    = "operator/site-feeds.html"
	pageSiteEnroll   = "operator/site-enroll.html"
	pageSiteRecovery = "operator/site-recovery.html"
	pageSiteRetiring = "operator/site-retiring.html"
	importFeed       = "keystone site import FILE"
	showSite         = "keystone site status"
)

var criticalAtSite = []text{
	{
		feedExpired, critical, "This site's copy of the center's users (the feed) expired on %s. These users can't sign in.",
		"Import a new feed, repair the network link to the center, or ask the center for a code that extends the current feed.", importFeed, "operator/site-deadline.html",
	},
	{
		clockBehindFeed, critical, "Users from the center can't sign in, because this site's clock is behind the center's. The center's last update (feed) is dated %s, which is in the future here.",
		"Correct the clock of this site. If it is already correct, ask the center to correct its clock.", showSite, "operator/site-deadline.html#a-wrong-clock",
	},
	{
		siteRetired, critical, "The center has retired this site, so only the site's local accounts remain.",
		"To enroll the site again, set up the site with an empty data folder.", showSite, pageSiteRetiring,
	},
	{
		siteWithoutAdmin, critical, "No administrator can sign in at this site. The users that the center sends to this site include no administrator.", "Create an administrator on a node of this site.",
		"keystone admin create --username NAME --email ADDRESS", pageSiteEnroll,
	},
}

var warningsAtSite = []text{
	{feedEnding, warning, "This site's copy of the center's users (the feed) expires on %s. More than half of the feed's lifetime has passed.", "Import a new feed, or repair the network link to the center.", importFeed, pageSiteFeeds + "#as-files"},
	{
		linkDown, warning, "The link to the center is down, so the center's revocations don't reach this site: %s",
		"Check the network and the address of the center. Until the link works again, create feed files at the center and import them here.", showSite, pageSiteFeeds + "#over-a-link",
	},
	{
		siteRestored, warning, "This site was restored from a backup, so people who were removed or blocked after the backup may be able to sign in.",
		"Import a new feed from the center. The feed restores the blocks that this site had reported to the center. If you blocked or locked other users after the backup, block or lock them again.", importFeed, pageSiteRecovery + "#after-a-restore-of-a-site",
	},
	{
		blocksToReview, warning, "%d {person is|people are} blocked at this site until you review their access. It had been revoked, but came back when the center was restored from a backup.",
		"Ask the center's administrators which of these people should have access, and unblock those people. Block the others yourself, which replaces the automatic block.", "keystone site blocks", pageSiteRecovery + "#after-a-restore-of-the-center",
	},
	{
		clientsWithoutSecret, warning, "%d {application|applications} from the center {has|have} no client secret at this site yet.", "Create a secret for each application. Enter each secret in this site's installation of the application.",
		"keystone site secrets FOLDER", pageSiteEnroll + "#client-secrets",
	},
	{
		passkeysNotShared, warning, "Passkeys from the center do not work here. They were created for the domain %s, but this site already has passkeys for a different domain.",
		"Remove all passkeys that were created at this site. The center's passkeys then arrive with the next update (feed).", showSite, pageSiteEnroll + "#passkeys",
	},
	{
		certificateBeforeEnd, warning, "The TLS certificate expires on %s. This site's copy of the center's users (the feed) is valid for longer than that.",
		"Install a certificate that expires later than the feed. Don't rely on renewing the certificate, because renewal may fail while the site has no network connection.", "", pageSiteEnroll + "#passkeys",
	},
}

// remediesAtSite replace those that would not help at a site. They have no command, which would be one for the center.
var remediesAtSite = map[code]string{
	noApplication:         "Select applications for this site at the center, or register a local application here.",
	noPeople:              "Select people for this site at the center, or create local accounts here.",
	peerCertificateEnding: "Get new metadata from these applications or providers. Enter it in Keystone before they start using their new keys. If an application or provider comes from the center, enter its metadata at the center.",
	settingsIgnored:       "The nodes ignore their own values. They use the cluster's settings and the center's password rules. Remove the differing values from each node's configuration.",
}

// checkSite comes after the other checks, some of whose findings it puts differently.
func (e *examination) checkSite(r *store.Reader) {
	center, _ := r.Center()
	if !center.Joined() {
		return
	}
	e.adaptToSite()
	if center.Applied.Retired {
		e.report(siteRetired)
		return
	}
	term, _ := r.FeedTerm()
	e.checkTerm(term)
	if center.Link != "" && center.LinkProblem != "" {
		e.report(linkDown, center.LinkProblem)
	}
	if center.Behind {
		e.report(siteRestored)
	}
	if domain := center.Begun.PasskeyDomain; e.settings.SharesPasskeysWith(domain, false) && !e.settings.SharesPasskeysWith(domain, r.HasPasskeys()) {
		e.report(passkeysNotShared, domain)
	}
	var waiting []string
	for _, c := range r.Clients(iam.ID{}, math.MaxInt32) {
		if c.Active && c.AwaitsSecret() {
			waiting = append(waiting, c.ClientID)
		}
	}
	e.reportEach(clientsWithoutSecret, iam.ScopeReadClients, waiting)
	e.checkBlocks(r)
}

func (e *examination) adaptToSite() {
	if _, found := e.found[noAdmin]; found {
		delete(e.found, noAdmin)
		e.report(siteWithoutAdmin)
	}
	for c, remedy := range remediesAtSite {
		if f, found := e.found[c]; found {
			f.Remedy, f.Command = remedy, ""
			e.found[c] = f
		}
	}
}

func (e *examination) checkTerm(term iam.FeedTerm) {
	end := term.ValidUntil.Std()
	switch now := iam.TimeOf(e.now); {
	case term.AsOf == 0: // the first feed is being applied
	case term.Expired(now):
		e.report(feedExpired, date(end))
	case term.ClockBehind(now):
		e.report(clockBehindFeed, date(term.AsOf.Std()))
	case term.HalfOver(now):
		e.report(feedEnding, date(end))
	}
	if until := e.local.CertificateUntil; until.After(e.now) && until.Before(end) {
		e.report(certificateBeforeEnd, date(until))
	}
}

// checkBlocks reads only the accounts that it names: a restore may have blocked everybody.
func (e *examination) checkBlocks(r *store.Reader) {
	count, names := 0, []string(nil)
	for _, b := range r.Blocks(iam.ID{}, iam.MaxSitePeople) {
		if !b.Review {
			continue
		}
		if count++; len(names) < maxSubjects {
			if u, exists := r.User(b.User); exists {
				names = append(names, u.Username)
			}
		}
	}
	e.reportSome(blocksToReview, iam.ScopeReadUsers, count, names)
}
