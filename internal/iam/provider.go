package iam

import (
	"regexp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// Provider is an identity provider: another service at which people can prove who they are.
type Provider struct {
	ID       ID           `cbor:"1,keyasint"`
	Name     string       `cbor:"2,keyasint"` // appears in its login URLs, such as google
	Title    string       `cbor:"3,keyasint"` // the text on the button
	Kind     ProviderKind `cbor:"4,keyasint"`
	Issuer   string       `cbor:"5,keyasint"` // its URL or entity ID; contains {tenantid} for a multi-tenant ProviderMicrosoft
	ClientID string       `cbor:"6,keyasint"` // Keystone's client ID at the provider, or Keystone's entity ID
	// Secret is the client secret, or Apple's private key in PEM, sealed under the data key "providers". Empty for public clients.
	Secret []byte `cbor:"7,keyasint,omitempty"`

	AppleTeam string `cbor:"8,keyasint,omitempty"` // Apple's team ID and key ID; only for ProviderApple
	AppleKey  string `cbor:"9,keyasint,omitempty"`

	// Organizations are Google Workspace domains or Microsoft tenant ids. If there are any, only their users can sign
	// in. A guest of a Microsoft tenant counts as a user of their own tenant.
	Organizations []string `cbor:"10,keyasint,omitempty"`
	SignUp        bool     `cbor:"11,keyasint,omitempty"` // creates accounts for people who have none
	TrustMFA      bool     `cbor:"12,keyasint,omitempty"` // Keystone accepts the provider's second factor
	TrustEmail    bool     `cbor:"13,keyasint,omitempty"` // its e-mail addresses count as verified, whether it says so or not
	Disabled      bool     `cbor:"14,keyasint,omitempty"`
	// Directory says how to find users. It is only for ProviderLDAP.
	Directory *Directory `cbor:"30,keyasint,omitempty"`
	// SAML says how to send requests and verify responses. It is only for ProviderSAML.
	SAML *SAMLSource `cbor:"31,keyasint,omitempty"`
	// SyncGroups lets the provider fill groups. GroupsClaim is the claim or attribute that lists them; "" = the usual one.
	SyncGroups  bool   `cbor:"70,keyasint,omitempty"`
	GroupsClaim string `cbor:"71,keyasint,omitempty"`
	// CachePasswords keeps a hash of the directory password of everybody whom a site selects, for use at sites only.
	CachePasswords bool `cbor:"430,keyasint,omitempty"`
	// Domains are those of the email addresses that belong to this provider alone: in ASCII and lower case, sorted.
	Domains    []string `cbor:"270,keyasint,omitempty"`
	HideButton bool     `cbor:"271,keyasint,omitempty"`
	// Recheck is nil for the default of the provider's kind. Read it through Rechecks.
	Recheck *bool       `cbor:"272,keyasint,omitzero"`
	Limits  OwnerLimits `cbor:"273,keyasint,omitzero"`
	// Outages are the last ones, oldest first. Only the state machine writes them.
	Outages []Outage `cbor:"274,keyasint,omitempty"`
	// HasInherited says that the provider has become the owner of the accounts that it created while it could own none.
	// Only the state machine writes it.
	HasInherited bool `cbor:"275,keyasint,omitempty"`
	// RefreshListsGroups says that the answer to a refresh token has had the claim for groups. From then on, an answer
	// without it means that the person has none. Only the state machine writes it.
	RefreshListsGroups bool `cbor:"1460,keyasint,omitempty"`

	CreatedAt Time   `cbor:"15,keyasint"`
	Version   uint64 `cbor:"16,keyasint"` // log index of the last change
	// SignOut is set while sessions that the provider has opened are being ended. Only the state machine writes it.
	SignOut *ProviderSignOut `cbor:"50,keyasint,omitempty"`
	// RemovedRules is set while people lose the memberships of removed rules. Only the state machine writes it.
	RemovedRules *RemovedRules `cbor:"1720,keyasint,omitzero"`
	// Brake is left over from command version 7, and holds nobody back.
	Brake LeaverBrake `cbor:"1180,keyasint,omitzero"`
	// Faults are those of a directory at its last check. Only the state machine writes them.
	Faults DirectoryFaults `cbor:"1520,keyasint,omitempty"`
}

// Revision is the id and the version of the row.
func (p Provider) Revision() (ID, uint64) { return p.ID, p.Version }

// HasUnfinishedChange tells whether a change of the provider has yet to reach some of its people.
func (p Provider) HasUnfinishedChange() bool { return p.SignOut != nil || p.RemovedRules != nil }

// OpenToAnybody tells whether the provider is a public service at which anybody can get an account that Keystone accepts.
func (p Provider) OpenToAnybody() bool {
	public := p.Kind == ProviderGoogle || p.Kind == ProviderApple || p.Issuer == MicrosoftIssuer("organizations") || p.Issuer == MicrosoftIssuer("consumers")
	for _, kind := range ProviderKinds {
		public = public || p.Issuer == kind.Issuer
	}
	return public && len(p.Organizations) == 0
}

// ProviderKind determines a provider's protocol, and which of its claims can be trusted.
type ProviderKind string

// The kinds of providers.
const (
	ProviderOIDC      ProviderKind = "oidc" // any OpenID Connect provider
	ProviderGoogle    ProviderKind = "google"
	ProviderMicrosoft ProviderKind = "microsoft"
	ProviderApple     ProviderKind = "apple"
	ProviderGitHub    ProviderKind = "github" // OAuth 2.0 without ID tokens
	ProviderGitLab    ProviderKind = "gitlab"
	ProviderLDAP      ProviderKind = "ldap" // checks passwords that people enter at Keystone
	ProviderSAML      ProviderKind = "saml" // any SAML 2.0 provider
)

// ProviderKinds lists all kinds, each with its default title and issuer.
var ProviderKinds = []struct {
	Kind          ProviderKind
	Title, Issuer string
}{
	{ProviderOIDC, "", ""},
	{ProviderGoogle, "Google", "https://accounts.google.com"},
	{ProviderMicrosoft, "Microsoft", MicrosoftIssuer("common")},
	{ProviderApple, "Apple", "https://appleid.apple.com"},
	{ProviderGitHub, "GitHub", "https://github.com"},
	{ProviderGitLab, "GitLab", "https://gitlab.com"},
	{ProviderLDAP, "Directory", ""},
	{ProviderSAML, "", ""},
}

const (
	microsoftBase = "https://login.microsoftonline.com/"
	microsoftEnd  = "/v2.0"
)

// MicrosoftIssuer returns the issuer of a Microsoft Entra ID tenant. For common, organizations and consumers, it
// returns the address of a shared endpoint, whose tokens name each person's own tenant.
func MicrosoftIssuer(tenant string) string { return microsoftBase + tenant + microsoftEnd }

// MicrosoftTenant is the inverse of MicrosoftIssuer. shared tells whether people of several tenants log in there.
func MicrosoftTenant(issuer string) (tenant string, shared bool) {
	tenant = strings.TrimSuffix(strings.TrimPrefix(issuer, microsoftBase), microsoftEnd)
	return tenant, slices.Contains([]string{"common", "organizations", "consumers"}, tenant)
}

// microsoftClouds are where Microsoft signs people in: in its public cloud, and in those of the United States and of China.
var microsoftClouds = []string{microsoftBase, "https://login.microsoftonline.us/", "https://login.partner.microsoftonline.cn/"}

// IsMicrosoft tells whether Microsoft itself vouches for the provider's users, and not whoever set the provider up.
func (p Provider) IsMicrosoft() bool {
	return p.Kind == ProviderMicrosoft && slices.ContainsFunc(microsoftClouds, func(cloud string) bool { return strings.HasPrefix(p.Issuer, cloud) })
}

// The limits of providers.
const (
	MaxProviders = 10_000
	// MaxListedProviders bounds those that the sign-in page needs for everybody; see Provider.IsListed.
	MaxListedProviders = 30
	// MaxLinks bounds the providers that one user connects.
	MaxLinks = 30
)

// IsListed tells whether the provider has a button, or is a directory, which is asked about every unknown name.
func (p Provider) IsListed() bool { return !p.HideButton || p.Kind == ProviderLDAP }

// LinksAutomatically tells whether the provider's word can open an account that SCIM has created.
func (p Provider) LinksAutomatically() bool {
	return (p.TrustEmail || p.IsMicrosoft()) && !p.OpenToAnybody()
}

// AwaitsInheritance tells whether the provider has yet to get the accounts that it created while it could own none. A
// disabled one waits until it is enabled, because its people may have moved to passwords long ago.
func (p Provider) AwaitsInheritance() bool {
	return p.MayOwnAccounts() && !p.HasInherited && !p.Disabled
}

// DataKeyProviders seals the secrets of providers.
const DataKeyProviders = "providers"

var providerName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,48}[a-z0-9])?$`)

// Check says what is wrong with the provider.
func (p Provider) Check() error {
	known := false
	for _, k := range ProviderKinds {
		known = known || k.Kind == p.Kind
	}

	issuer, problem := parseURI(p.Issuer)
	if problem == "" {
		problem = redirectProblem(p.Issuer)
	}
	if problem == "" && (issuer.RawQuery != "" || issuer.Host == "") {
		problem = "must be a URL with a host and without a query string"
	}

	ldap := p.Kind == ProviderLDAP
	if ldap {
		problem = ""
		if err := p.Directory.check(p.Issuer); err != nil {
			return err
		}
	}

	if p.Kind == ProviderSAML {
		problem = ""
		if err := p.SAML.check(p.Issuer); err != nil {
			return err
		}
	}

	apple := p.Kind == ProviderApple
	_, shared := MicrosoftTenant(p.Issuer)
	for _, err := range []error{
		when(!providerName.MatchString(p.Name), "name", "must have 1 to 50 lower-case letters, digits and hyphens, and begin and end with a letter or digit"),
		when(p.Title == "", "title", "must not be empty"),
		CheckText("title", p.Title, 50),
		CheckText("groups_claim", p.GroupsClaim, 255),
		when(p.SyncGroups && (apple || p.Kind == ProviderGoogle || p.Kind == ProviderGitHub), "sync_groups", "must be false for Apple, Google and GitHub, because these providers send no groups at sign-in"),
		when(!known, "kind", "must be \"oidc\", \"google\", \"microsoft\", \"apple\", \"github\", \"gitlab\", \"ldap\" or \"saml\""),
		when(problem != "", "issuer", "%s", problem),
		when(!ldap && p.CachePasswords, "cache_passwords", "is only for providers of the kind \"ldap\", because Keystone never sees the passwords of other providers"),
		when(!ldap && p.Directory != nil, "base_dn", "is only for providers of the kind \"ldap\""),
		when(p.Kind != ProviderSAML && p.SAML != nil, "saml_metadata", "is only for providers of the kind \"saml\""),
		when(p.ClientID == "", "client_id", "is missing (--client-id). Use the client ID that the identity provider gave you"),
		CheckText("client_id", p.ClientID, 255),
		p.checkDomains(),
		p.Limits.check(p.Kind),
		when(apple && p.AppleTeam == "", "apple_team_id", "must be set. You can find it on Apple's developer site"),
		when(apple && p.AppleKey == "", "apple_key_id", "must be set. You can find it on Apple's developer site"),
		when(!apple && p.AppleTeam+p.AppleKey != "", "apple_team_id", "is only for providers of the kind \"apple\""),
		CheckText("apple_team_id", p.AppleTeam, 50),
		CheckText("apple_key_id", p.AppleKey, 50),
		when(p.TrustEmail && shared, "trust_email", "must be false if users of any Microsoft tenant can sign in. A tenant's administrators can give their users any email address, including somebody else's"),
		when(len(p.Organizations) > 0 && p.Kind != ProviderGoogle && p.Kind != ProviderMicrosoft, "organizations", "can only be set for Google and Microsoft"),
		when(len(p.Organizations) > 100 || slices.ContainsFunc(p.Organizations, func(o string) bool { return !organizationForm.MatchString(o) }),
			"organizations", "must be a list of at most 100 domains or tenant IDs, in lower case"),
	} {
		if err != nil {
			return err
		}
	}
	return nil
}

// organizationForm matches domains and tenant ids.
var organizationForm = lazyregexp.New(`^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$`)

// Link connects a user to an identity at a provider.
type Link struct {
	User     ID     `cbor:"1,keyasint"`
	Provider ID     `cbor:"2,keyasint"`
	Subject  string `cbor:"3,keyasint"`           // the provider's id for the person, which never changes, unlike names and addresses
	Account  string `cbor:"4,keyasint,omitempty"` // the username or email address at the provider
	LinkedAt Time   `cbor:"5,keyasint"`
	LastUsed Time   `cbor:"6,keyasint,omitempty"`
	// Stamp dates the password in an LDAP directory. Answered is the log index of the directory's last answer that changed anything.
	Stamp    PasswordStamp    `cbor:"740,keyasint,omitzero"`
	Answered uint64           `cbor:"741,keyasint,omitempty"`
	Checksum PasswordChecksum `cbor:"742,keyasint,omitzero"`
	// Subgroups are the DNs of the nested directory groups through which the person has roles, one a line. If a role is lost, they tell a
	// removal from a subgroup that was only hidden.
	Subgroups string `cbor:"1192,keyasint,omitempty"`
	// Excluded says that the provider was limited to organizations other than the person's. That counts only while the limit lasts,
	// and ends with their next sign-in.
	Excluded bool `cbor:"1961,keyasint,omitempty"`
	// GoogleDomain is the Workspace domain at the last sign-in with Google, or NoGoogleDomain. It is empty if that is not known.
	GoogleDomain string `cbor:"1962,keyasint,omitempty"`
	// Automatic says that the provider's word alone has connected the identity to an account that SCIM manages.
	Automatic bool `cbor:"185,keyasint,omitempty"`
	// GuestFrom is the person's own tenant, if they last signed in as a guest of another Microsoft tenant. It is
	// UnlistedTenant if they were refused as a guest.
	GuestFrom string `cbor:"186,keyasint,omitempty"`
}

// NoGoogleDomain stands for a private Google account.
const NoGoogleDomain = "-"

// MaxSubgroupsSize bounds Link.Subgroups, in bytes.
const MaxSubgroupsSize = 16 << 10

// PasswordChecksum detects a new password in a directory that does not record when passwords change. It is keyed, and
// so short that countless passwords match it, so nobody can recover a password from it.
type PasswordChecksum struct {
	Value uint16 `cbor:"1,keyasint,omitempty"` // 0 if there is none
	// OfEntry says that the checksum covers the entry's userPassword. Otherwise it covers a password that the directory
	// has accepted.
	OfEntry bool `cbor:"2,keyasint,omitempty"`
	// Generation is that of the data key. Checksums of different generations can't be compared.
	Generation uint8 `cbor:"930,keyasint,omitempty"`
}

// MaxSubject bounds the bytes of a subject.
const MaxSubject = 255

// Check refuses a link that is not complete.
func (l Link) Check() error {
	if l.User.IsZero() || l.Provider.IsZero() || l.Subject == "" || len(l.Subject) > MaxSubject {
		return Errorf(InternalError, "A linked identity needs a user, a provider and a subject of at most %d bytes.", MaxSubject)
	}
	return CheckText("account", l.Account, 255)
}

// UnlistedTenant is a Link.GuestFrom that no provider can list among its organizations.
const UnlistedTenant = "(unlisted)"
