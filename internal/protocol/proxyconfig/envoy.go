package proxyconfig

import (
	"cmp"
	"regexp"
	"slices"
)

func (w *writer) envoy() {
	w.set("bind", cmp.Or(w.Bind, "0.0.0.0"), "certificates", cmp.Or(w.Certificates, "/etc/envoy/tls"), "firstNode", w.Nodes[0].Origin())
	w.intro("Envoy: UNTESTED. This file has never been run. Try it before you rely on it.")
	w.write(`
#
# Behind Envoy, websites accept only bearer tokens and API keys, so browsers can't sign in.
# Even the paths that you have opened to everybody need a token or key.
static_resources:
  listeners:`)

	for _, first := range w.Listeners() {
		w.envoyListener(slices.DeleteFunc(slices.Clone(w.Hosts), func(h *host) bool { return h.Listen.Port != first.Listen.Port }))
	}

	w.write(`
  clusters:
    - name: {{name}}
      type: STRICT_DNS
      connect_timeout: 1s
      health_checks:
        - timeout: 1s
          interval: 2s
          unhealthy_threshold: 1
          healthy_threshold: 1
          http_health_check: {path: /health/ready}`)

	w.envoyEndpoints(w.Name, w.Nodes...)
	w.writeIf(len(w.Backups) > 0, `
          # The nodes answer at their own addresses while the shared address moves.
          - priority: 1
            lb_endpoints:`)

	w.envoyAddresses(w.Backups)

	for _, s := range w.Sites {
		w.setSite(s)
		w.write(`
    - name: {{id}}
      type: STRICT_DNS
      connect_timeout: 1s`)
		w.envoyEndpoints(s.ID, s.Upstream)
	}
}

// envoyListener writes the listener for the hosts of one port.
func (w *writer) envoyListener(hosts []*host) {
	w.set("port", hosts[0].Listen.Port)
	w.write(`
    - name: port{{port}}
      address: {socket_address: {address: "{{bind}}", port_value: {{port}}}}
      filter_chains:
        - filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: port{{port}}
                use_remote_address: true
                preserve_external_request_id: true
                always_set_request_id_in_response: true
                access_log:
                  - name: envoy.access_loggers.stdout
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.access_loggers.stream.v3.StdoutAccessLog
                      log_format:
                        text_format_source:
                          # Envoy's usual fields, and the trace.
                          inline_string: >
                            [%START_TIME%] "%REQ(:METHOD)% %REQ(X-ENVOY-ORIGINAL-PATH?:PATH)% %PROTOCOL%" %RESPONSE_CODE%
                            %RESPONSE_FLAGS% %BYTES_RECEIVED% %BYTES_SENT% %DURATION% %RESP(X-ENVOY-UPSTREAM-SERVICE-TIME)%
                            "%REQ(X-FORWARDED-FOR)%" "%REQ(USER-AGENT)%" "%REQ(X-REQUEST-ID)%" "%REQ(:AUTHORITY)%"
                            "%UPSTREAM_HOST%" "%REQ(TRACEPARENT)%"
                normalize_path: true
                merge_slashes: true
                strip_any_host_port: true
                stream_idle_timeout: 660s
                common_http_protocol_options: {headers_with_underscores_action: DROP_HEADER}
                upgrade_configs: [{upgrade_type: websocket}]
                route_config:
                  request_headers_to_remove: [forwarded]
                  virtual_hosts:`)

	for _, h := range hosts {
		w.envoyHost(h)
	}

	w.envoyFilters()
	if !hosts[0].Listen.TLS() {
		return
	}

	w.write(`
          transport_socket:
            name: envoy.transport_sockets.tls
            typed_config:
              "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
              common_tls_context:
                tls_certificates:`)

	for _, h := range hosts {
		w.set("serverName", h.Listen.Name)
		w.write(`
                  - certificate_chain: {filename: {{certificates}}/{{serverName}}.pem}
                    private_key: {filename: {{certificates}}/{{serverName}}.key}`)
	}
}

