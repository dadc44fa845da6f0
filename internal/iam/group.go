package iam

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Group is a set of people. Its members hold its roles, and count as members of its parents. Memberships are stored in
// User.Groups, so changing a group writes one row, however large the group is.
type Group struct {
	ID          ID     `cbor:"1,keyasint"`
	Name        string `cbor:"2,keyasint"` // unique without regard to letter case
	Description string `cbor:"3,keyasint,omitempty" audit:"-"`
	Roles       []ID   `cbor:"4,keyasint,omitempty"`
	Parents     []ID   `cbor:"5,keyasint,omitempty"` // the groups that this one is inside
	Provider    ID     `cbor:"6,keyasint,omitzero"`  // the provider that decides the members; zero: administrators or SCIM do
	ExternalID  string `cbor:"7,keyasint,omitempty"` // its key at the provider, or in the directory that provisions it
	Provisioned bool   `cbor:"8,keyasint,omitempty"` // a directory has created it by SCIM, and may delete it
	CreatedAt   Time   `cbor:"9,keyasint"`
	UpdatedAt   Time   `cbor:"10,keyasint"`
	Version     uint64 `cbor:"11,keyasint"`            // log index of the last change
	Fed         bool   `cbor:"190,keyasint,omitempty"` // as in User
	// Protected keeps the help desk away from the members and managers. Other groups are protected too: ask access.Protection.
	Protected bool `cbor:"400,keyasint,omitempty"`
	// ManagedBy are the groups whose members may change who is in this one. Some may have been deleted.
	ManagedBy []ID `cbor:"401,keyasint,omitempty"`
	// AllowRequests lets people ask the managers for a membership.
	AllowRequests bool `cbor:"410,keyasint,omitempty"`
	// SecondPerson means that nobody may give themselves this group's access, or extend it.
	SecondPerson bool `cbor:"420,keyasint,omitempty"`
	// MaxMembership is the longest time for which a membership can be given, in seconds. 0 means no limit.
	MaxMembership int64 `cbor:"421,keyasint,omitempty" audit:"seconds"`
	// Organization is the one whose accounts alone can be members, or zero. It never changes.
	Organization ID `cbor:"350,keyasint,omitzero"`
}

// Revision returns the group's id and version.
func (g Group) Revision() (ID, uint64) { return g.ID, g.Version }

// Limits of groups.
const (
	MaxGroups        = 100_000
	MaxGroupName     = 255 // characters
	MaxGroupDepth    = 10  // groups in a chain of nesting, the innermost and the outermost included
	MaxGroupParents  = 50
	MaxGroupManagers = 50 // groups in ManagedBy
	MaxGroupRoles    = 100
	MaxGroupsOfUser  = 1000 // direct memberships of one user
	MaxGroupKey      = 1000 // characters of ExternalID, which may be a DN

	shortestMaxMembership = 60 // seconds
	longestMaxMembership  = 3650 * 86_400
)

// GroupMark comes before the name of a group in claims where the name alone would pass for a role. No role can have a slash.
const GroupMark = "group/"

// CutGroupMark returns a name without its GroupMark, which may be in any letter case.
func CutGroupMark(name string) (rest string, hasMark bool) {
	if len(name) > len(GroupMark) && strings.EqualFold(name[:len(GroupMark)], GroupMark) {
		return name[len(GroupMark):], true
	}
	return name, false
}

// CheckGroupName says what is wrong with the name of a group.
func CheckGroupName(name string) error {
	return cmp.Or(
		when(name == "" || name != strings.TrimSpace(name), "name", "must not be empty, and must not begin or end with a space"),
		when(strings.ContainsAny(name, "\n\t\u0085\u009b\u2028\u2029"), "name", "must be one line without control characters"),
		when(strings.HasPrefix(Fold(name), GroupMark), "name", "must not begin with %s. Keystone uses this prefix to distinguish a group from a role with the same name", GroupMark),
		CheckName("name", name, MaxGroupName),
	)
}

// UnknownName returns the error for an unknown name at index i of a list. The message repeats the name, unless it is
// long enough to be a secret or has characters that could control a terminal.
func UnknownName(field, kind, name string, i int) error {
	what := "a " + kind + " that"
	if kind == "user" {
		what = "a user who"
	}
	if name == "" || utf8.RuneCountInString(name) > 40 || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsGraphic(r) }) {
		return Invalid(field, "contains %s does not exist (entry %d in the list)", what, i+1).Breaks(RuleUnknown(kind))
	}
	return Invalid(field, "contains %s does not exist: %s", what, name).Breaks(RuleUnknown(kind))
}

// Check says what is wrong with a group.
func (g Group) Check() error {
	return cmp.Or(
		CheckGroupName(g.Name),
		CheckText("description", g.Description, 10_000),
		CheckText("external_id", g.ExternalID, MaxGroupKey),
		when(len(g.Roles) > MaxGroupRoles, "roles", "must have at most %d entries", MaxGroupRoles),
		when(len(g.Parents) > MaxGroupParents, "parents", "must have at most %d entries", MaxGroupParents),
		when(len(g.ManagedBy) > MaxGroupManagers, "managed_by", "must have at most %d entries", MaxGroupManagers),
		when(g.MaxMembership != 0 && (g.MaxMembership < shortestMaxMembership || g.MaxMembership > longestMaxMembership),
			"max_membership", "must be from 60 seconds to 3650 days, or 0 for no limit"),
		when(!g.Provider.IsZero() && g.ExternalID == "", "external_id", "must be set for a group that comes from an identity provider. Use the name or ID that the identity provider uses for the group"),
	)
}
