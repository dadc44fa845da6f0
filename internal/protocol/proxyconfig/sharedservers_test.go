package proxyconfig_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/proxyconfig"
)

// writeBeside writes the file for the API trades and another client. The other one is an API if its ID is quotes.
// Where that is refused for a shared server, it returns "".
func writeBeside(t *testing.T, proxy, trades, other string, upstreams ...string) string {
	t.Helper()
	o := api.ProxyOptions{Proxy: proxy, Nodes: nodes, Clients: []string{"trades=" + trades}, Upstreams: upstreams}
	clients := []iam.Client{{ClientID: "trades", SignIn: iam.SignIn{Protocol: iam.ProtocolAPI}}}
	if id, address, _ := strings.Cut(other, "="); id == "quotes" {
		o.Clients = append(o.Clients, other)
		clients = append(clients, iam.Client{ClientID: id, SignIn: iam.SignIn{Protocol: iam.ProtocolAPI}})
	} else {
		clients = append(clients, website(id, "https://"+address))
	}

	config, err := proxyconfig.Write(o, publicURL, clients)
	var refusal *iam.Error
	hasField := errors.As(err, &refusal) && len(refusal.Fields) > 0
	if err != nil && (!hasField || !strings.Contains(refusal.Fields[0].Message, "its own server")) {
		t.Fatalf("%s beside %s: %v", trades, other, err)
	}
	return config.Text
}

func TestPathsOnASharedServer(t *testing.T) {
	for _, c := range []struct {
		trades, other string
		isSideBySide  bool
	}{
		{"api.example", "app.example", false},
		{"api.example/", "api.example:8443", false},
		{"api.example/trades", "app.example", false},
		{"api.example", "app.example/wiki", false},
		{"api.example/trades", "api.example", false},
		{"api.example/trades/", "app.example/trades", false},
		{"api.example/trades", "api.example/TRADES", false},
		{"api.example/trades", "app.example/Trades/help", false},
		{"api.example/v1/./trades", "app.example/v1/trades", false},
		{"api.example/trades", "api.example/wiki", true},
		{"api.example/trades", "app.example/tradesmen", true},
		{"api.example/v1/trades", "app.example/v1/wiki", true},
	} {
		for proxy := range proxyconfig.FileNames {
			for _, id := range []string{"wiki", "quotes"} {
				if text := writeBeside(t, proxy, c.trades, id+"="+c.other); (text != "") != c.isSideBySide {
					t.Errorf("%s, with the default upstream: %s beside %s at %s", proxy, c.trades, id, c.other)
				}
			}
		}
	}
}

func TestSpellingsOfAServer(t *testing.T) {
	for isSame, pairs := range map[bool][]string{
		true: {
			"web web:80", "web:80 http://WEB/", "https://web web:443", "web:3001 web:03001",
			"localhost:1 127.0.0.1:1", "[::1]:1 0.0.0.0:1", "[::]:1 LocalHost:1", "app.localhost:1 127.0.0.1:1",
			"localhost.localdomain:1 ip6-localhost:1", "127.1:1 127.0.0.1:1", "10.0.0.5:1 0xa000005:1",
			"[::ffff:10.0.0.5]:1 10.0.0.5:1", "[2001:db8::1]:1 [2001:DB8:0::01]:1",
		},
		false: {
			"web:1 web:2", "web https://web", "web:1 api:1", "10.0.0.5:1 10.0.0.6:1", "localhost:1 10.0.0.5:1",
			"127.1:1 127.0.0.1:2", "localhost:1 localhost-2:1",
		},
	} {
		for _, pair := range pairs {
			first, second, _ := strings.Cut(pair, " ")
			text := writeBeside(t, "nginx", "api.example", "wiki=app.example", "trades="+first, "wiki="+second)
			if (text == "") != isSame {
				t.Errorf("%s: want the same server: %t", pair, isSame)
			}
		}
	}
}

func TestCheckLearnsOfASharedServer(t *testing.T) {
	for proxy, checks := range map[string]int{"nginx": 2, "caddy": 1, "traefik": 1} {
		for upstream, want := range map[string]int{"web:1": checks, "web:2": 0} {
			text := writeBeside(t, proxy, "a.example/trades", "wiki=a.example/wiki", "web:1", "trades="+upstream)
			if got := strings.Count(text, "&server=shared"); text == "" || got != want {
				t.Errorf("%s with the API at %s: %d checks say so, want %d", proxy, upstream, got, want)
			}
		}
	}
}

func TestWebsitesMayShareAServer(t *testing.T) {
	clients := []iam.Client{website("wiki", "https://wiki.example"), website("shop", "https://shop.example")}
	if _, err := proxyconfig.Write(api.ProxyOptions{Proxy: "nginx", Nodes: nodes}, publicURL, clients); err != nil {
		t.Error(err)
	}
}

func TestNginxSaysWhereItDropsHeaders(t *testing.T) {
	text := writeBeside(t, "nginx", "a.example/trades", "wiki=a.example/wiki")
	for _, block := range strings.Split(text, "\n    location ") {
		if strings.Contains(block, "  add_header ") && !strings.Contains(block, "add_header lines, repeat them here") {
			t.Errorf("no comment in the location %s", block)
		}
	}
}
