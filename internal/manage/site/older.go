package site

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// restriction is a part of a row that limits access, and that was added after format 1. A site that cannot enforce it
// disables the row.
type restriction struct {
	need string // its name in Row.Needs
	text string // what it is, for "NAME is disabled at the site, because it has TEXT"
	has  func(iam.FeedChange) bool
}

// needsKeycloakOptions is in the Needs of a client with iam.Client.HasKeycloakOptions. A site that ignored these
// options would put more roles into the client's tokens.
const needsKeycloakOptions = "keycloak_options"

var restrictions = slices.Concat([]restriction{
	{"api", "the kind API", isAPI},
	{needsKeycloakOptions, "Keycloak compatibility options (such as Keycloak-style tokens or wildcard redirect URIs)", func(c iam.FeedChange) bool {
		return c.Client != nil && c.Client.Client.HasKeycloakOptions()
	}},
	{"protocol", "the protocol LDAP or RADIUS", func(c iam.FeedChange) bool { return c.Client != nil && c.Client.Client.Protocol != "" }},
	{"scim", "the protocol SCIM", func(c iam.FeedChange) bool { return c.Client != nil && c.Client.Client.Protocol == iam.ProtocolSCIM }},
	{"workload", "a workload identity", func(c iam.FeedChange) bool { return c.Client != nil && c.Client.Client.Workload != nil }},
}, restrictionsOfUsers(), []restriction{
	{"organization", "an organization", isOwnedByOrganization},
})

// restrictionsOfUsers are the marks that iam.UserFields has. A mark that keeps a person out is sent as a disabled row.
func restrictionsOfUsers() (all []restriction) {
	for _, f := range iam.UserFields {
		if f.Audit != "" && f.Is.Direction == iam.IsRestriction {
			has := func(c iam.FeedChange) bool { return c.User != nil && f.IsOn(new(c.User.User())) }
			all = append(all, restriction{f.Word(), "the " + f.Word() + " mark", has})
		}
	}
	return all
}

func isAPI(c iam.FeedChange) bool { return c.Client != nil && c.Client.Client.IsAPI() }

// needsOf returns the Needs of a row.
func needsOf(c iam.FeedChange) (needs []string) {
	for _, r := range restrictions {
		if r.has(c) {
			needs = append(needs, r.need)
		}
	}
	return needs
}

// restrictionOf describes the first restriction of a row, and is empty if it has none.
func restrictionOf(c iam.FeedChange) string {
	for _, r := range restrictions {
		if r.has(c) {
			return r.text
		}
	}
	return ""
}

func isUnknownNeed(need string) bool {
	return !slices.ContainsFunc(restrictions, func(r restriction) bool { return r.need == need })
}
