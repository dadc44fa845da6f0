package api

import "time"

// GroupInvitationRequest creates an invitation to join groups. People can accept the invitation with a new or an existing account.
type GroupInvitationRequest struct {
	Groups []string `json:"groups"` // names of 1 to 20 groups
	// A note about who or what the invitation is for. Group managers see the note, but the invited people do not.
	Note string `json:"note,omitzero"`
	// How many people can use the invitation, from 1 to 1000. The default is 1.
	MaxUses int `json:"max_uses,omitzero"`
	// The number of seconds until the invitation expires, from 60 seconds to 30 days. The default is 7 days. If you set the field `until`,
	// the invitation expires at that time at the latest.
	ExpiresIn int64 `json:"expires_in,omitzero"`
	// The time at which people who accepted this invitation lose their group memberships. Accounts that were created with the invitation
	// expire at the same time. If this field is absent, the memberships last as long as all the groups allow.
	Until *time.Time `json:"until,omitzero"`
	// Whether new accounts are outsiders. The default is true. To send false, you need the permission to lift the outsider mark
	// of a member of these groups.
	IsOutsider *bool `json:"is_outsider,omitzero"`
}

// GroupInvitation is an invitation to join groups. Only invitations that can still be used are returned.
type GroupInvitation struct {
	ID        string    `json:"id"`
	Groups    []string  `json:"groups"` // The names of the groups that invited people join.
	Note      string    `json:"note"`
	MadeBy    string    `json:"made_by"` // Who created the invitation: a username, a client_id or "operator".
	MaxUses   int       `json:"max_uses"`
	Uses      int       `json:"uses"` // How many people have used the invitation.
	CreatedAt time.Time `json:"created_at"`
	ExpiresAt time.Time `json:"expires_at"`
	// The time at which people who accepted this invitation lose their group memberships. Accounts that were created with the invitation
	// expire at the same time. Absent if there is no end date.
	Until *time.Time `json:"until,omitzero"`
	// Whether the accounts that are created with the invitation are outsiders.
	IsOutsider bool `json:"is_outsider"`

	// The applications that a new account from this invitation can use, shown only when the invitation is created.
	NewAccount *NewAccountAccess `json:"new_account,omitzero"`

	URL     string `json:"url,omitzero"`      // the link, shown only when the invitation is created
	QRCode  string `json:"qr_svg,omitzero"`   // the link as a QR code, an SVG document
	Code    string `json:"code,omitzero"`     // A short code that can be typed instead of opening the link.
	CodeURL string `json:"code_url,omitzero"` // The URL of the page on which the person types the short code.
	Sheet   Sheet  `json:"sheet,omitzero"`    // The texts for printing the invitation, shown only when it is created.
}

// NewAccountAccess is the access of somebody who creates an account with an invitation.
type NewAccountAccess struct {
	// Whether the account is an outsider, who can use only the applications that name one of its roles or groups.
	IsOutsider bool `json:"is_outsider"`
	// The client_ids of the applications that the account can use.
	Applications []string `json:"applications"`
}

// GroupInvitations are the group invitations that the caller may see, oldest first.
type GroupInvitations struct {
	Invitations []GroupInvitation `json:"invitations"`
}

// NewAccessRequest asks a group's managers to add you to the group. Specify an application, a group or both.
type NewAccessRequest struct {
	Application string `json:"application,omitzero"` // The client_id of the application that you want access to.
	// The name of the group that you want to join. This field is required if several groups give access to the application.
	Group string `json:"group,omitzero"`
	// The reason for the request, at most 300 characters. The group's managers see the reason.
	Reason string `json:"reason,omitzero"`
}

// The states of an AccessRequest. An approved request is deleted.
const (
	RequestWaiting  = "waiting"
	RequestDeclined = "declined"
)

// AccessRequest is a person's request to join a group.
type AccessRequest struct {
	ID          string    `json:"id"`
	UserID      string    `json:"user_id"`
	Username    string    `json:"username"`
	FullName    string    `json:"full_name"`
	Group       string    `json:"group"`                // The name of the group.
	Application string    `json:"application,omitzero"` // the client_id of the application that the person wants to use
	Reason      string    `json:"reason"`
	State       string    `json:"state"` // Either `waiting` or `declined`.
	CreatedAt   time.Time `json:"created_at"`
	// If the request is waiting for a decision, the time at which it expires. If the request was declined, the time from which the person
	// can ask again.
	ExpiresAt time.Time `json:"expires_at"`
	// Whether the caller may approve the request. Only in responses of the administration API.
	MayApprove bool `json:"may_approve,omitzero"`
	// Whether the caller may decline the request. Only in responses of the administration API.
	MayDecline bool `json:"may_decline,omitzero"`
}

// AccessRequests is one page of access requests, oldest first.
type AccessRequests struct {
	Requests []AccessRequest `json:"requests"`
	// The cursor for the next page, or null on the last page.
	NextCursor *string `json:"next_cursor"`
}

// AccessApproval approves an access request.
type AccessApproval struct {
	// When the membership ends. If this field is absent, the membership lasts as long as the group allows.
	Until *time.Time `json:"until,omitzero"`
}
