package iam

import (
	"cmp"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Settings are the values on which all nodes of a cluster must agree, so they are a row of the replicated state. The
// first node fills the row from its configuration. After that, only administrators change it.
type Settings struct {
	Issuer         string `cbor:"1,keyasint"`
	Algorithm      string `cbor:"2,keyasint"`
	AccessSeconds  int64  `cbor:"3,keyasint"` // lifetime of a user's access token
	RefreshSeconds int64  `cbor:"4,keyasint"`
	ServiceSeconds int64  `cbor:"5,keyasint"` // of a service token, where the client has none of its own
	DefaultRole    string `cbor:"6,keyasint"` // given to those who register

	TokenFormat  string `cbor:"8,keyasint,omitempty"` // "" = FormatAccessToken
	RetrySeconds int64  `cbor:"9,keyasint,omitempty"` // 0 = RefreshRetry

	AuditKeepDays  int64 `cbor:"50,keyasint,omitempty"` // how long an audit entry is kept; 0 = for ever
	AuditKeepCount int64 `cbor:"51,keyasint,omitempty"` // how many are kept; 0 = all

	// Version is the log index of the last change. It is 0 if the row was written before all settings were replicated.
	// Such a row holds only some of the fields above, and each node uses its own configuration for the rest; see Over.
	Version uint64 `cbor:"60,keyasint,omitempty"`

	URL               string        `cbor:"7,keyasint,omitempty"` // how clients reach the cluster, without a slash at its end
	Registration      Registration  `cbor:"61,keyasint,omitempty"`
	KeyDays           int64         `cbor:"62,keyasint,omitempty"` // age at which the signing key is replaced; 0 = never by itself
	KeyPublishSeconds int64         `cbor:"63,keyasint,omitempty"` // how long a new key is published before it signs
	Passwords         PasswordRules `cbor:"64,keyasint,omitzero"`
	Lockout           LockoutRule   `cbor:"65,keyasint,omitzero"`
	Rates             Rates         `cbor:"66,keyasint,omitzero"`
	SignIn            SignInTimes   `cbor:"67,keyasint,omitzero"`
	Brand             Brand         `cbor:"68,keyasint,omitzero"`

	SecondFactor SecondFactorPolicy `cbor:"80,keyasint,omitempty"`
	EmailCodes   bool               `cbor:"81,keyasint,omitempty"` // people may set up codes by e-mail as a second factor
	SMS          SMSRules           `cbor:"82,keyasint,omitzero"`
	Domain       string             `cbor:"85,keyasint,omitempty"` // see PasskeyDomain
	DeviceDays   int64              `cbor:"86,keyasint,omitempty"` // how long a KnownDevice is known; 0 = there are none

	// EndpointAssertions says that client assertions may name the token endpoint in place of the issuer: see oauth.Service.
	EndpointAssertions bool              `cbor:"100,keyasint,omitempty"`
	ClientRules        RegistrationRules `cbor:"101,keyasint,omitzero"` // for applications that introduce themselves
	// MTLSURL is where clients reach the listeners that ask them for a certificate, without a slash at its end; "" = nowhere.
	MTLSURL string `cbor:"102,keyasint,omitempty"`
	// InternalURLs are the cluster's addresses for servers that cannot use URL. They are separated by spaces, and have
	// no final slash.
	InternalURLs string `cbor:"145,keyasint,omitempty"`

	NoPasswordGrant bool `cbor:"110,keyasint,omitempty"` // passwords are accepted on the sign-in page alone
	NoPersonalKeys  bool `cbor:"180,keyasint,omitempty"` // only services have API keys
	// NoCommandLineLogin forbids keystone login: nobody is admitted to the CommandLineClient.
	NoCommandLineLogin bool `cbor:"940,keyasint,omitempty"`
	// KeepIssuer says that the grants and the metadata that release 0.1.0 had under /oauth2 keep naming Issuer instead
	// of Provider.
	KeepIssuer bool `cbor:"109,keyasint,omitempty"`

	// ImportDefaultRole gives the DefaultRole to imported users who could not otherwise read and change their own profile.
	ImportDefaultRole bool `cbor:"830,keyasint,omitempty"`

	// AuditRefreshesDaily records a session's successful refresh only once a day, and when its address changes.
	AuditRefreshesDaily bool `cbor:"1560,keyasint,omitempty"`

	// IgnoredFindings are the codes of findings that raise no alert, with commas between them.
	IgnoredFindings string `cbor:"1420,keyasint,omitempty"`

	// HoldUpgrades keeps the command version until somebody finishes the upgrade.
	HoldUpgrades bool `cbor:"1580,keyasint,omitempty"`
	// DailyBackups turns daily backups on for the nodes that have no folder for them in their own configuration.
	DailyBackups bool `cbor:"1581,keyasint,omitempty"`

	Web WebSettings `cbor:"1600,keyasint,omitzero"`

	Posix PosixRange `cbor:"890,keyasint,omitzero"` // read it through PosixRange

	Accounts AccountRules `cbor:"75,keyasint,omitzero"`
	// InactiveFrom is when Accounts.InactiveDays was turned on. Earlier days do not count: imported accounts may look unused.
	InactiveFrom Time `cbor:"76,keyasint,omitempty"`

	// A node whose own configuration has a mail server or a schedule ignores these two.
	Mail    MailServer     `cbor:"120,keyasint,omitzero"`
	Backups BackupSchedule `cbor:"121,keyasint,omitzero"`
	// Authorities are certificates as PEM that every node trusts for the connections that it opens.
	Authorities string `cbor:"122,keyasint,omitempty" audit:"secret"`

	// SecondFactorFrom ends the grace period of PolicyRequired; 0 = there is none. Read it through RequiresSecondFactor.
	SecondFactorFrom Time `cbor:"420,keyasint,omitempty"`

	Listeners ListenerPorts `cbor:"800,keyasint,omitzero"` // a node's own address for a protocol wins
	// WiFiClusterCertificate has the cluster's authority certify Wi-Fi even on nodes that have their own certificate.
	WiFiClusterCertificate bool `cbor:"880,keyasint,omitempty"`
}

// Registration says who may make an account without an administrator.
type Registration string

// The kinds of registration. The empty text counts as open.
const (
	RegistrationOpen     Registration = "open"     // everybody
	RegistrationVerified Registration = "verified" // everybody, but they can log in only after confirming their e-mail address
	RegistrationOff      Registration = "off"      // nobody
)

// Registrations are all kinds of registration.
var Registrations = []Registration{RegistrationOpen, RegistrationVerified, RegistrationOff}

// PasswordRules are the requirements for a new password.
type PasswordRules struct {
	MinLength    int64 `cbor:"1,keyasint"`
	MaxLength    int64 `cbor:"2,keyasint"`
	Upper        bool  `cbor:"3,keyasint,omitempty"`
	Lower        bool  `cbor:"4,keyasint,omitempty"`
	Digit        bool  `cbor:"5,keyasint,omitempty"`
	Special      bool  `cbor:"6,keyasint,omitempty"`
	PreventReuse int64 `cbor:"7,keyasint,omitempty"` // the last passwords that may not be chosen again
	MaxAgeDays   int64 `cbor:"8,keyasint,omitempty"` // 0 = any age
	// PassphraseLength is the length from which a password needs no particular kinds of characters; 0 = every password needs them.
	PassphraseLength int64 `cbor:"420,keyasint,omitempty"`
}

// MinPassphraseLength is the lowest PasswordRules.PassphraseLength.
const MinPassphraseLength = 12

// LockoutRule says when wrong passwords lock an account.
type LockoutRule struct {
	Attempts int64 `cbor:"1,keyasint,omitempty"` // 0 = never
	Minutes  int64 `cbor:"2,keyasint"`
	// UntilUnlocked makes a lock last until somebody lifts it. Minutes is then only the time in which failures add up.
	UntilUnlocked bool `cbor:"400,keyasint,omitempty"`
}

// Rate is how many requests a caller may make in how long. The zero Rate admits everything.
type Rate struct {
	Count        int64 `cbor:"1,keyasint,omitempty"`
	Milliseconds int64 `cbor:"2,keyasint,omitempty"`
}

// Rates are the rate limits of the API.
type Rates struct {
	Login        Rate `cbor:"1,keyasint,omitzero"`
	Refresh      Rate `cbor:"2,keyasint,omitzero"`
	ServiceToken Rate `cbor:"3,keyasint,omitzero"`
	Register     Rate `cbor:"4,keyasint,omitzero"`
	Mail         Rate `cbor:"5,keyasint,omitzero"`
	API          Rate `cbor:"6,keyasint,omitzero"`
}

// Provider returns the address by which browsers and applications know the cluster. It is also the issuer of ID tokens.
// It is "" if URL is empty and Issuer is not a URL.
func (s Settings) Provider() string {
	if s.URL == "" && (strings.HasPrefix(s.Issuer, "https://") || strings.HasPrefix(s.Issuer, "http://")) {
		return strings.TrimSuffix(s.Issuer, "/")
	}
	return s.URL
}

// PasskeyDomain returns the domain that passkeys belong to (the RP ID of WebAuthn): Domain, or else the host of
// Provider. It returns "" if that host is unusable, because browsers accept neither IP addresses nor non-ASCII names.
func (s Settings) PasskeyDomain() string {
	if s.Domain != "" {
		return s.Domain
	}
	return passkeyHost(s.Provider())
}

func passkeyHost(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}

	host := strings.ToLower(u.Hostname())
	_, notIP := netip.ParseAddr(host)
	if notIP == nil || strings.ContainsFunc(host, func(r rune) bool { return r >= 0x80 }) {
		return ""
	}
	return host
}

