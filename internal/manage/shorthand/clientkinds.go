// Package shorthand has the short ways to write a value that the command line and configuration files share.
package shorthand

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// ClientKind is a value of --kind, and of the field kind in a file. TestKindsAreThoseOfTheConsole keeps the names and
// defaults equal to the console's.
type ClientKind struct {
	Name, About string
	Example     string          // the arguments of keystone client create, without --kind
	Defaults    *ClientDefaults // nil for SAML
}

// ClientDefaults are the fields that a kind sets.
type ClientDefaults struct {
	Type     iam.ClientType
	Grants   []string
	PKCE     bool
	Protocol string
	Linux    bool
}

var (
	signInGrants = []string{iam.GrantAuthorizationCode, iam.GrantRefreshToken}
	publicApp    = &ClientDefaults{Type: iam.Public, Grants: signInGrants, PKCE: true}
)

// ClientKinds are all kinds.
var ClientKinds = []ClientKind{
	{
		"web", "web application that runs on a server", "shop --redirect-uri https://shop.example/callback",
		&ClientDefaults{Type: iam.Confidential, Grants: signInGrants, PKCE: true},
	},
	{"spa", "single-page app, which runs in the browser", "shop --redirect-uri https://shop.example/", publicApp},
	{"android", "Android app", "app --redirect-uri com.example.app:/callback", publicApp},
	{"ios", "iOS app", "app --redirect-uri com.example.app:/callback", publicApp},
	{"native", "other mobile or desktop app", "app --redirect-uri com.example.app:/callback", publicApp},
	{"saml", "application that uses SAML", "--saml-metadata wiki.xml", nil},
	{
		"proxy", "website without sign-in, behind nginx, Caddy or Traefik", "wiki --redirect-uri https://wiki.example",
		&ClientDefaults{Type: iam.Public, Grants: []string{iam.GrantAuthorizationCode}, PKCE: true},
	},
	{
		"api", "API that checks its callers' tokens and keys", "orders --audience https://orders.example",
		&ClientDefaults{Type: iam.Confidential, Protocol: iam.ProtocolAPI},
	},
	{
		"service", "program that calls an API in its own name", "billing --audience https://orders.example",
		&ClientDefaults{Type: iam.Confidential, Grants: []string{iam.GrantClientCredentials}},
	},
	{
		"radius", "Wi-Fi, VPN or switches", "wifi --allowed-ip 10.0.0.0/24 --vlan Crew=20",
		&ClientDefaults{Type: iam.Confidential, Protocol: iam.ProtocolRADIUS},
	},
	{
		"ldap", "NAS or other application that uses LDAP", "nas --allowed-group Staff",
		&ClientDefaults{Type: iam.Confidential, Protocol: iam.ProtocolLDAP},
	},
	{
		"linux", "Linux hosts", "servers --allowed-group Staff --sudo-group Admins",
		&ClientDefaults{Type: iam.Confidential, Protocol: iam.ProtocolLDAP, Linux: true},
	},
	{
		"scim", "directory that manages accounts, such as Entra ID or Okta", "acme-scim --organization acme",
		&ClientDefaults{Type: iam.Confidential, Protocol: iam.ProtocolSCIM},
	},
}

// ClientKindNames returns the names of all kinds.
func ClientKindNames() (names []string) {
	for _, kind := range ClientKinds {
		names = append(names, kind.Name)
	}
	return names
}

// FindClientKind returns the kind with that name.
func FindClientKind(name string) (ClientKind, bool) {
	if i := slices.Index(ClientKindNames(), name); i >= 0 {
		return ClientKinds[i], true
	}
	return ClientKind{}, false
}

// FillDefaults sets the fields that were not given.
func (k ClientKind) FillDefaults(p *api.PatchClientRequest) {
	d := k.Defaults
	if len(p.GrantTypes.Value) == 0 { // to the API, an empty list means the usual grants, including passwords
		p.GrantTypes = api.To(d.Grants)
	}
	if !p.RequirePKCE.Sent {
		p.RequirePKCE = api.To(new(d.PKCE))
	}
	if d.Protocol != "" {
		p.Protocol = api.To(d.Protocol)
	}
	if d.Linux {
		p.Linux = api.To(true)
	}

	if k.Name == "proxy" {
		p.RedirectURIs.Value = slices.Clone(p.RedirectURIs.Value)
		for i, address := range p.RedirectURIs.Value {
			p.RedirectURIs.Value[i] = proxyCallbackOf(address)
		}
	}
}

// proxyCallbackOf returns the redirect URI of the website at an address.
func proxyCallbackOf(address string) string {
	if !strings.Contains(address, "://") {
		address = "https://" + address
	}
	return strings.TrimSuffix(strings.TrimRight(address, "/"), iam.ProxyCallback) + iam.ProxyCallback
}
