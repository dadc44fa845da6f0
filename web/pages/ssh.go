package pages

import (
	"strconv"
	"time"
)

// Why an SSH key was not added.
const (
	SSHKeyPrivate     Code = "ssh_key_private"
	SSHKeyCertificate Code = "ssh_key_certificate"
	SSHKeyOptions     Code = "ssh_key_options"
	SSHKeySeveral     Code = "ssh_key_several"
	SSHKeyWeak        Code = "ssh_key_weak"
	SSHKeyUnreadable  Code = "ssh_key_unreadable"
	SSHKeyExists      Code = "ssh_key_exists"
	SSHKeyName        Code = "ssh_key_name"
)

// SSH lists somebody's SSH keys and certificates. It sends remove-key, revoke-certificate, or public_key and name.
type SSH struct {
	Form         Form
	PosixName    string // the person's account on Linux hosts; "" = they have none
	Keys         []SSHKey
	Certificates []SSHCertificate
	Logins       []Field // the names of groups of hosts, and the command that gets a certificate for each
	Back         string
	Faults       []Fault

	Added, Removed, Revoked bool // what was just done

	Full   bool   // the person has as many keys as they can have
	SignIn string // where to sign in again before a key can be added; "" = not needed
	Name   string // as it was entered
}

// SSHKey is a public key.
type SSHKey struct {
	ID, Name, Fingerprint string
	Added                 time.Time
	// Suspended and Limited say that no host, or not every host, accepts it, because it was added without a second factor.
	Suspended, Limited bool
	Fed                bool // it comes from the center of this site
}

// SSHCertificate is a certificate that is still valid.
type SSHCertificate struct {
	ID, Hosts, Fingerprint string
	Until                  time.Time
}

type sshTexts struct {
	Title, Explain, Open, Account, Keys, KeysExplain, Since, Suspended, Limited, Fed, Remove, Removed string
	New, NewExplain, PublicKey, PublicKeyHint, Name, NameHint, Add, Added, Full, Again                string
	Certificates, CertificatesExplain, Until, Revoke, Revoked, Lets, RemoveUnknown                    string
	ConsentTitle, ConsentCompare, ConsentPhishing, ConsentRevoke, Allowed, AllowedExplain, Denied     string
	Private, Certificate, Options, Several, Weak, Short, Unreadable, Exists, WrongName                string
	KeyWasAdded, KeyWasRemoved, CertificateWasIssued, CertificateWasRevoked                           string
}

// fault returns the sentence for one of the codes above, and "" for any other.
func (t sshTexts) fault(f Fault) string {
	if f.KeyBits != 0 {
		return fill(t.Short, "bits", strconv.Itoa(f.KeyBits))
	}

	return map[Code]string{
		SSHKeyPrivate:     t.Private,
		SSHKeyCertificate: t.Certificate,
		SSHKeyOptions:     t.Options,
		SSHKeySeveral:     t.Several,
		SSHKeyWeak:        t.Weak,
		SSHKeyUnreadable:  t.Unreadable,
		SSHKeyExists:      t.Exists,
		SSHKeyName:        t.WrongName,
	}[f.Code]
}

func (p SSH) title(t *texts) string { return t.SSH.Title }

// done says what was just done, or "".
func (p SSH) done(t *texts) string {
	switch {
	case p.Added:
		return t.SSH.Added
	case p.Removed:
		return t.SSH.Removed
	case p.Revoked:
		return t.SSH.Revoked
	}
	return ""
}

func (k SSHKey) detail(t *texts) string {
	detail := fill(t.SSH.Since, "date", t.date(k.Added))
	if k.Fed {
		detail += " · " + t.SSH.Fed
	}

	switch {
	case k.Suspended:
		detail += " · " + t.SSH.Suspended
	case k.Limited:
		detail += " · " + t.SSH.Limited
	}
	return detail
}
