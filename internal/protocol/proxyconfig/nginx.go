package proxyconfig

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/ops/authority"
)

// NginxLog is the file to which nginx logs the requests for a host with an API.
const NginxLog = "/var/log/nginx/access.log"

// nginxNoteCheck keeps the node and the duration of a check for the log. A location with other such lines must repeat it.
const nginxNoteCheck = `auth_request_set $keystone_check "$upstream_addr $upstream_response_time";`

// nginxAnswerID puts the request's ID into the answer, once.
const nginxAnswerID = `
        proxy_hide_header X-Request-ID;
        add_header X-Request-ID $keystone_request_id always;`

func (w *writer) nginx() {
	w.set("nodes", w.Nodes[0].Scheme+"://"+w.Name, "certificates", cmp.Or(w.Certificates, "/etc/nginx/tls"),
		"nodeCA", cmp.Or(w.NodeCA, "/etc/ssl/certs/ca-certificates.crt"))

	w.set("tries", strconv.Itoa(max(3, 1+len(w.Backups))))
	w.set("certifiedName", w.Keystone.Name)

	if w.Issued && isIP(w.Keystone.Name) { // nginx compares only host names, and the cluster's certificates all have this one
		w.set("certifiedName", authority.ServerName)
	}

	w.intro("nginx: include this file in the http block.")
	w.nginxUpstream()

	for _, h := range w.Hosts {
		w.nginxServer(h)
		if h.Keystone {
			w.nginxKeystone()
		}

		var apis []*site
		for _, s := range h.Sites {
			if s.API {
				apis = append(apis, s)
				continue
			}

			w.setSite(s)
			w.nginxWebsite(s)
			w.nginxChecks(s)
		}
		if len(apis) > 0 {
			w.nginxAPIs(apis)
		}

		w.write("\n}")
	}
}

func (w *writer) nginxUpstream() {
	w.write(`

upstream {{name}} {`)
	backups := w.Backups
	if len(backups) > 0 {
		w.writeEach(hostPorts(w.Nodes), `
    server {{each}} max_fails=0;`)
		w.write(`
    # The nodes answer at their own addresses while the shared address moves.`)
	} else {
		backups = w.Nodes
		w.writeEach(hostPorts(w.Nodes), `
    server {{each}} max_fails=1 fail_timeout=2s;`)
		w.write(`
    # The same nodes are listed again as backups, so that nginx still tries them after it has marked all of them as failed.`)
	}
	w.writeEach(hostPorts(backups), `
    server {{each}} max_fails=0 backup;`)
	w.write(`
    keepalive {{idle}};
}

# The usual format, followed by the request's ID, its trace ID, its seconds, and the server that answered.
# The field check has the node that checked the request, and its seconds.
# Hosts with an API use this format. For the others, name it in your own access_log line.
log_format {{name}} '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent '
    '"$http_referer" "$http_user_agent" $keystone_request_id trace=$keystone_trace_id time=$request_time '
    'upstream="$upstream_addr" check="$keystone_check"';`)
}

// nginxServer begins a server block.
func (w *writer) nginxServer(h *host) {
	w.set("bind", h.Bind, "serverName", h.Listen.Name)
	w.write(`

server {
    listen {{bind}}`)
	w.writeIf(h.Listen.TLS(), " ssl")
	w.write(`;
    server_name {{serverName}};`)
	w.writeIf(h.Listen.TLS(), `
    ssl_certificate     {{certificates}}/{{serverName}}.pem;
    ssl_certificate_key {{certificates}}/{{serverName}}.key;
    ssl_protocols TLSv1.2 TLSv1.3;`)
	if len(w.Behind) > 0 {
		w.write(`

    # The tunnel or CDN in front of nginx reports the visitor's address.`)
		w.writeEach(w.Behind, `
    set_real_ip_from {{each}};`)
		w.write(`
    real_ip_header X-Forwarded-For;
    real_ip_recursive on;`)
	}
	w.write(`

    # URLs, cookies and header names can be longer than nginx expects.
    large_client_header_buffers 4 64k;
    proxy_buffer_size 16k;
    proxy_buffers 8 16k;
    proxy_busy_buffers_size 32k;
    proxy_headers_hash_bucket_size 256;
    proxy_headers_hash_max_size 2048;
    # Keystone and the websites limit uploads themselves.
    client_max_body_size 0;
    absolute_redirect off;

    # To learn why a request was refused, run: keystone token explain --request ID`)
	// This line replaces the operator's own log, and often needs root. So hosts without an API do without it.
	w.writeIf(slices.ContainsFunc(h.Sites, func(s *site) bool { return s.API }), `
    # If you have your own log, or nginx runs without root, change this path.
    access_log `+NginxLog+` {{name}};`)
	w.write(`
    set $keystone_request_id $request_id;
    if ($http_x_request_id ~ "` + requestIDForm + `") { set $keystone_request_id $http_x_request_id; }
    set $keystone_trace_id "-";
    if ($http_traceparent ~ "^[0-9a-f]{2}-([0-9a-f]{32})-") { set $keystone_trace_id $1; }
    ` + nginxNoteCheck + `

    # Allow upgrades only to WebSockets. After an upgrade to h2c, later requests would bypass the checks in this file.
    set $keystone_upgrade "";
    set $keystone_connection "";
    if ($http_upgrade ~* "^websocket$") {
        set $keystone_upgrade websocket;
        set $keystone_connection upgrade;
    }`)
}