// CheckDomain refuses a Domain that browsers would refuse. A passkey must belong to the host of the page, or to a
// parent domain.
func (s Settings) CheckDomain() error {
	host := passkeyHost(s.Provider())
	isParentOfHost := strings.HasSuffix(host, "."+s.Domain) && strings.Contains(s.Domain, ".")
	if s.Domain == "" || s.Domain == host || s.Provider() == "" || isParentOfHost {
		return nil
	}
	return Invalid("KEYSTONE_PASSKEY_DOMAIN", "must be the host of KEYSTONE_PUBLIC_URL or a parent domain of it, such as example.com for https://auth.example.com")
}

// MaxDeviceDays bounds for how many days a device is known.
const MaxDeviceDays = 365

// MaxKeyPublish bounds how long a new key may wait before it signs.
const MaxKeyPublish = 30 * 24 * time.Hour

// Over completes a row from before command version 2 with own, the configuration of the node that reads it.
func (s Settings) Over(own Settings) Settings {
	if s.Version != 0 {
		return s
	}

	own.Issuer, own.Algorithm, own.DefaultRole = s.Issuer, s.Algorithm, s.DefaultRole
	own.AccessSeconds, own.RefreshSeconds, own.ServiceSeconds = s.AccessSeconds, s.RefreshSeconds, s.ServiceSeconds
	own.AuditKeepDays, own.AuditKeepCount = s.AuditKeepDays, s.AuditKeepCount
	own.Version = 0
	own.KeepIssuer = own.KeepIssuer || s.Registration == "" // see Initial
	if s.Registration == "" {                               // a cluster that is being upgraded keeps its password rules
		own.Passwords.PassphraseLength = 0
	}
	return own
}

