package proxyconfig_test

import (
	"errors"
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/proxyconfig"
)

var update = flag.Bool("update", false, "write the files in deploy/proxies")

const publicURL = "https://auth.example.com"

var nodes = []string{"10.0.0.7:8000", "10.0.0.8:8000", "10.0.0.9:8000"}

func website(id string, addresses ...string) iam.Client {
	c := iam.Client{ClientID: id}
	for _, address := range addresses {
		c.RedirectURIs = append(c.RedirectURIs, address+"/.keystone/callback")
	}
	return c
}

const sampleIntro = `# An example. To get this file with your own hosts, claims and nodes, run:
#   keystone client create app --redirect-uri https://app.example.com/.keystone/callback --allowed-role staff --claim mail=email
#   keystone proxy config PROXY --client app --upstream 127.0.0.1:3001
#
`

func TestSamples(t *testing.T) {
	app := website("app", "https://app.example.com")
	app.Claims = []iam.Claim{{Name: "mail", From: "email"}}
	for proxy, name := range proxyconfig.FileNames {
		config, err := proxyconfig.Write(api.ProxyOptions{Proxy: proxy, Nodes: nodes}, publicURL, []iam.Client{app})
		if err != nil {
			t.Fatal(err)
		}

		path, want := "../../../deploy/proxies/"+name, strings.Replace(sampleIntro, "PROXY", proxy, 1)+config.Text
		if *update {
			if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}

		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%s is outdated: run go generate ./internal/protocol/proxyconfig (%v)", name, err)
		}
	}
}

func TestOptions(t *testing.T) {
	shop := website("shop", "https://shop.example.com", "https://shop.example.com/help", "https://api.example.com")
	o := api.ProxyOptions{
		Proxy:        "nginx",
		Nodes:        nodes,
		HTTPPort:     8080,
		Bind:         "::1",
		WebsitesOnly: true,
		Upstreams:    []string{"shop.example.com/help=help:81", "api.example.com=https://api", "shop=web:82"},
	}

	config, err := proxyconfig.Write(o, publicURL, []iam.Client{shop})
	if err != nil {
		t.Fatal(err)
	}

	rest := config.Text
	for _, want := range []string{
		"listen [::1]:8080;", "location /help/ {", "X-Forwarded-Proto https;", "proxy_pass http://help:81;", "location / {", "proxy_pass http://web:82;",
		"server_name api.example.com;", "proxy_pass https://api;",
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("%q is missing or out of order:\n%s", want, config.Text)
		}
	}

	if strings.Contains(config.Text, "server_name auth.") || strings.Contains(config.Text, "ssl_certificate ") {
		t.Errorf("the file has Keystone's host or a certificate:\n%s", config.Text)
	}
}

func TestEnvoyBehindATunnelSendsThePublicScheme(t *testing.T) {
	o := api.ProxyOptions{
		Proxy:     "envoy",
		Nodes:     nodes,
		HTTPPort:  8080,
		Behind:    []string{"127.0.0.1"},
		Upstreams: []string{"shop=web:82"},
	}

	config, err := proxyconfig.Write(o, publicURL, []iam.Client{website("shop", "https://shop.example.com")})
	if err != nil {
		t.Fatal(err)
	}
	if strings.Count(config.Text, "{key: x-forwarded-proto, value: https}") != 2 {
		t.Errorf("Keystone or the website is not told of https:\n%s", config.Text)
	}
}

func TestAddressesOfAPIs(t *testing.T) {
	newAPI := func(id, audience string) iam.Client {
		return iam.Client{ClientID: id, Audiences: []string{audience}, SignIn: iam.SignIn{Protocol: iam.ProtocolAPI}}
	}

	trades, quotes := newAPI("trades", "https://trades.example"), newAPI("quotes", "urn:quotes")
	web := website("web", "https://app.example")
	for _, c := range []struct {
		clients          []iam.Client
		named, upstreams string
		want             string // in the file, or else in the refusal
	}{
		{[]iam.Client{trades}, "", "api.example=t:1", "https://api.example {"},
		{[]iam.Client{trades}, "", "trades=t:1", "https://trades.example {"},
		{[]iam.Client{trades, web}, "", "app.example=w:1 app.example/api/=t:1", "path /api /api/*"},
		{[]iam.Client{trades, web}, "trades=app.example/api", "app.example=w:1 trades=t:1", "reverse_proxy http://t:1"},
		{[]iam.Client{trades, quotes}, "", "a.example/t=t:1 a.example/q=q:1", "ID=HOST/PATH"},
		{[]iam.Client{trades, web}, "trades=app.example/api", "w:1", "its own server"},
		{[]iam.Client{trades, web}, "trades=app.example/api", "localhost:1 trades=127.0.0.1:1", "its own server"},
		{[]iam.Client{trades, quotes}, "quotes=trades.example/q", "t:1", "its own server"},
		{[]iam.Client{trades, quotes}, "trades=a.example/t quotes=a.example/tq", "t:1", "path /tq /tq/*"},
		{[]iam.Client{trades}, "trades=a.example trades=a.example/v1", "t:1", "path /v1 /v1/*"},
		{[]iam.Client{web}, "web=a.example", "", "only for an API"},
	} {
		named, upstreams := strings.Fields(c.named), strings.Fields(c.upstreams)
		o := api.ProxyOptions{Proxy: "caddy", Nodes: nodes, Clients: named, Upstreams: upstreams}
		config, err := proxyconfig.Write(o, publicURL, c.clients)
		if refusal := new(iam.Error); errors.As(err, &refusal) && len(refusal.Fields) > 0 {
			config.Text = refusal.Fields[0].Message
		}
		if !strings.Contains(config.Text, c.want) {
			t.Errorf("%s %s: %v %s", c.named, c.upstreams, err, config.Text)
		}
	}
}

