// Package proxyconfig writes the configuration of nginx, Caddy, Traefik and Envoy: in front of Keystone, and in front of the
// websites and APIs that it protects. The files in deploy/proxies are its output for an example.
//
// A proxy often runs as root, so every value that goes into a file is checked against a narrow form first.
package proxyconfig

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

//go:generate go test -run ^TestSamples$ . -update

// FileNames are the usual names of the files, by proxy.
var FileNames = map[string]string{
	"nginx":   "nginx.conf",
	"caddy":   "Caddyfile",
	"traefik": "traefik-routes.yaml",
	"envoy":   "envoy.yaml",
}

// Write returns the configuration for a cluster with that public URL, and for the clients' websites and APIs. The options must name
// the nodes. appDomains are those in which the cluster issues certificates to applications.
func Write(o api.ProxyOptions, publicURL string, clients []iam.Client, appDomains ...string) (api.ProxyConfig, error) {
	return WriteWithBackups(o, nil, publicURL, clients, appDomains...)
}

// WriteWithBackups is Write for options that name the shared address. While that address fails, the proxy uses backups,
// which are the nodes' own addresses.
func WriteWithBackups(o api.ProxyOptions, backups []string, publicURL string, clients []iam.Client, appDomains ...string) (api.ProxyConfig, error) {
	name, known := FileNames[o.Proxy]
	if !known {
		return api.ProxyConfig{}, iam.Invalid("proxy", "must be \"nginx\", \"caddy\", \"traefik\" or \"envoy\"")
	}

	p, err := newPlan(o, publicURL, clients)
	if err != nil {
		return api.ProxyConfig{}, err
	}
	if o.Proxy == "envoy" && (p.NodesTLS() || slices.ContainsFunc(p.Sites, func(s *site) bool { return s.Upstream.TLS() })) {
		return api.ProxyConfig{}, iam.Invalid("proxy", "can't be \"envoy\" if the proxy connects to a node or website with https://. "+
			"Choose \"nginx\", \"caddy\" or \"traefik\"")
	}

	p.readBackups(backups)
	p.useIssuedCertificates(o.Proxy, appDomains)
	w := newWriter(p)
	map[string]func(){"nginx": w.nginx, "caddy": w.caddy, "traefik": w.traefik, "envoy": w.envoy}[o.Proxy]()
	return api.ProxyConfig{Proxy: o.Proxy, FileName: name, Text: w.text.String() + "\n"}, nil
}
