package fsm

import (
	"cmp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutSiteProfile creates a profile, or replaces the profile with the same id, which changes all of its sites.
// Invariant: names are unique, and the roles and groups that it selects exist. Its value is the iam.SiteProfile.
type PutSiteProfile struct {
	Profile   iam.SiteProfile `cbor:"1,keyasint"`
	IfVersion uint64          `cbor:"2,keyasint,omitempty"` // as in UpdateUser; 0 for a new one
}

func (c *PutSiteProfile) event() Event {
	if c.IfVersion == 0 {
		return Event{"site_profile.created", c.Profile.Name}
	}
	return Event{"site_profile.updated", c.Profile.Name}
}

// Validate implements Command.
func (c *PutSiteProfile) Validate() error { return c.Profile.Check() }

func (c *PutSiteProfile) apply(tx *store.Tx, m Meta) (any, error) {
	p := c.Profile
	old, exists := tx.SiteProfile(p.ID)
	switch other, taken := tx.SiteProfileByName(p.Name); {
	case tx.IsSite():
		return nil, iam.Errorf(iam.Conflict, "This cluster is a remote site. Only the main cluster can have site profiles, so create the profile there.")
	case !exists && c.IfVersion != 0:
		return nil, NoSiteProfile()
	case taken && (other.ID != p.ID || c.IfVersion == 0):
		return nil, iam.Errorf(iam.Conflict, "A site profile with this name already exists.").Breaks(iam.RuleTaken)
	case !exists && tx.SiteProfileCount() >= iam.MaxSiteProfiles:
		return nil, iam.Errorf(iam.Conflict, "There are %d site profiles, which is the limit. Delete a profile first.", iam.MaxSiteProfiles)
	}

	if err := cmp.Or(unchanged(c.IfVersion, old.Version), checkSiteSelection(tx, p.Definition.SiteSelection)); err != nil {
		return nil, err
	}

	p.Definition.SiteSelection = p.Definition.With(iam.SiteSelection{})
	p.CreatedAt, p.UpdatedAt, p.Version = cmp.Or(old.CreatedAt, m.At), m.At, m.Index
	tx.PutSiteProfile(p)
	granted(tx, m, "site_profile.definition_changed", p.Name, definitionChanges(tx, exists, old.Definition, p.Definition))
	return p, nil
}

// NoSiteProfile is the refusal of a name or id that no profile has.
func NoSiteProfile() *iam.Error { return iam.NoSuch("site profile") }

// DeleteSiteProfile removes a profile. Invariant: no site follows a profile that does not exist.
type DeleteSiteProfile struct {
	ID        iam.ID `cbor:"1,keyasint"`
	Name      string `cbor:"2,keyasint"` // for the audit log
	IfVersion uint64 `cbor:"3,keyasint,omitempty"`
}

func (c *DeleteSiteProfile) event() Event { return Event{"site_profile.deleted", c.Name} }

// Validate implements Command.
func (c *DeleteSiteProfile) Validate() error { return iam.CheckText("name", c.Name, 50) }

func (c *DeleteSiteProfile) apply(tx *store.Tx, _ Meta) (any, error) {
	p, exists := tx.SiteProfile(c.ID)
	if !exists {
		return nil, NoSiteProfile()
	}
	if err := unchanged(c.IfVersion, p.Version); err != nil {
		return nil, err
	}
	if following := tx.SitesOfProfile(p.ID, 1); len(following) > 0 {
		return nil, iam.Errorf(iam.Conflict, "The site %s uses this profile. First assign another profile to that site, or retire the site.", following[0].Name)
	}

	tx.DeleteSiteProfile(p.ID)
	return nil, nil
}

// checkSiteSelection checks that the selected roles and groups exist. It does not check clients and admin groups,
// because those can be deleted while a site names them, and are then ignored.
func checkSiteSelection(tx *store.Tx, s iam.SiteSelection) error {
	return cmp.Or(checkRoles(tx, s.Roles), checkGroups(tx, "groups", s.Groups))
}

// withCurrentProfile fills in the definition of a site that follows a profile, which may have changed since the command was made.
func withCurrentProfile(tx *store.Tx, s iam.Site) (iam.Site, error) {
	if s.Profile.IsZero() {
		s.Added = iam.SiteSelection{}
		return s, nil
	}

	p, exists := tx.SiteProfile(s.Profile)
	if !exists {
		return s, iam.Invalid("profile", "must be a site profile that exists")
	}

	s.Added = s.Added.With(iam.SiteSelection{})
	return s.WithProfile(p), nil
}
