package admin

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/proxyconfig"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

func (a *API) proxyRoutes() []engine.Route {
	return []engine.Route{{
		Method:     "GET",
		Path:       "/proxy-config",
		Handle:     engine.Handle(a.proxyConfig),
		Permission: iam.ScopeReadClients,
		Doc: engine.Doc{
			Tag:     "Clients",
			Summary: "Get the configuration of a reverse proxy",
			ID:      "proxyConfig",
			Success: "The configuration file, which covers Keystone and the websites and APIs of the given clients.",
			Fails:   []iam.Code{iam.ValidationError, iam.NotFound, iam.Conflict},
			Query: []engine.Parameter{
				{
					Name:   "proxy",
					Text:   "`nginx` (the default), `caddy`, `traefik` or `envoy`. The file for Envoy is untested.",
					Schema: isText,
				},
				{
					Name: "client",
					Text: "The `client_id` of a website or API to protect. Can be repeated. " +
						"To say where callers reach an API, write `ID=HOST` or `ID=HOST/PATH`. " +
						"The default for a single API is the host and path in `upstream`, and otherwise the API's audience.",
					Schema: isText,
				},
				{
					Name: "upstream",
					Text: "The URL of the protected website's server, to which the proxy forwards requests. " +
						"If you protect several websites, you can repeat this parameter with a prefix for each, as in `wiki=http://127.0.0.1:8080`. " +
						"The prefix is the website's `client_id`, its host name, or its host name and path. A URL without a prefix applies to all other websites. Default: `http://127.0.0.1:3001`.",
					Schema: isText,
				},
				{Name: "own_tokens", Text: "The `client_id` of a website that uses its own bearer tokens. " +
					"Keystone ignores the `Authorization` header there, so visitors need Keystone's cookie. " +
					"Can be repeated. Not available for Envoy.", Schema: isText},
				{
					Name:   "websites_only",
					Text:   "Configure only the websites. Use this if another file or proxy already serves Keystone itself.",
					Schema: engine.Object{{"type", "boolean"}},
				},
				{
					Name: "node",
					Text: "The address of a node. Can be repeated. Default: the shared address with the nodes as backups, or else the addresses that the nodes announce. To use the " +
						"default, you need `read:cluster`.",
					Schema: isText,
				},
				{
					Name:   "behind",
					Text:   "The address or network of a tunnel or CDN in front of the proxy. Can be repeated.",
					Schema: isText,
				},
				{
					Name: "http_port",
					Text: "Make the proxy listen on this port with plain HTTP, for every host name in the generated configuration. Use this if TLS is terminated before requests reach " +
						"the proxy.",
					Schema: engine.Object{{"type", "integer"}},
				},
				{Name: "bind", Text: "The IP address to listen on. Default: all.", Schema: isText},
				{Name: "certificates", Text: "The folder on the proxy's machine that contains its TLS certificates and keys. " +
					"Name the files after each host name, as in `wiki.example.com.pem` and `wiki.example.com.key`.", Schema: isText},
				{Name: "node_ca", Text: "The file with the certificate authority that issued the nodes' certificates. " +
					"Use this parameter if the nodes use TLS.", Schema: isText},
				{Name: "verify_address", Text: "Traefik only: the loopback address and port of an extra Traefik entry point. " +
					"Traefik's `forwardAuth` accepts only one address, so it calls this entry point, which balances the calls across Keystone's nodes. " +
					"Change it if the default, `127.0.0.1:8001`, is already in use.", Schema: isText},
			},
		},
	}}
}

func (a *API) proxyConfig(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (out api.ProxyConfig, err error) {
	o, err := proxyOptions(x)
	if err != nil {
		return out, err
	}

	var clients []iam.Client
	for _, entry := range o.Clients {
		id, _, _ := strings.Cut(entry, "=")
		c, known, err := state.Find(ctx, a.State, func(r *store.Reader) (iam.Client, bool) { return r.ClientByClientID(id) })
		if err != nil || !known {
			return out, cmp.Or(err, error(iam.Errorf(iam.NotFound, "There is no such client. List the clients with: keystone client list")))
		}
		clients = append(clients, c)
	}

	var backups []string
	if len(o.Nodes) == 0 {
		if !x.Caller.Grants(iam.ScopeReadCluster) {
			return out, iam.Invalid("node", "is required, because you need the scope %s to use the default addresses. "+
				"Give the address of each Keystone node, such as node=10.0.0.7:8000. Use addresses that the proxy can reach", iam.ScopeReadCluster)
		}
		if o.Nodes, backups, err = announcedAddresses(a.Cluster.Status(ctx)); err != nil {
			return out, err
		}
	}

	domains, err := a.Authority.AppDomains()
	if err != nil {
		return out, err
	}
	return proxyconfig.WriteWithBackups(o, backups, a.View.Settings().Provider(), clients, domains...)
}

// atSharedAddress returns the address of a node's API with the shared address as its host, if the node can have that address.
func atSharedAddress(n api.Node) (string, bool) {
	address, hasTLS := strings.CutPrefix(n.HTTP, "https://")
	_, port, err := net.SplitHostPort(address)
	if err != nil || n.SharedAddress == nil || n.SharedAddress.Problem != "" {
		return "", false
	}

	address = net.JoinHostPort(n.SharedAddress.Address, port)
	if hasTLS {
		address = "https://" + address
	}
	return address, true
}

// announcedAddresses returns the addresses that a proxy should use. It prefers the shared address, which outlasts the
// machines, with the nodes as backups. Without a shared address, it fails if any node's address is unknown: a proxy
// that lacks a node would fail at the next outage.
func announcedAddresses(c api.Cluster) (all, backups []string, err error) {
	for _, n := range c.Nodes {
		if shared, usable := atSharedAddress(n); usable {
			return []string{shared}, engine.Each(c.Nodes, func(n api.Node) string { return n.HTTP }), nil
		}
	}

	for _, n := range c.Nodes {
		if n.HTTP == "" {
			return nil, nil, iam.Invalid("node", "is required, because the address of the Keystone node %q is unknown. "+
				"Give the address of every node, such as node=10.0.0.7:8000. Use addresses that the proxy can reach", n.Name)
		}
		all = append(all, n.HTTP)
	}

	slices.Sort(all)
	return all, nil, nil
}

func proxyOptions(x *engine.Exchange) (o api.ProxyOptions, err error) {
	all := func(name string) []string {
		return engine.Each(x.HTTP.QueryArgs().PeekMulti(name), func(value []byte) string { return string(value) })
	}

	o = api.ProxyOptions{
		Proxy:         cmp.Or(x.Query("proxy"), "nginx"),
		Clients:       all("client"),
		Upstreams:     all("upstream"),
		Nodes:         all("node"),
		Behind:        all("behind"),
		Bind:          x.Query("bind"),
		Certificates:  x.Query("certificates"),
		NodeCA:        x.Query("node_ca"),
		VerifyAddress: x.Query("verify_address"),
		OwnTokens:     all("own_tokens"),
	}
	if o.WebsitesOnly, err = strconv.ParseBool(cmp.Or(x.Query("websites_only"), "false")); err != nil {
		return o, iam.Invalid("websites_only", "must be true or false")
	}
	if o.HTTPPort, err = strconv.Atoi(cmp.Or(x.Query("http_port"), "0")); err != nil {
		return o, iam.Invalid("http_port", "must be between 1 and 65535")
	}
	return o, nil
}
