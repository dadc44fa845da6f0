package fsm

import (
	"cmp"
	"crypto/ed25519"
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutSite adds a site to a center, or replaces the site with the same id. Invariant: names are unique among the sites
// that are not retired; a site's keys never change; a retired site stays retired; a site has no sites of its own. Its
// value is the iam.Site.
type PutSite struct {
	Site      iam.Site `cbor:"1,keyasint"`
	IfVersion uint64   `cbor:"2,keyasint,omitempty"` // as in UpdateUser; 0 for a new one
	Resume    bool     `cbor:"3,keyasint,omitempty"` // resumes the site's feeds after a restore
}

func (c *PutSite) event() Event {
	switch {
	case c.IfVersion == 0:
		return Event{"site.added", c.Site.ID.String()}
	case c.Resume:
		return Event{"site.resumed", c.Site.ID.String()}
	}
	return Event{"site.updated", c.Site.ID.String()}
}

// Validate implements Command.
func (c *PutSite) Validate() error { return c.Site.Check() }

func (c *PutSite) apply(tx *store.Tx, m Meta) (any, error) {
	s, noProfile := withCurrentProfile(tx, c.Site)
	old, exists := tx.Site(s.ID)
	if err := cmp.Or(
		CheckSitePlace(&tx.Reader, s, c.IfVersion == 0), checkRoomForSite(tx, exists), unchanged(c.IfVersion, old.Version),
		noProfile, checkSiteSelection(tx, s.Definition().SiteSelection),
		access.CheckNewReservations(&tx.Reader, m.At, access.ReservedBySite(old), access.ReservedBySite(s)),
	); err != nil {
		return nil, err
	}

	s.Roles, s.Groups, s.Clients = iam.SortedIDs(s.Roles), iam.SortedIDs(s.Groups), iam.SortedIDs(s.Clients)
	s.AdminGroups = iam.SortedIDs(s.AdminGroups)
	s.CreatedAt = cmp.Or(old.CreatedAt, m.At)
	s.UpdatedAt, s.Version = m.At, m.Index
	s.RetiredAt = 0
	s.Resumed = old.Resumed
	if exists {
		s.Recipient = old.Recipient
	}
	if epoch, _ := tx.Epoch(); !exists || c.Resume {
		s.Resumed = epoch.Number
	}

	tx.PutSite(s)
	grantedToSite(tx, m, old, s)
	return s, nil
}

// CheckSitePlace returns an error if the site cannot be added or changed. Previews call it too.
func CheckSitePlace(r *store.Reader, s iam.Site, isNew bool) error {
	old, exists := r.Site(s.ID)
	_, isSite := r.FeedTerm()
	switch other, taken := r.SiteByName(s.Name); {
	case isSite:
		return iam.Errorf(iam.Conflict, "This cluster is a remote site. Only the main cluster can add sites, so add the new site there.")
	case old.Retired():
		return iam.Errorf(iam.Conflict, "This enrollment request contains the keys of a retired site. Those keys may have leaked. Set the site up again with an empty data folder.")
	case exists && isNew:
		return iam.Errorf(iam.Conflict, "This enrollment request was already used to add the site %s. To create another feed for that site, run: keystone site feed %[1]s", old.Name)
	case taken && !other.Retired() && other.ID != s.ID:
		return iam.Errorf(iam.Conflict, "A site with this name already exists: retire that site first, or choose another name.").Breaks(iam.RuleTaken)
	}
	return nil
}

func checkRoomForSite(tx *store.Tx, exists bool) error {
	switch _, hasKeys := tx.FeedSource(); {
	case !hasKeys:
		return iam.Errorf(iam.Conflict, "The key that signs data updates for remote sites is not ready yet. Try again.")
	case !exists && tx.SiteCount() >= iam.MaxSites:
		return iam.Errorf(iam.Conflict, "You can't add another site, because the limit of %d sites has been reached. Retired sites count toward this limit.", iam.MaxSites)
	}
	return nil
}

// RetireSite ends the feeds of a site for good. It is idempotent. Its value is the iam.Site.
type RetireSite struct {
	ID iam.ID `cbor:"1,keyasint"`
}

func (c *RetireSite) event() Event { return Event{"site.retired", c.ID.String()} }

// Validate implements Command.
func (*RetireSite) Validate() error { return nil }

func (c *RetireSite) apply(tx *store.Tx, m Meta) (any, error) {
	s, exists := tx.Site(c.ID)
	if !exists {
		return nil, NoSite()
	}
	if !s.Retired() {
		s.RetiredAt, s.UpdatedAt, s.Version = m.At, m.At, m.Index
		tx.PutSite(s)
	}
	return s, nil
}

// NoSite is the refusal of a name or id that no site has.
func NoSite() *iam.Error { return iam.NoSuch("site") }

// PutFeedSource gives a center its keys, or new ones. Invariant: nobody replaces keys that they have not seen.
type PutFeedSource struct {
	Source iam.FeedSource `cbor:"1,keyasint"` // its Version is that of the row which it replaces
}

func (*PutFeedSource) event() Event { return Event{"site.feed_key_added", ""} }

// Validate implements Command.
func (c *PutFeedSource) Validate() error {
	s := c.Source
	if len(s.Keys) > iam.MaxFeedKeys {
		return iam.Errorf(iam.Conflict, "The key that signs updates for remote sites can't be replaced again. "+
			"Keystone has to keep the earlier keys, and has reached its limit of %d keys. The current key stays in use.", iam.MaxFeedKeys)
	}
	if len(s.Keys) == 0 || s.Recipient == "" || len(s.Sealed) == 0 ||
		slices.ContainsFunc(s.Keys, func(k iam.FeedKey) bool { return len(k.Public) != ed25519.PublicKeySize }) {
		return iam.Errorf(iam.InternalError, "The main cluster's keys are incomplete. It needs one key to sign data for remote sites, and another to decrypt their reports.")
	}
	return nil
}

func (c *PutFeedSource) apply(tx *store.Tx, m Meta) (any, error) {
	old, _ := tx.FeedSource()
	if old.Version != c.Source.Version {
		return nil, iam.Errorf(iam.PreconditionFailed, "Somebody else has just changed the key that signs data updates (feeds) for remote sites. Try again.")
	}
	s := c.Source
	s.Restores, s.Version = old.Restores, m.Index
	tx.PutFeedSource(s)
	return nil, nil
}

// coverLostFeeds moves each site's deadline to that of a feed made just now. The lost history may have handed out such a feed.
func coverLostFeeds(tx *store.Tx, m Meta) {
	var moved []iam.SiteStatus
	tx.EachSite(func(s iam.Site, status iam.SiteStatus) {
		if end := m.At.Add(s.MaxAge() + s.LongestExtension()); !s.Retired() && end > status.Deadline {
			status.Site, status.Deadline = s.ID, end
			moved = append(moved, status)
		}
	})

	for _, status := range moved {
		tx.PutSiteStatus(status)
	}
}

// noteRestore records a restore from a backup. A center pauses its feeds, and a site notes that it may have lost newer data.
func noteRestore(tx *store.Tx, m Meta, e iam.Epoch) {
	lostFrom, keptAudit := e.Index, tx.Meta.AuditSequence
	if jump, ok := tx.Meta.LastJump(); ok { // both numbers have just jumped over the lost history
		lostFrom, keptAudit = jump.KeptIndex+1, jump.KeptAudit
	}

	if source, isCenter := tx.FeedSource(); isCenter {
		source.Restores = append(source.Restores, iam.Restore{Epoch: e.Number, Index: lostFrom, At: e.At})
		source.Restores = source.Restores[max(0, len(source.Restores)-iam.MaxRestores):]
		tx.PutFeedSource(source)
		coverLostFeeds(tx, m)
	}

	if center, _ := tx.Center(); center.Joined() {
		center.RestoredEpoch, center.RestoredAudit = e.Number, keptAudit
		center.Behind = true
		center.Version = m.Index
		tx.PutCenter(center)
	}
}

// grantedToSite writes an audit entry for changes to the data that a site receives.
func grantedToSite(tx *store.Tx, m Meta, was, is iam.Site) {
	profileName := func(id iam.ID) string { p, _ := tx.SiteProfile(id); return "profile/" + p.Name }
	profileOf := func(s iam.Site) []iam.ID { return iam.Without([]iam.ID{s.Profile}, []iam.ID{{}}) }
	granted(tx, m, "site.selection_changed", is.ID.String(), slices.Concat(
		definitionChanges(tx, !was.ID.IsZero(), was.Definition(), is.Definition()),
		difference(profileOf(was), profileOf(is), profileName),
		wordChanges(variableWords(was), variableWords(is)),
	))
}

// definitionChanges returns the words of an audit entry for a changed site or profile.
func definitionChanges(tx *store.Tx, existed bool, was, is iam.SiteDefinition) []string {
	clientID := func(id iam.ID) string { c, _ := tx.Client(id); return c.ClientID }
	words := slices.Concat(
		difference(was.Roles, is.Roles, roleName(tx)),
		difference(was.Groups, is.Groups, func(id iam.ID) string { return iam.GroupMark + groupName(tx)(id) }),
		difference(was.Clients, is.Clients, func(id iam.ID) string { return "client/" + clientID(id) }),
		marked("all_roles", was.AllRoles, is.AllRoles),
		marked("passwords", existed && !was.NoPasswords, !is.NoPasswords),
		difference(was.AdminGroups, is.AdminGroups, func(id iam.ID) string { return "admin_group/" + groupName(tx)(id) }),
	)
	return append(words, wordChanges(limitWords(was), limitWords(is))...)
}

func limitWords(d iam.SiteDefinition) (words []string) {
	names := []string{"max_age", "max_extension", "emergency_extension"}
	for i, seconds := range []int64{d.MaxAgeSeconds, d.MaxExtensionSeconds, d.EmergencyExtensionSeconds} {
		if seconds != 0 {
			words = append(words, names[i]+"="+strconv.FormatInt(seconds, 10))
		}
	}

	for _, name := range d.Settings.Names() {
		words = append(words, name+"="+strconv.FormatInt(d.Settings[name], 10))
	}
	return words
}

func variableWords(s iam.Site) (words []string) {
	for _, name := range s.VariableNames() {
		words = append(words, "site."+name+"="+s.Variables[name])
	}
	return words
}

func wordChanges(was, is []string) (changes []string) {
	for _, word := range was {
		changes = append(changes, marked(word, true, slices.Contains(is, word))...)
	}
	for _, word := range is {
		changes = append(changes, marked(word, slices.Contains(was, word), true)...)
	}
	return changes
}
