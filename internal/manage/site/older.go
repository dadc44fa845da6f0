package site

import (
	"fmt"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// restriction is a part of a row that limits access, and that was added after format 1. A site that cannot enforce it
// disables the row.
type restriction struct {
	need string // its name in Row.Needs
	text string // what it is, for "NAME is disabled at the site, because it has TEXT"
	// release is the first one that enforces it for clients, as 4 for 0.4.0.
	release int
	has     func(iam.FeedChange) bool
}

// The first releases whose sites announce iam.FleetFormat and iam.PlaceholderFormat.
const (
	fleetRelease       = 4
	placeholderRelease = 13
)

// needsKeycloakOptions is in the Needs of a client with iam.Client.HasKeycloakOptions. A site that ignored these
// options would put more roles into the client's tokens.
const needsKeycloakOptions = "keycloak_options"

var restrictions = slices.Concat([]restriction{
	{"api", "the kind API", 12, isAPI},
	{"placeholders", "routes with placeholders", placeholderRelease, hasPlaceholders},
	{needsKeycloakOptions, "Keycloak compatibility options (such as Keycloak-style tokens or wildcard redirect URIs)", fleetRelease, func(c iam.FeedChange) bool {
		return c.Client != nil && c.Client.Client.HasKeycloakOptions()
	}},
	{"protocol", "the protocol LDAP or RADIUS", fleetRelease, func(c iam.FeedChange) bool { return c.Client != nil && c.Client.Client.Protocol != "" }},
	{"scim", "the protocol SCIM", 11, func(c iam.FeedChange) bool { return c.Client != nil && c.Client.Client.Protocol == iam.ProtocolSCIM }},
	{"workload", "a workload identity", fleetRelease, func(c iam.FeedChange) bool { return c.Client != nil && c.Client.Client.Workload != nil }},
}, restrictionsOfUsers(), []restriction{
	{"organization", "an organization", 11, isOwnedByOrganization},
})

// restrictionsOfUsers are the marks that iam.UserFields has. A mark that keeps a person out is sent as a disabled row.
func restrictionsOfUsers() (all []restriction) {
	for _, f := range iam.UserFields {
		if f.Audit != "" && f.Is.Direction == iam.IsRestriction {
			has := func(c iam.FeedChange) bool { return c.User != nil && f.IsOn(new(c.User.User())) }
			all = append(all, restriction{need: f.Word(), text: "the " + f.Word() + " mark", has: has})
		}
	}
	return all
}

func isAPI(c iam.FeedChange) bool { return c.Client != nil && c.Client.Client.IsAPI() }

func hasPlaceholders(c iam.FeedChange) bool {
	return c.Client != nil && slices.ContainsFunc(c.Client.Client.Routes, iam.Route.HasPlaceholder)
}

// disableAPIsWithPlaceholders is for a site whose cluster still reads placeholders as text. The first feed after its
// upgrade enables them.
func disableAPIsWithPlaceholders(part iam.FeedPart) {
	for i, c := range part.Changes {
		if hasPlaceholders(c) {
			part.Changes[i] = withoutAccess(c)
		}
	}
}

// dropSelfServiceKeys is for a site whose cluster can't store that field yet. The first feed after its upgrade brings it.
func dropSelfServiceKeys(part iam.FeedPart) {
	for i, c := range part.Changes {
		if c.Client != nil && len(c.Client.Client.SelfServiceKeys) > 0 {
			c.Client.Client.SelfServiceKeys = nil
			part.Changes[i].Digest = nil
		}
	}
}

// needsOf returns the Needs of a row.
func needsOf(c iam.FeedChange) (needs []string) {
	for _, r := range restrictions {
		if r.has(c) {
			needs = append(needs, r.need)
		}
	}
	return needs
}

// restrictionAfter describes the first restriction of a row that a release does not enforce. It is empty if the row has
// none.
func restrictionAfter(release int, c iam.FeedChange) string {
	for _, r := range restrictions {
		if r.release > release && r.has(c) {
			return r.text
		}
	}
	return ""
}

// reportedRelease returns 11 for 0.11.0.
func reportedRelease(report iam.SiteReport) (release int, isKnown bool) {
	_, err := fmt.Sscanf(report.Version, "0.%d", &release)
	return release, err == nil
}

// releasesOf returns the oldest and the newest release whose restrictions a site may enforce, by what it has announced.
func releasesOf(r *store.Reader, s iam.Site) (oldest, newest int) {
	switch format := r.SiteFormat(s); {
	case format < iam.FleetFormat:
		return 0, 0
	case format >= iam.PlaceholderFormat:
		return placeholderRelease, placeholderRelease
	}

	release, isKnown := reportedRelease(r.SiteStatus(s.ID).Report)
	if !isKnown {
		return fleetRelease, placeholderRelease - 1
	}

	release = min(release, placeholderRelease-1) // its cluster has not switched yet
	return release, release
}

func isUnknownNeed(need string) bool {
	return !slices.ContainsFunc(restrictions, func(r restriction) bool { return r.need == need })
}
