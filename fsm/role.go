package fsm

import (
	"errors"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutRole adds a role, or replaces the one with its id. Invariant: a name names one role; every
// scope in it exists; the seeded roles keep their names. Its value is the iam.Role.
type PutRole struct {
	Role      iam.Role `cbor:"1,keyasint"`
	IfVersion uint64   `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

func (c *PutRole) event() Event { return Event{"role.saved", c.Role.ID.String()} }

// Validate implements Command.
func (c *PutRole) Validate() error {
	if c.Role.ID.IsZero() {
		return iam.Errorf(iam.InternalError, "A role needs an id.")
	}
	for _, err := range []error{
		iam.CheckText("description", c.Role.Description, 10_000),
		iam.CheckText("displayName", c.Role.DirectoryName, iam.MaxExternalID),
		iam.CheckText("externalId", c.Role.ExternalID, iam.MaxExternalID),
	} {
		if err != nil {
			return err
		}
	}
	return about("name", iam.CheckRoleName(c.Role.Name))
}

// about attributes a validation error to the given request field.
func about(field string, err error) error {
	var refusal *iam.Error
	if !errors.As(err, &refusal) || len(refusal.Fields) != 1 {
		return err
	}
	return iam.Invalid(field, "%s", refusal.Fields[0].Message)
}

func (c *PutRole) apply(tx *store.Tx, m Meta) (any, error) {
	r := c.Role
	builtIn, displaces := displacedRole(tx, r)
	if other, taken := tx.RoleByName(r.Name); taken && other.ID != r.ID && !displaces {
		return nil, iam.Errorf(iam.Conflict, "A role with this name already exists.").Breaks(iam.RuleTaken)
	}
	old, exists := tx.Role(r.ID)
	if !m.Version.Predates(iam.NamesIgnoreCase) && !displaces && !(exists && iam.Fold(r.Name) == iam.Fold(old.Name)) {
		if _, alike := tx.RoleAlike(r.Name); alike {
			return nil, iam.Errorf(iam.Conflict, "A role with this name already exists (names are not case-sensitive).").Breaks(iam.RuleTaken)
		}
	}
	if err := checkScopes(tx, r.Scopes); err != nil {
		return nil, err
	}
	if err := unchanged(c.IfVersion, old.Version); err != nil {
		return nil, err
	}
	if exists && r.Name != old.Name && fixed(tx, old.Name) {
		return nil, iam.Errorf(iam.Conflict, "You can't rename the roles \"admin\", \"user\" and \"service\", or the default role for new users.")
	}
	if err := keepsAdministration(tx, m, old, r); err != nil {
		return nil, err
	}
	r.Scopes, r.CreatedAt, r.UpdatedAt, r.Version = distinct(r.Scopes), m.At, m.At, m.Index
	if exists {
		r.CreatedAt = old.CreatedAt
	}
	if displaces {
		granted(tx, m, "role.saved", builtIn.ID.String(), []string{"name=" + moveBuiltInRole(tx, m, builtIn)})
	}
	tx.PutRole(r)
	grantedToRole(tx, m, old, r)
	return r, nil
}

// keepsAdministration refuses to remove an administrative scope from the admin role, because nobody could grant it again.
func keepsAdministration(tx *store.Tx, m Meta, old, r iam.Role) error {
	if old.Name != iam.RoleAdmin {
		return nil
	}
	for _, id := range old.Scopes {
		if scope, ok := tx.Scope(id); ok && administered(m, scope.Name) && !slices.Contains(r.Scopes, id) {
			return iam.Errorf(iam.Conflict, "You can't remove Keystone's administrative scopes from the role \"admin\".")
		}
	}
	return nil
}

// administered reports whether scope is one of Keystone's administrative scopes.
func administered(m Meta, scope string) bool {
	return iam.Administered(scope) && (!m.Version.Predates(iam.BackupScopeIsKept) || scope != iam.ScopeAdminBackup)
}

// fixed reports whether Keystone or its settings refer to the role by name.
func fixed(tx *store.Tx, role string) bool {
	s, _ := tx.Settings()
	return role == iam.RoleAdmin || role == iam.RoleUser || role == iam.RoleService || role == s.DefaultRole
}

func checkScopes(tx *store.Tx, scopes []iam.ID) error {
	for _, id := range scopes {
		if _, ok := tx.Scope(id); !ok {
			return iam.UnknownReference("scopes", "scope")
		}
	}
	return nil
}

// DeleteRole removes a role that nobody holds.
type DeleteRole struct {
	ID        iam.ID `cbor:"1,keyasint"`
	IfVersion uint64 `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

func (c *DeleteRole) event() Event { return Event{"role.deleted", c.ID.String()} }

// Validate implements Command.
func (c *DeleteRole) Validate() error { return nil }

func (c *DeleteRole) apply(tx *store.Tx, m Meta) (any, error) {
	r, ok := tx.Role(c.ID)
	if !ok {
		return nil, iam.NoSuch("role")
	}
	if err := unchanged(c.IfVersion, r.Version); err != nil {
		return nil, err
	}
	switch {
	case fixed(tx, r.Name):
		return nil, iam.Errorf(iam.Conflict, "The roles \"admin\", \"user\" and \"service\", and the default role for new users, cannot be deleted.")
	case r.IsPermanent():
		return nil, iam.Errorf(iam.Conflict, "The role %q is built in and can't be deleted.", r.Name)
	case len(tx.UsersWithRole(r.ID, 1)) > 0:
		return nil, iam.Errorf(iam.Conflict, "The role is still in use. Remove the role from all users first.")
	}
	if err := checkRoleUnused(tx, r.ID); err != nil {
		return nil, err
	}
	tx.DeleteRole(r.ID)
	return nil, nil
}

// PutScope adds a scope, or replaces the one with its id. Invariant: a name names one scope and is
// never changed, for tokens carry it. Its value is the iam.Scope.
type PutScope struct {
	Scope     iam.Scope `cbor:"1,keyasint"`
	IfVersion uint64    `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

func (c *PutScope) event() Event { return Event{"scope.saved", c.Scope.ID.String()} }

// Validate implements Command.
func (c *PutScope) Validate() error {
	if c.Scope.ID.IsZero() {
		return iam.Errorf(iam.InternalError, "A scope needs an id.")
	}
	for _, err := range []error{
		iam.CheckText("description", c.Scope.Description, 10_000),
		iam.CheckText("resource", c.Scope.Resource, 50),
		iam.CheckText("action", c.Scope.Action, 50),
	} {
		if err != nil {
			return err
		}
	}
	return about("name", iam.CheckScopeName(c.Scope.Name))
}

func (c *PutScope) apply(tx *store.Tx, m Meta) (any, error) {
	s := c.Scope
	if _, exists := tx.Scope(s.ID); !exists && c.IfVersion == 0 && takesHelpDeskScope(tx, s) { // nothing below refuses such a scope
		removeHelpDeskScope(tx, m)
	}
	if other, taken := tx.ScopeByName(s.Name); taken && other.ID != s.ID {
		return nil, iam.Errorf(iam.Conflict, "A scope with this name already exists.").Breaks(iam.RuleTaken)
	}
	old, exists := tx.Scope(s.ID)
	if !m.Version.Predates(iam.NamesIgnoreCase) && !exists {
		if _, alike := tx.ScopeAlike(s.Name); alike {
			return nil, iam.Errorf(iam.Conflict, "A scope with this name already exists (names are not case-sensitive).").Breaks(iam.RuleTaken)
		}
	}
	if !m.Version.Predates(iam.IdentityScopesAreReserved) && !exists && iam.IsIdentity(s.Name) {
		return nil, iam.Invalid("name", "must not be the name of a standard OpenID Connect scope. Those names are reserved, because every application may request the standard scopes")
	}
	if err := unchanged(c.IfVersion, old.Version); err != nil {
		return nil, err
	}
	if exists && old.Name != s.Name {
		return nil, iam.Errorf(iam.Conflict, "A scope can't be renamed: create a new scope instead.")
	}
	s.CreatedAt, s.UpdatedAt, s.Version = m.At, m.At, m.Index
	if exists {
		s.CreatedAt = old.CreatedAt
	}
	tx.PutScope(s)
	return s, nil
}

// DeleteScope removes a scope that no role and no client holds.
type DeleteScope struct {
	ID        iam.ID `cbor:"1,keyasint"`
	IfVersion uint64 `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

func (c *DeleteScope) event() Event { return Event{"scope.deleted", c.ID.String()} }

// Validate implements Command.
func (c *DeleteScope) Validate() error { return nil }

func (c *DeleteScope) apply(tx *store.Tx, m Meta) (any, error) {
	s, ok := tx.Scope(c.ID)
	if !ok {
		return nil, iam.NoSuch("scope")
	}
	if err := unchanged(c.IfVersion, s.Version); err != nil {
		return nil, err
	}
	if len(tx.RolesWithScope(s.ID, 1)) > 0 || len(tx.ClientsWithScope(s.ID, 1)) > 0 {
		return nil, iam.Errorf(iam.Conflict, "The scope is still in use. Remove the scope from all roles and clients first.")
	}
	tx.DeleteScope(s.ID)
	return nil, nil
}
