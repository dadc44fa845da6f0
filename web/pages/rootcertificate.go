package pages

import "cmp"

// RootCertificate offers the root certificate of automatic HTTPS, with the steps for each system.
type RootCertificate struct {
	Name, Fingerprint string
	Permitted         []string // the domains and networks to which it is limited
	File, SignIn      string   // addresses
	FileName          string   // of the download; default: keystone-ca.crt
}

type rootCertificateTexts struct {
	Title, Explain, Compare, Limited, Check, WindowsCheck, Restart                                          string
	MacOpen, MacTrust, AppleInstall, AppleTrust, Android, Debian, Fedora, Chrome, FirefoxOpen, FirefoxTrust string
}

func (RootCertificate) title(t *texts) string { return t.RootCertificate.Title }

// values are filled into the steps.
func (p RootCertificate) values() []string {
	file := cmp.Or(p.FileName, "keystone-ca.crt")
	return []string{
		"name", p.Name,
		"file", file,
		"check", "openssl x509 -in " + file + " -noout -fingerprint -sha256",
		"windows", "certutil -f -decode " + file + " keystone-ca.der; Get-FileHash keystone-ca.der",
		"debian", "sudo cp " + file + " /usr/local/share/ca-certificates/ && sudo update-ca-certificates",
		"fedora", "sudo trust anchor " + file,
	}
}
