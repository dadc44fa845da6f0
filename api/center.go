package api

import "time"

// The states of a cluster toward a center.
const (
	FeedNone        = "none"      // it is no site
	FeedRequested   = "requested" // it has made a request, and has not joined
	FeedApplying    = "applying"  // its first feed is being applied
	FeedValid       = "valid"
	FeedEnding      = "ending" // half of the feed's time is over
	FeedExpired     = "expired"
	FeedClockBehind = "clock_behind"
	FeedRetired     = "retired"
)

// SiteStatus is the state of a site's feed and of its connection to the center.
type SiteStatus struct {
	// State is none, requested, applying, valid, ending, expired, clock_behind or retired.
	State       string `json:"state"`
	Name        string `json:"name"`        // The name that the center has given this site.
	Fingerprint string `json:"fingerprint"` // The fingerprint of this site's keys.
	// The fingerprint of the center's key, with which feeds must be signed.
	CenterFingerprint string `json:"center_fingerprint"`
	CenterURL         string `json:"center_url"`
	// The URL from which the site fetches feeds. Empty if feeds are imported as files.
	Link string `json:"link"`
	// LinkProblem is why the connection to the center is down. Empty if the connection works.
	LinkProblem string `json:"link_problem"`

	AsOf       *time.Time `json:"as_of"` // the date of the feed
	ValidUntil *time.Time `json:"valid_until"`
	People     int        `json:"people"` // The number of people in the feed.
	// The number of accounts that were created at the site.
	LocalPeople int `json:"local_people"`
	// SharesPasskeys says that passkeys of the center work here.
	SharesPasskeys bool `json:"shares_passkeys"`
	// Whether the site was restored from a backup and has not imported a feed since.
	Restored bool `json:"restored"`
	// The applications from the center that have no secret at this site yet.
	ClientsWithoutSecret []string `json:"clients_without_secret"`
	BlockCount           int      `json:"block_count"`
	// The ways in which the feed can still be extended.
	Extensions FeedExtensions `json:"extensions"`
}

// SiteEnrollment is a cluster's request to become a site of a center. The request contains no secret.
type SiteEnrollment struct {
	Request     string `json:"request"`
	Fingerprint string `json:"fingerprint"` // The fingerprint of the request, which the center shows too.
}

// SiteLinkRequest says how a site gets its feeds.
type SiteLinkRequest struct {
	// Link is the URL of the center. Empty if feeds come as files.
	Link string `json:"link"`
}

// FeedRequest imports a feed at a site.
type FeedRequest struct {
	Content []byte `json:"content"` // the file
	// The center's fingerprint, which you get from its administrator. If you set this field, this cluster joins that center as a site.
	Fingerprint string `json:"fingerprint,omitzero"`
	// Whether the new site will import its feeds as files, without a network connection to the center.
	Offline bool `json:"offline,omitzero"`
	// Whether to only check the file without importing it. This check accepts a feed regardless of which center signed it.
	DryRun bool `json:"dry_run,omitzero"`
}

// FeedImport describes an imported feed and the changes that it made.
type FeedImport struct {
	Name        string `json:"name"` // The name of the site.
	CenterURL   string `json:"center_url"`
	Fingerprint string `json:"fingerprint"` // The fingerprint of the key that signed the feed.
	// Whether this site had already joined the center that signed the feed.
	Trusted    bool      `json:"trusted"`
	AsOf       time.Time `json:"as_of"`
	ValidUntil time.Time `json:"valid_until"`
	People     int       `json:"people"`
	// Whether the site had already imported this feed.
	Repeated bool `json:"repeated"`
	Added    int  `json:"added"` // How many people, applications, groups, roles and scopes were added.
	Changed  int  `json:"changed"`
	Removed  int  `json:"removed"`
}

// SiteBlocks is one page of the people whom this site has blocked.
type SiteBlocks struct {
	Blocks []SiteBlock `json:"blocks"`
	// The cursor for the next page, or null on the last page.
	NextCursor *string `json:"next_cursor"`
}

// BlockRequest blocks a user at this site.
type BlockRequest struct {
	// The reason for the block, at most 200 bytes. The site reports the reason to the center.
	Reason string `json:"reason,omitzero"`
}

// SetupCode is a code for setting up a second factor at a site. It is for users from the center who have no second factor yet. The user
// needs both the code and their password.
type SetupCode struct {
	Username  string    `json:"username"`
	Code      string    `json:"code"` // shown only once
	ExpiresAt time.Time `json:"expires_at"`
}
