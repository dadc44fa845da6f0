package api

// LDAPSecretPlaceholder stands for the client's secret in an LDAPSetting. Keystone does not store the secret, so it can't fill it in.
const LDAPSecretPlaceholder = "CLIENT_SECRET"

// LDAPSettings are the values that an application needs to use Keystone's LDAP server.
type LDAPSettings struct {
	// The LDAP addresses of the node that answers. An ldap:// URL needs StartTLS. Empty if the node has no LDAP listener.
	URLs   []string `json:"urls"`
	BaseDN string   `json:"base_dn"` // The base DN of the directory tree that the application sees.
	// The DN with which the application binds. The bind password is the client's secret.
	BindDN     string `json:"bind_dn"`
	PeopleDN   string `json:"people_dn"`   // The base DN for searching people.
	GroupsDN   string `json:"groups_dn"`   // The base DN for searching groups.
	UserFilter string `json:"user_filter"` // The search filter that finds all people.
	// The search filter for signing in. The application replaces %s with the username or email address that the person typed.
	LoginFilter string `json:"login_filter"`
	GroupFilter string `json:"group_filter"` // The search filter that finds all groups.
	// The certificate authority that the application must trust, in PEM. Absent if the node doesn't know which authority issued its
	// certificate.
	CACertificate string `json:"ca_certificate,omitzero"`
	// Ready-made LDAP settings for specific applications. Each setting has the name that the application uses for it.
	Applications []LDAPApplication `json:"applications"`
}

// LDAPApplication holds ready-made LDAP settings for one application.
type LDAPApplication struct {
	Name     string        `json:"name"`     // The name of the application, such as gitea or nextcloud.
	Tested   bool          `json:"tested"`   // Whether Keystone's own test suite checks these settings against the real application.
	Note     string        `json:"note"`     // Where to enter the settings in the application.
	Settings []LDAPSetting `json:"settings"` // The settings, in the order in which to enter them.
}

// LDAPSetting is one LDAP setting to enter in an application.
type LDAPSetting struct {
	Name  string `json:"name"`  // The name of the setting in the application.
	Value string `json:"value"` // The value to enter. Replace CLIENT_SECRET with the client's secret.
}
