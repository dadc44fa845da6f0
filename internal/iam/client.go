package iam

import (
	"errors"
	"net/url"
	"slices"
	"strings"
)

// ClientType says whether a client can keep a secret (RFC 6749 §2.1).
type ClientType string

// The client types.
const (
	Confidential ClientType = "confidential"
	Public       ClientType = "public"
)

// Client is a program that obtains or introspects tokens.
type Client struct {
	ID              ID         `cbor:"1,keyasint"`
	ClientID        string     `cbor:"2,keyasint"`           // the name that it presents
	SecretDigest    []byte     `cbor:"3,keyasint,omitempty"` // SHA-256 of a secret that Keystone made
	SecretHash      string     `cbor:"4,keyasint,omitempty"` // of an imported secret, see secret.Recognize
	PreviousDigest  []byte     `cbor:"5,keyasint,omitempty"` // the secret before the last rotation …
	PreviousUntil   Time       `cbor:"6,keyasint,omitempty"` // … which is good until then
	Name            string     `cbor:"7,keyasint"`
	Description     string     `cbor:"8,keyasint,omitempty" audit:"-"`
	Type            ClientType `cbor:"9,keyasint"`
	Active          bool       `cbor:"10,keyasint"`
	Hold            Hold       `cbor:"60,keyasint,omitempty"`
	Trusted         bool       `cbor:"11,keyasint"`
	Scopes          []ID       `cbor:"12,keyasint,omitempty"`
	Audiences       []string   `cbor:"13,keyasint,omitempty"`
	AccessLifetime  int64      `cbor:"14,keyasint,omitempty"` // seconds; 0 = the cluster's setting
	RefreshLifetime int64      `cbor:"15,keyasint,omitempty"` // seconds; 0 = the cluster's setting
	RatePerMinute   int64      `cbor:"16,keyasint,omitempty"` // 0 = no limit of its own
	RatePerHour     int64      `cbor:"17,keyasint,omitempty"`
	AllowedIPs      []string   `cbor:"18,keyasint,omitempty"` // CIDR, v4 and v6; empty = from everywhere
	ContactEmail    string     `cbor:"19,keyasint,omitempty" audit:"-"`
	WebsiteURL      string     `cbor:"20,keyasint,omitempty" audit:"-"`
	WebhookURL      string     `cbor:"21,keyasint,omitempty" audit:"-"`
	LastUsed        Time       `cbor:"22,keyasint,omitempty"`
	TotalRequests   int64      `cbor:"23,keyasint,omitempty"`
	CreatedAt       Time       `cbor:"24,keyasint"`
	UpdatedAt       Time       `cbor:"25,keyasint"`
	// Generation is the log index at which something was last taken away from the client. A token says
	// under which generation it was issued, and one of an earlier generation is dead. Times would not do:
	// service tokens are issued by the clocks of several nodes, none of which the log has seen.
	Generation uint64 `cbor:"26,keyasint"`
	// SessionsFrom is the log index before which sessions that were opened through the client are over.
	SessionsFrom uint64 `cbor:"27,keyasint"`
	Version      uint64 `cbor:"28,keyasint"` // log index of the last change but for the counters: what a writer must have seen
	// PreviousHash is the imported secret before the last rotation, as PreviousDigest.
	PreviousHash string `cbor:"29,keyasint,omitempty"`
	// OlderSecrets were still in their grace periods at the last rotation.
	OlderSecrets []OldSecret `cbor:"195,keyasint,omitempty"`
	// How the client's tokens are written, for services whose verifiers do not take the usual ones.
	TokenFormat    string `cbor:"30,keyasint,omitempty"` // one of TokenFormats; "" = the cluster's
	TokenAlgorithm string `cbor:"31,keyasint,omitempty"` // one of ClientAlgorithms; "" = the cluster's

	// Registrant says how the client got here; "" = an administrator made it.
	Registrant Registrant `cbor:"100,keyasint,omitempty"`
	// ManageDigest is SHA-256 of the token with which the client changes its own registration (RFC 7592).
	ManageDigest []byte `cbor:"101,keyasint,omitempty"`

	// InsecureRedirects allows http:// for any host in the addresses to which browsers are sent.
	InsecureRedirects bool `cbor:"145,keyasint,omitempty"`

	// OpenPaths of a website or API behind a proxy need no sign-in. One with a slash at its end includes everything below it.
	OpenPaths []string `cbor:"370,keyasint,omitempty"`
	// Routes of an API say which scopes its gateway requires. With routes, a request that matches none is refused.
	Routes []Route `cbor:"371,keyasint,omitempty"`

	// SelfServiceKeys says who besides administrators may create keys for an API: KeysByPeople, KeysByOrganizations.
	SelfServiceKeys []string `cbor:"1950,keyasint,omitempty" since:"13"`

	// WildcardRedirects allows redirect and logout URIs that end with /*, and stand for all pages below that path.
	WildcardRedirects bool `cbor:"395,keyasint,omitempty"`
	// WebOrigins are those whose scripts may call the OAuth endpoints with credentials.
	WebOrigins []string `cbor:"396,keyasint,omitempty"`
	// DefaultScopes count as requested in every sign-in. They are some of DefaultableScopes.
	DefaultScopes []string `cbor:"397,keyasint,omitempty"`

	// KeepSessions lets the client's sessions go on when the browser session that opened them expires.
	KeepSessions bool `cbor:"890,keyasint,omitempty"`

	// CacheLease lets the client's callers cache introspection answers under a lease, for which revocations wait.
	CacheLease bool `cbor:"460,keyasint,omitempty"`
	// CacheLeaseSuspendedUntil matters only to nodes of release 0.6.0 and earlier.
	CacheLeaseSuspendedUntil Time `cbor:"461,keyasint,omitempty"`

	// Passwords says which passwords a client with a Protocol accepts: one of PasswordModes, or "".
	Passwords string `cbor:"481,keyasint,omitempty"`
	// SealedSecret and PreviousSealed are the secrets of a RADIUS client, sealed under DataKeyProviders. Each counts only while it has
	// the SecretDigest or the PreviousDigest.
	SealedSecret   []byte `cbor:"531,keyasint,omitempty"`
	PreviousSealed []byte `cbor:"532,keyasint,omitempty"`

	// Linux makes an LDAP client a group of Linux hosts, which know people and groups by their POSIX names. It never changes.
	Linux bool `cbor:"630,keyasint,omitempty"`

	// Organization makes the client the directory of that organization; see Agent. It never changes.
	Organization ID `cbor:"350,keyasint,omitzero"`

	// Workload authenticates as the client in place of a secret.
	Workload *Workload `cbor:"470,keyasint,omitempty" audit:"values"`
	// WorkloadBearer is sent when the keys of the workload's issuer are fetched. It is sealed under DataKeyProviders.
	WorkloadBearer []byte `cbor:"471,keyasint,omitempty"`

	// Fed says that this is a site, and the client comes from its center; see WithLocalPart.
	Fed bool `cbor:"190,keyasint,omitempty"`
	// SiteLock is set while the site has locked a fed client down, which is then not Active; see WithSiteLock.
	SiteLock SiteLock `cbor:"430,keyasint,omitempty"`

	SignIn
	AccessRules
	Associations
}

