package api

import "time"

// Group is a set of people. Its members hold its roles, and count as members of its parents too.
type Group struct {
	ID          string   `json:"id"`
	Name        string   `json:"name"`
	Description string   `json:"description"`
	Roles       []string `json:"roles"`   // names
	Parents     []string `json:"parents"` // names of the groups that this one is inside
	// The identity provider that decides who is a member. Empty if administrators or SCIM do.
	Provider string `json:"provider"`
	// The key of the group at its provider, or in the directory that provisions it by SCIM.
	ExternalID string `json:"external_id"`
	// The help desk can't act for the members and managers of a protected group.
	Protected bool `json:"protected"`
	// Names of the groups whose members may add and remove the members of this one.
	ManagedBy []string `json:"managed_by"`
	// People whom an application refuses can ask the managers to add them to this group.
	AllowRequests bool `json:"allow_requests"`
	// How many direct members it has. They are counted up to 10000: that many may be more.
	MemberCount int       `json:"member_count"`
	CreatedAt   time.Time `json:"created_at"`
	UpdatedAt   time.Time `json:"updated_at"`
	// Fed says that this is a site, and the group comes from its center and is changed there.
	Fed bool `json:"fed,omitzero"`
	Posix

	// The actions that the caller may take on this group, such as add_members. Only in responses of the administration API.
	AllowedActions []string `json:"allowed_actions,omitzero"`
}

// Groups is one page of the groups.
type Groups struct {
	Groups []Group `json:"groups"` // the groups of this page
	Page
}

// GroupSpec creates or changes a group. Members that are left out stay as they are, and null restores the default.
type GroupSpec struct {
	// Any text of at most 255 characters. Names that differ only in letter case are the same.
	Name        Patch[string]   `json:"name,omitzero"`
	Description Patch[string]   `json:"description,omitzero"`
	Roles       Patch[[]string] `json:"roles,omitzero"`   // names
	Parents     Patch[[]string] `json:"parents,omitzero"` // names of the groups that this one is inside
	// The identity provider that decides who is a member.
	Provider Patch[string] `json:"provider,omitzero"`
	// The key of the group at its provider, such as a value of the groups claim or a DN.
	ExternalID Patch[string] `json:"external_id,omitzero"`
	// The help desk can't act for the members and managers of a protected group.
	Protected Patch[bool] `json:"protected,omitzero"`
	// Names of the groups whose members may add and remove the members of this one.
	ManagedBy Patch[[]string] `json:"managed_by,omitzero"`
	// People whom an application refuses can ask the managers to add them to this group.
	AllowRequests Patch[bool] `json:"allow_requests,omitzero"`
	// The name of the group on Linux hosts. No other group may ever have had it. Choosing it needs all administrative scopes.
	PosixName Patch[string] `json:"posix_name,omitzero"`
	// Its number there, from 1000 to 59999 or from 65536 to 2147352574. The same rules apply. Null leaves both as they are.
	GIDNumber Patch[*int64] `json:"gid_number,omitzero"`
}

// MaxMemberChanges is how many people one MembersRequest can name.
const MaxMemberChanges = 1000

// MembersRequest adds people to a group and removes others. Each is an id, a username or an email address.
type MembersRequest struct {
	Add    []string `json:"add,omitzero"`
	Remove []string `json:"remove,omitzero"`
	// When the memberships of add end, also of those who are members already. Absent: they have no end.
	Until *time.Time `json:"until,omitzero"`
}

// MembersChanged counts the people whose membership a request has changed.
type MembersChanged struct {
	Added   int `json:"added"`
	Removed int `json:"removed"`
	Updated int `json:"updated,omitzero"` // members whose end time was set, moved or removed
}

// GroupMember is a direct member of a group.
type GroupMember struct {
	ID       string `json:"id"`
	Username string `json:"username"`
	Email    string `json:"email"`
	FullName string `json:"full_name"`
	IsActive bool   `json:"is_active"`
	MembershipTerms
}

// GroupMembers is a part of the direct members of a group.
type GroupMembers struct {
	Members []GroupMember `json:"members"`
	// NextCursor continues the list where this part ends; null at its end.
	NextCursor *string `json:"next_cursor"`
}

// ImportGroup is a group of another system. Its parents must exist, or come earlier in the same batch.
type ImportGroup struct {
	ID          string   `json:"id"`
	Name        string   `json:"name"`
	Description string   `json:"description,omitempty"`
	Roles       []string `json:"roles,omitempty"`       // names
	Parents     []string `json:"parents,omitempty"`     // names
	Provider    string   `json:"provider,omitempty"`    // name of the identity provider that decides who is a member
	ExternalID  string   `json:"external_id,omitempty"` // its key there, or in the directory that provisions it
	Protected   bool     `json:"protected,omitempty"`   // the help desk can't act for its members and managers
	// The ids that the groups in managed_by have at the source. They can come later in the import, so they are not names.
	ManagerIDs []string `json:"manager_ids,omitempty"`
	// People whom an application refuses can ask the managers to add them to this group.
	AllowRequests bool      `json:"allow_requests,omitempty"`
	Provisioned   bool      `json:"provisioned,omitempty"` // a directory has created it by SCIM
	CreatedAt     time.Time `json:"created_at,omitzero"`
	UpdatedAt     time.Time `json:"updated_at,omitzero"`
	Posix
}
