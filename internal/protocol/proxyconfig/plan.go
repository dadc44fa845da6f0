package proxyconfig

import (
	"cmp"
	"net"
	"net/netip"
	"net/textproto"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
)

// plan has the values that go into a configuration file. All of them have been validated.
type plan struct {
	Name     string // the prefix of the names that the file defines, so that several files can be used together
	Keystone address
	Serves   bool // Keystone's own host is in the file
	Issued   bool // the certificates come from the cluster's authority
	Nodes    []address
	Backups  []address // used only while Nodes fail
	Hosts    []*host
	Sites    []*site

	Behind               []string
	Bind                 string
	Certificates, NodeCA string // "": the proxy's default
	Verify               address
}

// host is one virtual host of the proxy.
type host struct {
	Listen   address // without a path
	Bind     string  // the address and port to listen on, or only the port
	Keystone bool
	Sites    []*site // the longest path first
}

// site is a website or an API at one address.
type site struct {
	address
	ID       string // unique in the file
	ClientID string
	API      bool
	Upstream address
	Headers  []string // the identity headers that the website gets
	Origins  []string // of the client's other hosts, whose pages may call this one

	OwnTokens bool // the Authorization header is for the website, so Keystone ignores it
	BesideAPI bool // the upstream also runs another client's API
}

// NodesTLS tells whether the nodes are reached over TLS.
func (p *plan) NodesTLS() bool { return p.Nodes[0].TLS() }

// Listeners returns one host for each port.
func (p *plan) Listeners() (first []*host) {
	for _, h := range p.Hosts {
		if !slices.ContainsFunc(first, func(other *host) bool { return other.Listen.Port == h.Listen.Port }) {
			first = append(first, h)
		}
	}
	return first
}

func hostPorts(nodes []address) (all []string) {
	for _, node := range nodes {
		all = append(all, node.HostPort())
	}
	return all
}

const (
	defaultUpstream = "http://127.0.0.1:3001"
	defaultVerify   = "127.0.0.1:8001"
)

var identityHeaders = []string{
	"X-Auth-Subject", "X-Auth-Type", "X-Auth-Client-Id", "X-Auth-Username", "X-Auth-Username-Encoded", "X-Auth-Scope", "X-Auth-Roles",
	"X-Auth-Org-Id", "X-Auth-Org-Name", "X-Auth-Robot", "X-Auth-Key-Id",
}

func newPlan(o api.ProxyOptions, publicURL string, clients []iam.Client) (*plan, error) {
	if publicURL == "" {
		return nil, iam.Errorf(iam.Conflict, "The proxy needs Keystone's public URL. Set it with: keystone settings set KEYSTONE_PUBLIC_URL=https://auth.example.com")
	}

	p := &plan{Name: "keystone", Serves: !o.WebsitesOnly}
	var ok bool
	if p.Keystone, ok = parseAddress(publicURL); !ok {
		return nil, iam.Errorf(iam.Conflict, "KEYSTONE_PUBLIC_URL has characters that can't be written into a proxy's configuration.")
	}

	if err := cmp.Or(p.readOptions(o), p.readNodes(o.Nodes)); err != nil {
		return nil, err
	}

	switch {
	case p.Serves:
		p.hostOf(p.Keystone, o.HTTPPort).Keystone = true
	case len(clients) == 0:
		return nil, iam.Invalid("client", "is required when websites_only is set")
	default:
		p.Name += "-" + slug(clients[0].ClientID)
	}

	for i := range clients {
		if clients[i].IsAPI() {
			continue
		}
		if err := p.addWebsite(&clients[i], o.HTTPPort); err != nil {
			return nil, err
		}
	}
	return p, cmp.Or(p.addAPIs(clients, o), p.readUpstreams(o.Upstreams), p.checkSharedServers(), p.readOwnTokens(o))
}

func (p *plan) readOwnTokens(o api.ProxyOptions) error {
	if len(o.OwnTokens) > 0 && o.Proxy == "envoy" {
		return iam.Invalid("own_tokens", "can't be used with Envoy, where only Keystone's tokens open a website. "+
			"Choose \"nginx\", \"caddy\" or \"traefik\"")
	}

	for _, clientID := range o.OwnTokens {
		if !slices.ContainsFunc(p.Sites, func(s *site) bool { return s.ClientID == clientID && !s.API }) {
			return iam.Invalid("own_tokens", "must be the client ID of a website in this configuration. "+
				"On the command line, also give that ID with --client")
		}
	}

	for _, s := range p.Sites {
		s.OwnTokens = slices.Contains(o.OwnTokens, s.ClientID)
	}
	return nil
}

