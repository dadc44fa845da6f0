package api

import "time"

// Group is a set of users. Its members get the group's roles, and also count as members of its parent groups.
type Group struct {
	ID          string   `json:"id"`
	Name        string   `json:"name"`
	Description string   `json:"description"`
	Roles       []string `json:"roles"`   // The names of the group's roles.
	Parents     []string `json:"parents"` // The names of this group's parent groups.
	// The identity provider that manages the group's members. Empty if administrators or SCIM manage them.
	Provider string `json:"provider"`
	// The group's identifier at its identity provider, or in the directory that provisions it by SCIM.
	ExternalID string `json:"external_id"`
	// Whether the group is protected: the help desk can't change the accounts of its members and managers.
	Protected bool `json:"protected"`
	// The names of the groups that manage this group. Their members may add people to this group and remove people from it.
	ManagedBy []string `json:"managed_by"`
	// Whether people can ask to join this group, on their account page or when an application denies them access. The group's
	// managers approve or decline each request.
	AllowRequests bool `json:"allow_requests"`
	// Whether nobody may approve, add, extend or invite themselves. Only the operator is exempt.
	RequireSecondPerson bool `json:"require_second_person"`
	// The longest time for which a membership can be given, in seconds. 0 means no limit.
	MaxMembership int64 `json:"max_membership"`
	// The name of the organization whose accounts alone can be members. It follows from the group's name.
	Organization string `json:"organization,omitzero"`
	// The number of direct members. Counting stops at 10000.
	MemberCount int       `json:"member_count"`
	CreatedAt   time.Time `json:"created_at"`
	UpdatedAt   time.Time `json:"updated_at"`
	// Only at a site: whether the group was copied from the center (your main cluster). You can change such a group only at the center.
	Fed bool `json:"fed,omitzero"`
	Posix

	// The actions that the caller may take on this group, such as add_members. Only in responses of the administration API.
	AllowedActions []string `json:"allowed_actions,omitzero"`
}

// Groups is one page of groups.
type Groups struct {
	Groups []Group `json:"groups"` // The groups on this page.
	Page
}

// GroupSpec creates or changes a group. Fields that are left out stay as they are, and null restores the default.
type GroupSpec struct {
	// The group's name: any text of at most 255 characters. Letter case is ignored when names are compared.
	Name        Patch[string]   `json:"name,omitzero"`
	Description Patch[string]   `json:"description,omitzero"`
	Roles       Patch[[]string] `json:"roles,omitzero"`   // The names of the group's roles.
	Parents     Patch[[]string] `json:"parents,omitzero"` // The names of this group's parent groups.
	// The identity provider that manages the group's members.
	Provider Patch[string] `json:"provider,omitzero"`
	// The group's identifier at its identity provider, such as a value of the groups claim or a DN.
	ExternalID Patch[string] `json:"external_id,omitzero"`
	// Whether the group is protected: the help desk can't change the accounts of its members and managers.
	Protected Patch[bool] `json:"protected,omitzero"`
	// The names of the groups that manage this group. Their members may add people to this group and remove people from it.
	ManagedBy Patch[[]string] `json:"managed_by,omitzero"`
	// Whether people can ask to join this group, on their account page or when an application denies them access. The group's
	// managers approve or decline each request.
	AllowRequests Patch[bool] `json:"allow_requests,omitzero"`
	// Whether nobody may approve, add, extend or invite themselves. Only the operator is exempt.
	RequireSecondPerson Patch[bool] `json:"require_second_person,omitzero"`
	// The longest time for which a membership can be given, in seconds. 0 means no limit.
	MaxMembership Patch[int64] `json:"max_membership,omitzero"`
	// The name of the group on Linux hosts. You can't use a value that another group has or ever had. To set this field, you need all
	// administrative scopes. Null leaves the name unchanged.
	PosixName Patch[string] `json:"posix_name,omitzero"`
	// The group's number (GID) on Linux hosts, from 1000 to 59999 or from 65536 to 2147352574. You can't use the current or former GID of
	// another group. To set this field, you need all administrative scopes. Null leaves the number unchanged.
	GIDNumber Patch[*int64] `json:"gid_number,omitzero"`
}

