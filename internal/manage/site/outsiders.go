package site

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// notReadyOlderRelease is the reason of an outsider whose site may keep them disabled.
const notReadyOlderRelease = api.AttentionOlderRelease

// predatesOutsiders tells whether a site has reported a release before 0.11.0, which keeps outsiders disabled.
func predatesOutsiders(report iam.SiteReport) bool {
	release, isKnown := reportedRelease(report)
	return isKnown && release < 11
}

// mayDisableOutsiders includes a site whose release is unknown, because "ready" must hold when a site goes offline.
func mayDisableOutsiders(report iam.SiteReport) bool {
	return report.Version == "" || predatesOutsiders(report)
}

// disablesOutsiders tells whether a site selects outsiders, and has reported a release that keeps them disabled.
func (f *Fleet) disablesOutsiders(s iam.Site) bool {
	if !f.r.RuleMarks(iam.ID{}).HadOutsiders || !predatesOutsiders(f.r.SiteStatus(s.ID).Report) {
		return false
	}

	sel := selectionRules(f.r, s)
	if sel.findCandidates() != nil { // such a site gets no feed at all
		return false
	}

	return slices.ContainsFunc(sel.candidates, func(id iam.ID) bool {
		u, _ := f.r.User(id)
		return u.Outsider
	})
}