// ClientAlgorithms are those that a client may choose for its tokens. The key of HS256 is shared by all services, so it
// is for the whole cluster or nobody.
var ClientAlgorithms = []string{"ES256", "EdDSA", "RS256", "PS256"}

// CommandLineClient is the client_id of keystone login. The cluster creates this client when it is first needed.
const CommandLineClient = "keystone-cli"

// CommandLineSetting is the name of the setting that allows or forbids keystone login.
const CommandLineSetting = "KEYSTONE_COMMAND_LINE_LOGIN"

// MaxGrace bounds how long a replaced secret is good, in seconds.
const MaxGrace = 30 * 86400

// maxRefresh bounds the lifetime of a refresh token, in seconds: ten years.
const maxRefresh = 10 * 365 * 86400

// Rights are the scopes whose holder may do what the client may: those that it holds, of which the names
// are given, and where it is trusted those of asking what others may do and what their tokens say.
func (c Client) Rights(scopes []string) []string {
	if !c.Trusted {
		return scopes
	}
	return append(slices.Clone(scopes), ScopeAdminPermissions, ScopeReadTokens)
}

// Passes tells whether a person's token may carry the scope when it is issued through the client, which holds
// these scopes itself. Rights over Keystone go to trusted clients alone, and to those that have them anyway:
// else every application that an administrator logs in to would be an administrator. Third parties get nothing of
// Keystone's API.
func (c Client) Passes(scope string, own []string) bool {
	if c.ThirdParty {
		return !OpensKeystone(scope)
	}
	return c.Trusted || !Administers(scope) || Grants(own, scope)
}

