package iam

import (
	"strings"
	"time"
)

// HalfOver tells whether half of the feed's time has passed, from when operators are warned.
func (t FeedTerm) HalfOver(now Time) bool { return now-t.AsOf >= t.ValidUntil-now }

// Decides tells whether a setting, by its name, follows the center at a site with this term.
func (t FeedTerm) Decides(setting string) bool {
	setting = strings.ToUpper(setting)
	return strings.HasPrefix(setting, "PASSWORD_") || t.SharesPasskeys && setting == "KEYSTONE_PASSKEY_DOMAIN"
}

// SiteStanding is what a center can tell of a site.
type SiteStanding string

// The standings.
const (
	StandingNew     SiteStanding = "new" // no feed was made for it yet
	StandingValid   SiteStanding = "valid"
	StandingEnding  SiteStanding = "ending" // half of its feed's time is over
	StandingExpired SiteStanding = "expired"
	StandingPaused  SiteStanding = "paused"
	StandingRetired SiteStanding = "retired"
)

// SiteStandings are all of them.
var SiteStandings = []SiteStanding{StandingNew, StandingValid, StandingEnding, StandingExpired, StandingPaused, StandingRetired}

// reportTrusted is how long a report tells more than the feeds that were handed out. A site with a link sends six in that time.
const reportTrusted = time.Hour

// LikelyTerm is the feed that a site has, as far as its center knows: the one of a recent report, or else the newest that was handed
// out, because a site that gets files need not report at all.
func (s Site) LikelyTerm(status SiteStatus, now Time) FeedTerm {
	if r := status.Report; r.Applied.AsOf != 0 && now.Sub(status.LastContact) < reportTrusted {
		return FeedTerm{AsOf: r.Applied.AsOf, ValidUntil: r.ValidUntil}
	}
	return FeedTerm{AsOf: status.Issued.AsOf, ValidUntil: min(status.Deadline, status.Issued.AsOf.Add(s.MaxAge()))}
}

// Standing says how a site with that feed stands.
func (f FeedSource) Standing(s Site, term FeedTerm, now Time) SiteStanding {
	switch {
	case s.Retired():
		return StandingRetired
	case f.Pauses(s):
		return StandingPaused
	case term.AsOf == 0:
		return StandingNew
	case term.Expired(now):
		return StandingExpired
	case term.HalfOver(now):
		return StandingEnding
	}
	return StandingValid
}

// MayKnowPassword tells whether a user, whose hash the site was once sent, may still have a password that it has seen.
func (s Site) MayKnowPassword(u User) bool {
	return !Unusable(u.PasswordHash) && (!s.Retired() || u.PasswordChangedAt <= s.RetiredAt)
}
