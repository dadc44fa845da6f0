# An example. To get this file with your own hosts, claims and nodes, run:
#   keystone client create app --redirect-uri https://app.example.com/.keystone/callback --allowed-role staff --claim mail=email
#   keystone proxy config envoy --client app --upstream 127.0.0.1:3001
#
# Envoy: UNTESTED. This file has never been run. Try it before you rely on it.
# Written by "keystone proxy config". Run it again when hosts, claims or the addresses below change.
#
# With "keystone settings set", add the address of this proxy to KEYSTONE_TRUSTED_PROXIES.
# Otherwise all visitors share one rate limit.
# Make sure that only this proxy can reach the websites and APIs, because they trust its identity headers.
#
# Behind Envoy, websites accept only bearer tokens and API keys, so browsers can't sign in.
# Even the paths that you have opened to everybody need a token or key.
static_resources:
  listeners:
    - name: port443
      address: {socket_address: {address: "0.0.0.0", port_value: 443}}
      filter_chains:
        - filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: port443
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
                  virtual_hosts:
                    - name: "auth.example.com"
                      domains: ["auth.example.com"]
                      routes:
                        # Metrics are for monitors inside your network.
                        - match: {prefix: "/metrics"}
                          direct_response: {status: 404}
                        - match: {prefix: "/"}
                          route: {cluster: keystone, timeout: 0s}
                          request_headers_to_add:
                            - {header: {key: x-forwarded-proto, value: https}, append_action: OVERWRITE_IF_EXISTS_OR_ADD}
                    - name: "app.example.com"
                      domains: ["app.example.com"]
                      routes:
                        - match: {prefix: "/"}
                          route: {cluster: app-1, timeout: 0s}
                          request_headers_to_add:
                            - {header: {key: x-forwarded-proto, value: https}, append_action: OVERWRITE_IF_EXISTS_OR_ADD}
                          typed_per_filter_config:
                            app-1: {"@type": type.googleapis.com/envoy.config.route.v3.FilterConfig, config: {}}
                http_filters:
                  # This filter asks Keystone about requests, but only on routes that enable the filter.
                  - name: app-1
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
                          - exact: traceparent
                          - safe_regex: {regex: "x[^a-z0-9]auth[^a-z0-9].*"}
                          # Keystone must see the headers that can override a method or path.
                          - safe_regex: {regex: ".*(method|url|script|path).*"}
                      http_service:
                        path_prefix: /api/v1/auth/verify
                        server_uri: {uri: "http://10.0.0.7:8000", cluster: keystone, timeout: 10s}
                        authorization_request:
                          headers_to_add:
                            - {key: x-required-application, value: "app"}
                            - {key: keystone-header-kib, value: "16"}
                            - {key: keystone-mode, value: append}
                        authorization_response:
                          allowed_upstream_headers:
                            patterns: [{prefix: x-auth-}]
                  - name: envoy.filters.http.router
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
          transport_socket:
            name: envoy.transport_sockets.tls
            typed_config:
              "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
              common_tls_context:
                tls_certificates:
                  - certificate_chain: {filename: /etc/envoy/tls/auth.example.com.pem}
                    private_key: {filename: /etc/envoy/tls/auth.example.com.key}
                  - certificate_chain: {filename: /etc/envoy/tls/app.example.com.pem}
                    private_key: {filename: /etc/envoy/tls/app.example.com.key}
  clusters:
    - name: keystone
      type: STRICT_DNS
      connect_timeout: 1s
      health_checks:
        - timeout: 1s
          interval: 2s
          unhealthy_threshold: 1
          healthy_threshold: 1
          http_health_check: {path: /health/ready}
      load_assignment:
        cluster_name: keystone
        endpoints:
          - lb_endpoints:
              - endpoint: {address: {socket_address: {address: "10.0.0.7", port_value: 8000}}}
              - endpoint: {address: {socket_address: {address: "10.0.0.8", port_value: 8000}}}
              - endpoint: {address: {socket_address: {address: "10.0.0.9", port_value: 8000}}}
    - name: app-1
      type: STRICT_DNS
      connect_timeout: 1s
      load_assignment:
        cluster_name: app-1
        endpoints:
          - lb_endpoints:
              - endpoint: {address: {socket_address: {address: "127.0.0.1", port_value: 3001}}}