func TestRefusals(t *testing.T) {
	app, foreign := website("app", "https://app.example.com"), website("foreign", "https://foreign.example.com")
	foreign.ThirdParty = true
	for _, c := range []struct {
		want    string
		options api.ProxyOptions
		clients []iam.Client
	}{
		{"proxy", api.ProxyOptions{Proxy: "apache"}, nil},
		{"node", api.ProxyOptions{Nodes: []string{"a;b:80"}}, nil},
		{"node", api.ProxyOptions{Nodes: []string{"a:80", "https://b"}}, nil},
		{"bind", api.ProxyOptions{Bind: "fe80::1%a;"}, nil},
		{"behind", api.ProxyOptions{Behind: []string{"0.0.0.0/0"}}, nil},
		{"certificates", api.ProxyOptions{Certificates: "/a b"}, nil},
		{"node_ca", api.ProxyOptions{NodeCA: "ca.pem"}, nil},
		{"verify_address", api.ProxyOptions{VerifyAddress: "0.0.0.0:8001"}, nil},
		{"client", api.ProxyOptions{WebsitesOnly: true}, nil},
		{"upstream", api.ProxyOptions{Upstreams: []string{"typo.example.com=web:80"}}, []iam.Client{app}},
		{"upstream", api.ProxyOptions{Upstreams: []string{"web:80/path"}}, []iam.Client{app}},
		{"not set up as a website behind a proxy", api.ProxyOptions{}, []iam.Client{website("plain")}},
		{"is marked as third-party", api.ProxyOptions{}, []iam.Client{foreign}},
		{"shares the address", api.ProxyOptions{}, []iam.Client{app, website("twin", "https://APP.example.com:443")}},
		{"shares the address", api.ProxyOptions{}, []iam.Client{website("twin", publicURL)}},
		{"can't be written", api.ProxyOptions{}, []iam.Client{website("odd", "https://odd.example.com/$host")}},
	} {
		if c.options.Proxy == "" {
			c.options.Proxy = "nginx"
		}
		if c.options.Nodes == nil {
			c.options.Nodes = nodes
		}

		_, err := proxyconfig.Write(c.options, publicURL, c.clients)
		var refusal *iam.Error
		if !errors.As(err, &refusal) || len(refusal.Fields) > 0 && refusal.Fields[0].Field != c.want || len(refusal.Fields) == 0 && !strings.Contains(refusal.Message, c.want) {
			t.Errorf("%+v: %v, want %q", c.options, err, c.want)
		}
	}
}

// FuzzAddresses: no address adds a directive, a variable or a quotation to a file.
func FuzzAddresses(f *testing.F) {
	for _, seed := range []string{"https://b.example.com/wiki", "http://[::1]:81", "https://b.example.com/{$HOME}", "https://b\"c", "https://b/%0Ainclude"} {
		f.Add(seed)
	}

	write := func(address string) (string, error) {
		o := api.ProxyOptions{Proxy: "nginx", Nodes: nodes, HTTPPort: 80, WebsitesOnly: true}
		config, err := proxyconfig.Write(o, publicURL, []iam.Client{website("app", address)})
		return config.Text, err
	}

	plain, err := write("https://app.example.com")
	if err != nil {
		f.Fatal(err)
	}

	f.Fuzz(func(t *testing.T, address string) {
		text, err := write(address)
		for _, special := range "\n ;{}$\"'`\\#" {
			if err == nil && strings.Count(text, string(special)) != strings.Count(plain, string(special)) {
				t.Errorf("%q adds %q", address, special)
			}
		}
	})
}

func TestEnvoyMatchesPathsWithoutASlash(t *testing.T) {
	o := api.ProxyOptions{Proxy: "envoy", Nodes: nodes, Upstreams: []string{"shop=web:82"}}
	config, err := proxyconfig.Write(o, "https://example.com/auth", []iam.Client{website("shop", "https://example.com", "https://example.com/tool")})
	if err != nil {
		t.Fatal(err)
	}

	rest := config.Text
	for _, want := range []string{
		`{prefix: "/auth/metrics"}`, `{path_separated_prefix: "/auth"}`, `{safe_regex: {regex: '/\.well-known/[a-z-]+/auth'}}`,
		`{path_separated_prefix: "/tool"}`, `{prefix: "/"}`,
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, "- match: "+want+"\n"); !found {
			t.Fatalf("%s is missing or out of order:\n%s", want, config.Text)
		}
	}
}

func TestIssuedCertificates(t *testing.T) {
	for _, proxy := range []string{"nginx", "caddy", "traefik"} {
		for address, want := range map[string]bool{"https://wiki.example.com": true, "https://wiki.myexample.com": false, "https://auth.example.com/wiki": false} {
			o := api.ProxyOptions{Proxy: proxy, Nodes: []string{"https://10.0.0.7"}}
			config, err := proxyconfig.Write(o, "https://auth.example.com", []iam.Client{website("wiki", address)}, "example.com")
			uses := func(file string) bool { return strings.Contains(config.Text, "/etc/"+proxy+"/tls/"+file) }
			if err != nil || uses(proxyconfig.RootFile) != want || uses("wiki.example.com.pem") != want || (want && uses("auth.example.com.pem")) {
				t.Errorf("%s for %s: %v\n%s", proxy, address, err, config.Text)
			}
		}
	}
}
