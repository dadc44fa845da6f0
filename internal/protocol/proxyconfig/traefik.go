package proxyconfig

import (
	"slices"
	"strconv"
	"strings"
)

func (w *writer) traefik() {
	w.set("verify", w.Verify.HostPort(), "verifyIP", w.Verify.Name, "behind", strings.Join(w.Behind, ","), "nodeCA", w.NodeCA, "certificates", w.Certificates)
	w.intro("Traefik 3: load this file with Traefik's file provider.")
	w.traefikEntryPoints()
	w.write(`

http:
  routers:`)
	w.writeIf(len(w.Sites) > 0, `
    # forwardAuth takes one address, so this router spreads its requests over the nodes.
    {{name}}-verify:
      entryPoints: [verify]
      rule: Path(`+"`/api/v1/auth/verify`"+`)
      priority: 10000
      middlewares: [{{name}}-headers, {{name}}-retry]
      service: {{name}}`)
	for _, h := range w.Hosts {
		w.traefikRouters(h)
	}
	w.traefikMiddlewares()
	w.traefikServices()
	if w.Certificates == "" || !slices.ContainsFunc(w.Hosts, func(h *host) bool { return h.Listen.TLS() }) {
		return
	}
	w.write(`

tls:
  certificates:`)
	for _, h := range w.Hosts {
		w.set("serverName", h.Listen.Name)
		w.writeIf(h.Listen.TLS(), `
    - {certFile: {{certificates}}/{{serverName}}.pem, keyFile: {{certificates}}/{{serverName}}.key}`)
	}
}

func (w *writer) traefikEntryPoints() {
	w.write(`
#
# The static configuration needs these entry points:`)

	for _, h := range w.Listeners() {
		w.set("port", h.Listen.Port, "bind", h.Bind)
		if w.Bind == "" {
			w.set("bind", ":"+h.Bind)
		}

		w.write(`
#   --entryPoints.port{{port}}.address={{bind}}`)

		w.writeIf(len(w.Behind) > 0, `
#   --entryPoints.port{{port}}.forwardedHeaders.trustedIPs={{behind}}`)
	}

	w.writeIf(len(w.Sites) > 0, `
#   --entryPoints.verify.address={{verify}}
#   --entryPoints.verify.forwardedHeaders.trustedIPs={{verifyIP}}
# If you have entry points for the public ports already, keep their names. Also add {{verifyIP}} to KEYSTONE_TRUSTED_PROXIES.`)

	w.write(`
#
# These options log each request's IDs, duration and server. To learn why a request was refused, run: keystone token explain --request ID
#   --accessLog.format=json
#   --accessLog.fields.headers.names.X-Request-Id=keep
#   --accessLog.fields.headers.names.Traceparent=keep`)
}

// traefikRouter is one router. Its texts can have placeholders.
type traefikRouter struct {
	comment, name, rule  string
	middlewares, service string
	rank                 int // from 0 to 2, among the routers of one path
}

func (w *writer) traefikRouters(h *host) {
	const toNodes, signIn = "{{name}}-headers, {{name}}-retry", "{{id}}-clean, {{id}}-sign-in"
	if h.Keystone {
		rule := "Host(`{{keystoneName}}`)"
		if w.Keystone.Path != "" {
			rule += " && PathRegexp(`^({{keystonePath}}(/|$)|/\\.well-known/[a-z-]+{{keystonePath}}$)`)"
		}

		w.traefikRouter(h, w.Keystone.Path, traefikRouter{
			comment:     "Routes requests to Keystone itself, except /metrics, which is only for monitoring inside your network.",
			name:        "{{name}}",
			rule:        rule + " && !PathRegexp(`^{{keystonePath}}/metrics/?$`)",
			middlewares: toNodes,
			service:     "{{name}}",
		})
	}

	for _, s := range h.Sites {
		w.setSite(s)
		rule := "Host(`" + s.Name + "`)"
		if s.Path != "" {
			rule += " && (Path(`{{path}}`) || PathPrefix(`{{path}}/`))"
		}

		w.traefikRouter(h, s.Path, traefikRouter{
			comment:     `Protects the {{kind}} "{{client}}": Keystone checks each request before it is passed on.`,
			name:        "{{id}}",
			rule:        rule,
			middlewares: signIn,
			service:     "{{id}}",
		})

		w.traefikRouter(h, s.Path, traefikRouter{
			comment:     "Stops visitors from switching the connection to unencrypted HTTP/2 (h2c). After a switch, their requests would bypass Keystone's check.",
			name:        "{{id}}-no-tunnel",
			rank:        1,
			rule:        rule + " && HeaderRegexp(`Upgrade`, `(?i)h2c`)",
			middlewares: "{{name}}-no-tunnel, " + signIn,
			service:     "{{id}}",
		})

		if len(s.Origins) > 0 {
			w.traefikRouter(h, s.Path, traefikRouter{
				comment: "Lets pages on this client's other hosts call this website. Before such a call, a browser sends a CORS preflight. " +
					"The preflight has no cookie and can't be authenticated, so Keystone answers it in place of the website.",
				name:        "{{id}}-preflight",
				rank:        2,
				middlewares: "{{id}}-preflight-path, {{id}}-preflight-client, " + toNodes,
				service:     "{{name}}",
				rule:        rule + " && Method(`OPTIONS`) && HeaderRegexp(`Origin`, `^{{anyOrigin}}$`) && HeaderRegexp(`Access-Control-Request-Method`, `.`)",
			})
		}
	}
}