func (p *plan) readOptions(o api.ProxyOptions) error {
	p.Bind, p.Certificates, p.NodeCA = o.Bind, strings.TrimSuffix(o.Certificates, "/"), o.NodeCA
	var verifyOK bool
	p.Verify, verifyOK = parseAddress(cmp.Or(o.VerifyAddress, defaultVerify))
	ip, _ := netip.ParseAddr(p.Verify.Name)
	const plainPath = "must be an absolute path of letters, digits and . _ ~ @ + -"
	switch {
	case p.Bind != "" && !isIP(p.Bind):
		return iam.Invalid("bind", "must be an IP address")
	case o.HTTPPort < 0 || o.HTTPPort > 65535:
		return iam.Invalid("http_port", "must be between 1 and 65535")
	case !pathForm.MatchString(p.Certificates):
		return iam.Invalid("certificates", plainPath)
	case !pathForm.MatchString(p.NodeCA):
		return iam.Invalid("node_ca", plainPath)
	case !verifyOK || !ip.IsLoopback() || p.Verify.TLS() || p.Verify.Path != "":
		return iam.Invalid("verify_address", "must be a loopback address with a port, such as %s", defaultVerify)
	}

	for _, text := range o.Behind {
		network, err := netip.ParsePrefix(text)
		if isIP(text) {
			ip := netip.MustParseAddr(text)
			network, err = ip.Prefix(ip.BitLen())
		}
		if err != nil || network.Bits() == 0 {
			return iam.Invalid("behind", "must be the addresses or networks of the tunnel or CDN, such as 127.0.0.1 or 10.0.0.0/8")
		}

		p.Behind = append(p.Behind, network.Masked().String())
	}
	return nil
}

func (p *plan) readNodes(nodes []string) error {
	for _, text := range nodes {
		node, ok := parseAddress(text)
		if !ok || node.Path != "" {
			return iam.Invalid("node", "must be an address such as 10.0.0.7:8000 or https://10.0.0.7:8000")
		}
		p.Nodes = append(p.Nodes, node)
		if node.TLS() != p.NodesTLS() {
			return iam.Invalid("node", "must use TLS for all nodes or for none")
		}
	}

	if len(p.Nodes) == 0 {
		return iam.Invalid("node", "addresses are required, because Keystone does not know how the proxy can reach the nodes. On the command line, add --node HOST:PORT for each node")
	}
	return nil
}

// readBackups adds the backup addresses. It leaves out those that a proxy may be unable to use, because a backup must
// never break the file: nginx does not even start with a host name that it can't resolve.
func (p *plan) readBackups(nodes []string) {
	for _, text := range slices.Sorted(slices.Values(nodes)) {
		node, ok := parseAddress(text)
		ip, _ := netip.ParseAddr(node.Name)
		first, _ := netip.ParseAddr(p.Nodes[0].Name)
		isReachable := ip.IsValid() && !ip.IsUnspecified() && ip.IsLoopback() == first.IsLoopback()
		if ok && isReachable && node.TLS() == p.NodesTLS() {
			p.Backups = append(p.Backups, node)
		}
	}
}

// hostOf returns the virtual host that serves a public address, and adds it if it is new.
func (p *plan) hostOf(public address, httpPort int) *host {
	listen := address{Scheme: public.Scheme, Name: public.Name, Port: public.Port}
	if httpPort != 0 {
		listen.Scheme, listen.Port = "http", strconv.Itoa(httpPort)
	}
	if at := slices.IndexFunc(p.Hosts, func(h *host) bool { return h.Listen == listen }); at >= 0 {
		return p.Hosts[at]
	}

	h := &host{Listen: listen, Bind: listen.Port}
	if p.Bind != "" {
		h.Bind = net.JoinHostPort(p.Bind, listen.Port)
	}

	p.Hosts = append(p.Hosts, h)
	return h
}

