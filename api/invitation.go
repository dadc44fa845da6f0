package api

import "time"

// GroupInvitationRequest creates an invitation to join groups. People can accept it with a new account or an existing one.
type GroupInvitationRequest struct {
	Groups []string `json:"groups"`        // names of 1 to 20 groups
	Note   string   `json:"note,omitzero"` // A note about who or what the invitation is for. Managers see it, but guests do not.
	// How many people can use the invitation, from 1 to 1000. The default is 1.
	MaxUses int `json:"max_uses,omitzero"`
	// For how many seconds the invitation can be used, from 60 seconds to 30 days. The default is 7 days. The invitation expires no later
	// than the time in the field until.
	ExpiresIn int64 `json:"expires_in,omitzero"`
	// When the group memberships from this invitation end. Accounts that were created with the invitation expire at the same time. Absent if
	// there is no end date.
	Until *time.Time `json:"until,omitzero"`
}

// GroupInvitation is an invitation to join groups. Only invitations that can still be used are returned.
type GroupInvitation struct {
	ID        string    `json:"id"`
	Groups    []string  `json:"groups"` // names
	Note      string    `json:"note"`
	MadeBy    string    `json:"made_by"` // a username, a client_id, or operator
	MaxUses   int       `json:"max_uses"`
	Uses      int       `json:"uses"` // How many people have used the invitation.
	CreatedAt time.Time `json:"created_at"`
	ExpiresAt time.Time `json:"expires_at"`
	// When the group memberships from this invitation end. Accounts that were created with the invitation expire at the same time. Absent if
	// there is no end date.
	Until *time.Time `json:"until,omitzero"`

	URL     string `json:"url,omitzero"`      // the link, shown only when the invitation is created
	QRCode  string `json:"qr_svg,omitzero"`   // the link as a QR code, an SVG document
	Code    string `json:"code,omitzero"`     // A short code that can be typed instead of opening the link.
	CodeURL string `json:"code_url,omitzero"` // the page on which the code is typed
}

// GroupInvitations are the invitations to groups that the caller may see, oldest first.
type GroupInvitations struct {
	Invitations []GroupInvitation `json:"invitations"`
}

// NewAccessRequest asks the managers of a group for a membership. It needs an application, a group or both.
type NewAccessRequest struct {
	Application string `json:"application,omitzero"` // The client_id of the application that you want access to.
	Group       string `json:"group,omitzero"`       // The group's name. It is needed if several groups give access to the application.
	Reason      string `json:"reason,omitzero"`      // The reason for the request, at most 300 characters. The managers see it.
}

// The states of an AccessRequest. An approved request is deleted.
const (
	RequestWaiting  = "waiting"
	RequestDeclined = "declined"
)

// AccessRequest is somebody's request to join a group.
type AccessRequest struct {
	ID          string    `json:"id"`
	UserID      string    `json:"user_id"`
	Username    string    `json:"username"`
	FullName    string    `json:"full_name"`
	Group       string    `json:"group"`                // The name of the group.
	Application string    `json:"application,omitzero"` // the client_id of the application that the person wants to use
	Reason      string    `json:"reason"`
	State       string    `json:"state"` // waiting or declined
	CreatedAt   time.Time `json:"created_at"`
	// For a pending request, when it expires. For a declined request, when the person can ask again.
	ExpiresAt time.Time `json:"expires_at"`
	// MayApprove says that the caller may approve the request. Only in responses of the administration API.
	MayApprove bool `json:"may_approve,omitzero"`
	// MayDecline says that the caller may decline the request. Only in responses of the administration API.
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
	// When the membership ends. Absent: it has no end.
	Until *time.Time `json:"until,omitzero"`
}