// First returns the part of the settings that a row from before command version 2 holds.
func (s Settings) First() Settings {
	s.Version = 0
	first := s.Over(Settings{})
	first.KeepIssuer = false
	return first
}

// Initial returns the row that a new cluster has until all of its members have started. Release 0.1.0 never wrote
// Registration, so that field distinguishes this row from the row of a cluster that is being upgraded and must keep its
// issuer.
func (s Settings) Initial() Settings {
	initial := s.First()
	initial.Registration = cmp.Or(s.Registration, RegistrationOpen)
	return initial
}

// Check validates the settings that a row from before command version 2 holds.
func (s Settings) Check() error {
	longest := int64(MaxTokenLifetime.Seconds())
	switch {
	case s.Issuer == "" || len(s.Issuer) > 255:
		return Invalid("issuer", "must be 1 to 255 characters")
	case !slices.Contains(Algorithms, s.Algorithm):
		return Invalid("algorithm", "must be one of %s", strings.Join(Algorithms, ", "))
	case s.RetrySeconds < 0 || s.RetrySeconds > 10*365*86400:
		return Invalid("refresh_retry", "is out of range. The setting KEYSTONE_REFRESH_RETRY_MINUTES must not be negative or longer than ten years")
	case s.TokenFormat != "" && !slices.Contains(TokenFormats, s.TokenFormat):
		return Invalid("token_format", "must be one of %s", strings.Join(TokenFormats, ", "))
	case s.AccessSeconds < 1 || s.AccessSeconds > longest || s.ServiceSeconds < 1 || s.ServiceSeconds > longest:
		return Invalid("lifetime", "of access and service tokens must be between 1 second and 24 hours")
	case s.RefreshSeconds < 1 || s.RefreshSeconds > 10*365*86400:
		return Invalid("lifetime", "of refresh tokens must be between 1 second and ten years")
	case s.AuditKeepDays < 0 || s.AuditKeepDays > MaxAuditDays || s.AuditKeepCount < 0 || s.AuditKeepCount > MaxAuditCount:
		return Invalid("audit", "has a limit that is out of range. The setting KEYSTONE_AUDIT_KEEP_DAYS must be 0 to %d, and KEYSTONE_AUDIT_KEEP_COUNT must be 0 to %d", MaxAuditDays, MaxAuditCount)
	}
	return CheckRoleName(s.DefaultRole)
}

