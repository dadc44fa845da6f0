package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// keepSiteProtection stores the users and groups that a site protects. It ignores those that were never sent to the site.
func keepSiteProtection(tx *store.Tx, m Meta, site iam.ID, reported []iam.ID) {
	subjects := iam.SortedIDs(slices.DeleteFunc(slices.Clone(reported), func(id iam.ID) bool {
		return !tx.SentRows(site, id.Ending()).Rows.Has(id)
	}))
	if slices.Equal(subjects, tx.SiteProtection(site)) {
		return
	}
	put := func() { tx.PutSiteProtection(iam.SiteProtection{Site: site, Subjects: subjects}) }
	_ = tx.Inspect(put, func(before *store.Reader, changes []store.Change) error {
		endOutdatedInvitations(tx, m, before, changes)
		return nil // so Inspect returns no error
	})
}

// noteAccountReset writes an iam.AccountReset for a change that the center would refuse if it knew that a site protects the person.
func noteAccountReset(tx *store.Tx, m Meta, cmd Command, before *store.Reader, c store.Change) {
	if !m.Has(ruleResetsReachSites) {
		return
	}
	user, changed := signInChangedBy(before, m, c)
	if !changed {
		return
	}
	if _, existed := before.User(user); !existed || tx.SitePerson(user).Reset.Index == m.Index {
		return
	}
	maker := makerOfCommand(before, m, cmd)
	if maker.id == user || !maker.isLimited(before, m) {
		return
	}
	epoch, _ := tx.Epoch()
	changeSitePerson(tx, m, user, func(p *iam.SitePerson) { p.Reset = iam.AccountReset{Epoch: epoch.Number, Index: m.Index} })
}

// noteUnvettedJoin writes iam.SitePerson.Joined for a membership that nobody would have got if the center knew that a site protects the
// group: one from an invitation, or from a manager who was invited or reset.
func noteUnvettedJoin(tx *store.Tx, m Meta, cmd Command, before *store.Reader, c store.Change) {
	u, isUser := c.Row.(iam.User)
	if !isUser || c.Deleted || !m.Has(ruleResetsReachSites) {
		return
	}
	if old, _ := before.User(u.ID); !access.GainsMembership(old, u) {
		return
	}
	if _, invited := cmd.(*AcceptInvitation); !invited && !isUnvettedManager(before, makerOfCommand(before, m, cmd)) {
		return
	}
	epoch, _ := tx.Epoch()
	changeSitePerson(tx, m, u.ID, func(p *iam.SitePerson) { p.Joined = iam.AccountReset{Epoch: epoch.Number, Index: m.Index} })
}

func isUnvettedManager(before *store.Reader, maker credentialMaker) bool {
	p := before.SitePerson(maker.id)
	if !maker.person || (p.Reset.Index == 0 && p.Joined.Index == 0) {
		return false
	}
	manager, _ := before.User(maker.id)
	return access.NewProtection(before).OfUser(manager) == ""
}

// signInChangedBy returns the user whose account a change could open to somebody else. A reset link counts only once it is used. API keys
// and device passwords do not count, because they work neither at sites nor on the account page.
func signInChangedBy(before *store.Reader, m Meta, c store.Change) (user iam.ID, changed bool) {
	switch row := c.Row.(type) {
	case iam.MadeCredential:
		harmless := []iam.CredentialType{iam.TypeSetupLink, iam.TypeAPIKey, iam.TypeDevicePassword}
		return row.Owner, !c.Deleted && !slices.Contains(harmless, row.Type)
	case iam.Factor:
		return row.User, c.Deleted
	case iam.Withdrawal: // also removes the factors that exist only at sites
		return row.Subject, row.Factors == m.Index
	case iam.User:
		old, _ := before.User(row.ID)
		return row.ID, !c.Deleted && access.MovesSignIn(old, row)
	}
	return iam.ID{}, false
}
