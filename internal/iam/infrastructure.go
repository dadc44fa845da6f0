package iam

import (
	"cmp"
	"net/netip"
	"net/url"
	"strings"

	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// DataKeyMail names the key that seals the password of the mail server, and the emails that wait for it.
const DataKeyMail = "mail"

// MaxAuthorities bounds the bytes of Settings.Authorities.
const MaxAuthorities = 64 << 10

// MailServer is the cluster's SMTP server. The zero value is none.
type MailServer struct {
	Host     string `cbor:"1,keyasint"`
	Port     int    `cbor:"2,keyasint"`
	TLS      string `cbor:"3,keyasint"` // a key of MailPorts
	From     string `cbor:"4,keyasint"`
	Username string `cbor:"5,keyasint,omitempty" audit:"secret"`
	Password string `cbor:"6,keyasint,omitempty" audit:"secret"` // sealed, in Base64; with OAuth the secret of its client

	OAuth MailOAuth `cbor:"170,keyasint,omitzero"`
}

// MailOAuth is the OAuth client whose tokens a mail server takes in place of a password (XOAUTH2). The zero value is none.
type MailOAuth struct {
	TokenURL string `cbor:"1,keyasint" audit:"host"`
	ClientID string `cbor:"2,keyasint"`
	Scope    string `cbor:"3,keyasint,omitempty"` // "" = that of Microsoft 365
}

// CheckMailTokenURL refuses an address to which a client secret must not be sent.
func CheckMailTokenURL(text string) error {
	if u, err := url.Parse(text); err != nil || u.Scheme != "https" || u.Hostname() == "" || u.User != nil || len(text) > 2000 {
		return Invalid("oauth_token_url", "must be a URL such as https://login.microsoftonline.com/TENANT/oauth2/v2.0/token")
	}
	return nil
}

func (o MailOAuth) check(username string) error {
	if o == (MailOAuth{}) {
		return nil
	}
	return cmp.Or(
		CheckMailTokenURL(o.TokenURL), when(o.ClientID == "", "oauth_client_id", "is needed for OAuth"),
		when(username == "", "username", "is needed for OAuth, and must be the address of the mailbox"),
		CheckText("oauth_client_id", o.ClientID, 255), CheckText("oauth_scope", o.Scope, 1000),
	)
}

// MailPorts maps each TLS mode to its usual port.
var MailPorts = map[string]int{"starttls": 587, "tls": 465, "none": 25}

var mailHostForm = lazyregexp.New(`^[A-Za-z0-9._-]{1,253}$`)

func (m MailServer) check() error {
	_, notIP := netip.ParseAddr(m.Host)
	switch {
	case m == MailServer{}:
		return nil
	case notIP != nil && !mailHostForm.MatchString(m.Host):
		return Invalid("host", "must be a host name or an IP address, without a port")
	case MailPorts[m.TLS] == 0:
		return Invalid("tls", "must be \"starttls\", \"tls\" or \"none\"")
	case m.Port < 1 || m.Port > 65535:
		return Invalid("port", "must be from 1 to 65535")
	case m.Username != "" && m.TLS == "none":
		return Invalid("tls", "would leave the password unencrypted. Use \"starttls\" or \"tls\"")
	}

	if err := CheckText("from", m.From, 320); err != nil {
		return err
	}
	return cmp.Or(CheckText("username", m.Username, 320), m.OAuth.check(m.Username))
}

// BackupSchedule is the cluster's schedule of backups. The zero value is none.
type BackupSchedule struct {
	Folder     string `cbor:"1,keyasint"`
	Recipients string `cbor:"2,keyasint"` // public keys of age, separated by spaces
	Minutes    int    `cbor:"3,keyasint"`
	Keep       int    `cbor:"4,keyasint"`
}

func (b BackupSchedule) check() error {
	switch recipients := len(strings.Fields(b.Recipients)); {
	case b == BackupSchedule{}:
		return nil
	case b.Minutes < 1 || b.Minutes > 525_600:
		return Invalid("every_minutes", "must be from 1 to 525600")
	case b.Keep < 1 || b.Keep > 10_000:
		return Invalid("keep", "must be from 1 to 10000")
	case recipients < 1 || recipients > 20:
		return Invalid("recipients", "must be 1 to 20 public keys for the encryption tool age: the console and \"keystone settings backups\" can create one")
	}
	return CheckText("folder", b.Folder, 1024)
}

func (s Settings) checkAuthorities() error {
	if len(s.Authorities) > MaxAuthorities {
		return Invalid("authorities_pem", "must be at most 64 KiB")
	}
	return nil
}
