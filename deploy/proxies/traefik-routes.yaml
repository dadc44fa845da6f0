# An example. To get this file with your own hosts, claims and nodes, run:
#   keystone client create app --redirect-uri https://app.example.com/.keystone/callback --allowed-role staff --claim mail=email
#   keystone proxy config traefik --client app --upstream 127.0.0.1:3001
#
# Traefik 3: load this file with Traefik's file provider.
# Written by "keystone proxy config". Run it again when hosts, claims or the addresses below change.
#
# With "keystone settings set", add the address of this proxy to KEYSTONE_TRUSTED_PROXIES.
# Otherwise all visitors share one rate limit.
# Make sure that only this proxy can reach the websites and APIs, because they trust its identity headers.
#
# The static configuration needs these entry points:
#   --entryPoints.port443.address=:443
#   --entryPoints.verify.address=127.0.0.1:8001
#   --entryPoints.verify.forwardedHeaders.trustedIPs=127.0.0.1
# If you have entry points for the public ports already, keep their names. Also add 127.0.0.1 to KEYSTONE_TRUSTED_PROXIES.
#
# These options log each request's IDs, duration and server. To learn why a request was refused, run: keystone token explain --request ID
#   --accessLog.format=json
#   --accessLog.fields.headers.names.X-Request-Id=keep
#   --accessLog.fields.headers.names.Traceparent=keep

http:
  routers:
    # forwardAuth takes one address, so this router spreads its requests over the nodes.
    keystone-verify:
      entryPoints: [verify]
      rule: Path(`/api/v1/auth/verify`)
      priority: 10000
      middlewares: [keystone-headers, keystone-retry]
      service: keystone
    # Routes requests to Keystone itself, except /metrics, which is only for monitoring inside your network.
    keystone:
      rule: Host(`auth.example.com`) && !PathRegexp(`^/metrics/?$`)
      priority: 100
      middlewares: [keystone-headers, keystone-retry]
      service: keystone
      tls: {}
    # Protects the website of the Keystone client "app": Keystone checks each request before it is passed on.
    app-1:
      rule: Host(`app.example.com`)
      priority: 100
      middlewares: [app-1-clean, app-1-sign-in]
      service: app-1
      tls: {}
    # Stops visitors from switching the connection to unencrypted HTTP/2 (h2c). After a switch, their requests would bypass Keystone's check.
    app-1-no-tunnel:
      rule: Host(`app.example.com`) && HeaderRegexp(`Upgrade`, `(?i)h2c`)
      priority: 101
      middlewares: [keystone-no-tunnel, app-1-clean, app-1-sign-in]
      service: app-1
      tls: {}

  middlewares:
    # Traefik sets X-Forwarded-For itself, but would pass on a Forwarded header from a visitor.
    keystone-headers:
      headers:
        customRequestHeaders: {Forwarded: "", Host: "auth.example.com"}
    # If a node can't be reached, Traefik tries another one.
    keystone-retry:
      retry: {attempts: 3}
    keystone-no-tunnel:
      headers:
        customRequestHeaders: {Upgrade: ""}
    # The website trusts these headers, so this middleware removes or overwrites the values that a visitor sends.
    # Keystone refuses requests with variants of the X-Auth names, such as X_Auth_Roles.
    app-1-clean:
      headers:
        customRequestHeaders:
          Forwarded: ""
          X-Forwarded-Uri: ""
          X-Forwarded-Method: ""
          X-Forwarded-Proto: https
          X-Forwarded-Host: "app.example.com"
          X-Auth-Subject: ""
          X-Auth-Type: ""
          X-Auth-Client-Id: ""
          X-Auth-Username: ""
          X-Auth-Username-Encoded: ""
          X-Auth-Scope: ""
          X-Auth-Roles: ""
          X-Auth-Org-Id: ""
          X-Auth-Org-Name: ""
          X-Auth-Robot: ""
          X-Auth-Key-Id: ""
          X-Auth-Claim-Mail: ""
    app-1-sign-in:
      forwardAuth:
        address: http://127.0.0.1:8001/api/v1/auth/verify?application=app&mode=forward&header_kib=16
        # trustForwardHeader preserves the visitor's IP address if Traefik is behind a tunnel or CDN.
        # This option is safe only if the middleware app-1-clean, defined above, runs first.
        trustForwardHeader: true
        # Traefik can't make a request ID, so a request without one gets Keystone's.
        authResponseHeadersRegex: (?i)^(x.auth.(subject|type|client.id|username|username.encoded|scope|roles|org.id|org.name|robot|key.id|claim.*)|x-request-id)$

  serversTransports:
    keystone:
      maxIdleConnsPerHost: 256
      forwardingTimeouts: {dialTimeout: 1s}

  services:
    keystone:
      loadBalancer:
        serversTransport: keystone
        healthCheck: {path: /health/ready, interval: 2s, timeout: 1500ms}
        servers:
          - url: http://10.0.0.7:8000
          - url: http://10.0.0.8:8000
          - url: http://10.0.0.9:8000
    app-1:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:3001
