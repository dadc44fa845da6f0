package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// DisableSiteAccount tells a site, through its feeds, to disable a local account, or lifts that order. Invariant: the site has reported the
// account, and according to that report it is not the last local administrator. It is idempotent.
type DisableSiteAccount struct {
	Site    iam.ID `cbor:"1,keyasint"`
	Account iam.ID `cbor:"2,keyasint"`
	Lift    bool   `cbor:"3,keyasint,omitempty"` // the site may enable the account again
}

// event is zero because apply writes an entry that names the account.
func (*DisableSiteAccount) event() Event { return Event{} }

// Validate implements Command.
func (*DisableSiteAccount) Validate() error { return nil }

func (c *DisableSiteAccount) apply(tx *store.Tx, m Meta) (any, error) {
	s, exists := tx.Site(c.Site)
	status := tx.SiteStatus(c.Site)
	switch {
	case !exists:
		return nil, NoSite()
	case s.Retired():
		return nil, retiredSite()
	case slices.Contains(status.DisabledAccounts, c.Account) != c.Lift:
		return nil, nil
	case c.Lift:
		status.DisabledAccounts = without(status.DisabledAccounts, c.Account)
		granted(tx, m, "site.account_released", s.ID.String(), []string{c.Account.String()})
	default:
		if err := c.checkAccount(s, status); err != nil {
			return nil, err
		}
		status.DisabledAccounts = iam.SortedIDs(append(status.DisabledAccounts, c.Account))
		sent := tx.SentRows(s.ID, c.Account.Ending()) // so that the change is pending until a report confirms it
		sent.Rows = sent.Rows.With([]iam.ID{c.Account})
		tx.PutSentRows(sent)
		withdrawFromSites(tx, m, c.Account, func(w *iam.Withdrawal) { w.ExpiresAt = m.At.Add(withdrawalLifetime) })
		granted(tx, m, "site.account_disabled", s.ID.String(), []string{c.Account.String()})
	}

	tx.PutSiteStatus(status)
	s.UpdatedAt, s.Version = m.At, m.Index // a linked site gets a new feed when its row changes
	tx.PutSite(s)
	return nil, nil
}

func (c *DisableSiteAccount) checkAccount(s iam.Site, status iam.SiteStatus) error {
	reported := status.Report.Accounts
	i := slices.IndexFunc(reported.First, func(a iam.ReportedAccount) bool { return a.ID == c.Account })
	switch {
	case i < 0:
		return NoSiteAccount()
	case reported.First[i].Fed:
		return iam.Errorf(iam.Conflict, "This account comes from the main cluster, so it is not one of the site's own accounts. Disable it with \"keystone user disable\" instead.")
	case reported.IsLastFullAdministrator(c.Account, status.DisabledAccounts):
		return iam.Errorf(iam.Conflict, "You can't disable the last local administrator of the site %s. "+
			"Ask the site's staff to create another administrator. The main cluster learns of that account from the site's next status report (\"keystone site report\").", s.Name)
	case len(status.DisabledAccounts) >= iam.MaxDisabledLocalAccounts:
		return iam.Errorf(iam.Conflict, "The main cluster has already disabled %d accounts of the site %s, which is the limit. Accounts that the site has since deleted still count. "+
			"To make room, run \"keystone site release-account\" for an account that no longer needs to stay disabled.", iam.MaxDisabledLocalAccounts, s.Name)
	}
	return nil
}

// NoSiteAccount is the refusal of an account that a site has not reported.
func NoSiteAccount() *iam.Error {
	return iam.Errorf(iam.NotFound, "The last status report from the site does not list this account. "+
		"For a newer report, run \"keystone site report\" at the site, and import the file here with \"keystone site import\". If the site runs Keystone 0.3.0, its reports never list accounts.")
}

// maxDisabledInStep bounds the local accounts that one step of a feed disables.
const maxDisabledInStep = 20

