package iam

// Role is a named set of scopes that is given to users.
type Role struct {
	ID          ID     `cbor:"1,keyasint"`
	Name        string `cbor:"2,keyasint"`
	Description string `cbor:"3,keyasint,omitempty" audit:"-"`
	Scopes      []ID   `cbor:"4,keyasint,omitempty"`
	CreatedAt   Time   `cbor:"5,keyasint"`
	UpdatedAt   Time   `cbor:"6,keyasint"`
	Version     uint64 `cbor:"7,keyasint"` // log index of the last change
	// SecondFactor says that whoever has the role needs a second factor to log in.
	SecondFactor bool `cbor:"8,keyasint,omitempty"`
	// DirectoryName and ExternalID are the name and the key of the group in the directory that provisions the role.
	DirectoryName string `cbor:"9,keyasint,omitempty"`
	ExternalID    string `cbor:"10,keyasint,omitempty"`
	Fed           bool   `cbor:"190,keyasint,omitempty"` // as of User
	// Protected keeps the help desk away from the holders. Other roles are protected too: ask access.Protection.
	Protected bool `cbor:"400,keyasint,omitempty"`
	// BuiltIn says that Keystone created the role from DelegationRoles. A cluster's own role of the same name does not have it.
	BuiltIn bool `cbor:"401,keyasint,omitempty"`
}

// Provisioned tells whether a directory provisions the role.
func (r Role) Provisioned() bool { return r.DirectoryName != "" || r.ExternalID != "" }

// Revision is the role's id and which version of it this is.
func (r Role) Revision() (ID, uint64) { return r.ID, r.Version }

// Scope is one permission, by convention "action:resource".
type Scope struct {
	ID          ID     `cbor:"1,keyasint"`
	Name        string `cbor:"2,keyasint"`
	Description string `cbor:"3,keyasint,omitempty"`
	Resource    string `cbor:"4,keyasint,omitempty"`
	Action      string `cbor:"5,keyasint,omitempty"`
	CreatedAt   Time   `cbor:"6,keyasint"`
	UpdatedAt   Time   `cbor:"7,keyasint"`
	Version     uint64 `cbor:"8,keyasint"`             // log index of the last change
	Fed         bool   `cbor:"190,keyasint,omitempty"` // as of User
}

// Revision is the scope's id and which version of it this is.
func (s Scope) Revision() (ID, uint64) { return s.ID, s.Version }

// The roles that every cluster begins with.
const (
	RoleAdmin   = "admin"
	RoleUser    = "user"
	RoleService = "service"
)
