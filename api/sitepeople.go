package api

import "time"

// The reasons for which somebody could not sign in at a site.
const (
	NotReadyAdministrator        = "administrator"
	NotReadyDisabled             = "disabled"
	NotReadyLocked               = "locked"
	NotReadyLeftDirectory        = "left_directory"
	NotReadyProviderDisabled     = "provider_disabled"
	NotReadyUnconfirmed          = "unconfirmed"
	NotReadyExpired              = "expired"
	NotReadyBlocked              = "blocked"
	NotReadyNeedsDirectorySignIn = "needs_directory_sign_in"
	NotReadyPasswordNotCached    = "password_not_cached"
	NotReadyNeedsChosenPassword  = "needs_chosen_password"
	NotReadyWeakHash             = "weak_hash"
	NotReadyNoPassword           = "no_password"
	NotReadyNeedsSetupCode       = "needs_setup_code"
	NotReadyNeedsFeed            = "needs_feed"
	NotReadyFeedExpired          = "feed_expired"
)

// SiteReadiness says who could not sign in at a site now, as far as the center knows.
type SiteReadiness struct {
	Site     string `json:"site"`      // The name of the site.
	Ready    int    `json:"ready"`     // how many of the selected people could sign in
	NotReady int    `json:"not_ready"` // How many of the selected people could not sign in.
	// Up to 100 of the people who could not sign in.
	People []UnreadyPerson `json:"people"`
	// The cursor for the next page, or null on the last page.
	NextCursor *string `json:"next_cursor"`
}

// UnreadyPerson is somebody who could not sign in at a site.
type UnreadyPerson struct {
	ID       string `json:"id"`
	Username string `json:"username"`
	Reason   string `json:"reason"` // a code, such as needs_setup_code
	Advice   string `json:"advice"` // A sentence that gives the reason and says how to fix it.
}

// PersonSites says at which sites a person could sign in now.
type PersonSites struct {
	Sites []PersonSite `json:"sites"` // All sites that receive the person's account.
	// MayChoosePassword says that the person signs in through OpenID Connect or SAML, and can choose a password for sites.
	MayChoosePassword bool `json:"may_choose_password"`
	// When the person chose their password for sites. For an LDAP user, when Keystone cached the directory password. Null if the center
	// stores no such password.
	PasswordSetAt *time.Time `json:"password_set_at"`
}

// PersonSite is a site that receives a person's account from the center.
type PersonSite struct {
	Name   string `json:"name"`            // The name of the site.
	URL    string `json:"url"`             // The URL at which people sign in at the site.
	Ready  bool   `json:"ready"`           // Whether the person could sign in at the site now.
	Reason string `json:"reason,omitzero"` // Why the person could not sign in, as a code such as needs_setup_code.
	Advice string `json:"advice,omitzero"` // A sentence that explains why the person could not sign in, and how an administrator can fix that.
	// LastSignIn is the person's latest sign-in that the site has reported.
	LastSignIn *time.Time `json:"last_sign_in"`
}

// PasswordForSitesRequest chooses a password that works at sites only.
type PasswordForSitesRequest struct {
	NewPassword string `json:"new_password"`
}

// SiteReview lists the people whom sites blocked after the center was restored from a backup. Their access had been revoked, and the
// restore undid the revocation.
type SiteReview struct {
	People []ReviewedPerson `json:"people"` // The people, sorted by username.
}

// ReviewedPerson is a user whom sites blocked after the center was restored from a backup. The block lasts until an administrator reviews
// the user's access.
type ReviewedPerson struct {
	ID       string `json:"id"`
	Username string `json:"username"` // The username. Empty if the account was deleted.
	// The sites that still blocked the user when they last reported to the center.
	Sites []string `json:"sites"`
	// Whether the center has lifted the block. If so, the sites that are still listed have not confirmed the change yet.
	Lifted bool `json:"lifted"`
}

// EndSiteReviewRequest lifts the blocks that sites set automatically after the center was restored from a backup.
type EndSiteReviewRequest struct {
	Users []string `json:"users,omitzero"` // up to 500 usernames or ids
	// Set to true to unblock everybody. You then don't have to list the users.
	Everybody bool `json:"everybody,omitzero"`
}

// SiteHoldings lists the clients that were sent to a site. For each client, it shows the keys and addresses that are removed when the
// site is retired.
type SiteHoldings struct {
	Clients []HeldClient `json:"clients"` // The clients, sorted by client_id.
}

// HeldClient is a client that was copied to a site.
type HeldClient struct {
	ClientID string `json:"client_id"`
	// Whether the client still uses keys or certificates that were sent to the site. Retiring the site removes them from the client, which
	// affects all sites.
	Keys bool `json:"keys"`
	// The client's redirect URIs, logout URIs and web origins that point to the site's host or its subdomains. Retiring the site removes
	// these addresses from the client.
	Addresses []string `json:"addresses"`
	// The client's other redirect URIs. If any of them lead to the site, remove them yourself.
	OtherAddresses []string `json:"other_addresses"`
}
