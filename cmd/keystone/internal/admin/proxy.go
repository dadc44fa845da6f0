package admin

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

func proxyCommand() *cobra.Command {
	return cli.Group("proxy", "Set up a reverse proxy", proxyConfigCommand())
}

func proxyConfigCommand() *cobra.Command {
	var o api.ProxyOptions
	cmd := operator.Command(&cobra.Command{
		Use:   "config nginx|caddy|traefik|envoy",
		Short: "Print the configuration of a reverse proxy",
		Long: `Prints the configuration that puts a reverse proxy in front of Keystone's nodes. With --client, the proxy also requires
a sign-in for your own websites. Keystone takes the websites' host names from the client's redirect URIs. For example,
the URI https://wiki.example.com/.keystone/callback protects wiki.example.com. Only URIs that end with
/.keystone/callback count.

For an API, the proxy is a gateway that asks Keystone about each request. Callers reach a single API at the host that
--upstream names. Give each of several APIs its address with --client ID=HOST/PATH. The default is the API's audience.
A change of routes needs no new configuration. An API can share its upstream with another client only if their paths lie
side by side, such as /trades and /wiki.

If all websites are in a domain of Keystone's root certificate, the proxy serves only the websites, and uses the files
that "keystone authority issue" writes. It expects them in /etc/PROXY/tls, or in the folder of --certificates.

The proxy connects to the cluster's shared address, and to the nodes' own IP addresses while it moves. Without a shared
address, the file lists the addresses of all nodes.
Run the command again after you change these addresses, the host name of Keystone or of a website, or the claims
of a website's client. The configuration for Envoy is untested.`,
		Example: `  keystone proxy config nginx > /etc/nginx/conf.d/keystone.conf
  keystone proxy config caddy --client wiki --upstream 127.0.0.1:3001
  keystone proxy config caddy --client node-red --own-tokens node-red --upstream 127.0.0.1:1880
  keystone proxy config traefik --client shop --upstream shop.example.com=web:80 --upstream api.example.com=api:8080
  keystone proxy config nginx --client trades --upstream api.example.com=127.0.0.1:3001
  keystone proxy config caddy --client trades=api.example.com/trades --upstream trades=127.0.0.1:3001 \
    --client quotes=api.example.com/quotes --upstream quotes=127.0.0.1:3002
  keystone proxy config nginx --client wiki --behind 127.0.0.1 --http-port 8080   # behind a tunnel`,
		Args:      cobra.ExactArgs(1),
		ValidArgs: []string{"nginx", "caddy", "traefik", "envoy"},
	})
	f := cmd.Flags()
	f.StringArrayVar(&o.Clients, "client", nil, "client_id of a website or API to protect; can be repeated. "+
		"For an API, ID=HOST or ID=HOST/PATH also says where callers reach it")
	f.StringArrayVar(&o.Upstreams, "upstream", nil, "URL at which the proxy reaches the website or API (default: http://127.0.0.1:3001). For several websites, repeat the flag as WEBSITE=URL. "+
		"WEBSITE is a client_id, a host, or a host with a path")
	f.StringArrayVar(&o.OwnTokens, "own-tokens", nil, "client_id of a website that uses its own bearer tokens. "+
		"Keystone ignores the Authorization header there, so visitors need its cookie; can be repeated; not for Envoy")
	cli.SetsField(f, "own_tokens", "own-tokens")
	f.BoolVar(&o.WebsitesOnly, "websites-only", false, "configure only the websites and APIs, and not Keystone's own host; use this if another file or proxy already serves Keystone")
	cli.SetsField(f, "websites_only", "websites-only")
	f.StringSliceVar(&o.Nodes, "node", nil, "address at which the proxy reaches a node; can be repeated (default: the shared address with the nodes as backups, or else the addresses that the nodes announce)")
	f.StringSliceVar(&o.Behind, "behind", nil, "if the proxy is behind a tunnel or CDN: the address or network of that tunnel or CDN; can be repeated")
	f.IntVar(&o.HTTPPort, "http-port", 0, "port on which the proxy serves Keystone and the protected websites without TLS; use this if a tunnel or CDN in front of the proxy terminates TLS")
	cli.SetsField(f, "http_port", "http-port")
	f.StringVar(&o.Bind, "bind", "", "IP address on which the proxy listens (default: all)")
	f.StringVar(&o.Certificates, "certificates", "", "folder with each host's TLS certificate and key, named HOST.pem and HOST.key. Without this flag, nginx uses /etc/nginx/tls, Envoy uses /etc/envoy/tls, and Caddy and Traefik use their own certificates")
	f.StringVar(&o.NodeCA, "node-ca", "", "file with the certificate authority that issued the nodes' certificates, if they use TLS (default: the authorities of the system)")
	cli.SetsField(f, "node_ca", "node-ca")
	f.StringVar(&o.VerifyAddress, "verify-address", "", "Traefik only: local address that Traefik uses for sign-in checks (default: 127.0.0.1:8001). Change it if the default is in use")
	cli.SetsField(f, "verify_address", "verify-address")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.Proxy = args[0]
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			config, err := c.ProxyConfig(ctx, o)
			if err != nil {
				return fmt.Errorf("can't generate the proxy configuration: %w", err)
			}
			_, err = fmt.Fprint(cmd.OutOrStdout(), config.Text)
			return err
		})
	}
	return cmd
}
