package api

import "time"

// The purposes of a SetupLink.
const (
	SetupInvitation = "invitation" // the person has no password and has never signed in
	SetupReset      = "reset"
)

// SetupLinkRequest creates a one-time link with which a person chooses a password or a passkey.
type SetupLinkRequest struct {
	// The number of seconds until the link expires, from 60 seconds to 30 days. The default is 7 days for an invitation and 24 hours for a
	// reset.
	ExpiresIn int64 `json:"expires_in,omitzero"`
	// Set to true to email the link to the user instead of returning it. When the user uses the emailed link, Keystone marks the email
	// address as verified.
	SendEmail bool `json:"send_email,omitzero"`
}

// SetupLink is an invitation link or a password reset link. It is shown only once, because only its hash is stored.
type SetupLink struct {
	Purpose  string `json:"purpose"`         // Either `invitation` or `reset`.
	Username string `json:"username"`        // The username with which the person signs in afterwards.
	URL      string `json:"url,omitzero"`    // The link. Absent if it was emailed.
	QRCode   string `json:"qr_svg,omitzero"` // The link as a QR code in SVG format. Absent if the link was emailed.
	// the email address to which the link is sent. The field `delivery` says whether the email was sent
	SentTo    string    `json:"sent_to,omitzero"`
	ExpiresAt time.Time `json:"expires_at"`
	// The state of the email: "sent", "queued" or "failed". Absent if the link was not emailed.
	Delivery string `json:"delivery,omitzero"`
	// Why the email is queued or has failed.
	DeliveryProblem string `json:"delivery_problem,omitzero"`
	// A short code that can be typed instead of opening the link. Absent if the link was emailed.
	Code string `json:"code,omitzero"`
	// The URL of the page on which the person types the short code.
	CodeURL string `json:"code_url,omitzero"`
	// Which second factors, SSH keys and connected accounts the person loses by using the link, or that it leads to
	// their identity provider and sets no password. Absent if neither applies.
	Warning string `json:"warning,omitzero"`
	// The texts for printing the link. Absent if the link was emailed.
	Sheet Sheet `json:"sheet,omitzero"`
}

// Sheet has the texts of a printed invitation or reset link, in the language that an email with the link would have.
type Sheet struct {
	Language  string `json:"language"`           // A language tag, such as `en`.
	Direction string `json:"direction"`          // Either `ltr` or `rtl`.
	Heading   string `json:"heading"`            // The heading of the page.
	Recipient string `json:"recipient,omitzero"` // A sentence with the username. Absent for an invitation to groups.
	AboveCode string `json:"above_code"`         // The sentence above the short code.
	AboveLink string `json:"above_link"`         // The sentence above the QR code and the link.
	Terms     string `json:"terms"`              // How often and until when the link works.
}

// The states of an email.
const (
	DeliverySent   = "sent"   // the mail server has accepted it
	DeliveryQueued = "queued" // a node keeps trying
	DeliveryFailed = "failed" // nobody tries any more
)

// UnsentEmail is an email that has not reached the mail server. It contains a link or a code that somebody still needs.
type UnsentEmail struct {
	UserID   string `json:"user_id"`
	Username string `json:"username"`
	Email    string `json:"email"`
	// The purpose of the email: "setup_link" (an invitation, or a reset by an administrator), "password_reset", "verification",
	// "email_change" or "code" (a code that serves as a second factor).
	Purpose         string    `json:"purpose"`
	Delivery        string    `json:"delivery"`                  // Either `queued` or `failed`.
	DeliveryProblem string    `json:"delivery_problem,omitzero"` // why the email was not sent
	Node            string    `json:"node"`                      // The node that tried to send the email. Its log has the details.
	ExpiresAt       time.Time `json:"expires_at"`                // When the link or code expires.
}

// UnsentEmails are the emails that have not reached the mail server.
type UnsentEmails struct {
	Emails []UnsentEmail `json:"emails"` // Up to 1000 unsent emails.
	Total  int           `json:"total"`
}
