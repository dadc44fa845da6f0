package fsm

import (
	"bytes"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Two rules apply to every command, whatever its origin. At a site, it must not change data from the feed. At a center, any access that it
// removes is recorded for the sites. Both rules inspect the written rows, so a new command cannot forget them.

// checkNotFed refuses a change to data that only the center may change.
func checkNotFed(before *store.Reader, c store.Change) error {
	if err := checkOrganizationsAtSite(before, c); err != nil {
		return err
	}

	switch row := c.Row.(type) {
	case iam.User:
		switch old, _ := before.User(row.ID); {
		case old.Fed && c.Deleted:
			return errFedAccount()
		case old.Fed:
			return checkFedUser(before, old, row)
		case !c.Deleted:
			return checkStaysDisabled(before, old, row)
		}
	case iam.Client:
		if old, _ := before.Client(row.ID); old.Fed && (c.Deleted || !sameRow(old, row.WithLocalPart(old))) {
			return iam.Errorf(iam.Conflict, "This application comes from the center (the main cluster): change it there. "+
				"At this site, you can only replace the application's secret, or stop the application with \"keystone client lock-down\".")
		}
	case iam.Role:
		old, _ := before.Role(row.ID)
		return refuseIfFed(old.Fed, "role")
	case iam.Group:
		old, _ := before.Group(row.ID)
		return refuseIfFed(old.Fed, "group")
	case iam.Organization:
		old, _ := before.Organization(row.ID)
		return refuseIfFed(old.Fed, "organization")
	case iam.Scope:
		old, _ := before.Scope(row.ID)
		return refuseIfFed(old.Fed, "scope")
	case iam.Link:
		owner, _ := before.User(row.User)
		return refuseIfFed(owner.Fed && !c.Deleted, "account")
	case iam.EmailToken:
		owner, _ := before.User(row.User)
		return refuseIfFed(owner.Fed && !c.Deleted && (row.Purpose == iam.ChangeEmail || row.Purpose == iam.VerifyEmail), "email address")
	case iam.Settings:
		if row.Algorithm == "HS256" {
			return errSharedKeyAtSite()
		}
		return checkNotLooser(before, row)
	}
	return nil
}

func refuseIfFed(fed bool, what string) error {
	if !fed {
		return nil
	}
	return iam.Errorf(iam.Conflict, "This %s comes from the center (the main cluster): change it there.", what)
}

func errSharedKeyAtSite() error {
	return iam.Errorf(iam.Conflict, "A remote site cannot sign tokens with HS256, because whoever steals the site's machine would get the signing secret. Set JWT_ALGORITHM to ES256.")
}

func sameRow[R any](a, b R) bool { return bytes.Equal(store.Encode(&a), store.Encode(&b)) }

// withdrawalLifetime is how long to keep the withdrawal of a deleted subject: longer than any feed that may still
// contain the subject. A feed can be extended twice.
const withdrawalLifetime = 3*iam.MaxFeedAge + 30*24*time.Hour

// noteWithdrawal writes an iam.Withdrawal if a change takes away access that sites may still give.
func noteWithdrawal(tx *store.Tx, m Meta, cmd Command, before *store.Reader, c store.Change) {
	if r, ok := c.Row.(iam.Revocation); ok && r.Kind == iam.RevokedUser && !c.Deleted {
		if user, err := iam.ParseID(r.Subject); err == nil && !wasJustSuspended(tx, m, before, user) {
			noteSignOut(tx, m, user)
		}
		return
	}

	subject, taken := takenBy(before, c)
	if !taken {
		return
	}

	noteDeletedName(tx, m, c)
	withdrawFromSites(tx, m, subject, func(w *iam.Withdrawal) {
		if u, isUser := c.Row.(iam.User); isUser {
			noteLostMemberships(m, cmd, before, u, &w.Losses)
		}
		if _, isFactor := c.Row.(iam.Factor); c.Deleted && !isFactor {
			w.ExpiresAt = m.At.Add(withdrawalLifetime)
		}
	})
}

// takenBy returns the subject of a change, and whether the change takes anything away from it.
func takenBy(before *store.Reader, c store.Change) (subject iam.ID, taken bool) {
	switch row := c.Row.(type) {
	case iam.User:
		old, _ := before.User(row.ID)
		return row.ID, c.Deleted || (!old.ID.IsZero() && (holdsLess(old, row) || changesMailbox(old, row)))
	case iam.Factor:
		return row.User, c.Deleted && row.Kind == iam.FactorPasskey
	case iam.Client:
		old, existed := before.Client(row.ID)
		return row.ID, c.Deleted || (existed && old.Generation != row.Generation)
	case iam.Role:
		old, existed := before.Role(row.ID)
		return row.ID, c.Deleted || lacks(row.Scopes, old.Scopes) || (existed && row.SecondFactor && !old.SecondFactor)
	case iam.Group:
		old, _ := before.Group(row.ID)
		return row.ID, c.Deleted || lacks(row.Roles, old.Roles) || lacks(row.Parents, old.Parents) || lacks(row.ManagedBy, old.ManagedBy)
	case iam.Organization: // sites have it under the ID of its group
		old, _ := before.Organization(row.ID)
		return row.ID, row.Disabled && !old.Disabled
	}
	return iam.ID{}, false
}

func withdrawFromSites(tx *store.Tx, m Meta, subject iam.ID, change func(*iam.Withdrawal)) {
	w := tx.Withdrawal(subject)
	w.Index = m.Index
	change(&w)
	tx.PutWithdrawal(w)
}

// noteFactorReset tells sites to remove the factors that the user has set up there.
func noteFactorReset(tx *store.Tx, m Meta, user iam.ID) {
	if tx.SiteCount() > 0 {
		withdrawFromSites(tx, m, user, func(w *iam.Withdrawal) { w.Factors = m.Index })
	}
}

// noteSignOut tells sites to end the sessions of a user.
func noteSignOut(tx *store.Tx, m Meta, user iam.ID) {
	if tx.SiteCount() > 0 {
		withdrawFromSites(tx, m, user, func(w *iam.Withdrawal) { w.Sessions = m.Index })
	}
}

// AllSites is the subject of an iam.Withdrawal that concerns every site, such as a stricter security setting.
var AllSites = iam.DerivedID("withdrawal", "all sites")

// noteNarrowing writes an iam.Withdrawal if a change takes something from sites without revoking anything at the center.
func noteNarrowing(tx *store.Tx, m Meta, before *store.Reader, c store.Change) {
	if c.Deleted {
		return
	}
	if subject, narrowed := narrowedBy(m, before, &tx.Reader, c.Row); narrowed {
		withdrawFromSites(tx, m, subject, func(*iam.Withdrawal) {})
	}
}

// narrowedBy returns the subject of a written row, and whether sites allow less because of it. The subject is a user, a client, a site,
// a profile or AllSites.
func narrowedBy(m Meta, before, after *store.Reader, written any) (subject iam.ID, narrowed bool) {
	switch row := written.(type) {
	case iam.Site:
		old, existed := before.Site(row.ID)
		s, _ := after.Site(row.ID)
		moved := old.Name != s.Name || old.URL != s.URL || !slices.Equal(variableWords(old), variableWords(s))
		return s.ID, existed && (s.Retired() || (moved && losesAddresses(after, old, s)) || definesLess(after, old.Definition(), s.Definition()))
	case iam.SiteProfile:
		old, existed := before.SiteProfile(row.ID)
		return row.ID, existed && definesLess(after, old.Definition, row.Definition)
	case iam.Settings:
		old, _ := before.Settings()
		return AllSites, len(row.Security().StricterThan(old.Security())) > 0 || row.DefaultRole != old.DefaultRole
	case iam.User:
		old, existed := before.User(row.ID)
		gains := lacks(old.Roles, row.Roles) || lacks(old.Groups, row.Groups) || (row.Superuser && !old.Superuser)
		isHeldMore := gains && heldAtSites(after, row).exceeds(heldAtSites(before, old))
		return row.ID, existed && (isHeldMore || changesAttributeOfAPI(after, &old, &row))
	case iam.Group:
		old, existed := before.Group(row.ID)
		member := iam.User{Groups: []iam.ID{row.ID}}
		gains := lacks(old.Roles, row.Roles) || lacks(old.Parents, row.Parents)
		return AllSites, existed && gains && heldAtSites(after, member).exceeds(heldAtSites(before, member))
	case iam.Role:
		_, existed := before.Role(row.ID)
		holder := iam.User{Roles: []iam.ID{row.ID}}
		return AllSites, existed && heldAtSites(after, holder).exceeds(heldAtSites(before, holder))
	case iam.Client:
		old, existed := before.Client(row.ID)
		return row.ID, existed && (restrictsClient(m, old, row) || access.ShutsOutOutsiders(after, &old, &row))
	case iam.Link:
		return row.User, row.Excluded
	case iam.Provider: // the memberships that it backs are suspended
		old, _ := before.Provider(row.ID)
		return AllSites, !old.Disabled && row.Disabled
	}
	return iam.ID{}, false
}

// siteLimits are the restrictions that roles and groups put on their holder at sites.
type siteLimits struct{ staysAtCenter, needsFactor bool }

func (l siteLimits) exceeds(old siteLimits) bool {
	return (l.staysAtCenter && !old.staysAtCenter) || (l.needsFactor && !old.needsFactor)
}

func heldAtSites(r *store.Reader, u iam.User) siteLimits {
	subject := access.ResolveGiven(r, u)
	return siteLimits{
		staysAtCenter: u.Superuser || slices.ContainsFunc(subject.Scopes(), r.RulesKeystone) || slices.Contains(subject.RoleNames(), iam.RoleAdmin),
		needsFactor:   access.NeedsSecondFactor(r, iam.User{Roles: u.Roles, Groups: u.Groups}),
	}
}

// definesLess tells whether a site loses anything by a new definition.
func definesLess(r *store.Reader, old, d iam.SiteDefinition) bool {
	center, _ := r.Settings()
	selectsLess := lacks(d.Roles, old.Roles) || lacks(d.Groups, old.Groups) || lacks(d.Clients, old.Clients) || lacks(d.AdminGroups, old.AdminGroups)
	endsSooner := d.MaxAgeSeconds < old.MaxAgeSeconds || d.MaxExtensionSeconds < old.MaxExtensionSeconds || d.EmergencyExtensionSeconds < old.EmergencyExtensionSeconds
	stricter := center.WithSecurity(d.Settings).Security().StricterThan(center.WithSecurity(old.Settings).Security())
	return selectsLess || endsSooner || len(stricter) > 0 || (old.AllRoles && !d.AllRoles) || (d.NoPasswords && !old.NoPasswords)
}

// losesAddresses tells whether a client of the site has other addresses there, now that its variables have changed.
func losesAddresses(r *store.Reader, old, s iam.Site) bool {
	return slices.ContainsFunc(old.Clients, func(id iam.ID) bool {
		c, _ := r.Client(id)
		was, _ := c.AtSite(old)
		is, _ := c.AtSite(s)
		return lacks(is.Addresses(), was.Addresses())
	})
}

// losesAtSites reports whether a change restricts a client. It ignores secrets, because sites have their own.
func losesAtSites(old, c iam.Client) bool {
	iam.ClientFields.CopyPart(&c, &old, iam.BySite)
	return old.AuthMethod() != c.AuthMethod() || iam.ClientFields.Compare(&old, &c).Lost()
}
