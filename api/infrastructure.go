package api

import "time"

// Infrastructure holds the cluster's mail server, backup schedule and trusted certificate authorities.
type Infrastructure struct {
	Mail    *MailServer     `json:"mail,omitzero"`    // The mail server. Absent if none is set.
	Backups *BackupSchedule `json:"backups,omitzero"` // The backup schedule. Absent if none is set.
	// The certificate authorities that Keystone trusts for outgoing connections, in addition to the authorities that each node already
	// trusts.
	Authorities    []Authority `json:"authorities"`
	AuthoritiesPEM string      `json:"authorities_pem"` // The certificates of these authorities, in PEM.

	Node           string `json:"node"`             // The node that answered.
	NodeHasMail    bool   `json:"node_has_mail"`    // Whether the node's own configuration has mail settings, which override the cluster's.
	NodeHasBackups bool   `json:"node_has_backups"` // Whether the node's own configuration has a backup schedule, which overrides the cluster's.
}

// MailServer is an SMTP server.
type MailServer struct {
	Host     string `json:"host"`              // The host name or IP address of the mail server.
	Port     int    `json:"port,omitzero"`     // The port. The default is 587, 465 or 25, depending on the field tls.
	TLS      string `json:"tls,omitzero"`      // How the connection is encrypted: starttls (the default), tls or none.
	From     string `json:"from"`              // address of the sender, optionally with a name before it
	Username string `json:"username,omitzero"` // The username. Absent if the server needs no sign-in.

	// The token endpoint for XOAUTH2, which Microsoft 365 requires. If it is absent, Keystone signs in with the password.
	OAuthTokenURL string `json:"oauth_token_url,omitzero"`
	OAuthClientID string `json:"oauth_client_id,omitzero"` // The ID of the OAuth client, whose secret is given as the password.
	OAuthScope    string `json:"oauth_scope,omitzero"`     // default: https://outlook.office365.com/.default
}

// MailServerRequest sets the mail server.
type MailServerRequest struct {
	MailServer
	// The password for the mail server. It is never returned. Leave this field out to keep the stored password. That works only if host,
	// port, username and the OAuth client stay the same.
	Password string `json:"password,omitzero"`
}

// BackupSchedule says where and how often the leader makes backups.
type BackupSchedule struct {
	Folder string `json:"folder"` // The absolute path of the backup folder. It must exist on every node.
	// The public keys for which backups are encrypted. They use the format of the encryption tool `age`, and begin with age1.
	Recipients   []string `json:"recipients"`
	EveryMinutes int      `json:"every_minutes,omitzero"` // The number of minutes between backups. The default is one day.
	Keep         int      `json:"keep,omitzero"`          // how many backups are kept; default: 14
}

// Authority is the certificate of a trusted certificate authority.
type Authority struct {
	Subject   string    `json:"subject"`    // its distinguished name
	SHA256    string    `json:"sha256"`     // fingerprint, in hexadecimal
	ExpiresAt time.Time `json:"expires_at"` // When the certificate expires.
}

// InfrastructureChange changes the mail server, the backup schedule or the trusted certificate authorities. Each field that you send
// replaces the current setting. Send null to remove a setting.
type InfrastructureChange struct {
	Mail           Patch[*MailServerRequest] `json:"mail,omitzero"`            // the mail server
	Backups        Patch[*BackupSchedule]    `json:"backups,omitzero"`         // the backup schedule
	AuthoritiesPEM Patch[string]             `json:"authorities_pem,omitzero"` // all trusted authorities as PEM, at most 64 KiB
}

// MailTestRequest asks for a test message.
type MailTestRequest struct {
	To string `json:"to"` // email address
}

// ConnectionTestRequest asks for a TLS handshake with a server.
type ConnectionTestRequest struct {
	// The server to test: host:port, a host name alone (for port 443), or an https:// or ldaps:// URL.
	Server string `json:"server"`
}

// InfrastructureTest is the result of a test on one node.
type InfrastructureTest struct {
	Works   bool   `json:"works"`   // whether it worked
	Problem string `json:"problem"` // The problem that the test found. Empty if the test passed.
	Node    string `json:"node"`    // The node that ran the test.
}
