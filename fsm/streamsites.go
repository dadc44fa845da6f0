package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxSiteCursors bounds the sites of one MoveStream.
const MaxSiteCursors = 100

// siteCursors returns a stream's positions in the sites' audit logs after a PutStream. A new syslog stream skips the entries that sites
// have already reported. A replay of the whole log includes them.
func (c *PutStream) siteCursors(tx *store.Tx, old iam.Stream) (cursors []iam.SiteCursor) {
	switch {
	case !c.Stream.IsSyslog(), c.Replay && c.Stream.Cursor == 0:
		return nil
	case old.IsSyslog():
		return old.Sites
	}
	tx.EachSite(func(site iam.Site, status iam.SiteStatus) {
		cursors = append(cursors, iam.SiteCursor{Site: site.ID, Count: status.Log.Count})
	})
	return cursors
}

// advanceSiteCursors never moves a cursor back, or beyond what its site has reported.
func advanceSiteCursors(tx *store.Tx, cursors, moved []iam.SiteCursor) []iam.SiteCursor {
	for _, to := range moved {
		to.Count = min(to.Count, tx.SiteStatus(to.Site).Log.Count)
		switch i := slices.IndexFunc(cursors, func(c iam.SiteCursor) bool { return c.Site == to.Site }); {
		case i >= 0:
			cursors[i].Count = max(cursors[i].Count, to.Count)
		case to.Count > 0:
			cursors = append(cursors, to)
		}
	}
	return cursors
}
