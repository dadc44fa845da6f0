package api

// LinuxSettings are the files that connect a Linux host to Keystone.
type LinuxSettings struct {
	// In sssd.conf, CLIENT_SECRET stands for the client's secret, which Keystone does not store.
	Files []HostFile `json:"files"`
	// A shell script that installs the files. It expects them below its own folder, each under its path, and asks for the secret.
	InstallScript string   `json:"install_script"`
	LDAPURLs      []string `json:"ldap_urls"` // The addresses of all nodes, as sssd.conf lists them.
	Warnings      []string `json:"warnings"`  // A sentence for each node that is missing from ldap_urls.
}

// HostFile is one file for a Linux host. It belongs to root.
type HostFile struct {
	Path    string `json:"path"`    // Where it belongs on the host.
	Mode    string `json:"mode"`    // Its permissions, in octal digits.
	Purpose string `json:"purpose"` // What it does, in one sentence.
	Content string `json:"content"` // Its text.
}
