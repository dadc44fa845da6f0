package iam

import (
	"cmp"
	"slices"
	"time"
)

// Invitation lets people join some groups with a new or existing account. It is deleted after its last use, or when its
// maker loses the permission to create it.
type Invitation struct {
	ID         ID     `cbor:"1,keyasint"`
	Digest     []byte `cbor:"2,keyasint"` // SHA-256 of the token in its link
	CodeDigest []byte `cbor:"3,keyasint"` // an HMAC of its short code
	Groups     []ID   `cbor:"4,keyasint"` // sorted
	Note       string `cbor:"5,keyasint,omitempty"`
	// Maker is the id of a user or of the row of a client. It is zero for the operator.
	Maker     ID   `cbor:"6,keyasint,omitzero"`
	MaxUses   int  `cbor:"7,keyasint"`
	Uses      int  `cbor:"8,keyasint,omitempty"`
	CreatedAt Time `cbor:"9,keyasint"`
	ExpiresAt Time `cbor:"10,keyasint"`
	// Until is when the memberships end, and the accounts that were created with the invitation expire; 0 = never.
	Until Time `cbor:"11,keyasint,omitempty"`
	// Epoch is the number of the epoch in which it was created. A restore must end it, because it would give spent uses back.
	Epoch uint64 `cbor:"12,keyasint,omitempty"`
	// ForStaff says that the accounts that are created with the invitation are no outsiders.
	ForStaff bool `cbor:"13,keyasint,omitempty"`
}

// Limits of invitations.
const (
	MaxInvitations        = 1000 // in a cluster
	MaxInvitationsOfMaker = 100
	MaxInvitationUses     = 1000
	MaxInvitationGroups   = 20
	MaxInvitationNote     = 100 // characters
)

// Check says what is wrong with an invitation.
func (i Invitation) Check() error {
	return cmp.Or(
		when(len(i.Groups) == 0 || len(i.Groups) > MaxInvitationGroups, "groups", "must contain 1 to %d groups", MaxInvitationGroups),
		when(i.MaxUses < 1 || i.MaxUses > MaxInvitationUses, "max_uses", "must be between 1 and %d", MaxInvitationUses),
		when(!i.Until.IsDate(), "until", "must be a date in the years 1970 to 9998"),
		CheckName("note", i.Note, MaxInvitationNote),
	)
}

// AccessRequest is a request to join a group, on which the group's managers decide. A person has at most one for each
// group.
type AccessRequest struct {
	ID        ID     `cbor:"1,keyasint"`
	User      ID     `cbor:"2,keyasint"`
	Group     ID     `cbor:"3,keyasint"`
	Client    ID     `cbor:"4,keyasint,omitzero"` // the row of the application that has refused the person
	Reason    string `cbor:"5,keyasint,omitempty"`
	CreatedAt Time   `cbor:"6,keyasint"`
	ExpiresAt Time   `cbor:"7,keyasint"`
	// Declined requests stay for a while, so that the person sees the answer and can't ask again at once.
	Declined bool `cbor:"8,keyasint,omitempty"`
}

// Limits of access requests.
const (
	AccessRequestLifetime   = 14 * 24 * time.Hour
	DeclinedRequestLifetime = 3 * 24 * time.Hour
	MaxRequestsOfUser       = 10
	MaxRequestsOfGroup      = 200 // that wait for a decision
	MaxRequestReason        = 300 // characters
)

// Names tells whether the group is one of the invitation's groups.
func (i Invitation) Names(group ID) bool { return slices.Contains(i.Groups, group) }
