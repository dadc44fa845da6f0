package proxyconfig

import (
	"slices"
	"strings"
)

func (w *writer) caddy() {
	w.set("nodes", strings.Join(hostPorts(slices.Concat(w.Nodes, w.Backups)), " "), "behind", strings.Join(w.Behind, " "), "nodeCA", w.NodeCA, "bind", w.Bind, "certificates", w.Certificates)
	w.intro("Caddy 2.6 or later: use this file as the Caddyfile, or import it there.")
	w.caddyNodes()
	w.caddyLog()

	for _, h := range w.Hosts {
		w.set("origin", h.Listen.Origin(), "serverName", h.Listen.Name)
		w.write("\n\n{{origin}} {")
		w.writeIf(w.Bind != "", `
	bind {{bind}}`)

		w.writeIf(h.Listen.TLS() && w.Certificates != "", `
	tls {{certificates}}/{{serverName}}.pem {{certificates}}/{{serverName}}.key`)

		w.write(`
	import {{name}}-log
	route {
		@no-id not header_regexp X-Request-Id ` + requestIDForm + `
		request_header @no-id X-Request-Id {http.request.uuid}
		# The first line covers Caddy's own errors. The second one replaces the ID in a server's answer.
		header X-Request-Id {http.request.header.X-Request-Id}
		header X-Request-Id {http.request.header.X-Request-Id} {
			defer
		}`)

		if h.Keystone && w.Keystone.Path != "" {
			w.caddyKeystone()
		}

		for _, s := range h.Sites {
			w.setSite(s)
			w.caddyWebsite(s)
		}

		if h.Keystone && w.Keystone.Path == "" {
			w.caddyKeystone()
		} else if !slices.ContainsFunc(h.Sites, func(s *site) bool { return s.Path == "" }) {
			w.write(`
		respond 404`)
		}

		w.write(`
	}
}`)
	}
}

func (w *writer) caddyNodes() {
	w.write(`

({{name}}) {
	to {{nodes}}
	health_uri /health/ready
	health_interval 2s
	# If a node can't be reached, Caddy tries another one.
	lb_try_duration 5s
	lb_try_interval 20ms`)
	w.writeIf(len(w.Backups) == 0, `
	lb_policy round_robin`)
	w.writeIf(len(w.Backups) > 0, `
	# The first address is the shared one. The nodes answer at their own addresses while it moves.
	lb_policy first
	# A request is retried until a health check has noticed the failure.
	# Don't add passive health checks: Caddy would count a visitor's broken upload against the node.
	health_timeout 1500ms`)
	w.write(`
	header_up Host {{keystoneHost}}
	# Caddy sets X-Forwarded-For itself, but would pass on a Forwarded header from a visitor.
	header_up -Forwarded`)
	w.writeIf(len(w.Behind) > 0, `
	trusted_proxies {{behind}}`)
	w.write(`
	transport http {
		dial_timeout 1s
		# Shorter than the two minutes after which Keystone closes an idle connection.
		keepalive 90s
		keepalive_idle_conns_per_host {{idle}}`)
	w.writeIf(w.NodesTLS(), `
		tls
		tls_server_name {{keystoneName}}`)
	w.writeIf(w.NodesTLS() && w.NodeCA != "", `
		tls_trusted_ca_certs {{nodeCA}}`)
	w.write(`
	}
}`)
}

func (w *writer) caddyLog() {
	w.write(`

# Logs each request with its X-Request-Id, and without the parts that can have secrets.
# To learn why a request was refused, run: keystone token explain --request ID
({{name}}-log) {
	log {
		format filter {
			wrap json
			fields {
				request>uri regexp \?.* ?
				request>headers delete
				resp_headers>Location delete
			}
		}
	}
	# With Caddy 2.8 or later, these lines add the trace and the last server that was asked.
	# log_append traceparent {http.request.header.Traceparent}
	# log_append upstream {http.reverse_proxy.upstream.hostport}
}`)
}

