package schema

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// form says how the text of a value is read.
type form uint8

// The forms of a field.
const (
	asText form = iota
	AsID
	asBool
	asNumber
	AsTime
)

// Field is a column of the documented schema that an import uses.
type Field struct {
	Name      string
	Form      form
	Essential bool // the table is useless without this column
	Most      int  // the maximum length of a text, in characters
}

// Table is a table of the documented schema that an import uses.
type Table struct {
	Name     string
	Kind     string // the API's name for its rows; "" for a table of links
	Optional bool   // a source may lack the table
	Fields   []Field
}

// The tables of the documented schema. Kinds says how they belong together.
var (
	Scopes = &Table{
		Name:     "scopes",
		Kind:     "scope",
		Optional: true,
		Fields: []Field{
			{Name: "id", Form: AsID, Essential: true},
			{Name: "name", Most: 100, Essential: true},
			{Name: "description", Most: 10_000},
			{Name: "resource", Most: 50},
			{Name: "created_at", Form: AsTime},
			{Name: "updated_at", Form: AsTime},
		},
	}
	Roles = &Table{
		Name:     "roles",
		Kind:     "role",
		Optional: true,
		Fields: []Field{
			{Name: "id", Form: AsID, Essential: true},
			{Name: "name", Most: 50, Essential: true},
			{Name: "description", Most: 10_000},
			{Name: "created_at", Form: AsTime},
			{Name: "updated_at", Form: AsTime},
		},
	}
	Users = &Table{
		Name: "users",
		Kind: "user",
		Fields: []Field{
			{Name: "id", Form: AsID, Essential: true},
			{Name: "username", Most: 50},
			{Name: "email", Most: 255},
			{Name: "password_hash", Most: MaxHash, Essential: true},
			{Name: "first_name", Most: 100},
			{Name: "last_name", Most: 100},
			{Name: "display_name", Most: 100},
			{Name: "bio", Most: 10_000},
			{Name: "is_active", Form: asBool},
			{Name: "is_verified", Form: asBool},
			{Name: "is_superuser", Form: asBool},
			{Name: "last_login", Form: AsTime},
			{Name: "locked_until", Form: AsTime},
			{Name: "password_changed_at", Form: AsTime},
			{Name: "created_at", Form: AsTime},
			{Name: "updated_at", Form: AsTime},
		},
	}
	Clients = &Table{
		Name:     "service_clients",
		Kind:     "client",
		Optional: true,
		Fields: []Field{
			{Name: "id", Form: AsID, Essential: true},
			{Name: "client_id", Most: 255, Essential: true},
			{Name: "client_secret_hash", Most: MaxHash, Essential: true},
			{Name: "name", Most: 100},
			{Name: "description", Most: 10_000},
			{Name: "client_type", Most: 20},
			{Name: "is_active", Form: asBool},
			{Name: "is_trusted", Form: asBool},
			{Name: "access_token_lifetime", Form: asNumber},
			{Name: "refresh_token_lifetime", Form: asNumber},
			{Name: "rate_limit_per_minute", Form: asNumber},
			{Name: "rate_limit_per_hour", Form: asNumber},
			{Name: "allowed_ips", Most: 10_000},
			{Name: "contact_email", Most: 255},
			{Name: "website_url", Most: 500},
			{Name: "webhook_url", Most: 500},
			{Name: "last_used", Form: AsTime},
			{Name: "total_requests", Form: asNumber},
			{Name: "created_at", Form: AsTime},
			{Name: "updated_at", Form: AsTime},
		},
	}
	Tokens = &Table{
		Name:     "refresh_tokens",
		Kind:     "session",
		Optional: true,
		Fields: []Field{
			{Name: "id", Form: AsID, Essential: true},
			{Name: "user_id", Form: AsID, Essential: true},
			{Name: "token_hash", Most: MaxHash, Essential: true},
			{Name: "expires_at", Form: AsTime, Essential: true},
			{Name: "issued_at", Form: AsTime},
			{Name: "is_revoked", Form: asBool},
			{Name: "is_used", Form: asBool},
			{Name: "revoked_at", Form: AsTime},
			{Name: "client_ip", Most: 45},
			{Name: "user_agent", Most: 10_000},
		},
	}

	RoleScopes = links("role_scopes", "role_id", "scope_id")
	UserRoles  = links("user_roles", "user_id", "role_id")
	// MappedGroups is an application's own table of groups. Once planned, it takes the place of Groups.
	MappedGroups = &Table{
		Name:     "groups",
		Kind:     "group",
		Optional: true,
		Fields:   []Field{{Name: "id", Form: AsID, Essential: true}, {Name: "name", Essential: true}, {Name: "description"}},
	}
	UserGroups = links("user_groups", "user_id", "group_id")
	// Apps is the authenticator apps of users.
	Apps = &Table{
		Name:     "authenticator_apps",
		Optional: true,
		Fields: []Field{
			{Name: "user_id", Form: AsID, Essential: true},
			{Name: "secret", Essential: true},
			{Name: "encoding"},
			{Name: "type"},
			{Name: "algorithm"},
			{Name: "digits", Form: asNumber},
			{Name: "period", Form: asNumber},
			{Name: "name"},
		},
	}
	// Identities is the users' accounts at identity providers.
	Identities = &Table{
		Name:     "linked_identities",
		Optional: true,
		Fields: []Field{
			{Name: "user_id", Form: AsID, Essential: true},
			{Name: "provider", Essential: true},
			{Name: "subject", Essential: true},
			{Name: "account"},
		},
	}
	// ClientScopes are the scopes of clients.
	ClientScopes = links("service_client_scopes", "service_client_id", "scope_id")

	// Tables are the tables that a mapping can name.
	Tables = []*Table{
		Scopes, Roles, RoleScopes, Users, UserRoles, Apps, Identities, Clients, ClientScopes, Tokens,
		MappedGroups, UserGroups, MappedAPIKeys,
	}
)

