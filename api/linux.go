package api

// LinuxSettings are the files that connect a Linux host to Keystone.
type LinuxSettings struct {
	// The files to install. In sssd.conf, replace CLIENT_SECRET with the client's secret. Keystone can't fill it in, because it does not
	// store the secret.
	Files []HostFile `json:"files"`
	// A shell script that installs the files and asks for the client's secret. Before you run it, save each file from the field `files`
	// under its full path inside the script's folder. For example, save /etc/sssd/sssd.conf as etc/sssd/sssd.conf.
	InstallScript string   `json:"install_script"`
	LDAPURLs      []string `json:"ldap_urls"` // The addresses of all nodes, as sssd.conf lists them.
	Warnings      []string `json:"warnings"`  // One explanation for each node that is missing from ldap_urls.
}

// HostFile is one file to install on a Linux host. The file's owner is root.
type HostFile struct {
	Path    string `json:"path"`    // The path of the file on the host.
	Mode    string `json:"mode"`    // The file's permissions, in octal digits.
	Purpose string `json:"purpose"` // The purpose of the file, in one sentence.
	Content string `json:"content"` // The content of the file.
}
