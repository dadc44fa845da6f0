package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// AllSites is the subject of an iam.Withdrawal that concerns every site, such as a stricter security setting.
var AllSites = iam.DerivedID("withdrawal", "all sites")

// noteNarrowing writes an iam.Withdrawal if a change takes something from sites without revoking anything at the center.
func noteNarrowing(tx *store.Tx, m Meta, before *store.Reader, c store.Change) {
	if m.Version < 5 || c.Deleted {
		return
	}
	if subject, narrowed := narrowedBy(before, &tx.Reader, c.Row); narrowed {
		withdrawFromSites(tx, m, subject, func(*iam.Withdrawal) {})
	}
}

// narrowedBy returns the subject of a written row, and whether sites allow less because of it. The subject is a user, a client, a site,
// a profile or AllSites.
func narrowedBy(before, after *store.Reader, written any) (subject iam.ID, narrowed bool) {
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
		return row.ID, existed && gains && heldAtSites(after, row).exceeds(heldAtSites(before, old))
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
		return row.ID, existed && clientAllowsLess(old, row)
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

// clientAllowsLess covers the changes that leave the client's tokens at the center valid.
func clientAllowsLess(old, c iam.Client) bool {
	shorter := func(was, is int64) bool { return is != was && (was == 0 || is < was) }
	stricterProof := (old.WithoutPKCE && !c.WithoutPKCE) || (c.Pushed && !old.Pushed) || (c.BoundTokens && !old.BoundTokens) || (c.CertBound && !old.CertBound)
	return endsLogins(old, c) || iam.AdmitsFewer(&old, &c) || stricterProof || lacks(c.Addresses(), old.Addresses()) ||
		lacks(c.OpenPaths, old.OpenPaths) || lacks(c.Asks, old.Asks) || !sameRow(old.AccessRules.Claims, c.AccessRules.Claims) ||
		!sameRow(old.RADIUSSettings(), c.RADIUSSettings()) || iam.AcceptsFewerPasswords(&old, &c) || lacks(c.SudoGroups(), old.SudoGroups()) ||
		shorter(old.AccessLifetime, c.AccessLifetime) || shorter(old.RefreshLifetime, c.RefreshLifetime)
}