// MaxMemberChanges is how many people one MembersRequest can name.
const MaxMemberChanges = 1000

// MembersRequest adds people to a group and removes others. Identify each person by ID, username or email address.
type MembersRequest struct {
	Add    []string `json:"add,omitzero"`
	Remove []string `json:"remove,omitzero"`
	// When the memberships of everyone in `add` expire, even if they are already members. If this field is absent, new
	// memberships last as long as the group allows, and existing ones stay unchanged.
	Until *time.Time `json:"until,omitzero"`
	// If true, `until` shortens no existing membership.
	KeepLonger bool `json:"keep_longer,omitzero"`
	// If true, nobody is added. The members in `add` get an earlier end if theirs is later than `until`, or than the
	// group allows.
	OnlyShorten bool `json:"only_shorten,omitzero"`
	// If true, the existing memberships of the people in `add` no longer expire. Leave `until` out.
	Permanent bool `json:"permanent,omitzero"`
	// Why the change is made, in at most 300 characters. The audit log keeps this text, even after the user is deleted.
	Reason string `json:"reason,omitzero"`
}

// MembersChanged holds the number of memberships that the request added, removed and updated.
type MembersChanged struct {
	Added   int `json:"added"`
	Removed int `json:"removed"`
	Updated int `json:"updated,omitzero"` // The number of memberships whose expiry time was set, changed or removed.
	// The number of people in `add` whose account has expired, or expires before the end that `until` or `permanent` asks for.
	ExpireSooner int `json:"expire_sooner,omitzero"`
	// When the new memberships end. Present only if the request named no end, and the group limits the length of memberships.
	Until *time.Time `json:"until,omitzero"`
}

// GroupMember is a direct member of a group.
type GroupMember struct {
	ID       string `json:"id"`
	Username string `json:"username"`
	Email    string `json:"email"`
	FullName string `json:"full_name"`
	IsActive bool   `json:"is_active"`
	// Why the person has no access, such as `user_disabled` or `user_suspended`. Absent if they have access.
	NoAccess string `json:"no_access,omitzero"`
	// When the person's account expires. Absent unless that is before the membership ends.
	AccountExpiresAt *time.Time `json:"account_expires_at,omitzero"`
	MembershipTerms
}

// GroupMembers is one page of the direct members of a group.
type GroupMembers struct {
	Members []GroupMember `json:"members"`
	// The cursor for the next page, or null on the last page.
	NextCursor *string `json:"next_cursor"`
}

// ImportGroup is a group to import from another system. Its parent groups must already exist in Keystone, or come earlier in the same
// batch.
type ImportGroup struct {
	ID          string   `json:"id"`
	Name        string   `json:"name"`
	Description string   `json:"description,omitempty"`
	Roles       []string `json:"roles,omitempty"`       // The names of the group's roles.
	Parents     []string `json:"parents,omitempty"`     // The names of the group's parent groups.
	Provider    string   `json:"provider,omitempty"`    // The name of the identity provider that manages the group's members.
	ExternalID  string   `json:"external_id,omitempty"` // The group's identifier in the other system, or in the directory that provisions it.
	Protected   bool     `json:"protected,omitempty"`   // Whether the group is protected: the help desk can't change the accounts of its members and managers.
	// The groups that manage this group, identified by their IDs in the other system. Names would not work here, because a managing group
	// may be imported after this group.
	ManagerIDs []string `json:"manager_ids,omitempty"`
	// Whether people can ask to join this group, on their account page or when an application denies them access. The group's
	// managers approve or decline each request.
	AllowRequests bool `json:"allow_requests,omitempty"`
	// Whether nobody may approve, add, extend or invite themselves. Only the operator is exempt.
	RequireSecondPerson bool `json:"require_second_person,omitempty"`
	// The longest time for which a membership can be given, in seconds. 0 means no limit.
	MaxMembership int64     `json:"max_membership,omitempty"`
	Provisioned   bool      `json:"provisioned,omitempty"` // Whether a directory created the group through SCIM.
	CreatedAt     time.Time `json:"created_at,omitzero"`
	UpdatedAt     time.Time `json:"updated_at,omitzero"`
	// Present for the group org/NAME of an organization.
	Organization *ImportOrganization `json:"organization,omitzero"`
	Posix
}