func (w *writer) caddyKeystone() {
	w.write(`
		# Metrics are for monitors inside your network.
		@metrics path {{keystonePath}}/metrics {{keystonePath}}/metrics/
		respond @metrics 404`)

	// Caddy's own option for this has no name that both 2.6.2 and later versions accept.
	w.write(`
		# Read a small request before passing it on. Otherwise a busy Caddy sometimes cuts off the answer.
		@small {
			path {{keystonePath}}/*
			header_regexp Content-Length ^[1-9][0-9]{0,4}$
		}
		vars @small body {http.request.body}`)

	w.writeIf(w.Keystone.Path != "", `
		@keystone path_regexp ^({{keystonePath}}(/|$)|/\.well-known/[a-z-]+{{keystonePath}}$)
		reverse_proxy @keystone {`)

	w.writeIf(w.Keystone.Path == "", `
		reverse_proxy {`)

	w.write(`
			import {{name}}
		}`)
}

func (w *writer) caddyWebsite(s *site) {
	removed := append(slices.Clone(identityHeaders), "X-Auth-Claim*") // not X-Auth-*: an application may have its own X-Auth-Token
	w.set("headers", strings.Join(s.Headers, " "))
	w.write(`
		# Protects the {{kind}} "{{client}}": Keystone checks each request before it is passed on.`)

	w.writeIf(s.Path != "", `
		@{{id}} path {{path}} {{path}}/*
		route @{{id}} {`)

	w.writeIf(s.Path == "", `
		route {`)

	if len(s.Origins) > 0 {
		w.caddyPreflights(s)
	}

	w.write(`
			# Remove any X-Auth headers that the visitor sent, because the website trusts these headers.
			# Keystone refuses requests with variants of their names, such as X_Auth_Roles.`)

	w.writeEach(removed, `
			request_header -{{each}}`)

	w.write(`
			# Refuse requests that list X-Auth headers in the Connection header. Caddy would drop the listed headers.
			@{{id}}-removes header_regexp Connection (?i)x-auth-
			respond @{{id}}-removes "The Connection header must not name X-Auth headers." 400
			# Remove the Upgrade header, except for WebSockets. After an upgrade to h2c, later requests would bypass Keystone's check.
			@{{id}}-tunnel not header_regexp Upgrade (?i)^websocket$
			request_header @{{id}}-tunnel -Upgrade
			request_header Upgrade .+ websocket
			forward_auth {
				import {{name}}
				uri /api/v1/auth/verify?application={{client}}&mode=forward{{options}}
				header_up X-Forwarded-Proto {{scheme}}
				header_up X-Forwarded-Host {{host}}
				copy_headers {{headers}}`)

	w.writeIf(s.API, `
			}`)

	w.writeIf(!s.API, ` X-Keystone-Cache-Control
			}
			# Keeps pages out of the cache of a shared computer.
			@{{id}}-shared header X-Keystone-Cache-Control no-store
			header @{{id}}-shared +Cache-Control no-store
			request_header -X-Keystone-Cache-Control`)

	w.write(`
			# If Keystone omits a header, older versions of Caddy set it to the text of a placeholder. The next line empties such values.
			request_header * * ^.http\.reverse_proxy\.header\..*() $1
			# On paths that need no sign-in there is no user, so remove the X-Auth headers.
			@{{id}}-open not header_regexp X-Auth-Subject .`)

	w.writeEach(removed, `
			request_header @{{id}}-open -{{each}}`)

	w.write(`
			reverse_proxy {{upstream}} {
				header_up -Forwarded`)

	w.writeIf(len(w.Behind) > 0, `
				trusted_proxies {{behind}}
				header_up X-Forwarded-Proto {{scheme}}
				header_up X-Forwarded-Host {{host}}`)

	w.write(`
			}
		}`)
}

func (w *writer) caddyPreflights(s *site) {
	w.write(`
			# Sends CORS preflights to Keystone, so that this application's pages on other hosts can call this website.
			# Preflights have no cookie and can't be authenticated, so Keystone answers them in place of the website.
			@{{id}}-preflight {
				method OPTIONS
				header Access-Control-Request-Method *`)

	w.writeEach(s.Origins, `
				header Origin {{each}}`)

	w.write(`
			}
			reverse_proxy @{{id}}-preflight {
				import {{name}}
				rewrite /api/v1/auth/preflight?
				header_up X-Required-Application {{client}}
			}`)
}