func (w *writer) nginxKeystone() {
	w.write(`

    location {{keystonePath}}/ {
        proxy_pass {{nodes}};
        proxy_set_header Host $http_host;
        proxy_set_header Upgrade $keystone_upgrade;
        proxy_set_header Connection $keystone_connection;
        proxy_next_upstream error timeout http_503 non_idempotent;`)
	w.nginxToNodes()
	w.write(`
        # Some requests are slow. Keystone's remote sites wait 50 seconds for updates, an import can take a minute,
        # and creating the data file for a remote site can take ten minutes.
        proxy_read_timeout 11m;
        client_max_body_size 32m;
        # Backups must not end up in temporary files.
        proxy_max_temp_file_size 0;
        # A node that has lost its power closes no connection. Token checks must soon go on to another node.
        location ~ /(introspect|introspect-batch|userinfo)$ {
            proxy_pass {{nodes}};
            proxy_read_timeout 5s;
        }
    }`)
	if w.Keystone.Path != "" {
		w.write(`

    # Some clients look for metadata at the root of the host.
    location ~ ^/\.well-known/[a-z-]+{{keystonePath}}$ {
        proxy_pass {{nodes}};`)
		w.nginxWithoutBody()
		w.write("\n    }")
	}
	w.write(`

    # Metrics are for monitors inside your network.
    location ~ ^{{keystonePath}}/metrics/?$ { return 404; }`)
}

func (w *writer) nginxWebsite(s *site) {
	w.write(`

    # Protects the website of the Keystone client "{{client}}": Keystone checks each request before it is passed on.
    location {{path}}/ {`)
	w.writeIf(len(s.Origins) > 0, `
        set $keystone_preflight "$request_method $http_origin $http_access_control_request_method";
        if ($keystone_preflight ~ "^OPTIONS {{anyOrigin}} .") {
            rewrite ^ /_keystone/{{id}}/preflight last;
        }`)
	w.write(`
        auth_request /_keystone/{{id}};
        ` + nginxNoteCheck + `
        error_page 401 403 500 = @keystone-{{id}};
        # Keeps pages out of the cache of a shared computer. If your http block has add_header lines, repeat them here.
        auth_request_set $keystone_cache $upstream_http_x_keystone_cache_control;
        add_header Cache-Control $keystone_cache always;
        # The X-Auth headers below tell the website who the user is. nginx overwrites them, so a visitor can't forge them.
        # If a visitor forges one of the other X-Auth identity headers, Keystone refuses the request.`)
	w.nginxToSite(s.Headers, "        ")
	w.nginxPassToSite(s)
}

// nginxToSite writes the headers that a website or an API gets.
func (w *writer) nginxToSite(identity []string, indent string) {
	write := func(block string) { w.write(strings.ReplaceAll(block, "\n", "\n"+indent)) }
	for i, header := range identity {
		w.set("number", strconv.Itoa(i), "header", header, "variable", strings.ToLower(strings.ReplaceAll(header, "-", "_")))
		write(`
auth_request_set $keystone_header_{{number}} $upstream_http_{{variable}};
proxy_set_header {{header}} $keystone_header_{{number}};`)
	}

	write(`
# Don't use $http_host here. A visitor could then pass the check for this host but reach another host on the same server.
proxy_set_header Host {{host}};
proxy_set_header X-Request-ID $keystone_request_id;
proxy_set_header X-Forwarded-For $remote_addr;
proxy_set_header X-Forwarded-Proto {{scheme}};
proxy_set_header X-Forwarded-Host {{host}};
proxy_set_header Forwarded "";
proxy_set_header Upgrade $keystone_upgrade;
proxy_set_header Connection $keystone_connection;
proxy_http_version 1.1;`)
}