func (p *plan) addWebsite(c *iam.Client, httpPort int) error {
	sites := signin.ProxySites(c)
	switch {
	case len(sites) == 0 || iam.CheckClientID(c.ClientID) != nil:
		return iam.Errorf(iam.Conflict, "The client %q is not set up as a website behind a proxy. "+
			"To set it up, give it a redirect URI such as https://app.example.com%s.", c.ClientID, signin.ProxyCallback)
	case c.ThirdParty:
		return iam.Errorf(iam.Conflict, "The client %q is marked as third-party, so it needs each user's consent, which a proxy can't ask for. "+
			"If it is your own application, run \"keystone client update %s --first-party\".", c.ClientID, c.ClientID)
	}

	for _, registered := range sites {
		public, ok := parseAddress(registered.Origin + registered.Prefix)
		if !ok {
			return iam.Errorf(iam.Conflict, "The redirect URI %q of the client %q has characters that can't be written into a proxy's configuration.", registered.Callback(), c.ClientID)
		}

		s := &site{address: public, Headers: headersOf(c)}
		for _, origin := range signin.PageOrigins(c) {
			if other, ok := parseAddress(origin); ok && other.Origin() != public.Origin() {
				s.Origins = append(s.Origins, other.Origin())
			}
		}

		if err := p.addSite(s, c, httpPort); err != nil {
			return err
		}
	}
	return nil
}

// headersOf returns the identity headers that a client gets.
func headersOf(c *iam.Client) []string {
	headers := slices.Clone(identityHeaders)
	for _, claim := range c.Claims {
		headers = append(headers, textproto.CanonicalMIMEHeaderKey(claim.Header())) // Caddy finds no other spelling
	}
	return headers
}

// addSite does nothing if the client has a site at that address already.
func (p *plan) addSite(s *site, c *iam.Client, httpPort int) error {
	h := p.hostOf(s.address, httpPort)
	at := slices.IndexFunc(h.Sites, func(other *site) bool { return other.Path == s.Path })
	if at >= 0 && h.Sites[at].ClientID == c.ClientID {
		return nil
	}
	if at >= 0 || (h.Keystone && s.Path == p.Keystone.Path) {
		return iam.Errorf(iam.Conflict, "The client %q shares the address %s with another client or with Keystone. "+
			"Give the client its own host or path.", c.ClientID, s.Origin()+s.Path)
	}

	s.ID = slug(c.ClientID) + "-" + strconv.Itoa(len(p.Sites)+1)
	s.ClientID = c.ClientID
	p.Sites = append(p.Sites, s)
	h.Sites = append(h.Sites, s)
	slices.SortStableFunc(h.Sites, func(a, b *site) int { return len(b.Path) - len(a.Path) })
	return nil
}

func (p *plan) hasSiteNamed(name string) bool {
	return slices.ContainsFunc(p.Sites, func(s *site) bool { return slices.Contains(s.names(), name) })
}

// readUpstreams reads entries of the form URL or WEBSITE=URL. For each website, the most specific entry wins.
func (p *plan) readUpstreams(entries []string) error {
	fallback, _ := parseAddress(defaultUpstream)
	byName := map[string]address{"": fallback}
	for _, entry := range entries {
		name, text, named := strings.Cut(entry, "=")
		if !named {
			name, text = "", entry
		}

		if strings.Count(name, "/") > 1 {
			name = strings.TrimSuffix(name, "/")
		}

		upstream, ok := parseAddress(text)
		if !ok || upstream.Path != "" {
			return iam.Invalid("upstream", "must be an address without a path, such as %s or app.example.com=%s", defaultUpstream, defaultUpstream)
		}

		if len(p.Sites) == 0 {
			return iam.Invalid("upstream", "is the address of a website to protect, so you must also give that website's client ID. On the command line, add --client ID")
		}
		if !p.hasSiteNamed(name) {
			return iam.Invalid("upstream", "does not match any client's website or API. "+
				"Identify it by client_id, by host, or by host and path. %s", howToPlaceAPI)
		}

		byName[name] = upstream
	}

	for _, s := range p.Sites {
		for _, name := range s.names() {
			s.Upstream = cmp.Or(s.Upstream, byName[name])
		}
	}
	return nil
}

// names returns the names by which an upstream entry can refer to the site, the most specific first.
func (s *site) names() []string {
	path := cmp.Or(s.Path, "/")
	names := []string{s.Origin() + s.Path, s.Host() + path, s.Name + path}
	if s.API && s.Path != "" { // its host may also be that of a website
		names = append(names, s.ClientID)
	}
	return append(names, s.Host(), s.Name, s.ClientID, "")
}

var punctuation = regexp.MustCompile(`[^a-z0-9]+`)

// slug turns a client_id into text that can be part of a name in the file.
func slug(clientID string) string {
	return punctuation.ReplaceAllString(strings.ToLower(clientID), "-")
}