// CheckAll validates a row that holds every setting.
func (s Settings) CheckAll() error {
	p, l := s.Passwords, s.Lockout
	switch {
	case len(s.URL) > 255:
		return Invalid("public_url", "must be at most 255 characters")
	case s.Registration != "" && !slices.Contains(Registrations, s.Registration):
		return Invalid("registration", "must be \"open\", \"verified\" or \"off\"")
	case s.KeyDays < 0 || s.KeyDays > 3650:
		return Invalid("key_rotation", "must be 0 to 3650 days")
	case s.KeyPublishSeconds < 0 || s.KeyPublishSeconds > int64(MaxKeyPublish.Seconds()):
		return Invalid("key_publish", "must be at most 30 days. This is the delay between publishing a new signing key and using it (the setting KEYSTONE_KEY_PUBLISH)")
	case p.MinLength < 1 || p.MaxLength > 1024:
		return Invalid("password_length", "is out of range. The setting PASSWORD_MIN_LENGTH must be at least 1, and PASSWORD_MAX_LENGTH must be at most 1024")
	case p.MaxLength < p.MinLength:
		return Invalid("password_length", "settings conflict: PASSWORD_MIN_LENGTH (%d) must not be greater than PASSWORD_MAX_LENGTH (%d)", p.MinLength, p.MaxLength)
	case p.PreventReuse < 0 || p.PreventReuse > MaxPreviousHashes+1 || p.MaxAgeDays < 0 || p.MaxAgeDays > 3650:
		return Invalid("password", "history must be at most %d passwords, and the maximum password age must be at most 3650 days", MaxPreviousHashes+1)
	case s.SecondFactor != "" && s.SecondFactor != PolicyOptional && s.SecondFactor != PolicyRequired:
		return Invalid("second_factor", "must be \"optional\" or \"required\"")
	case s.SecondFactorFrom < 0:
		return Invalid("second_factor_from", "must be a date after 1970. It is the date from which a second factor is enforced (the setting KEYSTONE_SECOND_FACTOR_FROM)")
	case p.PassphraseLength != 0 && (p.PassphraseLength < MinPassphraseLength || p.PassphraseLength > 1024):
		return Invalid("passphrase_length", "must be 0, or from %d to 1024. "+
			"Passwords of at least this length don't need digits or special characters. Use 0 to turn this exemption off", MinPassphraseLength)
	case s.DeviceDays < 0 || s.DeviceDays > MaxDeviceDays:
		return Invalid("known_devices", "can be remembered for 0 to %d days. Set KEYSTONE_KNOWN_DEVICE_DAYS to a number in that range", MaxDeviceDays)
	case l.Attempts < 0 || l.Attempts > 1000 || l.Minutes < 1 || l.Minutes > 525_600:
		return Invalid("lockout", "settings are out of range. MAX_LOGIN_ATTEMPTS would be %d, and must be 0 to 1000. "+
			"ACCOUNT_LOCKOUT_MINUTES would be %d, and must be 1 to 525600 (one year)", l.Attempts, l.Minutes)
	}

	for _, r := range []Rate{s.Rates.Login, s.Rates.Refresh, s.Rates.ServiceToken, s.Rates.Register, s.Rates.Mail, s.Rates.API} {
		if r.Count < 0 || r.Milliseconds < 0 || r.Count > 1_000_000 {
			return Invalid("rate_limit", "must allow at most 1000000 requests per period")
		}
	}

	for _, check := range []func() error{s.SignIn.check, s.Brand.check, s.CheckDomain, s.ClientRules.Check, s.Accounts.check, s.Mail.check, s.Backups.check, s.checkAuthorities, s.Posix.Check} {
		if err := check(); err != nil {
			return err
		}
	}
	return s.Check()
}
