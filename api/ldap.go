package api

// LDAPSecretPlaceholder stands for the client's secret in an LDAPSetting. Keystone does not store the secret, so it can't fill it in.
const LDAPSecretPlaceholder = "CLIENT_SECRET"

// LDAPSettings are the values that an application needs to use Keystone's LDAP server.
type LDAPSettings struct {
	// The addresses of the node that answers. One with ldap:// needs StartTLS. Empty: the node has no LDAP listener.
	URLs        []string `json:"urls"`
	BaseDN      string   `json:"base_dn"`      // The top of the application's tree.
	BindDN      string   `json:"bind_dn"`      // The name with which the application binds. Its password is the client's secret.
	PeopleDN    string   `json:"people_dn"`    // The base of searches for people.
	GroupsDN    string   `json:"groups_dn"`    // The base of searches for groups.
	UserFilter  string   `json:"user_filter"`  // Finds all people.
	LoginFilter string   `json:"login_filter"` // Finds the person who has typed %s as their username or email address.
	GroupFilter string   `json:"group_filter"` // Finds all groups.
	// The certificate authority that the application must trust, in PEM. Absent: the node doesn't know who issued its certificate.
	CACertificate string            `json:"ca_certificate,omitzero"`
	Applications  []LDAPApplication `json:"applications"` // The same values, under the names that specific applications use.
}

// LDAPApplication has ready-made settings for one application.
type LDAPApplication struct {
	Name     string        `json:"name"`     // Such as gitea or nextcloud.
	Tested   bool          `json:"tested"`   // Keystone's tests sign in to the real application with these settings.
	Note     string        `json:"note"`     // Where to enter the settings.
	Settings []LDAPSetting `json:"settings"` // In the order in which to enter them.
}

// LDAPSetting is one setting of an application.
type LDAPSetting struct {
	Name  string `json:"name"`  // The name of the setting in the application.
	Value string `json:"value"` // Replace CLIENT_SECRET with the client's secret.
}
