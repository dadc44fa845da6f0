package api

// ProxyOptions are the options for writing the configuration of a reverse proxy. Only the kind of proxy is required.
type ProxyOptions struct {
	Proxy   string   // nginx, caddy, traefik or envoy
	Clients []string // client_ids of the websites and APIs to protect; an API can be ID=HOST/PATH
	// Upstreams say where the websites listen: URL for all of them, or WEBSITE=URL with a client_id, a host, or a host and path.
	Upstreams    []string
	WebsitesOnly bool     // leaves out Keystone's own host
	Nodes        []string // default: the addresses that the nodes announce
	Behind       []string // addresses or networks of a tunnel or CDN in front of the proxy
	HTTPPort     int      // serves all hosts without TLS on this port, because TLS ends in front of the proxy
	Bind         string   // the IP address to listen on; default: all
	Certificates string   // the folder with HOST.pem and HOST.key
	NodeCA       string   // the file with the authority of the nodes' certificates; default: those of the system
	// VerifyAddress is Traefik's entry point for its own requests to Keystone; default: 127.0.0.1:8001.
	VerifyAddress string
	// OwnTokens are those of Clients whose websites use the Authorization header themselves. Only Keystone's cookie opens them.
	OwnTokens []string
}

// ProxyConfig is the configuration of a reverse proxy.
type ProxyConfig struct {
	Proxy    string `json:"proxy"`     // The kind of proxy: "nginx", "caddy", "traefik" or "envoy".
	FileName string `json:"file_name"` // The name under which the file is usually saved, such as nginx.conf.
	Text     string `json:"text"`      // The content of the file.
}