// HasFAPIOption tells whether the client must use PAR or bound tokens, as FAPI 2.0 requires.
func (c Client) HasFAPIOption() bool { return c.Pushed || c.BoundTokens || c.CertBound }

// Check says what is wrong with each field of a client.
func (c Client) Check() error {
	longest := int64(MaxTokenLifetime.Seconds())
	wrong := Invalid("", "")
	wrong.Fields = nil
	c, wrongVariable := c.withSampleSite()
	if wrongVariable != nil {
		return wrongVariable
	}
	for _, err := range append(c.checkSignIn(),
		c.checkClientID(),
		c.checkAccessRules(),
		c.checkOpenPaths(),
		c.checkRoutes(),
		c.checkSelfServiceKeys(),
		c.checkWorkload(),
		c.checkProtocol(),
		c.checkRADIUS(),
		c.checkLinux(),
		c.checkKeycloakOptions(),
		c.CheckAssociations(c.Registrant),
		when(c.Name == "", "name", "must not be empty"),
		CheckText("name", c.Name, 100),
		CheckText("description", c.Description, 10_000),
		when(c.Type != Confidential && c.Type != Public, "client_type", "must be confidential or public"),
		when(c.CacheLease && c.Type == Public, "cache_lease", "needs a confidential client. This option is for caching the results of token introspection, and a public client can't introspect tokens"),
		checkAudiences(c.Audiences),
		when(c.AccessLifetime != 0 && (c.AccessLifetime < 60 || c.AccessLifetime > longest), "access_token_lifetime", "must be between 60 and %d seconds", longest),
		when(c.RefreshLifetime < 0 || c.RefreshLifetime > maxRefresh, "refresh_token_lifetime", "must be between 0 and %d seconds", maxRefresh),
		when(c.TokenFormat != "" && !slices.Contains(TokenFormats, c.TokenFormat), "token_format", "must be one of %s", strings.Join(TokenFormats, ", ")),
		when(c.TokenAlgorithm != "" && !slices.Contains(ClientAlgorithms, c.TokenAlgorithm), "token_algorithm", "must be one of %s", strings.Join(ClientAlgorithms, ", ")),
		when(c.RatePerMinute < 0, "rate_limit_per_minute", "must not be negative"),
		when(c.RatePerHour < 0, "rate_limit_per_hour", "must not be negative"),
		when(len(c.AllowedIPs) > 100, "allowed_ips", "must have at most 100 entries"),
		CheckCIDRs(c.AllowedIPs),
		checkContact(c.ContactEmail),
		CheckURL("website_url", c.WebsiteURL),
		CheckURL("webhook_url", c.WebhookURL),
	) {
		var refusal *Error
		if errors.As(err, &refusal) {
			wrong.Fields = append(wrong.Fields, refusal.Fields...)
		}
	}
	if wrong.Fields == nil {
		return nil
	}
	return wrong
}

// checkClientID lets applications that use SAML have an entity ID, which may be any address.
func (c Client) checkClientID() error {
	if c.SAML != nil {
		return CheckEntityID(c.ClientID)
	}
	return CheckClientID(c.ClientID)
}

// when is the refusal of a field if something is wrong with it.
func when(wrong bool, field, format string, args ...any) error {
	if !wrong {
		return nil
	}
	return Invalid(field, format, args...)
}

func checkAudiences(all []string) error {
	if len(all) > 100 {
		return Invalid("audiences", "must have at most 100 entries")
	}
	for _, a := range all {
		if a == "" || CheckText("audiences", a, 255) != nil {
			return Invalid("audiences", "must be 1 to 255 characters each")
		}
	}
	return nil
}

func checkContact(address string) error {
	if address == "" || CheckEmail(address) == nil {
		return nil
	}
	return Invalid("contact_email", "must be one plain e-mail address of at most 255 characters")
}

// CheckURL takes addresses of the web alone: a page that shows one as a link must not run it as a script.
// Credentials inside would be shown to everybody who may read the client. "" is no address.
func CheckURL(field, text string) error {
	if text == "" {
		return nil
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.User != nil || CheckText(field, text, 500) != nil {
		return Invalid(field, "must be an http or https URL without credentials, of at most 500 characters")
	}
	return nil
}

// Revision is the client's id and which version of it this is.
func (c Client) Revision() (ID, uint64) { return c.ID, c.Version }