// nginxPassToSite ends the location of a website or an API.
func (w *writer) nginxPassToSite(s *site) {
	w.write(nginxAnswerID + `
        # For uploads, event streams and WebSockets.
        proxy_request_buffering off;
        proxy_buffering off;
        proxy_read_timeout 1h;`)
	w.writeIf(s.Upstream.TLS(), `
        proxy_ssl_verify on;
        proxy_ssl_verify_depth 4;
        proxy_ssl_trusted_certificate /etc/ssl/certs/ca-certificates.crt;
        proxy_ssl_server_name on;`)
	w.write(`
        proxy_pass {{upstream}};
    }`)
}

// nginxChecks writes the locations by which nginx asks Keystone about a website.
func (w *writer) nginxChecks(s *site) {
	w.write(`

    # Asks Keystone whether the request may pass. If not, the location @keystone-{{id}} below answers the visitor.
    location = /_keystone/{{id}} {
        internal;
        proxy_pass {{nodes}}/api/v1/auth/verify?application={{client}}&mode=check{{options}};`)
	w.nginxVisit(s)
	w.write(`
    }

    # If Keystone does not let a request pass, this location redirects the visitor or explains the refusal.
    # To require a scope, add &scope=NAME in two places: after mode=check above, and after mode=explain below.
    location @keystone-{{id}} {
        rewrite ^ /api/v1/auth/verify?application={{client}}&mode=explain{{options}}? break;
        proxy_pass {{nodes}};
        proxy_method GET;`)
	w.nginxVisit(s)
	w.write(`
    }

    location {{path}}/.keystone/ {
        error_page 401 = @keystone-{{id}};
        return 401;
    }`)
	if len(s.Origins) > 0 {
		w.write(`

    # Lets pages on this client's other hosts call this website. Before such a call, a browser sends a CORS preflight.
    # The preflight has no cookie and can't be authenticated, so Keystone answers it in place of the website.
    location = /_keystone/{{id}}/preflight {
        internal;
        proxy_pass {{nodes}}/api/v1/auth/preflight?;
        proxy_set_header X-Required-Application {{client}};`)
		w.nginxWithoutBody()
		w.write("\n    }")
	}
}

// nginxVisit describes the request for a website to Keystone.
func (w *writer) nginxVisit(s *site) {
	w.nginxOriginalRequest("$request_method", len(s.Headers))
	w.writeEach(s.Headers, `
        proxy_set_header {{each}} "";`)
}

// nginxOriginalRequest describes a request to Keystone, and makes room for so many identity headers in the answer.
func (w *writer) nginxOriginalRequest(method string, headers int) {
	w.nginxWithoutBody()
	w.write(`
        proxy_set_header X-Forwarded-Proto {{scheme}};
        proxy_set_header X-Forwarded-Host {{host}};
        proxy_set_header X-Forwarded-Uri $request_uri;
        proxy_set_header X-Forwarded-Method ` + method + `;`)

	// Only the roles, the scopes and the claims can be long. Each gets another KiB for its name.
	const otherHeadersKiB = 8
	longHeaders := 2 + headers - len(identityHeaders)
	w.set("buffer", strconv.Itoa(longHeaders*(claims.MaxHeaderKiB+1)+otherHeadersKiB)+"k")

	// nginx refuses to start if it inherits the last two sizes from the http block, and they don't fit the buffers.
	w.write(`
        proxy_buffer_size {{buffer}};
        proxy_buffers 4 {{buffer}};
        proxy_busy_buffers_size {{buffer}};
        proxy_temp_file_write_size {{buffer}};`)
}

func (w *writer) nginxWithoutBody() {
	w.write(`
        proxy_pass_request_body off;
        proxy_set_header Connection "";
        proxy_set_header Content-Length "";
        proxy_set_header Host {{keystoneHost}};
        proxy_next_upstream error timeout http_503;
        proxy_read_timeout 10s;`)
	w.nginxToNodes()
}

func (w *writer) nginxToNodes() {
	w.write(`
        proxy_http_version 1.1;
        proxy_set_header X-Request-ID $keystone_request_id;
        proxy_set_header X-Forwarded-For $remote_addr;
        proxy_set_header Forwarded "";
        proxy_next_upstream_tries {{tries}};
        proxy_connect_timeout 1s;`)

	w.writeIf(w.NodesTLS(), `
        proxy_ssl_verify on;
        proxy_ssl_verify_depth 4;
        proxy_ssl_trusted_certificate {{nodeCA}};
        proxy_ssl_server_name on;
        proxy_ssl_name {{certifiedName}};`)
}