// envoyHost writes the routes of a host. Each sets the public scheme, because Envoy would send that of its own listener, which is http
// behind a tunnel or CDN.
func (w *writer) envoyHost(h *host) {
	const toNodes = `
                          route: {cluster: {{name}}, timeout: 0s}
                          request_headers_to_add:
                            - {header: {key: x-forwarded-proto, value: {{keystoneScheme}}}, append_action: OVERWRITE_IF_EXISTS_OR_ADD}`

	const keystone = `
                        # Metrics are for monitors inside your network.
                        - match: {prefix: "{{keystonePath}}/metrics"}
                          direct_response: {status: 404}
                        - match: {{keystoneMatch}}` + toNodes

	const metadata = `
                        # RFC 8414 puts the path of the issuer after that of its metadata.
                        - match: {safe_regex: {regex: '/\.well-known/[a-z-]+{{keystonePattern}}'}}` + toNodes

	w.set("serverName", h.Listen.Name, "keystoneScheme", w.Keystone.Scheme)
	w.set("keystonePattern", regexp.QuoteMeta(w.Keystone.Path), "keystoneMatch", envoyMatch(w.Keystone.Path))
	w.write(`
                    - name: "{{serverName}}"
                      domains: ["{{serverName}}"]
                      routes:`)

	w.writeIf(h.Keystone && w.Keystone.Path != "", keystone+metadata)

	for _, s := range h.Sites {
		w.setSite(s)
		w.write(`
                        - match: ` + envoyMatch(s.Path) + `
                          route: {cluster: {{id}}, timeout: 0s}
                          request_headers_to_add:
                            - {header: {key: x-forwarded-proto, value: {{scheme}}}, append_action: OVERWRITE_IF_EXISTS_OR_ADD}
                          typed_per_filter_config:
                            {{id}}: {"@type": type.googleapis.com/envoy.config.route.v3.FilterConfig, config: {}}`)
	}

	w.writeIf(h.Keystone && w.Keystone.Path == "", keystone)
}

// envoyMatch matches a path and everything below it: /tool and /tool/a, but not /tools.
func envoyMatch(path string) string {
	if path == "" {
		return `{prefix: "/"}`
	}
	return `{path_separated_prefix: "` + path + `"}`
}

func (w *writer) envoyFilters() {
	w.write(`
                http_filters:`)

	for _, s := range w.Sites {
		w.setSite(s)
		w.write(`
                  # This filter asks Keystone about requests, but only on routes that enable the filter.
                  - name: {{id}}
                    disabled: true
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthz
                      transport_api_version: V3
                      failure_mode_allow: false
                      # If a visitor sends identity headers, Keystone refuses the request.
                      allowed_headers:
                        patterns:
                          - exact: x-forwarded-for
                          - exact: x-request-id
                          - exact: traceparent`)

		w.writeIf(s.API, `
                          - exact: x-api-key
                          - exact: apikey`)

		w.write(`
                          - safe_regex: {regex: "x[^a-z0-9]auth[^a-z0-9].*"}
                          # Keystone must see the headers that can override a method or path.
                          - safe_regex: {regex: ".*(method|url|script|path).*"}
                      http_service:
                        path_prefix: /api/v1/auth/verify
                        server_uri: {uri: "{{firstNode}}", cluster: {{name}}, timeout: 10s}
                        authorization_request:
                          headers_to_add:
                            - {key: x-required-application, value: "{{client}}"}
                            - {key: keystone-header-kib, value: "{{headerKiB}}"}
                            - {key: keystone-mode, value: append}
                        authorization_response:
                          allowed_upstream_headers:
                            patterns: [{prefix: x-auth-}]`)
	}

	w.write(`
                  - name: envoy.filters.http.router
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router`)
}

func (w *writer) envoyEndpoints(cluster string, endpoints ...address) {
	w.write(`
      load_assignment:
        cluster_name: ` + cluster + `
        endpoints:
          - lb_endpoints:`)
	w.envoyAddresses(endpoints)
}

func (w *writer) envoyAddresses(endpoints []address) {
	for _, a := range endpoints {
		w.set("serverName", a.Name, "port", a.Port)
		w.write(`
              - endpoint: {address: {socket_address: {address: "{{serverName}}", port_value: {{port}}}}}`)
	}
}