// disableLocalAccounts disables the local accounts that a feed names, and reports whether it has processed all of them.
// It spares the last local administrator. Every later feed tries again to disable that account.
func disableLocalAccounts(tx *store.Tx, m Meta, ids []iam.ID) (done bool) {
	m.later = true // the sessions end at once, and their rows are removed later
	disabled := 0
	for _, id := range ids {
		old, _ := tx.User(id)
		u := old
		u.Active, u.DisabledUntil = false, 0
		if !old.IsOrWillBeActive() || old.Fed || checkChange(tx, m, old, u) != nil {
			continue
		}

		disabled++
		if disabled > maxDisabledInStep {
			return false
		}

		changeUser(tx, m, old, u, cause{reason: "by_center"})
	}
	return true
}

// checkStaysDisabled refuses to enable a local account that the center has disabled.
func checkStaysDisabled(before *store.Reader, old, u iam.User) error {
	if old.Active || !u.Active {
		return nil
	}
	if center, _ := before.Center(); slices.Contains(center.Begun.DisabledAccounts, u.ID) {
		return iam.Errorf(iam.Conflict, "The center (the main cluster) has disabled this account. "+
			"Before you can enable it at this site, an administrator must run \"keystone site release-account\" at the center.")
	}
	return nil
}

// withSiteMemberships gives a fed person the site's role admin if the center says so, and keeps what the site has added. Where the
// center gives the same role or group, its membership replaces the site's.
func (f feeding) withSiteMemberships(u, old iam.User, row iam.FedUser) iam.User {
	admin, exists := f.tx.RoleByName(iam.RoleAdmin)
	terms := iam.MembershipTerms{ID: admin.ID, Source: iam.SourceCenter, Until: row.AdministersUntil}
	if row.Administers && exists && !terms.EndedAt(f.m.At) {
		u.Roles, u.FedAdmin, u.FedFactor = iam.SortedIDs(append(u.Roles, admin.ID)), true, true
		u = u.WithTerms(terms)
	}

	for _, t := range old.LocalAdditions() {
		if u.IsMember(t.ID) || isForeignGroup(&f.tx.Reader, u, t.ID) { // the center may have moved the person
			continue
		}

		if old.Has(t.ID) {
			u.Roles = iam.SortedIDs(append(u.Roles, t.ID))
		} else {
			u.Groups = iam.SortedIDs(append(u.Groups, t.ID))
		}

		u = u.WithTerms(t)
	}
	return u
}

// checkFedUser refuses changes to a user from the feed, except to the site's own fields and locally added memberships.
func checkFedUser(before *store.Reader, old, u iam.User) error {
	if !sameRow(old.WithoutLocalAdditions(), u.WithoutLocalAdditions().WithLocalPart(old)) {
		return errFedAccount()
	}

	for _, t := range u.LocalAdditions() {
		if slices.Contains(old.Memberships, t) {
			continue
		}

		g, isGroup := before.Group(t.ID)
		holder := iam.User{Roles: []iam.ID{t.ID}}
		if isGroup {
			holder = iam.User{Groups: []iam.ID{t.ID}}
		}

		switch gives := access.Resolve(before, holder); {
		case slices.ContainsFunc(gives.Scopes(), before.RulesKeystone):
			return iam.Errorf(iam.Conflict, "A site can't make this account an administrator, because the account comes from the main cluster. "+
				"At the main cluster, add the account to a group, and then run: keystone site update SITE --admin-group GROUP")
		case t.Until == 0 && len(g.ManagedBy) == 0:
			return iam.Errorf(iam.Conflict, "This account comes from the center (the main cluster). A site can give it this role or group only for a limited time. "+
				"Set an end time, or assign the role or group at the center.")
		}
	}
	return nil
}

func errFedAccount() error {
	return iam.Errorf(iam.Conflict, "This account comes from the center (your main cluster). Change the account there. To keep the person out of this site, block them.")
}