// MaxHash bounds the text of a password hash. The documented schema has room for 255 characters, but hashes
// of other systems, such as Keycloak's, are longer.
const MaxHash = 1000

func links(name, owner, other string) *Table {
	return &Table{
		Name:     name,
		Optional: true,
		Fields:   []Field{{Name: owner, Form: AsID, Essential: true}, {Name: other, Form: AsID, Essential: true}},
	}
}

// OfRows tells whether rows of the table go into a request by themselves; links go with their owners.
func (s *Table) OfRows() bool { return s.Kind != "" }

// Field returns the field with a name.
func (s *Table) Field(name string) (Field, bool) {
	i := slices.IndexFunc(s.Fields, func(f Field) bool { return f.Name == name })
	if i < 0 {
		return Field{}, false
	}
	return s.Fields[i], true
}

// NameForm returns the function that validates the name of a role or scope.
func (s *Table) NameForm() func(string) error {
	if s == Roles {
		return iam.CheckRoleName
	}
	return iam.CheckScopeName
}

// Linked returns this table's link table and the table that it points to, such as user_roles and roles for users.
func (s *Table) Linked() (of, named *Table) {
	switch s {
	case Roles:
		return RoleScopes, Scopes
	case Users:
		return UserRoles, Roles
	case Clients:
		return ClientScopes, Scopes
	}
	return nil, nil
}

// FormerPosix is FormerPosixTarget for an import. A mapping cannot name it.
var FormerPosix = &Table{
	Name:     FormerPosixTarget.Name,
	Kind:     iam.ImportFormerPosix.String(),
	Optional: true,
	Fields:   []Field{{Name: "id", Form: AsID, Essential: true}, {Name: "details", Essential: true}},
}

// Groups is GroupsTarget for an import. An application's own groups have a name and a description in place of details.
var Groups = &Table{
	Name:     GroupsTarget.Name,
	Kind:     "group",
	Optional: true,
	Fields: []Field{{
		Name:      "id",
		Form:      AsID,
		Essential: true,
	}, {
		Name:      "details",
		Essential: true,
	}, {
		Name: "name",
		Most: iam.MaxGroupName,
	}, {
		Name: "description",
		Most: 10_000,
	}},
}

// Planned returns the shape with which a mapped table is read.
func (s *Table) Planned() *Table {
	if s == MappedGroups {
		return Groups
	}
	return s
}

// Find returns the table that a mapping calls by this name, or nil.
func Find(name string) *Table {
	i := slices.IndexFunc(Tables, func(s *Table) bool { return s.Name == name })
	if i < 0 {
		return nil
	}
	return Tables[i]
}