func (w *writer) traefikRouter(h *host, path string, r traefikRouter) {
	priority := 100 + 3*len(path) + r.rank // the longer path must win; by default, the longer rule would
	w.write(`
    # ` + r.comment + `
    ` + r.name + `:
      rule: ` + r.rule + `
      priority: ` + strconv.Itoa(priority) + `
      middlewares: [` + r.middlewares + `]
      service: ` + r.service)

	w.writeIf(h.Listen.TLS(), `
      tls: {}`)
}

func (w *writer) traefikMiddlewares() {
	withAnyPunctuation := strings.NewReplacer("x-auth-", "", "-", ".")
	w.set("identities", withAnyPunctuation.Replace(strings.ToLower(strings.Join(identityHeaders, "|"))))

	w.write(`

  middlewares:
    # Traefik sets X-Forwarded-For itself, but would pass on a Forwarded header from a visitor.
    {{name}}-headers:
      headers:
        customRequestHeaders: {Forwarded: "", Host: "{{keystoneHost}}"}
    # If a node can't be reached, Traefik tries another one.
    {{name}}-retry:`)
	w.writeIf(len(w.Backups) == 0, `
      retry: {attempts: 3}`)
	w.writeIf(len(w.Backups) > 0, `
      # The attempts last until a health check has noticed that the shared address fails.
      retry: {attempts: 10, initialInterval: 400ms}`)
	w.writeIf(len(w.Sites) > 0, `
    {{name}}-no-tunnel:
      headers:
        customRequestHeaders: {Upgrade: ""}`)
	for _, s := range w.Sites {
		w.setSite(s)
		w.write(`
    # The website trusts these headers, so this middleware removes or overwrites the values that a visitor sends.
    # Keystone refuses requests with variants of the X-Auth names, such as X_Auth_Roles.
    {{id}}-clean:
      headers:
        customRequestHeaders:
          Forwarded: ""
          X-Forwarded-Uri: ""
          X-Forwarded-Method: ""
          X-Forwarded-Proto: {{scheme}}
          X-Forwarded-Host: "{{host}}"`)
		w.writeEach(s.Headers, `
          {{each}}: ""`)
		w.write(`
    {{id}}-sign-in:
      forwardAuth:
        address: http://{{verify}}/api/v1/auth/verify?application={{client}}&mode=forward{{options}}
        # trustForwardHeader preserves the visitor's IP address if Traefik is behind a tunnel or CDN.
        # This option is safe only if the middleware {{id}}-clean, defined above, runs first.
        trustForwardHeader: true
        # Traefik can't make a request ID, so a request without one gets Keystone's.
        authResponseHeadersRegex: (?i)^(x.auth.({{identities}}|claim.*)|x-request-id)$`)
		w.writeIf(len(s.Origins) > 0, `
    {{id}}-preflight-path:
      replacePath: {path: /api/v1/auth/preflight}
    {{id}}-preflight-client:
      headers:
        customRequestHeaders: {X-Required-Application: "{{client}}"}`)
	}
}

func (w *writer) traefikServices() {
	w.write(`

  serversTransports:
    {{name}}:
      maxIdleConnsPerHost: {{idle}}
      forwardingTimeouts: {dialTimeout: 1s}`)
	w.writeIf(w.NodesTLS(), `
      serverName: {{keystoneName}}`)
	w.writeIf(w.NodesTLS() && w.NodeCA != "", `
      rootCAs: [{{nodeCA}}]`)
	w.write(`

  services:
    {{name}}:`)
	w.writeIf(len(w.Backups) > 0, `
      # The nodes answer at their own addresses while the shared address moves.
      failover: {service: {{name}}-shared, fallback: {{name}}-nodes}
    {{name}}-shared:`)
	w.traefikBalancer(w.Nodes)
	if len(w.Backups) > 0 {
		w.write(`
    {{name}}-nodes:`)
		w.traefikBalancer(w.Backups)
	}
	for _, s := range w.Sites {
		w.setSite(s)
		w.write(`
    {{id}}:
      loadBalancer:
        servers:
          - url: {{upstream}}`)
	}
}

func (w *writer) traefikBalancer(nodes []address) {
	w.write(`
      loadBalancer:
        serversTransport: {{name}}
        healthCheck: {path: /health/ready, interval: 2s, timeout: 1500ms}
        servers:`)
	w.writeEach(hostPorts(nodes), `
          - url: `+nodes[0].Scheme+`://{{each}}`)
}
